//! Draws part of a run as a space-time diagram in SVG, for a book, a slide or a paper.
//!
//! Each node and client has a vertical lane, and time goes down. Each event has a row of its own, with one
//! label among the lanes and its captions beside or below it, so no text can cover another. `rows` chooses
//! the events and their words, `layout` gives them places, and `drawing` writes them. `state` draws what the
//! nodes hold before and after.
mod canvas;
mod drawing;
mod layout;
mod log;
mod rows;
mod state;
mod words;

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    ops::Range,
};

use synod_protocol::Violation;

pub use self::log::{LoggedEvent, draw_log};
use crate::{Film, NoSuchSteps, recording::Kind};

/// The options of a space-time diagram. [`Film::diagram`] creates them.
///
/// ```
/// # fn figure(film: &synod_film::Film) -> Result<String, synod_film::NoSuchSteps> {
/// film.diagram().steps(40, u64::MAX).without_heartbeats().title("n1 replicates x=1").svg()
/// # }
/// ```
#[derive(Clone, Debug)]
#[must_use]
pub struct Diagram<'a> {
    film: &'a Film,
    pub(crate) steps: Option<(u64, u64)>,
    title: Option<String>,
    hides_heartbeats: bool,
    hidden_names: Vec<String>,
    is_narrow: bool,
    /// The texts on the arrows, by the JSON of their messages.
    contents: BTreeMap<String, String>,
    /// The names of the nodes' rows that are drawn before and after the steps.
    state: Vec<String>,
}

impl Film {
    /// Begins a diagram. Without further options, it is that of [`Film::svg`].
    pub fn diagram(&self) -> Diagram<'_> {
        Diagram {
            film: self,
            steps: None,
            title: None,
            hides_heartbeats: false,
            hidden_names: Vec::new(),
            is_narrow: false,
            contents: BTreeMap::new(),
            state: Vec::new(),
        }
    }
}

impl Diagram<'_> {
    /// Draws the steps with these numbers and those between them. `last` may lie beyond the end of the run.
    pub fn steps(self, first: u64, last: u64) -> Self {
        Diagram { steps: Some((first, last)), ..self }
    }

    /// Sets the title that a screen reader announces.
    pub fn title(self, title: impl Into<String>) -> Self {
        Diagram { title: Some(title.into()), ..self }
    }

    /// Leaves out the messages that a timer sets off, and their replies, unless they follow from or lead to a
    /// caption, a new role or an answer to a client. [Faint](crate::Look::Faint) messages are left out too.
    /// The diagram names what it leaves out.
    pub fn without_heartbeats(self) -> Self {
        Diagram { hides_heartbeats: true, ..self }
    }

    /// Leaves out the messages with this name, such as `Ack`. The diagram names what it leaves out.
    pub fn without(mut self, name: impl Into<String>) -> Self {
        self.hidden_names.push(name.into());
        self
    }

    /// Makes the diagram fit a phone: each caption stands below its step, and not beside the lanes.
    #[doc(hidden)]
    pub fn narrow(self) -> Self {
        Diagram { is_narrow: true, ..self }
    }

    /// Returns the name and the JSON of each message that the diagram shows. All that a client sends is named
    /// `request`.
    #[doc(hidden)]
    pub fn messages(&self) -> BTreeSet<(String, String)> {
        let recording = &self.film.recording;
        let rows = rows::contents(self, self.film.range_of(self.steps), &Footer::default()).rows;
        let packets = rows.iter().flat_map(|row| &row.arrows).map(|arrow| arrow.packet);
        packets
            .filter_map(|packet| {
                let json = recording.values.texts[packet.value? as usize].to_string();
                let name = if packet.from? < recording.nodes {
                    &*recording.names.texts[packet.name as usize]
                } else {
                    "request"
                };
                Some((name.to_owned(), json))
            })
            .collect()
    }

    /// Writes a text on the arrows of the message with this JSON. It follows a message's name, and replaces a
    /// request or an answer.
    #[doc(hidden)]
    pub fn with_content(mut self, json: String, text: String) -> Self {
        self.contents.insert(json, text);
        self
    }

    /// Returns the names of the nodes' rows, such as `log`.
    #[doc(hidden)]
    pub fn row_names(&self) -> BTreeSet<String> {
        let rows = self.film.recording.holdings.changes.iter().flat_map(|change| &change.rows);
        rows.map(|row| row.name.to_string()).collect()
    }

    /// Draws the nodes' rows with this name, as they are before the first step and after the last.
    #[doc(hidden)]
    pub fn with_state(mut self, row: impl Into<String>) -> Self {
        self.state.push(row.into());
        self
    }

    /// Draws no lanes, but only the rows of [`with_state`](Diagram::with_state) after each of these steps,
    /// under its caption.
    #[doc(hidden)]
    pub fn stages(&self, stages: &[(u64, String)]) -> String {
        let mut drawn = Vec::new();
        for (step, caption) in stages {
            let end = self.film.range_of(Some((0, *step))).end;
            drawn.push((caption.as_str(), state::tables(&self.film.recording, &self.state, end, "After")));
        }
        drawing::draw_stages(&drawn, self.title.as_deref().unwrap_or_default())
            .expect("writing to a string cannot fail")
    }

    /// Draws the diagram. It is 700 pixels wide, unless it has too many lanes for that.
    ///
    /// # Errors
    /// Fails if the trace has no such steps.
    pub fn svg(&self) -> Result<String, NoSuchSteps> {
        self.film.draw_diagram(self).map(|(picture, _)| picture)
    }
}

/// The lines below the lanes.
#[derive(Default)]
pub(crate) struct Footer<'a> {
    pub violation: Option<&'a Violation>,
    /// The step that broke the property, if a single one did. It gets a mark.
    pub broken_at: Option<usize>,
    pub left_out: Option<String>,
}

pub(crate) fn draw(
    diagram: &Diagram<'_>,
    range: Range<usize>,
    footer: &Footer<'_>,
) -> Result<String, fmt::Error> {
    let Film { header, recording, .. } = diagram.film;
    let default_title = || format!("A space-time diagram of {}", header.algorithm);
    let contents = rows::contents(diagram, range, footer);
    drawing::draw(recording, &contents, &diagram.title.clone().unwrap_or_else(default_title))
}

/// Returns whether the picture shows this kind of step on its own. Sends and fsyncs belong to the step that
/// requested them.
pub(crate) fn has_own_column(kind: Kind) -> bool {
    !matches!(kind, Kind::Sent | Kind::Synced | Kind::Changed | Kind::Restated | Kind::Chose)
}
