//! A replicated state machine, with client sessions that deduplicate calls.
//!
//! This module depends only on the state machine, so all algorithms that replicate one share it. Each
//! algorithm decides when a call may be applied, and which node answers it.
use alloc::{
    collections::{BTreeMap, btree_map::Entry},
    vec::Vec,
};
use core::{cmp::Ordering, ops::Bound};

use serde::{Deserialize, Serialize};

use crate::{ClientId, StateMachine, fill_piece};

mod frozen;
use frozen::Frozen;
mod session;
use session::Session;

/// A state machine, with each client's latest call and its result.
///
/// "If it receives a command whose serial number has already been executed, it responds immediately without
/// re-executing the request" (Raft §8; the same table appears in *Viewstamped Replication*, 1988). The table
/// is part of the replicated state: all servers that applied the same commands have the same table, so a new
/// leader also detects duplicates. Calls are deduplicated by number alone: a retry with a different command
/// gets the result of the first one.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Replicated<S: StateMachine> {
    state_machine: S,
    sessions: Sessions<S::Output>,
}

type Sessions<O> = BTreeMap<ClientId, Session<O>>;

/// A snapshot of the state machine and its client sessions. It is built once and shared, so keep it behind an
/// `Arc`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Image<S: StateMachine> {
    state_machine: Frozen<S>,
    sessions: Sessions<S::Output>,
}

/// Some of the commands and sessions that rebuild a large state.
#[doc(hidden)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct StatePart<S: StateMachine> {
    pub commands: Vec<S::Command>,
    /// Each session is a client, with the number and the result of its latest call.
    pub sessions: Vec<(ClientId, u64, S::Output)>,
}

impl<S: StateMachine> Image<S> {
    /// Takes the next of the [parts](Replicated::parts) of a state.
    #[doc(hidden)]
    pub fn rebuild(&mut self, part: &StatePart<S>) {
        self.state_machine.rebuild(&part.commands);
        for (client, number, output) in &part.sessions {
            self.sessions.insert(*client, Session { number: *number, output: Some(output.clone()) });
        }
    }
}

/// Not derived: that would ask for `S::Output: Default`.
impl<S: StateMachine> Default for Replicated<S> {
    fn default() -> Self {
        Replicated { state_machine: S::default(), sessions: BTreeMap::new() }
    }
}

/// The status of a call in the session table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Seen<'a, O> {
    /// The call has not taken effect yet, as far as this server knows.
    Never,
    /// The call took effect with this result.
    Latest(&'a O),
    /// A later call of the same client took effect, so the client no longer waits for this one. On a real
    /// node, the call may also be so old that its output has expired.
    Outdated,
}

impl<S: StateMachine> Replicated<S> {
    /// Begins with this state, and no sessions.
    #[doc(hidden)]
    pub fn new(state_machine: S) -> Self {
        Replicated { state_machine, sessions: BTreeMap::new() }
    }

    /// Returns the state machine, with all commands applied so far.
    pub fn state_machine(&self) -> &S {
        &self.state_machine
    }

    /// Looks a call up in the session table, which detects duplicates.
    pub fn seen(&self, client: ClientId, number: u64) -> Seen<'_, S::Output> {
        match self.sessions.get(&client) {
            Some(session) if session.number == number => {
                session.output.as_ref().map_or(Seen::Outdated, Seen::Latest)
            }
            Some(session) if session.number > number => Seen::Outdated,
            _ => Seen::Never,
        }
    }

    /// Applies a committed command, unless its call was applied before. Returns the result of the call's only
    /// execution, if the session still has it.
    pub fn apply(&mut self, client: ClientId, number: u64, command: &S::Command) -> Option<S::Output> {
        let session = match self.sessions.entry(client) {
            Entry::Occupied(session) => session.into_mut(),
            Entry::Vacant(first) => {
                let output = Some(self.state_machine.apply(command));
                return first.insert(Session { number, output }).output.clone();
            }
        };

        match number.cmp(&session.number) {
            // The client has since made a later call, so it no longer waits for this one, which must not run
            // now.
            Ordering::Less => None,
            Ordering::Equal => session.output.clone(),
            Ordering::Greater => {
                *session = Session { number, output: Some(self.state_machine.apply(command)) };
                session.output.clone()
            }
        }
    }

    /// Returns each client that has a session, with the number of its latest call, in the order of the
    /// clients.
    pub fn sessions(&self) -> impl ExactSizeIterator<Item = (ClientId, u64)> {
        self.sessions.iter().map(|(client, session)| (*client, session.number))
    }

    /// Drops a session. The caller has to refuse that client from now on, or one of its calls could take
    /// effect twice.
    pub fn forget(&mut self, client: ClientId) {
        self.sessions.remove(&client);
    }

    /// Returns whether applying this call would execute its command.
    #[doc(hidden)]
    pub fn is_new(&self, client: ClientId, number: u64) -> bool {
        matches!(self.seen(client, number), Seen::Never)
    }

    /// Drops the outputs of these calls. Their numbers stay, so deduplication is unaffected, and each replica
    /// may do this at its own time.
    ///
    /// A state machine that reports a size may be copied in pieces, and a piece cannot carry a session
    /// without its output. For such a machine, this does nothing.
    #[doc(hidden)]
    pub fn expire_outputs(&mut self, calls: &[(ClientId, u64)]) {
        if self.state_machine.size().is_some() {
            return;
        }
        for (client, number) in calls {
            if let Some(session) = self.sessions.get_mut(client)
                && session.number == *number
            {
                session.output = None;
            }
        }
    }

    /// Returns the state machine's size, if it can be copied in pieces. That is impossible if an output has
    /// expired, which may have happened before the machine began to report a size.
    #[doc(hidden)]
    pub fn size_in_pieces(&self) -> Option<usize> {
        let size = self.state_machine.size()?;
        self.sessions.values().all(|session| session.output.is_some()).then_some(size)
    }

    /// Returns the sessions of the clients after this one, each with the number and the result of its latest
    /// call.
    pub fn sessions_after(
        &self,
        client: Option<ClientId>,
    ) -> impl Iterator<Item = (ClientId, u64, &S::Output)> {
        let later = self.sessions.range((client.map_or(Bound::Unbounded, Bound::Excluded), Bound::Unbounded));
        later.filter_map(|(client, session)| Some((*client, session.number, session.output.as_ref()?)))
    }

    /// Cuts a large state into parts of about a megabyte, so that a checkpoint never encodes all of it at
    /// once. Returns `None` for a small state, or one that cannot be copied in pieces.
    #[doc(hidden)]
    pub fn parts(&self) -> Option<Vec<StatePart<S>>> {
        const PART_BYTES: usize = 1 << 20;
        if self.size_in_pieces()? <= PART_BYTES {
            return None;
        }

        let mut commands = self.state_machine.commands_after(None).fuse();
        let mut sessions =
            self.sessions_after(None).map(|(client, number, output)| (client, number, output.clone()));
        let mut parts = Vec::new();
        loop {
            let (commands, _) = fill_piece(&mut commands, PART_BYTES);
            let (sessions, _) = fill_piece(&mut sessions, PART_BYTES);
            if commands.is_empty() && sessions.is_empty() {
                return Some(parts);
            }
            parts.push(StatePart { commands, sessions });
        }
    }

    /// Takes a session of [`sessions_after`](Replicated::sessions_after), for a copy that is made in pieces.
    pub fn rebuild_session(&mut self, client: ClientId, number: u64, output: S::Output) {
        self.sessions.insert(client, Session { number, output: Some(output) });
    }

    /// Takes a command of [`StateMachine::commands_after`], for a copy that is made in pieces.
    pub fn rebuild(&mut self, command: &S::Command) {
        self.state_machine.rebuild(command);
    }

    /// Takes a snapshot of the state machine and the session table.
    pub fn image(&self) -> Image<S> {
        Image { state_machine: Frozen::of(&self.state_machine), sessions: self.sessions.clone() }
    }

    /// Rebuilds the state from a snapshot, so that `restore(&r.image()) == r`.
    pub fn restore(image: &Image<S>) -> Replicated<S> {
        Replicated { state_machine: image.state_machine.restore(), sessions: image.sessions.clone() }
    }
}
