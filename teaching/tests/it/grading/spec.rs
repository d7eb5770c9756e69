//! The lab `lease-lock` grades the meaning of a TLA+ module, and not its spelling.
use std::fs;

use synod_teaching::{Bodies, Checkout, Desk, DeskOptions, Project, Submission};

use crate::{folder, grading::desk};

#[test]
fn another_right_module_gets_all_points_and_is_not_kept_for_the_next_submission() {
    let checkout = Checkout::open(None).unwrap();
    let project = Project::cut(&checkout, &checkout.lab("lease-lock").unwrap()).unwrap();
    let solution = project.solution(Bodies::Reference).unwrap();
    let dir = folder("another-module");
    fs::write(dir.join("solution.rs"), &solution).unwrap();
    fs::write(dir.join("Lease.tla"), include_str!("../../solutions/lease-lock/Lease.tla")).unwrap();
    let desk = Desk::open(&project, &DeskOptions::new(desk())).unwrap();
    let grade = desk.grade(&Submission::read(&dir, &project)).unwrap();
    assert_eq!(grade.points, Some(100), "{grade:#?}");
    assert_eq!(desk.grade(&Submission::of("without a module", &solution)).unwrap().points, Some(0));
}
