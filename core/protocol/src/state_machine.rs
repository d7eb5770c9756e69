//! The replicated application.
use serde::{Serialize, Serializer};

use crate::Data;

/// A deterministic state machine (Schneider 1990): equal states and equal commands give equal outputs.
///
/// It lives *inside* the node, as in the Raft paper's Figure 1, so that commit → apply → reply is one
/// straight line.
pub trait StateMachine: Data + Default {
    /// An operation on the state.
    type Command: Data;
    /// The result of a command.
    type Output: Data;
    /// The data that [`restore`](StateMachine::restore) needs. It may be large: keep it behind an `Arc`.
    type Snapshot: Data;

    /// Executes a command and returns its result.
    fn apply(&mut self, command: &Self::Command) -> Self::Output;

    /// Returns whether this command never changes the state. If so, [`query`](StateMachine::query) may answer
    /// it without a log entry.
    fn is_read_only(command: &Self::Command) -> bool;

    /// Returns whether this update can change the result of that command. Commands on different objects do
    /// not interfere. The default, `true`, is always safe.
    fn interferes(_update: &Self::Command, _with: &Self::Command) -> bool {
        true
    }

    /// Returns the result that `apply` would give for a read-only command.
    fn query(&self, command: &Self::Command) -> Self::Output;

    /// Returns the approximate bytes of the result of `query`, if that is known without building it. During a
    /// burst of large reads, a real node still answers those that it knows to be short.
    fn query_size(&self, _command: &Self::Command) -> Option<usize> {
        None
    }

    /// Captures the whole state, so that a log can be compacted or a replica can catch up.
    fn snapshot(&self) -> Self::Snapshot;
    /// Rebuilds the state from a snapshot, so that `restore(&s.snapshot()) == s`.
    fn restore(snapshot: &Self::Snapshot) -> Self;

    /// Writes what [`snapshot`](StateMachine::snapshot) returns. Override this to write a large state without
    /// copying it first.
    ///
    /// # Errors
    /// The serializer fails.
    fn write_snapshot<W: Serializer>(&self, writer: W) -> Result<W::Ok, W::Error> {
        self.snapshot().serialize(writer)
    }

    /// Returns the approximate size of the state in bytes. It must be fast, and equal for equal states.
    ///
    /// A state machine that returns `Some` can be copied in chunks, so that a large state does not stall a
    /// server. It must also implement [`commands_after`](StateMachine::commands_after), and its `clone` must
    /// be cheap: the copy should share its data.
    fn size(&self) -> Option<usize> {
        None
    }

    /// Lists the commands that [`rebuild`](StateMachine::rebuild) this state from `default()`, such as one
    /// put for each key. The list goes on after `previous`, which is one of them. Equal states give equal
    /// lists.
    fn commands_after(&self, previous: Option<&Self::Command>) -> impl Iterator<Item = Self::Command> {
        let _ = previous;
        core::iter::empty()
    }

    /// Takes the next command of [`commands_after`](StateMachine::commands_after). Override this if `apply`
    /// may refuse one.
    fn rebuild(&mut self, command: &Self::Command) {
        self.apply(command);
    }
}
