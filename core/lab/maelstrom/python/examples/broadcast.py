#!/usr/bin/env python3
"""Broadcast that survives lost messages and crashes.

A node records each new value before it acknowledges the value. It owes the value to each neighbour, and sends what it
owes on a timer until the neighbour acknowledges that.
"""

from typing import Any

from synod_node import Message, Node

GOSSIP_MS = 100, 200


class Broadcast(Node):
    def on_init(self, records: list[Any]) -> None:
        self.seen: set[int] = set(records)
        self.owed: dict[str, set[int]] = {}
        self.set_timer("gossip", *GOSSIP_MS)

    def on_topology(self, message: Message) -> None:
        # After a crash the node does not know what its neighbours have, so it owes them everything.
        self.owed = {peer: set(self.seen) for peer in message["topology"][self.id]}
        self.reply(message)

    def on_broadcast(self, message: Message) -> None:
        self.learn(message.src, [message["message"]])
        self.reply(message)

    def on_read(self, message: Message) -> None:
        self.reply(message, {"messages": self.seen})

    def on_gossip(self, message: Message) -> None:
        self.learn(message.src, message["values"])
        self.reply(message, {"values": message["values"]})

    def on_gossip_ok(self, message: Message) -> None:
        self.owed.get(message.src, set()).difference_update(message["values"])

    def on_timer(self, name: str) -> None:
        for peer, values in sorted(self.owed.items()):
            if values:
                self.send(peer, {"type": "gossip", "values": values})
        self.set_timer("gossip", *GOSSIP_MS)

    def learn(self, source: str, values: list[int]) -> None:
        for value in values:
            if value not in self.seen:
                self.record(value)
                self.seen.add(value)
                for peer, owed in self.owed.items():
                    if peer != source:
                        owed.add(value)


if __name__ == "__main__":
    Broadcast().run()
