//! The interface through which an algorithm explains its run: which role each node has, and which actions of
//! a spec the steps were.
//!
//! An interpreter is optional. Without one, the timeline reads roles and terms from the states of the nodes
//! (`names.rs`).
use std::fmt::Debug;

use serde::Serialize;
use synod_telemetry::trace_file::Header;

use crate::{
    rows::Row,
    snapshots::{InSnapshot, Look},
};

/// Reads the steps of a trace with the types of its algorithm.
pub trait Interpreter: Debug {
    /// Interprets a step of a node, given its line in the trace file. Steps come in order.
    fn step(&mut self, line: &[u8]) -> Interpretation;

    /// Returns a caption for the last interpreted step, as a phrase that follows the node's name, or `None`
    /// if the step is not notable.
    fn caption(&mut self) -> Option<String> {
        None
    }

    /// Tells the last interpreted step in whole sentences, which readers see in place of its caption.
    #[doc(hidden)]
    fn sentences(&mut self) -> Option<String> {
        None
    }

    /// Returns a short label for a request, given its JSON. With `None`, the page derives one from the JSON.
    fn request(&mut self, json: &str) -> Option<String> {
        let _ = json;
        None
    }

    /// Returns a short label for a response, given its JSON.
    fn response(&mut self, json: &str) -> Option<String> {
        let _ = json;
        None
    }

    /// Returns the name and the look of a message between nodes, given its JSON. With `None`, the message is
    /// named after its variant. Messages with the same name share one look.
    fn message(&mut self, json: &str) -> Option<(String, Look)> {
        let _ = json;
        None
    }

    /// Returns what the step that was interpreted last adds to snapshots of the whole system.
    fn snapshots(&mut self) -> Vec<InSnapshot> {
        Vec::new()
    }

    /// Says whether the step that was interpreted last shows what a lecture is about. The timeline of a
    /// lecture opens at the first such step that has a caption.
    fn opens_lecture(&mut self) -> bool {
        false
    }

    /// Returns the node's rows after the last interpreted step, which are empty if unknown. With `None`, the
    /// timeline draws the lists in the node's view.
    fn state_rows(&mut self) -> Option<Vec<Row>> {
        None
    }

    /// Reports the nodes' rows at moments after a gap in the trace. The moments are in the order of their
    /// steps, and `found` takes the index of a moment with its rows, in the same order.
    fn holds_at(&mut self, moments: &[Moment], found: &mut dyn FnMut(usize, Vec<Row>)) {
        let _ = (moments, found);
    }
}

/// A node right after a step of the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Moment {
    pub step: u64,
    /// The time of the step in nanoseconds, if the trace has the step. A different time shows that a re-run
    /// has diverged.
    pub at: Option<u64>,
    pub node: u32,
}

/// Finds the interpreter for a trace with this header; `None`: there is none for this algorithm.
pub type FindInterpreter = fn(&Header) -> Option<Box<dyn Interpreter>>;

/// The information that an [`Interpreter`] adds to a step of a timeline.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Interpretation {
    /// The role of the node after the step; `None`: the timeline reads it from the node's state.
    pub role: Option<Role>,
    /// The spec actions that correspond to the step.
    pub actions: Vec<String>,
    /// The events that the timeline renames because their own names say too little, as pairs of the old and
    /// the new name.
    pub renamed: &'static [(&'static str, &'static str)],
}

/// The role of a node for some time, such as leader of a term.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Role {
    /// The role's name, in a word or two: `leader`.
    pub name: String,
    /// The term, ballot, epoch or transaction for which the node has the role. Each has a colour of its own.
    pub of: Option<String>,
    pub rank: Rank,
}

/// How a role looks. The page and the pictures know these by their numbers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Rank {
    #[default]
    Plain = 0,
    /// A full band: others do what this node says.
    Leads,
    /// A hatched band: the node is on its way to another role, as a candidate is.
    Tries,
    /// A framed band: the node can do nothing until it hears from another one.
    Waits,
}

impl Role {
    pub fn new(name: impl Into<String>, rank: Rank) -> Role {
        Role { name: name.into(), of: None, rank }
    }

    pub fn of(self, what: impl ToString) -> Role {
        Role { of: Some(what.to_string()), ..self }
    }
}
