//! The repository's rules for its manifests and source files, as tests.
//!
//! A rule looks at one file at a time and says what is wrong with it. Each is tried on a bad file too:
//! a rule that cannot complain would hold for any repository.
use std::{
    fs,
    path::{Path, PathBuf},
};

use crate::{
    architecture::{is_pure, outermost_crate, without_group},
    files::{File, check_repository, fails, files, passes, root},
};

/// Blank lines and comments do not count, so that the limit never argues against them.
const MAX_LINES_OF_CODE: usize = 500;

#[test]
fn every_crate_is_the_package_of_its_folder() {
    check_repository(is_the_package_of_its_folder);
    fails(is_the_package_of_its_folder, "raft/Cargo.toml", "[package]\nname = \"raft\"\n");
    fails(is_the_package_of_its_folder, "paxos/Cargo.toml", "[package]\nname = \"synod-raft\"\n");
    fails(is_the_package_of_its_folder, "raft/lab/Cargo.toml", "[package]\nname = \"synod-lab-raft\"\n");
    passes(is_the_package_of_its_folder, "synod/Cargo.toml", "[package]\nname = \"synod\"\n");
}

fn is_the_package_of_its_folder(file: &File) -> Option<String> {
    let folder = folder_of_manifest(file)?;
    // The crate that users name has the short name.
    let package = if folder == "synod" {
        folder.to_owned()
    } else {
        format!("synod-{}", without_group(folder).replace('/', "-"))
    };
    let line = format!("name = \"{package}\"");
    let named = file.text.lines().any(|candidate| candidate == line);
    (!named).then(|| format!("the package of this folder is {package}"))
}

/// With a second default, plain `cargo run` refuses to choose a program.
#[test]
fn only_the_program_is_run_by_default() {
    let rule = |file: &File| {
        let is_other = file.path.ends_with("Cargo.toml") && file.path != "cli/Cargo.toml";
        (is_other && file.text.contains("\ndefault-run")).then(|| "has `default-run`".into())
    };
    check_repository(rule);
    fails(rule, "xtask/Cargo.toml", "[package]\ndefault-run = \"synod-xtask\"\n");
}

#[test]
fn every_crate_takes_the_lints_of_the_workspace() {
    check_repository(takes_the_lints_of_the_workspace);
    fails(takes_the_lints_of_the_workspace, "raft/Cargo.toml", "[package]\nname = \"synod-raft\"\n");
}

fn takes_the_lints_of_the_workspace(file: &File) -> Option<String> {
    folder_of_manifest(file)?;
    let inherits = file.text.contains("\n[lints]\nworkspace = true\n");
    (!inherits).then(|| "has no `[lints] workspace = true`".into())
}

/// `test = false` saves compiling a library a second time. Cargo would silently skip a unit test in such a
/// crate.
#[test]
fn a_crate_that_is_not_built_for_unit_tests_has_none() {
    check_repository(has_no_skipped_unit_test);
    fails(has_no_skipped_unit_test, "subjects/gossip/src/swim.rs", "//! A.\n    #[test]\n    fn a() {}\n");
    passes(has_no_skipped_unit_test, "core/simulator/src/queue.rs", "//! A.\n    #[test]\n    fn a() {}\n");
}

fn has_no_skipped_unit_test(file: &File) -> Option<String> {
    let (folder, _) = file.path.split_once("/src/")?;
    file.text.lines().find(|line| line.trim() == "#[test]")?;
    let test_package = fs::read_to_string(root().join(folder).join("tests/Cargo.toml")).unwrap_or_default();
    if test_package.contains(r#"path = "../src/lib.rs""#) {
        return None;
    }

    let manifest: toml::Table =
        fs::read_to_string(root().join(folder).join("Cargo.toml")).ok()?.parse().ok()?;
    let is_skipped = manifest.get("lib")?.get("test")?.as_bool() == Some(false);
    is_skipped
        .then(|| format!("has a unit test that never runs: remove `test = false` from {folder}/Cargo.toml"))
}

/// `cargo x slow` finds its test programs by name. The README's failing test is the only other one that
/// `cargo test` leaves out.
#[test]
fn every_test_program_is_in_a_tier() {
    check_repository(has_no_skipped_test_program);
    fails(has_no_skipped_test_program, "raft/Cargo.toml", "[[test]]\nname = 'long'\ntest = false\n");
    passes(has_no_skipped_test_program, "raft/Cargo.toml", "[[test]]\nname = 'slow'\ntest = false\n");
}

fn has_no_skipped_test_program(file: &File) -> Option<String> {
    file.path.strip_suffix("/Cargo.toml")?;
    let manifest: toml::Table = file.text.parse().ok()?;
    for program in manifest.get("test")?.as_array()? {
        let name = program.get("name")?.as_str()?;
        let is_skipped = program.get("test") == Some(&false.into());
        if is_skipped && !name.starts_with("slow") && name != "three_phase" {
            return Some(format!("the test program `{name}` never runs: call it `slow`"));
        }
    }
    None
}

#[test]
fn every_published_crate_can_be_found_and_has_its_licences() {
    check_repository(is_fit_to_be_published);
    let found = "description = \"A\"\nkeywords = [\"raft\"]\ncategories = [\"algorithms\"]\n";
    let package = |name: &str, rest: &str| format!("[package]\nname = \"{name}\"\n{rest}");
    passes(is_fit_to_be_published, "raft/Cargo.toml", &package("synod-raft", found));
    passes(is_fit_to_be_published, "xtask/Cargo.toml", &package("synod-xtask", "publish = false\n"));
    fails(is_fit_to_be_published, "raft/Cargo.toml", &package("synod-raft", "description = \"A\"\n"));
    // Its folder has none.
    fails(is_fit_to_be_published, "xtask/Cargo.toml", &package("synod-xtask", found));
}

fn is_fit_to_be_published(file: &File) -> Option<String> {
    let folder = folder_of_manifest(file)?;
    if file.text.contains("\npublish = false\n") {
        return None;
    }
    let keys = ["description", "keywords", "categories"];
    if let Some(key) = keys.iter().find(|key| !file.text.contains(&format!("\n{key} = "))) {
        return Some(format!("has no {key}"));
    }
    let text = |path: PathBuf| fs::read_to_string(path).ok();
    let licences = ["LICENSE-MIT", "LICENSE-APACHE"];
    let is_linked = |name: &str| {
        let own = text(root().join(folder).join(name));
        // A clone without symbolic links has the target of each link as a text.
        let target = "../".repeat(Path::new(folder).components().count()) + name;
        own == text(root().join(name)) || own == Some(target)
    };
    let missing = licences.iter().find(|name| !is_linked(name))?;
    Some(format!("its folder has no link to {missing}, which is to be in the package"))
}

#[test]
fn packages_hold_the_files_that_they_include() {
    check_repository(includes_only_its_own);
    fails(includes_only_its_own, "paxos/lab/src/paxos/mod.rs", "include_str!(\"../../../scenarios/a.toml\")");
    passes(includes_only_its_own, "paxos/lab/src/paxos/mod.rs", "include_str!(\"../../README.md\")");
}

/// `cargo package` leaves out what lies elsewhere. `checkout::COPIES` lists the copies that packages have
/// instead.
fn includes_only_its_own(file: &File) -> Option<String> {
    let (_, path) = file.path.split_once("/src/")?;
    let folders_up_to_package = 1 + path.matches('/').count();
    let mut included = file.text.split("include_str!(\"").skip(1).filter_map(|rest| rest.split('"').next());
    let outside = included.find(|included| included.matches("../").count() > folders_up_to_package)?;
    Some(format!("includes {outside}, which is in no package"))
}

/// The README of a top-level folder also covers the crates within that folder.
#[test]
fn every_top_level_crate_has_a_readme() {
    let Some(files) = files() else { return };
    let has_readme = |folder: &str| {
        let readme = files.iter().find(|file| file.path == format!("{folder}/README.md"));
        readme.is_some_and(|readme| readme.text.starts_with("# "))
    };
    let without = files
        .iter()
        .filter_map(folder_of_manifest)
        .filter(|folder| *folder == outermost_crate(folder) && !has_readme(folder));
    let without = without.collect::<Vec<_>>();
    assert!(without.is_empty(), "a README.md of one page, with a title, is missing in {without:?}");
}

#[test]
fn pure_crates_are_without_std() {
    check_repository(is_without_std);
    fails(is_without_std, "raft/src/lib.rs", "//! Raft.\nextern crate alloc;\n");
    fails(is_without_std, "raft/src/lib.rs", "//! Raft.\n#![cfg_attr(feature = \"a\", no_std)]\n");
    fails(is_without_std, "raft/src/log.rs", "//! The log.\nuse std::vec::Vec;\n");
    fails(is_without_std, "raft/src/log.rs", "//! The log.\nextern crate std;\n");
    fails(is_without_std, "raft/src/log.rs", "//! The log.\n#[cfg(test)]\nmod laws;\nuse std::vec;\n");
    passes(
        is_without_std,
        "raft/src/log.rs",
        "//! Not std::vec.\n#[cfg(test)]\nmod tests {\n    use std::vec;\n}\n",
    );
    passes(is_without_std, "core/protocol/src/a.rs", "//! A.\nmacro_rules! a { () => { ::std::fs::a() } }\n");
    fails(is_without_std, "subjects/quorum/hashing/src/ring.rs", "//! The ring.\nuse std::vec::Vec;\n");
    passes(is_without_std, "raft/lab/src/lib.rs", "//! Has std.\nuse std::vec::Vec;\n");
    passes(is_without_std, "core/simulator/src/lib.rs", "//! Has std.\nuse std::vec::Vec;\n");
}

fn is_without_std(file: &File) -> Option<String> {
    let (path, text) = pure_source(file)?;
    if path == "lib.rs" {
        let first = text.lines().find(|line| !line.starts_with("//") && !line.trim().is_empty());
        if first != Some("#![no_std]") {
            return Some("begins with `#![no_std]`, after its doc".into());
        }
    }
    // A macro may name `::std`, because it expands in the caller's crate. Anywhere else the compiler would
    // reject it.
    names_any_of(&text.replace("::std::", "::"), &["std::", "extern crate std"])
}

#[test]
fn pure_crates_name_nothing_that_differs_from_run_to_run() {
    check_repository(is_deterministic);
    for name in ["HashMap", "HashSet", "Instant::now", "SystemTime"] {
        fails(is_deterministic, "core/protocol/src/a.rs", &format!("//! A.\nlet a = {name}();\n"));
    }
    passes(
        is_deterministic,
        "core/protocol/src/a.rs",
        "//! A.\n// No HashMap here.\nlet a = BTreeMap::new();\n",
    );
    passes(is_deterministic, "core/protocol/src/a.rs", "//! A.\nlet advice = \"use no HashMap\";\n");
}

fn is_deterministic(file: &File) -> Option<String> {
    let (_, text) = pure_source(file)?;
    // A string, such as the advice of a compiler's message, uses no type.
    let without_strings = |line: &str| line.split('"').step_by(2).chain(["\n"]).collect::<String>();
    let code: String = text.lines().map(without_strings).collect();
    names_any_of(&code, &["HashMap", "HashSet", "Instant::now", "SystemTime"])
}

#[test]
fn no_file_is_a_monster() {
    check_repository(is_short);
    fails(is_short, "raft/src/raft.rs", &"step();\n".repeat(MAX_LINES_OF_CODE + 1));
    passes(is_short, "raft/src/raft.rs", &"    // Why.\n    step();\n\n".repeat(MAX_LINES_OF_CODE));
}

fn is_short(file: &File) -> Option<String> {
    let is_code = |line: &&str| !line.trim().is_empty() && !line.trim_start().starts_with("//");
    let lines = file.text.lines().filter(is_code).count();
    (file.is_rust() && lines > MAX_LINES_OF_CODE)
        .then(|| format!("has {lines} lines of code, more than {MAX_LINES_OF_CODE}"))
}

#[test]
fn every_source_file_is_compiled() {
    let Some(files) = files() else { return };
    assert_eq!(without_a_parent(files), [] as [&str; 0], "no file says `mod …;` of these");
    let orphan = |path: &str| File { path: path.into(), text: "//! A.\n".into() };
    let root = File { path: "raft/src/lib.rs".into(), text: "//! A.\npub mod log;\n".into() };
    let few = [root, orphan("raft/src/log.rs"), orphan("raft/src/log/cut.rs"), orphan("raft/src/old.rs")];
    assert_eq!(without_a_parent(&few), ["raft/src/log/cut.rs", "raft/src/old.rs"]);
}

/// Returns the source files that no `mod` declares. Such leftovers mislead readers, and are never compiled.
fn without_a_parent(files: &[File]) -> Vec<&str> {
    let says = |path: &str, line: &str| {
        let file = files.iter().find(|file| file.path == path);
        file.is_some_and(|file| file.text.lines().any(|it| it.ends_with(line)))
    };
    let modules =
        files.iter().filter(|file| ["/src/", "/it/", "/slow/"].iter().any(|it| file.path.contains(it)));
    let orphans = modules.filter_map(|file| {
        let (folder, name) = file.path.strip_suffix(".rs")?.trim_end_matches("/mod").rsplit_once('/')?;
        let line = format!("mod {name};");
        let parents = ["/lib.rs", "/main.rs", "/mod.rs", ".rs"].map(|end| format!("{folder}{end}"));
        let is_root = ["lib", "main", "build"].contains(&name) || folder.ends_with("/src/bin");
        (!is_root && !parents.iter().any(|parent| says(parent, &line))).then_some(&*file.path)
    });
    orphans.collect()
}

#[test]
fn every_source_file_begins_with_its_doc() {
    check_repository(begins_with_its_doc);
    fails(begins_with_its_doc, "raft/src/log.rs", "use alloc::vec::Vec;\n");
    fails(begins_with_its_doc, "raft/src/log.rs", "//!\n");
    passes(begins_with_its_doc, "synod/src/lib.rs", "#![doc = include_str!(\"../README.md\")]\n");
}

fn begins_with_its_doc(file: &File) -> Option<String> {
    let says_something = file.text.strip_prefix("//! ").is_some_and(|doc| !doc.trim_start().is_empty())
        || file.text.starts_with("#![doc = include_str!(");
    (file.is_rust() && !says_something).then(|| "begins with a `//!` doc that says what it is".into())
}

/// CI runs every test with this attribute.
const SLOW: &str = r#"#[ignore = "slow"]"#;

/// The first file does the waiting for all tests. The second quotes what its rules forbid.
const MAY_WAIT: [&str; 2] = ["tests/child/src/lib.rs", "tests/it/tidy.rs"];

#[test]
fn only_slow_tests_are_ignored_and_none_sleeps() {
    check_repository(tests_run_and_do_not_sleep);
    let test = |body: &str| format!("//! Tests.\n{body}\n");
    fails(tests_run_and_do_not_sleep, "raft/src/log.rs", &test(concat!("#[", "ignore]")));
    fails(tests_run_and_do_not_sleep, "raft/src/log.rs", &test(concat!("#[", "ignore = \"flaky\"]")));
    fails(tests_run_and_do_not_sleep, "raft/src/log.rs", &test(concat!("#[cfg_attr(unix, ", "ignore)]")));
    passes(tests_run_and_do_not_sleep, "raft/src/log.rs", &test(SLOW));
    fails(tests_run_and_do_not_sleep, "raft/tests/it/log.rs", &test("    thread::sleep(TICK);"));
    fails(tests_run_and_do_not_sleep, "tests/it/log.rs", &test("    tokio::time::sleep(TICK).await;"));
    passes(tests_run_and_do_not_sleep, "core/runtime/src/retry.rs", &test("    time::sleep(TICK).await;"));
}

fn tests_run_and_do_not_sleep(file: &File) -> Option<String> {
    if !file.is_rust() {
        return None;
    }
    let is_test = file.path.split('/').any(|part| part == "tests");
    let sleeps: &[&str] = if is_test && !MAY_WAIT.contains(&file.path.as_str()) {
        &["thread::sleep", "time::sleep"]
    } else {
        &[]
    };
    let ignores = [concat!("#[", "ignore"), concat!(", ignore", ")]"), concat!(", ignore", " = \"")];
    names_any_of(&file.text.replace(SLOW, ""), &[&ignores, sleeps].concat())
}

#[test]
fn no_test_waits_for_a_child_without_a_limit() {
    check_repository(starts_children_with_a_limit);
    let start = "    let output = Command::new(\"sh\").output();\n";
    for path in [
        "cli/tests/it/run.rs",
        "tests/it/program.rs",
        "core/lab/checks/src/runs.rs",
        "cli/verbs/src/play/tests.rs",
    ] {
        fails(starts_children_with_a_limit, path, start);
    }
    fails(
        starts_children_with_a_limit,
        "tla/src/tlc.rs",
        &format!("#[cfg(test)]\nmod tests {{\n{start}}}\n"),
    );
    passes(starts_children_with_a_limit, "tla/src/tlc.rs", &format!("{start}#[cfg(test)]\nmod tests {{}}\n"));
    passes(starts_children_with_a_limit, "cli/tests/it/run.rs", "Program::new(\"sh\").output();\n");
}

/// `std::process::Command` waits without a limit, and hands the caller's stdin and environment to the child.
/// `Program` does neither.
fn starts_children_with_a_limit(file: &File) -> Option<String> {
    if !file.is_rust() || MAY_WAIT.contains(&file.path.as_str()) {
        return None;
    }
    let is_test =
        file.path.starts_with("core/lab/checks/") || file.path.split(['/', '.']).any(|part| part == "tests");
    let (before, tests) =
        if is_test { ("", &*file.text) } else { file.text.split_once("#[cfg(test)]\nmod tests")? };
    // Empty lines replace the code before the tests, so that the complaint has the right line number.
    let lines_before = if is_test { 0 } else { before.lines().count() + 1 };
    let found = names_any_of(&("\n".repeat(lines_before) + tests), &["Command::new("])?;
    Some(format!("{found}: a test starts a process with `synod_tests_child::Program`"))
}

#[test]
fn no_path_of_somebodys_machine() {
    check_repository(names_no_machine);
    fails(names_no_machine, "docs/a.md", concat!("Look into /ho", "me/jane/synod.\n"));
    fails(names_no_machine, "docs/a.json", concat!("{\"path\":\"/Us", "ers/jane/synod\"}\n"));
    fails(names_no_machine, "scripts/a", concat!("cd /ro", "ot/synod\n"));
    passes(names_no_machine, "docs/a.md", concat!("https://example.org/ho", "me/jane and ~/synod\n"));
}

fn names_no_machine(file: &File) -> Option<String> {
    const HOMES: [&str; 5] = [
        concat!("/ho", "me/"),
        concat!("/ro", "ot/"),
        concat!("/wo", "rk/"),
        concat!("/Us", "ers/"),
        concat!(":\\Us", "ers\\"),
    ];
    let is_path = |at: usize| {
        // The middle of a longer path or of an address is something else.
        let before = file.text[..at].chars().next_back();
        !before.is_some_and(|c| c.is_alphanumeric() || "._-~*}>".contains(c))
            || file.text[at..].starts_with(':')
    };
    let (home, at) = HOMES
        .iter()
        .flat_map(|home| file.text.match_indices(home).map(move |(at, _)| (home, at)))
        .find(|(_, at)| is_path(*at))?;
    let line = file.text[..at].lines().count().max(1);
    Some(format!("line {line} names a path below {home}, of one machine"))
}

/// Returns the crate's folder, if this is the manifest of a crate of the workspace.
fn folder_of_manifest(file: &File) -> Option<&str> {
    file.path.strip_suffix("/Cargo.toml").filter(|folder| is_in_the_workspace(folder))
}

fn is_in_the_workspace(folder: &str) -> bool {
    let has_its_own = ["bench", "cli/playground", "examples", "tests/fuzz"]
        .iter()
        .any(|other| Path::new(folder).starts_with(other));
    !has_its_own && root().join(folder).join("Cargo.toml").is_file()
}

/// Returns the source of a pure crate: its path below `src`, and its text without the tests at its end.
fn pure_source(file: &File) -> Option<(&str, &str)> {
    let (folder, path) = file.path.split_once("/src/")?;
    let before_tests = file.text.split("\n#[cfg(test)]\nmod tests {\n").next()?;
    (file.is_rust() && is_in_the_workspace(folder) && is_pure(folder)).then_some((path, before_tests))
}

/// Names in code, that is outside comments.
fn names_any_of(text: &str, names: &[&str]) -> Option<String> {
    let mut code = (1..).zip(text.lines()).filter(|(_, line)| !line.trim_start().starts_with("//"));
    code.find_map(|(number, line)| {
        let name = names.iter().find(|name| line.contains(**name))?;
        Some(format!("line {number} names `{name}`"))
    })
}
