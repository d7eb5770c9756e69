"""The references of commands and settings. The program gives names and defaults, and docs/reference.toml the rest."""

import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from doc_tables import Missing, program
from doc_tables.markdown import by_algorithm, code, table
from doc_tables.sources import Toml

NOTES = "docs/reference.toml"
LONGEST_VALUE = 40
UNITS = {"s": 10**9, "ms": 10**6, "us": 10**3, "ns": 1}


def commands(synod: Path, notes: Toml) -> list[str]:
    said = program.ask(synod, "-h")
    purposes = listed_commands(said)
    if not purposes:
        raise Missing(f"`synod -h` lists no commands. It says: {said.strip()}")
    demand_notes(notes, "guides", list(purposes))
    rows = ([f"[`{name}`]({notes.line('guides', name)})", purpose] for name, purpose in purposes.items())
    return table(["command", "purpose"], rows)


def listed_commands(text: str) -> dict[str, str]:
    """Returns the purpose of each command in the lists above the options. A purpose may wrap."""
    entries = re.findall(r"^  (\S+) +(.*(?:\n   .*)*)", text.partition("\nOptions:\n")[0], re.MULTILINE)
    return {name: " ".join(purpose.split()) for name, purpose in entries if name != "help"}


def settings(synod: Path, notes: Toml, algorithms: list[str]) -> list[str]:
    names = program.names(synod, "raft", "simulator")
    # The classes of faults share a row.
    rows = dict.fromkeys(re.sub(r"^nemesis\.[a-z-]+$", "nemesis.CLASS", name) for name in names)
    demand_notes(notes, "settings", list(rows))
    defaults = program.simulator_defaults(synod) | notes.data.get("defaults", {})
    cells = ([f"`{name}`", notes.line("settings", name), rounded(defaults.get(name, ""))] for name in rows)
    return [
        *("## The simulator", ""),
        *table(["setting", "meaning", "in `synod run raft`"], cells),
        *("", "## Each algorithm", ""),
        *by_algorithm("names, and the defaults of `synod run`", {it: own_settings(synod, it) for it in algorithms}),
    ]


def rounded(text: str) -> str:
    return re.sub(r"\d\.\d{6,}", lambda number: f"{float(number[0]):.2}", text)


def own_settings(synod: Path, algorithm: str) -> str:
    # The lists share a cell, because a column for each would be too narrow for the long names.
    lists = {"node": list(assignments(program.node_defaults(synod, algorithm)))}
    lists |= {kind: program.names(synod, algorithm, kind) for kind in ("load", "threshold", "when")}
    return "<br>".join(f"**{kind}:** {code(names)}" for kind, names in lists.items() if names)


def assignments(fields: dict[str, Any], prefix: str = "") -> Iterator[str]:
    """Writes a node's settings as `--set` takes them. A long value, such as a tree of nodes, is left out."""
    for name, value in fields.items():
        if has_named_parts(value):
            yield from assignments(value, f"{prefix}{name}.")
        else:
            typed = as_typed(value)
            yield f"{prefix}{name}={typed}" if len(typed) <= LONGEST_VALUE else prefix + name


def has_named_parts(value: object) -> bool:
    """A duration, a range and a map by node id are JSON objects too, but each is one setting."""
    return isinstance(value, dict) and not any(key in ("secs", "start") or key.isdigit() for key in value)


def as_typed(value: object) -> str:
    match value:
        case {"start": start, "end": end}:
            return f"{as_typed(start)}..{as_typed(end)}"
        case {"secs": int(secs), "nanos": int(nanos)}:
            total = secs * UNITS["s"] + nanos
            return next(f"{total // size}{unit}" for unit, size in UNITS.items() if total % size == 0)
        case str():
            return value
        case _:
            return json.dumps(value, separators=(",", ":"))


def demand_notes(notes: Toml, section: str, names: list[str]) -> None:
    """Refuses a section whose keys are not exactly the program's names."""
    noted = notes.data.get(section, {})
    for name in names:
        if name not in noted:
            raise notes.refuse([section], f"the program has `{name}`; add it to [{section}]")
    for name in noted:
        if name not in names:
            raise notes.refuse([section, name], f"the program has no `{name}`; remove it, or build all features")
