//! The modules of `core/lab/core` form layers: each one names only modules that `lib.rs` declares before it, so
//! they have no cycle.
//!
//! The test follows paths that start with `crate::` or `super::`. It does not follow method calls.
use std::collections::{BTreeMap, BTreeSet};

use crate::files::{File, files};

/// Source texts by their paths below `src`.
type Sources = BTreeMap<String, String>;

#[test]
#[ignore = "slow"]
fn the_modules_of_the_lab_have_no_cycle() {
    let Some(files) = files() else { return };
    let below =
        |file: &File| Some((file.path.strip_prefix("core/lab/core/src/")?.to_owned(), file.text.clone()));
    let sources: Sources = files.iter().filter(|file| file.is_rust()).filter_map(below).collect();
    assert!(references(&sources).contains(&("registry/subject.rs", "film".to_owned())));
    let upward = upward(&sources);
    assert!(upward.is_empty(), "move what both modules need into a lower one:\n{}", upward.join("\n"));
}

#[test]
fn a_cycle_is_found_however_its_path_is_written() {
    let with = |path: &str, text: &str| {
        let lib = "mod low;\npub mod high;\npub use high as old;\npub use high::{Top, inner::run};\npub use other::*;";
        let files = [("lib.rs", lib), ("high.rs", "use crate::low::Bottom;"), (path, text)];
        upward(&files.map(|(path, text)| (path.to_owned(), text.to_owned())).into())
    };
    for (path, text) in [
        ("low.rs", "use crate::high::Top;"),
        ("low.rs", "use crate::{\n    low::{a, b},\n    high::{self, Top},\n};"),
        ("low.rs", "fn f() { crate::run::<u8>() }"),
        ("low.rs", "pub use crate::Top;"),
        ("low.rs", "use crate::old::Top;"),
        ("low.rs", "use super::high;"),
        ("low.rs", "use crate::*;"),
        ("low/part.rs", "use super::super::Top;"),
        ("low/mod.rs", "use super::Top;"),
        ("low.rs", "mod tests { use super::super::Top; }"),
    ] {
        assert_eq!(with(path, text), [format!("{path} names `high`, which lib.rs declares later")], "{text}");
    }
    for (path, text) in [
        ("low.rs", "/// See [`Top`](crate::Top).\npub(crate) use crate::{FromOther, low::high};"),
        ("low/part.rs", "use super::Top;"),
        ("low.rs", "mod tests { use super::*; }"),
    ] {
        assert_eq!(with(path, text), [""; 0], "{text}");
    }
}

/// Describes each reference to a module that is declared later. Every cycle contains one.
fn upward(sources: &Sources) -> Vec<String> {
    let lib = tokens(&sources["lib.rs"]);
    let order = modules(&lib);
    let index = |module: &str| order.iter().position(|it| *it == module).expect("lib.rs declares the module");
    let upward = references(sources).into_iter().filter(|(file, to)| index(to) > index(module_path(file)[0]));
    upward.map(|(file, to)| format!("{file} names `{to}`, which lib.rs declares later")).collect()
}

/// Returns each file with the top-level modules that it names, directly or through a re-export of `lib.rs`.
fn references(sources: &Sources) -> BTreeSet<(&str, String)> {
    let lib = tokens(&sources["lib.rs"]);
    let modules = modules(&lib);
    let mut names: Vec<_> = modules.iter().map(|module| (*module, *module)).collect();
    for at in (0..lib.len()).filter(|at| lib[*at] == "use") {
        let own = paths(&lib[at + 1..]).0.into_iter().filter(|(path, _)| modules.contains(&path[0]));
        // `explore` names a module and a re-exported function, and paths within the crate mean the module.
        names.extend(own.filter(|(_, name)| !modules.contains(name)).map(|(path, name)| (name, path[0])));
    }
    let mut found = BTreeSet::new();
    for (file, text) in sources.iter().filter(|(file, _)| *file != "lib.rs") {
        let tokens = tokens(text);
        // Each open brace notes whether it starts an inline module, which adds a level for `super`.
        let mut braces = Vec::new();
        for (at, token) in tokens.iter().enumerate() {
            match *token {
                "{" => braces.push(at >= 2 && tokens[at - 2] == "mod"),
                "}" => drop(braces.pop()),
                "crate" | "super" if at == 0 || tokens[at - 1] != ":" || tokens[at - 2] != ":" => {
                    let depth = module_path(file).len() + braces.iter().filter(|it| **it).count();
                    for (path, _) in paths(&tokens[at..]).0 {
                        let ups = path.iter().take_while(|part| **part == "super").count();
                        let in_root =
                            if ups == 0 { path.get(1) } else { path.get(ups).filter(|_| ups >= depth) };
                        let named = names
                            .iter()
                            .filter(|(name, _)| in_root.is_some_and(|it| it == name || *it == "*"));
                        found.extend(named.map(|(_, module)| (file.as_str(), (*module).to_owned())));
                    }
                }
                _ => {}
            }
        }
    }
    found
}

/// Expands the path or `use` tree at the start. Returns each path with the name that it binds, and the number
/// of tokens read.
fn paths<'a>(tokens: &[&'a str]) -> (Vec<(Vec<&'a str>, &'a str)>, usize) {
    match tokens {
        ["{", ..] => {
            let mut all = Vec::new();
            let mut at = 1;
            while tokens[at] != "}" {
                let (more, read) = paths(&tokens[at..]);
                all.extend(more);
                at += read + usize::from(tokens[at + read] == ",");
            }
            (all, at + 1)
        }
        [first, ":", ":", rest @ ..] => {
            let (mut all, read) = paths(rest);
            all.iter_mut().for_each(|(path, _)| path.insert(0, first));
            (all, read + 3)
        }
        [last, "as", name, ..] => (vec![(vec![last], name)], 3),
        [last, ..] => (vec![(vec![last], last)], 1),
        [] => (Vec::new(), 0),
    }
}

/// Splits code into words and single signs, without its comment lines.
fn tokens(text: &str) -> Vec<&str> {
    let is_sign = |c: char| !c.is_alphanumeric() && c != '_';
    let code = text.lines().filter(|line| !line.trim_start().starts_with("//"));
    let pieces = code.flat_map(|line| line.split_inclusive(is_sign));
    let split =
        pieces.flat_map(|piece| <[&str; 2]>::from(piece.split_at(piece.trim_end_matches(is_sign).len())));
    split.filter(|token| !token.trim().is_empty()).collect()
}

fn modules<'a>(lib: &[&'a str]) -> Vec<&'a str> {
    lib.windows(2).filter(|pair| pair[0] == "mod").map(|pair| pair[1]).collect()
}

fn module_path(file: &str) -> Vec<&str> {
    file.trim_end_matches(".rs").trim_end_matches("/mod").split('/').collect()
}
