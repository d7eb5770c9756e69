//! Draws a figure of a lesson as a space-time diagram.
mod label;

use std::collections::BTreeSet;

use synod_cli_lessons::{Figure, Lesson};
use synod_lab_core::Entry;

use self::label::Label;
use crate::{Generated, facts::execute};

const UNREADABLE: &str = "the steps of this algorithm cannot be written as JSON";

pub(crate) fn draw(lesson: &Lesson, figure: &Figure, entries: &'static [Entry]) -> Result<String, String> {
    let outcome = figure.outcome.map(|number| &lesson.outcomes[number - 1]);
    let steps = lesson.steps[..figure.to.unwrap_or(lesson.steps.len())]
        .iter()
        .map(|step| (&step.commands, &step.say));
    let mut session = lesson.open(entries, outcome)?;
    let mut first = 0;
    let mut stages = Vec::new();
    for (number, (commands, caption)) in
        (1..).zip(steps.chain(outcome.map(|outcome| (&outcome.commands, &outcome.answer))))
    {
        if number == figure.from.unwrap_or(1) {
            first = session.film().ok_or(UNREADABLE)?.last_step().map_or(0, |last| last + 1);
        }
        execute(&mut session, commands)?;
        if figure.stages && number >= figure.from.unwrap_or(1) {
            let last_step = session.film().ok_or(UNREADABLE)?.last_step().unwrap_or_default();
            stages.push((last_step, caption.to_string().replace('`', "")));
        }
    }

    let film = session.film().ok_or(UNREADABLE)?;
    let mut diagram = film.diagram().narrow().steps(first, u64::MAX).title(lesson.title.to_string());

    // Teachers' lesson files have figures without labels or rows that leave out a message that does not
    // occur, and these files must open.
    let is_labelled = !(figure.labels.is_empty() && figure.state.is_empty());
    let all_messages = diagram.messages();
    for name in &figure.without {
        if is_labelled && name != "heartbeats" {
            one_of(name, "message", all_messages.iter().map(|(name, _)| name))
                .map_err(|why| format!("without: {why}"))?;
        }
        diagram = if name == "heartbeats" { diagram.without_heartbeats() } else { diagram.without(name) };
    }

    let messages = diagram.messages();
    for (name, text) in &figure.labels {
        let wrong = |why: String| format!("labels.{name}: {why}");
        one_of(name, "message", messages.iter().map(|(name, _)| name)).map_err(wrong)?;
        let named: Vec<_> = messages.iter().filter(|it| it.0 == *name).map(|(_, json)| json).collect();
        let values: Vec<_> =
            named.iter().map(|json| serde_json::from_str(json).unwrap_or_default()).collect();
        let texts = Label::parse(text)
            .and_then(|label| label.fill_all(&values, film.header().nodes))
            .map_err(wrong)?;
        for (json, text) in named.into_iter().zip(texts) {
            diagram = diagram.with_content(json.clone(), text);
        }
    }

    for name in &figure.state {
        one_of(name, "row", diagram.row_names().iter()).map_err(|why| format!("state: {why}"))?;
        diagram = diagram.with_state(name);
    }

    if figure.stages && figure.state.is_empty() {
        return Err("stages: name the rows to draw, as in `state = [\"log\"]`".to_owned());
    }
    if figure.stages {
        return Ok(diagram.stages(&stages));
    }
    diagram.svg().map_err(|_| "nothing happens in these steps; begin at an earlier one".to_owned())
}

/// Draws the figures of a lesson. Each path is the name of a file without a folder.
///
/// # Errors
/// A figure names a message, field or row that its run lacks, or has no step.
pub fn figures(lesson: &Lesson, entries: &'static [Entry]) -> Result<Vec<Generated>, String> {
    let generated = |figure: &Figure| match draw(lesson, figure, entries) {
        Ok(text) => Ok(Generated { path: figure.file.clone(), text }),
        Err(why) => Err(format!("{}: the figure {}: {why}", lesson.file.display(), figure.file)),
    };
    lesson.figures.iter().map(generated).collect()
}

fn one_of<'a>(name: &str, what: &str, names: impl Iterator<Item = &'a String>) -> Result<(), String> {
    let names: BTreeSet<&str> = names.map(String::as_str).collect();
    if names.contains(name) {
        return Ok(());
    }
    Err(format!("this figure has no {what} “{name}”; choose from {:?}", Vec::from_iter(names)))
}
