"""Real servers for tests that need some."""

from tests.cluster import alone as alone
from tests.cluster import cluster as cluster
