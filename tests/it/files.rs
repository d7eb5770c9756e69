//! The files of the repository, and the functions that try a rule on them.
//!
//! Only Git can tell these files from a user's own. Without Git or its index, the rules have nothing to
//! judge, and say so.
use std::{
    fs,
    io::{self, Write},
    path::Path,
    sync::LazyLock,
};

use synod_tests_child::{Program, tracked_paths};

#[derive(Clone)]
pub(crate) struct File {
    /// From the root of the repository, with forward slashes.
    pub(crate) path: String,
    pub(crate) text: String,
}

impl File {
    pub(crate) fn is_rust(&self) -> bool {
        self.path.ends_with(".rs")
    }
}

/// A rule says what is wrong with a file.
type Rule = fn(&File) -> Option<String>;

/// Asserts that every text file of the repository passes the rule.
pub(crate) fn check_repository(rule: Rule) {
    let Some(files) = files() else { return };
    let complaints =
        files.iter().filter_map(|file| Some(format!("{}: {}", file.path, rule(file)?))).collect::<Vec<_>>();
    assert!(complaints.is_empty(), "\n{}", complaints.join("\n"));
}

/// Asserts that the rule rejects a made-up file.
pub(crate) fn fails(rule: Rule, path: &str, text: &str) {
    let file = File { path: path.into(), text: text.into() };
    assert!(rule(&file).is_some(), "the rule let this pass as {path}:\n{text}");
}

pub(crate) fn passes(rule: Rule, path: &str, text: &str) {
    let file = File { path: path.into(), text: text.into() };
    assert_eq!(rule(&file), None, "the rule finds fault with this as {path}:\n{text}");
}

/// Returns the paths of the files that Git tracks. A new file is among them after `git add`.
pub(crate) fn paths() -> Option<&'static [String]> {
    static PATHS: LazyLock<Option<Vec<String>>> = LazyLock::new(|| {
        // An archive may lie in a repository of the user's that tracks none of it.
        let paths = tracked_paths(root()).filter(|paths| paths.iter().any(|it| it == "tests/it/tidy.rs"));
        if paths.is_none() {
            // The test harness would hide what `eprintln!` prints.
            let _ = writeln!(
                io::stderr(),
                "note: the repository's rules on files are not checked, because they need Git and a clone"
            );
        }
        paths
    });
    PATHS.as_deref()
}

/// Returns the text files among [`paths`].
pub(crate) fn files() -> Option<&'static [File]> {
    static FILES: LazyLock<Option<Vec<File>>> = LazyLock::new(|| {
        let mut files = Vec::new();
        for path in paths()? {
            if let Ok(text) = fs::read_to_string(root().join(path)) {
                files.push(File { path: path.clone(), text });
            }
        }
        Some(files)
    });
    FILES.as_deref()
}

/// Returns the text of a file of the repository, which is empty if there is none.
pub(crate) fn read(path: &str) -> String {
    fs::read_to_string(root().join(path)).unwrap_or_default()
}

pub(crate) fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the crate lies in the repository")
}

#[test]
#[ignore = "slow"]
fn only_tracked_files_are_judged() {
    let clone = Path::new(env!("CARGO_TARGET_TMPDIR")).join("tracked");
    let _ = fs::remove_dir_all(&clone);
    fs::create_dir_all(&clone).expect("a folder can be made");
    for name in ["ours.md", "mine.md"] {
        fs::write(clone.join(name), "").expect("a file can be written");
    }
    assert_eq!(tracked_paths(&clone), None);

    for arguments in [["init", "."], ["add", "ours.md"]] {
        assert!(Program::new("git").args(arguments).current_dir(&clone).output().status.success());
    }
    assert_eq!(tracked_paths(&clone), Some(vec!["ours.md".to_owned()]));
    assert_eq!(paths().is_some(), root().join(".git").exists(), "the rules must not skip a clone");
}

/// CI's `cargo test` has no Git, so a module that the step `rules` does not name would never judge a file
/// there.
#[test]
#[ignore = "slow"]
fn the_step_rules_names_each_module_that_needs_git() {
    check_repository(|file| {
        let module = file.path.strip_prefix("tests/it/")?.strip_suffix(".rs").filter(|it| *it != "files")?;
        let needs_git =
            [" files()", " paths()", " check_repository("].iter().any(|call| file.text.contains(call));
        let steps = fs::read_to_string(root().join("xtask/src/ci.rs")).expect("CI has its steps there");
        (needs_git && !steps.contains(&format!("{module}::")))
            .then(|| "add it to `rules` in xtask/src/ci.rs".into())
    });
}
