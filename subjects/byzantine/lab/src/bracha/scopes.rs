//! The scopes of the model checker, and the properties that it checks.
//!
//! A Byzantine node equivocates through a twin, a second copy with the same identity. The cluster has four
//! nodes, so the twins of n1 and n2 run as nodes 5 and 6.
use synod_byzantine::bracha::{BrachaEvent, Config, watch};
use synod_model_check::{Budget, Moment, Opening, Scope, Search, Seen, Watch};
use synod_protocol::{NodeId, Violation, liars::Liars};

use super::{Bracha, BrachaNode};
use crate::explore::Explored;

impl Explored for Bracha {
    type Memory = Memory;

    fn scopes() -> Vec<Scope<BrachaNode>> {
        // The nodes in `ids` get twins. Those in `talk_to_twins` talk to the twins, and the other correct
        // nodes to the originals.
        let twins = |ids: &[u32], talk_to_twins: &[u32]| {
            Liars::with_twins(4, &nodes(ids)).split(&nodes(talk_to_twins))
        };
        vec![
            equivocation(
                "twin",
                "n1 tells n2 one value, and n3 and n4 another",
                twins(&[1], &[3, 4]),
                &[1, 2, 5],
            ),
            equivocation(
                "echoes",
                "as twin, with the echoes to all correct nodes in any order",
                twins(&[1], &[3, 4]),
                &[1, 5],
            ),
            equivocation(
                "two-twins",
                "n1 and n2 lie, which is one too many",
                twins(&[1, 2], &[4]),
                &[1, 2, 5, 6],
            ),
        ]
    }
}

fn nodes(ids: &[u32]) -> Vec<NodeId> {
    ids.iter().copied().map(NodeId).collect()
}

/// Both copies of n1 have announced their values, and the nodes in `have_echoes` have got all echoes.
fn equivocation(
    name: &'static str,
    about: &'static str,
    liars: Liars,
    have_echoes: &[u32],
) -> Scope<BrachaNode> {
    let mut opening = vec![Opening::Call(0, NodeId(1)), Opening::Call(1, NodeId(5))];
    opening.extend((2..=liars.nodes_and_twins(4)).map(|to| Opening::Deliver("Send", NodeId(to))));
    opening.extend(nodes(have_echoes).into_iter().map(|to| Opening::Deliver("Echo", to)));
    let scope = Scope::new(name, about, 4, Config::new(4), Budget::default());
    Scope { liars, opening, scripts: vec![vec![1], vec![2]], ..scope }
}

const TOTALITY: &str = "Totality";
const ALL: &str = "all correct nodes deliver";
const OTHER_VALUE: &str = "a node delivers another value than it echoed";

/// Remembers whether a node has crashed. The safety properties need no other history, because the nodes' logs
/// contain it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Memory {
    /// Some node has taken a step, so every later boot follows a crash.
    has_begun: bool,
    has_crashed: bool,
}

impl Watch<BrachaNode> for Memory {
    const ALWAYS: &'static [&'static str] = &[watch::AGREEMENT, watch::INTEGRITY, TOTALITY];
    const SOMETIMES: &'static [&'static str] = &[ALL, OTHER_VALUE];

    fn watch(&mut self, moment: &Moment<'_, BrachaNode>, seen: &mut Seen) -> Result<(), Violation> {
        // A step without an input is a boot.
        self.has_crashed |= self.has_begun && moment.input.is_none();
        self.has_begun |= moment.input.is_some();
        for event in moment.events() {
            let &BrachaEvent::Delivered { name, ref value } = event else { continue };
            for (id, node) in moment.others().chain([(moment.node, moment.after)]) {
                if let Some(theirs) = node.log().delivered.get(name) {
                    watch::agreement(name, (id, theirs), (moment.node, value))?;
                }
                // A sender's own echo records the value that it broadcast.
                if id == name.sender {
                    watch::integrity(name, node.log().echoed.get(name), (moment.node, value))?;
                }
            }
            if moment.others().all(|(_, node)| node.log().delivered.get(name).is_some()) {
                seen.see(ALL);
            }
            if moment.after.log().echoed.get(name).is_some_and(|echoed| echoed != value) {
                seen.see(OTHER_VALUE);
            }
        }
        Ok(())
    }

    /// A crash loses votes, which only a timer brings back. Totality is therefore checked only in runs
    /// without crashes.
    fn settled(&self, nodes: &mut dyn Iterator<Item = &BrachaNode>) -> Result<(), Violation> {
        let lacking = watch::lacking(&nodes.collect::<Vec<_>>()).filter(|_| !self.has_crashed);
        lacking.map_or(Ok(()), |message| Err(Violation::new(TOTALITY, message)))
    }

    fn not_checked(property: &str, search: &Search<'_>) -> Option<&'static str> {
        match property {
            TOTALITY if !search.has_settled => Some("no state has all messages delivered"),
            TOTALITY if search.budget.crashes > 0 || search.budget.drops > 0 => {
                Some("paths with a crash or a loss are left out")
            }
            _ => None,
        }
    }
}
