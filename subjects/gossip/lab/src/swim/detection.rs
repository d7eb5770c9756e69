//! The guarantees of the failure detector, as invariants of a run. They count each member's own periods, so
//! no fault can break them.
//!
//! Sections refer to the SWIM paper (Das et al. 2002).
use std::collections::{BTreeMap, BTreeSet};

use synod_gossip::swim::{Body, State, SwimEvent, Timer, Update};
use synod_protocol::{Answer, Effect, Input, NodeId, Nodes, Observer, Place, Step, StepKind, Violation};

use super::SwimNode;

/// Among n addresses, a member suspects another within 2(n − 1) periods of the last ack or news from it
/// (§4.3).
pub(super) const BOUNDED_DETECTION: &str = "Bounded Detection";
/// A member probes no target twice before it has probed its whole list, including members that have joined
/// meanwhile.
pub(super) const ROUND_ROBIN: &str = "Round Robin";
/// The ack of a member's first ping tells it of each founder that the sender has removed.
pub(super) const RESTARTS_CATCH_UP: &str = "Restarts Catch Up";
/// A client receives exactly the members that the node holds as alive or suspect, or none if the node has
/// left.
pub(super) const ANSWERS_ARE_THE_LIST: &str = "Answers Are The List";

#[derive(Clone, Debug, Default)]
pub(super) struct Detection {
    probers: BTreeMap<NodeId, Prober>,
    has_detected_a_crash: bool,
}

/// A member's probes since its boot.
#[derive(Clone, Debug, Default)]
struct Prober {
    periods: u64,
    /// The targets of the running round.
    probed: BTreeSet<NodeId>,
    /// The period of the last ack or news from each other member.
    heard: BTreeMap<NodeId, u64>,
    /// The period in which this member last left the group. Leaving drops the running probe, so the detection
    /// bound counts from then at the earliest.
    left: u64,
}

impl Observer<SwimNode> for Detection {
    fn observe(&mut self, step: &Step<'_, SwimNode>, nodes: Nodes<'_, SwimNode>) -> Result<(), Violation> {
        let Place::Node(id) = step.place else { return Ok(()) };
        if let StepKind::Booted { .. } = step.what {
            self.probers.remove(&id);
        }
        let (StepKind::Handled { input, effects, view, .. }, Some(node)) = (&step.what, nodes.get(id)) else {
            return Ok(());
        };
        let prober = self.probers.entry(id).or_default();
        if let Input::Message(_, message) = &**input
            && let Body::Ack(probe) = message.body
            && probe.prober == id
        {
            prober.heard.insert(probe.target, prober.periods);
        }
        // A member with an empty list begins a new round in each period.
        if matches!(**input, Input::Timer(Timer::Period)) && view.listed == 0 && !view.has_left {
            prober.probed.clear();
        }
        for effect in effects.iter() {
            match (&**input, effect) {
                (_, Effect::Event(SwimEvent::Learned { member, .. })) => {
                    prober.heard.insert(*member, prober.periods);
                }
                (_, Effect::Event(SwimEvent::Left)) => prober.left = prober.periods,
                (_, Effect::Event(SwimEvent::Suspected { member, .. })) => {
                    self.has_detected_a_crash |= nodes.get(*member).is_none();
                }
                (_, Effect::Reply(_, Answer::Done(group))) => check_answer(id, node, group)?,
                (Input::Timer(Timer::Period), Effect::Send(target, _)) => {
                    prober.on_probe(id, node, *target)?
                }
                (_, Effect::Send(to, packet)) => {
                    // Periods count from a member's boot, so an ack for period 1 answers its first ping.
                    if matches!(packet.body, Body::Ack(it) if (it.prober, it.target, it.period) == (*to, id, 1))
                    {
                        check_first_ack(id, node, *to, &packet.updates)?;
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn not_checked(&self, property: &str) -> Option<String> {
        (property == BOUNDED_DETECTION && !self.has_detected_a_crash)
            .then(|| "no member stayed down until a probe of it failed".into())
    }
}

impl Prober {
    /// A target that is first in one round and last in the next is probed after 2(n − 1) − 1 periods, and
    /// suspected after one more.
    fn on_probe(&mut self, id: NodeId, node: &SwimNode, target: NodeId) -> Result<(), Violation> {
        let addresses = node.config().addresses;
        let others = || (1..=addresses).map(NodeId).filter(|other| *other != id);
        self.periods += 1;
        // A repeated target begins a new round, so the previous round must be complete.
        if !self.probed.insert(target) {
            let round = std::mem::replace(&mut self.probed, [target].into());
            if let Some(missed) = others().find(|it| node.status(*it).is_listed() && !round.contains(it)) {
                let message = format!(
                    "{id} probes {target} again, but its round has skipped {missed}; \
                     a round must probe each member of the list once"
                );
                return Err(Violation::new(ROUND_ROBIN, message));
            }
        }
        let bound = 2 * u64::from(addresses - 1);
        let Some(cutoff) = self.periods.checked_sub(bound).filter(|cutoff| *cutoff >= self.left) else {
            return Ok(());
        };
        let is_silent = |other: &NodeId| self.heard.get(other).is_none_or(|heard| *heard <= cutoff);
        others().filter(is_silent).find(|it| node.status(*it).state == State::Alive).map_or(
            Ok(()),
            |silent| {
                let message = format!(
                    "{id} still lists {silent} as alive after {bound} periods without an ack; \
                     a silent member must be suspected within that time"
                );
                Err(Violation::new(BOUNDED_DETECTION, message))
            },
        )
    }
}

fn check_first_ack(id: NodeId, node: &SwimNode, to: NodeId, updates: &[Update]) -> Result<(), Violation> {
    let is_mentioned = |member: &NodeId| updates.iter().any(|update| update.member == *member);
    let founders = (1..=node.config().founders).map(NodeId);
    let has_failed_or_left = |member: &NodeId| node.status(*member).state > State::Suspect;
    founders.filter(has_failed_or_left).find(|member| !is_mentioned(member)).map_or(Ok(()), |gone| {
        let message = format!(
            "{to} has booted, and {id} does not tell it that {gone} is {}; \
             a member that restarts must be told which members have failed or left",
            node.status(gone)
        );
        Err(Violation::new(RESTARTS_CATCH_UP, message))
    })
}

fn check_answer(id: NodeId, node: &SwimNode, group: &[NodeId]) -> Result<(), Violation> {
    let is_expected = |member: &NodeId| node.status(id).is_listed() && node.status(*member).is_listed();
    let expected: Vec<_> = (1..=node.config().addresses).map(NodeId).filter(is_expected).collect();
    let names = |nodes: &[NodeId]| nodes.iter().map(NodeId::to_string).collect::<Vec<_>>().join(", ");
    let message = || {
        format!(
            "{id} returned the members [{}], but its list has [{}]; \
             a client must get exactly the members that are listed as alive or suspect",
            names(group),
            names(&expected)
        )
    };
    if group == expected { Ok(()) } else { Err(Violation::new(ANSWERS_ARE_THE_LIST, message())) }
}
