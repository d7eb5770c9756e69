//! Grades as text for people, and as files for other programs.
use clap::ValueEnum;
use serde_json::json;

use crate::{Grade, Scored};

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

impl Format {
    /// Writes the grades of one lab.
    pub fn write(self, grades: &[Grade]) -> String {
        match self {
            Format::Text if grades.len() == 1 => text(&grades[0]),
            Format::Text => {
                grades.iter().map(|grade| text(grade) + "\n").collect::<String>() + &table(grades)
            }
            Format::Json => format!("{:#}\n", json!(grades)),
            Format::Junit => junit(grades),
            Format::Csv => csv(grades),
            Format::Gradescope => grades.iter().map(gradescope).collect(),
        }
    }
}

fn text(grade: &Grade) -> String {
    let Grade { submission, lab, points, of, .. } = grade;
    let indented = |text: &str, by: &str| -> String {
        text.lines().map(|line| format!("{by}{line}").trim_end().to_owned() + "\n").collect()
    };
    let mut text =
        format!("{submission}: {points} of {of} points in {lab}\n") + &indented(&remarks(grade), "  ");
    for Scored { name, points, of, judged, story: feedback } in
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

/// Returns the first line of why a submission lost points.
fn first_loss(grade: &Grade) -> &str {
    let why = grade.problem.as_deref().or_else(|| grade.failed().next().map(|(name, _)| name));
    why.and_then(|why| why.lines().next()).unwrap_or_default().trim_end_matches(':')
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
        let points = cells(&mut grade.parts.iter().map(|part| part.points));
        let row = format!("{:width$}{points}{:>7}  {}", grade.submission, grade.points, first_loss(grade));
        text += &format!("{}\n", row.trim_end());
    }
    text += "\n";
    for (index, part) in first.parts.iter().enumerate() {
        let held = grades.iter().filter(|grade| grade.parts[index].story.is_none()).count();
        text += &format!("{:>2}  {:<44} holds for {held} of {}\n", index + 1, part.name, grades.len());
    }
    text
}

fn csv(grades: &[Grade]) -> String {
    let cell = |text: &str| {
        // A spreadsheet would run a cell that begins like a formula, and students name their folders.
        let guard = if text.starts_with(['=', '+', '-', '@', '\t', '\r']) { "'" } else { "" };
        format!("\"{guard}{}\"", text.replace('"', "\"\""))
    };
    let names = grades.iter().take(1).flat_map(|grade| &grade.parts).map(|part| format!("{},", part.name));
    let mut text = format!("submission,lab,points,of,{}first_loss,notes\n", names.collect::<String>());
    for grade @ Grade { submission, lab, points, of, notes, parts, .. } in grades {
        let parts: String = parts.iter().map(|part| format!("{},", part.points)).collect();
        let loss = cell(first_loss(grade));
        let notes = cell(&notes.join("; "));
        text += &format!("{},{lab},{points},{of},{parts}{loss},{notes}\n", cell(submission));
    }
    text
}

fn junit(grades: &[Grade]) -> String {
    let escaped = |text: &str| {
        let is_allowed = |c: &char| *c == '\n' || !(c.is_control() || ['\u{fffe}', '\u{ffff}'].contains(c));
        let text: String = text.chars().filter(is_allowed).collect();
        text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
    };
    let mut text = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites>\n".to_owned();
    for grade @ Grade { lab, points, of, parts, .. } in grades {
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

fn gradescope(grade: &Grade) -> String {
    let test = |Scored { name, points, of, story: feedback, .. }: &Scored| {
        json!({
            "name": name,
            "score": points,
            "max_score": of,
            "status": if feedback.is_none() { "passed" } else { "failed" },
            "output": feedback.as_ref().map_or("", |feedback| &feedback.text),
            "output_format": "text",
        })
    };
    let tests: Vec<_> = grade.parts.iter().map(test).collect();
    let results =
        json!({ "score": grade.points, "output": remarks(grade), "output_format": "text", "tests": tests });
    format!("{results:#}\n")
}
