//! The model checker's scopes for broadcast, and the invariants that it checks at each step.
use synod_broadcast::{BroadcastEvent, Config, Guarantee, History};
use synod_model_check::{Budget, Moment, Opening, Scope, Seen, Watch};
use synod_protocol::{Algorithm as _, Effect, NodeId, Violation};

use super::{Broadcast, BroadcastNode};
use crate::explore::Explored;

impl Explored for Broadcast {
    type Memory = Memory;

    fn scopes() -> Vec<Scope<BroadcastNode>> {
        let budget = Budget { timers: 1, requests: 1, ..Budget::default() };
        vec![
            reply_scope("causal", Guarantee::Causal, budget),
            reply_scope("fifo", Guarantee::Fifo, budget),
            reply_scope("reliable", Guarantee::Reliable, budget),
            reply_scope("best-effort", Guarantee::BestEffort, budget),
            reply_scope("crash", Guarantee::Causal, Budget { crashes: 1, requests: 0, ..budget }),
        ]
    }
}

/// One server has sent a message, another has it and has sent one of its own; it may send a second one. The
/// third has nothing yet.
fn reply_scope(name: &'static str, guarantee: Guarantee, budget: Budget) -> Scope<BroadcastNode> {
    let config = Config { guarantee, ..Broadcast::config(3) };
    let about = match guarantee {
        Guarantee::BestEffort => "n1 broadcasts once and n2 twice after it; receivers relay nothing",
        Guarantee::Reliable => {
            "n1 broadcasts once and n2 twice after it; all nodes deliver a message or none does"
        }
        Guarantee::Fifo => "n1 broadcasts once and n2 twice after it; delivery must be FIFO",
        Guarantee::Causal => "n1 broadcasts once and n2 twice after it; delivery must be causal",
    };
    Scope {
        opening: vec![
            Opening::Call(0, NodeId(1)),
            Opening::Deliver("Messages", NodeId(2)),
            Opening::Call(1, NodeId(2)),
        ],
        scripts: vec![vec![1], vec![2, 3]],
        ..Scope::new(name, about, 3, config, budget)
    }
}

const ALL_DELIVERED: &str = "all have delivered three messages";
const EARLY: &str = "a message is delivered before one that its sender knew";
const PASSED_ON: &str = "a message is passed on";
const WAITS: &str = "a message waits for an earlier one";

/// The messages that were sent, and for each of them what its sender had delivered by then.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Memory(History<u64>);

impl Watch<BroadcastNode> for Memory {
    const ALWAYS: &'static [&'static str] = &["Integrity", "FIFO Order", "Causal Order"];
    const SOMETIMES: &'static [&'static str] = &[ALL_DELIVERED, EARLY, PASSED_ON, WAITS];

    fn always(config: &Config) -> Vec<&'static str> {
        config.guarantee.properties().to_vec()
    }

    fn watch(&mut self, moment: &Moment<'_, BroadcastNode>, seen: &mut Seen) -> Result<(), Violation> {
        let mut delivered = moment.before.map(|node| node.log().names.clone()).unwrap_or_default();
        for effect in moment.effects {
            match effect {
                Effect::Persist(message) => {
                    if self.0.delivers(moment.after, &delivered, message, moment.others())?.is_some() {
                        seen.see(EARLY);
                    }
                    delivered.insert(message.dot());
                }
                Effect::Event(BroadcastEvent::PassedOn { .. }) => seen.see(PASSED_ON),
                Effect::Event(BroadcastEvent::Waits { .. }) => seen.see(WAITS),
                _ => {}
            }
        }
        let has_three = |node: &BroadcastNode| node.log().messages.len() == 3;
        if has_three(moment.after) && moment.others().filter(|(_, node)| has_three(node)).count() == 2 {
            seen.see(ALL_DELIVERED);
        }
        Ok(())
    }
}
