//! Descriptions of messages and events, for diagrams, timelines and the summary of a run.
use core::fmt;

use synod_protocol::{Message, Note, note};

use super::{RumourEvent, RumourMessage, Update, Version};

/// `k1=7 (2.n3)` is the second version of key 1, written at n3.
impl fmt::Display for Update {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let key = self.key;
        let Version { number, site } = self.item.version;
        match self.item.value {
            Some(value) => write!(f, "k{key}={value} ({number}.{site})"),
            None => write!(f, "k{key} deleted ({number}.{site})"),
        }
    }
}

impl fmt::Display for RumourMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.kind())?;
        if let RumourMessage::Feedback(feedback) = self {
            for (key, _, was_needed) in feedback {
                write!(f, " k{key} {}", if *was_needed { "needed" } else { "known" })?;
            }
        }
        self.updates().iter().try_for_each(|update| write!(f, " {update}"))
    }
}

impl RumourEvent {
    /// Returns the event's text and importance, for diagrams, timelines and summaries.
    pub fn describe(&self) -> Note {
        match self {
            RumourEvent::Wrote { update } => note!("WRITES {update}").detail(),
            RumourEvent::Told { to, .. } => note!("tells {to} its rumours").implied(),
            RumourEvent::Heard { update, from } => {
                note!("HEARS {update} from {from}").answers("news").detail()
            }
            RumourEvent::LostInterest { update } => note!("loses interest in {update}").detail(),
            RumourEvent::Supplied { to, .. } => note!("resolves its differences with {to}").implied(),
            RumourEvent::Repaired { update, from } => note!("gets {update} from {from} by ANTI-ENTROPY")
                .because("no rumour has brought it")
                .answers("repaired")
                .detail(),
            RumourEvent::Ignored { from } => note!("ignores {from}").refuses("it is not a site"),
        }
    }
}
