"""On iOS, the page avoids Python's wasm-gc trampoline. Chromium imitates each device's name."""

from importlib.util import find_spec

import pytest

from tests.raftviz.web.browser import CHROMIUM, browser
from tests.raftviz.web.test_page import IS_MARKED, MARK, address, said  # noqa: F401 (a fixture)

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(find_spec("deno") is None, reason="needs the extra `page`"),
    pytest.mark.skipif(not CHROMIUM, reason="needs Chromium"),
]

CHROME_ON_IPHONE = (
    "Mozilla/5.0 (iPhone; CPU iPhone OS 18_3 like Mac OS X) AppleWebKit/605.1.15 "
    "(KHTML, like Gecko) CriOS/133.0.6943.84 Mobile/15E148 Safari/604.1"
)
SAFARI_ON_IPAD = (
    "Mozilla/5.0 (Macintosh; Intel Mac OS X 10_15_7) AppleWebKit/605.1.15 "
    "(KHTML, like Gecko) Version/18.3 Safari/605.1.15"
)
CHROME_ON_MAC = (
    "Mozilla/5.0 (Macintosh; Intel Mac OS X 10_15_7) AppleWebKit/537.36 "
    "(KHTML, like Gecko) Chrome/133.0.0.0 Safari/537.36"
)
STACK_IN_A_C_FUNCTION = """import("/python.js").then(async ({ explorer }) => {
    const python = await explorer(() => {});
    Error.stackTraceLimit = Infinity;
    python.globals.set("stack", () => new Error().stack);
    return python.runPython("''.join(map(stack, [0]))");
})"""


@pytest.mark.parametrize(
    ("user_agent", "uses_javascript"),
    [(CHROME_ON_IPHONE, True), (SAFARI_ON_IPAD, True), (CHROME_ON_MAC, False)],
    ids=["iphone", "ipad", "chrome"],
)
def test_only_webkit_calls_c_through_javascript(user_agent, uses_javascript, address, tmp_path):  # noqa: F811
    with browser(tmp_path) as page:
        page.ask("Emulation.setUserAgentOverride", userAgent=user_agent)
        page.open(f"{address}page.css")  # a document of the site that starts no Python itself
        page.until("location.pathname === '/page.css'")
        stack = page.evaluate(STACK_IN_A_C_FUNCTION)
    assert ("PyEM_TrampolineCall_JS" in stack) == uses_javascript


def test_an_ipad_elects_a_leader_and_restores_only_its_own_snapshot(address, tmp_path):  # noqa: F811
    def visit(user_agent, seed):
        page.ask("Emulation.setUserAgentOverride", userAgent=user_agent)
        page.open(f"{address}?seed={seed}")
        page.until(f"location.search === '?seed={seed}' && {said('wins term')}")

    mark_snapshot = MARK.replace("PROGRAM", "memory.headers.get('program')")
    with browser(tmp_path) as page:
        visit(CHROME_ON_MAC, seed=1)
        page.evaluate(mark_snapshot)
        visit(SAFARI_ON_IPAD, seed=2)
        assert not page.evaluate(IS_MARKED)
        page.evaluate(mark_snapshot)
        visit(SAFARI_ON_IPAD, seed=3)
        assert page.evaluate(IS_MARKED)
        assert page.errors == []
