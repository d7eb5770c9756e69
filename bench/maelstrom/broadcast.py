"""Broadcast with a thread for each message, and one for the timer.

The gossip holds the clock, a random number and the order of a set, so that two runs are equal only if all three repeat.
"""

import json
import random
import sys
import threading
import time
from typing import Any

lock = threading.Lock()
seen: set[int] = set()
owed: dict[str, set[int]] = {}
me = ""


def send(dest: str, **body: object) -> None:
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)


def handle(src: str, body: dict[str, Any]) -> None:
    global me
    kind, extra = body["type"], {}
    with lock:
        if kind == "init":
            me = body["node_id"]
        elif kind == "topology":
            owed.update({peer: set() for peer in body["topology"][me]})
        elif kind == "read":
            extra = {"messages": list(seen)}
        elif kind == "gossip_ok":
            owed[src].difference_update(body["values"])
            return
        else:
            values = body.get("values") or [body["message"]]
            for peer in owed.keys() - {src}:
                owed[peer] |= set(values) - seen
            seen.update(values)
            extra = {"values": values} if kind == "gossip" else {}
        send(src, type=kind + "_ok", in_reply_to=body.get("msg_id"), **extra)


def tick() -> None:
    while True:
        time.sleep(0.25)
        with lock:
            for peer in set(owed):
                if owed[peer]:
                    send(peer, type="gossip", values=list(owed[peer]), at=time.time(), luck=random.random())


if __name__ == "__main__":
    threading.Thread(target=tick, daemon=True).start()
    for line in sys.stdin:
        message = json.loads(line)
        threading.Thread(target=handle, args=(message["src"], message["body"])).start()
