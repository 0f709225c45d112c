from tests.support.grid import Grid


def test_an_escape_sequence_that_is_cut_short_ends_at_the_next():
    """The explorer drops the rest of a frame if the test does not read it within a second."""
    grid = Grid()
    grid.write("old\x1b[38;2;1")
    grid.write("\x1b[1;1Hnew")
    assert grid.text == "new"
