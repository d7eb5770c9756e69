//! Serves the source tree as a site: Markdown pages rendered, other files as listings, and the debugger below
//! `playground/`.
//!
//! A page has the address of its file, so the relative links of the Markdown work as they are. A student gets
//! only pages and pictures, because lesson files have answers, and much of the source code solves a lab.
use std::{
    fs,
    path::{Component, Path, PathBuf},
};

use synod_cli_debugger::Answer;
use synod_cli_lessons::{Playground, names_in, percent_decoded};

use crate::{
    ANSWERS,
    markdown::{Listed, code, comment_sign, contents, escaped, render},
    recording, search,
};

/// A larger file is not shown.
const MAX_BYTES: u64 = 8 << 20;

const WITHHELD: &str = "<h1>Not shown</h1><p>The course leaves out the answers to its questions, and all source files, because many \
                        of them solve a lab. If you teach, or study on your own, run <code>synod learn --answers</code>.</p>";

pub struct Site {
    /// This path is canonical.
    root: PathBuf,
    playground: Playground,
    has_answers: bool,
}

impl Site {
    pub const FIRST_PAGE: &str = "docs/course/README.md";
    pub const PLAYGROUND: &str = "playground/";

    pub fn new(root: PathBuf, mut playground: Playground) -> Site {
        playground.has_manual = true;
        Site { root: root.canonicalize().unwrap_or(root), playground, has_answers: false }
    }

    /// Sets whether the site also has the answers and all source files.
    #[must_use]
    pub fn with_answers(self, has_answers: bool) -> Site {
        Site { has_answers, ..self }
    }

    /// Answers a request. Only a search has a query, and only a POST has a body.
    pub fn answer(&mut self, path: &str, query: &str, body: Option<&str>) -> Answer {
        if let Some(path) = path.strip_prefix(Site::PLAYGROUND) {
            return self.answer_playground(path, body);
        }
        if body.is_some() {
            return Answer::refused(405, "the pages of the course can only be read");
        }
        if path == "search" {
            return self.search(query);
        }

        // This leads from the page to the top of the tree.
        let top = format!("./{}", "../".repeat(path.matches('/').count()));
        let path = percent_decoded(path);
        self.get(&path, &top).unwrap_or_else(|| {
            let main =
                format!("<h1>Not found</h1><p>Synod's sources have no {} to show.</p>", escaped(&path));
            Answer { status: 404, ..self.page(&path, &top, "Not found", &main) }
        })
    }

    fn search(&self, query: &str) -> Answer {
        let words = query.split('&').find_map(|part| part.strip_prefix("q=")).unwrap_or_default();
        let words = percent_decoded(&words.replace('+', " "));

        let mut pages = Vec::new();
        for page in self.listed_pages() {
            if let Some(file) = self.file(&page.path).filter(|file| self.shows(file)) {
                pages.push((page, synod_cli_encoding::read(file).unwrap_or_default()));
            }
        }
        self.page_with_query("search", "./", "Search", &search::results(&words, &pages), &words)
    }

    fn listed_pages(&self) -> Vec<Listed> {
        let summary = synod_cli_encoding::read(self.root.join("docs/SUMMARY.md")).unwrap_or_default();
        let mut pages = contents(&summary);
        pages.retain(|page| self.has_answers || page.path != ANSWERS);
        pages
    }

    fn answer_playground(&mut self, path: &str, body: Option<&str>) -> Answer {
        let answer = self.playground.answer(path, body);
        if !path.starts_with("recordings/") || answer.status != 200 {
            return answer;
        }
        match recording::without_edits(&answer.body) {
            Ok(body) => Answer { body, ..answer },
            Err(error) => Answer::refused(500, &format!("{path} is damaged: {error}")),
        }
    }

    fn get(&self, path: &str, top: &str) -> Option<Answer> {
        let file = self.file(path)?;
        if !self.shows(&file) {
            return Some(Answer { status: 403, ..self.page(path, top, "Not shown", WITHHELD) });
        }

        if file.is_dir() {
            let item = |name: &String| {
                let target = escaped(&format!("{top}{}", Path::new(path).join(name).display()));
                format!("<li><a href=\"{target}\">{}</a></li>", escaped(name))
            };
            let names = names_in(&file).into_iter().filter(|name| !is_private(name));
            let items: String = names.map(|name| item(&name)).collect();
            return Some(self.page(path, top, path, &format!("<h1>{}/</h1><ul>{items}</ul>", escaped(path))));
        }

        if !file.metadata().is_ok_and(|it| it.is_file() && it.len() <= MAX_BYTES) {
            return None;
        }
        let bytes = fs::read(&file).ok()?;
        let extension = file.extension().unwrap_or_default().to_string_lossy();
        let text =
            &synod_cli_encoding::decode(bytes.clone()).unwrap_or_else(|error| format!("{path}: {error}"));
        Some(match &*extension {
            "svg" => Answer::of("image/svg+xml", bytes),
            "png" => Answer::of("image/png", bytes),
            "md" => {
                let title = text.lines().next().and_then(|line| line.strip_prefix("# ")).unwrap_or(path);
                self.page(path, top, title, &render(text, &format!("{top}{}", Site::PLAYGROUND)))
            }
            _ if bytes.contains(&0) => Answer::of("application/octet-stream", bytes),
            _ => {
                let listing = code(text, comment_sign(&extension));
                let main =
                    format!("<h1>{}</h1><pre tabindex=\"0\"><code>{listing}</code></pre>", escaped(path));
                self.page(path, top, path, &main)
            }
        })
    }

    /// Finds a file or folder of the tree. Neither `..` nor a symbolic link leads out of it.
    fn file(&self, path: &str) -> Option<PathBuf> {
        // An absolute path would replace the root, and on Windows it could name another machine.
        Path::new(path).components().all(|part| matches!(part, Component::Normal(_))).then_some(())?;
        let file = self.root.join(path).canonicalize().ok()?;
        let is_public =
            file.strip_prefix(&self.root).ok()?.iter().all(|it| !is_private(&it.to_string_lossy()));
        is_public.then_some(file)
    }

    /// `file` is canonical, so that each spelling of an address gets the same verdict.
    fn shows(&self, file: &Path) -> bool {
        let is_readable =
            file.is_dir() || file.extension().is_some_and(|it| it == "md" || it == "svg" || it == "png");
        self.has_answers || (is_readable && !file.ends_with(ANSWERS))
    }

    fn page(&self, path: &str, top: &str, title: &str, main: &str) -> Answer {
        self.page_with_query(path, top, title, main, "")
    }

    /// The box for a search has the text `query`.
    fn page_with_query(&self, path: &str, top: &str, title: &str, main: &str, query: &str) -> Answer {
        let pages = self.listed_pages();
        let here = pages.iter().position(|page| page.path == path);
        let neighbour = |place: Option<usize>, relation: &str, label: &str| {
            let page = pages.get(place?)?;
            let title = escaped(&page.title);
            Some(format!(
                "<a rel=\"{relation}\" href=\"{top}{}\"><small>{label}</small>{title}</a>",
                page.path
            ))
        };
        let previous = neighbour(here.and_then(|here| here.checked_sub(1)), "prev", "Previous");
        let next = neighbour(here.map(|here| here + 1), "next", "Next");

        let page = format!(
            include_str!("site/page.html"),
            title = escaped(title),
            style = include_str!("site/page.css"),
            top = top,
            query = escaped(query),
            main = main,
            neighbours = previous.into_iter().chain(next).collect::<String>(),
            contents = table_of_contents(&pages, path, top),
        );
        Answer::of("text/html; charset=utf-8", page)
    }
}

/// A checkout has more than the sources: Git's data, builds, and the results of runs.
fn is_private(name: &str) -> bool {
    ["target", "synod-out"].contains(&name)
        || (name.starts_with('.') && ![".github", ".cargo"].contains(&name))
}

/// Only the part with the current page is unfolded.
fn table_of_contents(pages: &[Listed], path: &str, top: &str) -> String {
    let item = |page: &Listed| {
        let class = if page.is_nested { " class=\"nested\"" } else { "" };
        let current = if page.path == path { " aria-current=\"page\"" } else { "" };
        format!("<li{class}><a href=\"{top}{}\"{current}>{}</a></li>", page.path, escaped(&page.title))
    };
    let part = |pages: &[Listed]| {
        let list = format!("<ul>{}</ul>", pages.iter().map(item).collect::<String>());
        let open = if pages.iter().any(|page| page.path == path) { " open" } else { "" };
        match pages[0].part.as_str() {
            "" => list,
            part => format!("<details{open}><summary>{}</summary>{list}</details>", escaped(part)),
        }
    };
    pages.chunk_by(|one, other| one.part == other.part).map(part).collect()
}
