"""Reads the input, calls the handlers and writes the output, in stepped mode or with real timers."""

import itertools
import json
import os
import queue
import sys
import threading
import time
from collections.abc import Callable, Iterable
from random import Random
from typing import TYPE_CHECKING, Any, TextIO

from . import state
from .message import Body, Code, Error, Message

if TYPE_CHECKING:
    from .node import Node

SYNOD = "synod"


def _sorted_set(value: Any) -> list[Any]:
    if isinstance(value, (set, frozenset)):
        return sorted(value)
    raise TypeError(f"a {type(value).__name__} cannot be sent or recorded, because it is not JSON")


_to_json = json.JSONEncoder(separators=(",", ":"), allow_nan=False, default=_sorted_set).encode


class Runtime:
    """The library's side of one node. `Node` documents the methods that it passes on."""

    def __init__(self, node: "Node", output: TextIO) -> None:
        self.node = node
        self.output = output
        self.id = ""
        self.node_ids: list[str] = []
        self.now_ns = 0
        self.random = Random()
        # The reason why the model checker cannot trust the current step.
        self.uncheckable: str | None = None
        self.stepped = False
        self.last_id = 0
        self.lines: list[str] = []
        # Under Maelstrom, a peer's message can overtake `init`.
        self.early: list[Message] = []
        # A callback is stored under the name of its timer, which is `#` and an id.
        self.callbacks: dict[str, tuple[str, Callable[[Message], object]]] = {}
        self.real_timers: dict[str, float] = {}
        self.first_state: Body | None = None

    def run(self, lines: Iterable[str]) -> None:
        if os.environ.get("SYNOD_MAELSTROM") == "1":
            self.lines.append(_to_json({"dest": SYNOD, "body": {"type": "hello"}}))
            self.flush()
        inputs = (json.loads(line) for line in lines if line.strip())
        first = next(inputs, None)
        if first is None:
            return
        self.stepped = SYNOD in first
        (self.run_stepped if self.stepped else self.run_real)(itertools.chain([first], inputs))

    def run_stepped(self, inputs: Iterable[Body]) -> None:
        for envelope in inputs:
            extra = envelope[SYNOD]
            self.now_ns = extra["now"]
            self.uncheckable = None
            if "seed" in extra:
                self.random.seed(extra["seed"])
            if "state" in extra:
                self.load(extra["state"])
            self.receive(envelope, extra.get("records", []))
            done: Body = {"type": "done"}
            if "state" in extra:
                done["state"] = self.save()
                if self.callbacks:
                    self.uncheckable = "waits with a callback"
                if self.uncheckable:
                    done["uncheckable"] = self.uncheckable
            self.tell(done)
            self.flush()

    def run_real(self, inputs: Iterable[Body]) -> None:
        inbox: queue.SimpleQueue[Body | Exception] = queue.SimpleQueue()

        def read() -> None:
            try:
                for envelope in inputs:
                    inbox.put(envelope)
                inbox.put(EOFError())
            except (OSError, ValueError) as error:
                inbox.put(error)

        threading.Thread(target=read, daemon=True).start()
        # The clock starts at the date, so that it also grows from one life to the next.
        offset_ns = time.time_ns() - time.monotonic_ns()
        while True:
            name = min(self.real_timers, key=self.real_timers.__getitem__, default=None)
            wait = None if name is None else self.real_timers[name] - time.monotonic()
            if name is not None and wait is not None and wait <= 0:
                del self.real_timers[name]
                self.now_ns = offset_ns + time.monotonic_ns()
                self.expire(name)
            else:
                try:
                    arrived = inbox.get(timeout=wait)
                except queue.Empty:
                    continue
                if isinstance(arrived, EOFError):
                    return
                if isinstance(arrived, Exception):
                    raise arrived
                self.now_ns = offset_ns + time.monotonic_ns()
                self.receive(arrived, [])
            self.flush()

    def receive(self, envelope: Body, records: list[Any]) -> None:
        message = Message(envelope["src"], envelope["body"])
        if message.src == SYNOD and message.type == "timer":
            self.expire(message["name"])
        elif message.type == "init":
            self.id, self.node_ids = message["node_id"], message["node_ids"]
            # Ids start at the clock's microseconds, so that a late reply to an earlier life matches no request.
            self.last_id = self.now_ns // 1000
            self.node.on_init(records)
            self.reply(message, {})
            while self.early:
                self.dispatch(self.early.pop(0))
        elif self.id:
            self.dispatch(message)
        else:
            self.early.append(message)

    def dispatch(self, message: Message) -> None:
        is_reply = message.body.get("in_reply_to") is not None
        if is_reply and (name := f"#{message['in_reply_to']}") in self.callbacks:
            self.cancel_timer(name)
            self.callbacks.pop(name)[1](message)
            return
        handler = None if message.type == "timer" else getattr(self.node, f"on_{message.type}", None)
        try:
            if handler:
                handler(message)
            elif not is_reply:
                print(f"{self.id} has no handler for {message.type!r} from {message.src}", file=sys.stderr)
                raise Error(Code.NOT_SUPPORTED, f"no handler for {message.type}")
        except Error as error:
            # An error in answer to a reply could bounce between two nodes for ever.
            if not is_reply:
                self.node.reply_error(message, error.code, error.text)

    def expire(self, name: str) -> None:
        if name in self.callbacks:
            dest, callback = self.callbacks.pop(name)
            callback(Message(dest, {"type": "error", "code": int(Code.TIMEOUT), "text": "timed out"}))
        else:
            self.node.on_timer(name)

    def send(self, dest: str, body: Body) -> None:
        self.lines.append(_to_json({"src": self.id, "dest": dest, "body": body}))

    def tell(self, body: Body) -> None:
        if self.stepped:
            self.send(SYNOD, body)

    def flush(self) -> None:
        if self.lines:
            self.output.write("\n".join(self.lines) + "\n")
            self.output.flush()
            self.lines.clear()

    def reply(self, request: Message, body: Body) -> None:
        body = {"type": f"{request.type}_ok", **body}
        body.pop("msg_id", None)
        # A reply always has `in_reply_to`, so that a node without a handler for it drops it. No request has the id 0.
        body["in_reply_to"] = request.body.get("msg_id", 0)
        self.send(request.src, body)

    def request(self, dest: str, body: Body, callback: Callable[[Message], object] | None, timeout_ms: float) -> int:
        self.last_id += 1
        self.send(dest, {**body, "msg_id": self.last_id})
        if callback:
            self.wait(dest, callback, timeout_ms)
        return self.last_id

    def after(self, ms: float, callback: Callable[[], object]) -> None:
        self.last_id += 1
        self.wait(self.id, lambda _: callback(), ms)

    def wait(self, dest: str, callback: Callable[[Message], object], ms: float) -> None:
        self.callbacks[f"#{self.last_id}"] = dest, callback
        self.set_timer(f"#{self.last_id}", ms, ms)

    def set_timer(self, name: str, min_ms: float, max_ms: float) -> None:
        if not 0 <= min_ms <= max_ms:
            raise ValueError(f"the timer {name!r} needs 0 <= min_ms <= max_ms, not {min_ms} and {max_ms}")
        self.tell({"type": "set_timer", "name": name, "min_ms": min_ms, "max_ms": max_ms})
        if not self.stepped:
            self.real_timers[name] = time.monotonic() + max(1, self.random.uniform(min_ms, max_ms)) / 1000

    def cancel_timer(self, name: str) -> None:
        self.tell({"type": "cancel_timer", "name": name})
        self.real_timers.pop(name, None)

    def save(self) -> Body:
        attributes = {}
        seen: set[int] = set()
        for name, value in vars(self.node).items():
            try:
                if value is not self:
                    attributes[name] = state.encode(value, seen)
            except state.NotJson as error:
                self.uncheckable = f"keeps a {error} in its attribute `{name}`"
        return {"id": self.id, "node_ids": self.node_ids, "last_id": self.last_id, "node": attributes}

    def load(self, saved: Body | None) -> None:
        if self.first_state is None:
            self.first_state = self.save()
        saved = saved or self.first_state
        if self.uncheckable:
            return
        self.id, self.node_ids, self.last_id = saved["id"], saved["node_ids"], saved["last_id"]
        vars(self.node).clear()
        vars(self.node).update(state.decode(saved["node"]), _runtime=self)
