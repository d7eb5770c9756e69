"""A key-value store whose requests all go through Raft's log."""

from typing import Any

from raft import Command, Raft
from synod_node import Message


class Table:
    """Values, and the latest request of each client, so that a request that arrives twice takes effect once."""

    def __init__(self, values: dict[str, Any], latest: dict[str, int]) -> None:
        self.values, self.latest = dict(values), dict(latest)

    def is_new(self, command: Command) -> bool:
        is_new: bool = command["msg_id"] > self.latest.get(command["client"], 0)
        if is_new:
            self.latest[command["client"]] = command["msg_id"]
        return is_new

    def execute(self, command: Command) -> Command:
        key, kind = str(command["key"]), command["type"]
        if kind == "write":
            self.values[key] = command["value"]
        elif key not in self.values:
            return {"type": "error", "code": 20}
        elif kind == "read":
            return {"type": "read_ok", "value": self.values[key]}
        elif self.values[key] != command["from"]:
            return {"type": "error", "code": 22}
        else:
            self.values[key] = command["to"]
        return {"type": f"{kind}_ok"}


class Store(Raft):
    def on_request(self, message: Message) -> None:
        command = {**message.body, "client": message.src}
        if self.leader is None:
            self.reply_error(message, 11, "no leader is known")
        elif self.leader == self.id:
            self.append(command)
        else:
            self.send(self.leader, {"type": "submit", "command": command})

    on_read = on_write = on_cas = on_request

    def on_submit(self, message: Message) -> None:
        # A refusal could be wrong here, because another copy of this message may have been accepted.
        if self.leader == self.id:
            self.append(message["command"])

    def answer(self, command: Command, reply: Command) -> None:
        self.send(command["client"], {**reply, "in_reply_to": command["msg_id"]})
