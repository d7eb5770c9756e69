//! Reduces a run whose messages do not end to a few rounds of the loop that causes them.
//!
//! A *chain* is a sequence of messages, each of which was sent in the step that received the one before. A
//! loop shows as a chain that repeats itself. Correct code has long chains too, so a chain never decides a
//! verdict: the search begins only after a run has failed.
use std::{
    cell::Cell,
    collections::BTreeMap,
    hash::{DefaultHasher, Hash, Hasher},
    iter,
};

use serde_json::Value as Json;
use synod_lab::{
    Counterexample, Input, Message, Node, Nodes, Observer, Place, Step, StepKind, Subject, Violation,
    counterexample::{
        Schedule,
        replay::Until,
        search::{Found, Shrunk},
    },
    protocol::PacketId,
    simulator::Config,
};

use crate::flood::{FLOOD, within};

/// The property that a chain violates if it has the [`Pattern`] that is searched for.
pub(crate) const LOOP: &str = "Quiescence";

/// The simulator's own limits on messages report this property.
const ENDLESS: &str = "Messages come to an end";

/// Returns whether a run that violates this property has too many messages.
pub(crate) fn is_flood(property: &str) -> bool {
    [FLOOD, ENDLESS].contains(&property)
}

/// A chain has a pattern if one link carries the same message in it `rounds` times.
#[derive(Clone, Copy)]
struct Pattern {
    rounds: usize,
    /// Without this, two messages count as the same if they are of one kind.
    compares_content: bool,
}

const SAME_MESSAGE: Pattern = Pattern { rounds: 3, compares_content: true };

/// The messages of some loops differ, because they carry a counter. It takes more rounds to tell those from a
/// follower that catches up.
const SAME_KIND: Pattern = Pattern { rounds: 25, compares_content: false };

/// The search finds loops of at most this many messages.
const MAX_ROUND: usize = 8;

/// One shrinking may take this many steps, which is about a second.
const SHRINKING_STEPS: u64 = 1_000_000;

/// A run that may have a loop.
#[derive(Clone, Copy)]
pub(crate) enum Run<'a> {
    /// A simulation, with the settings of its nodes.
    Timed(&'a Config, &'a Json),
    /// The asynchronous runs of a sweep's seed.
    Untimed(&'a Config),
    Actions(&'a Counterexample),
}

impl<'a> Run<'a> {
    pub(crate) fn of(found: &'a Counterexample) -> Run<'a> {
        match &found.course {
            Schedule::Timed(config) => Run::Timed(config, &found.node),
            Schedule::Actions(_) => Run::Actions(found),
        }
    }

    fn violation(self, subject: &Subject) -> Option<Violation> {
        match self {
            Run::Timed(config, node) => (subject.simulate)(config, node).ok()?.violation,
            Run::Untimed(config) => (subject.untimed_runs)(config, &mut |_| true),
            Run::Actions(found) => (subject.replay)(found, Until::default()).ok()?.violation,
        }
    }

    fn shrink(self, subject: &Subject) -> Option<Found> {
        match self {
            Run::Timed(config, node) => match (subject.shrink_timed_run)(config, node) {
                Shrunk::Found(found) => Some(*found),
                _ => None,
            },
            Run::Untimed(config) => (subject.shrink_untimed_runs)(config).map(|(found, _)| found),
            Run::Actions(found) => (subject.shrink_actions)(found),
        }
    }
}

/// Returns a short list of actions that leads to a loop and shows three rounds of it, if one of these runs
/// has a loop.
pub(crate) fn shortest_loop(subject: &Subject, runs: &[Run<'_>]) -> Option<Counterexample> {
    let first = |pattern| runs.iter().find_map(|run| shrunk_to(pattern, subject, *run));
    first(SAME_MESSAGE).or_else(|| {
        let three_rounds = Pattern { rounds: SAME_MESSAGE.rounds, ..SAME_KIND };
        shrunk_to(three_rounds, subject, Run::Actions(&first(SAME_KIND)?))
    })
}

fn shrunk_to(pattern: Pattern, subject: &Subject, run: Run<'_>) -> Option<Counterexample> {
    let _search = Search::begin(pattern);
    // A run without the pattern floods again, and is too long to shrink.
    run.violation(subject).filter(|violation| violation.property == LOOP)?;
    let mut steps = SHRINKING_STEPS;
    let found = within(&mut steps, || run.shrink(subject))?;
    (steps > 0).then_some(found.counterexample)
}

thread_local! {
    /// The pattern at which the runs of this thread end. The shrinker builds its own observers, so it cannot
    /// be passed to them.
    static SEARCHED: Cell<Option<Pattern>> = const { Cell::new(None) };
}

/// While this value lives, each counted run of this thread ends at the first chain with a pattern.
struct Search;

impl Search {
    fn begin(pattern: Pattern) -> Search {
        SEARCHED.set(Some(pattern));
        Search
    }
}

impl Drop for Search {
    fn drop(&mut self) {
        SEARCHED.set(None);
    }
}

/// Follows the chains of a run.
#[derive(Clone)]
pub(crate) struct Chains {
    pattern: Pattern,
    /// The messages that have arrived, by the number of the step that received them.
    received: BTreeMap<u64, Received>,
    /// The step that sent each packet.
    causes: BTreeMap<PacketId, u64>,
}

#[derive(Clone, Copy)]
struct Received {
    /// A hash of the link and of what the pattern compares.
    key: u64,
    /// The step that sent the message.
    cause: Option<u64>,
}

impl Chains {
    /// Returns the observer for a new run, or `None` outside of a search.
    pub(crate) fn if_searched() -> Option<Chains> {
        SEARCHED.get().map(|pattern| Chains { pattern, received: BTreeMap::new(), causes: BTreeMap::new() })
    }

    /// Returns whether the chain that ends in this message has the pattern.
    fn repeats(&self, last: Received) -> bool {
        let chain = iter::successors(Some(last), |it| self.received.get(&it.cause?).copied());
        let rounds = self.pattern.rounds;
        chain.take(rounds * MAX_ROUND).filter(|it| it.key == last.key).count() >= rounds
    }
}

impl<N: Node> Observer<N> for Chains {
    fn observe(&mut self, step: &Step<'_, N>, _: Nodes<'_, N>) -> Result<(), Violation> {
        match &step.what {
            StepKind::Sent { packet, cause, .. } => {
                self.causes.insert(*packet, *cause);
            }
            StepKind::Duplicated { packet, twin } => {
                let cause = self.causes.get(packet).copied();
                self.causes.extend(cause.map(|cause| (*twin, cause)));
            }
            StepKind::Handled { packet: Some(packet), input, .. } => {
                let (Input::Message(from, message), Place::Node(to)) = (&**input, step.place) else {
                    return Ok(());
                };
                let kind = message.kind();
                let mut hasher = DefaultHasher::new();
                (from, to, kind, self.pattern.compares_content.then_some(message)).hash(&mut hasher);
                let received = Received { key: hasher.finish(), cause: self.causes.get(packet).copied() };
                self.received.insert(step.number, received);
                if self.repeats(received) {
                    let message = format!(
                        "your nodes send far more messages than a correct solution needs. In the last rows, \
                         each {kind} from {from} to {to} leads to the next one. Does your code answer a late \
                         or repeated message with a new one?"
                    );
                    return Err(Violation::new(LOOP, message));
                }
            }
            _ => {}
        }
        Ok(())
    }
}
