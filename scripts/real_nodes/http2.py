"""A gRPC client on bare HTTP/2, so that a load costs the nodes more than its maker. It only tells answers from errors."""

import socket
import struct

DATA, HEADERS, RESET, SETTINGS, PING, WINDOW = 0, 1, 3, 4, 6, 8
FRAME_BYTES = 16_384


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def field(number: int, content: bytes) -> bytes:
    """A text or bytes in a message of protobuf."""
    return bytes([number << 3 | 2]) + varint(len(content)) + content


def frame(kind: int, flags: int, stream: int, content: bytes) -> bytes:
    return struct.pack(">IBI", len(content) << 8 | kind, flags, stream) + content


class Connection:
    """Calls one method of a node on loopback. Calls that end go to `ended`, with their answer or with None."""

    def __init__(self, port: int, method: str = "Kv/Put") -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=300)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        path = f"/synod.v1.{method}".encode()
        # In HPACK: POST, http, the path, an authority, and the content type.
        self.head = b"\x83\x86\x04" + bytes([len(path)]) + path + b"\x01\x01n\x0f\x10\x10application/grpc"
        self.out = bytearray(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self.out += frame(SETTINGS, 0, 0, struct.pack(">HI", 4, 1 << 30))
        self.out += frame(WINDOW, 0, 0, struct.pack(">I", 1 << 30))
        self.unread, self.stream, self.window, self.pongs = b"", -1, 65_535, 0
        self.open: dict[int, tuple[int, bytearray]] = {}
        self.ended: list[tuple[int, bytes | None]] = []
        self.pump()

    def call(self, tag: int, message: bytes) -> None:
        body = struct.pack(">BI", 0, len(message)) + message
        while self.window < len(body):
            self.pump()
        self.stream, self.window = self.stream + 2, self.window - len(body)
        self.out += frame(HEADERS, 4, self.stream, self.head)
        for at in range(0, len(body), FRAME_BYTES):
            self.out += frame(DATA, at + FRAME_BYTES >= len(body), self.stream, body[at : at + FRAME_BYTES])
        self.open[self.stream] = (tag, bytearray())

    def ping(self) -> None:
        """Waits until the thread that serves the node's sockets has had a turn."""
        before = self.pongs
        self.out += frame(PING, 0, 0, bytes(8))
        while self.pongs == before:
            self.pump()

    def pump(self) -> None:
        """Sends what waits, and reads once."""
        self.socket.sendall(self.out)
        self.out.clear()
        more = self.socket.recv(1 << 20)
        if not more:
            raise ConnectionError("the node has closed the connection")
        data, at = self.unread + more, 0
        while at + 9 <= len(data):
            word, flags, stream = struct.unpack_from(">IBI", data, at)
            kind, end = word & 255, at + 9 + (word >> 8)
            if end > len(data):
                break
            content, at = data[at + 9 : end], end
            if kind == DATA:
                self.open[stream][1].extend(content)
            elif (kind == RESET or (kind == HEADERS and flags & 1)) and stream in self.open:
                tag, answer = self.open.pop(stream)
                self.ended.append((tag, bytes(answer[5:]) if answer else None))
            elif kind in (SETTINGS, PING) and not flags & 1:
                self.out += frame(kind, 1, 0, content if kind == PING else b"")
            elif kind == PING:
                self.pongs += 1
            elif kind == WINDOW and stream == 0:
                self.window += int.from_bytes(content, "big")
        self.unread = data[at:]
