"""Checks the picture of each algorithm in the debugger, on a phone, in light and dark, with clients and faults."""

import json
import re
import subprocess
import tomllib
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, parse_qsl, quote_plus

from film_e2e.browser import Browser, Missing, Wrong
from film_e2e.debugger import press, resize, visit

ROOT = Path(__file__).resolve().parents[2]
MEASURE = Path(__file__).with_suffix(".js").read_text(encoding="utf-8")
PHONE = (390, 844)
SMALLEST_PX = 10
# The picture is measured after each of these commands, and again after each of a few steps. `{last}` is the last node.
COMMANDS = ("clients on", "", "cut n1 n{last}", "crash n2", "cut n1", "boot n2", "heal n1")
STEPS = 2
# The clock runs this many microseconds after each command.
PAUSE_US = 430_000


@dataclass(frozen=True, order=True)
class Cluster:
    algorithm: str
    nodes: int
    settings: tuple[str, ...] = ()

    def arguments(self) -> list[str]:
        return [self.algorithm, "--nodes", str(self.nodes), *(f"--set={it}" for it in self.settings)]


def clusters() -> list[Cluster]:
    """Returns the clusters of the playground's catalog, and those of the course's links and lessons."""
    catalog = tomllib.loads((ROOT / "cli/lessons/catalog.toml").read_text(encoding="utf-8"))
    found = {Cluster(it["name"], it["nodes"], tuple(it.get("set", []))) for it in catalog["algorithm"]}
    course = ROOT / "docs/course"
    for page in course.glob("*.md"):
        for link in map(parse_qs, re.findall(r"#(algorithm=[^)\s]+)", page.read_text(encoding="utf-8"))):
            settings = tuple(it for part in link.get("set", []) for it in part.split(","))
            found.add(Cluster(link["algorithm"][0], int(link["nodes"][0]), settings))
    for file in course.glob("lessons/*.toml"):
        lesson = tomllib.loads(file.read_text(encoding="utf-8"))
        if "algorithm" in lesson and "nodes" in lesson:
            found.add(Cluster(lesson["algorithm"], lesson["nodes"], tuple(lesson.get("set", []))))
    return sorted(found)


@contextmanager
def playing(program: list[str], cluster: Cluster) -> Iterator[str]:
    """Starts the debugger, and yields its address."""
    command = [*program, "play", *cluster.arguments()]
    with subprocess.Popen(command, cwd=ROOT, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as child:
        try:
            addresses = (re.search(r"http://127\.0\.0\.1\S+", line) for line in child.stdout or [])
            address = next((it[0] for it in addresses if it), None)
            if not address:
                raise Missing(f"`{' '.join(command)}` prints no address")
            yield address
        finally:
            child.terminate()


def state_after(address: str, commands: list[str]) -> Any:
    """Returns the state of a new session of the cluster in this address, after these commands."""
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    page, _, fragment = address.partition("#")
    parts = dict(parse_qsl(fragment))
    setup = [parts["algorithm"], parts["nodes"], parts["seed"], *filter(None, parts.get("set", "").split(","))]
    direct.open(f"{page}tabs/test/open", "\n".join(setup).encode()).close()
    with direct.open(f"{page}tabs/test/do", "\n".join(commands).encode()) as answer:
        return json.load(answer)["state"]


def visit_after(browser: Browser, address: str, commands: list[str]) -> None:
    visit(browser, ",".join([address, *map(quote_plus, commands)]))


def moments(browser: Browser, address: str, cluster: Cluster) -> Iterator[None]:
    """Leads the page through a run, and yields whenever it shows a new moment."""
    done: list[str] = []
    visit(browser, address)
    yield
    for number, command in enumerate(COMMANDS):
        state = state_after(address, done)
        # These faults are beyond what some algorithms tolerate.
        if state["ended"]:
            return
        done += [*command.format(last=cluster.nodes).splitlines(), f"until {state['now'] + PAUSE_US}"]
        visit_after(browser, address, done)
        scheme = {"name": "prefers-color-scheme", "value": ("light", "dark")[number % 2]}
        browser.call("Emulation.setEmulatedMedia", features=[scheme])
        for _ in range(STEPS):
            # The page would log a refused step as an error.
            state = state_after(address, done)
            if not state["ended"] and state["next"] is not None:
                press(browser, "s")
                done.append("step")
            yield


def faults_of(browser: Browser, address: str, cluster: Cluster) -> set[str]:
    faults = set()
    for _ in moments(browser, address, cluster):
        measured = browser.ask(f"({MEASURE})({SMALLEST_PX})")
        if measured["count"] < cluster.nodes:
            raise Wrong(f"the picture of {cluster.algorithm} has only {measured['count']} texts")
        faults |= {f"{kind}: {what}" for kind, what in measured["faults"]}
    # The page must not outlive its program.
    browser.call("Page.navigate", url="about:blank")
    return faults


def check_labels(browser: Browser, program: list[str]) -> None:
    """No text overlaps another, leaves its picture, is cut short, or is too small or too pale to be read."""
    resize(browser, *PHONE)
    found = []
    for cluster in clusters():
        with playing(program, cluster) as address:
            found += [f"{' '.join(cluster.arguments())}: {it}" for it in sorted(faults_of(browser, address, cluster))]
    browser.call("Emulation.clearDeviceMetricsOverride")
    browser.call("Emulation.setEmulatedMedia", features=[])
    if found or browser.complaints:
        raise Wrong("\n".join(["labels:", *found, *browser.complaints]))


def check_obstacles(browser: Browser, program: list[str]) -> None:
    """Shortly before they are due, a message on a cut link stands at the cut, and one for a crashed node is a cross too."""
    with playing(program, Cluster("raft", 4)) as address:
        faults = ["cut n1 n2", "crash n3", "fire n1 Election"]
        due = min(it["due"] for it in state_after(address, faults)["flights"])
        visit_after(browser, address, [*faults, f"until {due - 100}"])
        # Each message becomes its obstacle, whether it has a dot, and its share of the way from n1 to n2.
        drawn = browser.ask(
            "(() => { const middle = (it) => { const box = it.getBBox(); return box.y + box.height / 2; };"
            "const [from, to] = [1, 2].map((id) => middle(document.querySelector(`.cluster [data-node='${id}'] circle`)));"
            "return [...document.querySelectorAll('.cluster .flights > g')].map((it) => [it.dataset.obstacle ?? 'none',"
            "it.querySelector('circle[stroke]') !== null, (middle(it.firstChild) - from) / (to - from)]); })()"
        )
        browser.call("Page.navigate", url="about:blank")
    looks = sorted((obstacle, has_dot) for obstacle, has_dot, _ in drawn)
    if looks != [("cut", False), ("down", False), ("none", True)] or not 0.3 < min(drawn)[2] < 0.55:
        raise Wrong(f"obstacles: the messages are drawn as {drawn}")
