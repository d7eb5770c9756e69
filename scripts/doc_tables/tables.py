"""The text of each table."""

import posixpath
from itertools import groupby
from pathlib import Path

from doc_tables import reference
from doc_tables.markdown import by_algorithm, code, table
from doc_tables.sources import Algorithm, Lab, Toml

# A page has at most one table, so writing one never moves another.
PAGES = {
    "algorithms": "README.md",
    "labs": "docs/teaching.md",
    "lectures": "docs/lectures.md",
    "commands": "docs/commands.md",
    "settings": "docs/settings.md",
}


def render(root: Path, algorithms: list[Algorithm], labs: list[Lab], synod: Path | None) -> dict[str, list[str]]:
    """Returns the lines of each table. Without the program, `commands` and `settings` are left out."""
    tables = {
        "algorithms": overview(algorithms),
        "labs": table(["lab", "title", "estimated time", "language"], map(lab_row, labs)),
        "lectures": by_algorithm("what happens", {it.name: it.lecture for it in algorithms}),
    }
    if synod:
        notes = Toml(root, reference.NOTES)
        tables["settings"] = reference.settings(synod, notes, [it.name for it in algorithms])
        tables["commands"] = reference.commands(synod, notes)
    return tables


def overview(algorithms: list[Algorithm]) -> list[str]:
    rows = []
    for (title, paper, page), group in groupby(algorithms, lambda it: (it.title, it.paper, it.page)):
        members = list(group)
        specs = dict.fromkeys(spec for it in members for spec in (*it.more_specs, it.spec) if spec)
        links = ", ".join(spec_link(spec) for spec in specs)
        labs = code(lab for it in members for lab in it.labs)
        rows.append(
            [
                code(it.name for it in members),
                title,
                paper,
                f"[{page.removeprefix('subjects/').split('/')[0]}]({page})",
                links,
                labs,
            ]
        )
    return table(["name", "algorithm", "paper", "crate", "TLA+ spec", "lab"], rows)


def lab_row(lab: Lab) -> list[str]:
    language = "Python, Go or Rust" if lab.folder.startswith("teaching/open/") else "Rust"
    if lab.has_spec:
        language = f"TLA+ and {language}"
    return [f"[`{lab.name}`](../{lab.folder}/handout.md)", lab.title, lab.takes, language]


def spec_link(spec: str) -> str:
    return f"[{posixpath.basename(spec)}](tla/{spec}.tla)"
