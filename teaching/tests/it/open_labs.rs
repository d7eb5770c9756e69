//! The open labs, as far as no compiler or interpreter is needed. `cargo lab check` grades them.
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
        assert!(readme.contains("$ synod lab status --part NAME"), "{readme}");
        insta::allow_duplicates! {
            assert_snapshot!(lab(&dir, &format!("hint {language}")).1, @"
            serves holds if 3 nodes without faults are linearizable, even if clients repeat values, and after 4 s they serve 90 % of the requests, which clients send to any node.

            1. Clients never retry. What should a follower do with a request?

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

#[test]
fn an_unknown_part_is_refused_before_anything_is_built() {
    let dir = folder("open-no-part");
    assert_eq!(lab(&dir, "start open-broadcast student").0, Some(0));
    for verb in ["status", "grade"] {
        let (code, _, error) = lab(&dir, &format!("{verb} student --part votes"));
        assert_eq!(code, Some(2), "{error}");
        assert!(error.contains("no part of open-broadcast has \"votes\" in its name"), "{error}");
    }
}

/// Wrong and unusual solutions of `open-raft`, from `tests/solutions/open-raft`. A whole grade takes over a
/// minute, so most are judged only in the parts that matter to them.
#[cfg(all(feature = "grading-tests", target_os = "linux"))]
mod grading {
    use std::{
        fs,
        path::{Path, PathBuf},
    };

    use serde::Deserialize;
    use serde_json::{Value, json};
    use synod_tests_child::Program;

    use crate::{command, folder, lab, run_to_end};

    const SCHEDULES: [&str; 3] = ["safe_elections", "safe_commits", "safe_requests"];

    #[derive(Deserialize)]
    struct Cases {
        /// These edits come before those of each case.
        #[serde(default)]
        edit: Vec<Edit>,
        case: Vec<Case>,
    }

    #[derive(Default, Deserialize)]
    struct Case {
        name: String,
        /// A right solution loses no part.
        loses: Option<String>,
        /// The parts that a right solution is judged in, if not the usual ones.
        keeps: Option<Vec<String>>,
        /// A piece of the feedback or of a note. A right solution without one must get no note.
        says: Option<String>,
        /// The file that is edited, if not `node.py`.
        base: Option<String>,
        #[serde(default)]
        edit: Vec<Edit>,
    }

    #[derive(Clone, Deserialize)]
    struct Edit {
        replace: String,
        by: String,
    }

    fn read(name: &str) -> String {
        fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/solutions/open-raft").join(name))
            .unwrap()
    }

    fn cases(name: &str) -> Vec<Case> {
        let Cases { edit: shared, case: cases } = toml::from_str(&read(name)).unwrap();
        cases.into_iter().map(|case| Case { edit: [shared.clone(), case.edit].concat(), ..case }).collect()
    }

    fn edited<'a>(case: &Case, file: &str, edits: impl Iterator<Item = &'a Edit>) -> String {
        edits.fold(read(file), |node, Edit { replace, by }| {
            assert_eq!(node.matches(replace).count(), 1, "{}: {replace}", case.name);
            node.replace(replace, by)
        })
    }

    impl Case {
        fn node(&self) -> String {
            edited(self, self.base.as_deref().unwrap_or("node.py"), self.edit.iter())
        }
    }

    /// A student's project, and the grader that grading it has built.
    struct Student {
        project: PathBuf,
        judge: PathBuf,
    }

    impl Student {
        /// Starts a project, and grades it with this node and these further arguments.
        fn graded(name: &str, node: &str, arguments: &str) -> (Student, Value) {
            let dir = folder(name);
            let desk = Path::new(env!("CARGO_TARGET_TMPDIR")).with_file_name("labs");
            assert_eq!(lab(&dir, "start open-raft student").0, Some(0));
            fs::write(dir.join("student/node.py"), node).unwrap();
            let (code, grades, error) = run_to_end(
                command(&dir, &format!("grade student {arguments}--format json --build-dir")).arg(&desk),
            );
            assert!(matches!(code, Some(0 | 1)), "{error}");
            let student =
                Student { project: dir.join("student"), judge: desk.join("open-judge/debug/open-judge") };
            (student, serde_json::from_str::<Value>(&grades).unwrap()[0].take())
        }

        /// Checks that the node loses this part without crashing, or else that it keeps those.
        fn check(&self, case: &Case, node: &str, keeps: &[&str]) {
            fs::write(self.project.join("node.py"), node).unwrap();
            // `python3` may be a version manager's script, which would double the time of each restart.
            let python =
                run_to_end(Program::new("python3").args(["-c", "import sys; print(sys.executable)"])).1;
            let parts = match (&case.loses, &case.keeps) {
                (Some(part), _) => vec![part.as_str()],
                (None, Some(parts)) => parts.iter().map(String::as_str).collect(),
                (None, None) => keeps.to_vec(),
            };
            for part in parts {
                let mut judge = Program::new(&self.judge);
                judge.args(["open-raft", part, python.trim(), "node.py"]).current_dir(&self.project);
                let (_, verdict, notes) = run_to_end(&mut judge);
                let feedback: Option<String> = serde_json::from_str(&verdict).unwrap();
                let says_it = match &case.says {
                    Some(text) => verdict.contains(text) || notes.contains(text),
                    None => case.loses.is_some() || notes.is_empty(),
                };
                let is_crash =
                    feedback.as_ref().is_some_and(|feedback| feedback.contains("exited with code"));
                assert!(
                    feedback.is_some() == case.loses.is_some() && !is_crash && says_it,
                    "{}, {part}: {feedback:?}\n{notes}",
                    case.name
                );
            }
        }
    }

    #[test]
    fn a_raft_with_five_bugs_loses_points_for_each_of_them() {
        let (student, grade) = Student::graded("open-five-bugs", &read("five_bugs.py"), "");
        assert!(grade["points"].as_u64() <= Some(80), "{grade:#}");
        assert!(grade.to_string().contains("n0 acts as the leader"), "{grade:#}");
        let bugs = cases("five_bugs.toml");
        let repaired = Case::default();
        for left in bugs.iter().chain([&repaired]) {
            let repairs = bugs.iter().filter(|bug| bug.name != left.name).flat_map(|bug| &bug.edit);
            student.check(left, &edited(left, "five_bugs.py", repairs), &SCHEDULES);
        }
    }

    /// Judges the solutions of one file.
    fn check_all(file: &str) {
        let (student, _) = Student::graded(&format!("open-{file}"), "", "--part serves ");
        // The three parts with random faults would double the time of these tests.
        let keeps = [&SCHEDULES[..], &["serves", "a_majority_is_enough", "efficient"]].concat();
        for case in cases(&format!("{file}.toml")) {
            student.check(&case, &case.node(), &keeps);
        }
    }

    #[test]
    fn wrong_rafts_lose_points_and_unusual_ones_keep_them() {
        check_all("cases");
    }

    #[test]
    fn other_designs_keep_their_points() {
        check_all("designs");
    }

    #[test]
    fn only_a_sound_lease_keeps_its_points() {
        check_all("leases");
    }

    #[test]
    fn each_record_that_is_left_out_costs_points() {
        check_all("records");
    }

    #[test]
    fn a_raft_with_the_sticky_followers_of_the_paper_gets_all_points() {
        let (_, grade) = Student::graded("open-sticky", &read("section_6.py"), "");
        assert!(grade["points"] == 100 && grade["notes"] == json!([]), "{grade:#}");
    }

    #[test]
    fn a_part_that_passes_keeps_its_points_and_its_notes_although_the_first_one_fails() {
        let encodes =
            cases("designs.toml").into_iter().find(|case| case.name.starts_with("encodes")).unwrap();
        // The schedules have no compare-and-set, so only the first part meets this mistake.
        let node = encodes.node().replace("!= arguments[0]", "== arguments[0]");
        let (_, grade) = Student::graded("open-two-parts", &node, "--part serves --part requests ");
        assert!(grade["points"] == 10 && grade["of"] == 20, "{grade:#}");
        let feedback = grade["parts"][0]["story"]["text"].as_str().unwrap();
        assert!(feedback.ends_with("synod lab status --part serves"), "{feedback}");
        insta::assert_snapshot!(grade["notes"][0].as_str().unwrap(), @r"
        safe_requests: this rule was not checked with 3 nodes, which costs no points: a new leader answers a read only when it knows which entries are committed
        The grader could not complete its schedule: it needs to lose the messages of one write, but no message contains its value as text
        ");
    }

    #[test]
    fn status_tests_a_single_part_and_names_the_command_that_repeats_it() {
        let dir = folder("open-one-part");
        assert_eq!(lab(&dir, "start open-raft student").0, Some(0));
        let (code, text, progress) = lab(&dir, "status student --part links");
        assert_eq!((code, &*progress), (Some(1), "testing bad_links\n"), "{text}");
        assert!(text.contains("0 of 15 points") && text.contains("no `read` request succeeded"), "{text}");
        let again = text.lines().find(|line| line.contains("To test only this part:  cargo lab status "));
        assert!(again.is_some_and(|line| line.ends_with("student --part bad_links")), "{text}");
        assert!(dir.join("student/synod-failures/bad_links/film.html").is_file());
        assert!(lab(&dir, "hint student").1.starts_with("bad_links holds if"));
    }
}
