"""``python -P -m raftviz.own_machine`` as a file, which a fork server can run."""

import runpy
import sys

del sys.path[0]
runpy.run_module("raftviz.own_machine", run_name="__main__")
