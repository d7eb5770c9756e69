"""Raft, as in figure 2 of the paper. Log indices count from 1, and a subclass says what the commands mean."""

from typing import Any

from synod_node import Message, Node

ELECTION_MS = 400, 800
HEARTBEAT_MS = 100
MOST_ENTRIES = 200

Command = dict[str, Any]


class Raft(Node):
    def members(self) -> list[str]:
        return self.node_ids

    def apply(self, command: Command, speaks: bool) -> None:
        """Carries out a committed command. Only the leader that appended the command speaks to others about it."""
        raise NotImplementedError

    def on_heartbeat(self) -> None:
        """Runs at the leader, once for each heartbeat."""

    def on_init(self, records: list[Any]) -> None:
        self.term = 0
        self.voted_for: str | None = None
        self.log: list[tuple[int, Command | None]] = []
        for kind, first, second in records:
            if kind == "vote":
                self.term, self.voted_for = first, second
            else:
                self.log[first:] = second
        self.peers = [peer for peer in self.members() if peer != self.id]
        self.leader: str | None = None
        self.votes: set[str] = set()
        self.applied = 0
        self.sent: dict[str, int] = {}
        self.matched: dict[str, int] = {}
        self.set_timer("election", *ELECTION_MS)

    def on_timer(self, name: str) -> None:
        if name == "election":
            self.vote(self.term + 1, self.id)
            self.leader, self.votes = None, {self.id}
            for peer in self.peers:
                self.send(peer, {"type": "ask_vote", "term": self.term, "last": self.last()})
            self.set_timer("election", *ELECTION_MS)
        elif self.leader == self.id:
            self.replicate(self.peers)
            self.on_heartbeat()
            self.set_timer("heartbeat", HEARTBEAT_MS)

    def on_ask_vote(self, message: Message) -> None:
        is_current = self.is_current(message)
        if is_current and self.voted_for in (None, message.src) and message["last"] >= self.last():
            self.vote(self.term, message.src)
            self.set_timer("election", *ELECTION_MS)
            self.send(message.src, {"type": "vote", "term": self.term})

    def on_vote(self, message: Message) -> None:
        if self.is_current(message) and self.votes and self.leader is None:
            self.votes.add(message.src)
            if 2 * len(self.votes) > len(self.members()):
                self.leader = self.id
                self.sent, self.matched = dict.fromkeys(self.peers, len(self.log)), dict.fromkeys(self.peers, 0)
                self.cancel_timer("election")
                self.set_timer("heartbeat", HEARTBEAT_MS)
                # A leader can commit the entries of earlier terms only behind one of its own.
                self.append(None)

    def append(self, command: Command | None) -> None:
        self.store(len(self.log), [(self.term, command)])
        self.replicate(self.peers)

    def replicate(self, peers: list[str]) -> None:
        for peer in peers:
            after = self.sent[peer]
            entries = self.log[after : after + MOST_ENTRIES]
            self.sent[peer] += len(entries)
            body = {"term": self.term, "after": [self.term_at(after), after], "commit": self.applied}
            self.send(peer, {"type": "entries", "entries": entries, **body})

    def on_entries(self, message: Message) -> None:
        (term, after), entries = message["after"], message["entries"]
        if not self.is_current(message):
            self.send(message.src, {"type": "stored", "term": self.term, "ok": False, "index": 0})
            return
        self.leader = message.src
        self.set_timer("election", *ELECTION_MS)
        if after > len(self.log) or self.term_at(after) != term:
            self.send(message.src, {"type": "stored", "term": self.term, "ok": False, "index": self.applied})
            return
        # A late message must not cut off entries that a later one brought.
        for place, entry in enumerate(entries, after):
            if place >= len(self.log) or self.log[place][0] != entry[0]:
                self.store(place, entries[place - after :])
                break
        self.send(message.src, {"type": "stored", "term": self.term, "ok": True, "index": after + len(entries)})
        self.commit(min(message["commit"], after + len(entries)))

    def on_stored(self, message: Message) -> None:
        if not self.is_current(message) or self.leader != self.id:
            return
        if not message["ok"]:
            # The next append or heartbeat sends from there, so a burst of refusals causes no burst of entries.
            self.sent[message.src] = min(len(self.log), max(message["index"], self.matched[message.src]))
            return
        self.matched[message.src] = max(self.matched[message.src], message["index"])
        on_majority = sorted([len(self.log), *self.matched.values()])[len(self.peers) // 2]
        if self.term_at(on_majority) == self.term:
            self.commit(on_majority)

    def commit(self, index: int) -> None:
        while self.applied < min(index, len(self.log)):
            term, command = self.log[self.applied]
            self.applied += 1
            if command is not None:
                self.apply(command, self.leader == self.id and term == self.term)

    def is_current(self, message: Message) -> bool:
        """Follows a later term, and says whether the message belongs to the current one."""
        if message["term"] > self.term:
            if self.leader == self.id:
                self.set_timer("election", *ELECTION_MS)
            self.vote(message["term"], None)
            self.leader, self.votes = None, set()
        return bool(message["term"] == self.term)

    def vote(self, term: int, candidate: str | None) -> None:
        self.term, self.voted_for = term, candidate
        self.record(["vote", term, candidate])

    def store(self, after: int, entries: list[Any]) -> None:
        self.log[after:] = entries
        self.record(["log", after, entries])

    def term_at(self, index: int) -> int:
        return self.log[index - 1][0] if 0 < index <= len(self.log) else 0

    def last(self) -> list[int]:
        return [self.term_at(len(self.log)), len(self.log)]
