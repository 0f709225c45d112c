"""What ``raftviz run`` reports for a scenario that ships."""

import re

VIOLATIONS = {"joint-consensus": ["Safe Change of Members", "Election Safety"]}
"""What a scenario violates on purpose, with a broken rule, before its first ``begin``."""


def assert_as_promised(name, status, output):
    """Assert that every line has succeeded, and that only the intended violations occurred."""
    assert status == 0, output
    *lines, verdict = output.splitlines()
    assert "passed" in verdict, output
    if name not in VIOLATIONS:
        return
    assert not [line for line in lines if "FAILED" in line or "REFUSED" in line], output
    first_cluster, _, later_clusters = output.partition("  begin  →")
    violated = re.findall(r"!broken! ([\w ]+) is violated", first_cluster)
    assert violated == VIOLATIONS[name], output
    assert later_clusters, output
    assert "is violated" not in later_clusters, output
