//! Submissions are built and graded: good ones, bad ones, and one in several ways. Most are of `ping`.
//!
//! The lab `ping` has 100 points in several parts. The first one gives 10 and does not depend on `on_pong`,
//! into which these tests insert their code. The last one gives 25, and is a sweep.
use std::{
    env, fs,
    path::{Path, PathBuf},
};

use serde_json::Value;
use synod_teaching::{Bodies, Checkout, DeskOptions, Lab, Mutation, Project, mutate};
use synod_tests_child::Program;

use crate::{command, folder, lab, run_to_end};

mod exported;
mod gradebook;
#[cfg(feature = "grading-tests")]
mod feedback;
mod kills;
mod solutions;
#[cfg(feature = "grading-tests")]
mod spec;

/// Returns the build directory of `cargo x ci`, in which the library is built already.
fn desk() -> PathBuf {
    Path::new(env!("CARGO_TARGET_TMPDIR")).with_file_name("labs")
}

/// Runs a command in a project, which shares the grader's builds.
fn in_project<'a>(command: &'a mut Program, project: &Path) -> &'a mut Program {
    // In a target folder that the user has set, the project's `cargo-lab` would replace ours.
    command.current_dir(project).env("CARGO_TARGET_DIR", project.join("target"));
    command.env("CARGO_BUILD_BUILD_DIR", desk().join("target"))
}

/// Our solution, with this code at the beginning of `on_pong`.
fn solution(code: &str) -> String {
    let checkout = Checkout::open(None).unwrap();
    let solved =
        Project::cut(&checkout, &checkout.lab("ping").unwrap()).unwrap().solution(Bodies::Reference).unwrap();
    assert!(solved.contains("let Some(missing)"));
    solved.replace("let Some(missing)", &format!("{code}\nlet Some(missing)"))
}

fn hand_in(dir: &Path, name: &str, solution: &str) {
    assert_eq!(lab(dir, &format!("start ping {name}")).0, Some(0));
    fs::write(dir.join(name).join("src/solution.rs"), solution).unwrap();
}

fn grade(dir: &Path, line: &str) -> String {
    let mut grade = command(dir, &format!("grade --format json {line} --build-dir"));
    // An optimised release build would take longer than all these tests. The default build has level 1, so
    // the two still differ.
    let (code, grades, error) = run_to_end(grade.arg(desk()).env("CARGO_PROFILE_RELEASE_OPT_LEVEL", "0"));
    assert_eq!(code, Some(1), "some points are lost: {error}");
    grades
}

#[test]
#[ignore = "slow"]
fn a_bad_submission_gets_the_reason_and_the_others_are_graded() {
    let dir = folder("class");
    let grows = "let mut all = vec![]; while from.0 > 0 { all.push(vec![1_u8; 1 << 20]); core::hint::black_box(&all); }";
    let recurses =
        "fn down(n: u64) -> u64 { 1 + core::hint::black_box(down(n + 1)) } core::hint::black_box(down(0));";
    let prints = "let line = \"x\".repeat(1 << 20); for _ in 0..1024 { println!(\"{line}\"); } return;";
    // Only the sweep has more than three servers.
    let floods = "if server.others.len() > 2 { for _ in 0..2 { out.send(from, Msg::Ping(call)); } }";
    let class = [
        ("good", solution(""), 100, "\"problem\":null,"),
        ("does-not-compile", solution("let a: u8 = from;"), 0, "it does not compile:\\nerror[E0308]"),
        ("renames", solution("").replace("on_timeout", "on_timer"), 0, "cannot find value `on_timeout`"),
        (
            "loops",
            solution("if server.others.len() > 2 { loop {} }"),
            75,
            "did not end within 5 s of processor time",
        ),
        ("prints", solution(prints), 10, "your code printed"),
        ("exits", solution("extern crate std; std::process::exit(0);"), 0, "may not have the word `extern`"),
        ("is-unsafe", solution("unsafe { core::arch::asm!(\"nop\") }"), 0, "usage of an `unsafe` block"),
        ("grows", solution(grows), 10, "needs more than 256 MiB"),
        ("recurses", solution(recurses), 10, "overflowed its stack"),
        ("floods", solution(floods), 75, "leads to the next one"),
        ("changes-tests", solution("return;"), 10, "tests/lab.rs differs from the lab's"),
        ("takes-another-name", solution(""), 100, "Cargo.toml names the lab \\\"raft-election\\\""),
        ("is-empty", String::new(), 0, "there is no file src/solution.rs"),
        ("links", String::new(), 0, "there is no file src/solution.rs; found: src/solution.rs is a link"),
        ("index.html", String::new(), 0, "there is no file src/solution.rs; found: index.html"),
        ("not-saved.rs", "\n".into(), 0, "not-saved.rs is empty"),
        ("ada_4711_solution-1.rs", solution(""), 100, "was graded as src/solution.rs"),
    ];
    for (name, solution, ..) in &class {
        if name.contains('.') {
            fs::write(dir.join(name), solution).unwrap();
            continue;
        }
        hand_in(&dir, name, solution);
    }
    fs::write(dir.join("changes-tests/tests/lab.rs"), "fn main() { println!(\"null\") }").unwrap();
    let manifest = "[package]\nname = \"good\"\nmetadata.synod.lab = \"raft-election\"\n";
    fs::write(dir.join("takes-another-name/Cargo.toml"), manifest).unwrap();
    for name in ["is-empty", "links"] {
        fs::remove_file(dir.join(name).join("src/solution.rs")).unwrap();
    }
    std::os::unix::fs::symlink("../../good/src/solution.rs", dir.join("links/src/solution.rs")).unwrap();

    let names = class.each_ref().map(|(name, ..)| *name).join(" ");
    let text = grade(&dir, &format!("{names} --time-limit 5 --memory-limit 256 --jobs 2"));
    assert!(text.len() < 100_000, "the grades have {} bytes", text.len());
    let grades: Vec<Value> = serde_json::from_str(&text).unwrap();
    assert_eq!(grades.len(), class.len());
    for (grade, (name, _, points, says)) in grades.iter().zip(&class) {
        // A submission without a solution gets no number.
        let expected = if says.contains("there is no file") { Value::Null } else { (*points).into() };
        let is_right = grade["submission"] == *name && grade["points"] == expected;
        assert!(
            is_right && grade.to_string().contains(says),
            "{name} should get {points} and say {says}: {grade:#}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn a_submission_gets_the_same_bytes_on_any_number_of_cores() {
    assert_same_grade("same", &["--jobs 1", "--jobs 7"]);
}

/// This test builds the library a second time, in the release profile.
#[test]
#[cfg(feature = "grading-tests")]
fn a_submission_gets_the_same_bytes_in_a_release_build() {
    assert_same_grade("same-release", &["--jobs 2 --release"]);
}

fn assert_same_grade(name: &str, options: &[&str]) {
    let dir = folder(name);
    // Only the sweep has four calls at one server. The subtraction overflows, which a plain release build
    // would let pass.
    hand_in(&dir, "a", &solution("core::hint::black_box(3 - server.waiting.len());"));
    let first = grade(&dir, "a --secret one --jobs 1");
    assert!(
        first.contains("\"points\": 75,") && first.contains("attempt to subtract with overflow"),
        "{first}"
    );
    for line in options {
        assert_eq!(grade(&dir, &format!("a --secret one {line}")), first, "{line}");
    }
}

/// The project shares the grader's build folder, in which a solved `ping` has been built.
#[test]
#[ignore = "slow"]
fn a_student_goes_from_red_to_green_and_never_gets_the_build_of_another_project() {
    let dir = folder("student");
    let cargo = |project: &str, line: &str| {
        let mut cargo = Program::new(env!("CARGO"));
        cargo.args(line.split(' '));
        run_to_end(in_project(&mut cargo, &dir.join(project)))
    };
    assert_eq!(lab(&dir, "start ping elsewhere").0, Some(0));
    fs::rename(dir.join("elsewhere"), dir.join("mine")).unwrap();
    let unit_test = "#[cfg(test)] mod tests { #[test] fn mine() { crate::install(); assert!(std::env::args().count() > 0); } }";
    hand_in(&dir, "solved", &(solution("") + unit_test));
    let (code, printed, error) = cargo("solved", "test");
    assert!(code == Some(0) && printed.contains("100 of 100 points"), "{printed}{error}");
    let (code, printed, error) = cargo("solved", "test --lib");
    assert!(code == Some(0) && printed.contains("tests::mine ... ok"), "{printed}{error}");
    let status =
        || run_to_end(command(&dir, "status solved").env("CARGO_BUILD_BUILD_DIR", desk().join("target"))).1;
    assert!(status().ends_with("\n100 of 100 points\n"));

    // A word that the grader refuses costs the same points in `cargo test`.
    fs::write(dir.join("solved/src/solution.rs"), solution("static CALLS: u8 = 0;")).unwrap();
    for printed in [cargo("solved", "test").1, status()] {
        assert!(
            printed.contains("the word `static`") && printed.ends_with("\n0 of 100 points\n"),
            "{printed}"
        );
    }

    // As in the grader, a stack overflow costs only the parts in which it happens. Two parts fire a timer.
    let overflows = "fn down(n: u64) -> u64 { 1 + core::hint::black_box(down(n + 1)) } down(0);";
    let timeout = "for (call, missing) in";
    let text = solution("").replace(timeout, &format!("{overflows} {timeout}"));
    fs::write(dir.join("solved/src/solution.rs"), text).unwrap();
    let printed = status();
    assert!(printed.ends_with("\n55 of 100 points\n"), "{printed}");

    let (code, printed, error) = cargo("mine", "test --offline");
    assert!(
        code != Some(0)
            && printed.contains("not yet implemented: write `on_ping`;")
            && printed.contains("(src/solution.rs:"),
        "{printed}"
    );
    assert!(!error.contains("warning"), "{error}");
    assert!(!error.contains("Compiling synod-"), "a second lab reuses the library: {error}");
    assert!(printed.contains(" synod-failures/a_ping_gets_a_pong.html"), "{printed}");
    let film = fs::read_to_string(dir.join("mine/synod-failures/a_ping_gets_a_pong.html")).unwrap();
    assert!(film.contains("<script"));

    let path = dir.join("mine/src/solution.rs");
    let begun = fs::read_to_string(&path)
        .unwrap()
        .replace("todo!(\"write `on_ping`\")", "out.send(from, Msg::Pong(call));");
    fs::write(&path, begun).unwrap();
    let (_, _, error) = cargo("mine", "test --offline");
    let compiled: Vec<&str> = error.lines().filter(|line| line.contains("Compiling")).collect();
    assert!(
        compiled.len() == 1 && compiled[0].contains("my-ping"),
        "only the student's crate is compiled: {error}"
    );
    let (code, status, _) =
        run_to_end(command(&dir, "status mine").env("CARGO_BUILD_BUILD_DIR", desk().join("target")));
    assert!(code == Some(1) && status.ends_with("\n10 of 100 points\n"), "{status}");
    let (own_code, own_status, error) = cargo("mine", "lab status");
    assert_eq!((own_code, own_status), (code, status), "{error}");

    // A copy has the same versions, and its solution is older than the build of the original.
    assert!(Program::shell("cp -Rp mine copy").current_dir(&dir).output().status.success());
    fs::write(dir.join("copy/src/solution.rs"), solution("")).unwrap();
    fs::File::open(dir.join("copy/src/solution.rs")).unwrap().set_modified(std::time::UNIX_EPOCH).unwrap();
    assert!(cargo("copy", "lab status").1.ends_with("\n100 of 100 points\n"));
    fs::write(
        dir.join("copy/given/rules.rs"),
        fs::read_to_string(dir.join("mine/given/rules.rs")).unwrap() + "\n",
    )
    .unwrap();
    assert!(cargo("copy", "lab status").1.contains("the grader will note: given/rules.rs differs"));
}

#[test]
#[ignore = "slow"]
fn mutation_fails_on_a_mutant_that_survives_or_that_only_seeds_catch() {
    let checkout = Checkout::open(None).unwrap();
    let mut lab = checkout.lab("ping").unwrap();
    let mutated = |lab: &Lab| {
        let mut printed = String::new();
        let how = Mutation { shows_all: false, uses_seeds: true };
        let project = Project::cut(&checkout, lab).unwrap();
        let holds = mutate(&project, &DeskOptions::new(desk()), how, &mut |line| {
            printed += line;
            Ok(())
        });
        (holds.unwrap(), printed)
    };
    let (holds, printed) = mutated(&lab);
    assert!(holds && printed.contains("11 mutants tried, 10 caught, 1 equivalent"), "{printed}");

    lab.parts.retain(|part| ["a_ping_gets_a_pong", "it_survives_faults"].contains(&&*part.name));
    let (holds, printed) = mutated(&lab);
    assert!(
        !holds && printed.contains("only by chance") && printed.contains("keeps its points"),
        "{printed}"
    );
}
