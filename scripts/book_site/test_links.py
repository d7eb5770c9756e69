"""Tries the rewriting and the checking of links on pages like mdBook's, so that these tests need no mdBook."""

import re
import tempfile
import unittest
from pathlib import Path

from book_site import Wrong, mdbook
from book_site.check import broken_links
from book_site.links import MARKER, PLAYGROUND, Site, page_of

CHAPTERS = ["README.md", "docs/playground.md", "raft/README.md"]
FILES = {*CHAPTERS, "docs/a.png", "raft/src/lib.rs", "raft/handout.md", ".ci/run"}


class Links(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.out = self.root / "out"
        for path in FILES:
            self.write(path, "<T>")
        self.write(f"out/{PLAYGROUND}", "")
        self.write("out/toc.html", "")

    def write(self, path: str, text: str) -> None:
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text, encoding="utf-8")

    def relinked(self, link: str, repository: str | None = None) -> str:
        """Returns what this link of raft/README.md becomes."""
        for chapter in CHAPTERS:
            tag = f'<a title="t" href="{link}">' if chapter == "raft/README.md" else MARKER
            self.write(f"out/{page_of(chapter)}", f'<main><h1 id="π">{tag}</main>')
        Site(self.root, self.out, FILES, CHAPTERS, repository, "v1").relink()
        self.assertEqual(broken_links(self.out), [])
        return str(re.findall('href="(.*?)"', (self.out / "raft/index.html").read_text(encoding="utf-8"))[0])

    def test_links_lead_into_the_site(self) -> None:
        for link, expected in {
            "../README.html#π": "../index.html#π",
            "#%CF%80": "#%CF%80",
            "../docs/SUMMARY.html": "../toc.html",
            "../docs/playground.html#a=1&amp;b=2": "../playground/index.html#a=1&amp;b=2",
            "../docs/playground.html#π": "../docs/playground.html#π",
            "../docs/a.png": "../docs/a.png",
            "handout.html#part": "../source/raft/handout.md.html",
            "../.ci/run": "../source/dot-ci/run.html",
            "src/": "../source/raft/src.html",
            "https://example.org/a.html": "https://example.org/a.html",
        }.items():
            self.assertEqual(self.relinked(link), expected)
        self.assertIn("<pre>&lt;T&gt;</pre>", (self.out / "source/raft/src/lib.rs.html").read_text(encoding="utf-8"))
        self.assertIn(f'href="../{PLAYGROUND}"', (self.out / "docs/playground.html").read_text(encoding="utf-8"))

    def test_sources_lead_to_the_repository_if_there_is_one(self) -> None:
        url = "https://example.org/r"
        self.assertEqual(self.relinked("handout.html#part", url), f"{url}/blob/v1/raft/handout.md#part")
        self.assertEqual(self.relinked("src/", url), f"{url}/tree/v1/raft/src")
        self.assertEqual(self.relinked("../docs/a.png", url), "../docs/a.png")

    def test_a_link_to_no_file_of_the_repository_is_refused(self) -> None:
        for link in ("nowhere.html", "src/Lib.rs", "../../README.html", "/README.html", "src/lib.rs#L1"):
            with self.subTest(link), self.assertRaisesRegex(Wrong, f"raft/README.md: {link}"):
                self.relinked(link)

    def test_the_check_finds_each_kind_of_broken_link(self) -> None:
        self.write("out/b.html", '<p id="b">')
        for link in ("c.html", "B.html", "b.html#c", "#b", "/b.html", "../out/b.html", "b.html#a=1", "c.png"):
            self.write("out/a.html", f'<img src="{link}"><a href="b.html#b"><a href="playground/#a=1">')
            self.assertEqual([line.split(": ")[1] for line in broken_links(self.out)], [link])

    def test_pages_outside_the_contents_are_chapters_too(self) -> None:
        self.write("docs/SUMMARY.md", "[A](../README.md)\n")
        self.write("docs/book.toml", "")
        self.assertEqual(mdbook.stage(self.root, FILES, self.root / "staged"), CHAPTERS)

    def test_a_wrong_summary_is_refused_with_its_line(self) -> None:
        for entry in ("nowhere.md", "../README.md", "a.png"):
            self.write("docs/SUMMARY.md", f"[A](../README.md)\n- [B]({entry})\n")
            with self.subTest(entry), self.assertRaisesRegex(Wrong, f"docs/SUMMARY.md:2: {entry}"):
                mdbook.stage(self.root, FILES, self.root / "staged")
