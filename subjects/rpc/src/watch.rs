//! The invariants. They count executions themselves, and do not trust the servers' sessions.
use alloc::{collections::BTreeMap, format, vec::Vec};

use synod_protocol::{Effect, Node, NodeId, Nodes, Observer, Place, Step, StepKind, Violation};

use crate::{CallId, Config, Failure, Rpc, RpcEvent, Semantics};

/// The executions that no crash has undone.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct History {
    /// The calls of each server, in the order of their receipts.
    executed: BTreeMap<NodeId, Vec<CallId>>,
    times: BTreeMap<CallId, u32>,
}

impl History {
    /// The invariants of all semantics. Weaker semantics have the first ones.
    pub const PROPERTIES: &[&str] = &["Bounded Attempts", "At Least Once", "At Most Once", "No Call Is Lost"];

    /// Returns those of [`Self::PROPERTIES`] that the semantics of [`Config::checked`] promise.
    pub fn properties(config: &Config) -> &'static [&'static str] {
        match config.checked() {
            Semantics::AtLeastOnce => &Self::PROPERTIES[..2],
            Semantics::AtMostOnce => &Self::PROPERTIES[..3],
            Semantics::ExactlyOnce => Self::PROPERTIES,
        }
    }

    /// Returns how often a call was executed.
    pub fn times(&self, call: CallId) -> u32 {
        self.times.get(&call).copied().unwrap_or(0)
    }

    /// Follows a step or a boot of a node, which is given as it is afterwards.
    ///
    /// # Errors
    /// Fails if the step breaks an invariant.
    pub fn follow(&mut self, node: &Rpc, effects: &[Effect<Rpc>]) -> Result<(), Violation> {
        for effect in effects {
            if let Effect::Event(event) = effect {
                self.check(node.id, &node.config, *event)?;
            }
        }
        if let Some(executed) = self.executed.get_mut(&node.id) {
            // After a crash, the disk may have fewer executions than there were.
            for undone in executed.drain(executed.len().min(node.view().executed as usize)..) {
                self.times.entry(undone).and_modify(|times| *times -= 1);
            }
        }
        Ok(())
    }

    /// Records and checks one event. The numbers 0 to 3 are indices into `PROPERTIES`.
    fn check(&mut self, id: NodeId, config: &Config, event: RpcEvent) -> Result<(), Violation> {
        let (property, message) = match event {
            RpcEvent::Attempted { call, attempt, .. } if attempt.nth > config.attempts => (
                0,
                format!("{id} makes attempt {} at {call}, but the limit is {}", attempt.nth, config.attempts),
            ),
            RpcEvent::Ended { call, outcome: Ok(receipt), .. } => {
                let index = receipt.number.wrapping_sub(1) as usize;
                if self.executed.get(&receipt.server).and_then(|calls| calls.get(index)) == Some(&call) {
                    return Ok(());
                }
                (1, format!("{id} ends {call} with {receipt}, which is not an execution of that call"))
            }
            RpcEvent::Executed { call, .. } => {
                self.executed.entry(id).or_default().push(call);
                *self.times.entry(call).or_default() += 1;
                if self.times(call) == 1 || config.checked() == Semantics::AtLeastOnce {
                    return Ok(());
                }
                (2, format!("{id} executes {call}, which was executed before"))
            }
            RpcEvent::Refused { call, why: Failure::Lost } if config.checked() == Semantics::ExactlyOnce => {
                (3, format!("{id} refuses {call} for ever, but has not executed it"))
            }
            _ => return Ok(()),
        };
        Err(Violation::new(Self::PROPERTIES[property], message))
    }
}

/// Checks the invariants after each step of a run.
#[derive(Clone, Debug, Default)]
pub struct Watch(pub History);

impl Observer<Rpc> for Watch {
    fn observe(&mut self, step: &Step<'_, Rpc>, nodes: Nodes<'_, Rpc>) -> Result<(), Violation> {
        let Place::Node(id) = step.place else { return Ok(()) };
        let is_step = matches!(step.what, StepKind::Booted { .. } | StepKind::Handled { .. });
        if is_step && let Some(node) = nodes.get(id) {
            self.0.follow(node, step.what.effects())?;
        }
        Ok(())
    }
}
