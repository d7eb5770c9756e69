//! `synod lab grade`: prints the grades of some submissions.
use std::path::PathBuf;

use clap::Args;

use super::{DeskArgs, RubricArgs};
use crate::{
    Checkout, Error, Format, Grade, Result,
    formats::{self, Reveal},
    gradebook::platform::Export,
    kills,
    marking::{Marker, Work, progress},
    submission::projects_in,
};

#[derive(Debug, Args)]
pub(super) struct GradeArgs {
    /// One directory, archive or source file per submission, or a class's export from Canvas or Moodle
    #[arg(value_name = "DIR", required = true)]
    folders: Vec<PathBuf>,
    /// The lab [default: the one that most submissions name]
    #[arg(long, value_name = "NAME")]
    lab: Option<String>,
    #[command(flatten)]
    rubric: RubricArgs,
    /// The output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
    /// With --format gradescope: when students see the results of the secret seeds, and their total
    #[arg(long, value_name = "WHEN", value_enum, default_value_t)]
    reveal_secret: Reveal,
    #[command(flatten)]
    desk: DeskArgs,
}

pub(super) fn grade(
    checkout: &Checkout,
    args: &GradeArgs,
    has_judge: bool,
    print: &mut dyn FnMut(&str) -> Result,
) -> Result<bool> {
    let format = args.format;
    let folders: Vec<_> =
        args.folders.iter().flat_map(|folder| synod_cli_shell::expand_wildcards(folder)).collect();
    if format == Format::Gradescope && folders.len() > 1 {
        return Err(Error::Usage("--format gradescope is for one submission; csv and json take many".into()));
    }
    if let Some(missing) = folders.iter().find(|folder| folder.symlink_metadata().is_err()) {
        return Err(Error::Usage(format!(
            "{} is neither a folder nor a file; name the folder or the file of each submission",
            missing.display()
        )));
    }

    let lab = args.lab.clone().map_or_else(|| lab_of_most(checkout, &folders), Ok)?;
    let marker = Marker::new(checkout, &lab, &args.rubric, args.desk.options(checkout)?, has_judge)?;
    let mut works = Vec::new();
    for folder in &folders {
        let class = Export::open(folder).ok().filter(|it| format != Format::Gradescope && it.is_of_a_class());
        match class {
            Some(class) => works.extend(class.works(&marker)?.into_iter().map(|(_, work)| work)),
            None => works.push(marker.read(folder)),
        }
    }

    let grades = grade_in_order(&marker, &works, &mut |grades| print(&format.latest(grades)))?;
    if format == Format::Gradescope {
        // Gradescope publishes a grade unread, so a fault of the machine must leave none.
        kills::check(&grades[0])?;
        print(&formats::gradescope(&grades[0], args.reveal_secret))?;
    } else {
        print(&format.end(&grades))?;
    }
    Ok(grades.iter().all(Grade::is_full))
}

/// Grades in parallel, and calls `report` with the grades so far whenever the next one in order is ready.
fn grade_in_order(
    marker: &Marker<'_>,
    works: &[Work],
    report: &mut dyn FnMut(&[Grade]) -> Result,
) -> Result<Vec<Grade>> {
    let announce = |index: usize| {
        if let Some(work) = works.get(index) {
            progress(&format!("[{}/{}] {}", index + 1, works.len(), work.name()));
        }
    };

    let mut grades = Vec::new();
    let mut early = vec![None; works.len()];
    marker.grade_all(works, &mut || announce(0), &mut |index, grade| {
        early[index] = Some(grade);
        while let Some(grade) = early.get_mut(grades.len()).and_then(Option::take) {
            grades.push(grade);
            report(&grades)?;
            announce(grades.len());
        }
        Ok(())
    })?;
    Ok(grades)
}

fn lab_of_most(checkout: &Checkout, folders: &[PathBuf]) -> Result<String> {
    // One level down is the project of an exported repository. Several projects there may as well be a whole
    // class.
    let only = |folder: &PathBuf| <[_; 1]>::try_from(projects_in(folder, 1)).ok().map(|[(_, lab)]| lab);
    let mut claimed: Vec<String> = folders.iter().filter_map(only).collect();
    claimed.retain(|name| checkout.lab(name).is_ok());

    let is_of_most =
        |name: &&String| 2 * claimed.iter().filter(|other| other == name).count() > claimed.len();
    claimed.iter().find(is_of_most).cloned().ok_or_else(|| {
        Error::Usage("it is not clear which lab to grade; say which: --lab NAME. For a folder of submissions, write FOLDER/*".into())
    })
}
