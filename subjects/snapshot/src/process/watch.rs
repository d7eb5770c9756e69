//! The properties of every snapshot, as checks of a run.
//!
//! The checks trust no marker and no colour. They follow each message of the application from the record in
//! which it is sent to the record in which it is received, and note on which side of each cut these two lie.
use alloc::{collections::BTreeMap, format, vec::Vec};

use synod_protocol::{Effect, NodeId, Nodes, Observer, Place, Step, StepKind, Violation, link, readable};

use crate::{Application, Body, Change, Part, Record, Snapshot, SnapshotEvent};

/// Checks the [`PROPERTIES`](Watch::PROPERTIES), and tracks the messages that may still cross a cut.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Watch<A: Application> {
    /// The messages by receiver, sender and number in the link.
    messages: BTreeMap<(NodeId, NodeId, u64), TrackedMessage<A::Message>>,
    /// The application's state at each process, by its records.
    states: BTreeMap<NodeId, A>,
    /// The state that each process had at the cut of each snapshot that is not complete.
    at_cut: BTreeMap<(u64, NodeId), A>,
}

/// A message, and how many snapshots its sender and its receiver had recorded when they sent and received it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct TrackedMessage<M> {
    message: M,
    sent_after: u64,
    received_after: Option<u64>,
}

const EXACTLY_ONCE: &str = "Exactly Once";
const CONSISTENT_CUT: &str = "Consistent Cut";
const CHANNEL_STATES: &str = "Channel States";
const CONSERVATION: &str = "Conservation";

impl<A: Application> Watch<A> {
    /// | property | says |
    /// |---|---|
    /// | Exactly Once | the application receives only what was sent to it, and nothing twice |
    /// | Consistent Cut | no message is sent after a cut and received before it, and a part has the state that its process had at the cut |
    /// | Channel States | a part has exactly the messages that were sent before the cut and received after it |
    /// | Conservation | each complete snapshot passes [`Application::check`] |
    pub const PROPERTIES: &'static [&'static str] =
        &[EXACTLY_ONCE, CONSISTENT_CUT, CHANNEL_STATES, CONSERVATION];

    /// Checks a step or a boot, given the node after it.
    ///
    /// # Errors
    /// Returns the property that the step violated.
    pub fn step(
        &mut self,
        node: &Snapshot<A>,
        is_boot: bool,
        effects: &[Effect<Snapshot<A>>],
    ) -> Result<(), Violation> {
        if is_boot {
            self.roll_back(node);
        }

        let records_a_snapshot = |effect: &&Effect<Snapshot<A>>| {
            matches!(effect, Effect::Persist(Record { change: Some(Change::Recorded { .. }), .. }))
        };
        // `node` shows the state after the step, so this counts back to the number of snapshots that it had
        // recorded before.
        let mut recorded =
            node.recorder.recorded.saturating_sub(effects.iter().filter(records_a_snapshot).count() as u64);

        for effect in effects {
            match effect {
                Effect::Persist(record) => {
                    recorded += u64::from(records_a_snapshot(&effect));
                    self.on_record(node.id, recorded, record)?;
                }
                Effect::Event(SnapshotEvent::Reported { snapshot, part }) => {
                    self.check_recorded_state(node.id, *snapshot, part)?;
                    self.check_channel_states(node.id, *snapshot, part)?
                }
                Effect::Event(SnapshotEvent::Complete { cut }) => {
                    let checked = A::check(&node.config.application, &cut.states(), &cut.in_flight());
                    checked.map_err(|why| {
                        Violation::new(CONSERVATION, format!("in snapshot {}, {why}", cut.snapshot))
                    })?;
                    for (id, part) in &cut.parts {
                        self.check_recorded_state(*id, cut.snapshot, part)?;
                    }

                    self.at_cut.retain(|(snapshot, _), _| *snapshot != cut.snapshot);
                    // A message that was received before this cut can cross no later one. No crash can undo
                    // its receipt either, because all parts of the cut are durable.
                    self.messages.retain(|_, it| it.received_after.is_none_or(|after| after >= cut.snapshot));
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Forgets the steps that a crash has undone.
    fn roll_back(&mut self, node: &Snapshot<A>) {
        self.states.insert(node.id, node.state());
        self.at_cut.retain(|(snapshot, id), _| *id != node.id || *snapshot <= node.recorder.recorded);
        self.messages.retain(|&(to, from, number), tracked| {
            if to == node.id && !node.link.has_taken(from, number) {
                tracked.received_after = None;
            }
            from != node.id || number <= node.link.sent(to)
        });
    }

    fn on_record(&mut self, id: NodeId, recorded: u64, record: &Record<A>) -> Result<(), Violation> {
        match &record.change {
            Some(Change::Sent { state, .. } | Change::Received { state, .. }) => {
                self.states.insert(id, state.clone());
            }
            Some(Change::Recorded { snapshot, .. }) => {
                if let Some(state) = self.states.get(&id) {
                    self.at_cut.insert((*snapshot, id), state.clone());
                }
            }
            _ => {}
        }

        for part in &record.link {
            match (part, &record.change) {
                (link::Record::Sent { to, number, body: Body::Application { message, .. } }, _) => {
                    let tracked = TrackedMessage {
                        message: message.clone(),
                        sent_after: recorded,
                        received_after: None,
                    };
                    self.messages.insert((*to, id, *number), tracked);
                }
                (link::Record::Taken { from, number }, Some(Change::Received { message, .. })) => {
                    let tracked = self.messages.get_mut(&(id, *from, *number));
                    let Some(tracked) =
                        tracked.filter(|it| it.message == *message && it.received_after.is_none())
                    else {
                        let explanation = format!(
                            "{id} receives {message} from {from}, which is not in their channel; \
                             a process may receive only what was sent to it, and only once",
                            message = readable(&message)
                        );
                        return Err(Violation::new(EXACTLY_ONCE, explanation));
                    };

                    tracked.received_after = Some(recorded);
                    if tracked.sent_after > recorded {
                        let explanation = format!(
                            "{from} sent {message} after it recorded snapshot {}, and {id} receives it before it records: \
                             the snapshot has it twice",
                            recorded + 1,
                            message = readable(&message)
                        );
                        return Err(Violation::new(CONSISTENT_CUT, explanation));
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Checks a part's state. Conservation alone would accept states that the processes never had, as long as
    /// their total is right.
    fn check_recorded_state(&self, id: NodeId, snapshot: u64, part: &Part<A>) -> Result<(), Violation> {
        let Some(had) = self.at_cut.get(&(snapshot, id)).filter(|had| **had != part.state) else {
            return Ok(());
        };
        let message = format!(
            "{id} had {had} at the cut of snapshot {snapshot}, but its part has {}; \
             a process must record the state that it has at the cut",
            readable(&part.state),
            had = readable(&had)
        );
        Err(Violation::new(CONSISTENT_CUT, message))
    }

    fn check_channel_states(&self, id: NodeId, snapshot: u64, part: &Part<A>) -> Result<(), Violation> {
        let mut unexplained = part.channels.clone();
        let incoming = self.messages.range((id, NodeId(0), 0)..=(id, NodeId(u32::MAX), u64::MAX));
        let wrong = |explanation| Err(Violation::new(CHANNEL_STATES, explanation));
        for ((_, from, _), TrackedMessage { message, sent_after, received_after }) in incoming {
            if *sent_after >= snapshot || received_after.is_some_and(|after| after < snapshot) {
                continue;
            }

            let kept: &mut Vec<_> = unexplained.entry(*from).or_default();
            match kept.iter().position(|it| it == message) {
                Some(index) if received_after.is_some() => drop(kept.remove(index)),
                _ => {
                    return wrong(format!(
                        "{message} from {from} is in flight in snapshot {snapshot}, but the part of {id} lacks it",
                        message = readable(&message)
                    ));
                }
            }
        }

        match unexplained.iter().find_map(|(from, messages)| Some((from, messages.first()?))) {
            Some((from, message)) => wrong(format!(
                "the part of {id} in snapshot {snapshot} has {message} from {from}, which was not in flight",
                message = readable(&message)
            )),
            None => Ok(()),
        }
    }
}

impl<A: Application> Default for Watch<A> {
    fn default() -> Self {
        Watch { messages: BTreeMap::new(), states: BTreeMap::new(), at_cut: BTreeMap::new() }
    }
}

impl<A: Application> Observer<Snapshot<A>> for Watch<A> {
    fn observe(
        &mut self,
        step: &Step<'_, Snapshot<A>>,
        nodes: Nodes<'_, Snapshot<A>>,
    ) -> Result<(), Violation> {
        let Place::Node(id) = step.place else { return Ok(()) };
        let Some(node) = nodes.get(id) else { return Ok(()) };
        self.step(node, matches!(step.what, StepKind::Booted { .. }), step.what.effects())
    }
}
