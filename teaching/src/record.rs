//! `cargo lab record`: stores what the reference does in a lab's generated states.
//!
//! Some checks of a lab run the student's functions in fixed, randomly generated states, and compare the
//! results with this recording of the reference solution.
//!
//! A scenario runs in a thousand states. It notes a fact with `case.rule(…)` if safety or progress depends on
//! it, and with `case.detail(…)` if a difference is harmless. The rules give 10 points and the details 5, so
//! that a detail costs less than any bug. A fact must have the same value for every correct solution, and one
//! that only one side notes is not compared.
//!
//! Generate only states that can occur. If a solution may choose what it stores, reach the state through its
//! own handlers.
use std::{fs, process::Command};

use crate::{
    Bodies, Checkout, Desk, DeskOptions, Error, Lab, Project, Result, grader::cargo, limits,
    project::RECORDING,
};

/// Writes the lab's `recorded.json`, and returns a line that says so.
pub(crate) fn record(checkout: &Checkout, lab: &Lab, options: &DeskOptions) -> Result<String> {
    if !lab.parts.iter().any(|part| part.name.starts_with("generated_states")) {
        return Err(Error::Usage(format!(
            "{} has no part `generated_states…`, so it records nothing",
            lab.name
        )));
    }
    let name = format!("teaching/courses/{}/{RECORDING}", lab.name);
    let path = checkout.root().join(&name);
    // The grader includes the file, so it needs one to compile.
    if !path.exists() {
        fs::write(&path, "{}\n").map_err(Error::at(&path))?;
    }
    let project = Project::cut(checkout, lab)?;
    let desk = Desk::open(&project, options)?;
    let built = desk.build(&project.solution(Bodies::Reference)?, Command::new(cargo()))?;
    let program =
        built.program.ok_or_else(|| Error::Build { lab: lab.name.clone(), told: built.errors.concat() })?;
    let ended = limits::run(Command::new(program).arg("--record"), "")?;
    if !ended.status.success() {
        return Err(lab.wrong(format!("the reference fails a part: {}", ended.stderr)));
    }
    fs::write(&path, ended.stdout).map_err(Error::at(&path))?;
    Ok(format!("wrote {name}\n"))
}
