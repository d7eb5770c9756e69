//! Grades as text for people, and as files for other programs.
//!
//! In CSV, notes are separated by semicolons, and text that a spreadsheet would run as a formula gets a
//! leading `'`.
use clap::ValueEnum;
use serde_json::json;

use crate::{Grade, Scored, grade::WITH_SECRET};

/// How grades are printed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// Each submission with its feedback, and a table if there are several
    Text,
    /// A list with an object for each submission
    Json,
    /// JUnit XML, with a test suite for each submission
    Junit,
    /// A row for each submission, with a column for each part
    Csv,
    /// The results.json of Gradescope, for one submission
    Gradescope,
}

/// When Gradescope shows students the results of the secret seeds.
#[derive(Clone, Copy, Debug, Default, ValueEnum)]
pub(crate) enum Reveal {
    /// When you publish the grades
    #[default]
    AfterPublished,
    /// When the assignment's due date has passed
    AfterDueDate,
    /// With each upload, so students can upload again until the secret seeds pass
    AtOnce,
}

impl Format {
    /// Writes the grades of one lab.
    pub fn write(self, grades: &[Grade]) -> String {
        let rows: String = (1..=grades.len()).map(|count| self.latest(&grades[..count])).collect();
        rows + &self.end(grades)
    }

    /// Writes what can be printed as soon as the last of these grades is known.
    pub(crate) fn latest(self, grades: &[Grade]) -> String {
        let Some((grade, earlier)) = grades.split_last() else { return String::new() };
        match self {
            Format::Text if earlier.is_empty() => text(grade),
            Format::Text => format!("\n{}", text(grade)),
            Format::Csv => {
                let line = |first: &str, rest| csv_line([vec![first.to_owned()], rest].concat());
                let header =
                    line("submission", csv_header(grade.parts.iter().map(|part| part.name.as_str())));
                let row = line(&grade.submission, csv_cells(grade));
                if earlier.is_empty() { header + &row } else { row }
            }
            Format::Json | Format::Junit | Format::Gradescope => String::new(),
        }
    }

    /// Writes what needs all grades.
    pub(crate) fn end(self, grades: &[Grade]) -> String {
        match self {
            Format::Text if grades.len() > 1 => format!("\n{}", table(grades)),
            Format::Text | Format::Csv => String::new(),
            Format::Json => format!("{:#}\n", json!(grades)),
            Format::Junit => junit(grades),
            Format::Gradescope => grades.iter().map(|grade| gradescope(grade, Reveal::default())).collect(),
        }
    }
}

/// A grade without points has an empty text for them.
fn points(grade: &Grade) -> String {
    grade.points.map(|points| points.to_string()).unwrap_or_default()
}

fn text(grade: &Grade) -> String {
    let Grade { submission, lab, of, .. } = grade;
    let result = grade.points.map_or("not graded".to_owned(), |points| format!("{points} of {of} points"));
    let indented = |text: &str, by: &str| -> String {
        text.lines().map(|line| format!("{by}{line}").trim_end().to_owned() + "\n").collect()
    };
    let mut text = format!("{submission}: {result} in {lab}\n") + &indented(&remarks(grade), "  ");
    for Scored { name, points, of, judged, story: feedback, .. } in
        grade.parts.iter().filter(|_| grade.problem.is_none())
    {
        let row = format!("{name:<44} {points:>3} of {of}");
        text += &match feedback {
            None => format!("  ✓ {row}\n"),
            Some(feedback) if *judged => format!("  ✗ {row}\n\n{}\n", indented(&feedback.text, "    ")),
            Some(feedback) => format!("  · {row}, {}\n", feedback.text),
        };
    }
    text
}

/// Returns the problem and the notes, a line or more for each.
fn remarks(grade: &Grade) -> String {
    let notes = grade.notes.iter().map(|note| format!("note: {note}"));
    grade.problem.iter().cloned().chain(notes).collect::<Vec<_>>().join("\n")
}

/// Says in one line why a submission lost points.
fn first_loss(grade: &Grade) -> String {
    if let Some(problem) = &grade.problem {
        // A first line that ends with a colon is followed by the compiler's error.
        let lines = if problem.lines().next().is_some_and(|line| line.ends_with(':')) { 2 } else { 1 };
        return problem.lines().take(lines).collect::<Vec<_>>().join(" ");
    }
    match grade.parts.iter().find(|part| part.story.is_some()) {
        Some(part) if part.by_secret => format!("{}, with a secret seed", part.name),
        Some(part) => part.name.clone(),
        None => String::new(),
    }
}

/// Formats an overview of the class. Its columns are numbered, because the names of the parts are long.
fn table(grades: &[Grade]) -> String {
    let Some(first) = grades.first() else { return String::new() };
    let width = grades.iter().map(|grade| grade.submission.chars().count()).max().unwrap_or(0).max(10);
    let cells =
        |cells: &mut dyn Iterator<Item = u32>| cells.map(|cell| format!("{cell:>4}")).collect::<String>();
    let mut text =
        format!("{:width$}{}  total  first loss\n", "submission", cells(&mut (1..).take(first.parts.len())));
    for grade in grades {
        let parts = cells(&mut grade.parts.iter().map(|part| part.points));
        let parts = if grade.points.is_some() { parts } else { " ".repeat(parts.len()) };
        let row = format!("{:width$}{parts}{:>7}  {}", grade.submission, points(grade), first_loss(grade));
        text += &format!("{}\n", row.trim_end());
    }
    text += "\n";
    for (index, part) in first.parts.iter().enumerate() {
        let held = grades.iter().filter(|grade| grade.parts[index].story.is_none()).count();
        text += &format!("{:>2}  {:<44} holds for {held} of {}\n", index + 1, part.name, grades.len());
    }
    text
}

/// Returns the names of the columns that [`csv_cells`] fills.
pub(crate) fn csv_header<'a>(parts: impl Iterator<Item = &'a str>) -> Vec<String> {
    ["lab", "points", "of"]
        .into_iter()
        .chain(parts)
        .chain(["first_loss", "notes"])
        .map(String::from)
        .collect()
}

pub(crate) fn csv_cells(grade: &Grade) -> Vec<String> {
    let mut cells = vec![grade.lab.clone(), points(grade), grade.of.to_string()];
    for part in &grade.parts {
        cells.push(if grade.points.is_some() { part.points.to_string() } else { String::new() });
    }
    cells.extend([first_loss(grade), grade.notes.join("; ")]);
    cells
}

pub(crate) fn csv_line(cells: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    // A spreadsheet would run a cell that begins like a formula, and students choose some of these texts.
    let guarded = |cell: &str| {
        let is_formula = cell.len() > 1 && cell.starts_with(['=', '+', '-', '@', '\t', '\r']);
        format!("{}{cell}", if is_formula { "'" } else { "" })
    };
    let mut writer = csv::Writer::from_writer(Vec::new());
    writer.write_record(cells.into_iter().map(|cell| guarded(cell.as_ref()))).expect("memory takes a record");
    String::from_utf8_lossy(&writer.into_inner().expect("memory takes a record")).into_owned()
}

fn junit(grades: &[Grade]) -> String {
    let escaped = |text: &str| {
        let is_allowed = |c: &char| *c == '\n' || !(c.is_control() || ['\u{fffe}', '\u{ffff}'].contains(c));
        let text: String = text.chars().filter(is_allowed).collect();
        text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
    };
    let mut text = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites>\n".to_owned();
    for grade @ Grade { lab, of, parts, .. } in grades {
        let points = points(grade);
        let name = escaped(&grade.submission);
        let tests = parts.len();
        let failures = parts.iter().filter(|part| part.story.is_some()).count();
        text += &format!(
            "  <testsuite name=\"{name}\" tests=\"{tests}\" failures=\"{failures}\" errors=\"0\">\n"
        );
        text += &format!(
            "    <properties><property name=\"points\" value=\"{points}\"/><property name=\"of\" value=\"{of}\"/></properties>\n"
        );
        for part in parts {
            // A part that was not checked is a failure too. Were it skipped, a solution that does not compile
            // would pass.
            let failure = part.story.as_ref().map(|feedback| {
                let why = escaped(grade.problem.as_ref().unwrap_or(&feedback.text));
                format!("<failure message=\"{}\">{why}</failure>", why.lines().next().unwrap_or_default())
            });
            let failure = failure.unwrap_or_default();
            text +=
                &format!("    <testcase classname=\"{lab}\" name=\"{}\">{failure}</testcase>\n", part.name);
        }
        text += &format!("    <system-out>{}</system-out>\n  </testsuite>\n", escaped(&remarks(grade)));
    }
    text + "</testsuites>\n"
}

/// Writes the results for Gradescope. All that a student sees at once is the same with every secret. One
/// further test has the losses to the secret seeds, and Gradescope hides the total until it shows that test.
pub(crate) fn gradescope(grade: &Grade, reveal: Reveal) -> String {
    let test = |name: &str, score: i64, of: u32, output: &str, has_passed: bool| {
        let status = if has_passed { "passed" } else { "failed" };
        json!({ "name": name, "score": score, "max_score": of, "status": status, "output": output, "output_format": "text" })
    };

    let mut tests = Vec::new();
    let mut secret_losses = Vec::new();
    let mut lost = 0;
    for Scored { name, of, by_secret, story, .. } in &grade.parts {
        match story {
            Some(feedback) if !by_secret => tests.push(test(name, 0, *of, &feedback.text, false)),
            _ => tests.push(test(name, i64::from(*of), *of, "", true)),
        }
        if *by_secret && let Some(feedback) = story {
            secret_losses.push(format!("{name} loses its {of} points.\n{}", feedback.text));
            lost += i64::from(*of);
        }
    }

    let (secret_notes, notes): (Vec<_>, _) =
        grade.notes.iter().cloned().partition(|it| it.starts_with(WITH_SECRET));
    let mut output = remarks(&Grade { notes, ..grade.clone() });
    if grade.points.is_none() {
        output = format!("Nothing was graded, so upload again: {output}");
    } else if grade.has_secret && grade.problem.is_none() {
        let has_passed = secret_losses.is_empty();
        let feedback = [secret_losses, secret_notes].concat().join("\n\n");
        let mut secret = test("the same parts with secret seeds", -lost, 0, &feedback, has_passed);
        secret["visibility"] = match reveal {
            Reveal::AfterPublished => "after_published",
            Reveal::AfterDueDate => "after_due_date",
            Reveal::AtOnce => "visible",
        }
        .into();
        tests.push(secret);
        output +=
            "\nThese parts were tested with the seeds that you have. Secret seeds can cost further points.";
    }

    // Gradescope needs a number, also for a submission that was not graded.
    let score = grade.points.unwrap_or(0);
    let results =
        json!({ "score": score, "output": output.trim_start(), "output_format": "text", "tests": tests });
    format!("{results:#}\n")
}
