//! The files of a node, in memory.
use std::{collections::BTreeMap, fs, path::Path};

use super::Language;
use crate::{Error, Result};

const MAX_FILES: usize = 2000;
const MAX_BYTES: u64 = 16 << 20;

/// Contents by their paths, which have forward slashes.
#[derive(Debug, Default)]
pub(crate) struct Sources(pub(super) BTreeMap<String, Vec<u8>>);

impl Sources {
    /// Reads a folder without its links, hidden files and build output.
    pub(super) fn read(root: &Path) -> std::result::Result<Sources, String> {
        let mut files = BTreeMap::new();
        let mut open = vec![String::new()];
        let mut entries = 0;
        let mut bytes = 0;
        while let Some(folder) = open.pop() {
            let unreadable =
                |error: std::io::Error| format!("a file in ./{folder} cannot be read: {}", error.kind());
            for entry in fs::read_dir(root.join(&folder)).map_err(unreadable)?.flatten() {
                let name = entry.file_name().to_string_lossy().into_owned();
                let about = entry.metadata().map_err(unreadable)?;
                let ignored = ["target", "venv", "synod-failures", "synod-out", "__pycache__", "__MACOSX"];
                if name.starts_with('.') || ignored.contains(&&*name) {
                    continue;
                }
                entries += 1;
                bytes += about.len();
                if entries > MAX_FILES || bytes > MAX_BYTES {
                    return Err(format!(
                        "it has more than {MAX_FILES} files or {} MiB: hand in the sources alone",
                        MAX_BYTES >> 20
                    ));
                } else if about.is_dir() {
                    open.push(format!("{folder}{name}/"));
                } else if about.is_file() {
                    files.insert(format!("{folder}{name}"), fs::read(entry.path()).map_err(unreadable)?);
                }
            }
        }
        Ok(Sources(files))
    }

    /// Finds the node in a folder, where a learning platform may have nested it.
    pub(super) fn of_submission(folder: &Path) -> std::result::Result<(Language, Sources), String> {
        if !folder.is_dir() {
            return Err(
                "it is not a folder: an open lab takes each submission unpacked, in a folder of its own"
                    .into(),
            );
        }
        let Sources(files) = Sources::read(folder)?;
        let mut found = Vec::new();
        for (language, path) in
            Language::ALL.into_iter().flat_map(|it| files.keys().map(move |path| (it, path)))
        {
            let above =
                path.strip_suffix(language.main_file()).filter(|it| it.is_empty() || it.ends_with('/'));
            // The library for Python has a `node.py` of its own.
            found.extend(above.filter(|it| !it.ends_with("synod_node/")).map(|above| (language, above)));
        }
        let depth = |above: &str| above.matches('/').count();
        let min = found.iter().map(|(_, above)| depth(above)).min();
        found.retain(|(_, above)| Some(depth(above)) == min);
        match found[..] {
            [] => Err("there is no node.py, main.go or src/main.rs".into()),
            [(language, above)] => {
                let mut sources = BTreeMap::new();
                for (path, bytes) in &files {
                    let Some(below) = path.strip_prefix(above) else { continue };
                    let mut bytes = bytes.clone();
                    // Compilers want UTF-8, and editors also save in UTF-16.
                    if matches!(path.rsplit('.').next(), Some("py" | "go" | "rs")) {
                        let text = synod_cli_encoding::decode(bytes);
                        bytes = text.map_err(|error| format!("{path}: {error}"))?.into_bytes();
                    }
                    sources.insert(below.into(), bytes);
                }
                Ok((language, Sources(sources)))
            }
            _ => Err("it has more than one node.py, main.go or src/main.rs: keep one".into()),
        }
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

    fn found(paths: &[&str]) -> std::result::Result<(Language, Vec<String>), String> {
        let folder = tempfile::tempdir().unwrap();
        Sources(paths.iter().map(|path| (path.to_string(), Vec::new())).collect())
            .write(folder.path())
            .unwrap();
        Sources::of_submission(folder.path()).map(|(language, it)| (language, it.0.into_keys().collect()))
    }

    #[test]
    fn source_files_become_utf_8_and_other_files_stay() {
        let folder = tempfile::tempdir().unwrap();
        let files =
            [("node.py", &b"\xff\xfe#\0\xf6\0"[..]), ("raft.py", b"#\xc3\xb6"), ("table.bin", b"#\xf6")];
        Sources(files.map(|(path, bytes)| (path.into(), bytes.into())).into()).write(folder.path()).unwrap();
        let read: Vec<_> = Sources::of_submission(folder.path()).unwrap().1.0.into_values().collect();
        assert_eq!(read, ["#ö".as_bytes(), "#ö".as_bytes(), b"#\xf6"]);

        fs::write(folder.path().join("raft.py"), b"#\xf6").unwrap();
        let error = Sources::of_submission(folder.path()).err().unwrap();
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
