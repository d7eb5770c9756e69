//! Limits the work of a sweep by counts, so that a solution that floods the network gets feedback and not a
//! timeout.
use std::{cell::Cell, collections::BTreeMap, marker::PhantomData};

use synod_lab::{
    Input, Invariants, Message, NodeId, Nodes, Observer, Place, Simulated, Step, StepKind, Violation,
    simulator::shrinking::Monitoring,
};

use crate::endless::Chains;

/// The property that a run with too many messages violates.
pub(crate) const FLOOD: &str = "No flood of messages";

/// The feedback on a flood describes this many of its last messages, and quotes the last [`QUOTED`].
const DESCRIBED: u64 = 1_000;
const QUOTED: u64 = 8;

/// Adds a limit to a lab's invariants: a run fails when its nodes have handled `max_messages`. If they
/// answer each other without end, the feedback draws that loop.
///
/// Choose at least five times the most that the reference needs for any seed.
pub fn counted<A: Simulated>(
    max_messages: u64,
    invariants: impl Observer<A::Node> + Clone + 'static,
) -> Box<dyn Invariants<A::Node>> {
    let counter = Counter::<A> {
        limit: max_messages,
        tally: Tally::default(),
        chains: Chains::if_searched(),
        algorithm: PhantomData,
    };
    Box::new((invariants, counter))
}

struct Counter<A> {
    limit: u64,
    tally: Tally,
    chains: Option<Chains>,
    algorithm: PhantomData<fn() -> A>,
}

#[derive(Clone, Default)]
struct Tally {
    handled: u64,
    by_link: BTreeMap<(NodeId, NodeId, &'static str), u64>,
    quoted: Vec<String>,
}

/// A derived `Clone` would require `A: Clone`.
impl<A> Clone for Counter<A> {
    fn clone(&self) -> Self {
        Counter {
            limit: self.limit,
            tally: self.tally.clone(),
            chains: self.chains.clone(),
            algorithm: PhantomData,
        }
    }
}

impl<A: Simulated> Observer<A::Node> for Counter<A> {
    fn observe(&mut self, step: &Step<'_, A::Node>, nodes: Nodes<'_, A::Node>) -> Result<(), Violation> {
        spend_steps(1);
        if let Some(chains) = &mut self.chains {
            chains.observe(step, nodes)?;
        }
        let (Place::Node(to), StepKind::Handled { input, .. }) = (step.place, &step.what) else {
            return Ok(());
        };
        let Input::Message(from, message) = &**input else { return Ok(()) };
        self.tally.handled += 1;
        let left = self.limit.saturating_sub(self.tally.handled);
        if left < DESCRIBED {
            *self.tally.by_link.entry((*from, to, message.kind())).or_default() += 1;
        }
        if left < QUOTED {
            self.tally.quoted.push(format!("{from} → {to}: {}", A::label(message)));
        }
        if left == 0 { Err(self.tally.violation()) } else { Ok(()) }
    }
}

impl Tally {
    fn violation(&self) -> Violation {
        let mut links: Vec<_> = self.by_link.iter().collect();
        links.sort_by_key(|(_, count)| std::cmp::Reverse(**count));
        let links = links
            .iter()
            .take(4)
            .map(|((from, to, kind), count)| format!("{count} {kind} from {from} to {to}"));
        let message = format!(
            "one run used {} messages, far more than a correct solution needs. Does your code answer a late \
             or repeated message with new messages? Does it repeat a request whose reply cannot change?\n\n  \
             the most frequent of the last {DESCRIBED} messages:\n    {}\n\n  the last messages:\n    {}",
            self.handled,
            links.collect::<Vec<_>>().join("\n    "),
            self.quoted.join("\n    "),
        );
        Violation::new(FLOOD, message)
    }
}

thread_local! {
    /// The steps that shrinking on this thread may still take.
    static BUDGET: Cell<u64> = const { Cell::new(0) };
}

/// Counts work against the budget for shrinking. Invariants that take as long as several steps call this
/// for the difference.
#[doc(hidden)]
pub fn spend_steps(steps: u64) {
    BUDGET.set(BUDGET.get().saturating_sub(steps));
}

/// Lets all counted runs of `shrink` take `steps` together, and subtracts what they took. When the steps are
/// spent, shrinking ends with the shortest run so far.
pub(crate) fn within<T>(steps: &mut u64, shrink: impl FnOnce() -> T) -> T {
    BUDGET.set(*steps);
    let _monitoring = Monitoring::start(|_| BUDGET.get() > 0);
    let shrunk = shrink();
    *steps = BUDGET.get();
    shrunk
}

#[cfg(test)]
mod tests {
    use synod_lab::simulator::shrinking::{Progress, report_progress};

    use super::{spend_steps, within};

    #[test]
    fn shrinking_ends_after_the_try_that_spends_its_budget() {
        let (mut budget, mut tries) = (7, 0);
        let mut try_once = || {
            spend_steps(3);
            tries += 1;
            report_progress(Progress { tries, length: 1 })
        };
        assert!(within(&mut budget, &mut try_once));
        within(&mut budget, || (0..10).all(|_| try_once()));
        assert_eq!((budget, tries), (0, 3));
    }
}
