"""The number of workers follows a container's cores and its CPU quota."""

import os
import sys

import pytest

from raft.system import limits

CORES = 8
V1 = "4:cpuset:/other\n3:cpu,cpuacct:/docker/abc\n0::/\n"


def v1_quota(folder, microseconds):
    return {f"{folder}/cpu.cfs_quota_us": microseconds, f"{folder}/cpu.cfs_period_us": 100000}


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux has cgroups")
@pytest.mark.parametrize(
    ("memberships", "files", "expected"),
    [
        pytest.param("0::/\n", {"cpu.max": "200000 100000"}, 2, id="v2"),
        pytest.param("0::/\n", {"cpu.max": "150000 100000"}, 2, id="rounded up"),
        pytest.param("0::/\n", {"cpu.max": "10000 100000"}, 1, id="less than a core"),
        pytest.param("0::/\n", {"cpu.max": "6400000 100000"}, CORES, id="more than the cores"),
        pytest.param("0::/\n", {"cpu.max": "max 100000"}, CORES, id="v2 without a quota"),
        pytest.param(
            "0::/pod/job:1\n",
            {"pod/job:1/cpu.max": "400000 100000", "pod/cpu.max": "300000 100000"},
            3,
            id="the quota of a parent",
        ),
        pytest.param(V1, v1_quota("cpu/docker/abc", 300000), 3, id="v1"),
        pytest.param(V1, v1_quota("cpu", 300000), 3, id="v1 mounted at its own cgroup"),
        pytest.param(V1, v1_quota("cpu/other", 300000), CORES, id="v1 of another controller"),
        pytest.param(V1, v1_quota("cpu", -1), CORES, id="v1 without a quota"),
        pytest.param(None, {}, CORES, id="no /proc"),
    ],
)
def test_usable_cores_respect_the_cpu_quota(memberships, files, expected, tmp_path, monkeypatch):
    monkeypatch.setattr(os, "sched_getaffinity", lambda pid: set(range(CORES)))
    monkeypatch.setattr(limits, "_OWN_CGROUPS", tmp_path / "memberships")
    monkeypatch.setattr(limits, "_CGROUP_MOUNT", tmp_path)
    if memberships is not None:
        (tmp_path / "memberships").write_text(memberships)
    for name, content in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(f"{content}\n")
    assert limits.usable_cores() == expected


@pytest.mark.parametrize(("soft", "jobs"), [(10, 1), (100, 1), (256, 4), (9999, 32), (None, 32)])
def test_the_default_jobs_respect_the_limit_on_processes(soft, jobs, monkeypatch):
    resource = pytest.importorskip("resource")
    limit = soft or resource.RLIM_INFINITY, resource.RLIM_INFINITY
    monkeypatch.setattr(resource, "getrlimit", {resource.RLIMIT_NPROC: limit}.get)
    monkeypatch.setattr(limits, "usable_cores", lambda: 32)
    assert limits.default_jobs() == jobs
