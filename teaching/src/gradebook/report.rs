//! The files that the instructor takes from a gradebook's folder, and the summary of the class.
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::Path,
};

use super::{
    platform::{Export, Platform},
    records::{Record, Records},
    roster::Roster,
};
use crate::{
    Error, Format, Grade, Lab, Result, archive,
    commands::word,
    formats::{csv_cells, csv_header, csv_line},
    hand_in::sanitize,
    submission::PASSED_OVER,
};

pub(super) const IMPORT: &str = "import.csv";
const POINTS: &str = "points.csv";
const FEEDBACK: &str = "feedback";
const FEEDBACK_ZIP: &str = "feedback.zip";

/// A student of the export or of the roster.
struct Row<'a> {
    id: u64,
    name: &'a str,
    is_late: Option<bool>,
    /// A student who handed in nothing has no record.
    record: Option<&'a Record>,
    /// Remarks that the grade does not have.
    notes: Vec<String>,
}

impl Row<'_> {
    fn points(&self) -> Option<u32> {
        self.record?.grade.points
    }

    fn label(&self) -> String {
        format!("{} ({})", self.name, self.id)
    }
}

pub(super) struct Report<'a> {
    lab: &'a Lab,
    roster: &'a Roster,
    rows: Vec<Row<'a>>,
    /// The indexes of the rows that have the same code, for each code that several have.
    equal: Vec<Vec<usize>>,
}

impl<'a> Report<'a> {
    pub(super) fn new(lab: &'a Lab, roster: &'a Roster, records: &'a Records) -> Report<'a> {
        let enrolled = roster.enrolled.iter().flat_map(BTreeMap::keys);
        let ids: BTreeSet<u64> = records.all.keys().chain(enrolled).copied().collect();
        let mut rows: Vec<Row<'_>> =
            ids.into_iter().map(|id| row(id, roster, records.all.get(&id))).collect();
        rows.sort_by_key(|row| (row.name.to_lowercase(), row.id));

        let mut by_code: BTreeMap<u64, Vec<usize>> = BTreeMap::new();
        for (index, row) in rows.iter().enumerate() {
            // Code without points is left out, because many students hand in the unchanged starter code.
            if let Some(fingerprint) = row.record.and_then(|record| record.fingerprint)
                && row.points() > Some(0)
            {
                by_code.entry(fingerprint).or_default().push(index);
            }
        }
        let mut equal: Vec<Vec<usize>> = by_code.into_values().filter(|group| group.len() > 1).collect();
        equal.sort();
        Report { lab, roster, rows, equal }
    }

    pub(super) fn write(&self, out: &Path) -> Result {
        let write = |path: &Path, bytes: &[u8]| fs::write(path, bytes).map_err(Error::at(path));
        let mut feedback = BTreeMap::new();
        for row in &self.rows {
            let Some(Record { student, grade, .. }) = row.record else { continue };
            let text = Format::Text.write(&[Grade { submission: row.name.to_owned(), ..grade.clone() }]);
            feedback.insert(student.feedback_file.clone(), for_windows(&text));
        }

        // A new upload changes the name of its feedback, and the old file must not reach the student.
        let folder = out.join(FEEDBACK);
        let _ = fs::remove_dir_all(&folder);
        fs::create_dir_all(&folder).map_err(Error::at(&folder))?;
        for (name, bytes) in &feedback {
            write(&folder.join(name), bytes)?;
        }
        let path = out.join(FEEDBACK_ZIP);
        write(&path, &archive::zipped(&feedback).map_err(Error::at(&path))?)?;

        write(&out.join(POINTS), &for_windows(&self.points()))?;
        let share = |row: &Row<'_>| Some(f64::from(row.points()?) / f64::from(self.lab.points().max(1)));
        let shares: Vec<_> = self.rows.iter().map(|row| (row.id, row.name, share(row))).collect();
        write(&out.join(IMPORT), self.roster.import(&shares).as_bytes())
    }

    fn points(&self) -> String {
        let mut header = ["student", "id", "late", "equal_group"].map(String::from).to_vec();
        header.extend(csv_header(self.lab.parts.iter().map(|part| part.name.as_str())));
        let mut text = csv_line(header);

        let groups = (1..).zip(&self.equal);
        let groups: BTreeMap<usize, u32> =
            groups.flat_map(|(number, group)| group.iter().map(move |row| (*row, number))).collect();
        for (index, row) in self.rows.iter().enumerate() {
            let mut grade = match row.record {
                Some(record) => record.grade.clone(),
                None => Grade::without_points(self.lab, "handed in nothing"),
            };
            grade.notes.extend(row.notes.clone());

            let late = row.is_late.map_or("", |is_late| if is_late { "yes" } else { "no" });
            let group = groups.get(&index).map(u32::to_string).unwrap_or_default();
            let mut cells = vec![row.name.to_owned(), row.id.to_string(), late.to_owned(), group];
            cells.extend(csv_cells(&grade));
            text += &csv_line(cells);
        }
        text
    }

    /// Returns whether each submission has points.
    pub(super) fn is_complete(&self) -> bool {
        self.rows.iter().all(|row| row.record.is_none() || row.points().is_some())
    }

    /// `before` has the points that the students had before this command.
    pub(super) fn summary(&self, out: &Path, export: &Export, before: &BTreeMap<u64, Option<u32>>) -> String {
        let count =
            |is_counted: &dyn Fn(&Row<'_>) -> bool| self.rows.iter().filter(|row| is_counted(row)).count();
        let of = self.lab.points();
        let mut text = format!(
            "{}: {} with points, {} of them with all {of}; {} late\n",
            self.lab.name,
            count(&|row| row.points().is_some()),
            count(&|row| row.points() == Some(of)),
            count(&|row| row.is_late == Some(true)),
        );
        for (heading, lines) in self.lists(export, before) {
            if !lines.is_empty() {
                text += &format!("\n{heading}:\n  {}\n", lines.join("\n  "));
            }
        }

        let platform = export.platform;
        let (import, feedback) = match platform {
            Platform::Canvas => ("Grades, Import", "Re-Upload Submissions"),
            Platform::Moodle => ("Upload grading worksheet", "Upload multiple feedback files in a zip"),
        };
        let Roster { assignment, maximum, .. } = self.roster;
        let path = |name| word(&out.join(name));
        text + &format!(
            "\n{}: for you, with the points of each part and the notes\n\
             {}: for \"{import}\" in {platform:?}. It fills the column {assignment:?}, in which {of} points are {maximum}\n\
             {}: for \"{feedback}\"\n",
            path(POINTS),
            path(IMPORT),
            path(FEEDBACK_ZIP),
        )
    }

    /// Returns what the instructor should look at, under its headings.
    fn lists(&self, export: &Export, before: &BTreeMap<u64, Option<u32>>) -> [(&str, Vec<String>); 8] {
        // A row is listed if `detail` returns a text, which follows its name.
        let list = |detail: &dyn Fn(&Row<'_>) -> Option<String>| -> Vec<String> {
            self.rows.iter().filter_map(|row| Some(row.label() + &detail(row)?)).collect()
        };
        let unclear = list(&|row| {
            let grade = &row.record?.grade;
            grade.points.is_none().then(|| format!(": {}", grade.problem.as_deref().unwrap_or_default()))
        });
        let doubtful = list(&|row| {
            let grade = row.record.map(|it| &it.grade).filter(|it| it.points.is_some() && !it.is_full())?;
            grade.notes.iter().find_map(|note| Some(format!(": {}", note.strip_prefix(PASSED_OVER)?)))
        });
        let changed = list(&|row| {
            let shown = |points: Option<u32>| points.map_or("not graded".to_owned(), |it| it.to_string());
            let old = *before.get(&row.id).filter(|old| **old != row.points())?;
            Some(format!(": {} → {}", shown(old), shown(row.points())))
        });
        let absent = list(&|row| row.record.is_none().then(String::new));
        let excused =
            list(&|row| (row.record.is_some() && self.roster.get(row.id)?.is_excused()).then(String::new));
        let unknown = list(&|row| {
            (self.roster.enrolled.is_some() && self.roster.get(row.id).is_none()).then(String::new)
        });

        let group = |(number, rows): (u32, &Vec<usize>)| {
            let labels: Vec<String> = rows.iter().map(|row| self.rows[*row].label()).collect();
            format!("{number}. {}", labels.join("; "))
        };
        [
            ("Equal code, apart from white space", (1..).zip(&self.equal).map(group).collect()),
            ("Handed in nothing, so the import leaves their grades as they are", absent),
            ("Excused, and the import keeps that", excused),
            ("Not in the roster, so not in the import", unknown),
            (
                "Files that belong to no student, and were skipped",
                export.strays.iter().map(|it| sanitize(it)).collect(),
            ),
            ("Lost points, and handed in other files that may be the solution", doubtful),
            ("Not graded; name the right file with --regrade ID=PATH", unclear),
            ("Changed by this command; the earlier export brings the earlier grades back", changed),
        ]
    }
}

fn row<'a>(id: u64, roster: &'a Roster, record: Option<&'a Record>) -> Row<'a> {
    let student = record.map(|record| &record.student);
    let enrolled = roster.get(id);
    let name = enrolled.map(|it| it.name.as_str()).or(student.map(|it| it.name.as_str())).unwrap_or_default();

    let status = enrolled.and_then(|it| it.status.as_deref()).filter(|_| record.is_some());
    let is_late = status.map(|status| status.contains(" late")).or(student.and_then(|it| it.is_late));
    let is_draft = status.is_some_and(|status| status.starts_with("Draft"));
    let notes = is_draft.then(|| "this is a draft, which the student has not submitted".to_owned());
    Row { id, name, is_late, record, notes: notes.into_iter().collect() }
}

/// Excel and browsers read a file as UTF-8 only if it begins with a byte order mark.
fn for_windows(text: &str) -> Vec<u8> {
    format!("\u{feff}{text}").into_bytes()
}
