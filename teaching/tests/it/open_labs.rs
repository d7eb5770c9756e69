//! The open labs, as far as no compiler or interpreter is needed. `cargo lab check` grades them.
//!
//! In an *open* lab the student writes a whole node, in Python, Go or Rust. A *part* is one graded check, and a solution *loses* it by
//! failing. `lab(dir, arguments)` runs `cargo lab`, and returns its exit code, stdout and stderr.
use std::fs;

use insta::assert_snapshot;

use crate::{folder, lab};

#[test]
fn each_language_gets_an_empty_node_with_its_library_and_no_solution() {
    let dir = folder("open");
    for (language, files) in [
        ("python", ["node.py", "synod_node/runtime.py"]),
        ("go", ["go.mod", "synod/node.go"]),
        ("rust", ["Cargo.toml", "src/synod.rs"]),
    ] {
        let (code, _, error) = lab(&dir, &format!("start open-raft {language} --language {language}"));
        let project = dir.join(language);
        assert_eq!(code, Some(0), "{error}");
        assert!(files.iter().all(|file| project.join(file).is_file()), "{language}");
        assert!(!project.join("raft.py").exists());
        let readme = fs::read_to_string(project.join("README.md")).unwrap();
        assert!(readme.contains("| `partitions` | 15 | the store is linearizable"), "{readme}");
        insta::allow_duplicates! {
            assert_snapshot!(lab(&dir, &format!("hint {language}")).1, @"
            serves holds if 3 nodes without faults are linearizable, and after 4 s serve 90 % of the requests, whichever node is asked.

            1. What should a follower do with a request, given that clients never try again?

            More: add --level 2
            ");
        }
    }
}

#[test]
fn only_open_labs_take_another_language() {
    let dir = folder("open-refused");
    let (code, _, error) = lab(&dir, "start ping --language go");
    assert_eq!(code, Some(2), "{error}");
    assert_snapshot!(error, @"error: ping is written in Rust; the labs named open-… take other languages");
}

/// Wrong and unusual solutions of `open-raft`, from `tests/solutions/open-raft`. A whole grade takes half a minute, so most are judged
/// only in the parts that matter to them.
#[cfg(all(feature = "grading-tests", target_os = "linux"))]
mod grading {
    use std::{
        fs,
        path::{Path, PathBuf},
    };

    use serde::Deserialize;
    use serde_json::Value;
    use synod_tests_child::Program;

    use crate::{command, folder, lab, run_to_end};

    const SCHEDULES: [&str; 3] = ["safe_elections", "safe_commits", "safe_requests"];

    #[derive(Deserialize)]
    struct Cases {
        case: Vec<Case>,
    }

    #[derive(Default, Deserialize)]
    struct Case {
        name: String,
        /// A right solution loses no part.
        loses: Option<String>,
        edit: Vec<Edit>,
    }

    #[derive(Deserialize)]
    struct Edit {
        replace: String,
        by: String,
    }

    fn read(name: &str) -> String {
        fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/solutions/open-raft").join(name))
            .unwrap()
    }

    fn cases(name: &str) -> Vec<Case> {
        toml::from_str::<Cases>(&read(name)).unwrap().case
    }

    /// A student's project, and the judge that grading it has built.
    struct Student {
        project: PathBuf,
        judge: PathBuf,
    }

    impl Student {
        /// Starts a project, and grades it with this node.
        fn graded(name: &str, node: &str) -> (Student, Value) {
            let dir = folder(name);
            let desk = Path::new(env!("CARGO_TARGET_TMPDIR")).with_file_name("labs");
            assert_eq!(lab(&dir, "start open-raft student").0, Some(0));
            fs::write(dir.join("student/node.py"), node).unwrap();
            let (code, grades, error) =
                run_to_end(command(&dir, "grade student --format json --build-dir").arg(&desk));
            assert_eq!(code, Some(1), "some points are lost: {error}");
            let student =
                Student { project: dir.join("student"), judge: desk.join("open-judge/debug/open-judge") };
            (student, serde_json::from_str::<Value>(&grades).unwrap()[0].take())
        }

        /// Checks that the edited node loses this part without crashing, or else that it keeps those.
        fn check<'a>(&self, case: &Case, node: &str, edits: impl Iterator<Item = &'a Edit>, keeps: &[&str]) {
            let node = edits.fold(read(node), |node, Edit { replace, by }| {
                assert_eq!(node.matches(replace).count(), 1, "{}: {replace}", case.name);
                node.replace(replace, by)
            });
            fs::write(self.project.join("node.py"), node).unwrap();
            // `python3` may be a version manager's script, which would double the time of each restart.
            let python =
                run_to_end(Program::new("python3").args(["-c", "import sys; print(sys.executable)"])).1;
            for part in case.loses.as_deref().map_or(keeps.to_vec(), |part| vec![part]) {
                let mut judge = Program::new(&self.judge);
                judge.args(["open-raft", part, python.trim(), "node.py"]).current_dir(&self.project);
                let feedback: Option<String> = serde_json::from_str(&run_to_end(&mut judge).1).unwrap();
                let is_crash =
                    feedback.as_ref().is_some_and(|feedback| feedback.contains("exited with code"));
                assert!(
                    feedback.is_some() == case.loses.is_some() && !is_crash,
                    "{}, {part}: {feedback:?}",
                    case.name
                );
            }
        }
    }

    #[test]
    fn a_raft_with_five_bugs_loses_points_for_each_of_them() {
        let (student, grade) = Student::graded("open-five-bugs", &read("five_bugs.py"));
        assert!(grade["points"].as_u64() <= Some(80), "{grade:#}");
        assert!(grade.to_string().contains("n0 acts as the leader"), "{grade:#}");
        let bugs = cases("five_bugs.toml");
        let repaired = Case::default();
        for left in bugs.iter().chain([&repaired]) {
            let repairs = bugs.iter().filter(|bug| bug.name != left.name).flat_map(|bug| &bug.edit);
            student.check(left, "five_bugs.py", repairs, &SCHEDULES);
        }
    }

    #[test]
    fn wrong_rafts_lose_points_and_unusual_ones_keep_them() {
        let (student, _) = Student::graded("open-cases", "");
        // The three parts with random faults would double the time of this test.
        let keeps = [&SCHEDULES[..], &["serves", "a_majority_is_enough", "efficient"]].concat();
        for case in cases("cases.toml").iter().chain([&Case::default()]) {
            student.check(case, "node.py", case.edit.iter(), &keeps);
        }
    }
}
