"""The command ``cas`` on built-in servers."""


async def test_a_cas_writes_only_if_the_key_holds_the_expected_value(running_lab):
    assert await running_lab.do('cas swapped "" 1') == "nothing was done: there is no swapped"
    await running_lab.do('put swapped ""')
    assert await running_lab.do('cas swapped "" 0') == "swapped = 0 is stored"
    assert await running_lab.do("cas swapped 1 2") == "nothing was done: swapped is 0"
    assert await running_lab.do("get swapped") == "swapped is 0"
    assert not running_lab.view.verdicts
