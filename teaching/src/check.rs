//! Tests a lab by grading its reference solution, an empty solution, and its typical mistakes.
use crate::{Bodies, Desk, DeskOptions, Format, Grade, Lab, Project, Result, Submission, cut::TODO_PREFIX};

/// The maximum number of steps in the feedback on a typical mistake.
const MAX_STEPS: usize = 30;

/// Checks a lab, and says whether it holds. `print` gets a line for each check, followed by the grade if it
/// fails or `shows_all` is set.
///
/// # Errors
/// The lab cannot be cut or built.
pub fn check(
    project: &Project,
    options: &DeskOptions,
    shows_all: bool,
    print: &mut dyn FnMut(&str) -> Result,
) -> Result<bool> {
    let desk = Desk::open(project, options)?;
    let lab = &project.lab;
    let mut holds = desk.warnings.is_empty();
    let mark = |holds| if holds { '✓' } else { '✗' };
    print(&format!(
        "{} {}: it compiles without a warning\n{}",
        mark(holds),
        lab.name,
        desk.warnings.concat()
    ))?;
    let mut expect = |claim: &str, bodies, judged: &Lab, is_right: &dyn Fn(&Grade) -> bool| {
        let is_mistake = matches!(bodies, Bodies::Mistaken(_));
        let submission = Submission {
            module: project.module(bodies),
            ..Submission::of(claim, &project.solution(bodies)?)
        };
        let grade = desk.grade_parts(&submission, judged)?;
        let is_right = is_right(&grade);
        holds &= is_right;
        let result = match grade.failed().map(|(_, feedback)| feedback.steps).max() {
            Some(steps) if is_mistake => format!("explained in at most {steps} steps"),
            _ => format!("{} of {}", grade.points.unwrap_or(0), grade.of),
        };
        let row = format!("{} {}: {claim} ({result})\n", mark(is_right), lab.name);
        print(&if shows_all || !is_right { row + &Format::Text.write(&[grade]) } else { row })
    };
    expect("the reference gets all points", Bodies::Reference, lab, &Grade::is_full)?;
    let todo_panic = format!("not yet implemented: {TODO_PREFIX}");
    expect("`todo!` gets none, and the first part says what to write", Bodies::Todo, lab, &|grade| {
        grade.points == Some(0) && grade.failed().any(|(_, feedback)| feedback.text.contains(&todo_panic))
    })?;
    expect("empty bodies get none", Bodies::Empty, lab, &|grade| {
        grade.points == Some(0) && grade.problem.is_none()
    })?;
    for mistake in lab.all_mistakes() {
        let claim = format!("\"{}\" loses {}", mistake.name, mistake.loses.join(", "));
        // The other parts are not judged, because each one that fails would shrink a counterexample.
        let mut listed = lab.clone();
        listed.parts.retain(|part| mistake.loses.contains(&part.name));
        expect(&claim, Bodies::Mistaken(mistake), &listed, &|grade| {
            grade.failed().count() == listed.parts.len()
                && grade.failed().all(|(_, feedback)| feedback.steps <= MAX_STEPS)
        })?;
    }
    Ok(holds)
}
