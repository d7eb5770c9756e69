"""Acts on the debugger's page, which `synod play` and the playground share."""

import functools
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import unquote_plus

from film_e2e.browser import Browser, Wrong

MOST_SECONDS = 90
DRAWN = "document.documentElement.dataset.drawn"
FRAME = "document.getElementById('film')"
FILM = f"{FRAME}.contentDocument"
LAPTOP, PHONE = (1280, 800), (390, 844)


class Quiet(SimpleHTTPRequestHandler):
    def log_message(self, format: str, *args: object) -> None:
        pass


@contextmanager
def served(folder: Path) -> Iterator[str]:
    """Serves a folder on loopback, and yields its address."""
    with ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(Quiet, directory=str(folder))) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}/"
        finally:
            server.shutdown()


def resize(browser: Browser, width: int, height: int) -> None:
    browser.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)


def wait(browser: Browser, condition: str, otherwise: str) -> None:
    until = time.monotonic() + MOST_SECONDS
    while not browser.ask(condition):
        if time.monotonic() > until or browser.complaints:
            raise Wrong(f"{otherwise} {text(browser, '#told')} {browser.complaints or ''}".strip())
        time.sleep(0.02)


def visit(browser: Browser, address: str) -> None:
    """Loads an address in a new page, and waits for its first frame or its error."""
    browser.call("Page.navigate", url="about:blank")
    browser.call("Page.navigate", url=address)
    is_there = (
        "document.documentElement?.dataset.ready !== undefined || document.getElementById('broken')?.hidden === false"
    )
    wait(browser, is_there, f"{address} is not drawn.")


def both_sizes(browser: Browser) -> Iterator[str]:
    """Yields at the top of the page, first on a phone and then on a laptop."""
    for width, height in (PHONE, LAPTOP):
        resize(browser, width, height)
        browser.ask("scrollTo(0, 0)")
        yield f"at {width} x {height}"


def commands(browser: Browser) -> list[str]:
    """Returns the commands that the page has in its address."""
    listed: str = browser.ask("/[#&]do=([^&]*)/.exec(location.hash)?.[1] ?? ''")
    return [unquote_plus(it) for it in listed.split(",")]


def find(selector: str) -> str:
    return f"document.querySelector({selector!r})"


def text(browser: Browser, selector: str) -> str:
    said: str = browser.ask(f"{find(selector)}?.textContent ?? ''")
    return said


def drawn_after(browser: Browser, act: Callable[[], object]) -> None:
    """Acts, and waits until the page has drawn the result of all commands."""
    before = browser.ask(DRAWN)
    act()
    wait(browser, f"{DRAWN} !== '{before}' && !document.body.ariaBusy", "A key or a click has no effect.")


def reveal(browser: Browser, selector: str) -> str:
    """Opens the section or the "more" that hides an element, and returns the element as an expression."""
    element = find(selector)
    if browser.ask(f"{element}.closest('#controls') !== null && !{element}.checkVisibility()"):
        browser.click_on(find("#show-more"))
    section = f"{element}.closest('main > details:not([open])')"
    if browser.ask(f"{section} !== null && !{element}.matches('summary')"):
        browser.click_on(f"{section}.firstElementChild")
    return element


def click(browser: Browser, selector: str) -> None:
    element = reveal(browser, selector)
    drawn_after(browser, lambda: browser.click_on(element))


def in_sight(selector: str) -> str:
    """The condition that all of an element is in the window."""
    fits = "box.height > 0 && box.top >= 0 && box.bottom <= innerHeight && box.left >= 0 && box.right <= innerWidth"
    return f"((box) => {fits})({find(selector)}.getBoundingClientRect())"


def wait_for_inspector(browser: Browser) -> None:
    wait(browser, in_sight("#inspector"), "The inspector does not come into sight.")
    # The page scrolls smoothly, and a click must not aim at a button that still moves.
    is_still = "new Promise((done) => { const was = scrollY; setTimeout(() => done(scrollY === was), 100); })"
    wait(browser, is_still, "The page keeps scrolling.")


def inspect(browser: Browser, selector: str) -> None:
    """Clicks on a part of the picture, which opens the inspector."""
    click(browser, f"#cluster {selector}")
    wait_for_inspector(browser)


def act_on(browser: Browser, node: int, button: str) -> None:
    """Inspects a node and presses a button: `.power` crashes or restarts it, `.network` cuts it off or reconnects it."""
    inspect(browser, f"[data-node='{node}'] circle")
    click(browser, f"#inspector {button}")


def press(browser: Browser, *keys: str) -> None:
    drawn_after(browser, lambda: browser.press(*keys))


def choose(browser: Browser, selector: str, value: str) -> None:
    browser.ask(f"Object.assign({find(selector)}, {{ value: {value!r} }}).dispatchEvent(new Event('change'))")


def is_running(browser: Browser) -> bool:
    return "pause" in text(browser, "#run")


def run_until(browser: Browser, condition: str, otherwise: str, speed: str = "15") -> None:
    """Runs the clock until the condition holds, and pauses."""
    choose(browser, "#speed", speed)
    if not is_running(browser):
        click(browser, "#run")
    wait(browser, condition, otherwise)
    if is_running(browser):
        click(browser, "#run")


def leads(node: int | None = None, but: int | None = None) -> str:
    """The condition that a node leads."""
    which = f"[data-node='{node}']" if node else f":not([data-node='{but}'])"
    return f"{find(f'#nodes .leads{which}')} !== null"


def leader(browser: Browser) -> int:
    return int(browser.ask(f"{find('#nodes .leads')}.dataset.node"))


def wait_for_timeline(browser: Browser) -> None:
    """Opens the timeline, and waits until it shows the run so far."""
    reveal(browser, "#film")
    is_drawn = f"!{FRAME}.classList.contains('stale') && {FILM}.documentElement?.dataset.ready === 'yes'"
    wait(browser, is_drawn, "The timeline is not drawn.")
