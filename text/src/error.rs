//! Errors of edits and of decoding. An error leaves the text unchanged.
use synod_vector_clock::{Dot, ProcessId};

use crate::ElementId;

/// Why an edit or an operation is refused. The text stays unchanged.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TextError {
    /// An index lies outside the text.
    #[error("index {index} is past the end of a text of {len} characters")]
    PastEnd {
        /// The index, which counts characters and not bytes.
        index: usize,
        /// The number of visible characters.
        len: usize,
    },
    /// An earlier operation of the same replica is missing. Request it with
    /// [`Text::version`](crate::Text::version), or retry when it arrives.
    #[error(
        "the operation follows change {expected_after} by {replica}, but only {known} of its changes have arrived"
    )]
    Gap {
        /// The operation's author.
        replica: ProcessId,
        /// How many of its inserted and deleted characters this text has.
        known: u64,
        /// How many the operation needs: its [`after`](crate::Operation::after).
        expected_after: u64,
    },
    /// Like [`Gap`](TextError::Gap), but the missing operation is another replica's.
    #[error("the operation's author had seen change {0}, which has not arrived yet")]
    NotSeenYet(Dot),
    /// Two replicas share a number, or one lost its latest changes and resumed.
    /// [`Text::recover_from`](crate::Text::recover_from) saves the edits of both.
    #[error(
        "{0} is used by two replicas: a different operation has the same id; give each replica its own number. To keep both edits, load one copy, and call its `recover_from` with the other"
    )]
    ReplicaUsedTwice(ProcessId),
    /// The operation names a character that this text has never had.
    #[error("the operation refers to a character that does not exist: time {} of {}", .0.time, .0.process)]
    NoSuchElement(ElementId),
    /// No replica makes such an operation, so a retry cannot help.
    #[error("malformed operation: {0}")]
    Malformed(&'static str),
    /// The text would pass 2³² − 2 characters. Deleting some makes no room.
    #[error("a text has at most 4,294,967,294 characters, including deleted ones")]
    Full,
}

/// An error in decoding a text or operations.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    /// The bytes are not of the expected kind: a saved text, a list of operations, a summary, or news.
    #[error(
        "the bytes are of another kind: `load` reads what `save` wrote, `decode` what `encode` wrote, and a type's `from_bytes` what its `to_bytes` wrote"
    )]
    OtherKind,
    /// The bytes have this format, which only a later release reads.
    #[error("the bytes were written by a newer version of this crate: format {0}")]
    Newer(u8),
    /// The checksum is wrong, so another copy may be readable.
    #[error("the bytes were cut short or altered: their checksum is wrong")]
    Damaged,
    /// The checksum is right, so the bytes are not damaged: another program made them.
    #[error("malformed encoding: {0}")]
    Malformed(&'static str),
    /// The bytes can be decoded, but one of their operations cannot be applied.
    #[error("the history contradicts itself: {0}")]
    Impossible(#[from] TextError),
}
