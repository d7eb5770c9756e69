"""The text of each table."""

import posixpath
from collections.abc import Iterable
from itertools import groupby
from pathlib import Path

from doc_tables import program
from doc_tables.sources import Algorithm, Lab

# A page has at most one table, so writing one never moves another.
PAGES = {
    "algorithms": "README.md",
    "labs": "docs/teaching.md",
    "lectures": "docs/film.md",
    "trace-specs": "docs/conform.md",
    "settings": "docs/scenarios.md",
}


def render(algorithms: list[Algorithm], labs: list[Lab], synod: Path | None) -> dict[str, list[str]]:
    """Returns the lines of each table. Without the program, `settings` is left out."""
    tables = {
        "algorithms": overview(algorithms),
        "labs": table(["lab", "title", "estimated time", "language"], map(lab_row, labs)),
        "lectures": by_algorithm("what happens", {it.name: it.lecture for it in algorithms}),
        "trace-specs": by_algorithm("trace spec", {it.name: trace_spec(it) for it in algorithms}),
    }
    if synod:
        cells = {it.name: settings(synod, it) for it in algorithms}
        tables["settings"] = by_algorithm("names for `when`, `node.NAME` and `threshold.NAME`", cells)
    return tables


def overview(algorithms: list[Algorithm]) -> list[str]:
    rows = []
    for (title, paper, page), group in groupby(algorithms, lambda it: (it.title, it.paper, it.page)):
        members = list(group)
        specs = dict.fromkeys(spec for it in members for spec in (*it.more_specs, it.spec) if spec)
        links = ", ".join(spec_link(spec, "tla") for spec in specs)
        labs = code(lab for it in members for lab in it.labs)
        rows.append([code(it.name for it in members), title, paper, f"[{page.split('/')[0]}]({page})", links, labs])
    return table(["name", "algorithm", "paper", "crate", "TLA+ spec", "lab"], rows)


def lab_row(lab: Lab) -> list[str]:
    language = "Python, Go or Rust" if lab.folder.startswith("teaching/open/") else "Rust"
    if lab.has_spec:
        language = f"TLA+ and {language}"
    return [f"[`{lab.name}`](../{lab.folder}/handout.md)", lab.title, lab.takes, language]


def trace_spec(algorithm: Algorithm) -> str:
    return spec_link(f"{algorithm.spec}Trace", "../tla") if algorithm.spec else "none"


def spec_link(spec: str, folder: str) -> str:
    return f"[{posixpath.basename(spec)}]({folder}/{spec}.tla)"


def settings(synod: Path, algorithm: Algorithm) -> str:
    # The three lists share a cell, because a column for each would be too narrow for the long names.
    lists = zip(("when", "node", "threshold"), program.names(synod, algorithm.name), strict=True)
    return "<br>".join(f"**{kind}:** {code(names)}" for kind, names in lists if names)


def by_algorithm(head: str, cells: dict[str, str]) -> list[str]:
    """Algorithms with equal cells share a row."""
    names: dict[str, list[str]] = {}
    for name, cell in cells.items():
        names.setdefault(cell, []).append(name)
    return table(["algorithm", head], ([code(group), cell] for cell, group in names.items()))


def table(head: list[str], rows: Iterable[list[str]]) -> list[str]:
    def line(cells: list[str]) -> str:
        return "".join("| " + cell.replace("|", "\\|") + " " if cell else "| " for cell in cells) + "|"

    return [line(head), "|---" * len(head) + "|", *map(line, rows)]


def code(names: Iterable[str]) -> str:
    return ", ".join(f"`{name}`" for name in names)
