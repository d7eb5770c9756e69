"""Lists with optimistic concurrency control: a node fetches each key from the first node, which validates the commit."""

from typing import Any

import planted
from synod_node import Code, Error, Message, Node

BUG = planted.chosen("write-skew", "read-skew", "no-rollback")


class Lists(Node):
    def on_init(self, records: list[Any]) -> None:
        self.lists: dict[int, list[int]] = {}

    def on_txn(self, message: Message) -> None:
        self.fetch(message, {})

    def fetch(self, message: Message, seen: dict[int, list[int]]) -> None:
        key = next((key for _, key, _ in message["txn"] if key not in seen), None)
        if key is None:
            self.finish(message, seen)
        else:
            get = {"type": "get", "key": key}
            self.request(self.node_ids[0], get, lambda reply: self.fetch(message, {**seen, key: reply["list"]}))

    def finish(self, message: Message, seen: dict[int, list[int]]) -> None:
        new, done = dict(seen), []
        for kind, key, value in message["txn"]:
            if kind == "append":
                new[key] = [*new[key], value]
            done.append([kind, key, value if kind == "append" else new[key]])

        def answer(reply: Message) -> None:
            if reply.error is None:
                self.reply(message, {"txn": done})
            else:
                self.reply_error(message, reply.error)

        if BUG == "read-skew" and new == seen:
            self.reply(message, {"txn": done})
        else:
            changes = [[key, seen[key], new[key]] for key in seen]
            self.request(self.node_ids[0], {"type": "commit", "changes": changes}, answer)

    def on_get(self, message: Message) -> None:
        self.reply(message, {"list": self.lists.get(message["key"], [])})

    def on_commit(self, message: Message) -> None:
        # A transaction that only reads is validated in full under write skew, as if it had read from a snapshot.
        writes = {key: new for key, old, new in message["changes"] if new != old}
        for key, old, new in message["changes"]:
            is_exempt = BUG == "write-skew" and writes and key not in writes
            if self.lists.get(key, []) != old and not is_exempt:
                raise Error(Code.TXN_CONFLICT)
            if BUG == "no-rollback":
                self.lists[key] = new
        self.lists |= writes
        self.reply(message)


Lists().run()
