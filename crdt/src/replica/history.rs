//! The invariants that need the history of a run: what each update did, and what its author had seen.
use alloc::{collections::BTreeMap, format, string::ToString, vec::Vec};

use synod_protocol::{Effect, Input, NodeId, Nodes, Observer, Place, Step, StepKind, Violation};
use synod_vector_clock::{Dot, VersionVector};

use super::{
    CrdtEvent, Document, Known, Record, Replica, Request, Watch, process, watch::STRONG_CONVERGENCE,
};
use crate::laws::{BrokenLaw, Subject};

const CAUSAL_CONSISTENCY: &str = "Causal Consistency";

/// Comparing documents is expensive, so one with n updates is compared only after every n / 512 new ones. The
/// total cost then stays linear in the length of the run.
const COMPARISON_INTERVAL_DIVISOR: u64 = 512;

/// Checking the laws copies the document many times. So only this many updates of a run are checked against
/// the laws of an update, and fewer against all laws. After that, one is checked whenever their number
/// doubles.
const UPDATES_CHECKED: usize = 64;
const UPDATES_FULLY_CHECKED: usize = 8;

/// Checks each replica against the updates that it has. Unlike [`Watch`], which it includes, it needs no
/// second replica that has the same updates at the same moment.
///
/// | property | says |
/// |---|---|
/// | Strong Convergence | a document is the join of the deltas of its updates, so equal updates give equal documents at any two times |
/// | Causal Consistency | no replica has an update without those that its author had seen |
///
/// A wrong join would spoil the expected document too. So the early updates of a run, and a few later ones,
/// are also checked against each [`Law`](crate::laws::Law). A broken law violates Strong Convergence.
#[derive(Clone, Debug, Default)]
pub struct History<T> {
    /// The delta of each update, with the updates that its author had before it.
    made: BTreeMap<Dot, Known<T>>,
    /// The expected state of each replica, and the number of updates since it was last compared.
    expected: BTreeMap<NodeId, (Known<T>, u64)>,
    /// The state of each replica at its last boot. No crash goes back further, so the next boot is checked
    /// from there.
    booted: BTreeMap<NodeId, Known<T>>,
}

impl<T: Document> History<T> {
    /// The names of the checked properties, as they appear in violations.
    pub const PROPERTIES: &'static [&'static str] = &[STRONG_CONVERGENCE, CAUSAL_CONSISTENCY];

    /// Joins the replica's new updates into its expected state, and checks both properties.
    fn check(&mut self, id: NodeId, known: &Known<T>) -> Result<(), Violation> {
        let (expected, unchecked) = self.expected.entry(id).or_default();

        let mut news = Vec::new();
        for (process, last) in known.updates.iter() {
            for dot in (expected.updates.get(process) + 1..=last).map(|counter| Dot { process, counter }) {
                let Some(update) = self.made.get(&dot) else {
                    let message = format!("{id} has {dot}, which no replica made");
                    return Err(Violation::new(CAUSAL_CONSISTENCY, message));
                };
                let has_causes = update.updates <= known.updates;
                if !has_causes {
                    let message = format!(
                        "{id} has {}, but the author of {dot} had seen {}; \
                         a replica may have an update only with all that its author had seen",
                        known.updates, update.updates
                    );
                    return Err(Violation::new(CAUSAL_CONSISTENCY, message));
                }
                news.push(update);
            }
        }

        // Any order gives the same document, but a tree has less to undo if causes come first.
        news.sort_by_cached_key(|update| count(&update.updates));
        let mut all = T::default();
        for update in &news {
            all.join(&update.document);
        }
        expected.document.join(&all);
        expected.updates.clone_from(&known.updates);

        *unchecked += news.len() as u64;
        if *unchecked < count(&known.updates) / COMPARISON_INTERVAL_DIVISOR {
            return Ok(());
        }
        *unchecked = 0;

        if expected.document == known.document {
            return Ok(());
        }
        let message = format!("{id} has the updates {}, but its document is not their join", known.updates);
        Err(Violation::new(STRONG_CONVERGENCE, message))
    }

    /// Checks the laws for a change at this replica. It must run before the expected state gets the update.
    fn check_laws(
        &self,
        id: NodeId,
        change: &T::Change,
        nodes: Nodes<'_, Replica<T>>,
    ) -> Result<(), BrokenLaw> {
        let updates = self.made.len();
        let is_due = |limit| updates <= limit || updates.is_power_of_two();
        if !is_due(UPDATES_CHECKED) {
            return Ok(());
        }
        let Some((expected, _)) = self.expected.get(&id) else { return Ok(()) };

        let subject = Subject::<T, _>::of_document();
        let updated = subject.check_update(&expected.document, process(id), change)?;
        if !is_due(UPDATES_FULLY_CHECKED) {
            return Ok(());
        }
        let Some((after, delta)) = updated else { return Ok(()) };

        // The laws of the join need two more states. The other replicas take turns, and the empty document
        // stands in for missing ones.
        let empty = T::default();
        let others = nodes.iter().filter(|(other, _)| *other != id);
        let mut others =
            Vec::from_iter(others.map(|(other, node)| (other.to_string(), &node.known().document)));
        others.resize(others.len().max(2), ("empty".into(), &empty));
        let [b, c] = [updates, updates + 1].map(|turn| &others[turn % others.len()]);
        subject.check_outcome(
            [(&id.to_string(), &expected.document), (&b.0, b.1), (&c.0, c.1)],
            &delta,
            &after,
        )
    }

    /// Records an update of this replica. It replaces an update with the same dot that was lost in a crash.
    fn record_update(&mut self, id: NodeId, counter: u64, record: &Record<T>) {
        let delta = match record {
            Record::Joined(part) => Some(&part.document),
            Record::Delivered(updates) => updates.first().map(|update| &*update.body),
            Record::Forgotten(_) | Record::Called(..) => None,
        };
        let updates = self
            .expected
            .get(&id)
            .map_or_else(VersionVector::default, |(expected, _)| expected.updates.clone());
        let dot = Dot { process: process(id), counter };
        self.made.insert(dot, Known { updates, document: delta.cloned().unwrap_or_default() });
    }
}

impl<T: Document> Observer<Replica<T>> for History<T> {
    fn observe(
        &mut self,
        step: &Step<'_, Replica<T>>,
        nodes: Nodes<'_, Replica<T>>,
    ) -> Result<(), Violation> {
        let (Place::Node(id), effects) = (step.place, step.what.effects()) else { return Ok(()) };
        let Some(known) = nodes.get(id).map(Replica::known) else { return Ok(()) };

        if let StepKind::Booted { .. } = step.what {
            let earlier = self.booted.remove(&id).filter(|earlier| earlier.updates <= known.updates);
            // Counting all updates as unchecked forces a comparison of the recovered document.
            self.expected.insert(id, (earlier.unwrap_or_default(), count(&known.updates)));
            self.check(id, known)?;
            self.booted.insert(id, known.clone());
            return Ok(());
        }

        // The event of a local update is followed by the record with its delta.
        for pair in effects.windows(2) {
            if let [Effect::Event(CrdtEvent::Changed { update }), Effect::Persist(record)] = pair {
                self.record_update(id, *update, record);
            }
        }
        if let StepKind::Handled { input, .. } = &step.what
            && let Input::Request(_, Request::Change(change)) = &**input
            && let Err(broken) = self.check_laws(id, change, nodes)
        {
            return Err(Violation::new(STRONG_CONVERGENCE, format!("when {id} makes {change:?}, {broken}")));
        }

        let wrote = effects.iter().any(|effect| matches!(effect, Effect::Persist(_)));
        if wrote {
            self.check(id, known)?;
        }
        Watch.observe(step, nodes)
    }
}

fn count(updates: &VersionVector) -> u64 {
    updates.iter().map(|(_, last)| last).sum()
}
