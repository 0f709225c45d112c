"""Gives each test its own folder for temporary files, so that it finds only its own lab.

Windows' Python imports this at start-up. Setting the variable from outside does not work: Wine
takes ``TEMP`` from its registry, and looks for its own server in ``TMPDIR``.
"""

import os

if directory := os.environ.get("RAFTVIZ_TEST_DIRECTORY"):
    os.environ["TEMP"] = os.environ["TMP"] = directory
