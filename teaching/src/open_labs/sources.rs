//! The files of a node, in memory.
//!
//! A lab's folder has `lab.toml`, `handout.md`, and solutions in `python/`, `go/` and `rust/` that replace
//! files of `empty/`. Mistakes edit the Python solution, and `check` fails if a solution gets a note.
//! `teaching/open/judge` has a function for each part, which must ask for progress itself.
use std::{collections::BTreeMap, fs, path::Path};

use super::{Language, MARK};
use crate::{
    Error, Result,
    grade::Problem,
    hand_in::{HandIn, Wanted, listed, sanitize},
};

const MAX_FILES: usize = 2000;
const MAX_BYTES: usize = 16 << 20;

/// A node may need any of its files.
pub(crate) const SOURCES: Wanted = Wanted { has_path: |_| true, max_bytes: MAX_BYTES };

/// A submission to an open lab.
pub(crate) struct NodeSubmission {
    pub(crate) name: String,
    pub(crate) node: std::result::Result<(Language, Sources), Problem>,
}

impl NodeSubmission {
    pub(crate) fn read(path: &Path, lab: &str) -> NodeSubmission {
        NodeSubmission::found(path.display().to_string(), &HandIn::read(path, SOURCES), lab)
    }

    pub(crate) fn found(name: String, hand_in: &HandIn, lab: &str) -> NodeSubmission {
        let node = main_file(hand_in, lab).map_err(Problem::Unclear).and_then(|(language, folder)| {
            Ok((language, Sources::below(folder, hand_in).map_err(Problem::Refused)?))
        });
        NodeSubmission { name, node }
    }

    /// Returns the text of the source files, without the libraries that a project comes with.
    pub(crate) fn code(&self) -> Option<String> {
        let (_, Sources(files)) = self.node.as_ref().ok()?;
        let own = files.iter().filter(|(path, _)| is_code(path) && !path.contains("synod"));
        Some(own.map(|(_, bytes)| String::from_utf8_lossy(bytes)).collect())
    }
}

fn is_code(path: &str) -> bool {
    matches!(path.rsplit('.').next(), Some("py" | "go" | "rs"))
}

/// Returns the language and the folder of the topmost node. A repository may have the projects of several
/// labs, so only those that name this lab count, if any does.
fn main_file<'a>(hand_in: &'a HandIn, lab: &str) -> std::result::Result<(Language, &'a str), String> {
    hand_in.excess().map_or(Ok(()), Err)?;
    let mut found = Vec::new();
    for language in Language::ALL {
        for path in hand_in.files.keys() {
            let folder =
                path.strip_suffix(language.main_file()).filter(|it| it.is_empty() || it.ends_with('/'));
            // The library for Python has a `node.py` of its own, and a lab in Rust has programs in `given/`.
            let folder =
                folder.filter(|it| !it.split('/').any(|name| ["synod_node", "given"].contains(&name)));
            found.extend(folder.map(|folder| (language, folder)));
        }
    }

    let names_lab = |(_, folder): &(Language, &str)| {
        hand_in.files.get(&format!("{folder}{MARK}")).is_some_and(|mark| mark.trim_ascii() == lab.as_bytes())
    };
    if found.iter().any(names_lab) {
        found.retain(names_lab);
    }
    let depth = |folder: &str| folder.matches('/').count();
    let min = found.iter().map(|(_, folder)| depth(folder)).min();
    found.retain(|(_, folder)| Some(depth(folder)) == min);

    match found[..] {
        [only] => Ok(only),
        [] if hand_in.unread.is_empty() => Err("there is no node.py, main.go or src/main.rs".into()),
        [] => Err(listed(&hand_in.unread)),
        _ => Err("it has more than one node.py, main.go or src/main.rs: keep one".into()),
    }
}

/// Contents by their paths, which have forward slashes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sources(pub(super) BTreeMap<String, Vec<u8>>);

impl Sources {
    /// Reads a folder of the checkout, without its hidden files and build output.
    pub(super) fn read(folder: &Path) -> std::result::Result<Sources, String> {
        let read = HandIn::read(folder, SOURCES);
        if read.unread.is_empty() { Ok(Sources(read.files)) } else { Err(listed(&read.unread)) }
    }

    /// Returns the files of a folder of a hand-in.
    fn below(folder: &str, hand_in: &HandIn) -> std::result::Result<Sources, String> {
        let mut sources = BTreeMap::new();
        let mut total = 0;
        for (path, bytes) in &hand_in.files {
            let Some(below) = path.strip_prefix(folder) else { continue };
            total += bytes.len();
            if sources.len() == MAX_FILES || total > MAX_BYTES {
                let mib = MAX_BYTES >> 20;
                return Err(format!(
                    "it has more than {MAX_FILES} files or {mib} MiB: hand in the sources alone"
                ));
            }
            // These paths are written to the disk, where a colon names a drive of Windows.
            if below.contains([':', '\0']) {
                continue;
            }

            // Compilers want UTF-8, and editors also save in UTF-16.
            let mut bytes = bytes.clone();
            if is_code(path) {
                let text = synod_cli_encoding::decode(bytes);
                bytes = text.map_err(|error| format!("{}: {error}", sanitize(path)))?.into_bytes();
            }
            sources.insert(below.into(), bytes);
        }
        Ok(Sources(sources))
    }

    pub(super) fn write(&self, folder: &Path) -> Result {
        for (path, bytes) in &self.0 {
            let path = folder.join(path);
            let written =
                fs::create_dir_all(path.parent().unwrap_or(folder)).and_then(|()| fs::write(&path, bytes));
            written.map_err(Error::at(&path))?;
        }
        Ok(())
    }

    /// Replaces a text that occurs once in all files together.
    pub(super) fn edit(&mut self, replace: &str, by: &str) -> std::result::Result<(), String> {
        let mut count = 0;
        for bytes in self.0.values_mut() {
            let text = String::from_utf8_lossy(bytes).replace("\r\n", "\n");
            count += text.matches(replace).count();
            *bytes = text.replace(replace, by).into();
        }
        if count == 1 { Ok(()) } else { Err(format!("its `replace` occurs {count} times in the solution")) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node_in(folder: &Path) -> std::result::Result<(Language, Sources), String> {
        NodeSubmission::read(folder, "open-raft").node.map_err(|problem| problem.why().to_owned())
    }

    fn found(paths: &[&str]) -> std::result::Result<(Language, Vec<String>), String> {
        let folder = tempfile::tempdir().unwrap();
        Sources(paths.iter().map(|path| (path.to_string(), Vec::new())).collect())
            .write(folder.path())
            .unwrap();
        node_in(folder.path()).map(|(language, it)| (language, it.0.into_keys().collect()))
    }

    #[test]
    fn source_files_become_utf_8_and_other_files_stay() {
        let folder = tempfile::tempdir().unwrap();
        let files =
            [("node.py", &b"\xff\xfe#\0\xf6\0"[..]), ("raft.py", b"#\xc3\xb6"), ("table.bin", b"#\xf6")];
        Sources(files.map(|(path, bytes)| (path.into(), bytes.into())).into()).write(folder.path()).unwrap();
        let read: Vec<_> = node_in(folder.path()).unwrap().1.0.into_values().collect();
        assert_eq!(read, ["#ö".as_bytes(), "#ö".as_bytes(), b"#\xf6"]);

        fs::write(folder.path().join("raft.py"), b"#\xf6").unwrap();
        let error = node_in(folder.path()).err().unwrap();
        assert_eq!(error, "raft.py: line 1: invalid UTF-8; save the file as UTF-8");
    }

    #[test]
    fn the_topmost_node_is_taken_without_what_lies_around_it() {
        let nested =
            ["notes.pdf", "a/main.go", "a/raft/log.go", "a/old/node.py", "a/target/big", "a/.git/HEAD"];
        let files = ["main.go", "old/node.py", "raft/log.go"].map(String::from).to_vec();
        assert_eq!(found(&nested), Ok((Language::Go, files)));
        insta::assert_snapshot!(found(&["synod_node/node.py", "mynode.py"]).unwrap_err(), @"there is no node.py, main.go or src/main.rs");
        insta::assert_snapshot!(found(&["node.py", "src/main.rs"]).unwrap_err(), @"it has more than one node.py, main.go or src/main.rs: keep one");
    }
}
