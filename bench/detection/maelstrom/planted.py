"""Reads the name of the bug from the command line, and lets the nodes import from the repository."""

import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path += [str(ROOT / "core/lab/maelstrom/python"), str(ROOT / "teaching/open/open-raft/python")]
# The folders of the lab must not gain files.
sys.dont_write_bytecode = True


def chosen(*bugs: str) -> str:
    """Refuses an unknown name, which would otherwise run the correct node and count as a miss."""
    if len(sys.argv) != 2 or sys.argv[1] not in ("none", *bugs):
        sys.exit(f"name one of: none, {', '.join(bugs)}")
    return sys.argv[1]
