from tests.raftviz.tui.fast_textual import fast_textual  # noqa: F401
