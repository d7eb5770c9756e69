"""Finds the places of generated tables in the Markdown pages."""

import os
import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from doc_tables import Refused, read
from doc_tables.tables import PAGES

END = "<!-- end generated -->"


@dataclass(frozen=True)
class Place:
    page: str
    # The numbers of the two markers' lines count from 1.
    begin: int
    end: int


def pages(root: Path) -> Iterator[str]:
    """Yields the Markdown pages, except those of the course, whose blocks `synod learn --write` fills."""
    for folder, folders, names in os.walk(root):
        folders[:] = sorted(it for it in folders if it not in ("target", "synod-out", "node_modules") and it[0] != ".")
        for name in sorted(it for it in names if it.endswith(".md")):
            page = Path(folder, name).relative_to(root).as_posix()
            if not page.startswith("docs/course/"):
                yield page


def places(root: Path) -> dict[str, Place]:
    """Returns the place of every table. All pages are searched, so that no marker promises a table that nothing writes."""
    found: dict[str, Place] = {}
    for page in pages(root):
        found |= places_in(page, read(root, page))
    for name, page in PAGES.items():
        if name not in found:
            raise Refused(page, 1, f"the lines <!-- generated: {name} --> and {END} are missing")
    return found


def places_in(page: str, text: str) -> dict[str, Place]:
    found: dict[str, Place] = {}
    name, begin, fence = "", 0, ""
    for number, line in enumerate(text.split("\n"), 1):
        if fence:
            fence = "" if line.strip().startswith(fence) else fence
        elif opened := re.match(r"\s*(`{3,}(?!.*`)|~{3,})", line):
            fence = opened[1]
        elif line.rstrip() == END:
            if not name:
                raise Refused(page, number, "this marker closes no table")
            found[name], name = Place(page, begin, number), ""
        elif re.match(r"\s*<!--\s*(end\s+generated|generated\s*(:|\S*\s*-->))", line, re.IGNORECASE):
            if name and "end" not in line.lower().split("generated")[0]:
                break
            name, begin = name_in(page, number, line), number
            if name in found:
                raise Refused(page, number, f"the table `{name}` is repeated; line {found[name].begin} has it too")
    if name:
        raise Refused(page, begin, f"the table `{name}` is not closed by {END}")
    return found


def name_in(page: str, number: int, line: str) -> str:
    marker = re.fullmatch(r"<!-- generated: (\S+) -->", line.rstrip())
    if not marker:
        raise Refused(page, number, f"a marker reads <!-- generated: NAME --> or {END}, alone on its line")
    if marker[1] not in PAGES:
        raise Refused(page, number, f"there is no table `{marker[1]}`; there are {', '.join(PAGES)}")
    if PAGES[marker[1]] != page:
        raise Refused(page, number, f"the table `{marker[1]}` belongs in {PAGES[marker[1]]}")
    return marker[1]
