//! Explains a cluster that makes no progress.
//!
//! Such a run has thousands of steps, and its last ones only repeat themselves. So the lab says what is stuck,
//! and the diagram shows the steps that concern it.
use std::cell::RefCell;

use synod_lab::{
    Cause, NodeId, Violation,
    simulator::CONVERGENCE,
    verdict::{LIVENESS, TERMINATION},
};

/// The properties that a stuck cluster violates.
pub(crate) const PROGRESS: &[&str] = &[LIVENESS, TERMINATION, CONVERGENCE];

/// A stall describes the part of a cluster that is stuck at the end of a run.
#[derive(Debug)]
pub struct Stall {
    pub sentences: Vec<String>,
    /// The diagram shows the last rows that have each of these phrases.
    pub phrases: Vec<String>,
}

/// The state of a replay whose stall is to be explained.
struct Watch {
    /// The nodes that had to make progress. `None` stands for all.
    healed: Option<Vec<NodeId>>,
    latest: Option<Stall>,
}

thread_local! {
    /// A replay builds its own observers, so the watch cannot be passed to them.
    static WATCH: RefCell<Option<Watch>> = const { RefCell::new(None) };
}

/// A lab's invariants call this after each step. `describe` runs only while a stuck run is drawn, and gets a
/// function that says whether a node had to make progress.
pub fn describe_stall(describe: impl FnOnce(&dyn Fn(NodeId) -> bool) -> Option<Stall>) {
    WATCH.with_borrow_mut(|watch| {
        if let Some(Watch { healed, latest }) = watch {
            *latest = describe(&|id| healed.as_ref().is_none_or(|healed| healed.contains(&id)));
        }
    });
}

/// Runs the replay of a violation. Returns its result, and what is stuck if the lab says so.
pub(crate) fn watched<T>(violation: &Violation, replay: impl FnOnce() -> T) -> (T, Option<Stall>) {
    let healed = match violation.cause() {
        Cause::Stalled { healed } => Some(healed.clone()),
        _ => None,
    };
    let is_stuck = PROGRESS.contains(&&*violation.property);
    WATCH.set(is_stuck.then_some(Watch { healed, latest: None }));

    let replayed = replay();
    (replayed, WATCH.take().and_then(|watch| watch.latest))
}

const ROWS_OF_A_PHRASE: usize = 3;
const ROWS_OF_FAULTS: usize = 3;
const LAST_ROWS: usize = 9;

/// The rows of faults have one of these words.
const FAULTS: [&str; 4] = ["CRASHES", "restarts with", "cut ", "healed"];

impl Stall {
    /// Returns the indexes of the rows to draw: those about the stall, the last faults, and the end of the
    /// run, which shows what the nodes do instead.
    pub(crate) fn chosen_rows(&self, rows: &[(usize, &str)]) -> Vec<usize> {
        let last = |count, is_wanted: &dyn Fn(&str) -> bool| -> Vec<usize> {
            let wanted = rows.iter().rev().filter(|(_, text)| is_wanted(text));
            wanted.take(count).map(|(index, _)| *index).collect()
        };

        let mut chosen = last(LAST_ROWS, &|_| true);
        chosen.extend(last(ROWS_OF_FAULTS, &|text| FAULTS.iter().any(|word| text.contains(word))));
        for phrase in &self.phrases {
            chosen.extend(last(ROWS_OF_A_PHRASE, &|text| has_phrase(text, phrase)));
        }
        chosen.sort_unstable();
        chosen.dedup();
        chosen
    }
}

/// `slot 1` must not match `slot 12`.
fn has_phrase(text: &str, phrase: &str) -> bool {
    text.split(phrase).skip(1).any(|rest| !rest.starts_with(|next: char| next.is_ascii_digit()))
}
