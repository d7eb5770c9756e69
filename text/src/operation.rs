//! The operations that replicas exchange.
use serde::{Deserialize, Serialize};
use synod_vector_clock::{Dot, LamportStamp, ProcessId};

/// The id of a character: a Lamport timestamp later than all that its replica had seen.
pub type ElementId = LamportStamp;

/// Characters that one replica inserted or deleted, one after the other.
///
/// Make them with [`Text::since`](crate::Text::since), and send them with serde or as [bytes](crate::encode).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Operation {
    /// The author, which need not be the replica that has passed the operation on.
    pub replica: ProcessId,
    /// How many characters the replica had inserted and deleted before.
    pub after: u64,
    /// The latest remote changes that the replica saw since its last operation, as pairs of a replica and its
    /// count of changed characters. Their own dependencies are not repeated.
    pub seen: Vec<Dot>,
    /// The edit, which names characters by their ids and so fits any replica.
    pub change: Change,
}

/// The content of an [`Operation`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Change {
    /// The first character attaches at `place`, and each later one is the right child of the previous one.
    /// Their times rise by one.
    Insert {
        /// The Lamport time of the first character. With the author, it makes up that character's id.
        time: u64,
        /// The parent may have been deleted since.
        place: Place,
        /// The characters in reading order.
        text: String,
    },
    /// Characters of one replica with successive times, from `first` on.
    Delete {
        /// The character with the lowest time.
        first: ElementId,
        /// The number of characters, and not of bytes.
        count: u64,
        /// Whether it deletes from last to first, as the backspace key does.
        backwards: bool,
    },
}

/// A character's parent and side in the tree. `None` is the root, which has only right children.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Place {
    /// A deleted character stays in the tree, and so can be a parent.
    pub parent: Option<ElementId>,
    /// Concurrent insertions can give a parent several children on one side.
    pub side: Side,
}

/// Says where a character stands in the text, relative to its parent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Side {
    /// The character and its descendants come before the parent.
    Left,
    /// They come after the parent.
    Right,
}

impl Operation {
    /// Returns how many characters it inserts or deletes.
    pub fn count(&self) -> u64 {
        match &self.change {
            Change::Insert { text, .. } => text.chars().count() as u64,
            Change::Delete { count, .. } => *count,
        }
    }
}
