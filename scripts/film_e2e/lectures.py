"""What a class has to see in a film: captions, and what each node holds."""

import re
from collections.abc import Callable

from film_e2e.browser import Browser
from film_e2e.readings import Reading, focus_lanes, frame, look, require, step, text


def cells(browser: Browser, node: str, page: str = "document") -> list[str]:
    """The cells of a node, each as its status and its text: `pending x=1`."""
    frame(browser)
    found: list[str] = browser.ask(
        f"[...{page}.querySelectorAll(\"#rows [data-node='{node}'] .beside .cell:not(.none)\")]"
        ".map((it) => `${it.classList[1]} ${it.lastChild.textContent}`)"
    )
    return found


def until_caption(browser: Browser, words: str) -> str:
    """Goes from caption to caption, and returns the first one that matches."""
    for _ in range(80):
        said = text(browser, "#caption")
        if re.search(words, said):
            return said
        browser.press("PageDown")
    require(False, f"no caption says {words!r}")
    return ""


def check_raft(browser: Browser) -> None:
    said = text(browser, "#caption")
    require(said == "n2 crashes", f"the film opens at {said!r}")
    crashed = said[:2]
    until_caption(browser, "election for term 2")
    leader = until_caption(browser, "leader of term 2")[:2]
    require(cells(browser, leader)[-1] == "pending no-op", "the new leader's first entry is not shown as open")
    until_caption(browser, f"{leader} commits")
    require("committed no-op" in cells(browser, leader)[1:], "the entry is not shown as committed")
    # A presenter's remote control works after a click on a button.
    browser.click_on("document.getElementById('on')")
    before = step(browser)
    browser.press("PageDown")
    require(step(browser) > before, "PageDown does nothing after a click")
    focus_lanes(browser)
    browser.press("End")
    logs = [[cell.split(" ", 1)[1] for cell in cells(browser, node)] for node in (crashed, leader)]
    require(len(logs[0]) >= 5 and logs[0][:5] == logs[1][:5], f"the old leader has not caught up: {logs}")
    browser.press("o")
    until_caption(browser, "leader of term 2")
    browser.ask("scrollTo(0, 0)")
    frame(browser)


def shows(caption: str, cell: str) -> Callable[[Browser], None]:
    """Checks that a lecture opens at a caption, and that the node of this or a later caption has a cell."""

    def check(browser: Browser) -> None:
        require("opens at “" in text(browser, "#about"), f"it says {text(browser, '#about')!r}")
        found = cells(browser, until_caption(browser, caption)[:2])
        require(any(re.fullmatch(cell, it) for it in found), f"no cell is {cell!r}, of {found}")

    return check


def check_3pc(browser: Browser) -> None:
    require(text(browser, "#caption") == "n2 crashes", f"the film opens at {text(browser, '#caption')!r}")
    until_caption(browser, "n1 commits c1.1 without the coordinator")
    until_caption(browser, "n3 learns that c1.1 is committed")
    require(cells(browser, "n3") == ["committed yes"], "n3 does not show the commit")
    until_caption(browser, "n2 starts again")
    until_caption(browser, "^c1 hears from n2: committed$")


def check_takeover(browser: Browser) -> None:
    look(browser)
    require("opens at a takeover" in text(browser, "#about"), f"it says {text(browser, '#about')!r}")
    require(re.search("takes over|begins ballot", text(browser, "#caption")), "the caption does not tell of it")


def check_gaps(browser: Browser) -> None:
    require("steps are left out" in text(browser, "#left-out"), "the run has no gaps")
    focus_lanes(browser)
    browser.press("End")
    frame(browser)
    require(re.search(r"\d,\d{3} earlier", text(browser, "#rows")), "no long log is shown behind the gaps")


def lecture(name: str, check: Callable[[Browser], None]) -> Reading:
    return Reading(f"the lecture on {name}", f"run {name} --lecture --files none", check)


LECTURES = {
    "lecture-raft": lecture("raft", check_raft),
    "lecture-2pc": lecture("2pc", shows("in doubt", "pending yes")),
    "lecture-3pc": lecture("3pc", check_3pc),
    "lecture-paxos": lecture("paxos", shows("learns that", "committed c.*")),
    "lecture-crdt": lecture("crdt", shows("joins what", r"held \d#\d")),
    "3pc": Reading("a takeover in 3pc", "run 3pc --seed 7 --files none", check_takeover),
    "paxos-commit": Reading("a takeover in paxos-commit", "run paxos-commit --seed 7 --files none", check_takeover),
    "gaps": Reading("a run with gaps", "run raft --seed 7 --ops 10000 --sim-time 120s --files none", check_gaps),
}
