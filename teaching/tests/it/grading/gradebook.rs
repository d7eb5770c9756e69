//! A class's export becomes its gradebook's import, and later runs change only what has changed.
use std::{fs, path::Path};

use insta::assert_snapshot;

use super::{desk, solution};
use crate::{command, folder, run_to_end, zip};

/// Returns the exit code and the progress.
fn gradebook(dir: &Path, line: &str) -> (Option<i32>, String) {
    let mut gradebook = command(dir, &format!("gradebook {line} --lab ping --out out --build-dir"));
    let (code, _, progress) = run_to_end(gradebook.arg(desk()));
    (code, progress)
}

fn read(dir: &Path, name: &str) -> String {
    fs::read_to_string(dir.join("out").join(name)).unwrap().replace('\u{feff}', "")
}

const CANVAS_ROSTER: &str = "\
Student,ID,SIS User ID,SIS Login ID,Section,Quiz (5),Lab 1: ping (6),Current Score
,,,,,,Manual Posting,
    Points Possible,,,,,10.00,20.00,(read only)
\"Doe, Jane\",101,s1,jd,A,9,,
\"Roe, Rich\",102,s2,rr,A,8,,
\"Poe, Pat\",103,s3,pp,B,7,,
\"Loe, Lee\",104,s4,ll,B,,EX,
";

#[test]
#[ignore = "slow"]
fn an_export_of_canvas_is_graded_once_and_a_regrade_stays() {
    let dir = folder("canvas");
    let right = solution("");
    let project = zip(&[("ping/src/solution.rs", right.replace("    ", "\t").as_bytes())]);
    let export = zip(&[
        ("doejane_101_201_solution-2.rs", right.as_bytes()),
        ("roerich_LATE_102_202_notes.pdf", b""),
        ("roerich_LATE_102_203_lab_1.zip", &project),
        ("poepat_103_204_solution-1.rs", b"fn a() {}"),
        ("poepat_103_205_solution-2.rs", b"fn b() {}"),
    ]);
    fs::write(dir.join("class.zip"), export).unwrap();
    fs::write(dir.join("roster.csv"), CANVAS_ROSTER).unwrap();
    let line = "class.zip --roster roster.csv";

    assert_eq!(gradebook(&dir, line).0, Some(1));
    assert_snapshot!(read(&dir, "points.csv"), @r#"
    student,id,late,equal_group,lab,points,of,a_ping_gets_a_pong,the_client_is_answered,lost_pings_are_sent_again,it_holds_in_every_order,it_survives_faults,first_loss,notes
    "Doe, Jane",101,no,1,ping,100,100,10,20,20,25,25,,
    "Loe, Lee",104,,,ping,,100,,,,,,handed in nothing,
    "Poe, Pat",103,no,,ping,,100,,,,,,"several files could be the solution, and they differ: solution-1.rs, solution-2.rs. Keep one",
    "Roe, Rich",102,yes,1,ping,100,100,10,20,20,25,25,,lab_1.zip/ping/src/solution.rs was graded as src/solution.rs
    "#);
    assert!(read(&dir, "feedback/poepat_103_204_feedback.txt").contains("several files could be"));

    // This is the state after an interruption. Only the sweep has four calls at one server.
    fs::remove_file(dir.join("out/state/101.json")).unwrap();
    fs::write(dir.join("mail.rs"), solution("assert!(server.waiting.len() < 4);")).unwrap();
    let (code, progress) = gradebook(&dir, &format!("{line} --regrade 103=mail.rs"));
    assert!(code == Some(0) && progress.contains("to grade: 2; graded before: 1"), "{progress}");

    // The export of another assignment loses neither the regrade nor any other grade.
    fs::write(dir.join("other.zip"), zip(&[("poepat_103_206_solution.rs", b"mod a;")])).unwrap();
    gradebook(&dir, "other.zip --roster roster.csv");
    assert!(read(&dir, "import.csv").contains("pp,B,0\n"));
    let (code, progress) = gradebook(&dir, line);
    assert!(code == Some(0) && !progress.contains("building"), "{progress}");
    assert_snapshot!(read(&dir, "import.csv"), @r#"
    Student,ID,SIS User ID,SIS Login ID,Section,Lab 1: ping (6)
    Points Possible,,,,,20
    "Doe, Jane",101,s1,jd,A,20
    "Loe, Lee",104,s4,ll,B,EX
    "Poe, Pat",103,s3,pp,B,15
    "Roe, Rich",102,s2,rr,A,20
    "#);

    let (code, error) = gradebook(&dir, &format!("{line} --secret new"));
    assert!(code == Some(2) && error.contains("were made with no secret"), "{error}");
}

const MOODLE_ROSTER: &str = "\
\u{feff}Identifier;\"Full name\";Status;Grade;\"Maximum grade\";\"Last modified (grade)\"
Participant 7;Jörg Doe;Submitted for grading - 2 hours late;;10,00;-
Participant 8;Ada Roe;No submission - Assignment is overdue by: 1 day;;10,00;-
";

#[test]
#[ignore = "slow"]
fn an_export_of_moodle_gets_the_points_of_the_plan() {
    let dir = folder("moodle");
    let upload = dir.join("class/Jörg Doe_7_assignsubmission_file");
    fs::create_dir_all(&upload).unwrap();
    fs::write(upload.join("solution.rs"), solution("assert!(server.waiting.len() < 4);")).unwrap();
    fs::write(dir.join("roster.csv"), MOODLE_ROSTER).unwrap();
    fs::write(dir.join("plan.toml"), "points.ping.it_survives_faults = 0").unwrap();

    assert_eq!(gradebook(&dir, "class --roster roster.csv --plan plan.toml").0, Some(0));
    assert_snapshot!(read(&dir, "import.csv"), @"
    Identifier,Full name,Last modified (grade),Grade
    Participant 8,Ada Roe,-,
    Participant 7,Jörg Doe,-,10
    ");
    assert!(read(&dir, "points.csv").contains("\nJörg Doe,7,yes,,ping,75,75,"));
    assert!(dir.join("out/feedback/Jörg Doe_7_assignsubmission_file_feedback.txt").exists());
}
