"""Runs `$SYNOD maelstrom test` on the nodes of nodes.py, in virtual time. `scripts/any-language --synod PATH` starts it."""

import base64
import gzip
import json
import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

NODES = Path(__file__).with_name("nodes.py")
IDS = "-w unique-ids --time-limit 1"
SET = "-w broadcast --node-count 1 --time-limit 1 --rate 10 --strict"
COUNTER = "-w g-counter --node-count 1 --time-limit 1 --rate 20"
KAFKA = "-w kafka --node-count 2 --concurrency 2n --time-limit 3 --rate 50"
TXN = "-w txn-rw-register --node-count 2 --concurrency 2n --time-limit 0.25 --rate 2000 --key-count 2 --consistency-models"

# Each case has the node, the options, the exit code, and words of the report.
CASES = [
    ("ids", f"{IDS} --node-count 3", 0, "a seed may not repeat if the program uses files, rdtsc or rdrand"),
    ("ids", f"{IDS} --node-count 3 --timing fixed", 1, "duplicate id"),
    ("ids", f"{IDS} --nodes a,b --node-count 1", 0, "1 node,"),
    ("ids", f"{IDS} --nodes-file names --nodes d --logging-json --no-ssh --username me", 0, "3 nodes,"),
    ("ids", f"{IDS} --nodes-file missing", 254, "give a file with a name on each line"),
    ("registers", f"{TXN} read-committed", 1, "not read-committed: G1b"),
    ("registers", f"{TXN} monotonic-atomic-view", 1, "not monotonic-atomic-view: G1b"),
    ("registers whole", f"{TXN} PL-2", 0, "Replies, read-committed"),
    ("registers whole", f"{TXN} read-atomic", 2, "not checked: read-atomic"),
    ("registers whole", f"{TXN} read-atomic,PL-2+ --rate 50", 0, "read-atomic, PL-2+"),
    ("kafka cache", f"{KAFKA} --latency 20 --strict", 0, "✓ valid"),
    ("kafka local", KAFKA, 1, "✗ lost commit"),
    ("kafka null", f"{KAFKA} --strict --seed 2", 1, "refuse null in place of an empty map"),
    ("counter 0", COUNTER, 0, "✓ valid"),
    ("counter 1000", COUNTER, 1, "✗ impossible read"),
    ("counter 0.0", f"{COUNTER} --strict", 1, "refuse a value with a decimal point"),
    ("broadcast", SET, 0, "✓ valid"),
    ("broadcast topology", SET, 1, "refuse the field `topology`"),
    ("broadcast null-id", SET, 1, "refuse the `msg_id` null"),
    ("broadcast envelope", SET, 1, "refuse more than `src`"),
]


class Cases(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def synod(self, node: str, options: str, code: int, words: str = "") -> str:
        """The node's arguments follow without `--`, as Maelstrom allows."""
        start = ["maelstrom", "test", "--out", "out", "--shrink-seconds", "0", "--bin", sys.executable, str(NODES)]
        command = [os.environ["SYNOD"], *start, *node.split(), *options.split()]
        ran = subprocess.run(command, cwd=self.folder, capture_output=True, text=True, timeout=300, check=False)
        self.assertEqual(ran.returncode, code, ran.stdout + ran.stderr)
        self.assertIn(words, ran.stdout + ran.stderr)
        return ran.stdout

    def plan(self, version: int, workload: str, items: list[tuple[int, Any]]) -> None:
        planned = [{"at": at, "action": action} for at, action in items]
        plan = {"schema": f"synod.plan/{version}", "workload": workload, "end": 12_000_000, "items": planned}
        (self.folder / "plan.json").write_text(json.dumps(plan))

    def film(self, folder: str) -> str:
        """Returns the data in a film, which must also have the chart."""
        page = (self.folder / folder / "film.html").read_text()
        self.assertTrue('class="latency"' in page)
        return gzip.decompress(base64.b64decode(re.findall('id="data">([^<]*)', page)[0])).decode()

    def test_each_node_gets_its_verdict(self) -> None:
        (self.folder / "names").write_text("a\r\nb\r\n")
        for case in CASES:
            with self.subTest(case):
                self.synod(*case)

    def test_transactions_that_retry_at_once_drift_apart(self) -> None:
        keys = [(0, 0, [1, 2]), (170, 1, [2, 1])]
        txns = [(at, {"request": [n, {"type": "txn", "txn": [["w", k, n + 1] for k in ks]}]}) for at, n, ks in keys]
        for version, timing in [(2, ""), (1, "--timing seeded")]:
            self.plan(version, "txn-rw-register", txns)
            self.synod("locks", f"-w txn-rw-register --node-count 2 --replay plan.json {timing}", 2, "txn: 2 ok")

    def test_a_plan_of_version_1_replays_as_it_did(self) -> None:
        sends = [(1000 * n, {"request": [n, {"type": "send", "key": "0", "msg": n}]}) for n in range(2)]
        self.plan(1, "kafka", [*sends, (5000, {"fault": [{"kill": [0]}, 9000]})])
        # This is the digest that Synod gave before it had seeded timing.
        self.synod("kafka", "-w kafka --node-count 2 --latency 3 --replay plan.json --json", 1, "14feb3abf714e2f0")

    def test_a_drawn_plan_replays_with_its_timing(self) -> None:
        for timing in ["seeded", "fixed"]:
            first = self.synod("kafka", f"{KAFKA} --json --timing {timing}", 0)
            self.assertEqual(first, self.synod("kafka", f"{KAFKA} --json --replay out/plan.json", 0))

    def test_the_film_of_a_long_run_has_its_first_fault(self) -> None:
        requests = [(3000 * n, {"request": [0, {"type": "generate"}]}) for n in range(4000)]
        self.plan(2, "unique-ids", [*requests, (11_000_000, {"fault": [{"pause": [0]}, 11_500_000]})])
        self.synod("ids", "-w unique-ids --node-count 1 --replay plan.json", 0)
        film = self.film("out/replay")
        self.assertTrue('"why":"the first fault"' in film and "pause n0" in film)
        self.assertTrue("`history.jsonl` has all calls" in film and "--whole" not in film)
        self.assertTrue('"node_count":1' in film and "generate_ok {" in film)
        chart = {it.get("class"): it for it in ElementTree.parse(self.folder / "out/replay/latency.svg").getroot()}
        self.assertEqual(chart["second"].text, "12 s")
        self.assertEqual(chart["faulty"][0].text, "pause n0")
        # The plot reaches from 60 to 960, and the call that waited for half a second is at a height of 145.
        self.assertRegex(chart["served"].get("d", ""), r"^M6\d .*M88\d 145h0.*M95\d \d+h0")

    def test_the_film_of_a_long_run_ends_with_its_violation(self) -> None:
        self.synod("ids late", "-w unique-ids --node-count 1 --concurrency 4 --time-limit 7 --rate 2000", 1)
        film = self.film("out")
        self.assertTrue('"why":"the violation"' in film and '"id":12999' in film.replace(" ", ""))


if __name__ == "__main__":
    unittest.main()
