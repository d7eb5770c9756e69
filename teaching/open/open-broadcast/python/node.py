"""Broadcast through a hub.

A node hands each new value to its hub, and the hub owes the value to every node until that node acknowledges it. All
nodes begin with the same hub, so that its batches are large. A node whose hub is silent tries the next one.
"""

from typing import Any

from synod_node import Message, Node

TICK_MS = 100
# A round trip takes up to this many ticks.
RETRY_TICKS = 4


class Broadcast(Node):
    def on_init(self, records: list[Any]) -> None:
        self.seen: set[int] = {value for value, _ in records}
        self.ticks = 0
        self.hub = 0
        # These maps hold the tick at which each value is to be sent next.
        self.for_hub: dict[int, int] = {}
        self.owed: dict[str, dict[int, int]] = {peer: {} for peer in self.node_ids if peer != self.id}
        self.relayed: set[int] = set()
        # A node that crashed does not know who has its values, so it sends them all again.
        self.relay([value for value, is_responsible in records if is_responsible])
        self.set_timer("tick", TICK_MS)

    def on_topology(self, message: Message) -> None:
        self.reply(message)

    def on_read(self, message: Message) -> None:
        self.reply(message, {"messages": self.seen})

    def on_broadcast(self, message: Message) -> None:
        self.learn([message["message"]], is_responsible=True)
        self.for_hub[message["message"]] = self.ticks
        self.send_due(self.node_ids[self.hub], "relay", self.for_hub)
        self.reply(message)

    def on_relay(self, message: Message) -> None:
        self.learn(message["values"], is_responsible=True)
        self.relay(message["values"])
        self.reply(message, {"values": message["values"]})

    def on_relay_ok(self, message: Message) -> None:
        for value in message["values"]:
            self.for_hub.pop(value, None)

    def on_gossip(self, message: Message) -> None:
        self.learn(message["values"], is_responsible=False)
        self.reply(message, {"values": message["values"]})

    def on_gossip_ok(self, message: Message) -> None:
        for value in message["values"]:
            self.owed[message.src].pop(value, None)

    def on_timer(self, name: str) -> None:
        self.ticks += 1
        if any(due <= self.ticks for due in self.for_hub.values()):
            self.hub = (self.hub + 1) % len(self.node_ids)
            self.for_hub = dict.fromkeys(self.for_hub, self.ticks)
            self.send_due(self.node_ids[self.hub], "relay", self.for_hub)
        for peer, owed in self.owed.items():
            self.send_due(peer, "gossip", owed)
        self.set_timer("tick", TICK_MS)

    def learn(self, values: list[int], is_responsible: bool) -> None:
        for value in values:
            if is_responsible or value not in self.seen:
                self.record([value, is_responsible])
                self.seen.add(value)

    def relay(self, values: list[int]) -> None:
        for value in sorted(set(values) - self.relayed):
            self.relayed.add(value)
            for owed in self.owed.values():
                owed[value] = self.ticks

    def send_due(self, peer: str, kind: str, pending: dict[int, int]) -> None:
        values = [value for value, due in pending.items() if due <= self.ticks]
        if values:
            self.send(peer, {"type": kind, "values": values})
            pending.update(dict.fromkeys(values, self.ticks + RETRY_TICKS))


if __name__ == "__main__":
    Broadcast().run()
