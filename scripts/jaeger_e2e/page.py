"""Jaeger's page in a real Chromium: how it shows the file that each run writes, and an election of real nodes."""

import base64
import re
import time
from pathlib import Path
from typing import Any

from film_e2e.browser import Browser

from .server import Missing
from .traces import Trace, require

# On this screen, the column of names has room for a refusal with its numbers.
WIDTH, HEIGHT = 1920, 1080

TITLES = "[...document.querySelectorAll('.ResultItemTitle--title')].map(title => title.firstChild.textContent)"
LISTED = "document.querySelectorAll('.ResultItemTitle--title').length > 0"

# The rows whose first part, before the question in parentheses, does not end left of where the page cuts it off.
CUT_OFF = r"""[...document.querySelectorAll('.endpoint-name')].filter(name => {
    const text = document.createTreeWalker(name, NodeFilter.SHOW_TEXT).nextNode();
    const reason = document.createRange();
    reason.setStart(text, 0);
    reason.setEnd(text, text.length - (text.data.match(/ \([^()]*\)$/)?.[0].length ?? 0));
    return reason.getBoundingClientRect().right > name.closest('.span-name').getBoundingClientRect().right;
}).map(name => name.textContent)"""

ENDS_TOO_LATE = """[...document.querySelectorAll('.endpoint-name')]
    .filter(name => name.getBoundingClientRect().right > name.closest('.span-name').getBoundingClientRect().right)
    .map(name => name.textContent)"""


def elections_first(browser: Browser, url: str, file: Path, pictures: Path | None) -> str:
    """What one sees after an upload: the changes of leader, and in one of them who voted and why not."""
    browser.call("Emulation.setDeviceMetricsOverride", width=WIDTH, height=HEIGHT, deviceScaleFactor=1, mobile=False)
    browser.call("Page.navigate", url=f"{url}/search")
    tab = "[...document.querySelectorAll('[role=tab]')].find(tab => /Upload|JSON File/.test(tab.textContent))"
    if not wait_for(browser, f"!!{tab}", seconds=30):
        raise Missing(f"{url} has no page, only its API; name a Jaeger with its page in JAEGER_URL")
    browser.ask(f"{tab}.click()")
    require(wait_for(browser, "!!document.querySelector('input[type=file]')"), "the page takes no file")
    root = browser.call("DOM.getDocument")["root"]["nodeId"]
    chooser = browser.call("DOM.querySelector", nodeId=root, selector="input[type=file]")["nodeId"]
    browser.call("DOM.setFileInputFiles", nodeId=chooser, files=[str(file)])
    require(wait_for(browser, LISTED), f"the page lists no trace of {file.name}")

    titles = browser.ask(TITLES)
    changes = [title for title in titles if re.match(r"raft: (term \d+|nobody leads)", title)]
    require(len(changes) > 3, f"too few changes of leader to show anything: {changes}")
    require(titles[: len(changes)] == changes, f"other traces stand before changes of leader: {titles[: len(changes)]}")
    if pictures:
        take(browser, pictures / "jaeger-search.png", "document.querySelector('.SearchResults')", 1000)

    change = next(title for title in changes if "term 03" in title)
    browser.ask(f"[...document.querySelectorAll('a')].find(it => it.textContent.includes({change!r})).click()")
    require(wait_for(browser, "document.querySelectorAll('.endpoint-name').length > 10"), f"{change} has no rows")
    cut_off = browser.ask(CUT_OFF)
    require(not cut_off, f"the page cuts off reasons: {cut_off}")
    if pictures:
        take(browser, pictures / "jaeger-election.png", "document.querySelector('.TracePageHeader')", 960)
    return f"{len(changes)} changes of leader stand first, with every reason"


def names_fit(browser: Browser, url: str, trace: Trace, pictures: Path | None) -> None:
    """The page shows every row of this trace with its whole name."""
    browser.call("Emulation.setDeviceMetricsOverride", width=WIDTH, height=HEIGHT, deviceScaleFactor=1, mobile=False)
    browser.call("Page.navigate", url=f"{url}/trace/{trace.root.trace}")
    if not wait_for(browser, f"document.querySelectorAll('.endpoint-name').length >= {min(len(trace.spans), 20)}", 60):
        raise Missing(f"{url} shows no rows; name a Jaeger with its page in JAEGER_URL")
    cut_off = browser.ask(ENDS_TOO_LATE)
    require(not cut_off, f"the page cuts off names: {cut_off}")
    if pictures:
        take(browser, pictures / "jaeger-real-election.png", "document.querySelector('.TracePageHeader')", 640)


def wait_for(browser: Browser, expression: str, seconds: float = 300) -> Any:
    until = time.monotonic() + seconds
    while not (value := browser.ask(expression)) and time.monotonic() < until:
        time.sleep(0.2)
    return value


def take(browser: Browser, path: Path, element: str, height: int) -> None:
    """A picture from the top of that element on."""
    x, y, width = browser.ask(f"(({{x, y, width}}) => [x, y, width])({element}.getBoundingClientRect())")
    browser.call("Emulation.setDeviceMetricsOverride", width=WIDTH, height=1200, deviceScaleFactor=1, mobile=False)
    clip = {"x": x, "y": y, "width": width, "height": height, "scale": 1}
    path.write_bytes(base64.b64decode(browser.call("Page.captureScreenshot", clip=clip)["data"]))
