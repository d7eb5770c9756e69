"""Reads the name of the bug from the command line, and lets the nodes import from the repository."""

import sys
from pathlib import Path

sys.path += [
    str(Path(__file__).resolve().parents[3] / folder)
    for folder in ("lab/maelstrom/python", "teaching/open/open-raft/python")
]


def chosen(*bugs: str) -> str:
    """Refuses an unknown name, which would otherwise run the correct node and count as a miss."""
    if len(sys.argv) != 2 or sys.argv[1] not in ("none", *bugs):
        sys.exit(f"name one of: none, {', '.join(bugs)}")
    return sys.argv[1]
