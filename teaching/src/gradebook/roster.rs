//! The list of a class as its platform exports it, and the table that the platform's gradebook imports.
//!
//! Canvas exports its gradebook, with a column for each assignment. Moodle exports the grading worksheet of
//! one assignment. The import has only the columns that the platform needs, so it changes nothing else.
use std::{collections::BTreeMap, path::Path};

use super::platform::{Platform, Student};
use crate::{Error, Lab, Result, error::read, formats::csv_line};

/// The columns that identify a student in Canvas's import, after the name and the id.
const CANVAS_COLUMNS: [&str; 3] = ["SIS User ID", "SIS Login ID", "Section"];
const POINTS_POSSIBLE: &str = "Points Possible";
/// Moodle needs this column, and skips a grade that has changed after its time.
const MODIFIED: &str = "Last modified (grade)";

pub(super) struct Roster {
    platform: Platform,
    /// The header of the column that gets the points.
    pub(super) assignment: String,
    /// The points that the platform gives for the assignment.
    pub(super) maximum: f64,
    /// This is `None` without a file.
    pub(super) enrolled: Option<BTreeMap<u64, Enrolled>>,
}

#[derive(Default)]
pub(super) struct Enrolled {
    pub(super) name: String,
    /// Moodle's state of the submission, such as `Submitted for grading - 2 hours late`.
    pub(super) status: Option<String>,
    /// The cells of [`CANVAS_COLUMNS`], or of [`MODIFIED`].
    cells: Vec<String>,
    /// The grade that the platform has now. Canvas would delete it if the import's cell were empty.
    grade: String,
}

impl Enrolled {
    pub(super) fn is_excused(&self) -> bool {
        self.grade.eq_ignore_ascii_case("EX")
    }
}

/// The cells of a CSV file.
struct Sheet {
    header: Vec<String>,
    rows: Vec<Vec<String>>,
}

impl Sheet {
    fn parse(text: &str) -> std::result::Result<Sheet, String> {
        // Both platforms and spreadsheets write semicolons where the decimal sign is a comma, and Excel also tabs.
        let first_line = text.lines().next().unwrap_or_default();
        let delimiter =
            b"\t;,".iter().copied().max_by_key(|sign| first_line.matches(char::from(*sign)).count());
        let delimiter = delimiter.unwrap_or(b',');
        let mut reader = csv::ReaderBuilder::new();
        reader.delimiter(delimiter).has_headers(false).flexible(true).trim(csv::Trim::All);

        let rows: csv::Result<Vec<Vec<String>>> = reader.from_reader(text.as_bytes()).deserialize().collect();
        let mut rows = rows.map_err(|error| error.to_string())?.into_iter();
        Ok(Sheet { header: rows.next().unwrap_or_default(), rows: rows.collect() })
    }

    fn has(&self, column: &str) -> bool {
        self.header.iter().any(|name| name.eq_ignore_ascii_case(column))
    }

    fn cell<'a>(&self, row: &'a [String], column: &str) -> &'a str {
        let at = self.header.iter().position(|name| name.eq_ignore_ascii_case(column));
        at.and_then(|at| row.get(at)).map_or("", String::as_str)
    }
}

fn decimal(text: &str) -> Option<f64> {
    text.replace(',', ".").parse().ok().filter(|number: &f64| number.is_finite())
}

impl Roster {
    /// `assignment` is the title of the assignment in Canvas.
    pub(super) fn read(
        path: Option<&Path>,
        platform: Platform,
        assignment: Option<&str>,
        lab: &Lab,
    ) -> Result<Roster> {
        let Some(path) = path else {
            let assignment = match platform {
                Platform::Canvas => assignment.unwrap_or(&lab.name),
                Platform::Moodle => "Grade",
            };
            let maximum = lab.points().into();
            return Ok(Roster { platform, assignment: assignment.to_owned(), maximum, enrolled: None });
        };

        let text = read(path)
            .map_err(|error| Error::Usage(format!("--roster {error}. From Excel, save it as CSV UTF-8")))?;
        let roster = Sheet::parse(&text).and_then(|sheet| match platform {
            Platform::Canvas => Roster::of_canvas(&sheet, assignment, lab),
            Platform::Moodle => Roster::of_moodle(&sheet),
        });
        roster.map_err(|why| Error::Usage(format!("--roster {}: {why}", path.display())))
    }

    fn of_canvas(sheet: &Sheet, assignment: Option<&str>, lab: &Lab) -> std::result::Result<Roster, String> {
        let possible =
            sheet.rows.iter().find(|row| row.first().is_some_and(|it| it.contains(POINTS_POSSIBLE)));
        let Some(possible) = possible.filter(|_| sheet.has("ID")) else {
            return Err(format!(
                "the submissions are from Canvas, and this file lacks the column ID or the row {POINTS_POSSIBLE}. \
                 In Canvas, choose Grades, Export"
            ));
        };
        let assignment = canvas_column(sheet, assignment, &lab.name)?;
        let maximum = decimal(sheet.cell(possible, &assignment)).filter(|points| *points > 0.0);
        let maximum =
            maximum.ok_or_else(|| format!("give {assignment} some points in Canvas, and export again"))?;

        let mut enrolled = BTreeMap::new();
        for row in &sheet.rows {
            // The rows about points and about posting have no id.
            let Ok(id) = sheet.cell(row, "ID").parse() else { continue };
            let name = match sheet.cell(row, "Student") {
                "" => format!("{}, {}", sheet.cell(row, "LastName"), sheet.cell(row, "FirstName")),
                name => name.to_owned(),
            };
            let cells = CANVAS_COLUMNS.map(|column| sheet.cell(row, column).to_owned()).into();
            enrolled.insert(
                id,
                Enrolled { name, status: None, cells, grade: sheet.cell(row, &assignment).into() },
            );
        }
        Ok(Roster { platform: Platform::Canvas, assignment, maximum, enrolled: Some(enrolled) })
    }

    fn of_moodle(sheet: &Sheet) -> std::result::Result<Roster, String> {
        if let Some(missing) = ["Identifier", "Grade", MODIFIED].into_iter().find(|column| !sheet.has(column))
        {
            return Err(format!(
                "the submissions are from Moodle, and this file lacks the column {missing}. Set Moodle's language \
                 to English, and choose Download grading worksheet in the assignment"
            ));
        }
        let maximum = sheet.rows.first().and_then(|row| decimal(sheet.cell(row, "Maximum grade")));
        let maximum =
            maximum.ok_or("it has no maximum grade; let the assignment give points, and not a scale")?;

        let mut enrolled = BTreeMap::new();
        for row in &sheet.rows {
            let identifier = sheet.cell(row, "Identifier");
            let Ok(id) = identifier.trim_start_matches("Participant ").parse() else { continue };
            // With anonymous submissions, the worksheet has no names.
            let name = if sheet.has("Full name") { sheet.cell(row, "Full name") } else { "Participant" };
            let status = sheet.has("Status").then(|| sheet.cell(row, "Status").to_owned());
            let cells = vec![sheet.cell(row, MODIFIED).to_owned()];
            enrolled.insert(id, Enrolled { name: name.to_owned(), status, cells, grade: String::new() });
        }
        Ok(Roster {
            platform: Platform::Moodle,
            assignment: "Grade".into(),
            maximum,
            enrolled: Some(enrolled),
        })
    }

    pub(super) fn get(&self, id: u64) -> Option<&Enrolled> {
        self.enrolled.as_ref()?.get(&id)
    }

    /// Fails if the roster is of another class or assignment, so that nobody gets the points of another.
    pub(super) fn check(&self, students: &[&Student]) -> Result {
        if self.enrolled.is_some() && students.iter().all(|student| self.get(student.id).is_none()) {
            return Err(Error::Usage(
                "--roster: it has none of the students of the export. Is it for another course or assignment?".into(),
            ));
        }

        // Moodle names the folder of a group by the group's id, which may be the number of some participant.
        let letters = |name: &str| name.chars().filter(char::is_ascii_alphabetic).collect::<String>();
        for student in students {
            if self.platform == Platform::Moodle
                && let Some(Enrolled { name, .. }) = self.get(student.id)
                && !letters(&student.name).contains(&letters(name))
            {
                return Err(Error::Usage(format!(
                    "--roster: participant {} is {name} in the roster, and {} in the export. Download both again. \
                     An assignment for groups needs `lab grade`",
                    student.id, student.name
                )));
            }
        }
        Ok(())
    }

    /// Returns the text of the import. Each row has a student's id, name, and share of the points.
    pub(super) fn import(&self, rows: &[(u64, &str, Option<f64>)]) -> String {
        let maximum = self.maximum.to_string();
        let mut text = match self.platform {
            Platform::Canvas => {
                let header = [&["Student", "ID"], &CANVAS_COLUMNS[..], &[&self.assignment]].concat();
                csv_line(header) + &csv_line([POINTS_POSSIBLE, "", "", "", "", &maximum])
            }
            Platform::Moodle => csv_line(["Identifier", "Full name", MODIFIED, "Grade"]),
        };

        for &(id, name, share) in rows {
            let enrolled = self.get(id);
            if self.enrolled.is_some() && enrolled.is_none() {
                continue;
            }
            let (mut row, other_cells) = match self.platform {
                Platform::Canvas => (vec![name.to_owned(), id.to_string()], CANVAS_COLUMNS.len()),
                Platform::Moodle => (vec![format!("Participant {id}"), name.to_owned()], 1),
            };
            row.extend(enrolled.map_or(vec![String::new(); other_cells], |it| it.cells.clone()));

            let points = share.map(|share| ((share * self.maximum * 100.0).round() / 100.0).to_string());
            let points = points.filter(|_| !enrolled.is_some_and(Enrolled::is_excused));
            row.push(points.or(enrolled.map(|it| it.grade.clone())).unwrap_or_default());
            text += &csv_line(row);
        }
        text
    }
}

/// Returns the header of an assignment's column, which is its title and its id, as in `Lab 1: ping (4711)`.
/// The words of `title`, or else the lab's name, must be in exactly one.
fn canvas_column(sheet: &Sheet, title: Option<&str>, lab: &str) -> std::result::Result<String, String> {
    let words =
        |text: &str| format!(" {} ", text.to_lowercase().replace(|c: char| !c.is_alphanumeric(), " "));
    let mut all = Vec::new();
    let mut exact = Vec::new();
    let mut fitting = Vec::new();
    for header in &sheet.header {
        let Some((name, id)) = header.strip_suffix(')').and_then(|it| it.rsplit_once(" (")) else { continue };
        if id.parse::<u64>().is_err() {
            continue;
        }
        all.push(format!("{header:?}"));
        if title == Some(name) {
            exact.push(header.clone());
        }
        if words(header).contains(&words(title.unwrap_or(lab))) {
            fitting.push(header.clone());
        }
    }

    let fitting = if exact.is_empty() { fitting } else { exact };
    <[String; 1]>::try_from(fitting).map(|[header]| header).map_err(|_| {
        format!("it is not clear which column gets the points; give --assignment one of {}", all.join(", "))
    })
}
