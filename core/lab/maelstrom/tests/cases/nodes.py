"""Small nodes without a library, for test_cases.py. The first argument names one, and the second a variant."""

import json
import random
import sys
import time
from collections.abc import Generator
from typing import Any

Body = dict[str, Any]
NAME, VARIANT = [*sys.argv, ""][1:3]
state: dict[Any, Any] = {}
commits: dict[str, int] = {}
from_clock = random.Random(time.time_ns())


def send(dest: str, body: Body, src: str | None = None) -> None:
    more = {"hops": 1} if VARIANT == "envelope" else {}
    print(json.dumps({"src": src or me, "dest": dest, "body": body, **more}), flush=True)


def ids(_: Body) -> Body:
    """The variant `late` repeats an id after 13,000 requests."""
    state["count"] = state.get("count", 0) + 1
    return {"id": state["count"] % 13000 if VARIANT == "late" else str(from_clock.getrandbits(128))}


def broadcast(body: Body) -> Body:
    answer: Body = {"msg_id": None} if VARIANT == "null-id" else {}
    if body["type"] == "read":
        answer["messages"] = list(state)
    elif body["type"] == "broadcast":
        state[body["message"]] = True
    elif VARIANT == "topology":
        answer["topology"] = body["topology"]
    return answer


def counter(body: Body) -> Body:
    """The variant is what the third read returns."""
    state["sum"] = state.get("sum", 0) + body.get("delta", 0)
    if body["type"] == "add":
        return {}
    state["reads"] = state.get("reads", 0) + 1
    return {"value": json.loads(VARIANT) if state["reads"] == 3 else state["sum"]}


def kafka(body: Body) -> Body | None:
    """n0 owns the logs. In the variant `cache`, n1 answers a poll from its copy, and then refreshes that."""
    kind = body["type"]
    if kind == "fetch":
        send("n1", {"type": "fetched", "logs": state})
    elif kind == "fetched":
        state.update(body["logs"])
    elif me != "n0" and (VARIANT, kind) not in [("cache", "poll"), ("local", "commit_offsets")]:
        send("n0", body, message["src"])
    elif kind == "send":
        state.setdefault(body["key"], []).append(body["msg"])
        return {"offset": len(state[body["key"]]) - 1}
    elif kind == "poll":
        if me != "n0":
            send("n0", {"type": "fetch"})
        return {"msgs": {key: list(enumerate(state.get(key, [])))[at:] for key, at in body["offsets"].items()}}
    elif kind == "commit_offsets":
        commits.update(body["offsets"])
        return {}
    else:
        return {"offsets": commits or (None if VARIANT == "null" else {})}
    return None


def registers(body: Body) -> Body | None:
    """n0 and n1 tell each other the writes of a transaction one by one, or in the variant `whole` together."""
    done = []
    for kind, key, value in body["txn"]:
        if kind == "w":
            state[key] = value
        done.append([kind, key, state.get(key)])
    if body["type"] == "copy":
        return None
    writes = [operation for operation in done if operation[0] == "w"]
    for part in [writes] if VARIANT == "whole" else [[write] for write in writes]:
        send("n1" if me == "n0" else "n0", {"type": "copy", "txn": part})
    return {"txn": done}


def locking(request: Body) -> Generator[Body, Body, None]:
    """Locks the keys in lin-kv one by one. After a conflict, it unlocks them and starts again at once."""
    keys = [key for _, key, _ in request["body"]["txn"]]
    held: list[int] = []
    while held != keys:
        held = []
        for key in keys:
            if "code" in (yield {"type": "cas", "key": key, "from": 0, "to": 1, "create_if_not_exists": True}):
                break
            held.append(key)
        for key in held:
            yield {"type": "write", "key": key, "value": 0}
    send(request["src"], {"type": "txn_ok", "in_reply_to": request["body"]["msg_id"], "txn": request["body"]["txn"]})


def locks(body: Body) -> None:
    try:
        if body["type"] == "txn":
            state["task"] = locking(message)
        send("lin-kv", {**state["task"].send(None if body["type"] == "txn" else body), "msg_id": 1})
    except StopIteration:
        pass


for line in sys.stdin:
    message = json.loads(line)
    me, kind = message["dest"], message["body"]["type"]
    answer = {} if kind == "init" else globals()[NAME](message["body"])
    if answer is not None:
        send(message["src"], {"type": f"{kind}_ok", "in_reply_to": message["body"]["msg_id"], **answer})
