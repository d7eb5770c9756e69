//! Descriptions of messages and events, for diagrams, timelines and the summary of a run.
use core::fmt;

use synod_protocol::{Message, Note, note};

use super::{Body, State, Status, SwimEvent, SwimMessage, Update};

/// `suspect@2` is a suspicion of incarnation 2.
impl fmt::Display for Status {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = match self.state {
            State::Unknown => return f.write_str("unknown"),
            State::Alive => "alive",
            State::Suspect => "suspect",
            State::Failed => "failed",
            State::Left => "left",
        };
        write!(f, "{state}@{}", self.incarnation)
    }
}

impl fmt::Display for Update {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} is {}", self.member, self.status)
    }
}

/// The text leaves out that a member is alive in its first incarnation, which nearly every packet says.
impl fmt::Display for SwimMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.kind())?;
        if let Body::PingReq(probe) | Body::Ack(probe) = self.body {
            write!(f, " {}", probe.target)?;
        }
        let first = Status { incarnation: 0, state: State::Alive };
        self.updates
            .iter()
            .filter(|update| update.status != first)
            .try_for_each(|update| write!(f, ", {update}"))
    }
}

impl SwimEvent {
    /// Returns the event's text and importance, for diagrams, timelines and summaries.
    pub fn describe(&self) -> Note {
        match self {
            SwimEvent::AskedOthers { target } => note!("gets no ack from {target}"),
            SwimEvent::Reached { target, via } => note!("reaches {target} through {via}").detail(),
            SwimEvent::Suspected { member, .. } => {
                note!("SUSPECTS {member}").because("no ack came in a whole period").detail()
            }
            SwimEvent::Confirmed { member, .. } => {
                note!("declares {member} FAILED").because("it has heard no refutation in time").major()
            }
            SwimEvent::Learned { member, status } => note!("hears that {member} is {status}"),
            SwimEvent::Refuted { accusation } => {
                let incarnation = accusation.incarnation.saturating_add(1);
                note!("REFUTES {accusation} with incarnation {incarnation}")
                    .answers("refutes")
                    .major_if(accusation.state == State::Failed)
            }
            SwimEvent::Left => note!("LEAVES the group").detail(),
            SwimEvent::Rejoined => note!("JOINS the group again").detail(),
            SwimEvent::Ignored { stranger } => note!("ignores a packet: {stranger} is not a known address"),
        }
    }
}
