//! The key–value store that runs on a library's log, with its sessions and the calls that wait for it.
//!
//! Sessions make a retried call take effect only once. A ticket identifies a read that bypasses the log: the
//! adapter gets it in `Log::read`, and returns it in `may_read`. Confirmed Reads is the check that a majority
//! confirmed each read that a leader answers.
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use synod_kv::Command;
use synod_lab_core::protocol::{Caller, ClientId, Replicated, Seen, StateMachine};

use crate::{
    Call, Io, Log,
    checks::{APPLIED_IN_ORDER, VALIDITY},
    data::{Event, Response, digest},
};

#[derive(Default)]
pub(crate) struct Store {
    state: State,
    applied: u64,
    /// The read of each client that bypasses the log.
    reads: BTreeMap<ClientId, Read>,
    /// How many tickets were issued since the boot.
    tickets: u64,
}

/// The replicated part of the store, which snapshots hold.
#[derive(Default, Serialize, Deserialize)]
struct State {
    /// The keys and values, with the clients' sessions.
    values: Replicated<synod_kv::Store>,
    /// A digest of the calls that took effect, in their order.
    history: u64,
}

struct Read {
    ticket: String,
    caller: Caller,
    command: Command,
    began_as_leader: bool,
    /// The index that must be applied before the answer, once the library has named it.
    index: Option<u64>,
}

/// A log entry: the client, the number of its call, and the command.
type Entry = (ClientId, u64, Command);

/// The methods for the adapter of a [`Log`].
impl Io {
    /// Returns the index of the latest entry that was applied. It is 0 after each boot, so the adapter
    /// applies its log again.
    pub fn applied(&self) -> u64 {
        self.store.applied
    }

    /// Applies a decided entry, and answers its client. Indexes count from 1, without gaps. Pass an empty
    /// entry for one that the library made itself, such as a leader's no-op.
    pub fn apply(&mut self, index: u64, entry: &[u8]) {
        let applied = self.store.applied;
        if index != applied + 1 {
            self.violate(APPLIED_IN_ORDER, format_args!("applies entry {index} after entry {applied}"));
        }
        self.store.applied = index;
        let call = self.execute(entry);
        self.note(Event::Applied { index, call, state: self.store.state.history });
    }

    /// Returns a snapshot of the store after the entry [`applied`](Io::applied).
    pub fn snapshot(&self) -> Vec<u8> {
        serde_json::to_vec(&self.store.state).expect("the store is plain data")
    }

    /// Replaces the store by a [snapshot](Io::snapshot) that some node took after the entry `index`.
    pub fn restore(&mut self, index: u64, snapshot: &[u8]) {
        match serde_json::from_slice(snapshot) {
            Ok(state) => self.store.state = state,
            Err(_) => self.violate(VALIDITY, format_args!("restores a snapshot that no node took")),
        }
        self.restored(index);
    }

    /// Replaces the store by the result of these entries, for a library that makes the snapshot up to `index`
    /// from entries itself.
    pub fn restore_from_entries<'a>(&mut self, index: u64, entries: impl IntoIterator<Item = &'a [u8]>) {
        self.store.state = State::default();
        for entry in entries {
            self.execute(entry);
        }
        self.restored(index);
    }

    /// Lets Synod answer the [read](Log::read) with this ticket as soon as the entry `index` is applied.
    pub fn may_read(&mut self, ticket: &[u8], index: u64) {
        if let Some(read) = self.store.reads.values_mut().find(|read| read.ticket.as_bytes() == ticket) {
            read.index.get_or_insert(index);
        }
    }

    /// Notes that the store was replaced by its state after the entry `index`, which must not lie before the
    /// applied one.
    fn restored(&mut self, index: u64) {
        let applied = std::mem::replace(&mut self.store.applied, index);
        if index < applied {
            self.violate(
                APPLIED_IN_ORDER,
                format_args!("restores a snapshot of {index} entries after entry {applied}"),
            );
        }
        self.note(Event::Restored { index, state: self.store.state.history });
    }

    /// Runs an entry on the store, and returns its call.
    fn execute(&mut self, entry: &[u8]) -> Option<(ClientId, u64)> {
        if entry.is_empty() {
            return None;
        }
        let Ok((client, number, command)) = serde_json::from_slice::<Entry>(entry) else {
            let start = entry[..entry.len().min(40)].escape_ascii();
            self.violate(VALIDITY, format_args!("applies an entry that no client proposed: \"{start}\""));
            return None;
        };
        let state = &mut self.store.state;
        // A retried call can be in the log twice, and only its first copy takes effect.
        if state.values.seen(client, number) == Seen::Never {
            state.history = digest(&(state.history, client, number, &command));
        }
        // Only a node at which the client still waits for this call answers it.
        let output = state.values.apply(client, number, &command);
        if let Some(output) = output
            && let Some(caller) = self.take_waiting(Call { client: client.0, number })
        {
            self.answer(caller, Response::Store(output));
        }
        Some((client, number))
    }

    /// Passes a client's call to the library.
    pub(crate) fn read_or_propose(&mut self, log: &mut dyn Log, caller: Caller, command: &Command) {
        let Caller { client, number, .. } = caller;
        if synod_kv::Store::is_read_only(command) {
            // The ticket names the call, so that a confirmation from before a restart cannot release another
            // read.
            self.store.tickets += 1;
            let ticket = format!("{client}.{number}/n{}.{}", self.id, self.store.tickets);
            let command = command.clone();
            let began_as_leader = log.leads();
            let read = Read { ticket: ticket.clone(), caller, command, began_as_leader, index: None };
            self.store.reads.insert(client, read);
            // The adapter returns `false` if the read must go through the log like a write.
            if log.read(ticket.as_bytes(), self) {
                return;
            }
            self.store.reads.remove(&client);
        }
        log.propose(serde_json::to_vec(&(client, number, command)).expect("a call is plain data"), self);
    }

    /// Exempts the open reads from Confirmed Reads, because it is unknown which voters confirmed them.
    pub(crate) fn note_new_voters(&mut self) {
        self.store.reads.values_mut().for_each(|read| read.began_as_leader = false);
    }

    /// Answers the reads whose index is applied. Says whether there were any, and the node began them all as
    /// the leader.
    pub(crate) fn answer_reads(&mut self) -> bool {
        if self.store.reads.is_empty() {
            return false;
        }
        let applied = self.store.applied;
        let is_due = |_: &ClientId, read: &mut Read| read.index.is_some_and(|index| index <= applied);
        let due: Vec<_> = self.store.reads.extract_if(.., is_due).collect();
        let as_leader = !due.is_empty() && due.iter().all(|(_, read)| read.began_as_leader);
        for (_, read) in due {
            let output = self.store.state.values.state_machine().query(&read.command);
            self.answer(read.caller, Response::Store(output));
        }
        as_leader
    }
}
