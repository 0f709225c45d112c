"""A client command's answer does not claim more than has happened."""


async def test_write_over_a_cut_link_blames_the_link(start_lab):
    lab = await start_lab(seed=1, servers=3, in_process=True)
    await lab.do("\ntimeout 1\nwait settled\ncut client 1")
    assert await lab.do("put x 1") == "the outcome is unknown: the link to S1 is blocked"
