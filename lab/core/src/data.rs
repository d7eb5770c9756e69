//! The plain data that the functions of a [`Subject`](crate::Subject) take and return. `counterexample` and `stage` re-export it.
use std::collections::BTreeSet;

use serde::Serialize;
use serde_json::Value as Json;
use synod_protocol::{NodeId, Violation, verdicts::Verdicts};
use synod_simulator::Config;

use crate::diagram::Rows;

/// A run that ends in a violation, as replay files keep it.
#[derive(Clone, Debug, PartialEq)]
pub struct Counterexample {
    /// The seed that it was found with.
    pub seed: Option<u64>,
    /// The size of the cluster.
    pub nodes: u32,
    /// The settings of each node. With a list of actions, they also hold the [liars](Counterexample::liars), if there are any.
    pub node: Json,
    /// The violation that the run ends in.
    pub violation: Violation,
    /// The schedule that reproduces the violation.
    pub course: Course,
}

/// What has to happen.
#[derive(Clone, Debug, PartialEq)]
pub enum Course {
    /// These actions, in this order, at whatever times.
    Actions(Vec<Line>),
    /// The run of this configuration, because the violation depends on when things happen.
    Timed(Box<Config>),
}

/// An action.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Line {
    /// The action as a line of a replay file.
    pub json: String,
    /// The action as text for people.
    pub text: String,
}

/// A counterexample, and how it was shrunk.
#[derive(Clone, Debug)]
pub struct Found {
    /// The counterexample after shrinking.
    pub counterexample: Counterexample,
    /// How many actions there were before; or deviations, if it needs its times.
    pub before: Option<usize>,
    /// How much work shrinking took.
    pub effort: Effort,
}

/// What shrinking took.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Effort {
    /// How many candidate runs were tried.
    pub tries: u64,
    /// Whether shrinking was given up although more could perhaps be removed.
    pub is_cut_short: bool,
}

impl Effort {
    /// What a person should know of it.
    pub fn note(self) -> Option<String> {
        let Effort { tries, is_cut_short } = self;
        is_cut_short.then(|| {
            format!(
                "  shrinking was given up after {tries} tries: a shorter way may exist, also in another seed"
            )
        })
    }
}

/// The result of reducing a run to a list of actions without times.
#[derive(Clone, Debug)]
pub enum Shrunk {
    /// The run violates nothing.
    Holds,
    /// A list of actions reproduces the violation.
    Found(Box<Found>),
    /// No list of actions ends in this violation.
    NeedsTimes(Violation),
}

/// How far to play.
#[derive(Clone, Copy, Debug, Default)]
pub struct Until {
    /// Up to this row of the diagram; `None`: to the end.
    pub row: Option<usize>,
    /// The node whose state is wanted, as it is then.
    pub state: Option<NodeId>,
}

/// The result of playing a counterexample again.
#[derive(Clone, Debug)]
pub struct Replayed {
    /// The rows of the run's sequence diagram.
    pub rows: Rows,
    /// The violation that the replay ended in, if any.
    pub violation: Option<Violation>,
    /// Whether the replay stopped at the row that was asked for, before the end.
    pub stopped: bool,
    /// The first action that could not happen, counted from 1: the code does something else than when it was recorded.
    pub skipped: Option<(usize, String)>,
    /// The state of the node that [`Until::state`] names, as text.
    pub state: Option<String>,
}

impl Replayed {
    /// Returns the verdict on each property, over the steps that were played.
    pub fn verdicts(&self) -> &Verdicts {
        &self.rows.verdicts
    }
}

/// What one sees after some actions.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Scene {
    /// The violation that the actions end in, if any.
    pub violation: Option<Violation>,
    /// What can happen next.
    pub choices: Vec<Choice>,
    /// The places of those actions that could not happen.
    pub skipped: Vec<usize>,
    /// After a violation, the messages that never arrived, the last one first.
    pub missing: Vec<Missing>,
}

/// Something that can happen next.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Choice {
    /// `deliver`, `fire`, `crash`, `boot` or `ask`.
    pub kind: &'static str,
    /// The node at which it happens; `None`: at a client.
    pub node: Option<NodeId>,
    /// The action, as replay files have it.
    pub action: String,
    /// The label of the choice.
    pub text: String,
}

/// Lets the cluster go on by itself for a while.
#[derive(Clone, Debug, Default)]
pub struct GoOn {
    /// The nodes that are partitioned from the others meanwhile.
    pub cut_off: BTreeSet<NodeId>,
    /// So many actions at most; 0: it does not go on. Of a run with times, this asks for the actions of its first so many steps.
    pub most: usize,
}

/// A message that could have arrived.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Missing {
    /// How many actions had happened when the message could have arrived.
    pub after: usize,
    /// The next action lost it, and does not happen if it arrives.
    pub was_lost: bool,
    /// Its arrival, as replay files have it.
    pub action: String,
    /// The delivery and its message as text for people.
    pub text: String,
}
