"""How is an expression in the Common Expression Language parsed and evaluated?"""
