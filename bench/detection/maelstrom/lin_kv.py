"""A linearizable store: the Raft of the lab open-raft, with a switch for each bug."""

from typing import Any

import planted
from node import OneTable
from raft import Command
from synod_node import Message

BUG = planted.chosen("stale-read", "early-ack", "vote-ignores-log", "commits-old-term", "forgets-vote")


class Planted(OneTable):
    def on_init(self, records: list[Any]) -> None:
        super().on_init(records)
        if BUG == "forgets-vote":
            self.voted_for = None

    def on_ask_vote(self, message: Message) -> None:
        if BUG == "vote-ignores-log":
            message.body["last"] = self.last()
        super().on_ask_vote(message)

    def append(self, command: Command | None) -> None:
        if command is None and BUG == "commits-old-term":
            # A leader that counts the copies of old entries needs no entry of its own to commit them.
            self.replicate(self.peers)
        elif command and command["type"] == "read" and BUG == "stale-read":
            self.answer(command, self.table.execute(command))
        else:
            super().append(command)
            if command and command["type"] == "write" and BUG == "early-ack":
                self.answer(command, {"type": "write_ok"})

    def on_stored(self, message: Message) -> None:
        super().on_stored(message)
        if BUG == "commits-old-term" and self.leader == self.id:
            self.commit(sorted([len(self.log), *self.matched.values()])[len(self.peers) // 2])


Planted().run()
