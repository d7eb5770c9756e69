"""Registers that are always available: a node runs a transaction by itself, and then tells its peers the writes."""

from typing import Any

import planted
from synod_node import Message, Node

BUG = planted.chosen("write-by-write")


class Registers(Node):
    def on_init(self, records: list[Any]) -> None:
        self.values: dict[int, int] = {}

    def on_txn(self, message: Message) -> None:
        done = []
        for kind, key, value in message["txn"]:
            if kind == "w":
                self.values[key] = value
            done.append([kind, key, self.values.get(key)])
        writes = [[key, value] for kind, key, value in done if kind == "w"]
        for part in [[write] for write in writes] if BUG == "write-by-write" else [writes]:
            for peer in self.node_ids:
                if part and peer != self.id:
                    self.send(peer, {"type": "writes", "writes": part})
        self.reply(message, {"txn": done})

    def on_writes(self, message: Message) -> None:
        self.values.update(message["writes"])


Registers().run()
