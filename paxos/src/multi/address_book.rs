//! Checks that a reconfiguration names only servers of the address book (`members` and `spares`).
//!
//! Servers may be configured with different `spares`, but all must execute a slot with the same outcome. So
//! the leader checks a change before it proposes it, and records the check in the log:
//!
//! 1. It refuses a change that names a server outside its address book, without using the log.
//! 2. For each spare that the log does not know yet, it proposes an *introduction*: a value that adds the
//!    server to the replicated state permanently.
//! 3. It proposes the change only after it has executed these values, so they are chosen in earlier slots.
//!
//! The initial `members` are the same everywhere, so executing such a change needs no address book.
//!
//! A log of release 0.1.1c or earlier may hold a change that was proposed unchecked, without introductions.
//! Each server checks such a change against its own address book when it executes the slot, as it did when
//! the log was written.
use synod_protocol::{NodeId, Replicated, StateMachine};

use super::{Config, Request, Schedule, wire::is_introduced};

/// Returns the servers that this request names, and that are neither initial members nor introduced.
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
