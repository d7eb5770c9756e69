//! `gradebook` refuses what would give a student the wrong points. Nothing is built here.
use std::fs;

use insta::assert_snapshot;

use crate::{folder, lab, zip};

#[test]
fn a_roster_or_a_plan_that_does_not_fit_is_refused_with_a_remedy() {
    let dir = folder("gradebook-refused");
    let canvas = "Student,ID,Section,Mapping (1),ping 1 (2),ping 2 (3)\nPoints Possible,,,5,5,5\nA,9,,,,\n";
    let moodle =
        "Identifier,Full name,Grade,Maximum grade,Last modified (grade)\nParticipant 7,Ada B,,10.00,-\n";
    let files = [
        ("canvas.zip", zip(&[("ada_7_70_solution.rs", b"")])),
        ("groups.zip", zip(&[("Team C_7_assignsubmission_file/solution.rs", b"")])),
        ("anonymous.zip", zip(&[("anon_12345_70_solution.rs", b"")])),
        ("canvas.csv", canvas.into()),
        ("moodle.csv", moodle.into()),
        ("plan.toml", "[points.ping]\nfaults = 5".into()),
    ];
    for (name, bytes) in files {
        fs::write(dir.join(name), bytes).unwrap();
    }

    let errors = [
        "anonymous.zip --lab ping",
        "canvas.zip --lab ping --roster moodle.csv",
        "canvas.zip --lab ping --roster canvas.csv",
        "canvas.zip --lab ping --roster canvas.csv --assignment Mapping",
        "groups.zip --lab ping --roster canvas.csv",
        "groups.zip --lab ping --roster moodle.csv",
        "canvas.zip --lab ping --plan plan.toml",
        "canvas.zip --lab ping --regrade 8",
        "canvas.zip --lab open-raft",
    ]
    .map(|line| {
        let (code, _, error) = lab(&dir, &format!("gradebook {line} --out out"));
        assert_eq!(code, Some(2), "{line}: {error}");
        error.lines().last().unwrap_or_default().to_owned()
    });
    assert_snapshot!(errors.join("\n"), @r#"
    error: anonymous.zip is not an export of Canvas (Download Submissions) or of Moodle (Download all submissions): no file has the id of a student in its name, as in doejane_101_201_solution.rs. Canvas leaves it out while grading is anonymous. Found: anon_12345_70_solution.rs
    error: --roster moodle.csv: the submissions are from Canvas, and this file lacks the column ID or the row Points Possible. In Canvas, choose Grades, Export
    error: --roster canvas.csv: it is not clear which column gets the points; give --assignment one of "Mapping (1)", "ping 1 (2)", "ping 2 (3)"
    error: --roster: it has none of the students of the export. Is it for another course or assignment?
    error: --roster canvas.csv: the submissions are from Moodle, and this file lacks the column Identifier. Set Moodle's language to English, and choose Download grading worksheet in the assignment
    error: --roster: participant 7 is Ada B in the roster, and Team C in the export. Download both again. An assignment for groups needs `lab grade`
    error: --plan plan.toml: ping has no part "faults"; its parts are a_ping_gets_a_pong, the_client_is_answered, lost_pings_are_sent_again, it_holds_in_every_order, it_survives_faults
    error: --regrade 8: the export has no student with this id
    error: a submission to open-raft is a program that can read and change the results of the whole class. Grade each in a sandbox of its own (docs/grading.md), or give --trust-submissions
    "#);
}

#[test]
fn the_handout_and_the_tests_of_an_export_have_the_points_of_its_plan() {
    let dir = folder("own-plan");
    let plan = "labs = ['ping']\nweeks = [{ chapters = [1], work = 'all', hours = 2 }]\n\
                points.ping.it_survives_faults = 125";
    fs::write(dir.join("course.toml"), plan).unwrap();
    assert_eq!(lab(&dir, "export --plan course.toml -o class").0, Some(0));

    let read = |path| fs::read_to_string(dir.join("class").join(path)).unwrap();
    assert!(read("README.md").contains("| all | 2 |"));
    assert!(read("ping/README.md").contains("| `it_survives_faults` | 125 |"));
    assert!(read("ping/tests/lab.rs").contains("0 of 200 points"));
}
