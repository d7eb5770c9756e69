"""Broadcast: a node passes each new value to its neighbours, and repeats it until they acknowledge it."""

from typing import Any

import planted
from synod_node import Message, Node

BUG = planted.chosen("sends-once", "memory-only")


class Flood(Node):
    def on_init(self, records: list[Any]) -> None:
        self.seen: set[int] = set(records)
        self.owed: dict[str, set[int]] = {}

    def on_topology(self, message: Message) -> None:
        self.owed = {peer: set() for peer in message["topology"][self.id]}
        # The node may have crashed, so it and its neighbours tell each other all that they have.
        self.owe(self.seen)
        for peer in self.owed:
            self.send(peer, {"type": "hello"})
        self.reply(message)

    def on_hello(self, message: Message) -> None:
        self.send(message.src, {"type": "values", "values": self.seen})

    def on_broadcast(self, message: Message) -> None:
        self.learn({message["message"]})
        self.reply(message)

    def on_read(self, message: Message) -> None:
        self.reply(message, {"messages": self.seen})

    def on_values(self, message: Message) -> None:
        self.learn(set(message["values"]))
        self.reply(message, {"values": message["values"]})

    def on_values_ok(self, message: Message) -> None:
        self.owed.get(message.src, set()).difference_update(message["values"])

    def learn(self, values: set[int]) -> None:
        if new := values - self.seen:
            self.seen |= new
            if BUG != "memory-only":
                for value in sorted(new):
                    self.record(value)
            self.owe(new)

    def owe(self, values: set[int]) -> None:
        for peer, owed in self.owed.items():
            self.send(peer, {"type": "values", "values": values})
            if BUG != "sends-once":
                owed |= values
        self.set_timer("repeat", 500)

    def on_timer(self, name: str) -> None:
        for peer, owed in self.owed.items():
            if owed:
                self.send(peer, {"type": "values", "values": owed})
                self.set_timer("repeat", 500)


Flood().run()
