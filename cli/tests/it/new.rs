//! `synod new`: what it writes, and what it refuses. The tests of the crate `synod` run the project itself.
use std::{collections::BTreeSet, fs, path::Path};

use insta::assert_snapshot;
use synod_tests_child::{Program, lines_labelled, redacted};

use crate::{
    exits, folder, has, has_all, names_in, own, prints, program, read_file, stderr, stdout, synod,
    usage_errors, write_file,
};

const CHECKOUT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

/// Runs a tool that must succeed, and returns its stdout.
#[track_caller]
fn tool(name: impl AsRef<Path>, folder: &Path, line: &str) -> String {
    let output = Program::new(name.as_ref()).args(line.split_whitespace()).current_dir(folder).output();
    assert!(output.status.success(), "{line}\n{}", stderr(&output));
    stdout(&output)
}

fn cargo_tree(project: &Path, options: &str) -> String {
    // With the checkout's versions, Cargo needs no network.
    fs::copy(Path::new(CHECKOUT).join("Cargo.lock"), project.join("Cargo.lock")).expect("it is there");
    tool(env!("CARGO"), project, &format!("tree --offline {options}"))
}

#[test]
fn a_project_is_written_under_its_own_name() {
    let dir = folder("new");
    has(&prints(&dir, "new my-register", 0), "cd my-register\n       cargo test\n");
    let read = |file: &str| read_file(&dir.join("my-register"), file);
    let template = |file: &str| read_file(&own("verbs/template"), file);
    for file in ["src/lib.rs", "src/spec.rs", "spec/Register.tla", "spec/RegisterTrace.follow.cfg"] {
        assert_eq!(read(file), template(file));
    }
    assert!(read("tests/spec.rs").contains("use my_register::Register;"), "{}", read("tests/spec.rs"));
    assert_eq!(
        read("tests/faults.rs"),
        template("tests/faults.rs").replace("use register::", "use my_register::")
    );
    assert!(read("src/main.rs").contains("Entry::of::<my_register::Register>"), "{}", read("src/main.rs"));
}

#[test]
#[ignore = "slow"]
fn two_projects_of_one_name_share_a_build_folder_and_no_result() {
    let dir = folder("new-twice");
    let names = ["first", "second"];
    for name in names {
        exits(&dir, &format!("new {name}/mine --git https://example.org/synod.git"), 0);
        // Without its dependencies, the project builds in a second.
        let project = dir.join(name).join("mine");
        write_file(
            &project,
            "Cargo.toml",
            "[package]\nname = 'mine'\nautolib = false\nedition = '2024'\n[workspace]\n",
        );
        write_file(&project, "src/main.rs", format!("fn main() {{ print!({name:?}) }}"));
    }

    for name in names {
        let mut cargo = Program::new(env!("CARGO"));
        cargo.args(["run", "--offline"]).current_dir(dir.join(name).join("mine"));
        cargo.env("CARGO_BUILD_BUILD_DIR", dir.join("shared")).env("CARGO_TARGET_DIR", "target");
        assert_eq!(stdout(&cargo.output()), name);
    }
}

#[test]
#[ignore = "slow"]
fn an_edited_copy_of_synod_stays_out_of_the_shared_build() {
    let dir = folder("new-edited");
    exits(&dir, "new mine --copy", 0);
    let project = dir.join("mine");
    has(&cargo_tree(&project, "--invert=synod-unedited --depth=1"), "synod-simulator ");
    let check = |build: &str| {
        let line = "check --offline --manifest-path synod/unedited/Cargo.toml";
        let mut cargo = Program::new(env!("CARGO"));
        cargo.args(line.split(' ')).current_dir(&project);
        stderr(
            &cargo.env("CARGO_BUILD_BUILD_DIR", dir.join(build)).env("CARGO_TARGET_DIR", "target").output(),
        )
    };

    let file = "synod/core/simulator/src/lib.rs";
    let text = read_file(&project, file);
    write_file(&project, file, text.replace('\n', "\r\n"));
    has(&check("shared"), "Finished");
    write_file(&project, file, format!("{text}// An edit.\n"));
    has(&check("shared"), "synod/core/simulator/src/lib.rs was edited");
    fs::remove_file(project.join(".cargo/config.toml")).expect("it was written");
    has(&check("alone"), "Finished");
}

#[test]
#[ignore = "slow"]
fn a_moved_project_has_the_crates_of_all_its_features_within_itself() {
    let dir = folder("new-moved");
    for (flag, has_raft) in [("", false), ("--library", false), ("--algorithms", true)] {
        exits(&dir, &format!("new mine --copy {flag}"), 0);
        let moved = dir.canonicalize().expect("it is there").join(format!("moved with options{flag}"));
        fs::rename(dir.join("mine"), &moved).expect("it was written");
        let features = if has_raft { "synod/algorithms" } else { "synod/library" };
        let tree = cargo_tree(&moved, &format!("--prefix=none --features synod/spec,synod/nodes,{features}"));
        let ours: Vec<&str> = tree.lines().filter(|line| line.starts_with("synod")).collect();
        assert!(ours.len() > 10 && ours.iter().all(|line| line.contains("moved with")), "{tree}");
        for file in [
            "tla/build.rs",
            "core/film/README.md",
            "core/runtime/proto/synod.proto",
            "cli/verbs/template/tests/faults.rs",
        ] {
            assert!(moved.join("synod").join(file).is_file(), "a feature needs {file}");
        }
        for path in ["synod/raft", "synod/tla/raft/Raft.tla"] {
            assert_eq!(moved.join(path).exists(), has_raft, "{path}");
        }
        assert_eq!(names_in(&moved.join("synod/core/simulator")), ["Cargo.toml", "src"]);
        assert!(!moved.join("synod/core/simulator/src/store/tests.rs").exists());
        assert!(!read_file(&moved, "synod/cli/verbs/src/commands/new.rs").contains("#[test]"));
    }
}

/// Returns the simulator and all that it is compiled from, each with its features.
fn simulators_build(project: &Path, features: &str) -> BTreeSet<String> {
    let tree = cargo_tree(
        project,
        &format!("--prefix=depth --no-dedupe --format=:{{p}}:{{f}} --features={features}"),
    );
    let lines = tree.lines().filter_map(|line| line.split_once(':'));
    let crates = lines.map(|(depth, it)| (depth.parse::<u32>().expect("a depth"), it));
    let mut rest = crates.skip_while(|(_, it)| !it.starts_with("synod-simulator "));
    let simulator = rest.next().expect("every project has the simulator");
    rest.take_while(|(depth, _)| *depth > simulator.0)
        .chain([simulator])
        .map(|(_, it)| it.to_owned())
        .collect()
}

#[test]
#[ignore = "slow"]
fn no_feature_of_a_project_compiles_the_simulator_again() {
    let dir = folder("new-features");
    // Features only add up, so what holds for all of them holds for each.
    for (name, flag, features) in [("a", "", "program,spec,synod/nodes"), ("b", "--library", "program")] {
        exits(&dir, &format!("new {name} --copy {flag}"), 0);
        let [plain, full] = ["", features].map(|features| simulators_build(&dir.join(name), features));
        let changed: Vec<_> = plain.symmetric_difference(&full).collect();
        assert!(changed.is_empty(), "the template must turn on what {features} does: {changed:#?}");
    }
}

/// This needs Git, which a quick test may not assume.
#[test]
#[cfg(unix)]
#[ignore = "slow"]
fn sources_that_a_public_repository_has_are_pinned_unless_a_copy_is_asked_for() {
    let dir = folder("new-pinned");
    // The program prefers the sources beside it to the checkout, whose remotes no test can choose.
    let clone = dir.join("share/synod");
    let installed = dir.join("bin/synod.exe");
    for folder in ["bin", "share/synod/synod"] {
        fs::create_dir_all(dir.join(folder)).expect("a folder can be made");
    }
    fs::hard_link(env!("CARGO_BIN_EXE_synod"), &installed).expect("both are in the target folder");
    write_file(&clone, "Cargo.toml", "[workspace.dependencies]\nsynod.path = 'synod'\n");
    for file in ["synod/Cargo.toml", "LICENSE-APACHE", "LICENSE-MIT"] {
        write_file(&clone, file, "");
    }
    let git = |line: &str| tool("git", &clone, &format!("--git-dir=.git --work-tree=. {line}"));
    git("init");
    git("-c user.name=a -c user.email=a@example.org -c commit.gpgsign=false commit --allow-empty -m first");
    git("remote add origin https://example.org/synod");
    git("update-ref refs/remotes/origin/main HEAD");
    let pinned = format!("\", rev = \"{}\" }}\n", git("rev-parse HEAD").trim());
    for (name, flags, is_pinned, is_copied) in [
        ("a", "", true, false),
        ("b", "--library --algorithms", true, false),
        ("c", "--git https://example.org/synod.git", true, false),
        ("d", "--git https://example.org/fork", false, false),
        ("e", "--copy", false, true),
        ("f", "--path share/synod", false, true),
    ] {
        tool(&installed, &dir, &format!("new {name} {flags}"));
        assert_eq!(read_file(&dir.join(name), "Cargo.toml").contains(&pinned), is_pinned, "{flags}");
        assert_eq!(dir.join(name).join("synod").exists(), is_copied, "{flags}");
    }
}

#[test]
fn credentials_get_a_warning_and_are_not_printed() {
    for given in [
        "https://secret@example.org/a",
        "https://ann:secret@example.org/a?token=secret",
        "https://example.org/a#secret",
        "ssh://git:secret@example.org/a",
    ] {
        let dir = folder("new-credentials");
        let printed = prints(&dir, &format!("new a --git {given} --rev v1"), 0);
        assert!(!printed.contains("secret"), "{printed}");
        insta::allow_duplicates! {
            assert_snapshot!(lines_labelled(&printed, "warning:"), @"warning: Cargo.toml has the URL's credentials; before you commit it, move them to Git's credential helper");
        }
        has(&read_file(&dir, "a/Cargo.toml"), &format!("\nsynod = {{ git = \"{given}\", rev = \"v1\" }}\n"));
    }
}

#[test]
fn a_project_for_an_existing_library_has_an_adapter_and_no_spec() {
    let dir = folder("new-library");
    exits(&dir, "new my-tests --library --copy", 0);
    let read = |file: &str| read_file(&dir.join("my-tests"), file);
    assert!(read("src/lib.rs").contains("impl Library for Node"));
    assert!(read("tests/faults.rs").contains("my_tests::cluster()"), "{}", read("tests/faults.rs"));
    let manifest = read("Cargo.toml");
    has_all(&manifest, &["\"synod/library\"", "synod = { path = "]);
    assert!(!dir.join("my-tests/spec").exists());
}

#[test]
fn the_library_is_taken_from_where_somebody_says() {
    let dir = folder("new-from");
    let manifest = |name: &str| read_file(&dir.join(name), "Cargo.toml");
    exits(&dir, "new a --git https://example.org/synod.git", 0);
    has(&manifest("a"), "\nsynod = { git = \"https://example.org/synod.git\" }\n");
    assert!(!dir.join("a/synod").exists() && !manifest("a").contains("exclude"), "nothing is copied");
    // The checkout's path may have spaces.
    let output = program(&dir, "new deep/b --path").arg(CHECKOUT).output();
    assert!(output.status.success(), "{}", stderr(&output));
    assert!(manifest("deep/b").contains("\nsynod = { path = \"synod/synod\" }\n"), "{}", manifest("deep/b"));
    assert!(dir.join("deep/b/synod/synod/src/lib.rs").is_file());
}

#[test]
#[ignore = "slow"]
fn the_project_can_be_written_into_the_empty_folder_that_one_is_in() {
    let dir = folder("new-here").join("my-lock");
    fs::create_dir_all(dir.join(".git")).expect("a folder can be made");
    exits(&dir, "new .", 0);
    let manifest = read_file(&dir, "Cargo.toml");
    has(&manifest, "name = \"my-lock\"");
    assert_eq!(synod(&dir, "new .").status.code(), Some(2), "the folder is not empty any more");
}

#[test]
fn a_project_inside_a_workspace_says_how_to_keep_out_of_it() {
    let dir = folder("new-in-workspace");
    write_file(&dir, "Cargo.toml", "[workspace]\nmembers = [\"crates/*\"]\n");
    let printed = stdout(&synod(&dir, "new crates/sim --library"));
    assert_snapshot!(redacted(printed.lines().find(|line| line.contains("exclude")).expect("it has advice")), @r#"note: this project is a workspace of its own. If `members` in [dir]/Cargo.toml matches it, add `exclude = ["crates/sim"]` there."#);
}

#[test]
fn a_class_is_not_graded_halfway_if_a_compiler_is_missing() {
    let dir = folder("lab-without-go");
    exits(&dir, "lab start open-broadcast ann --language go", 0);
    let output = program(&dir, "lab grade ann").env("PATH", "").output();
    assert_eq!(output.status.code(), Some(10), "{}", stderr(&output));
    assert_snapshot!(lines_labelled(&stderr(&output), "error:"), @"error: ann: nothing was graded, because this submission needs go: this program was not found; a node in Go needs Go on the PATH");
}

#[test]
#[ignore = "slow"]
fn nothing_is_overwritten_and_no_name_is_taken_that_is_none() {
    let dir = folder("new-refused");
    fs::create_dir(dir.join("mine")).expect("a folder can be made");
    write_file(&dir, "mine/notes", "keep");
    let lines = [
        "new mine",
        "new 2pc",
        "new sub/Register",
        "new synod",
        "new x --git git@example.org:a/b.git",
        "new x --git ../synod",
        "new x --rev v1",
        "new x --rev v1 --copy",
        "new x --path mine",
    ];
    assert_snapshot!(usage_errors(&dir, &lines), @r#"
    $ new mine
    error: mine exists already, and nothing in it was changed; give a new or empty folder
    $ new 2pc
    error: "2pc" is not a valid crate name; try: synod new my-2pc
    $ new sub/Register
    error: "Register" is not a valid crate name; try: synod new sub/register
    $ new synod
    error: "synod" is a reserved name; try: synod new my-synod
    $ new x --git git@example.org:a/b.git
    error: invalid value 'git@example.org:a/b.git' for '--git <URL>': Cargo needs a URL with a scheme: write ssh://git@example.org/a/b.git
    $ new x --git ../synod
    error: invalid value '../synod' for '--git <URL>': Cargo needs a URL that begins with https://, ssh:// or file://; for a folder, use --path
    $ new x --rev v1
    error: the following required arguments were not provided:
      --git <URL>
    $ new x --rev v1 --copy
    error: the argument '--rev <REV>' cannot be used with '--copy'
    $ new x --path mine
    error: --path mine: there is no checkout of Synod; name a clone, or share/synod of a release
    "#);
    assert_eq!(fs::read_dir(&dir).expect("a folder").count(), 1, "nothing was written");
    assert_eq!(read_file(&dir, "mine/notes"), "keep");
}
