"""How is an expression in the Common Expression Language parsed and evaluated?

This package contains a CEL parser and evaluator in pure Python.
"""
