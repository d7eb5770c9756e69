//! The two invariants of the paper.
//!
//! - **Agreement.** All replicas commit the same value in an instance.
//! - **Visibility.** Of two committed commands that conflict, at least one depends on the other.
use synod::prelude::*;

use super::replica::Replica;
use super::types::{Id, Report, Value};

/// Each decision is kept with the nodes that hold it, because a crash may lose one that no other node has
/// heard.
#[derive(Clone, Default)]
pub(crate) struct Decisions(BTreeMap<Id, (Value, BTreeSet<NodeId>)>);

impl Decisions {
    fn add(&mut self, node: NodeId, id: Id, value: &Value) -> Result<(), Violation> {
        if let Some((earlier, holders)) = self.0.get_mut(&id) {
            if earlier != value {
                let other = holders.first().unwrap_or(&node);
                return Err(Violation::new(
                    "Agreement",
                    format!("{node} commits {id} as {value}, and {other} as {earlier}"),
                ));
            }
            holders.insert(node);
            return Ok(());
        }
        for (owner, last) in (1..).zip(&value.deps) {
            let later = Id { key: id.key, owner, n: last + 1 }..Id { key: id.key, owner, n: u32::MAX };
            if let Some((other, _)) =
                self.0.range(later).find(|(_, (theirs, _))| theirs.call.is_some() && !theirs.covers(id))
            {
                return Err(Violation::new(
                    "Visibility",
                    format!("{id} and {other} are committed, and neither depends on the other"),
                ));
            }
        }
        self.0.insert(id, (value.clone(), BTreeSet::from([node])));
        Ok(())
    }
}

impl Observer<Replica> for Decisions {
    fn observe(&mut self, step: &Step<'_, Replica>, nodes: Nodes<'_, Replica>) -> Result<(), Violation> {
        let Place::Node(node) = step.place else { return Ok(()) };
        if let (StepKind::Booted { .. }, Some(replica)) = (&step.what, nodes.get(node)) {
            self.0.retain(|id, (_, holders)| {
                replica.decision(*id).is_some() || !holders.remove(&node) || !holders.is_empty()
            });
        }
        for effect in step.what.effects() {
            if let Effect::Event(Report::Commits { id, value }) = effect {
                self.add(node, *id, value)?;
            }
        }
        Ok(())
    }
}
