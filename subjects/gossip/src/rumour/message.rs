//! The vocabulary of a site: requests, messages, timers, events and its view.
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use synod_protocol::{
    NodeId,
    macros::{Event, Message},
};

use super::{Key, Update, Version};

/// A client's request. The site answers at once, with the value that it holds afterwards.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Request {
    /// Stores a new version at this site, which spreads it as a hot rumour.
    Write {
        /// The key need not have an item yet.
        key: Key,
        /// A concurrent write with a greater [`Version`] will replace this value.
        value: i64,
    },
    /// Writes a death certificate, which spreads like any other update (§2).
    Delete {
        /// The key need not have an item yet.
        key: Key,
    },
    /// Reads this site's own copy, which may be stale.
    Read {
        /// A key that is unknown here, or deleted, reads as `None`.
        key: Key,
    },
}

/// A message between sites. The first three spread rumours, and the others belong to anti-entropy.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
pub enum RumourMessage {
    /// Asks for the receiver's hot rumours.
    Pull,
    /// The sender's hot rumours.
    Rumours(Vec<Update>),
    /// Says for each rumour whether its listener needed it.
    Feedback(Vec<(Key, Version, bool)>),
    /// Begins a round of anti-entropy.
    Checksum(u64),
    /// All versions of a site whose checksum differs.
    Versions(Vec<(Key, Version)>),
    /// The items that the receiver lacks, and the keys for which the sender wants the receiver's.
    Missing {
        /// These include death certificates, and do not become hot at the receiver.
        updates: Vec<Update>,
        /// This is empty in the last message of a round.
        wanted: Vec<Key>,
    },
}

impl RumourMessage {
    /// Returns the updates that the message carries.
    pub fn updates(&self) -> &[Update] {
        match self {
            RumourMessage::Rumours(updates) | RumourMessage::Missing { updates, .. } => updates,
            _ => &[],
        }
    }
}

/// The periodic timers of a site. Each is set again when it fires.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Timer {
    /// One cycle of rumour mongering ends, and the next begins (§1.4).
    Cycle,
    /// The site sends its checksum to a random partner (§1.3).
    AntiEntropy,
}

/// Something that happened inside a site. It never influences behaviour.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
pub enum RumourEvent {
    /// A client has written or deleted an item here.
    #[event(action = "Write")]
    Wrote {
        /// The item that is now stored and hot here.
        update: Update,
    },
    /// The site tells a partner this many hot rumours.
    #[event(action = "Tell")]
    Told {
        /// The partner that this site has picked, or one that has sent `Pull`.
        to: NodeId,
        /// Rumours that arrived in this cycle are not told yet, and do not count.
        rumours: u64,
    },
    /// A rumour was news.
    #[event(action = "Hear")]
    Heard {
        /// The item that is now stored and hot here.
        update: Update,
        /// The site that told it, which need not be its writer.
        from: NodeId,
    },
    /// The site stops telling a rumour.
    #[event(action = "LoseInterest")]
    LostInterest {
        /// The item, which stays in the database.
        update: Update,
    },
    /// Anti-entropy sends a partner this many items.
    #[event(action = "Supply")]
    Supplied {
        /// The other site in this round of anti-entropy.
        to: NodeId,
        /// This is 0 if the message only asks for items.
        updates: u64,
    },
    /// Anti-entropy has brought an update that no rumour did.
    #[event(action = "Repair")]
    Repaired {
        /// The item that is now stored here, without becoming hot.
        update: Update,
        /// The other site in this round of anti-entropy.
        from: NodeId,
    },
    /// A message came from a node that is not a site.
    Ignored {
        /// The sender, whose number is outside 1 to [`Config::sites`](super::Config::sites).
        from: NodeId,
    },
}

/// The part of a site's state that traces record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct View {
    /// The number of items, death certificates included.
    pub items: u64,
    /// The number of hot rumours.
    pub hot: u64,
}
