"""What a person reads in Jaeger at first glance: who was elected and by whom, who waited longest, which messages were lost, who voted
to abort, where a write was held up.

Each reading asks for the traces that the page's search would list, and judges the rows of one.
"""

import re
from itertools import pairwise

from .server import say
from .traces import Unreadable, require


def election(server, printed):
    """Every leader that the run's story names has its trace, and its votes lead to the messages that carried them."""
    told = re.findall(r"(n\d+) leads term (\d+),.* trace (\w{32})", printed)
    require(told, "the story names no trace of an election")
    for node, term, number in told:
        trace = server.trace(number)
        require(trace.root.name.startswith(f"term {term:>02}: {node} leads"), f"{number} is {trace.root}")
        won = [row for row in trace.below(trace.root) if ": won, " in row.name]
        require(len(won) == 1 and won[0].service == f"raft-{node}", f"{trace.root} was won by {won}")
        yes = [row for row in trace.below(won[0]) if row.name == "yes (vote)"]
        counted = re.search(r"won, (\d+) of", won[0].name)
        votes = int(counted[1]) if counted else 0
        require(votes == len(yes) + 1, f"{won[0]} has the votes of {yes}")
        for vote in yes:
            follow(server, vote, "RequestVote")
    show(trace)
    waited = re.search(r"^longest wait .* trace (\w{32})$", printed, re.MULTILINE)
    if waited is None:
        raise Unreadable("the run does not name the trace of the longest wait")
    longest = server.trace(waited[1])
    require(longest.root.service == "clients", f"nobody waits in {longest.root}")
    show(longest)
    lost = server.tagged("raft-n1 messages", "synod.lost", True)
    require(lost, "no message of n1 has the tag of lost ones")
    return f"{len(told)} elections, the longest wait and {len(lost)} traces with lost messages of n1"


def abort(server, _):
    """Who voted to abort, and whose lock was in the way."""
    for trace in server.search("clients"):
        refused = [row for row in trace.spans if row.name == "no: another has the lock (Prepare)"]
        refused = [row for row in refused if len(row.links) == 2]
        if refused and trace.root.name == "transaction: aborted":
            follow(server, refused[0], "Prepare")
            holder = server.trace(refused[0].links[1][0])
            require(holder.root.service == "clients", f"the lock is held by {holder.root}")
            show(trace)
            return "a transaction that was aborted, with who holds the lock"
    require(False, "no transaction was aborted because of a lock")


def write(server, _):
    """A write goes down the chain: each server's row begins where the one before let go."""
    for trace in server.search("clients"):
        chain = sorted((row for row in trace.spans if row.name.endswith("(update)")), key=lambda row: row.start)
        is_staircase = all(row.parent == above.id for above, row in pairwise(chain))
        if len(chain) >= 2 and is_staircase and chain[-1].name == "committed (update)":
            for row in chain:
                follow(server, row, "Update")
            show(trace)
            return "a write through the chain"
    require(False, "no write went down the chain")


READINGS = {"raft": election, "2pc": abort, "chain": write}


def follow(server, row, name):
    """The first link of a row leads to its message."""
    trace, span = row.links[0]
    message = next((each for each in server.trace(trace).spans if each.id == span), None)
    require(message and message.name == name, f"{row} is linked to {message}, not to its {name}")
    to = message.attributes["synod.to"] if message else None
    require(to == row.service, f"{message} went elsewhere than to {row.service}")


def show(trace):
    """As the page shows it."""

    def rows(span, depth):
        wait = f"{(span.end - span.start) / 1e6:.2f} ms"
        say(f"{'  ' * depth}{span.service}  {span.name}  ({wait})")
        for below in trace.below(span):
            rows(below, depth + 1)

    rows(trace.root, 1)
