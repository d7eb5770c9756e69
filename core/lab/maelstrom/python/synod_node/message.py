"""Messages and error replies."""

from dataclasses import dataclass
from enum import IntEnum
from typing import Any

Body = dict[str, Any]


class Code(IntEnum):
    """Maelstrom's error codes. TIMEOUT and CRASH mean that the operation may have happened; the others, that it did not."""

    TIMEOUT = 0
    NODE_NOT_FOUND = 1
    NOT_SUPPORTED = 10
    TEMPORARILY_UNAVAILABLE = 11
    MALFORMED_REQUEST = 12
    CRASH = 13
    ABORT = 14
    KEY_DOES_NOT_EXIST = 20
    KEY_ALREADY_EXISTS = 21
    PRECONDITION_FAILED = 22
    TXN_CONFLICT = 30


class Error(Exception):
    """A message handler raises this to send an error reply."""

    def __init__(self, code: int, text: str = "") -> None:
        super().__init__(code, text)
        self.code = code
        self.text = text


@dataclass(frozen=True)
class Message:
    """A message that arrived. `message["key"]` reads a field of its body. A node may keep it and reply later."""

    src: str
    body: Body

    def __getitem__(self, field: str) -> Any:
        return self.body[field]

    @property
    def type(self) -> str:
        """The body's type."""
        return str(self.body["type"])

    @property
    def error(self) -> int | None:
        """The code of an error reply, and None for every other message."""
        return int(self.body.get("code", Code.CRASH)) if self.type == "error" else None
