//! Checks the guarantees during a run. The checks use only the logs, and do not trust the version vectors in
//! messages: the causal past of a message is what its sender had delivered when it sent it.
//!
//! Agreement is not checked here, because it is a liveness property: servers that stay up eventually have the
//! same messages.
use alloc::{
    collections::{BTreeMap, btree_map::Entry},
    format,
    string::String,
};

use synod_protocol::{
    Answer, Data, Effect, Input, NodeId, Nodes, Observer, Place, Step, StepKind, Violation,
};
use synod_vector_clock::{CausalContext, CausalMessage, Dot};

use crate::{Broadcast, Guarantee, node::process};

const INTEGRITY: &str = "Integrity";
const FIFO_ORDER: &str = "FIFO Order";
const CAUSAL_ORDER: &str = "Causal Order";

/// Every message that was sent, with its past.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct History<M>(BTreeMap<Dot, (M, CausalContext)>);

/// A derived `Default` would require `M: Default`.
impl<M> Default for History<M> {
    fn default() -> Self {
        History(BTreeMap::new())
    }
}

/// A message that was delivered before one of its past. Only causal broadcast rules that out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Early {
    /// The message that overtook the other.
    pub message: Dot,
    /// A message of its causal past that the server had not delivered yet.
    pub before: Dot,
}

impl<M: Data> History<M> {
    /// Checks the delivery of `message` by a server that has delivered those in `before`. `others` are the
    /// other servers. Returns an `Early` if the message overtook one in its causal past, and the guarantee
    /// allows that.
    ///
    /// # Errors
    /// Returns the guarantee that this delivery violates.
    pub fn delivers<'a>(
        &mut self,
        node: &Broadcast<M>,
        before: &CausalContext,
        message: &CausalMessage<M>,
        mut others: impl Iterator<Item = (NodeId, &'a Broadcast<M>)>,
    ) -> Result<Option<Early>, Violation> {
        let id = node.id();
        let name = message.dot();
        if before.contains(name) {
            return broken(INTEGRITY, format!("{id} delivered {name} twice"));
        }

        // A server sends a message by delivering it to itself.
        if name.process == process(id) {
            // After a crash, a new message may get the name of one that never left the server.
            if let Some((other, _)) = others.find(|(_, other)| other.log().names.contains(name)) {
                let explanation =
                    format!("{id} sent a new message as {name}, which {other} has delivered already");
                return broken(INTEGRITY, explanation);
            }
            self.0.insert(name, (message.body.clone(), before.clone()));
            return Ok(None);
        }

        let past = match self.0.entry(name) {
            Entry::Occupied(sent) if sent.get().0 == message.body => &sent.into_mut().1,
            _ => return broken(INTEGRITY, format!("{id} delivered a message as {name} that no server sent")),
        };

        let previous = Dot { counter: name.counter.saturating_sub(1), ..name };
        if node.guarantee() >= Guarantee::Fifo && !before.contains(previous) {
            return broken(FIFO_ORDER, format!("{id} delivered {name} before {previous}"));
        }
        match before.first_missing(past) {
            Some(cause) if node.guarantee() == Guarantee::Causal => {
                let explanation =
                    format!("{id} delivered {name} before {cause}, which its sender had delivered by then");
                broken(CAUSAL_ORDER, explanation)
            }
            missing => Ok(missing.map(|before| Early { message: name, before })),
        }
    }
}

impl<M: Data> Watch<M> {
    /// Returns a message in the causal past of `name` that this server has not delivered.
    pub fn missing(&self, node: &Broadcast<M>, name: Dot) -> Option<Dot> {
        let (_, past) = self.history.0.get(&name)?;
        node.log().names.first_missing(past)
    }
}

impl Guarantee {
    /// Returns the names of the checked properties, as they appear in violations.
    pub fn properties(self) -> &'static [&'static str] {
        match self {
            Guarantee::BestEffort | Guarantee::Reliable => &[INTEGRITY],
            Guarantee::Fifo => &[INTEGRITY, FIFO_ORDER],
            Guarantee::Causal => &[INTEGRITY, FIFO_ORDER, CAUSAL_ORDER],
        }
    }
}

fn broken<T>(property: &'static str, message: String) -> Result<T, Violation> {
    Err(Violation::new(property, message))
}

/// An invariant monitor that checks each step of a run.
#[derive(Clone, Debug)]
pub struct Watch<M> {
    history: History<M>,
    delivered: BTreeMap<NodeId, CausalContext>,
    /// The message that the latest step delivered before one that it depends on, if any.
    pub early: Option<Early>,
}

/// A derived `Default` would require `M: Default`.
impl<M> Default for Watch<M> {
    fn default() -> Self {
        Watch { history: History::default(), delivered: BTreeMap::new(), early: None }
    }
}

impl<M: Data> Observer<Broadcast<M>> for Watch<M> {
    fn observe(
        &mut self,
        step: &Step<'_, Broadcast<M>>,
        nodes: Nodes<'_, Broadcast<M>>,
    ) -> Result<(), Violation> {
        self.early = None;
        let Place::Node(id) = step.place else { return Ok(()) };
        let Some(node) = nodes.get(id) else { return Ok(()) };

        if let StepKind::Booted { .. } = step.what {
            self.delivered.insert(id, node.log().names.clone());
        }

        let before = self.delivered.entry(id).or_default();
        let asked = match &step.what {
            StepKind::Handled { input, .. } => match &**input {
                Input::Request(_, body) => Some(body),
                _ => None,
            },
            _ => None,
        };

        for effect in step.what.effects() {
            let Effect::Persist(message) = effect else { continue };
            if message.from == process(id) && asked != Some(&message.body) {
                return broken(
                    INTEGRITY,
                    format!("{id} sent a message as {} that no client requested", message.dot()),
                );
            }

            let others = nodes.iter().filter(|(other, _)| *other != id);
            let early = self.history.delivers(node, before, message, others)?;
            self.early = early.or(self.early);
            before.insert(message.dot());
        }

        for effect in step.what.effects() {
            // A server that confirms a broadcast must have delivered the message itself. Agreement then
            // brings it to all others, and the two together give Validity (Hadzilacos and Toueg).
            if let Effect::Reply(_, Answer::Done(name)) = effect
                && !(before.contains(*name) && self.history.0.get(name).map(|(body, _)| body) == asked)
            {
                return broken(
                    INTEGRITY,
                    format!("{id} told a client that it sent its message as {name}, but did not"),
                );
            }
        }
        Ok(())
    }
}
