"""Points the links of the built chapters at what the site has: chapters, pictures, the playground and source files."""

import html
import posixpath
import re
import shutil
from dataclasses import dataclass, field
from pathlib import Path
from urllib.parse import quote, unquote, urlsplit

from book_site import Wrong

PLAYGROUND_CHAPTER = "docs/playground.md"
PLAYGROUND = "playground/index.html"
MARKER = "<!-- playground -->"
# A browser shows these files itself, so they are copied as they are.
PICTURES = (".png", ".jpg", ".jpeg", ".gif", ".svg", ".webp")
# mdBook escapes `<` in text and writes every attribute in double quotes, so this matches only real tags.
LINK = re.compile(r'(<(?:a|img|source|video)\s(?:[^>]*?\s)?(?:href|src)=")([^"]*)')
PLAIN_PAGE = """<!DOCTYPE html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<link rel="icon" href="data:,">
<title>{title}</title>
<body style="font-family: sans-serif; margin: 1em 2em">
<p><a href="{home}">Synod</a> / {title}</p>
{body}
</body>
</html>
"""


@dataclass
class Site:
    root: Path
    out: Path
    files: set[str]
    chapters: list[str]
    repository: str | None = None
    revision: str = "HEAD"
    has_sources: bool = True
    published: set[str] = field(default_factory=set)

    def relink(self) -> None:
        mistakes: list[str] = []
        for chapter in self.chapters:
            self.relink_chapter(chapter, mistakes)
        if mistakes:
            raise Wrong("\n".join(["these links are broken:", *mistakes]))

    def relink_chapter(self, chapter: str, mistakes: list[str]) -> None:
        def replace(link: re.Match[str]) -> str:
            try:
                return link[1] + html.escape(self.address(chapter, html.unescape(link[2])))
            except Wrong as mistake:
                mistakes.append(f"{chapter}: {link[2]}: {mistake}")
                return link[0]

        page = self.out / page_of(chapter)
        # The links outside <main> are mdBook's own.
        head, rest = page.read_text(encoding="utf-8").split("<main>", 1)
        main, tail = rest.rsplit("</main>", 1)
        main = LINK.sub(replace, main)
        if chapter == PLAYGROUND_CHAPTER:
            if MARKER not in main:
                mistakes.append(f"{chapter}: the line {MARKER} is missing, so nothing would open the playground")
            button = f'<p><a class="open-playground" href="{between(chapter, PLAYGROUND)}">Open the playground</a></p>'
            main = main.replace(MARKER, button)
        page.write_text(f"{head}<main>{main}</main>{tail}", encoding="utf-8")

    def address(self, chapter: str, link: str) -> str:
        """Returns what a link of this chapter becomes."""
        url = urlsplit(link)
        if url.scheme or url.netloc:
            return link
        path = (
            posixpath.normpath(posixpath.join(posixpath.dirname(chapter), unquote(url.path))) if url.path else chapter
        )
        # mdBook has already turned each `.md` into `.html`.
        if path.endswith(".html") and path not in self.files:
            path = path.removesuffix(".html") + ".md"
        fragment = f"#{url.fragment}" if url.fragment else ""
        if path == PLAYGROUND_CHAPTER and "=" in fragment:
            return between(chapter, PLAYGROUND) + fragment
        if path == "docs/SUMMARY.md":
            return between(chapter, "toc.html")
        if path in self.chapters:
            return between(chapter, page_of(path)) + fragment if url.path else link
        if path not in self.files and not self.children(path):
            raise Wrong(f"the repository has no {path}")
        if fragment and not path.endswith(".md"):
            raise Wrong("only a Markdown page has anchors")
        if self.repository and not path.endswith(PICTURES):
            kind = "blob" if path in self.files else "tree"
            return f"{self.repository}/{kind}/{quote(self.revision)}/{quote(path)}".removesuffix("/.") + fragment
        # A page that is no chapter is shown as plain text, which has no anchors.
        return between(chapter, self.publish(path))

    def children(self, folder: str) -> list[str]:
        prefix = "" if folder == "." else f"{folder}/"
        return sorted({prefix + it.removeprefix(prefix).split("/")[0] for it in self.files if it.startswith(prefix)})

    def publish(self, path: str) -> str:
        """Adds a file, or a folder with all that it contains, to the site. Returns its place there."""
        if path in self.chapters:
            return page_of(path)
        # GitHub Pages leaves out names that begin with a dot.
        plain = posixpath.normpath(f"source/{path}").replace("/.", "/dot-") + ".html"
        place = path if path.endswith(PICTURES) else plain
        if place in self.published:
            return place
        self.published.add(place)
        if path.endswith(PICTURES):
            (self.out / place).parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(self.root / path, self.out / place)
        elif not self.has_sources and not path.endswith(".md"):
            body = "<p>This book leaves out source files, because many solve a lab. See <code>scripts/book --answers</code>.</p>"
            write_plain_page(self.out, place, path, body)
        elif path in self.files:
            data = (self.root / path).read_bytes()
            text = "This file is binary; find it in a checkout." if b"\0" in data else data.decode(errors="replace")
            write_plain_page(self.out, place, path, f"<pre>{html.escape(text)}</pre>")
        else:
            links = [(between(place, self.publish(it)), posixpath.basename(it)) for it in self.children(path)]
            items = "".join(f'<li><a href="{link}">{html.escape(name)}</a></li>\n' for link, name in links)
            write_plain_page(self.out, place, path, f"<ul>\n{items}</ul>")
        return place


def page_of(chapter: str) -> str:
    return re.sub(r"(^|/)README$", r"\1index", chapter.removesuffix(".md")) + ".html"


def between(origin: str, target: str) -> str:
    """Returns a relative address, which works under any base path."""
    return quote(posixpath.relpath(f"/{target}", posixpath.dirname(f"/{origin}")))


def write_plain_page(out: Path, place: str, title: str, body: str) -> None:
    (out / place).parent.mkdir(parents=True, exist_ok=True)
    text = PLAIN_PAGE.format(title=html.escape(title), home=between(place, "index.html"), body=body)
    (out / place).write_text(text, encoding="utf-8")
