//! The coverage goals of Bracha's broadcast. A sweep counts how often correct nodes reach each.
use synod_byzantine::bracha::{BrachaEvent, Flaw};
use synod_protocol::{Effect, Nodes, Place, Step};
use synod_simulator::{Sometimes, Tally};

use super::BrachaNode;

#[derive(Debug)]
pub(super) struct CoverageGoals;

const OTHER_VALUE: &str = "node_delivered_another_value_than_it_echoed";
const UNSENT: &str = "node_delivered_without_hearing_the_sender";
const OF_A_LIAR: &str = "broadcast_of_a_liar_was_delivered";
const SECOND_VOTE: &str = "liar_voted_twice";
const OUTSIDE: &str = "message_was_outside_the_window";

impl Sometimes<BrachaNode> for CoverageGoals {
    fn names(&self) -> &'static [&'static str] {
        &[OTHER_VALUE, UNSENT, OF_A_LIAR, SECOND_VOTE, OUTSIDE]
    }

    fn watch(&mut self, step: &Step<'_, BrachaNode>, nodes: Nodes<'_, BrachaNode>, tally: &mut Tally) {
        let Place::Node(id) = step.place else { return };
        let Some(node) = nodes.correct().get(id) else { return };
        for effect in step.what.effects() {
            match effect {
                Effect::Event(BrachaEvent::Delivered { name, value }) => match node.log().echoed.get(*name) {
                    None => tally.reach(UNSENT),
                    Some(echoed) if echoed != value => tally.reach(OTHER_VALUE),
                    Some(_) if nodes.is_liar(name.sender) => tally.reach(OF_A_LIAR),
                    Some(_) => {}
                },
                Effect::Event(BrachaEvent::Ignored { flaw: Flaw::SecondVote, .. }) => {
                    tally.reach(SECOND_VOTE)
                }
                Effect::Event(BrachaEvent::Ignored { flaw: Flaw::OutsideWindow, .. }) => tally.reach(OUTSIDE),
                _ => {}
            }
        }
    }
}
