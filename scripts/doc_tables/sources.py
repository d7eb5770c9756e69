"""Reads the algorithms and the labs from the files that define them, and refuses whatever does not agree."""

import posixpath
import re
import tomllib
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from doc_tables import Refused, line_of, read

LIST = "core/lab/src/lib.rs"
FACTS = "docs/algorithms.toml"
TEXTS = ("title", "paper", "page", "lecture")
LISTS = ("labs", "more_specs")


@dataclass(frozen=True)
class Algorithm:
    name: str
    title: str
    paper: str
    page: str
    lecture: str
    labs: list[str]
    # Specs are named as in the code: `raft/Raft` is tla/raft/Raft.tla.
    spec: str | None
    more_specs: list[str]


@dataclass(frozen=True)
class Lab:
    folder: str
    title: str
    takes: str
    order: int
    has_spec: bool

    @property
    def name(self) -> str:
        return posixpath.basename(self.folder)


class Toml:
    """A parsed file that can say where a key stands, which tomllib cannot."""

    def __init__(self, root: Path, path: str) -> None:
        self.path, self.text = path, read(root, path)
        try:
            self.data: dict[str, Any] = tomllib.loads(self.text)
        except tomllib.TOMLDecodeError as why:
            line = re.search(r"at line (\d+)", str(why))
            raise Refused(path, int(line[1]) if line else self.text.count("\n"), str(why)) from why

    def refuse(self, keys: list[str], why: str) -> Refused:
        patterns = [rf"""^[ \t]*\[*["']?{re.escape(key)}["']?[ \t]*[].=]""" for key in keys]
        return Refused(self.path, line_of(self.text, *patterns), why)

    def value(self, keys: list[str]) -> object:
        table = self.data[keys[0]] if len(keys) > 1 else self.data
        return table.get(keys[-1])

    def line(self, *keys: str) -> str:
        value = self.value([*keys])
        if not isinstance(value, str) or not value.strip() or "\n" in value:
            raise self.refuse([*keys], f"`{'.'.join(keys)}` must be one line of text")
        return value

    def names(self, *keys: str) -> list[str]:
        value = self.value([*keys])
        if value is None:
            return []
        if not isinstance(value, list) or not all(isinstance(it, str) for it in value) or len({*value}) < len(value):
            raise self.refuse([*keys], f"`{'.'.join(keys)}` must be a list of different names")
        return value


def labs(root: Path) -> list[Lab]:
    """Returns the labs in the order of `synod lab list`."""
    found = []
    for path in sorted([*root.glob("teaching/courses/*/lab.toml"), *root.glob("teaching/open/*/lab.toml")]):
        file = Toml(root, path.relative_to(root).as_posix())
        order = file.data.get("order")
        if type(order) is not int:
            raise file.refuse(["order"], "`order` must be a whole number")
        has_spec = "spec" in file.data
        found.append(Lab(posixpath.dirname(file.path), file.line("title"), file.line("takes"), order, has_spec))
    return sorted(found, key=lambda lab: lab.order)


def algorithms(root: Path, all_labs: list[Lab]) -> list[Algorithm]:
    """Returns the algorithms in the order of docs/algorithms.toml."""
    specs, facts = listed(root), Toml(root, FACTS)
    found = [algorithm(root, facts, name, specs) for name in facts.data if name != "other_labs"]
    for name in specs:
        if name not in facts.data:
            line = line_of(read(root, LIST), "^list! {", rf'"{re.escape(name)}" [A-Z]')
            raise Refused(LIST, line, f"the algorithm `{name}` is missing in {FACTS}; add a section [{name}]")
    placed: set[str] = set()
    for keys in (["other_labs"], *([it.name, "labs"] for it in found)):
        for name in facts.names(*keys):
            if name not in (lab.name for lab in all_labs):
                raise facts.refuse(keys, f"there is no lab `{name}` in teaching/courses or teaching/open")
            placed.add(name)
    for lab in all_labs:
        if lab.name not in placed:
            remedy = "add it to the `labs` of its algorithm, or to `other_labs`"
            raise Refused(f"{lab.folder}/lab.toml", 1, f"the lab `{lab.name}` is missing in {FACTS}; {remedy}")
    return found


def algorithm(root: Path, facts: Toml, name: str, specs: dict[str, str | None]) -> Algorithm:
    if name not in specs:
        raise facts.refuse([name], f"`{name}` is neither an algorithm of {LIST} nor `other_labs`")
    if not isinstance(facts.data[name], dict):
        raise facts.refuse([name], f"`{name}` must be a section, [{name}]")
    for key in facts.data[name]:
        if key not in TEXTS + LISTS:
            raise facts.refuse([name, key], f"there is no key `{key}`; there are {', '.join(TEXTS + LISTS)}")
    for key in TEXTS:
        if key not in facts.data[name]:
            raise facts.refuse([name], f"[{name}] has no `{key}`")
    title, paper, page, lecture = (facts.line(name, key) for key in TEXTS)
    its_labs, more_specs = (facts.names(name, key) for key in LISTS)
    for key, path in [("page", page.partition("#")[0]), *(("more_specs", f"tla/{it}.tla") for it in more_specs)]:
        if not (root / path).is_file():
            raise facts.refuse([name, key], f"there is no file {path}")
    return Algorithm(name, title, paper, page, lecture, its_labs, specs[name], more_specs)


def listed(root: Path) -> dict[str, str | None]:
    """Returns the algorithms of `list!`, each with the spec that its runs are validated against."""
    text = read(root, LIST)
    block = re.search(r"^list! \{\n(.*?)^\}", text, re.MULTILINE | re.DOTALL)
    if not block:
        raise Refused(LIST, 1, "there is no `list! { … }`")
    manifest = Toml(root, "core/lab/Cargo.toml")
    found = {}
    families = re.sub(r"//.*", lambda comment: " " * len(comment[0]), block[1])
    for family in re.finditer(r"[^;\s][^;]*", families):
        line = text.count("\n", 0, block.start(1) + family.start()) + 1
        parts = re.fullmatch(r'"[\w-]+"\s+(\w+)\s+\[[^]]*\]((?:\s*"[\w-]+"\s+\w+,?)+)\s*', family[0])
        if not parts:
            raise Refused(LIST, line, 'a family must read "feature" crate [modules] "name" LISTING, …;')
        folder = manifest.data.get("dependencies", {}).get(parts[1].replace("_", "-"), {}).get("path")
        if not folder:
            raise Refused(LIST, line, f"core/lab/Cargo.toml has no path for {parts[1]}")
        for name, listing in re.findall(r'"([\w-]+)"\s+(\w+)', parts[2]):
            found[name] = spec_of(root, posixpath.normpath(f"core/lab/{folder}/src"), listing)
    return found


def spec_of(root: Path, folder: str, listing: str) -> str | None:
    """Follows a listing's `with_trace_validation::<T>` to the `SPEC` of `T`."""
    path = f"{folder}/lib.rs"
    text = read(root, path)
    head = rf"^pub (?:const|static) {listing}: Entry"
    definition = re.search(rf"{head}.*?;$", text, re.MULTILINE | re.DOTALL)
    if not definition:
        raise Refused(path, 1, f"there is no `{listing}: Entry`, which {LIST} names")
    held = re.search(r"with_trace_validation::<(.*?)>\(\)", definition[0])
    if not held:
        return None
    implementation = re.compile(rf'impl Conforms for {re.escape(held[1])} \{{.*?const SPEC[^"]*"(.*?)"', re.DOTALL)
    for source in sorted(it.relative_to(root).as_posix() for it in (root / folder).rglob("*.rs")):
        code = read(root, source)
        if spec := implementation.search(code):
            for module in (f"tla/{spec[1]}.tla", f"tla/{spec[1]}Trace.tla"):
                if not (root / module).is_file():
                    raise Refused(source, code.count("\n", 0, spec.end()) + 1, f"there is no file {module}")
            return spec[1]
    raise Refused(path, line_of(text, head), f"{folder} has no `impl Conforms for {held[1]}` with a `SPEC`")
