"""Reads what the playground offers. `cli/lessons/src/playground.rs` gives the page of `synod play` the same."""

import tomllib
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]


def read(path: Path) -> dict[str, Any]:
    return tomllib.loads(path.read_text(encoding="utf-8-sig"))


def algorithms() -> list[dict[str, Any]]:
    listed: list[dict[str, Any]] = read(ROOT / "cli/lessons/catalog.toml")["algorithm"]
    return listed


def lessons() -> list[dict[str, Any]]:
    """Returns the lessons that have a cluster, without their answers and expected facts."""
    files = {file.stem: read(file) for file in sorted((ROOT / "docs/course/lessons").glob("*.toml"))}
    return [for_students(name, lesson) for name, lesson in files.items() if "algorithm" in lesson]


def for_students(name: str, lesson: dict[str, Any]) -> dict[str, Any]:
    shown = ("title", "question", "about", "algorithm", "nodes", "seed", "mutant", "chapter", "correct")
    return {key: lesson.get(key) for key in shown} | {
        "name": name,
        "set": lesson.get("set", []),
        "step": [
            {"do": step.get("do", []), "say": step["say"], "correct": step.get("correct")}
            for step in lesson.get("step", [])
        ],
        "outcome": [{"try": outcome["try"], "set": outcome.get("set", [])} for outcome in lesson.get("outcome", [])],
    }
