"""What ``raftviz run`` reports for a scenario that ships."""

import re

VIOLATIONS = {"joint-consensus": ["Safe Change of Members", "Election Safety"]}
"""What a scenario violates on purpose, with a broken rule, before its first ``begin``."""


def status_of(name):
    """Return the exit status of a scenario whose expectations hold."""
    return 1 if name in VIOLATIONS else 0


def assert_as_promised(name, status, output):
    """Assert that every line has succeeded, and that only the intended violations occurred."""
    assert status == status_of(name), output
    *lines, verdict = output.splitlines()
    if name not in VIOLATIONS:
        assert "passed" in verdict, output
        return
    assert not [line for line in lines if "FAILED" in line or "REFUSED" in line], output
    first_cluster, _, later_clusters = output.partition("  begin  →")
    violated = re.findall(r"!broken! ([\w ]+) is violated", first_cluster)
    assert violated == VIOLATIONS[name], output
    assert later_clusters, output
    assert "violated" not in later_clusters, output
