//! Checks that the documentation of `synod` is small, and that every type in its signatures has a path in
//! that crate.
//!
//! It reads rustdoc's HTML, because only that has the items that `synod` re-exports from other crates.
use std::{collections::BTreeSet, fs, path::Path};

use anyhow::{Context, Result, ensure};

use crate::command::{root, target};

const MAX_ITEMS: usize = 158;
const PATHS: &str = "synod/tests/it/paths.rs";

/// Reads the output of `cargo doc`.
pub(crate) fn check() -> Result<()> {
    let read =
        |path: &Path| fs::read_to_string(path).with_context(|| format!("cannot read {}", path.display()));
    let docs = target()?.join("doc/synod");
    let index = read(&docs.join("all.html"))?;
    let imports = read(&root().join(PATHS))?;
    let pages = Vec::from_iter(between(&index, "<li><a href=\"", "\"").filter(|it| it.ends_with(".html")));
    ensure!(
        (50..=MAX_ITEMS).contains(&pages.len()),
        "`synod` documents {} items, and should have 50 to {MAX_ITEMS}",
        pages.len()
    );
    let mut types = BTreeSet::new();
    for page in &pages {
        let own_name = page.split('.').nth(1).unwrap_or_default();
        types.extend(types_without_a_page(&read(&docs.join(page))?).into_iter().filter(|it| it != own_name));
    }
    ensure!(!types.is_empty(), "no signature was found; has rustdoc's HTML changed?");
    let imported =
        BTreeSet::from_iter(imports.lines().filter(|line| !line.starts_with("//")).flat_map(words));
    let missing = Vec::from_iter(types.iter().filter(|name| !imported.contains(name.as_str())));
    ensure!(missing.is_empty(), "document {missing:?} in `synod`, or import them from `synod` in {PATHS}");
    eprintln!("`synod` documents {} items, whose signatures name {} other types", pages.len(), types.len());
    Ok(())
}

/// Returns the types in a page's signatures that link neither to a page of `synod` nor to another project.
fn types_without_a_page(page: &str) -> Vec<String> {
    // The later sections list implementations, whose types a caller need not name.
    let ends = [
        "trait-implementations",
        "synthetic-implementations",
        "foreign-impls",
        "implementors",
        "aliased-type",
    ];
    let own = ends.iter().fold(page, |text, id| text.split(&format!("id=\"{id}\"")).next().unwrap_or(text));
    // An enum's variants have headers of their own.
    let declaration = between(own, "item-decl\">", "</pre>").filter(|it| !it.contains("pub enum "));
    let mut types = Vec::new();
    for signature in declaration.chain(between(own, "\"code-header\">", "</h")) {
        let mut text = String::new();
        // The text before the first tag may start with the name of a variant, after its attribute.
        let signature = signature.trim_start_matches("<div class=\"code-attribute\">#[non_exhaustive]</div>");
        for part in format!(">{}", signature.trim_start_matches(char::is_alphanumeric)).split('<') {
            let (tag, content) = part.split_once('>').unwrap_or_default();
            let has_page = tag.starts_with("a ") && !tag.contains("../synod_");
            if !has_page && !content.starts_with("Show ") {
                text += &format!(" {content}");
            }
        }
        let text: String = text.lines().filter(|line| !line.trim_start().starts_with("//")).collect();
        let is_type = |word: &&str| {
            let is_camel_case = word.starts_with(char::is_uppercase) && word.contains(char::is_lowercase);
            // `@` stands for the word. These patterns match associated types, which need no path.
            let is_associated =
                ["@ =", "@: ", "::@", ":: @"].iter().any(|it| text.contains(&it.replace('@', word)));
            // `Strategy` is proptest's, whose documentation rustdoc cannot link to.
            is_camel_case && !is_associated && !["Self", "None", "IntoIterator", "Strategy"].contains(word)
        };
        types.extend(words(&text).filter(is_type).map(str::to_owned));
    }
    types
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric())
}

fn between<'a>(text: &'a str, start: &'a str, end: &'a str) -> impl Iterator<Item = &'a str> {
    text.split(start).skip(1).filter_map(move |rest| Some(rest.split_once(end)?.0))
}
