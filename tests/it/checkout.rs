//! A clone with the defaults of Git for Windows has the same files as any other.
//!
//! By default, that Git writes CRLF, and turns a symbolic link into a text file that holds the link's target.
use std::{collections::BTreeSet, fs};

use crate::files::{File, check_repository, fails, paths, root};

/// Each original, with the copy that a package needs in its own folder.
const COPIES: [(&str, &str); 3] = [
    ("scenarios/lost-leaders.toml", "atomic-commit/lab/src/atomic_commit/lost-leaders.toml"),
    ("scenarios/paxos-duel.toml", "paxos/lab/src/paxos/duel.toml"),
    ("cli/verbs/template/spec/", "synod/spec/"),
];

#[test]
fn text_has_lf_on_every_system() {
    let attributes = fs::read_to_string(root().join(".gitattributes")).expect("the repository has one");
    assert!(attributes.lines().any(|line| line == "* text=auto eol=lf"));
    check_repository(has_no_crlf);
    fails(has_no_crlf, "a.rs", "//! A.\r\n");
}

fn has_no_crlf(file: &File) -> Option<String> {
    file.text.contains("\r\n").then(|| "has CRLF; save it with LF, or clone the repository again".into())
}

/// Only `cargo package` reads the licences of a crate.
#[test]
fn only_licences_are_symbolic_links() {
    let Some(paths) = paths() else { return };
    let mut links = paths.to_vec();
    links.retain(|path| root().join(path).is_symlink() && !path.contains("/LICENSE-"));
    assert!(links.is_empty(), "replace these links by copies, and add them to `COPIES`: {links:?}");
}

#[test]
fn copies_equal_their_originals() {
    let Some(paths) = paths() else { return };
    let contents = |prefix: &str| -> BTreeSet<_> {
        let below = paths.iter().filter_map(|path| Some((path, path.strip_prefix(prefix)?)));
        below.map(|(path, rest)| (rest, fs::read(root().join(path)).expect("a listed file"))).collect()
    };
    for (original, copy) in COPIES {
        assert!(!contents(original).is_empty(), "there is no {original}");
        assert!(contents(original) == contents(copy), "{copy} is out of date; copy {original} there");
    }
}

#[test]
fn windows_and_macos_can_store_every_path() {
    let mut seen = BTreeSet::new();
    for path in paths().unwrap_or_default() {
        assert!(is_valid_on_windows(path), "Windows cannot store {path}");
        assert!(seen.insert(path.to_lowercase()), "another path differs from {path} only in case");
    }
    for path in ["src/aux.rs", "Con/a.rs", "com1", "a:b.md", "notes./a.md"] {
        assert!(!is_valid_on_windows(path), "{path}");
    }
}

fn is_valid_on_windows(path: &str) -> bool {
    path.to_lowercase().split('/').all(|name| {
        let stem = name.split('.').next().unwrap_or(name);
        let port = stem.strip_suffix(|letter: char| letter.is_ascii_digit());
        let is_device = matches!(stem, "con" | "prn" | "aux" | "nul") || matches!(port, Some("com" | "lpt"));
        !is_device && !name.ends_with(['.', ' ']) && !name.contains(|letter| r#"<>:"\|?*"#.contains(letter))
    })
}
