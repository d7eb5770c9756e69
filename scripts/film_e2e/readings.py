"""Checks what a reader must be able to find in a timeline."""

import re
import sys
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from film_e2e.browser import Browser, Wrong

# Work of the processor for a frame. One that takes longer is felt.
MOST_MS_A_FRAME = 60
FRAMES = 20


@dataclass(frozen=True)
class Reading:
    what: str
    # What makes the film, without the name of its file. `{folder}` takes whatever else is written.
    command: str
    check: Callable[[Browser], None]
    # Only a program with the default feature `spec` can make it.
    needs_engine: bool = False


def require(found: object, what: str) -> None:
    if not found:
        raise Wrong(what)


def text(browser: Browser, selector: str) -> str:
    said: str = browser.ask(f"document.querySelector({selector!r})?.textContent ?? ''")
    return said


def frame(browser: Browser) -> None:
    """Waits until what was asked for is drawn."""
    browser.ask("new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(() => done(0))))")


def drawn(browser: Browser) -> tuple[int, int, int]:
    """Nodes and messages in the picture, and how many of these did not arrive: as the picture tells those who do not see it."""
    frame(browser)
    label: str = browser.ask("document.getElementById('picture').getAttribute('aria-label')")
    found = re.search(r"([\d,]+) nodes?, .* ([\d,]+) messages?, (\d+) of which", label)
    if not found:
        raise Wrong(f"the picture says of itself: {label}")
    nodes, messages, missing = (int(number.replace(",", "")) for number in found.groups())
    return nodes, messages, missing


def step(browser: Browser) -> int:
    found = re.match(r"Step (\d+)", text(browser, "#details h2"))
    if not found:
        raise Wrong(f"no step is shown, but {text(browser, '#details h2')!r}")
    return int(found[1])


def focus_lanes(browser: Browser) -> None:
    """Home, End and space are for the steps only while the lanes have the focus."""
    browser.ask("document.getElementById('picture').focus()")


def look(browser: Browser) -> None:
    """What holds for every film: lanes, arrows and a state are there, and keys lead from step to step."""
    nodes, messages, _ = drawn(browser)
    require(nodes >= 2, f"only {nodes} lanes")
    require(messages > 3, f"only {messages} arrows where the film opens")
    colours: Any = browser.ask(
        "(() => { const canvas = document.getElementById('picture');"
        "const data = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data;"
        "return new Set(new Uint32Array(data.buffer)).size; })()"
    )
    require(colours > 20, f"the picture has {colours} colours")
    require(text(browser, "#transcript [aria-current]"), "the transcript shows no step")
    browser.press("1")
    said = text(browser, "#details")
    require("State of n1" in said or "n1 is down" in said, f"no state is shown of n1, but {said!r}")
    require("✓ " in text(browser, "#lights"), "the page names no property that holds")
    focus_lanes(browser)
    browser.press("Home", "a")
    require("What it says" in text(browser, "#details"), "no next message is shown")
    browser.press("Escape", "1")
    before = step(browser)
    browser.press("ArrowRight", "ArrowRight")
    require(step(browser) > before, "→ leads nowhere")
    browser.press("ArrowLeft", "ArrowLeft")
    require(step(browser) == before, "← does not lead back")
    browser.press("o")


def spec_action(browser: Browser, name: str) -> None:
    """The chosen step says which action of the spec it was."""
    said = text(browser, "#details")
    require(name in said, f"the step is not {name} in the spec, but {said!r}")


def follow_message(browser: Browser) -> None:
    """The nearest step that sends something, and its message."""
    for _ in range(60):
        browser.press("m")
        if "What it says" in text(browser, "#details"):
            return
        browser.press("ArrowRight")
    raise Wrong("no message can be chosen by the keyboard")


def search(browser: Browser, words: str) -> None:
    browser.press("/")
    browser.ask(f"document.getElementById('find').value = {words!r}")
    browser.press("Enter", "Escape")


def find(browser: Browser, words: str, *, further: bool = False) -> str:
    """Types words into the box, and returns what the page shows of the step: the first one, or the next from here."""
    browser.press(*([] if further else ["Home"]))
    search(browser, words)
    said = " ".join(text(browser, part) for part in ("#transcript [aria-current]", "#caption", "#details"))
    require(words in said.lower(), f"looking for {words!r} leads to {said!r}")
    return said


def check_election(browser: Browser) -> None:
    look(browser)
    follow_message(browser)
    # A partitioned node hears no leader, and asks in vain for votes.
    find(browser, "cut n")
    find(browser, "became pre candidate", further=True)
    spec_action(browser, "RaftPreVote!StartPreVote")
    require(drawn(browser)[2] > 0, "all who were asked for a vote can answer")


def check_partition(browser: Browser) -> None:
    look(browser)
    find(browser, "cut n")
    for _ in range(30):
        browser.press("ArrowRight")
    require(drawn(browser)[2] > 0, "nothing is cut off in the partition")
    search(browser, "1.5 s")
    said = text(browser, "#details h2")
    require(re.search(r"at 1\.(4\d\d|500) s", said), f"looking for a time leads to {said!r}")
    # All attempts of a call are shown together.
    find(browser, "c1 asks n")
    said = text(browser, "#details")
    require(
        "The call:" in said and "asks n" in said.split("The call:")[1], f"the tries of a call are not told: {said!r}"
    )


def check_abort(browser: Browser) -> None:
    look(browser)
    find(browser, "aborted")


def check_blocked(browser: Browser) -> None:
    look(browser)
    said = text(browser, "#about")
    require("in doubt, asks n2" in said, f"the film does not open where a participant is blocked, but {said!r}")
    spec_action(browser, "PresumedAbort!Ask")


def check_violation(browser: Browser) -> None:
    look(browser)
    said = text(browser, "#verdict")
    require(said.startswith("✗ AC1 Agreement (step "), f"the verdict is {said!r}")
    require("3pc is not designed for" in text(browser, "#caveat"), "the page does not say that 3pc assumes more")
    last = step(browser)
    browser.press("Home")
    browser.click_on("document.querySelector('#verdict a')")
    frame(browser)
    require(step(browser) == last, "the verdict does not lead to the violating step")


def check_chain(browser: Browser) -> None:
    look(browser)
    find(browser, "crashes")
    find(browser, "excluded")


def check_spec(browser: Browser) -> None:
    require(drawn(browser)[0] == 4, "there are not three servers, and a lane for what belongs to none")
    require("✗ WitTwoLeaders (step 6)" in text(browser, "#verdict"), "the verdict is not shown")
    require("s2: BecomeLeader(s2)" in text(browser, "#details"), "the film does not open at the second leader")
    require("leader (was candidate)" in text(browser, "#details"), "what changed is not shown")
    # A band leads to the action that changed it last, whichever node took it.
    browser.press("1")
    require(step(browser) == 1, "s1 did nothing, and its band leads elsewhere")
    browser.press("o", "ArrowLeft", "m")
    require("RequestVoteReply, s3 to s2" in text(browser, "#details h2"), "no message is shown")


def check_long(browser: Browser) -> None:
    look(browser)
    steps = int(re.findall(r"([\d,]+) steps", text(browser, "#title"))[0].replace(",", ""))
    require(steps >= 100_000, f"the run has only {steps} steps")
    # Once across the run, and once with all of it in view.
    for prepare in ("", "0"):
        if prepare:
            browser.press(prepare)
        before = browser.worked_ms()
        browser.ask(
            "(async () => { const slider = document.getElementById('slider');"
            f"for (let place = 0; place < {FRAMES}; place++) {{"
            f"  slider.value = place * 10000 / {FRAMES}; slider.oninput();"
            "  await new Promise((done) => requestAnimationFrame(done)); } })()"
        )
        took = (browser.worked_ms() - before) / FRAMES
        print(f"film-e2e: {took:.0f} ms a frame", file=sys.stderr)
        require(took < MOST_MS_A_FRAME, f"a frame takes {took:.0f} ms")


RUNS = {
    "election": Reading(
        "an election that fails",
        "run raft --seed 7 --ops 300 --faults partition,crash --files none",
        check_election,
    ),
    "partition": Reading("a partition", "run raft --seed 7 --ops 300 --faults partition --files none", check_partition),
    "transaction": Reading(
        "a transaction that aborts", "run 2pc --seed 7 --ops 100 --faults none --files none", check_abort
    ),
    "blocked": Reading("a transaction that blocks", "replay docs/stories/2pc-blocked.replay.jsonl", check_blocked),
    "violation": Reading("a violation", "check 3pc --scope asynchronous --out {folder}/found", check_violation),
    "chain": Reading(
        "a chain that loses a server", "run chain --seed 7 --ops 100 --faults crash --files none", check_chain
    ),
    "spec": Reading("a witness of a TLA+ model", "spec raft --cfg wit_two_leaders", check_spec, needs_engine=True),
    "long": Reading(
        "a run of 100,000 steps",
        "run raft --seed 7 --ops 10000 --sim-time 120s --whole --files none",
        check_long,
    ),
}
