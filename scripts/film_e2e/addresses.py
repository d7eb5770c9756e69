"""Checks that a run in the debugger belongs to its tab and lives in its address, and that the page says what is true."""

from film_e2e.browser import Browser
from film_e2e.debugger import act_on, click, commands, find, inspect, press, reveal, run_until, text, visit, wait
from film_e2e.layout import reload
from film_e2e.readings import require

# This is all that the page shows of a moment.
SHOWN = "['#cluster', '#news', '#nodes', '#clock'].map((it) => document.querySelector(it).innerHTML).join()"


def keeps_its_run(browser: Browser) -> None:
    """Begins at the address that `synod play` has printed, for an algorithm or for a file."""
    printed = browser.ask("location.href")
    press(browser, "b" if text(browser, "#verdict") else "s")
    before = browser.ask(SHOWN)
    act_on(browser, 1, ".power")
    reload(browser)
    require("is down" in text(browser, "#nodes [data-node='1']"), "a reload right after a crash loses it")

    browser.click_on(reveal(browser, "#copy"))
    wait(browser, f"{find('#told')}.textContent.includes('link to this moment')", "No link is offered.")
    link, shown = browser.ask("location.href"), browser.ask(SHOWN)
    with browser.another() as other:
        visit(other, link)
        require(other.ask("location.href") == link, "the link opens another run")
        visit(other, printed)
        press(other, "b" if text(other, "#verdict") else "s")
        press(other, "b")
    press(browser, "b")
    require(browser.ask(SHOWN) == before, "after a reload and another tab, undo does not take the crash back")

    browser.ask(f"location.href = {link!r}")
    wait(browser, f"{SHOWN} === {shown!r}", "The link does not lead to the same moment.")
    browser.ask("history.back()")
    wait(browser, f"{SHOWN} === {before!r}", "Back does not lead to the same moment.")
    print("stage-e2e: a link, a reload and Back give the same moment, whatever another tab does")


def names_its_partition(browser: Browser) -> None:
    """Begins with a counterexample of `synod sweep 3pc --faults partition`."""
    said = text(browser, "#lights")
    require("no message passes between" in said and "or partitions, so" in said, f"the page says {said!r}")
    require(browser.ask(f"{find('.flights [data-obstacle=cut]')} !== null"), "no message is stopped by a cut")
    keeps_its_run(browser)


def says_what_is_true(browser: Browser) -> None:
    page = browser.ask("location.href").partition("#")[0]

    def go(fragment: str) -> None:
        visit(browser, f"{page}#{fragment}")

    for fragment, part, words in (
        ("algorithm=crdt&nodes=3&do=ask+n1+tag+1%232,crash+n1,until+5000", "#panel", "n1 went down with an update"),
        ("algorithm=paxos&nodes=3&do=cut+n3,ask+n1+7,until+90000,crash+n2", "#panel", "A quorum has voted"),
        ("algorithm=2pc&nodes=3&do=ask+n1+x=1", "#caption", "n1 redirects the request"),
        ("algorithm=raft&nodes=3&do=crash+n2,ask+n1+x%3", "#broken", "cut short"),
    ):
        go(fragment)
        require(words in text(browser, part), f"for #{fragment}, the page says {text(browser, part)!r}")

    go("algorithm=raft&nodes=3&seed=1&do=until+260000,cut+n2,ask+n2+x=1")
    inspect(browser, "[data-node='1'] circle")
    offered = browser.ask(
        "[...document.querySelectorAll('#inspector .messages [data-command]')].map((it) => it.textContent)"
    )
    require(set(offered) == {"heal its link", "drop"}, f"for a message on a cut link, the page offers {offered}")

    click(browser, "#inspector .power")
    browser.click(*browser.centre_of(find("#inspector .power")), count=2)
    press(browser, "s")
    require(commands(browser)[-2:] == ["crash n1", "step"], "a double click restarts the node")

    go("algorithm=raft&nodes=3&seed=1&do=until+260000,cut+n2,ask+n2+x=1,until+900000,heal+n2")
    run_until(browser, f"{find('#caption')}.textContent.includes('replaces')", "No entry is overwritten.", speed="3")
    print("stage-e2e: the page counts nodes that are down, and lets nothing cross a cut")
