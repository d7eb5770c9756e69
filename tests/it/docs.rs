//! The repository's rules for its Markdown files, as tests.
use std::path::Path;

use crate::{
    files::{File, check_repository, fails, passes, paths, read, root},
    markdown::Page,
};

#[test]
fn links_lead_to_files_and_headings() {
    check_repository(links_to_what_exists);
    for wrong in [
        "[a](docs/glossary.md)",
        "[a](/docs/glossary.md)",
        "[a](../../README.md)",
        "[a](glossary.md#nowhere)",
        "[a](../Cargo.toml#L1)",
        "[a](../raft#raft)",
        "[a](glossary.md#seed=1)",
        "# A\n[a](#A)",
        "# A\n[a](#a-1)",
        "# n²\n[a](#n²)",
        "```\n# A\n```\n[a](#a)",
        "[two\nlines](nowhere.md)",
        "[a][b]\n\n[b]: nowhere.md",
        "[a][undefined]",
        "![a](nowhere.png)",
        "<img alt=\"a\"\n  src='nowhere.png'>",
        "See <a href=\"#nowhere\">this</a>.",
    ] {
        fails(links_to_what_exists, "docs/a.md", wrong);
    }
    if paths().is_some() {
        fails(links_to_what_exists, "docs/a.md", "[a](Glossary.md)");
    }
    for right in [
        "[a](https://example.org/a#b), [b](../raft/), [c](./glossary.md), [d](..) and [1]",
        "# The `π`-calculus, *again*?\n# A\n# A\n[a](#the-π-calculus-again) [b](#a-1)",
        "<a id=\"b\"></a> [a](#b)",
        "`f[a](b)`\n\n~~~\n[a](b)\n~~~\n<!-- <img src=\"a.png\"> -->",
    ] {
        passes(links_to_what_exists, "docs/a.md", right);
    }
    passes(links_to_what_exists, "docs/playground.md", "[a](playground.md#algorithm=raft&seed=1)");
}

fn links_to_what_exists(file: &File) -> Option<String> {
    let page = file.path.ends_with(".md").then(|| Page::parse(&file.text))?;
    let broken = page.links.iter().filter_map(|(line, link)| {
        Some(format!("\n  line {line}: {link}: {}", resolve_link(file, link).err()?))
    });
    let undefined = page.undefined.iter().map(|name| format!("\n  [{name}] is not defined"));
    Some(broken.chain(undefined).collect::<String>()).filter(|all| !all.is_empty())
}

/// Returns the path that a link of this file leads to. Another site is not asked.
fn resolve_link(file: &File, link: &str) -> Result<String, &'static str> {
    let (target, anchor) = link.split_once('#').unwrap_or((link, ""));
    if target.contains(':') {
        return Ok(link.to_owned());
    }
    let mut parts: Vec<&str> = file.path.split('/').collect();
    parts.truncate(parts.len() - usize::from(!target.is_empty()));
    for part in target.split('/').filter(|part| !["", "."].contains(part)) {
        match part {
            ".." => drop(parts.pop().ok_or("it leaves the repository")?),
            _ => parts.push(part),
        }
    }
    let path = parts.join("/");
    let text = if path == file.path { file.text.clone() } else { read(&path) };
    if target.starts_with('/') {
        Err("the path must be relative")
    } else if path != file.path && !exists(&path) {
        Err("there is no such file, in this spelling")
    } else if anchor.is_empty() || (path == "docs/playground.md" && anchor.contains('=')) {
        // `scripts/book` hands such a fragment to the playground.
        Ok(path)
    } else if !path.ends_with(".md") {
        Err("only a Markdown page has anchors")
    } else {
        Page::parse(&text).has_anchor(anchor).then_some(path).ok_or("the page has no such heading")
    }
}

/// Git's list has the true spelling, also where the file system ignores case.
fn exists(path: &str) -> bool {
    match paths() {
        Some(paths) => paths.iter().any(|it| it.starts_with(path) && Path::new(it).starts_with(path)),
        None => root().join(path).exists(),
    }
}

#[test]
fn pages_that_rust_sources_name_exist() {
    let rule = |file: &File| {
        // These files make up pages to try their rules.
        let is_checked = file.is_rust()
            && !["tests/it/docs.rs", "tests/it/examples.rs", "tests/it/tidy.rs"].contains(&&*file.path);
        let lines = file.text.lines().filter(|line| is_checked && line.contains("docs/"));
        let words = lines.flat_map(|line| line.split(|c: char| !c.is_alphanumeric() && !"/.-_#".contains(c)));
        let named = words.map(|word| word.trim_matches(['.', '/']));
        let top = File { path: "README.md".into(), text: String::new() };
        let mut pages = named.filter(|word| word.starts_with("docs/") && word.contains(".md"));
        pages.find_map(|page| Some(format!("{page}: {}", resolve_link(&top, page).err()?)))
    };
    check_repository(rule);
    fails(rule, "raft/src/lib.rs", "//! See `docs/nowhere.md`.");
    fails(rule, "raft/src/lib.rs", "//! See ../docs/glossary.md#nowhere.");
    passes(rule, "raft/src/lib.rs", "//! See docs/glossary.md.");
}

#[test]
fn every_page_is_within_two_clicks_of_the_contents() {
    let Some(paths) = paths() else { return };
    let chapters = linked_from("docs/SUMMARY.md");
    let linked: Vec<_> = chapters.iter().flat_map(|chapter| linked_from(chapter)).collect();
    let is_exempt = |part: &str| ["handout.md", "SUMMARY.md", "template"].contains(&part);
    // The `tests` at the top is a crate, and any other holds test data.
    let is_page = |path: &&String| path.ends_with(".md") && !path.contains("/tests/");
    let pages = paths.iter().filter(is_page).filter(|path| !path.split('/').any(is_exempt));
    let far: Vec<_> = pages.filter(|page| !chapters.contains(page) && !linked.contains(page)).collect();
    assert!(far.is_empty(), "docs/SUMMARY.md or one of its chapters must link to each of {far:#?}");
}

#[test]
fn the_contents_are_short() {
    let entries = linked_from("docs/SUMMARY.md").iter().filter(|it| !it.starts_with("docs/course/")).count();
    assert!(
        entries <= 60,
        "docs/SUMMARY.md has {entries} entries beside the course: merge some, or link to them"
    );
}

/// Returns the paths that the links of a page lead to.
fn linked_from(path: &str) -> Vec<String> {
    let file = File { path: path.into(), text: read(path) };
    let links = Page::parse(&file.text).links;
    links.iter().filter_map(|(_, link)| resolve_link(&file, link.split('#').next()?).ok()).collect()
}

#[test]
fn the_readme_is_short() {
    // The table of algorithms is generated, and is for look-up.
    let lines = read("README.md").lines().filter(|line| !line.starts_with("| `")).count();
    assert!(lines <= 150, "README.md has {lines} lines, more than 150: move details to a chapter");
}

/// Several packages here have programs. `cargo install --git` takes one only by its name.
#[test]
fn what_is_to_be_installed_is_the_package_with_the_program() {
    check_repository(installs_the_program);
    passes(installs_the_program, "README.md", "`cargo install --locked --git URL synod-cli`");
    fails(installs_the_program, "README.md", "`cargo install --locked --git URL`");
    fails(installs_the_program, "README.md", "`cargo install --locked --git URL synod-tests`");
    // A paragraph may wrap within the command.
    passes(installs_the_program, "README.md", "`cargo install --locked --git URL\nsynod-cli`");
    fails(installs_the_program, "README.md", "`cargo install --locked --git\nURL synod-tests`");
    assert!(in_one_line(&read("README.md")).contains(INSTALL), "it says how to install the program");
}

const INSTALL: &str = "cargo install --locked --git URL";

fn installs_the_program(file: &File) -> Option<String> {
    if !file.path.ends_with(".md") {
        return None;
    }

    let text = in_one_line(&file.text);
    let (_, rest) = text.split_once(INSTALL)?;
    let package = rest.split('`').next()?.split(' ').find(|word| !word.is_empty()).unwrap_or_default();
    let folder = package.strip_prefix("synod-").unwrap_or(package);
    let manifest = read(&format!("{folder}/Cargo.toml"));
    let has_it = manifest.contains("\n[[bin]]\nname = \"synod\"\n") && !package.is_empty();
    (!has_it).then(|| format!("installs {package:?}, which has no program `synod`"))
}

fn in_one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}
