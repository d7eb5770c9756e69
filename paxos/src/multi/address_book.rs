//! A reconfiguration may name only known servers, and yet all servers execute it alike, whatever their own
//! `spares` are.
//!
//! 1. The leader checks a change against its address book, and refuses a stranger without using the log.
//! 2. It *introduces* each spare of the change by a value in the log, once for all time.
//! 3. It proposes the change only after it has executed these values, so they are chosen in earlier slots.
//!
//! The first members are the same everywhere, so the replicated state alone shows that such a change names no
//! stranger.
//!
//! A leader of release 80bb256 or earlier proposes any change unchecked, and introduces no server. Each
//! server then refuses a stranger when it executes the slot. Such a change has to keep that meaning, and the
//! missing introductions tell it from a checked one.
use synod_protocol::{NodeId, Replicated, StateMachine};

use super::{Config, Request, Schedule, compat::is_introduced};

/// Returns the servers that this request names, and that the executed slots do not know.
pub(crate) fn unknown_to_the_log<S: StateMachine>(
    request: &Request<S::Command>,
    config: &Config,
    replicated: &Replicated<S>,
    schedule: &Schedule,
) -> impl Iterator<Item = NodeId> {
    let named = match request {
        Request::Command(_) => &[][..],
        Request::Reconfigure(change) => &change.members,
    };
    named
        .iter()
        .copied()
        .filter(|server| !config.members.contains(server) && !is_introduced(*server, replicated, schedule))
}
