"""Logs: the first node owns them all, and the other passes requests on to it."""

from typing import Any

import planted
from synod_node import Body, Code, Message, Node

BUG = planted.chosen("retry-appends-twice", "timeout-as-failure", "unclean-takeover", "local-commits")
TIMEOUT_MS = 200
TRIES = 3


class Logs(Node):
    def on_init(self, records: list[Any]) -> None:
        self.logs: dict[str, list[int]] = {}
        self.commits: dict[str, int] = {}
        # The answer to each request that was passed on, so that a second copy of a send appends nothing.
        self.answers: dict[str, Body] = {}

    def execute(self, request: Body) -> Body:
        if request["type"] == "send":
            log = self.logs.setdefault(request["key"], [])
            log.append(request["msg"])
            return {"offset": len(log) - 1}
        if request["type"] == "poll":
            offsets = request["offsets"].items()
            return {"msgs": {key: list(enumerate(self.logs.get(key, [])))[at:] for key, at in offsets}}
        if request["type"] == "commit_offsets":
            self.commits |= {key: max(at, self.commits.get(key, 0)) for key, at in request["offsets"].items()}
            return {}
        return {"offsets": {key: self.commits[key] for key in request["keys"] if key in self.commits}}

    def on_passed(self, message: Message) -> None:
        if message["call"] not in self.answers or BUG == "retry-appends-twice":
            self.answers[message["call"]] = self.execute(message["request"])
        self.reply(message, {"answer": self.answers[message["call"]]})

    def on_request(self, message: Message, tries: int = TRIES) -> None:
        owner = self.node_ids[0]
        if owner == self.id or (BUG == "local-commits" and "commit" in message.type):
            self.reply(message, self.execute(message.body))
            return

        def answered(reply: Message) -> None:
            if reply.error is None:
                self.reply(message, reply["answer"])
            elif tries > 1:
                self.on_request(message, tries - 1)
            elif BUG == "unclean-takeover":
                self.reply(message, self.execute(message.body))
            else:
                self.reply_error(message, Code.TEMPORARILY_UNAVAILABLE if BUG == "timeout-as-failure" else Code.TIMEOUT)

        passed = {"type": "passed", "call": f"{message.src} {message['msg_id']}", "request": message.body}
        self.request(owner, passed, answered, TIMEOUT_MS)

    on_send = on_poll = on_commit_offsets = on_list_committed_offsets = on_request


Logs().run()
