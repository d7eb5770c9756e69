"""The parts of `scripts/tables`, some of which `scripts/figures` shares."""

import re
from pathlib import Path


class Refused(Exception):
    """An input has a mistake. The message begins with its file and line."""

    def __init__(self, path: str, line: int, why: str) -> None:
        super().__init__(f"{path}:{line}: {why}")


class Missing(Exception):
    """The program `synod` cannot be started, or does not answer as expected."""


def read(root: Path, path: str) -> str:
    try:
        return (root / path).read_text(encoding="utf-8")
    except (OSError, UnicodeError) as why:
        raise Refused(path, 1, f"cannot read this file: {why}") from why


def line_of(text: str, *patterns: str) -> int:
    """Searches for each pattern after the one before, and returns the line of the last that is found."""
    at = 0
    for pattern in patterns:
        if found := re.compile(pattern, re.MULTILINE).search(text, at):
            at = found.start()
    return text.count("\n", 0, at) + 1
