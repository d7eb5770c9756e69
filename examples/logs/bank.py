"""A bank of Payments.tla, which logs to stderr: bank.py NAME PORT SKEW_SECONDS.

The variable BUG plants a bug: "overdraws", "sends-yes" or "pays-on-abort".
"""

import json
import logging
import os
import socket
import sys

NAME, PORT, SKEW = sys.argv[1], int(sys.argv[2]), float(sys.argv[3])
BUG = os.environ.get("BUG")
STANDARD_FIELDS = vars(logging.makeLogRecord({}))
log = logging.getLogger(NAME)


class JsonFormatter(logging.Formatter):
    """Writes a record and its extra fields as JSON, by a clock that is wrong."""

    def format(self, record: logging.LogRecord) -> str:
        """Returns one line."""
        record.created += SKEW
        extra = {name: value for name, value in vars(record).items() if name not in STANDARD_FIELDS}
        head = {"time": self.formatTime(record), "level": record.levelname, "message": record.getMessage()}
        return json.dumps(head | extra)


def serve(connection: socket.socket) -> None:
    """Votes on each payment, and makes those that commit."""
    balance = 100
    for line in connection.makefile():
        message = json.loads(line)
        fields = {"node": NAME, "m": {"type": message["type"], "round": message["round"]}}

        if message["type"] == "prepare":
            yes = balance >= message["amount"] or BUG == "overdraws"
            log.info("vote", extra=fields | {"yes": yes})
            vote = message | {"type": "vote", "from": NAME, "yes": yes or BUG == "sends-yes"}
            connection.sendall(json.dumps(vote).encode())
        else:
            if message["type"] == "commit" or BUG == "pays-on-abort":
                balance -= message["amount"]
            log.info("finish", extra=fields | {"balance": balance})


if __name__ == "__main__":
    handler = logging.StreamHandler()
    handler.setFormatter(JsonFormatter())
    logging.basicConfig(level=logging.INFO, handlers=[handler])
    print(f"bank {NAME} starts", file=sys.stderr)
    serve(socket.create_connection(("127.0.0.1", PORT), timeout=60))
