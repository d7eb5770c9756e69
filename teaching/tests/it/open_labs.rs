//! The open labs, as far as no compiler or interpreter is needed. `cargo lab check` grades them.
use std::fs;

use crate::{folder, lab};

#[test]
fn each_language_gets_an_empty_node_with_its_library_and_no_solution() {
    let here = folder("open");
    for (language, files) in [
        ("python", ["node.py", "synod_node/runtime.py"]),
        ("go", ["go.mod", "synod/node.go"]),
        ("rust", ["Cargo.toml", "src/synod.rs"]),
    ] {
        let (code, _, error) = lab(&here, &format!("start open-raft {language} --language {language}"));
        let project = here.join(language);
        assert_eq!(code, Some(0), "{error}");
        assert!(files.iter().all(|file| project.join(file).is_file()), "{language}");
        assert!(!project.join("raft.py").exists());
        let readme = fs::read_to_string(project.join("README.md")).unwrap();
        assert!(readme.contains("| `partitions` | 20 | the store is linearizable"), "{readme}");
        assert!(lab(&here, &format!("hint {language}")).1.starts_with("serves holds if"));
    }
}

#[test]
fn only_open_labs_take_another_language() {
    let here = folder("open-refused");
    for (line, why) in
        [("start ping --language go", "ping is written in Rust"), ("mutate open-raft", "has no mutants")]
    {
        let (code, _, error) = lab(&here, line);
        assert!(code == Some(2) && error.contains(why), "{line}: {error}");
    }
}
