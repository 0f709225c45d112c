"""What the old name of a moved module offers."""

import pytest

from raft.wire import frames


@pytest.mark.filterwarnings("ignore::DeprecationWarning")
def test_a_star_import_works_if_the_moved_module_lists_no_exports():
    assert "__all__" not in vars(frames)
    namespace = {}
    exec("from raft.frames import *", namespace)
    assert namespace["Frame"] is frames.Frame
