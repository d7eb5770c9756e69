//! Runs the checks on a workspace that compiles in an instant. A closure compares the JSON, so no
//! cargo-semver-checks is needed.
use std::{
    fs,
    path::{Path, PathBuf},
};

use super::{baseline, check, command, export, git, manifests::Workspace, output, paths, read, remove};

const WORKSPACE: [(&str, &str); 8] = [
    ("Cargo.toml", "[workspace]\nmembers = ['base', 'front', 'helper']\nresolver = '3'\n"),
    (
        "base/Cargo.toml",
        "[package]\nname = 'base'\nversion = '0.1.0'\nedition = '2024'\n\
         [features]\ndefault = ['small']\nsmall = []\nlarge = []\n",
    ),
    (
        "base/src/lib.rs",
        "pub fn size() -> u8 { 1 }\n#[doc(hidden)] pub fn shared() {}\n\
         #[cfg(feature = \"large\")] pub mod large { pub struct Scope; }\n\
         pub mod parts { pub struct Old; impl Old { pub fn join(&self, _: Old) {} } }\n",
    ),
    (
        "front/Cargo.toml",
        "[package]\nname = 'front'\nversion = '0.1.0'\nedition = '2024'\n\
         [dependencies]\nbase.path = '../base'\n[dev-dependencies]\nhelper.path = '../helper'\n",
    ),
    (
        "front/src/lib.rs",
        "#[doc(hidden)] pub use base::*;\npub use base::size as length;\npub mod parts { pub struct Own; }\n",
    ),
    ("front/tests/it.rs", "#[test] fn sizes() { helper::take(front::size()) }\n"),
    ("helper/Cargo.toml", "[package]\nname = 'helper'\nedition = '2024'\npublish = false\n"),
    ("helper/src/lib.rs", "pub fn take(_: u8) {}\n"),
];

/// Commits the workspace to a new repository, whose `HEAD` then stands for the release.
fn release(test: &str) -> PathBuf {
    let root = command::target().unwrap().join("api-tests").join(test);
    remove(&root).unwrap();
    for (file, text) in WORKSPACE {
        fs::create_dir_all(root.join(file).parent().unwrap()).unwrap();
        fs::write(root.join(file), text).unwrap();
    }
    let commit = "-c user.name=A -c user.email=a@example.org commit --no-gpg-sign --no-verify --message=A";
    for line in ["init", "add --all", commit] {
        output(&mut git(&root, line)).unwrap();
    }
    root
}

fn edit(root: &Path, file: &str, replace: &str, by: &str) {
    let text = read(&root.join(file)).unwrap();
    assert!(text.contains(replace), "{file} has no `{replace}`");
    fs::write(root.join(file), text.replace(replace, by)).unwrap();
}

/// Checks the edited files against `HEAD`. The stand-in for cargo-semver-checks reports a break only if
/// `Scope` has disappeared.
fn verdict(root: &Path) -> Result<String, String> {
    let has_scope = |json: &Path| read(json).map(|json| json.contains("\"name\":\"Scope\""));
    let compare = |old: &Path, new: &Path| Ok(!has_scope(old)? || has_scope(new)?);
    check(root, "HEAD", &root.join("target"), compare).map_err(|error| format!("{error:#}"))
}

#[test]
#[ignore = "slow"]
fn breaks_in_the_code_fail_and_other_changes_pass() {
    let root = release("code");
    edit(&root, "base/Cargo.toml", "0.1.0", "0.2.0");
    edit(&root, "base/src/lib.rs", "#[doc(hidden)] pub fn shared() {}", "pub fn new() {}");
    edit(&root, "helper/src/lib.rs", "take", "renamed");
    let passed = "no break since HEAD: 2 crates compared (0 more are new), \
                  1 test programs, 0 examples and 11 public paths type-checked";
    assert_eq!(verdict(&root).as_deref(), Ok(passed));

    for (file, replace, by, expected) in [
        ("base/src/lib.rs", "-> u8", "-> u16", "do not compile"),
        ("base/src/lib.rs", "-> u8", "-> i8", "`base::size` is gone, or has other types"),
        ("front/src/lib.rs", "as length", "as len", "do not compile"),
        ("base/src/lib.rs", "Scope", "Range", "base: cargo-semver-checks found"),
    ] {
        edit(&root, file, replace, by);
        let error = verdict(&root).unwrap_err();
        assert!(error.contains(expected), "{by}: {error}");
        edit(&root, file, by, replace);
    }
}

#[test]
#[ignore = "slow"]
fn a_renamed_or_moved_item_is_compared_through_its_released_path() {
    let root = release("renames");
    let file = "base/src/lib.rs";
    let moved =
        "mod moved { pub struct New; impl New { pub fn join(&self, _: New) {} } } pub use moved::New as Old;";
    edit(&root, file, "pub struct Old; impl Old { pub fn join(&self, _: Old) {} }", moved);
    edit(&root, file, "pub fn size()", "pub fn wide() -> u16 { 1 } pub use count as size; pub fn count()");
    verdict(&root).unwrap();

    for (replace, by, expected) in [
        ("_: New", "_: &New", "`base::parts::Old::join` is gone"),
        ("&self", "_this: &Self", "`base::parts::Old::join` is gone"),
        ("count as size", "wide as size", "`base::size` is gone"),
        ("use moved::New as Old", "type Old = moved::New", "from struct to type_alias"),
    ] {
        edit(&root, file, replace, by);
        let error = verdict(&root).unwrap_err();
        assert!(error.contains(expected), "{by}: {error}");
        edit(&root, file, by, replace);
    }
}

#[test]
#[ignore = "slow"]
fn paths_follow_re_exports_and_a_missing_json_fails() {
    let root = release("paths");
    let folder = root.join("target");
    let released = Workspace::read(&export(&root, "HEAD", &folder).unwrap()).unwrap();
    let baseline = baseline(&released, "HEAD", &folder).unwrap();
    let paths = "base::large base::large::Scope base::parts base::parts::Old base::size \
                 front::large front::large::Scope front::length front::parts front::parts::Own front::size";
    let imports = paths.split(' ').map(|path| format!("use {path} as _;\n")).collect::<String>();
    assert_eq!(paths::imports(&released.json_files(&baseline).unwrap()).unwrap(), imports);

    fs::remove_file(baseline.join("front.json")).unwrap();
    assert!(verdict(&root).unwrap_err().starts_with("front was not compared"));
}

#[test]
#[ignore = "slow"]
fn a_lost_crate_folder_or_feature_fails() {
    let root = release("manifests");
    edit(&root, "base/Cargo.toml", "['small']\nsmall = []\nlarge = []", "[]\nsmall = []");
    fs::rename(root.join("base"), root.join("moved")).unwrap();
    edit(&root, "Cargo.toml", "'base', 'front'", "'moved'");
    let expected = "programs written for HEAD may break:
  base: it has left the folder `base`, which users name as its `path`
  base: the feature `default` no longer turns on `small`
  base: the feature `large` is gone; keep it, even if it turns on nothing
  front: it is no longer a published library of the workspace
The other checks need every crate, and did not run.";
    assert_eq!(verdict(&root).unwrap_err(), expected);
}

#[test]
#[ignore = "slow"]
fn a_clone_without_the_release_fails_with_the_remedy() {
    let root = release("shallow");
    let error = check(&root, "2cd2620", &root.join("target"), |_, _| Ok(true)).unwrap_err();
    assert!(error.to_string().ends_with("run `git fetch --unshallow`"), "{error}");
}
