"""Kills the leader of real processes and cuts the next one off, and reads the elections that follow in Jaeger."""

import os
import re
import signal
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any

from real_nodes import Cluster, wait_for

from .server import Server
from .traces import Span, Trace, require

# The shortest election timeout, in milliseconds. Long timeouts keep a busy machine from electing by itself.
TIMEOUT = 2000
# Jaeger's page has room for this many characters on the third level, on a wide screen.
LONGEST_NAME = 80
DEEPEST = 3

Node = dict[str, Any]


def elections(server: Server, synod: str) -> list[Trace]:
    """Returns the election after a kill, and the one after a cut."""
    # A Jaeger that JAEGER_URL names may have the traces of earlier runs.
    since = time.time_ns()
    options = [f"--otlp={server.otlp}", f"--restart-after={5 * TIMEOUT}ms", "--cuttable"]
    options.append(f"--set=node.election_timeout={TIMEOUT}ms..{2 * TIMEOUT}ms")
    with (
        tempfile.TemporaryDirectory(prefix="synod-jaeger-e2e-") as folder,
        Cluster(synod, Path(folder), 5, *options) as cluster,
    ):
        killed = cluster.leader()
        os.kill(cluster.pid(killed["id"]), signal.SIGKILL)
        after_kill = successor(cluster, killed)
        require(cluster.run("kv", "put", "colour", "a-secret").returncode == 0, "the new leader takes no put")
        cut = cluster.leader()
        links(cluster, "cut", str(cut["id"]))
        after_cut = successor(cluster, cut)
        links(cluster, "heal")
        cluster.leader()
    # The nodes have shut down, and so have sent all their spans.
    traces = [election(server, since, killed, after_kill), election(server, since, cut, after_cut)]
    put(server, since)
    return traces


def links(cluster: Cluster, *words: str) -> None:
    command = [cluster.synod, "cluster", *words, f"--dir={cluster.folder}"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    require(done.returncode == 0, done.stderr)


def successor(cluster: Cluster, old: Node) -> Node:
    def found() -> Node | None:
        return next((node for node in cluster.nodes() if node.get("leads") and node["term"] > old["term"]), None)

    return wait_for(f"a node leads after n{old['id']}", found)


def election(server: Server, since: int, old: Node, new: Node) -> Trace:
    lost, winner = f"n{old['id']}", f"n{new['id']}"
    title = f"term {new['term']:02}: {winner} leads after {lost}"

    def found() -> list[Trace]:
        return [trace for trace in server.search("raft") if trace.root.name == title and trace.root.start > since]

    traces = wait_for(f"the service raft has `{title}`", found, 10)
    require(len(traces) == 1, f"{len(traces)} traces are called `{title}`")
    trace = traces[0]
    require(depth(trace, trace.root) == DEEPEST, f"`{title}` has {depth(trace, trace.root)} levels")
    long = [span.name for span in trace.spans if len(span.name) > LONGEST_NAME]
    require(not long, f"the page would cut off {long}")
    require("became_leader" in trace.root.events, f"the root has the events {trace.root.events}")

    heartbeat, *campaigns = trace.below(trace.root)
    begins_well = (heartbeat.service, heartbeat.name) == (f"raft-{lost}", f"last contact with {winner}")
    require(begins_well and heartbeat.start == trace.root.start, f"`{title}` begins with {heartbeat}")
    won = [span for span in campaigns if re.fullmatch(r"term \d+: won, [345] of 5 votes", span.name)]
    require([span.service for span in won] == [f"raft-{winner}"], f"the campaigns are {campaigns}")
    waited = (won[0].start - trace.root.start) // 1_000_000
    require(waited >= TIMEOUT, f"the election begins {waited} ms after the last heartbeat")

    names = [span.name for span in campaigns if span.service == f"raft-{winner}"]
    require((names[0], names[-1]) == ("election timeout", "first commit"), f"the winner has the spans {names}")

    for row in (row for campaign in campaigns for row in trace.below(campaign) if row.name.endswith("vote)")):
        require(row.name.startswith(f"{row.service.removeprefix('raft-')}: "), f"{row} does not name its receiver")
    votes = [row for row in trace.below(won[0]) if row.name.endswith("(vote)")]
    require(len({row.service for row in votes}) == len(votes) == 5, f"the votes are {votes}")
    yes = [row for row in votes if row.name.endswith(": yes (vote)")]
    require(len(yes) >= 2, f"a majority has three, and the votes are {votes}")
    require(any(row.error and row.service == f"raft-{lost}" for row in votes), f"{lost} has no red row in {votes}")

    # The link of a row leads to its message, below which is the step of the voter's process.
    number, question = yes[0].links[0]
    messages = server.trace(number)
    asked = next(span for span in messages.spans if span.id == question)
    steps = [(span.service, span.name) for span in messages.below(asked)]
    require(asked.name == f"RequestVote to {yes[0].service.removeprefix('raft-')}", f"{yes[0]} links to {asked}")
    require(steps == [(yes[0].service, "yes (vote)")], f"{asked} has the children {steps}")
    require(messages.below(asked)[0].start >= asked.start, f"the voter handles {asked} before it is sent")
    require(depth(messages, messages.root) <= DEEPEST, f"the messages have {depth(messages, messages.root)} levels")
    return trace


def put(server: Server, since: int) -> None:
    puts = server.tagged("clients", "synod.outcome", "done")
    puts = [spans for spans in puts if spans[0].start > since]
    require(len(puts) == 1, f"{len(puts)} calls were done")
    require("a-secret" not in str([span.raw for span in puts[0]]), "a span has the value that was put")
    stored = [span for span in puts[0] if span.name == "yes (append)"]
    require(len(stored) >= 2, f"{len(stored)} followers are seen to store the put")


def depth(trace: Trace, span: Span) -> int:
    return 1 + max((depth(trace, child) for child in trace.below(span)), default=0)
