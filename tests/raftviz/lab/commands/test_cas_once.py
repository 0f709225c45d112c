"""A compare-and-set in a client session."""

from __future__ import annotations


async def test_a_retried_cas_once_gets_the_answer_of_its_first_execution(start_lab):
    lab = await start_lab(seed=1, servers=3)
    leader = await lab.leader()
    await lab.do("put x 1 once")
    before = lab.view.servers[leader].log.last_index
    await lab.do(f"freeze\ncut {leader} -> client")
    await lab.do("cas x 1 2 once")
    await lab.do("advance 100ms\nheal")
    await lab.do("run until last.outcome != 'pending'")
    await lab.do("advance 100ms")
    assert lab.view.servers[leader].log.last_index == before + 2, "the log has the retry too"
    await lab.do('expect last.kind == "cas" && last.outcome == "ok" && s1.kv.x == "2"')
