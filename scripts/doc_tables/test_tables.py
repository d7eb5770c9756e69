"""Runs `scripts/tables` in a small repository, with right and wrong inputs."""

import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from doc_tables.reference import NOTES, listed_commands
from doc_tables.tables import PAGES

SCRIPTS = Path(__file__).resolve().parent.parent
FACTS = "docs/algorithms.toml"
END = "<!-- end generated -->\n"
FILES = {
    "core/lab/src/lib.rs": '// A list.\nlist! {\n    "a" synod_a_lab [a] "one" ONE, "2pc" TWO;\n}\n',
    "core/lab/Cargo.toml": '[dependencies]\nsynod-a-lab = { path = "../../a/lab" }\n',
    "a/lab/src/lib.rs": "pub const TWO: Entry = of();\npub const ONE: Entry = of()\n.with_trace_validation::<One>();\n",
    "a/lab/src/conform.rs": 'impl Conforms for One {\n    const SPEC: &str = "a/A";\n}\n',
    "a/README.md": "# A\n\n```\n<!-- generated: example -->\n```\n",
    "tla/a/A.tla": "",
    "tla/a/ATrace.tla": "",
    "teaching/courses/first/lab.toml": 'title = "First"\norder = 2\ntakes = "1 hour"\n',
    "teaching/open/free/lab.toml": 'title = "Free"\norder = 1\ntakes = "2 hours"\n',
    FACTS: """other_labs = ["free"]
[one]
title = "a | b"
paper = "P"
page = "a/README.md"
lecture = "a crash"
labs = ["first"]
[2pc]
title = "Two"
paper = "Q"
page = "a/README.md#a"
lecture = "a crash"
""",
    NOTES: '[guides]\nkv = "store.md"\n[settings]\nnodes = "how many"\n"nemesis.CLASS" = "when"\n',
    "synod": """#!/bin/sh
case "$*" in
-h) printf "Synod\\nRun a cluster:\\n  kv  Store\\n" ;;
*--out=run) mkdir run; echo '{"node_config":{"k":"'$2'","a":{"b":{"secs":1,"nanos":5000000}}}}' >run/trace.jsonl ;;
*) echo 'no predicate "unknown"; valid names: none
no setting "unknown"; valid names: nodes, nemesis.crash, nemesis.one-way
no load.unknown; this algorithm has x and y
no threshold.unknown; this algorithm has t
  nodes = 5' >&2 ;;
esac
""",
    **{page: f"# Page\n<!-- generated: {name} -->\nold\n{END}after\n" for name, page in PAGES.items()},
}
# Each case replaces a text in a file, and has the beginning of the message.
WRONG = [
    (
        "core/lab/src/lib.rs",
        '"2pc" TWO',
        '"2pc" TWO, "new" TWO',
        "core/lab/src/lib.rs:3: the algorithm `new` is missing",
    ),
    ("core/lab/src/lib.rs", "[a]", "a", "core/lab/src/lib.rs:3: a family must read"),
    ("core/lab/src/lib.rs", "TWO", "THREE", "a/lab/src/lib.rs:1: there is no `THREE: Entry`"),
    ("a/lab/src/conform.rs", "a/A", "a/B", "a/lab/src/conform.rs:2: there is no file tla/a/B.tla"),
    ("a/lab/src/conform.rs", "One", "Other", "a/lab/src/lib.rs:2: a/lab/src has no `impl Conforms for One`"),
    ("teaching/open/free/lab.toml", "= 1", "= true", "teaching/open/free/lab.toml:2: `order` must be"),
    (FACTS, "[2pc]", "[3pc]", f"{FACTS}:8: `3pc` is neither an algorithm"),
    (FACTS, "[2pc]", "[one]", f"{FACTS}:8: Cannot declare"),
    (FACTS, "[2pc]", "[[2pc]]", f"{FACTS}:8: `2pc` must be a section"),
    (FACTS, "other_labs", "others", f"{FACTS}:1: `others` is neither"),
    (FACTS, 'paper = "Q"', 'papers = "Q"', f"{FACTS}:10: there is no key `papers`"),
    (FACTS, 'paper = "P"\n', "", f"{FACTS}:2: [one] has no `paper`"),
    (FACTS, '"Q"', "1986", f"{FACTS}:10: `2pc.paper` must be one line"),
    (FACTS, '"Q"', '"Q\\nR"', f"{FACTS}:10: `2pc.paper` must be one line"),
    (FACTS, '"Q"', '"Q', f"{FACTS}:10: "),
    (FACTS, "README.md#a", "b.md", f"{FACTS}:11: there is no file a/b.md"),
    (FACTS, '["first"]', '"first"', f"{FACTS}:7: `one.labs` must be a list"),
    (FACTS, '["first"]', '["first", "first"]', f"{FACTS}:7: `one.labs` must be a list of different"),
    (FACTS, '["first"]', '["first", "second"]', f"{FACTS}:7: there is no lab `second`"),
    (FACTS, '["first"]', '["first"]\nmore_specs = ["a/B"]', f"{FACTS}:8: there is no file tla/a/B.tla"),
    (FACTS, '["free"]', "[]", "teaching/open/free/lab.toml:1: the lab `free` is missing"),
    ("README.md", ": algorithms", ": algos", "README.md:2: there is no table `algos`"),
    ("README.md", ": algorithms", ":algorithms", "README.md:2: a marker reads"),
    ("README.md", END, "<!--end generated-->\n", "README.md:4: a marker reads"),
    ("README.md", END, "", "README.md:2: the table `algorithms` is not closed"),
    ("README.md", "old", "<!-- generated: labs -->", "README.md:2: the table `algorithms` is not closed"),
    ("README.md", "after\n", END, "README.md:5: this marker closes no table"),
    ("README.md", "after", "<!-- generated: algorithms -->", "README.md:5: the table `algorithms` is repeated"),
    ("README.md", FILES["README.md"], "", "README.md:1: the lines <!-- generated: algorithms -->"),
    ("a/README.md", "# A", "<!-- generated: labs -->", "a/README.md:1: the table `labs` belongs in docs/teaching.md"),
]


class Tables(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(SCRIPTS / "doc_tables", self.root / "scripts/doc_tables")
        shutil.copy(SCRIPTS / "tables", self.root / "scripts")
        for path, text in FILES.items():
            self.write(path, text)
        (self.root / "synod").chmod(0o755)

    def write(self, path: str, text: str) -> None:
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text, encoding="utf-8")

    def read(self, path: str) -> str:
        return (self.root / path).read_text(encoding="utf-8")

    def tables(self, code: int, *arguments: str) -> str:
        command = [sys.executable, "scripts/tables", *arguments]
        done = subprocess.run(command, cwd=self.root, capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stderr

    def test_a_stale_table_fails_the_check_until_it_is_written(self) -> None:
        said = self.tables(1, "--check", "--synod", "synod")
        self.assertIn("README.md:2: the table `algorithms` is stale", said)
        self.assertEqual(said.count("run `scripts/tables --synod synod`"), len(PAGES))
        self.assertEqual(self.read("README.md"), FILES["README.md"])
        self.tables(0, "--synod", "synod")
        self.tables(0, "--check", "--synod", "synod")
        for page, rows in {
            "README.md": "| `one` | a \\| b | P | [a](a/README.md) | [A](tla/a/A.tla) | `first` |\n| `2pc` |",
            "docs/teaching.md": "| Free | 2 hours | Python, Go or Rust |\n| [`first`](../teaching/courses/first/",
            "docs/lectures.md": f"|---|---|\n| `one`, `2pc` | a crash |\n{END}after\n",
            "docs/commands.md": f"|---|---|\n| [`kv`](store.md) | Store |\n{END}",
            "docs/settings.md": "| **node:** `k=2pc`, `a.b=1005ms`<br>**load:** `x`, `y`<br>**threshold:** `t` |\n",
        }.items():
            self.assertIn(rows, self.read(page))
        self.assertIn("| `nodes` | how many | 5 |\n| `nemesis.CLASS` | when | |\n\n", self.read("docs/settings.md"))

    def test_the_commands_come_from_all_lists_of_the_help(self) -> None:
        text = "Test:\n  run  One\n       seed\n\nOther:\n  man   Pages\n  help  Help\n\nOptions:\n  -h  Help\n"
        self.assertEqual(listed_commands(text), {"run": "One seed", "man": "Pages"})

    def test_the_notes_have_exactly_the_programs_names(self) -> None:
        self.write(NOTES, FILES[NOTES].replace("kv =", "vk ="))
        self.assertIn(f"{NOTES}:1: the program has `kv`", self.tables(1, "--synod", "synod"))
        self.write(NOTES, FILES[NOTES] + 'gone = "a"\n')
        self.assertIn(f"{NOTES}:6: the program has no `gone`", self.tables(1, "--synod", "synod"))

    def test_only_the_references_need_the_program(self) -> None:
        self.assertIn("skipped the table `settings`", self.tables(0))
        self.assertEqual(self.read("docs/settings.md"), FILES["docs/settings.md"])
        self.assertIn("cannot run", self.tables(10, "--synod", "nowhere"))
        self.write("synod", "#!/bin/sh\n")
        self.assertIn("does not list the valid names", self.tables(10, "--synod", "synod"))

    def test_a_wrong_input_is_refused_with_its_place_and_nothing_is_written(self) -> None:
        for path, old, new, message in WRONG:
            with self.subTest(message):
                self.write(path, FILES[path].replace(old, new))
                try:
                    self.assertEqual(self.tables(1)[: len(message)], message)
                    self.assertEqual(self.read("docs/lectures.md"), FILES["docs/lectures.md"])
                finally:
                    self.write(path, FILES[path])
