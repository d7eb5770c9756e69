//! No code in a page goes stale unnoticed: a block of Rust is compiled, or quotes a file that is.
//!
//! | the block | what checks it |
//! |---|---|
//! | is in a page that a `lib.rs` includes in its docs | `cargo test` runs it as a doctest |
//! | begins with `// PATH`, or follows `<!-- quotes PATH -->` | a test below compares it with that file |
//! | follows `<!-- generated: listing … -->` in the course | `synod learn --check`, in the slow tests |
//! | follows `<!-- writes FILE -->` or `<!-- appends to FILE -->` in the tutorial | a weekly test builds it |
//! | is listed in [`FRAGMENTS`] | nothing |
//!
//! For an example that no test or program has, write a function that only has to compile, as in
//! `examples/bank/tests/slow/manual.rs`, and quote it.
use crate::{
    files::{File, check_repository, fails, passes, read},
    markdown::{Block, Page},
};

/// The blocks of Rust that nothing checks, by page and first line. They are fragments for a student's own
/// code, which no file of the repository has.
const FRAGMENTS: [(&str, &str); 4] = [
    ("teaching/courses/paxos-project/handout.md", "const PROPERTY: Option<Property<Self>> = Some(Property {"),
    ("teaching/courses/raft-project/handout.md", "const PROPERTY: Option<Property<Self>> = Some(Property {"),
    ("teaching/courses/raft-spec/handout.md", "Err(Violation::new(name::ELECTION_SAFETY, "),
    ("teaching/courses/raft-tests/handout.md", "let mut cluster = servers(3);"),
];

#[test]
fn every_block_of_rust_is_checked() {
    check_repository(checks_its_rust);
    for wrong in [
        "```rust\nfn a() {}\n```\n",
        "```rs\nfn a() {}\n```\n",
        "```\nfn a() {}\n```\n",
        "1. So:\n\n   ~~~Rust\n   fn a() {}\n   ~~~\n",
        "```rust\n// A comment.\nfn a() {}\n```\n",
        "<!-- quotes README.md -->\n```rust\nfn a() {}\n```\n",
        "<!-- writes src/lib.rs -->\n```rust\nfn a() {}\n```\n",
        "<!-- generated: listing raft/src/lib.rs a -->\n```rust\nfn a() {}\n```\n",
    ] {
        fails(checks_its_rust, "docs/a.md", wrong);
    }
    fails(checks_its_rust, "raft/README.md", "```rust,ignore\nfn a() {}\n```\n");
    fails(checks_its_rust, "cli/README.md", "```rust\nfn a() {}\n```\n");
    fails(checks_its_rust, "docs/tutorial.md", "```rust\nfn a() {}\n```\n");
    fails(checks_its_rust, FRAGMENTS[0].0, "```rust\nfn a() {}\n```\n");
    passes(checks_its_rust, "raft/README.md", "```rust,no_run\nfn a() {}\n```\n");
    passes(checks_its_rust, "docs/a.md", "```rust\n// raft/src/lib.rs\n#![no_std]\n```\n");
    passes(checks_its_rust, "docs/a.md", "```text\nfn a() {}\n```\n");
}

fn checks_its_rust(file: &File) -> Option<String> {
    for block in blocks_of(file) {
        let info = block.info.to_lowercase();
        let language = info.split([',', ' ']).next().unwrap_or_default();
        if language.is_empty() {
            return Some(format!("line {}: name the language of this block, or `text`", block.line));
        }
        if !["rust", "rs"].contains(&language) {
            continue;
        }

        let is_doctest = ["rust", "rust,no_run"].contains(&&*block.info) && has_doctests(&file.path);
        let is_quotation = quoted_path(&block).is_some_and(|path| path.ends_with(".rs"));
        // `synod learn --check` compares the listings in the numbered chapters with their sources.
        let chapter = file.path.strip_prefix("docs/course/");
        let is_listing = chapter.is_some_and(|name| name.starts_with(|c: char| c.is_ascii_digit()))
            && block.line_above.starts_with("<!-- generated: listing ");
        let is_fragment =
            FRAGMENTS.iter().any(|(page, start)| *page == file.path && block.code.starts_with(start));
        // `cli/tests/it/tutorial.rs` builds a project from these blocks.
        let is_step = file.path == "docs/tutorial.md"
            && ["<!-- writes ", "<!-- appends to "].iter().any(|it| block.line_above.starts_with(it));
        if !(is_doctest || is_quotation || is_listing || is_fragment || is_step) {
            return Some(format!(
                "line {}: nothing checks this Rust; see xtask/README.md#rust-in-the-pages",
                block.line
            ));
        }
    }
    None
}

/// Whether the crate in the page's folder includes the page in its docs, and runs their examples.
fn has_doctests(page: &str) -> bool {
    let Some((folder, name)) = page.rsplit_once('/') else { return false };
    let include = format!("[doc = include_str!(\"../{name}\")]");
    read(&format!("{folder}/src/lib.rs"))
        .lines()
        .any(|line| line.starts_with('#') && line.ends_with(&include))
        && !read(&format!("{folder}/Cargo.toml")).contains("doctest = false")
}

#[test]
fn snippets_that_name_their_file_stand_in_it() {
    check_repository(snippets_match_their_files);
    let quote = |lines: &str| format!("So:\n\n```toml\n# raft/Cargo.toml\n{lines}\n```\n");
    fails(snippets_match_their_files, "docs/a.md", &quote("name = \"synod-raftt\""));
    fails(snippets_match_their_files, "docs/a.md", &quote("[lints]\n…\n[package]"));
    fails(snippets_match_their_files, "docs/a.md", "\n```rust\n// raft/src/nowhere.rs\nfn a() {}\n```\n");
    fails(
        snippets_match_their_files,
        "docs/a.md",
        "<!-- quotes raft/src/lib.rs -->\n```rust\nfn a() {}\n```\n",
    );
    passes(snippets_match_their_files, "docs/a.md", &quote("[package]\n…\n[lints]"));
    passes(snippets_match_their_files, "docs/a.md", "\n```rust\n// A comment.\nfn a() {}\n```\n");
}

/// A snippet that names a file has lines of that file, in their order; `…` is what it leaves out.
fn snippets_match_their_files(file: &File) -> Option<String> {
    for block in blocks_of(file) {
        let Some(path) = quoted_path(&block) else { continue };
        let text = read(path);
        let has_heading = !block.line_above.starts_with(QUOTES);
        let quoted =
            block.code.lines().filter(|line| !["", "…"].contains(&line.trim())).skip(has_heading.into());

        // A snippet may be the body of a function.
        let first_missing = |indent: &str| {
            let mut there = text.lines().filter_map(|line| line.strip_prefix(indent));
            quoted.clone().find(|line| !there.any(|it| it == *line))
        };
        if let (Some(wrong), Some(_)) = (first_missing(""), first_missing("    ")) {
            return Some(format!(
                "quotes {path}, and this does not stand there, or not in this order: {wrong}"
            ));
        }
    }
    None
}

const QUOTES: &str = "<!-- quotes ";

/// Returns the path in a comment above the block, which readers do not see, or in its first line.
fn quoted_path(block: &Block) -> Option<&str> {
    if let Some(rest) = block.line_above.strip_prefix(QUOTES) {
        return Some(rest.trim_end_matches(" -->"));
    }
    let first = block.code.lines().find(|line| !["", "…"].contains(&line.trim()))?;
    let path = first.strip_prefix("// ").or(first.strip_prefix("# "))?;
    (path.contains('.') && !path.contains(' ')).then_some(path)
}

fn blocks_of(file: &File) -> Vec<Block> {
    if file.path.ends_with(".md") { Page::parse(&file.text).blocks } else { Vec::new() }
}
