"""Checks the first screen of a timeline and of a history's page, with a keyboard alone and on a phone."""

from film_e2e.accessibility import require_accessible
from film_e2e.browser import Browser
from film_e2e.debugger import PHONE, both_sizes, find, in_sight, resize, text, wait
from film_e2e.readings import Reading, frame, require, search, step
from film_e2e.usability import require_no_sideways_scrolling, tab_to

SCROLL_BOXES = (
    "[...document.querySelectorAll('body *')].filter((it) => it.scrollHeight > it.clientHeight + 1"
    " && ['auto', 'scroll'].includes(getComputedStyle(it).overflowY)).map((it) => it.id)"
)
SHOWN_CONTROLS = "[...document.querySelectorAll('#controls :is(button, input)')].filter((it) => it.checkVisibility())"


def reload(browser: Browser) -> None:
    browser.ask("delete document.documentElement.dataset.ready; location.reload()")
    wait(browser, "document.documentElement?.dataset.ready !== undefined", "The page does not load again.")
    frame(browser)


def first_screens(browser: Browser, parts: tuple[str, ...]) -> None:
    for size in both_sizes(browser):
        reload(browser)
        for part in parts:
            require(browser.ask(in_sight(part)), f"{part} is not on the first screen {size}")
        require(browser.ask(SCROLL_BOXES) == [], f"{browser.ask(SCROLL_BOXES)} scroll by themselves {size}")
        require_no_sideways_scrolling(browser, size)
        require_accessible(browser, f"the page {size}")


def check_timeline(browser: Browser) -> None:
    """The run is Raft's with seed 7, which opens where n5 wins an election."""
    first_screens(browser, ("#verdict", "#caption", "#picture", "#details h2"))
    require(browser.ask(in_sight("#details table")), "a laptop does not show the state of the node that acts")
    require(browser.ask(f"{SHOWN_CONTROLS}.length") <= 6, "more than a few controls are shown")
    require(not browser.ask(f"{find('.panel')}.checkVisibility()"), "the logs are drawn twice")
    for use in (use_a_keyboard, use_the_search, use_a_finger):
        use(browser)
        browser.press("o")


def use_a_keyboard(browser: Browser) -> None:
    opening = step(browser)
    for key in ("ArrowDown", "PageDown", " ", "End"):
        browser.ask("scrollTo(0, 0)")
        browser.press(key)
        wait(browser, "scrollY > 0", f"{key!r} does not scroll the page.")
    require(step(browser) == opening, "a key that scrolls has changed the step")

    tab_to(browser, "#rows [data-node='n5'] .who")
    browser.press("Enter")
    cut = "[...document.querySelectorAll('#rows .unfolded b')].filter((it) => it.scrollWidth > it.clientWidth).length"
    require(browser.ask("document.querySelectorAll('#rows .unfolded .log .cell').length") == 24, "no log is unfolded")
    require(browser.ask(cut) == 0, "a cell of an unfolded log is cut short")
    require("earlier: see step" in text(browser, "#rows .unfolded"), "nothing leads to the earlier entries")

    tab_to(browser, "#transcript a")
    browser.press("Enter")
    wait(browser, "document.activeElement.matches('[aria-current] a')", "A link of the transcript drops the focus.")
    require(step(browser) < opening, "a link of the transcript leads nowhere")
    browser.ask("history.back()")
    wait(browser, f"{find('#details h2')}.textContent.startsWith('Step {opening} ')", "Back keeps the later step.")


def use_the_search(browser: Browser) -> None:
    search(browser, "no such words")
    require(text(browser, "#found") == "no step has these words", "a search without a match is silent")
    search(browser, "becomes the leader")
    require("becomes the leader of term 3" in text(browser, "#caption"), "the search does not find the next caption")
    require(text(browser, "#found") == "", "the message of the search before stays")
    for words in ("receiver down", "writes to its disk", "cancels Election", "leader · term 4", "last_log_index"):
        search(browser, words)
        require("no step" not in text(browser, "#found"), f"the search denies {words!r}, which the page shows")
    search(browser, "current term 5")
    require("current term5 (was" in text(browser, "#details"), "the search does not find a change of state")


def use_a_finger(browser: Browser) -> None:
    resize(browser, *PHONE)
    browser.call("Emulation.setTouchEmulationEnabled", enabled=True)
    browser.ask("scrollTo(0, 0)")
    frame(browser)
    require(browser.ask(f"{SHOWN_CONTROLS}.every((it) => it.offsetHeight >= 44)"), "a button is too low for a finger")

    before = text(browser, "#details")
    browser.tap(*browser.centre_of(find("#picture")))
    require(text(browser, "#details") != before, "a tap on the lanes chooses nothing")
    wait(browser, f"{in_sight('#details h2')} && {in_sight('#on')}", "A tap changes what is out of sight.")

    browser.tap(*browser.centre_of(find("#rows [data-node='n1'] .cell")))
    wait(browser, f"{find('#rows [data-node=n1].unfolded')} !== null", "A tap on a cell unfolds nothing.")
    require_no_sideways_scrolling(browser, "with an unfolded log")
    browser.call("Emulation.setTouchEmulationEnabled", enabled=False)
    browser.call("Emulation.clearDeviceMetricsOverride")


def check_history(browser: Browser) -> None:
    first_screens(browser, ("#verdict", "#conflict"))
    said = text(browser, "#verdict")
    require("line 5 (read → 1) conflicts with line 3 (write(2)" in said, f"the verdict is {said!r}")
    lines = browser.ask("[...document.querySelectorAll('#conflict button')].map((it) => it.textContent)")
    require(lines == ["3", "5"], f"the lines {lines} are set apart")
    require("no response" in text(browser, "#legend"), "no legend explains the question mark")

    browser.press("n", "n")
    require(text(browser, "#details").startswith("line 3,"), "the key n does not go through the counterexample")
    browser.call("Emulation.clearDeviceMetricsOverride")


LAYOUTS = {
    "layout": Reading("the first screen of a timeline", "run raft --seed 7 --files none", check_timeline),
    "history": Reading("the page of a wrong history", "lin scripts/film_e2e/stale-read.edn", check_history),
}
