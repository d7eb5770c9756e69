//! The subcommands that a student runs in a project.
use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

use crate::{
    Checkout, DeskOptions, Error, Format, Lab, Project, Result, Submission,
    grader::cargo,
    hand_in, hints, kills,
    marking::progress,
    open_labs::{Grader, NodeSubmission},
    project::SOLUTION,
    rules::admitted,
    submission::claimed_lab,
};

/// Returns the lab of the project that has this folder in it, and the project's own folder.
fn project_around(checkout: &Checkout, folder: &Path) -> Result<(Lab, PathBuf)> {
    let whole = dunce::canonicalize(folder).unwrap_or_default();
    match whole.ancestors().find_map(|folder| Some((claimed_lab(folder)?, folder))) {
        Some((name, folder)) => Ok((checkout.lab(&name)?, folder.to_owned())),
        None => Err(Error::Usage(format!(
            "{} is not a lab project: go to the folder of one lab, which has its README.md",
            if folder == Path::new(".") { "this folder".into() } else { folder.display().to_string() }
        ))),
    }
}

/// Runs the project's own tests, which are built already.
pub(super) fn status(
    checkout: &Checkout,
    folder: &Path,
    parts: &[String],
    has_judge: bool,
    print: &mut dyn FnMut(&str) -> Result,
) -> Result<bool> {
    let (lab, folder) = project_around(checkout, folder)?;
    let chosen = lab.only(parts, false)?;
    print(&format!("{}\n\n", lab.title))?;
    if lab.is_open {
        let failures = folder.join("synod-failures");
        let grader = Grader::open(checkout, &chosen, &DeskOptions::new(checkout.build_dir()), has_judge)?;
        let submission = NodeSubmission::read(&folder, &lab.name);
        let grade =
            grader.grade(&submission, Some(&failures), &|part| progress(&format!("testing {part}")))?;
        kills::check(&grade)?;
        if let Some((part, _)) = grade.failed().next() {
            // Without this file, `hint` takes the first part.
            let _ = fs::write(failures.join("last"), part);
        }
        return print(&Format::Text.write(std::slice::from_ref(&grade))).map(|()| grade.is_full());
    }
    // The grader refuses a solution with a forbidden word, such as `extern`, so the student gets the same
    // verdict here.
    if let Err(why) = hand_in::text(&folder, SOLUTION).and_then(|solution| admitted(&solution)) {
        return print(&format!("{why}\n\n0 of {} points\n", chosen.points())).map(|()| false);
    }
    let ended =
        lab_test_command(&folder).arg("--status").args(parts).output().map_err(Error::starting(cargo()))?;
    // If there is no verdict, the build failed, so the compiler's output is shown.
    print(&String::from_utf8_lossy(if ended.stdout.is_empty() { &ended.stderr } else { &ended.stdout }))?;
    // The project's judge exits with 10 if the process of a part was killed, and Cargo passes that on.
    if ended.status.code() == Some(10) || kills::was_killed(ended.status) {
        return Err(kills::error());
    }
    for note in Submission::read(&folder, &Project::cut(checkout, &lab)?).notes {
        print(&format!("the grader will note: {note}\n"))?;
    }
    Ok(ended.status.success())
}

pub(super) fn hint(
    checkout: &Checkout,
    lab: Option<&str>,
    part: Option<String>,
    level: u8,
) -> Result<String> {
    // `status` takes a project's folder in this place, so people type one here too.
    let (folder, part) = match part {
        Some(folder) if claimed_lab(Path::new(&folder)).is_some() => (folder, None),
        part => (".".to_owned(), part),
    };
    let (lab, failed_last) = match lab {
        Some(name) => (checkout.lab(name)?, None),
        None => {
            let (lab, folder) = project_around(checkout, Path::new(&folder))?;
            if folder.join(hints::NO_HINTS).exists() {
                return Err(Error::Usage("this course gives no hints".into()));
            }
            (lab, fs::read_to_string(folder.join("synod-failures/last")).ok())
        }
    };
    let name = part.or(failed_last).unwrap_or_else(|| lab.parts[0].name.clone());
    let Some(part) = lab.parts.iter().find(|part| part.name == name) else {
        return Err(Error::Usage(format!(
            "{} has no part {name:?}; its parts are {}",
            lab.name,
            lab.part_names()
        )));
    };
    Ok(hints::hint(part, level))
}

pub(super) fn play(checkout: &Checkout, words: impl Iterator<Item = String>) -> Result<bool> {
    let (lab, folder) = project_around(checkout, Path::new("."))?;
    if lab.is_open {
        return Err(Error::Usage(
            "an open lab has no debugger; `status` saves the timeline of a failure in synod-failures/".into(),
        ));
    }
    let ended =
        lab_test_command(&folder).arg("--play").args(words).status().map_err(Error::starting(cargo()))?;
    if ended.success() { Ok(true) } else { Err(Error::Usage("the debugger did not start".into())) }
}

fn lab_test_command(project: &Path) -> Command {
    let mut test = Command::new(cargo());
    test.args(["test", "--quiet", "--test", "lab", "--"]).current_dir(project);
    test
}
