"""The class that a node extends."""

import sys
from collections.abc import Callable
from contextlib import redirect_stdout
from random import Random
from typing import Any, TextIO

from .message import Body, Message
from .runtime import Runtime


class Node:
    """Extend this class, add a method `on_TYPE(self, message)` for each type of message, and call `run`.

    Handlers run one at a time and must not block. The model checker takes the instance's attributes as the node's state.
    """

    _runtime: Runtime

    def on_init(self, records: list[Any]) -> None:
        """Runs first in each life of the node, with the records of its earlier lives. The library sends `init_ok`."""

    def on_timer(self, name: str) -> None:
        """Runs when a timer of `set_timer` expires."""
        raise NotImplementedError(f"the timer {name!r} expired, and the node has no method on_timer")

    def run(self, stdin: TextIO | None = None, stdout: TextIO | None = None) -> None:
        """Handles messages until the input ends. Meanwhile `print` writes to stderr, which is the node's log."""
        self._runtime = Runtime(self, stdout or sys.stdout)
        with redirect_stdout(sys.stderr):
            self._runtime.run(stdin or sys.stdin)

    @property
    def id(self) -> str:
        """This node's name, such as "n1"."""
        return self._runtime.id

    @property
    def node_ids(self) -> list[str]:
        """The names of all nodes, this one included."""
        return list(self._runtime.node_ids)

    @property
    def now_ms(self) -> float:
        """The time, which is virtual in stepped mode. The model checker refuses a node that reads it."""
        self._runtime.uncheckable = "reads the clock"
        return self._runtime.now_ns / 1e6

    @property
    def random(self) -> Random:
        """Random numbers, from the test's seed in stepped mode. The model checker refuses a node that draws any."""
        self._runtime.uncheckable = "draws random numbers"
        return self._runtime.random

    def send(self, dest: str, body: Body) -> None:
        """Sends a message. A set in the body is sent as a sorted list."""
        self._runtime.send(dest, body)

    def reply(self, request: Message, body: Body | None = None) -> None:
        """Answers a message. The reply's type is the request's with `_ok`, unless the body has a type."""
        self._runtime.reply(request, body or {})

    def reply_error(self, request: Message, code: int, text: str = "") -> None:
        """Answers a message with an error. A message handler can raise `Error` instead."""
        self.reply(request, {"type": "error", "code": code, "text": text})

    def request(
        self, dest: str, body: Body, callback: Callable[[Message], object] | None = None, timeout_ms: float = 1000
    ) -> int:
        """Sends a message with a new `msg_id` to a node or a service, and returns the id.

        The callback runs once: with the reply, or after `timeout_ms` with the error `Code.TIMEOUT`. Without a callback,
        or after the timeout, the reply goes to the handler of its type, if there is one.
        """
        return self._runtime.request(dest, body, callback, timeout_ms)

    def set_timer(self, name: str, min_ms: float, max_ms: float | None = None) -> None:
        """Calls `on_timer(name)` once, after a random delay in the range. This replaces a timer of the same name."""
        self._runtime.set_timer(name, min_ms, min_ms if max_ms is None else max_ms)

    def cancel_timer(self, name: str) -> None:
        """Stops a timer, if it is set."""
        self._runtime.cancel_timer(name)

    def after(self, ms: float, callback: Callable[[], object]) -> None:
        """Runs the callback once, after a delay."""
        self._runtime.after(ms, callback)

    def record(self, value: Any) -> None:
        """Appends a JSON value to the node's records. It is durable before any message of this handler leaves."""
        self._runtime.tell({"type": "record", "value": value})

    def snapshot(self, value: Any) -> None:
        """Replaces all of the node's records by this one, atomically."""
        self._runtime.tell({"type": "snapshot", "value": value})
