//! The properties of reliable broadcast, as checks of the correct nodes in a run.
use alloc::{collections::BTreeMap, format, string::String};

use synod_protocol::{
    Data, Effect, Input, Message, NodeId, Nodes, Observer, Place, Step, StepKind, Violation,
};

use super::{Bracha, BrachaEvent, BrachaMessage, Name};

/// No two correct nodes deliver different values for one broadcast.
pub const AGREEMENT: &str = "Agreement";
/// A value that is delivered in the name of a correct sender is the one that it broadcast.
pub const INTEGRITY: &str = "Integrity";
/// A correct node never contradicts a vote that has reached another node.
pub(crate) const ONE_VOTE: &str = "No Correct Node Votes Twice";

/// The properties that [`Watch`] checks after each step.
pub const PROPERTIES: &[&str] = &[AGREEMENT, INTEGRITY, ONE_VOTE];

/// Checks the safety properties. It must not be shown the steps of a Byzantine node.
#[derive(Clone, Debug)]
pub struct Watch<V> {
    /// The broadcasts of each correct node. A crash may undo the last ones, and their numbers are then used
    /// again.
    broadcast: BTreeMap<NodeId, BTreeMap<u64, V>>,
    /// The first delivery of each broadcast.
    delivered: BTreeMap<Name, (NodeId, V)>,
    /// The votes of correct nodes that have reached another node. No crash undoes these.
    votes: BTreeMap<(Name, NodeId, &'static str), V>,
}

/// A derived `Default` would require `V: Default`.
impl<V> Default for Watch<V> {
    fn default() -> Self {
        Watch { broadcast: BTreeMap::new(), delivered: BTreeMap::new(), votes: BTreeMap::new() }
    }
}

impl<V: Data> Observer<Bracha<V>> for Watch<V> {
    fn observe(&mut self, step: &Step<'_, Bracha<V>>, nodes: Nodes<'_, Bracha<V>>) -> Result<(), Violation> {
        let Place::Node(id) = step.place else { return Ok(()) };
        // Only correct nodes get an entry, so Integrity is checked only for correct senders.
        self.broadcast.entry(id).or_default();

        if let StepKind::Handled { input, .. } = &step.what
            && let Input::Message(from, message) = &**input
            && let BrachaMessage::Echo { name, value } | BrachaMessage::Ready { name, value } = message
            && !nodes.is_liar(*from)
        {
            let kind = message.kind();
            let first = || value.clone();
            let first = self.votes.entry((*name, *from, kind)).or_insert_with(first);
            if first != value {
                let explanation = format!("{from} has sent {kind} {name} for both {first:?} and {value:?}");
                return Err(Violation::new(ONE_VOTE, explanation));
            }
        }

        for effect in step.what.effects() {
            match effect {
                Effect::Event(BrachaEvent::Broadcast { name, value }) => {
                    self.broadcast.entry(id).or_default().insert(name.number, value.clone());
                }
                Effect::Event(BrachaEvent::Delivered { name, value }) => {
                    let (first, theirs) = self.delivered.entry(*name).or_insert_with(|| (id, value.clone()));
                    agreement(*name, (*first, &*theirs), (id, value))?;
                    if let Some(sent) = self.broadcast.get(&name.sender) {
                        integrity(*name, sent.get(&name.number), (id, value))?;
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }
}

/// Compares two deliveries of one broadcast.
///
/// # Errors
/// Fails if the values differ.
pub fn agreement<V: Data>(
    name: Name,
    (one, first): (NodeId, &V),
    (other, second): (NodeId, &V),
) -> Result<(), Violation> {
    let message = || format!("{one} delivers {name} = {first:?}, and {other} delivers {name} = {second:?}");
    if first == second { Ok(()) } else { Err(Violation::new(AGREEMENT, message())) }
}

/// Compares a delivery with what its correct sender has broadcast.
///
/// # Errors
/// Fails if the sender has broadcast another value, or none.
pub fn integrity<V: Data>(
    name: Name,
    sent: Option<&V>,
    (node, value): (NodeId, &V),
) -> Result<(), Violation> {
    let message = || format!("{node} delivers {name} = {value:?}, which {} has not broadcast", name.sender);
    if sent == Some(value) { Ok(()) } else { Err(Violation::new(INTEGRITY, message())) }
}

/// Checks Totality in a cluster that has come to rest: names a delivery that one of these nodes lacks.
pub fn lacking<V: Data>(nodes: &[&Bracha<V>]) -> Option<String> {
    // Comparing neighbours in a ring is enough: if each node's deliveries are among those of the next, all
    // have the same.
    let pairs = nodes.iter().zip(nodes.iter().cycle().skip(1));
    pairs.filter(|(one, other)| one.log.delivered != other.log.delivered).find_map(|(one, other)| {
        let (name, _) = one.log.delivered.all().find(|(name, _)| other.log.delivered.get(*name).is_none())?;
        Some(format!("{} has delivered {name}, but {} has not", one.id, other.id))
    })
}
