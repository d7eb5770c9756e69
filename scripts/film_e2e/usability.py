"""What a student needs of the debugger's page: an inspector for any input device, and a first screen that fits."""

import json

from film_e2e.accessibility import require_accessible
from film_e2e.browser import Browser, Wrong
from film_e2e.debugger import (
    PHONE,
    act_on,
    both_sizes,
    choose,
    click,
    commands,
    drawn_after,
    find,
    in_sight,
    inspect,
    is_running,
    press,
    resize,
    reveal,
    text,
    wait,
    wait_for_inspector,
)
from film_e2e.readings import require

IS_CLOSED = f"{find('#inspector')}.hidden && {find('#cluster .selected')} === null"
# The page keeps room for a lesson of 80 words and a row of buttons.
LONGEST_LESSON = f"<p>{'The leader sends each new entry to its followers first. ' * 8}</p><p><button>next</button></p>"


def require_no_sideways_scrolling(browser: Browser, where: str) -> None:
    require(browser.ask("document.documentElement.scrollWidth <= innerWidth"), f"the page is too wide {where}")


def require_accessible_at_both_sizes(browser: Browser, what: str) -> None:
    for size in both_sizes(browser):
        require_no_sideways_scrolling(browser, size)
        require_accessible(browser, f"{what} {size}")


def require_last_command(browser: Browser, command: str) -> None:
    wait(browser, f"location.hash.endsWith({command.replace(' ', '+')!r})", f"The address does not end with {command}.")


def use_a_mouse(browser: Browser) -> None:
    """Does all that the inspector offers, in a new Raft cluster of three nodes."""
    choose(browser, "#speed", "150")
    click(browser, "#run")
    inspect(browser, "[data-node='1'] circle")
    require(not is_running(browser), "a click on a node does not pause the clock")
    require(all(it.startswith("until") for it in commands(browser)), "a click on a node changes the run")
    said = text(browser, "#inspector")
    require(all(it in said for it in ("n1 follower", "current term", "Election")), f"the inspector says {said!r}")
    require(browser.ask(f"{find('.selected:has(.selection)')}?.dataset.node") == "1", "the node is not marked")
    for button, command in (
        (".power", "crash n1"),
        (".power", "boot n1"),
        (".network", "cut n1"),
        (".network", "heal n1"),
        ("[data-command='fire n1 Election']", "fire n1 Election"),
    ):
        click(browser, f"#inspector {button}")
        require_last_command(browser, command)

    for verb in ("duplicate", "deliver", "drop"):
        inspect(browser, ".flights .clickable circle")
        require("term" in text(browser, "#inspector dl"), "the inspector does not show the content of a message")
        route = text(browser, "#inspector p")
        require(route in text(browser, ".flights .selected title"), f"another message than {route} is marked")
        button = f"#inspector [data-command^='{verb} ']"
        command = browser.ask(f"{find(button)}.dataset.command")
        click(browser, button)
        require_last_command(browser, command)
        require(verb == "duplicate" or "no longer in flight" in text(browser, "#inspector"), f"{verb} leaves it there")
        click(browser, "#undo")

    for verb in ("cut", "heal"):
        inspect(browser, "[data-link='2-3'] .hit")
        require(browser.ask(f"{find('#cluster .selected')}.dataset.link") == "2-3", "the link is not marked")
        click(browser, "#inspector .actions button")
        require_last_command(browser, f"{verb} n2 n3")
    browser.click_on(find("#close"))
    require(browser.ask(IS_CLOSED), "the inspector does not close")

    act_on(browser, 2, ".ask button")
    require_last_command(browser, "ask n2")
    browser.click_on(find("#inspector .ask input"))
    # The browser complains of each refused command.
    browser.call("Log.disable")
    press(browser, *"hello", "Enter")
    browser.call("Log.clear")
    browser.call("Log.enable")
    require(browser.ask(in_sight("#told.refused")), "a wrong request is not refused in sight")
    print("stage-e2e: the inspector offers the faults of nodes, messages and links")


def tab_to(browser: Browser, selector: str) -> None:
    for _ in range(40):
        if browser.ask(f"document.activeElement.matches({selector!r})"):
            return
        browser.press("Tab")
    raise Wrong(f"Tab does not reach {selector}")


def use_a_keyboard(browser: Browser) -> None:
    def enter(selector: str) -> None:
        tab_to(browser, selector)
        press(browser, "Enter")

    enter("#cluster [data-node='1']")
    enter("#inspector [data-command='fire n1 Election']")
    browser.press("Escape")
    require(browser.ask(IS_CLOSED), "Escape does not close the inspector")
    require(browser.ask("document.activeElement.dataset.node") == "1", "the focus does not return to the node")
    enter("#cluster [data-node='2']")
    enter("#inspector .message")
    enter("#inspector [data-command^='drop ']")
    require_last_command(browser, "drop PreVote n1 n2")
    require(browser.ask("document.activeElement.id") == "inspector", "the focus is lost with the message")
    print("stage-e2e: the inspector works with a keyboard")


def use_a_finger(browser: Browser) -> None:
    def tap(selector: str) -> None:
        drawn_after(browser, lambda: browser.tap(*browser.centre_of(find(selector))))

    resize(browser, *PHONE)
    browser.call("Emulation.setTouchEmulationEnabled", enabled=True)
    show_a_lesson(browser)
    tap("#cluster [data-node='3'] circle")
    wait_for_inspector(browser)
    for part in ("#tools", "#cluster", "#caption"):
        require(browser.ask(in_sight(part)), f"the inspector pushes {part} out of sight")
    tap("#inspector .power")
    require(commands(browser) == ["until 0", "crash n3"], "two taps do not crash a node")
    browser.call("Emulation.setTouchEmulationEnabled", enabled=False)
    print("stage-e2e: the inspector works with a finger")


def show_a_lesson(browser: Browser) -> None:
    browser.ask(f"{find('#introduction')}.innerHTML = {json.dumps(LONGEST_LESSON)}")


def check_layout(browser: Browser) -> None:
    show_a_lesson(browser)
    shown = (
        "[...document.querySelectorAll('#controls :is(button, input, #speed)')].filter((it) => it.checkVisibility())"
    )
    tops = "['cluster', 'caption'].map((id) => document.getElementById(id).getBoundingClientRect().top)"
    for size in both_sizes(browser):
        for part in ("#introduction", "#tools", "#cluster", "#caption"):
            require(browser.ask(in_sight(part)), f"{part} is not on the first screen {size}")
        controls = browser.ask(f"{shown}.map((it) => [it.id, it.offsetTop])")
        require([name for name, _ in controls] == ["run", "step", "undo", "show-more"], f"{size}, there are {controls}")
        require(len({top for _, top in controls}) == 1, f"the controls take more than one row {size}")
        require(browser.ask(f"{find('#clock')}.scrollWidth <= {find('#clock')}.clientWidth"), f"the time is cut {size}")
        before = browser.ask(tops)
        for _ in range(4):
            press(browser, "s")
            require(browser.ask(tops) == before, f"a step moves the picture or the caption {size}")
    resize(browser, PHONE[0], 560)
    browser.ask(f"{find('#scene')}.scrollIntoView()")
    for part in ("#caption", "#cluster"):
        require(browser.ask(in_sight(part)), f"a low screen has no room for {part}")

    require_accessible_at_both_sizes(browser, "the first screen")
    inspect(browser, "[data-node='2'] circle")
    for part in ("#speed", "#rows", "#nodes", "#film"):
        reveal(browser, part)
    require_accessible_at_both_sizes(browser, "the page with the inspector and all sections open")
    print("stage-e2e: the first screen fits a laptop and a phone, and axe-core finds nothing serious")


def check_settings(browser: Browser) -> None:
    """The session runs CRAQ with eventual reads."""

    said = text(browser, "#settings")
    require("node.reads=eventual (default: apportioned)" in said, f"the settings are {said!r}")
    for size in both_sizes(browser):
        require(browser.ask(in_sight("#settings .changed")), f"the changed setting is out of sight {size}")
    require_accessible(browser, "the page with a changed setting")
    print("stage-e2e: a changed setting is shown with its default")
