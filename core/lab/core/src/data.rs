//! Counterexamples, and the inputs and results of shrinking them, replaying them and stepping through them in
//! the debugger.
//!
//! These types name no type of an algorithm, so they can pass through [`Subject`](crate::Subject), the table
//! of an algorithm's type-erased functions. The modules `counterexample` and `stage` (the debugger's back
//! end) re-export them.
use std::collections::BTreeSet;

use serde::Serialize;
use serde_json::Value as Json;
use synod_protocol::{NodeId, Violation, verdicts::Verdicts};
use synod_simulator::Config;

use crate::diagram::Rows;

pub(crate) mod stored;
pub(crate) mod live;
pub(crate) mod model_check;

/// A run that ends in a violation, as a replay file stores it.
///
/// This function reads a replay file, and prints its violation and the last 20 rows of its diagram:
///
/// ```
/// # use synod_lab_core::{Simulated, Subject, counterexample::Counterexample};
/// fn print<A: Simulated>(file: &str) -> Result<(), Box<dyn std::error::Error>> {
///     let subject = Subject::of::<A>();
///     let found = Counterexample::read(&subject, &mut file.as_bytes(), false)?;
///     let (diagram, _steps) = found.diagram(&subject, 20);
///     println!("{}\n{}", found.violation, diagram.join("\n"));
///     Ok(())
/// }
/// ```
#[derive(Clone, Debug, PartialEq)]
pub struct Counterexample {
    /// The seed that it was found with.
    pub seed: Option<u64>,
    /// The size of the cluster.
    pub nodes: u32,
    /// The settings of each node. With a list of actions, they also hold the plan of any [Byzantine
    /// nodes](Counterexample::liars).
    pub node: Json,
    /// The violation that the run ends in.
    pub violation: Violation,
    /// The schedule that reproduces the violation.
    pub course: Schedule,
}

/// The schedule of a counterexample.
#[derive(Clone, Debug, PartialEq)]
pub enum Schedule {
    /// A sequence of actions whose timing does not matter.
    Actions(Vec<Line>),
    /// The run of this configuration, because the violation depends on when things happen.
    Timed(Box<Config>),
}

/// One action of a run without times, such as a delivery, a timeout or a crash.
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
    /// The number of actions before shrinking, or for a timed run that of its calls, faults and unusual
    /// delays.
    pub before: Option<usize>,
    /// How much work shrinking took.
    pub effort: Effort,
}

/// The kinds of run that a seed of a sweep makes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum RunKind {
    /// The run in virtual time, which `synod run --swarm` repeats.
    Timed,
    /// A timed run whose nodes differ in their settings.
    Mixed,
    /// A timed run with large values on slow links.
    LargeValues,
    /// An asynchronous run with random partitions and faults.
    Walk,
    /// An asynchronous run in which old replies answer new requests.
    LateReplies,
    /// An asynchronous run in which rivals take turns with the same voters.
    Race,
    /// An asynchronous run in which a replaced disk boots again.
    OldDisk,
    /// Asynchronous runs that continue from rare states.
    GuidedSearch,
}

impl std::fmt::Display for RunKind {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            RunKind::Timed => "a timed run",
            RunKind::Mixed => "a timed run with mixed settings",
            RunKind::LargeValues => "a timed run with large values",
            RunKind::Walk => "an asynchronous walk",
            RunKind::LateReplies => "an asynchronous run with late replies",
            RunKind::Race => "an asynchronous race",
            RunKind::OldDisk => "an asynchronous run with an old disk",
            RunKind::GuidedSearch => "the guided search",
        })
    }
}

/// The cost of shrinking.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Effort {
    /// How many candidate runs were tried.
    pub tries: u64,
    /// Whether shrinking stopped early, so that a shorter counterexample may exist.
    pub is_cut_short: bool,
}

impl Effort {
    /// Returns a line for the report if shrinking stopped early.
    pub fn note(self) -> Option<String> {
        let Effort { tries, is_cut_short } = self;
        is_cut_short.then(|| {
            format!(
                "  shrinking stopped after {tries} tries: a shorter run may exist, perhaps with another seed"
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

/// The point at which a replay stops.
#[derive(Clone, Copy, Debug, Default)]
pub struct Until {
    /// The last row of the diagram to replay. `None` replays everything.
    pub row: Option<usize>,
    /// The node whose state the replay returns when it stops.
    pub state: Option<NodeId>,
}

/// The result of replaying a counterexample.
#[derive(Clone, Debug)]
pub struct Replayed {
    /// The rows of the run's sequence diagram.
    pub rows: Rows,
    /// These rows also have the fault-free phase after a list of actions, if the run fails in that phase.
    #[doc(hidden)]
    pub rows_with_liveness_phase: Option<Rows>,
    /// The violation that the replay ended in, if any.
    pub violation: Option<Violation>,
    /// The verdict on each property, over the steps that were played.
    pub verdicts: Verdicts,
    /// Whether the replay stopped at the row that was asked for, before the end.
    pub stopped: bool,
    /// The first action that could not happen, counted from 1: the code has changed since the recording.
    pub skipped: Option<(usize, String)>,
    /// The state of the node that [`Until::state`] names, as text.
    pub state: Option<String>,
}

/// The state of the debugger after a list of actions.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Scene {
    /// The violation that the actions end in, if any.
    pub violation: Option<Violation>,
    /// The actions that are enabled next.
    pub choices: Vec<Choice>,
    /// The indexes of the actions that were not enabled.
    pub skipped: Vec<usize>,
    /// After a violation, the messages that never arrived, the last one first.
    pub missing: Vec<Missing>,
}

/// An enabled action that the debugger offers to its user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Choice {
    /// `deliver`, `fire`, `crash`, `boot`, or `ask` for a client's call.
    pub kind: &'static str,
    /// The node at which the action happens, or `None` for a client.
    pub node: Option<NodeId>,
    /// The action, as replay files have it.
    pub action: String,
    /// The label of the choice.
    pub text: String,
}

/// A request to run the cluster automatically for a while.
#[derive(Clone, Debug, Default)]
pub struct AutoSteps {
    /// The nodes that are partitioned from the others meanwhile.
    pub cut_off: BTreeSet<NodeId>,
    /// The maximum number of further actions, which may be 0.
    pub most: usize,
}

/// The beginning of a timed run, converted to actions.
#[derive(Clone, Debug)]
pub struct ConvertedSteps {
    /// The actions that stand for the steps.
    pub actions: Vec<Line>,
    /// The first node that the actions leave in another state than the run did. Clocks and damaged disks can
    /// cause that.
    pub diverged: Option<NodeId>,
}

/// A message that never arrived in a failing run. The debugger offers to deliver it, to show what would have
/// happened then.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Missing {
    /// How many actions had happened when the message could have arrived.
    pub after: usize,
    /// Whether the next action dropped the message. Delivering the message replaces that action.
    pub was_lost: bool,
    /// The delivery as a line of a replay file.
    pub action: String,
    /// The delivery and its message as text for people.
    pub text: String,
}
