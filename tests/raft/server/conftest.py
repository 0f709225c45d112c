"""Real servers for tests that need some."""

from tests.support.cluster import alone as alone
from tests.support.cluster import cluster as cluster
from tests.support.cluster import steady as steady
