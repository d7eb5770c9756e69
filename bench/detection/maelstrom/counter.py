"""A counter that is one key of the service seq-kv."""

from collections.abc import Callable

import planted
from synod_node import Message, Node

BUG = planted.chosen("lost-update", "stale-sum")


class Counter(Node):
    def latest(self, then: Callable[[int], object]) -> None:
        """Reads the sum. A write of a new value comes first, because only that keeps seq-kv from showing an old state."""
        write = {"type": "write", "key": self.id, "value": self.random.getrandbits(50)}
        self.request("seq-kv", write, lambda _: self.read(then))

    def read(self, then: Callable[[int], object]) -> None:
        self.request("seq-kv", {"type": "read", "key": "sum"}, lambda reply: then(reply.body.get("value", 0)))

    def on_read(self, message: Message) -> None:
        read = self.read if BUG == "stale-sum" else self.latest
        read(lambda value: self.reply(message, {"value": value}))

    def on_add(self, message: Message) -> None:
        def store(old: int) -> None:
            new = old + message["delta"]
            body = {"type": "cas", "key": "sum", "from": old, "to": new, "create_if_not_exists": True}
            if BUG == "lost-update":
                body = {"type": "write", "key": "sum", "value": new}
            self.request("seq-kv", body, lambda reply: self.on_add(message) if reply.error else self.reply(message))

        self.latest(store)


Counter().run()
