import pytest

from tests.compatibility import releases, user_docs
from tests.support.parsed_lessons import pytest_configure as pytest_configure


@pytest.fixture(scope="session")
def released_docs(tmp_path_factory):
    """The user docs of the latest release, by their paths."""
    if not releases.is_available(releases.LATEST_RELEASE):
        pytest.skip("this checkout lacks the latest release")
    folder = tmp_path_factory.mktemp("released-docs")
    releases.extract(releases.LATEST_RELEASE, user_docs.PATHS, folder)
    return user_docs.pages(folder)
