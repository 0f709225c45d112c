from tests.support.parsed_lessons import pytest_configure as pytest_configure
