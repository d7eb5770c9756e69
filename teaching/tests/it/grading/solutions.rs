//! Grades the solutions in `tests/solutions`, whose README explains them. `cargo lab check` has built their labs already.
//!
//! Each folder is named after its lab, with `-2` for a second solution. It has a correct `base.rs`, and `cases.toml` lists variants of
//! that as text edits. Only `Right` variants may get all points, and each `Unsafe` one must score below each `Harmless` one.
use std::{fs, path::Path};

use serde::Deserialize;

#[derive(Deserialize)]
struct Cases {
    case: Vec<Case>,
}

#[derive(Deserialize)]
struct Case {
    name: String,
    kind: Kind,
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

/// Returns the name, the kind and the text of each solution in a folder, or none if there is no such folder.
fn solutions(folder: &str) -> Vec<(String, Kind, String)> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/solutions").join(folder);
    let read = |name: &str| fs::read_to_string(folder.join(name)).map(|text| text.replace("\r\n", "\n"));
    let Ok(base) = read("base.rs") else { return Vec::new() };
    let edited = |text: String, Edit { replace, by }: &Edit| {
        assert!(text.contains(replace), "{}: base.rs lacks {replace:?}", folder.display());
        text.replace(replace, by)
    };
    let Cases { case } = toml::from_str(&read("cases.toml").unwrap()).unwrap();
    let variants =
        case.into_iter().map(|case| (case.name, case.kind, case.edit.iter().fold(base.clone(), edited)));
    variants.chain([("base.rs".into(), Kind::Right, base.clone())]).collect()
}

/// Returns the text of a variant.
pub(super) fn variant(folder: &str, name: &str) -> String {
    solutions(folder).into_iter().find(|it| it.0 == name).unwrap().2
}

#[test]
#[cfg(feature = "grading-tests")]
fn only_right_solutions_get_all_points_and_unsafe_ones_get_less_than_harmless_ones() {
    use synod_teaching::{Checkout, Desk, DeskOptions, Project, Submission};

    let checkout = Checkout::open(None).unwrap();
    let mut found = 0;
    for lab in checkout.labs().unwrap() {
        let all = [solutions(&lab.name), solutions(&format!("{}-2", lab.name))].concat();
        found += all.len();
        if all.is_empty() {
            continue;
        }
        let project = Project::cut(&checkout, &lab).unwrap();
        let desk = Desk::open(&project, &DeskOptions::new(super::desk())).unwrap();
        let mut points = Vec::new();
        for (name, kind, text) in all {
            let grade = desk.grade(&Submission::of(&name, &text)).unwrap();
            assert!(
                grade.problem.is_none() && (grade.points == 100) == (kind == Kind::Right),
                "{kind:?}: {grade:#?}"
            );
            points.push((kind, grade.points));
        }
        let of = |kind| points.iter().filter(move |it| it.0 == kind).map(|it| it.1);
        assert!(of(Kind::Unsafe).max() < of(Kind::Harmless).min().or(Some(100)), "{}: {points:?}", lab.name);
    }
    assert!(found > 60, "{found}");
}
