//! The feedback that explains to a student why a part fails.
use std::{
    panic::{self, AssertUnwindSafe},
    sync::{Mutex, Once, PoisonError},
};

use synod_lab::{
    Counterexample, Subject, Violation,
    counterexample::{MAX_ROWS, replay::Until},
};
use synod_teaching_pointer::recording;

use crate::{
    endless::{LOOP, Run, is_flood, shortest_loop},
    stall::watched,
    tried::add_tried_steps,
};

/// The result of a part: a pass, or feedback on the failure.
pub type Verdict = Result<(), Story>;

/// The feedback on a failure. It names no seed, so that it can be shown to a student whose submission was
/// graded with secret seeds.
#[derive(Debug)]
pub struct Story {
    pub text: String,
    /// How many rows its diagram shows, or how many lines it has if there is no diagram.
    pub steps: usize,
    pub(crate) run: Option<Box<(&'static Subject, Counterexample)>>,
    /// The property that a run has violated.
    pub(crate) property: Option<String>,
}

/// The number of rows in the diagram of a timed run. Its heartbeats are counted and not drawn.
const TIMED_ROWS: usize = 20;

/// The property of a violation whose message needs no heading. The feedback omits this name.
pub const CLAIM: &str = "A claim";

impl Story {
    /// Draws a run, with what the student's code prints in it.
    pub fn of(subject: &'static Subject, found: Counterexample) -> Story {
        Story::drawn(subject, found, true)
    }

    /// Draws a run, with or without the line that gives its size and its classes of faults. Of a flood of
    /// messages, it draws only the loop.
    pub(crate) fn drawn(subject: &'static Subject, found: Counterexample, describes_run: bool) -> Story {
        let in_short =
            is_flood(&found.violation.property).then(|| shortest_loop(subject, &[Run::of(&found)])).flatten();
        let found = Counterexample { seed: None, ..in_short.unwrap_or(found) };
        let (Drawing { diagram, steps, stall }, printed) = recording(|| Drawing::of(subject, &found));

        // The notes of a headline are for authors of invariants, so students do not see them.
        let headline = found.headline_parts(None);
        let mut lines = vec![match &*found.violation.property {
            _ if !found.is_violated() => headline.violation,
            CLAIM => found.violation.message().to_owned(),
            _ => found.violation.to_string(),
        }];
        if stall.is_empty() {
            lines.extend(describes_run.then_some(headline.run));
            lines.extend(headline.causes);
        } else {
            lines.push("At the end of the run:".to_owned());
            lines.extend(stall.iter().map(|sentence| format!("  · {sentence}")));
        }
        lines.push(String::new());
        lines.extend(diagram);
        let text = anstream::adapter::strip_str(&lines.join("\n")).to_string();
        let property = Some(found.violation.property.to_string());
        Story { text, steps, run: Some(Box::new((subject, found))), property }.with_printed(&printed)
    }

    /// Describes a violation without its run.
    pub(crate) fn undrawn(violation: &Violation) -> Story {
        Story { property: Some(violation.property.to_string()), ..violation.to_string().into() }
    }

    /// Puts a sentence before the feedback.
    #[must_use]
    pub fn after(self, sentence: &str) -> Story {
        Story { text: format!("{sentence}\n{}", self.text), ..self }
    }

    /// Puts a sentence after the feedback.
    #[doc(hidden)]
    #[must_use]
    pub fn before(self, sentence: &str) -> Story {
        Story { text: format!("{}\n\n{sentence}", self.text.trim_end()), ..self }
    }

    /// Returns the name of the property that a run has violated, if the feedback is about one.
    #[doc(hidden)]
    pub fn property(&self) -> Option<&str> {
        self.property.as_deref()
    }

    /// Returns whether a run has failed for its number of messages.
    #[doc(hidden)]
    pub fn is_of_a_flood(&self) -> bool {
        self.property().is_some_and(|property| is_flood(property) || property == LOOP)
    }

    /// Returns the HTML timeline of the run, if the feedback has a run.
    pub fn film(&self) -> Option<String> {
        let (subject, found) = self.run.as_deref()?;
        Some(found.film_as_violated(subject))
    }

    fn with_printed(mut self, printed: &[String]) -> Story {
        if !printed.is_empty() {
            self.text += &format!("\n\n  your code printed:\n    {}", printed.join("\n    "));
        }
        self
    }
}

/// The diagram of a run.
struct Drawing {
    diagram: Vec<String>,
    steps: usize,
    /// The sentences that say what is stuck, if anything is.
    stall: Vec<String>,
}

impl Drawing {
    fn of(subject: &Subject, found: &Counterexample) -> Drawing {
        let (replayed, stall) = watched(&found.violation, || (subject.replay)(found, Until::default()));
        let replayed = match replayed {
            Ok(replayed) => replayed,
            Err(error) => {
                let diagram = vec![format!("  the run cannot be replayed: {error}")];
                return Drawing { diagram, steps: 0, stall: Vec::new() };
            }
        };

        if let Some(stall) = stall {
            let rows = replayed.rows_with_liveness_phase.unwrap_or(replayed.rows);
            let chosen = stall.chosen_rows(&rows.texts());
            return Drawing { steps: chosen.len(), diagram: rows.lines_of(chosen), stall: stall.sentences };
        }

        let mut rows = replayed.rows;
        add_tried_steps(&found.violation, &mut rows);
        let (diagram, steps) = if found.needs_timing() {
            (rows.significant_lines(TIMED_ROWS), rows.len().min(TIMED_ROWS))
        } else {
            (rows.last_lines(MAX_ROWS), rows.len())
        };
        Drawing { diagram, steps, stall: Vec::new() }
    }
}

impl From<String> for Story {
    fn from(text: String) -> Story {
        Story { steps: text.lines().count(), text, run: None, property: None }
    }
}

/// Checks plain functions. A panic, such as that of a `todo!`, becomes feedback too.
///
/// # Errors
/// The error or panic message of `claim`, with the output of the student's code.
pub fn check_claim(claim: impl FnOnce() -> Result<(), String>) -> Verdict {
    let (result, printed) = recording(|| caught(claim).flatten());
    result.map_err(|why| Story::from(why).with_printed(&printed))
}

/// The message of the first panic since [`caught`] began, on any thread.
static PANIC: Mutex<Option<String>> = Mutex::new(None);

/// Turns a panic into its message and place. It also silences all later panics of this process.
pub(crate) fn caught<T>(run: impl FnOnce() -> T) -> Result<T, String> {
    static INSTALLED: Once = Once::new();
    let first = || PANIC.lock().unwrap_or_else(PoisonError::into_inner);
    INSTALLED.call_once(|| {
        panic::set_hook(Box::new(move |panic| {
            let message = panic.payload_as_str().unwrap_or("a panic without a message");
            let place = panic.location().map(|at| format!(" ({}:{})", at.file(), at.line()));
            first().get_or_insert(format!("{message}{}", place.unwrap_or_default()));
        }));
    });
    first().take();
    // What the panic leaves half changed is not used again: the part ends with it.
    panic::catch_unwind(AssertUnwindSafe(run)).map_err(|_| first().take().unwrap_or_default())
}
