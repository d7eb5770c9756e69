"""The library, driven through its streams."""

import enum
import io
import json
import os
import queue
import threading
import unittest
from collections import defaultdict
from contextlib import redirect_stderr
from dataclasses import dataclass
from typing import Any
from unittest import mock

from synod_node import Body, Code, Error, Message, Node, state


def line(kind: str, src: str = "c1", synod: Body | None = None, **body: Any) -> Body:
    return {"src": src, "dest": "n1", "body": {"type": kind, **body}, "synod": {"now": 0, **(synod or {})}}


def init(**synod: Any) -> Body:
    return line("init", synod=synod, msg_id=1, node_id="n1", node_ids=["n1", "n2"])


def timer(name: str) -> Body:
    return line("timer", "synod", name=name)


def run(node: Node, *inputs: Body) -> list[Body]:
    """Returns the bodies that the node printed, each with its `dest`."""
    output = io.StringIO()
    with redirect_stderr(io.StringIO()):
        node.run(io.StringIO("".join(json.dumps(each) + "\n" for each in inputs)), output)
    return [{"dest": each["dest"], **each["body"]} for each in map(json.loads, output.getvalue().splitlines())]


def sent(node: Node, *inputs: Body) -> list[Body]:
    """Like `run`, after `init` and without `done`."""
    return [body for body in run(node, init(), *inputs) if body["type"] not in ("done", "init_ok")]


class Sample(Node):
    def __init__(self) -> None:
        self.total = 0

    def on_init(self, records: list[Any]) -> None:
        self.total += sum(records)

    def on_add(self, message: Message) -> None:
        print("This line goes to the log.")
        if message["delta"] < 0:
            raise Error(Code.ABORT, "negative")
        self.total += message["delta"]
        self.record(message["delta"])
        self.reply(message, {"total": self.total})

    def on_compact(self, message: Message) -> None:
        self.snapshot(self.total)

    def on_read(self, message: Message) -> None:
        self.request("lin-kv", message.body, lambda reply: self.reply(message, reply.body), timeout_ms=50)

    def on_draw(self, message: Message) -> None:
        self.reply(message, {"value": self.random.random()})

    def on_clock(self, message: Message) -> None:
        self.reply(message, {"ms": self.now_ms})

    def on_hoard(self, message: Message) -> None:
        self.hoard: defaultdict[int, int] = defaultdict(int)

    def on_share(self, message: Message) -> None:
        self.queue: list[int] = []
        self.pending = {"n2": self.queue}

    def on_unbound(self, message: Message) -> None:
        self.least = float("inf")

    def on_wait(self, message: Message) -> None:
        self.set_timer("cancelled", 1)
        self.cancel_timer("cancelled")
        self.after(2, lambda: self.set_timer("ring", 1, 3))

    def on_timer(self, name: str) -> None:
        self.send("n2", {"type": name})


class Stepped(unittest.TestCase):
    def test_only_synod_gets_a_hello(self) -> None:
        for variable, expected in ("1", [{"dest": "synod", "type": "hello"}]), ("", []):
            with mock.patch.dict(os.environ, SYNOD_MAELSTROM=variable):
                self.assertEqual(run(Sample()), expected)

    def test_records_come_back_with_init(self) -> None:
        self.assertEqual(
            run(Sample(), init(records=[1, 2]), line("add", msg_id=7, delta=4), line("compact")),
            [
                {"dest": "c1", "type": "init_ok", "in_reply_to": 1},
                {"dest": "synod", "type": "done"},
                {"dest": "synod", "type": "record", "value": 4},
                {"dest": "c1", "type": "add_ok", "in_reply_to": 7, "total": 7},
                {"dest": "synod", "type": "done"},
                {"dest": "synod", "type": "snapshot", "value": 7},
                {"dest": "synod", "type": "done"},
            ],
        )

    def test_requests_get_errors_and_replies_do_not(self) -> None:
        bodies = sent(Sample(), line("add", msg_id=2, delta=-1), line("odd", msg_id=3), line("odd_ok", in_reply_to=9))
        self.assertEqual([(body["in_reply_to"], body["code"]) for body in bodies], [(2, 14), (3, 10)])

    def test_a_callback_runs_once_with_the_reply_or_the_timeout(self) -> None:
        read, reply = line("read", msg_id=8), line("read_ok", "lin-kv", msg_id=3, in_reply_to=1, value=5)
        self.assertEqual(
            sent(Sample(), read, reply, reply),
            [
                {"dest": "lin-kv", "type": "read", "msg_id": 1},
                {"dest": "synod", "type": "set_timer", "name": "#1", "min_ms": 50, "max_ms": 50},
                {"dest": "synod", "type": "cancel_timer", "name": "#1"},
                {"dest": "c1", "type": "read_ok", "in_reply_to": 8, "value": 5},
            ],
        )
        self.assertEqual(
            sent(Sample(), read, timer("#1"), reply)[2:],
            [{"dest": "c1", "type": "error", "in_reply_to": 8, "code": 0, "text": "timed out"}],
        )

    def test_a_later_life_uses_other_ids(self) -> None:
        self.assertEqual(run(Sample(), init(now=2_000_000), line("read"))[2]["msg_id"], 2001)

    def test_a_message_before_init_waits_for_it(self) -> None:
        self.assertEqual(run(Sample(), line("add", delta=1), init(records=[2]))[-2]["total"], 3)

    def test_synod_decides_the_clock_and_the_random_numbers(self) -> None:
        draws = [run(Sample(), init(seed=seed), line("draw"))[2]["value"] for seed in (1, 1, 2)]
        self.assertEqual((draws[0] == draws[1], draws[0] == draws[2]), (True, False))
        self.assertEqual(sent(Sample(), line("clock", synod={"now": 1_500_000}))[0]["ms"], 1.5)


class Role(enum.Enum):
    LEADER = 1


@dataclass(frozen=True)
class Entry:
    term: int


class Checked(unittest.TestCase):
    def test_each_step_starts_from_the_given_state(self) -> None:
        saved = run(Sample(), init(state=None, records=[5]))[-1]["state"]
        add = line("add", synod={"state": saved}, delta=1)
        bodies = run(Sample(), add, add, init(state=None))
        self.assertEqual([body["state"]["node"]["total"] for body in bodies if "state" in body], [6, 6, 0])

    def test_the_library_reports_what_the_checker_cannot_see(self) -> None:
        saved = run(Sample(), init(state=None))[-1]["state"]
        for kind, reason in {
            "compact": None,
            "clock": "reads the clock",
            "draw": "draws random numbers",
            "read": "waits with a callback",
            "hoard": "keeps a defaultdict in its attribute `hoard`",
            "share": "keeps a shared list in its attribute `pending`",
            "unbound": None,
        }.items():
            self.assertEqual(run(Sample(), line(kind, synod={"state": saved}))[-1].get("uncheckable"), reason)

    def test_values_survive_json_and_equal_values_have_equal_json(self) -> None:
        value = [{1: (2, None)}, {"$set": 1.5}, {Entry(1)}, frozenset("a"), Role.LEADER, Message("c1", {"a": [True]})]
        self.assertEqual(repr(state.decode(json.loads(json.dumps(state.encode(value))))), repr(value))
        self.assertEqual(state.decode(state.encode(float("-inf"))), float("-inf"))
        self.assertEqual(state.encode([{0, 8}, {1: 0, 2: 0}]), state.encode([{8, 0}, {2: 0, 1: 0}]))


class RealTime(unittest.TestCase):
    def test_timers_are_real_and_nothing_goes_to_synod(self) -> None:
        printed: queue.Queue[str] = queue.Queue()
        output = mock.Mock(write=printed.put)
        reading, writing = os.pipe()
        with open(reading) as stdin:
            node = threading.Thread(target=Sample().run, args=(stdin, output), daemon=True)
            node.start()
            with open(writing, "w") as pipe:
                for message in init(), line("compact"), line("wait"):
                    del message["synod"]
                    print(json.dumps(message), file=pipe, flush=True)
                types = [json.loads(printed.get(timeout=60))["body"]["type"] for _ in range(2)]
            node.join(60)
        self.assertEqual((types, node.is_alive(), printed.empty()), (["init_ok", "ring"], False, True))
