//! Tests a lab by grading its reference solution, an empty solution, and its typical mistakes.
//!
//! A *part* is one graded check, and a solution *loses* it by failing. A `Desk` is the lab's build directory, in which solutions are
//! built and graded. `Bodies` selects the version of the student's functions that is graded.
use crate::{Bodies, Desk, DeskOptions, Format, Grade, Project, Result, Submission, cut::TODO_PREFIX};

/// The maximum number of steps in the feedback on a typical mistake.
const MAX_STEPS: usize = 30;

/// Checks a lab, and says whether it holds. `print` gets a line for each check, followed by the grade if it fails or `shows_all` is set.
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
    let mut expect = |claim: &str, bodies, is_right: &dyn Fn(&Grade) -> bool| {
        let grade = desk.grade(&Submission::of(claim, &project.solution(bodies)?))?;
        let is_right = is_right(&grade);
        holds &= is_right;
        let steps = grade.failed().map(|(_, feedback)| feedback.steps).max().filter(|_| grade.points > 0);
        let steps = steps.map(|steps| format!(", explained in at most {steps} steps")).unwrap_or_default();
        let row =
            format!("{} {}: {claim} ({} of {}{steps})\n", mark(is_right), lab.name, grade.points, grade.of);
        print(&if shows_all || !is_right { row + &Format::Text.write(&[grade]) } else { row })
    };
    expect("the reference gets all points", Bodies::Reference, &|grade| grade.points == grade.of)?;
    let todo_panic = format!("not yet implemented: {TODO_PREFIX}");
    expect("`todo!` gets none, and the first part says what to write", Bodies::Todo, &|grade| {
        grade.points == 0 && grade.failed().any(|(_, feedback)| feedback.text.contains(&todo_panic))
    })?;
    expect("empty bodies get none", Bodies::Empty, &|grade| grade.points == 0 && grade.problem.is_none())?;
    for mistake in &lab.mistakes {
        let claim = format!("\"{}\" loses {}", mistake.name, mistake.loses.join(", "));
        expect(&claim, Bodies::Mistaken(mistake), &|grade| {
            grade.failed().map(|(name, _)| name).eq(&mistake.loses)
                && grade.failed().all(|(_, feedback)| feedback.steps <= MAX_STEPS)
        })?;
    }
    Ok(holds)
}
