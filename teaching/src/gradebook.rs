//! `synod lab gradebook`: grades the export of a class, and writes what its platform imports.
use std::{collections::BTreeMap, fs, path::PathBuf, time::Instant};

use clap::Args;

use self::{
    platform::{Export, Student},
    records::{Record, Records},
    report::{IMPORT, Report},
    roster::Roster,
};
use crate::{
    Checkout, Error, Result,
    commands::{DeskArgs, RubricArgs},
    kills,
    marking::{Marker, Work, progress},
};

pub(crate) mod platform;
mod roster;
mod records;
mod report;

pub(crate) const EXAMPLES: &str = "\
Examples:
  # Grade a class. After an interruption, the same command goes on
  synod lab gradebook submissions.zip --lab ping --roster grades.csv --out ping

  # Grade another file for the student with the id 4711
  synod lab gradebook submissions.zip --lab ping --roster grades.csv \\
    --out ping --regrade 4711=solution.rs

Exit code: 0 each submission has points, 1 some could not be graded, 2 a usage
error, 10 an error of the machine.";

#[derive(Debug, Args)]
pub(crate) struct GradebookArgs {
    /// The zip file of Canvas's Download Submissions or of Moodle's Download all submissions, or its folder
    #[arg(value_name = "EXPORT")]
    export: PathBuf,
    /// The lab
    #[arg(long, value_name = "NAME")]
    lab: String,
    /// The directory for the results. If it has some, only new and changed submissions are graded
    #[arg(long, short, value_name = "DIR")]
    out: PathBuf,
    /// Canvas's export of the gradebook, or Moodle's grading worksheet. It lists all students, and has the
    /// assignment's points
    #[arg(long, value_name = "CSV")]
    roster: Option<PathBuf>,
    /// The title of the assignment in Canvas [default: the one with the lab's name in it]
    #[arg(long, value_name = "TITLE")]
    assignment: Option<String>,
    /// Grade this student again, or this folder or file for them; may be repeated
    #[arg(long, value_name = "ID[=PATH]", value_parser = regrade)]
    regrade: Vec<(u64, Option<PathBuf>)>,
    /// Grade an open lab, although each submission can then read and change all results (docs/grading.md)
    #[arg(long)]
    trust_submissions: bool,
    #[command(flatten)]
    rubric: RubricArgs,
    #[command(flatten)]
    desk: DeskArgs,
}

fn regrade(text: &str) -> std::result::Result<(u64, Option<PathBuf>), String> {
    let (id, path) = text.split_once('=').map_or((text, None), |(id, path)| (id, Some(PathBuf::from(path))));
    let id = id.parse().map_err(|_| "give a student's id, as the column id of points.csv has it")?;
    match path {
        Some(path) if !path.exists() => Err(format!("{} is neither a folder nor a file", path.display())),
        path => Ok((id, path)),
    }
}

/// A submission that is to be graded.
struct Task {
    student: Student,
    /// The digest of the student's submission in the export.
    upload: Option<u64>,
    /// The note that the instructor has named another file.
    note: Option<String>,
}

pub(crate) fn gradebook(
    checkout: &Checkout,
    args: &GradebookArgs,
    has_judge: bool,
    print: &mut dyn FnMut(&str) -> Result,
) -> Result<bool> {
    let marker = Marker::new(checkout, &args.lab, &args.rubric, args.desk.options(checkout)?, has_judge)?;
    if marker.lab.is_open && !args.trust_submissions {
        return Err(Error::Usage(format!(
            "a submission to {} is a program that can read and change the results of the whole class. Grade each \
             in a sandbox of its own (docs/grading.md), or give --trust-submissions",
            args.lab
        )));
    }

    let export = Export::open(&args.export)?;
    let roster =
        Roster::read(args.roster.as_deref(), export.platform, args.assignment.as_deref(), &marker.lab)?;
    roster.check(&export.students().collect::<Vec<_>>())?;

    let mut records = Records::open(&args.out, export.platform, &marker)?;
    let before = records.all.iter().map(|(id, record)| (*id, record.grade.points)).collect();
    let mut tasks = new_and_changed(&export, &marker, args, &mut records)?;
    for (id, path) in &args.regrade {
        add_regrade(*id, path.as_ref(), &export, &roster, &marker, &records, &mut tasks)?;
    }

    if !tasks.is_empty() {
        // After an interruption, the import of an earlier run must not pass for the new one.
        let _ = fs::remove_file(args.out.join(IMPORT));
        let (tasks, works): (Vec<Task>, Vec<Work>) = tasks.into_values().unzip();
        grade(&marker, &tasks, &works, &mut records)?;
    }

    let report = Report::new(&marker.lab, &roster, &records);
    report.write(&args.out)?;
    print(&report.summary(&args.out, &export, &before))?;
    Ok(report.is_complete())
}

/// Returns the submissions of the export that have no grade yet, or whose grade may no longer hold.
fn new_and_changed(
    export: &Export,
    marker: &Marker<'_>,
    args: &GradebookArgs,
    records: &mut Records,
) -> Result<BTreeMap<u64, (Task, Work)>> {
    let mut tasks = BTreeMap::new();
    for (student, work) in export.works(marker)? {
        let upload = Some(work.digest());
        let is_named = args.regrade.iter().any(|(id, _)| *id == student.id);
        match records.of_upload(student.id, upload)? {
            Some(record) if !is_named && is_final(&record, marker) => {
                // An extension changes the late flag, and not the code.
                let current = records.all.get(&student.id);
                if current.is_none_or(|current| (&current.student, current.upload) != (&student, upload)) {
                    records.save(Record { student, ..record })?;
                }
            }
            _ => drop(tasks.insert(student.id, (Task { student, upload, note: None }, work))),
        }
    }
    Ok(tasks)
}

/// A grade is not final if the machine killed a process, or if higher limits may give more points.
fn is_final(record: &Record, marker: &Marker<'_>) -> bool {
    let (old, new) = (record.limits, marker.options.limits);
    let has_higher_limits = new.seconds > old.seconds || new.memory_mib > old.memory_mib;
    let may_gain = has_higher_limits && !record.grade.is_full() && !record.is_of_another_file;
    kills::check(&record.grade).is_ok() && !may_gain
}

/// Replaces a student's submission by the one at `path`, if there is one. Without a path, the student must be
/// among the tasks already.
fn add_regrade(
    id: u64,
    path: Option<&PathBuf>,
    export: &Export,
    roster: &Roster,
    marker: &Marker<'_>,
    records: &Records,
    tasks: &mut BTreeMap<u64, (Task, Work)>,
) -> Result {
    let unknown = || Error::Usage(format!("--regrade {id}: the export has no student with this id"));
    let Some(path) = path else { return if tasks.contains_key(&id) { Ok(()) } else { Err(unknown()) } };

    let (student, upload) = match (tasks.remove(&id), records.all.get(&id), roster.get(id)) {
        (Some((task, _)), _, _) => (task.student, task.upload),
        (None, Some(record), _) => (record.student.clone(), record.upload),
        (None, None, Some(enrolled)) => (Student::without_upload(export.platform, id, &enrolled.name), None),
        (None, None, None) => return Err(unknown()),
    };
    let file = path.file_name().unwrap_or_default().to_string_lossy();
    let note = Some(format!("{file} was graded in place of the upload"));
    tasks.insert(id, (Task { student, upload, note }, marker.read(path)));
    Ok(())
}

fn grade(marker: &Marker<'_>, tasks: &[Task], works: &[Work], records: &mut Records) -> Result {
    let kept =
        records.all.keys().filter(|id| tasks.binary_search_by_key(id, |task| &task.student.id).is_err());
    progress(&format!("to grade: {}; graded before: {}", tasks.len(), kept.count()));

    let began = std::cell::Cell::new(Instant::now());
    let mut done = 0;
    marker.grade_all(works, &mut || began.set(Instant::now()), &mut |index, mut grade| {
        let Task { student, upload, note } = &tasks[index];
        grade.notes.extend(note.clone());
        let points = grade.points.map_or("not graded".to_owned(), |points| points.to_string());
        let line = format!("{} ({}): {points}", student.name, student.id);

        records.save(Record {
            student: student.clone(),
            upload: *upload,
            is_of_another_file: note.is_some(),
            fingerprint: works[index].fingerprint(),
            limits: marker.options.limits,
            grade,
        })?;

        done += 1;
        let minutes_left = began.get().elapsed().as_secs() as usize * (tasks.len() - done) / done / 60;
        let left = if minutes_left > 0 { format!("; about {minutes_left} min left") } else { String::new() };
        progress(&format!("[{done}/{}] {line}{left}", tasks.len()));
        Ok(())
    })
}
