//! Grades the solutions in `tests/solutions`, whose README explains them. `cargo lab check` has built their
//! labs already.
//!
//! Each folder is named after its lab, with `-2` to `-4` for a further solution. It has a correct `base.rs`,
//! and `cases.toml` lists variants of that as text edits. Only `Right` variants may get all points, and each
//! `Unsafe` one must score below each `Harmless` one.
use std::{fs, path::Path};

use serde::Deserialize;

#[derive(Deserialize)]
struct Cases {
    case: Vec<Case>,
}

#[derive(Deserialize)]
#[cfg_attr(
    not(feature = "grading-tests"),
    allow(dead_code, reason = "only the grading tests read what a case expects")
)]
struct Case {
    name: String,
    kind: Kind,
    /// The one part in which a wrong variant is graded.
    loses: Option<String>,
    /// A piece of the feedback on that part.
    says: Option<String>,
    edit: Vec<Edit>,
}

#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Kind {
    Right,
    Harmless,
    Wrong,
    Unsafe,
}

#[derive(Deserialize)]
struct Edit {
    replace: String,
    by: String,
}

/// Returns each solution in a folder with its text, or none if there is no such folder.
fn solutions(folder: &str) -> Vec<(Case, String)> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/solutions").join(folder);
    let read = |name: &str| fs::read_to_string(folder.join(name)).map(|text| text.replace("\r\n", "\n"));
    let Ok(base) = read("base.rs") else { return Vec::new() };
    let edited = |text: String, Edit { replace, by }: &Edit| {
        assert!(text.contains(replace), "{}: base.rs lacks {replace:?}", folder.display());
        text.replace(replace, by)
    };
    let Cases { mut case } = toml::from_str(&read("cases.toml").unwrap()).unwrap();
    case.push(Case { name: "base.rs".into(), kind: Kind::Right, loses: None, says: None, edit: Vec::new() });
    let texts: Vec<String> = case.iter().map(|case| case.edit.iter().fold(base.clone(), edited)).collect();
    case.into_iter().zip(texts).collect()
}

/// Returns the text of a variant.
pub(super) fn variant(folder: &str, name: &str) -> String {
    solutions(folder).into_iter().find(|(case, _)| case.name == name).unwrap().1
}

#[cfg(feature = "grading-tests")]
mod graded {
    use synod_teaching::{Bodies, Checkout, Desk, DeskOptions, Grade, Project, Submission};

    use super::{Case, Kind, solutions, variant};
    use crate::grading::desk;

    /// Grades a solution that must compile, and prints a line with the parts that it loses.
    fn grade(desk: &Desk<'_>, name: &str, text: &str) -> Grade {
        let grade = desk.grade(&Submission::of(name, text)).unwrap();
        assert!(grade.problem.is_none(), "{grade:#?}");
        let lost: Vec<&str> = grade.failed().map(|(part, _)| part).collect();
        println!("{}: {name}: {:?} points, loses {lost:?}", grade.lab, grade.points);
        grade
    }

    fn project(lab: &str) -> Project {
        let checkout = Checkout::open(None).unwrap();
        Project::cut(&checkout, &checkout.lab(lab).unwrap()).unwrap()
    }

    /// Each of these labs has so many solutions that it gets a test of its own, which can run alone.
    const LARGE_SETS: [&str; 5] = ["paxos", "paxos-project", "raft-log", "raft-project", "swim"];

    #[test]
    fn solutions_of_paxos_get_fair_points() {
        assert_fair_points(|lab| lab == "paxos");
    }

    #[test]
    fn solutions_of_paxos_project_get_fair_points() {
        assert_fair_points(|lab| lab == "paxos-project");
    }

    #[test]
    fn solutions_of_raft_log_get_fair_points() {
        assert_fair_points(|lab| lab == "raft-log");
    }

    #[test]
    fn solutions_of_raft_project_get_fair_points() {
        assert_fair_points(|lab| lab == "raft-project");
    }

    #[test]
    fn solutions_of_swim_get_fair_points() {
        assert_fair_points(|lab| lab == "swim");
    }

    #[test]
    fn solutions_of_other_labs_get_fair_points() {
        assert_fair_points(|lab| !LARGE_SETS.contains(&lab));
    }

    /// Asserts that only right solutions get all points, and that unsafe ones get fewer than harmless ones.
    fn assert_fair_points(is_selected: impl Fn(&str) -> bool) {
        let mut found = 0;
        let mut flaws = Vec::new();
        let labs = Checkout::open(None).unwrap().labs().unwrap();
        for lab in labs.into_iter().filter(|lab| is_selected(&lab.name)) {
            let all: Vec<_> = ["", "-2", "-3", "-4"]
                .iter()
                .flat_map(|end| solutions(&format!("{}{end}", lab.name)))
                .collect();
            found += all.len();
            if all.is_empty() {
                continue;
            }
            let project = project(&lab.name);
            let desk = Desk::open(&project, &DeskOptions::new(desk())).unwrap();
            let mut points = Vec::new();
            for (Case { name, kind, loses, says, .. }, text) in all {
                if let Some(part) = loses {
                    let mut only = lab.clone();
                    only.parts.retain(|it| it.name == part);
                    let grade = desk.grade_parts(&Submission::of(&name, &text), &only).unwrap();
                    let says = says.unwrap_or_default();
                    let is_lost = grade.failed().any(|(_, feedback)| feedback.text.contains(&says));
                    flaws.extend((!is_lost).then(|| format!("{kind:?}: {grade:#?}")));
                    continue;
                }
                let grade = grade(&desk, &name, &text);
                if grade.is_full() != (kind == Kind::Right) {
                    flaws.push(format!("{kind:?}: {grade:#?}"));
                }
                points.push((kind, grade.points.unwrap()));
            }
            let of = |kind| points.iter().filter(move |it| it.0 == kind).map(|it| it.1);
            if of(Kind::Unsafe).max() >= of(Kind::Harmless).min().or(Some(100)) {
                flaws.push(format!("{}: {points:?}", lab.name));
            }
        }
        assert!(flaws.is_empty(), "{}", flaws.join("\n"));
        assert!(found > 15, "only {found} solutions were found");
    }

    /// Sends each message again that a function has sent once since the effect number `first`.
    const REPEAT: &str = "
fn repeat<N: synod_protocol::Node>(first: usize, out: &mut synod_protocol::Effects<N>) {
    let effects = out.as_slice()[first..].to_vec();
    for effect in &effects {
        if let synod_protocol::Effect::Send(to, message) = effect
            && effects.iter().filter(|other| *other == effect).count() == 1
        {
            out.send(*to, message.clone());
        }
    }
}
";

    /// Makes each function of a solution that has the parameter `out` send its messages twice.
    fn chatty(solution: &str) -> String {
        let functions = solution.split_inclusive("\n}\n").map(|function| match function.split_once(" {\n") {
            Some((head, body)) if head.contains("out: &mut Effects") => {
                let body = body.trim_end();
                format!(
                    "{head} {{\nlet first_effect = out.as_slice().len();\nlet result = (|| {{\n{body})();\n\
                     repeat(first_effect, out);\nresult\n}}\n"
                )
            }
            _ => function.to_owned(),
        });
        functions.collect::<String>() + REPEAT
    }

    #[test]
    fn a_reference_that_sends_everything_twice_loses_at_most_the_details() {
        let mut flaws = Vec::new();
        for lab in [
            "ping",
            "exactly-once",
            "overload",
            "mapreduce",
            "two-phase-commit",
            "commit-wait",
            "chain-replication",
            "swim",
            "paxos",
            "raft-election",
            "raft-log",
            "raft-snapshots",
            "bracha",
        ] {
            let project = project(lab);
            let text = chatty(&project.solution(Bodies::Reference).unwrap());
            assert!(text.contains("first_effect"), "no function of {lab} sends");
            let desk = Desk::open(&project, &DeskOptions::new(desk())).unwrap();
            let grade = grade(&desk, "sends everything twice", &text);
            if grade.failed().any(|(part, _)| !part.ends_with("in_detail")) {
                flaws.push(format!("{grade:#?}"));
            }
        }
        assert!(flaws.is_empty(), "{}", flaws.join("\n"));
    }

    #[test]
    fn an_endless_exchange_is_drawn_in_a_few_rows() {
        let project = project("chain-replication");
        let desk = Desk::open(&project, &DeskOptions::new(desk())).unwrap();
        let name = "answers each acknowledgement with all of Sent";
        let grade = grade(&desk, name, &variant("chain-replication", name));
        for part in ["losses_are_made_up_for", "it_survives_faults"] {
            let (_, feedback) = grade.failed().find(|it| it.0 == part).expect(part);
            assert!(
                feedback.text.contains("leads to the next one") && feedback.steps <= 15,
                "{}",
                feedback.text
            );
        }
    }
}
