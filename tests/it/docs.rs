//! The repository's rules for its Markdown files, as tests.
use std::{fs, path::Path};

use crate::files::{File, fails, holds, passes, root};

#[test]
fn snippets_that_name_their_file_stand_in_it() {
    holds(quotes_what_stands_there);
    let quote = |lines: &str| format!("So:\n\n```toml\n# raft/Cargo.toml\n{lines}\n```\n");
    fails(quotes_what_stands_there, "docs/a.md", &quote("name = \"synod-raftt\""));
    fails(quotes_what_stands_there, "docs/a.md", &quote("[lints]\n…\n[package]"));
    fails(quotes_what_stands_there, "docs/a.md", "\n```rust\n// raft/src/nowhere.rs\nfn a() {}\n```\n");
    passes(quotes_what_stands_there, "docs/a.md", &quote("[package]\n…\n[lints]"));
    passes(quotes_what_stands_there, "docs/a.md", "\n```rust\n// A comment.\nfn a() {}\n```\n");
}

/// A snippet whose first line is a comment with a path has lines of that file, in their order; `…` is what it leaves out.
fn quotes_what_stands_there(file: &File) -> Option<String> {
    if !file.path.ends_with(".md") {
        return None;
    }
    file.text.split("\n```").skip(1).step_by(2).find_map(|snippet| {
        let mut lines = snippet.lines().skip(1).filter(|line| !["", "…"].contains(&line.trim()));
        let first = lines.next()?;
        let path = first.strip_prefix("// ").or(first.strip_prefix("# "))?;
        if path.contains(' ') || !path.contains('.') {
            return None;
        }
        let text = fs::read_to_string(root().join(path)).unwrap_or_default();
        let mut there = text.lines();
        let wrong = lines.find(|line| !there.any(|it| it == *line))?;
        Some(format!("quotes {path}, and this does not stand there, or not in this order: {wrong}"))
    })
}

#[test]
fn relative_links_lead_to_files() {
    holds(links_to_what_exists);
    fails(links_to_what_exists, "teaching/courses/README.md", "See [the guide](../docs/teaching.md).");
    passes(
        links_to_what_exists,
        "teaching/courses/README.md",
        "See [the guide](../../docs/teaching.md#labs).",
    );
    passes(
        links_to_what_exists,
        "docs/a.md",
        "[A page](https://example.org/a), [a section](#a) and `f[a](b)`.",
    );
}

fn links_to_what_exists(file: &File) -> Option<String> {
    let folder = Path::new(&file.path).parent().filter(|_| file.path.ends_with(".md"))?;
    // Code stands between backticks, in blocks and within lines.
    let prose = file.text.split("```").step_by(2).flat_map(|text| text.split('`').step_by(2));
    let links =
        prose.flat_map(|text| text.split("](").skip(1)).filter_map(|rest| rest.split([')', '#', ' ']).next());
    let broken: Vec<_> =
        links.filter(|link| !link.contains(':') && !root().join(folder).join(link).exists()).collect();
    (!broken.is_empty()).then(|| format!("links to {broken:?}, where there is no file"))
}

/// Several packages here have programs. `cargo install --git` takes one only by its name.
#[test]
fn what_is_to_be_installed_is_the_package_with_the_program() {
    holds(installs_the_program);
    passes(installs_the_program, "README.md", "`cargo install --locked --git URL synod-cli`");
    fails(installs_the_program, "README.md", "`cargo install --locked --git URL`");
    fails(installs_the_program, "README.md", "`cargo install --locked --git URL synod-tests`");
    // A paragraph may wrap within the command.
    passes(installs_the_program, "README.md", "`cargo install --locked --git URL\nsynod-cli`");
    fails(installs_the_program, "README.md", "`cargo install --locked --git\nURL synod-tests`");
    let readme = fs::read_to_string(root().join("README.md")).expect("there is one");
    assert!(in_one_line(&readme).contains(INSTALL), "it says how to install the program");
}

const INSTALL: &str = "cargo install --locked --git URL";

fn installs_the_program(file: &File) -> Option<String> {
    let text = in_one_line(&file.text);
    let (_, rest) = text.split_once(INSTALL).filter(|_| file.path.ends_with(".md"))?;
    let package = rest.split('`').next()?.split(' ').find(|word| !word.is_empty()).unwrap_or_default();
    let folder = package.strip_prefix("synod-").unwrap_or(package);
    let manifest = fs::read_to_string(root().join(folder).join("Cargo.toml")).unwrap_or_default();
    let has_it = manifest.contains("\n[[bin]]\nname = \"synod\"\n") && !package.is_empty();
    (!has_it).then(|| format!("installs {package:?}, which has no program `synod`"))
}

fn in_one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}
