"""Checks every link, anchor and image of a built site. Other sites are not asked."""

import functools
import posixpath
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import parse_qs, unquote, urlsplit

from book_site import catalog
from book_site.links import PLAYGROUND


@functools.cache
def names(part: str) -> set[str]:
    return {it["name"] for it in (catalog.algorithms() if part == "algorithm" else catalog.lessons())}


def unknown_in_playground(fragment: str) -> str | None:
    """Checks the names in the address of a run. `scripts/playground-e2e` opens each such address."""
    for part in ("algorithm", "lesson", "guide"):
        if unknown := set(parse_qs(fragment).get(part, [])) - names(part):
            return f"the playground has no {part} {min(unknown)}"
    return None


class Page(HTMLParser):
    def __init__(self, text: str) -> None:
        super().__init__()
        self.links: list[str] = []
        self.anchors: set[str] = set()
        self.feed(text)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        for name, value in attrs:
            if value is not None and name in ("href", "src"):
                self.links.append(value)
            elif value is not None and (name == "id" or (tag, name) == ("a", "name")):
                self.anchors.add(value)


def broken_links(out: Path) -> list[str]:
    """Returns a line for each link that leads nowhere."""
    # Names are looked up in this set, because some file systems ignore case and web servers do not.
    files = {it.relative_to(out).as_posix() for it in out.rglob("*") if it.is_file()}
    pages = {it: Page((out / it).read_text(encoding="utf-8")) for it in sorted(files) if it.endswith(".html")}

    def mistake(origin: str, link: str) -> str | None:
        url = urlsplit(link)
        if url.scheme or url.netloc:
            return None
        if url.path.startswith("/"):
            return "an absolute path breaks under a base path"
        path = posixpath.normpath(posixpath.join(posixpath.dirname(origin), unquote(url.path))) if url.path else origin
        if path not in files:
            path = posixpath.normpath(f"{path}/index.html")
        if path not in files:
            return "the site has no such file"
        if not url.fragment:
            return None
        if path == PLAYGROUND and "=" in url.fragment:
            return unknown_in_playground(url.fragment)
        return None if path in pages and unquote(url.fragment) in pages[path].anchors else "there is no such anchor"

    links = [(origin, link) for origin, page in pages.items() for link in dict.fromkeys(page.links)]
    return [f"{origin}: {link}: {why}" for origin, link in links if (why := mistake(origin, link))]
