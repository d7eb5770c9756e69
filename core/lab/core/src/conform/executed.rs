//! Checks the responses to the clients of a replicated key–value store, given the entries that its servers
//! have committed.
//!
//! Trace validation of Raft, Multi-Paxos and chain replication uses this beside the TLA+ spec, which says
//! only *when* a server may commit or answer a read. The caller reports what happens (`commit`, `stepped`,
//! `crashed`), and `Executed` applies the committed entries to a reference store. The caller then has each
//! response checked against that store (`answers_write`, `answers_read`, `check_session_expired`).
//!
//! All servers must commit the same entries. Log indexes count from 1. Each error is a phrase that follows
//! the server's name.
use std::collections::BTreeMap;

use synod_kv::{Command, Key, Output, Store};
use synod_protocol::{Caller, ClientId, Input, Node, NodeId, Replicated, StateMachine};

use super::audit::{Context, check_response, format_call, short_json};

/// A log entry, reduced to what clients can observe.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Entry {
    /// An entry that clients cannot observe, such as a no-op.
    Nothing,
    /// A client's call, with its number. One without a command does not touch the store, but still uses up
    /// its number.
    Call(ClientId, u64, Option<Command>),
    /// The sessions without a call since the last such entry expire.
    Expiry,
}

impl Entry {
    fn text(&self) -> String {
        match self {
            Entry::Nothing => "a no-op".to_owned(),
            Entry::Call(client, number, None) => format!("{client}#{number}"),
            Entry::Call(client, number, Some(command)) => {
                format!("{client}#{number} {}", short_json(command))
            }
            Entry::Expiry => "a session expiry".to_owned(),
        }
    }
}

/// The committed log and the store that results from it: the reference for checking answers.
#[derive(Debug, Default)]
pub struct Executed {
    log: Vec<Committed>,
    state: State,
    /// How many entries each server knows to be committed.
    commit_index: BTreeMap<NodeId, u64>,
    /// The length of the committed log when each call first reached a server.
    log_length_at_call: BTreeMap<(ClientId, u64), u64>,
}

#[derive(Debug)]
struct Committed {
    entry: Entry,
    committer: Committer,
    /// Whether the committer has lost, in a crash, a disk record that it wrote before this commit. If it is a
    /// quorum by itself, no other node has seen the entry, and another entry may take its place.
    may_be_undone: bool,
}

/// The server that committed an entry first, and how many records it had written to disk by then.
#[derive(Clone, Copy, Debug)]
struct Committer {
    node: NodeId,
    records: u64,
}

/// The state that the log leads to.
#[derive(Debug, Default)]
struct State {
    store: Store,
    /// The value that a read of each key returns from an index on.
    versions: BTreeMap<Key, Vec<(u64, Output)>>,
    /// The index at which each call took effect, and its result.
    results: BTreeMap<(ClientId, u64), (u64, Option<Output>)>,
    /// Each client's latest call number, which keeps a retry from taking effect again.
    sessions: BTreeMap<ClientId, u64>,
    /// The sessions at the last `Entry::Expiry`. Those that are unchanged at the next one expire.
    sessions_at_expiry: BTreeMap<ClientId, u64>,
    /// The highest id of a client whose session has expired.
    expired_up_to: Option<ClientId>,
}

impl Executed {
    /// Records that the server commits up to this index. `entry` reads its records, and returns `None` where
    /// a snapshot replaced them.
    pub fn commit<N: Node>(
        &mut self,
        context: &Context<'_, N>,
        up_to: u64,
        entry: &dyn Fn(u64) -> Option<Entry>,
    ) -> Result<(), String> {
        for index in self.commit_index(context.node) + 1..=up_to {
            self.commit_one(index, entry(index), Committer { node: context.node, records: context.records })?;
        }
        self.commit_index.insert(context.node, up_to);
        Ok(())
    }

    fn commit_one(&mut self, index: u64, entry: Option<Entry>, committer: Committer) -> Result<(), String> {
        let offset = index as usize - 1;
        let entry = match (entry, self.log.get(offset)) {
            (None, Some(_)) => return Ok(()),
            (Some(entry), Some(committed)) if entry == committed.entry => return Ok(()),
            (Some(entry), Some(committed)) if !committed.may_be_undone => {
                return Err(format!(
                    "commits {} at {index}, where {} committed {}",
                    entry.text(),
                    committed.committer.node,
                    committed.entry.text()
                ));
            }
            (Some(entry), _) if offset <= self.log.len() => entry,
            _ => return Err(format!("commits entry {index}, which is in none of its records")),
        };

        // The new entry replaces one that a crash undid, so the state is rebuilt from the entries before it.
        if offset < self.log.len() {
            self.log.truncate(offset);
            self.state = State::default();
            for (kept, index) in self.log.iter().zip(1..) {
                self.state.apply(index, &kept.entry);
            }
        }
        self.state.apply(index, &entry);
        self.log.push(Committed { entry, committer, may_be_undone: false });
        Ok(())
    }

    /// Records the server's commit index after a step. A boot or a snapshot can also change it.
    pub fn stepped<N: Node>(&mut self, context: &Context<'_, N>, commit_index: u64) {
        self.commit_index.insert(context.node, commit_index);
        if let Some(Input::Request(caller, _)) = context.input {
            self.log_length_at_call.entry((caller.client, caller.number)).or_insert(self.log.len() as u64);
        }
    }

    /// Notes a crash after which the node has only its first `surviving_records` on disk.
    pub fn crashed(&mut self, node: NodeId, surviving_records: u64) {
        self.commit_index.remove(&node);
        for committed in &mut self.log {
            let committer = committed.committer;
            if committer.node == node && committer.records > surviving_records {
                committed.may_be_undone = true;
            }
        }
    }

    /// Checks the response to a call that goes through the log. `reported` is `None` for a call that is not
    /// about the store.
    pub fn answers_write(
        &self,
        node: NodeId,
        caller: Caller,
        reported: Option<&Output>,
    ) -> Result<(), String> {
        match self.state.results.get(&(caller.client, caller.number)) {
            Some((index, expected)) if *index <= self.commit_index(node) => {
                check_response(caller, &reported, &expected.as_ref())
            }
            _ => Err(format!("answers {} before it knows that the call is committed", format_call(caller))),
        }
    }

    /// Checks the response to a read. The value must be one that its key had between the first try of the
    /// read and the server's commit index. `sent_commands` has the commands that the client sent in this
    /// call.
    pub fn answers_read<'c>(
        &self,
        node: NodeId,
        caller: Caller,
        sent_commands: impl Iterator<Item = &'c Command>,
        reported: &Output,
    ) -> Result<(), String> {
        let commit_index = self.commit_index(node);
        let min_index = self
            .log_length_at_call
            .get(&(caller.client, caller.number))
            .map_or(commit_index, |min_index| commit_index.min(*min_index));

        let mut verdict =
            Err(format!("answers {} with a value, but the call is not a read", format_call(caller)));
        for read in sent_commands.filter(|command| Store::is_read_only(command)) {
            // The response may be a version committed while the read was open, or else the version that was
            // current when it began.
            let later_versions = self.state.versions_between(read.key(), min_index, commit_index);
            if later_versions.iter().any(|(_, value)| value == reported) {
                return Ok(());
            }
            verdict = verdict.or(check_response(caller, reported, &self.state.read(read.key(), min_index)));
        }
        verdict
    }

    /// Returns the result of a dirty read: the key's value at the server's commit index, after the
    /// `uncommitted` updates are applied too.
    pub fn read_ahead<'c>(
        &self,
        node: NodeId,
        key: Key,
        uncommitted: impl Iterator<Item = &'c Command>,
    ) -> Output {
        let mut store = Store::default();
        if let Output::Value(Some(value)) = self.state.read(key, self.commit_index(node)) {
            store.apply(&Command::Put { key, value });
        }
        for command in uncommitted {
            store.apply(command);
        }
        store.query(&Command::Get { key })
    }

    /// Checks a state that a server has received: it must be the result of the first `index` entries. Sessions
    /// do not expire here.
    #[doc(hidden)]
    pub fn check_state(&self, index: u64, received: &Replicated<Store>) -> Result<(), String> {
        let Some(entries) = self.log.get(..index as usize) else {
            return Err(format!("stores the state after entry {index}, which no server has committed"));
        };

        let mut expected = Replicated::<Store>::default();
        for committed in entries {
            if let Entry::Call(client, number, Some(command)) = &committed.entry {
                expected.apply(*client, *number, command);
            }
        }

        if *received != expected {
            return Err(format!(
                "stores a state that is not the result of the committed entries up to {index}"
            ));
        }
        Ok(())
    }

    /// Checks a response that a client's session has expired.
    pub fn check_session_expired(&self, caller: Caller) -> Result<(), String> {
        match self.state.expired_up_to {
            Some(last) if caller.client <= last => Ok(()),
            _ => Err(format!("tells {} that its session has expired, which it has not", caller.client)),
        }
    }

    fn commit_index(&self, node: NodeId) -> u64 {
        self.commit_index.get(&node).copied().unwrap_or(0)
    }
}

impl State {
    fn apply(&mut self, index: u64, entry: &Entry) {
        match entry {
            Entry::Call(client, number, command) if self.takes_effect(*client, *number) => {
                self.sessions.insert(*client, *number);
                let result = command.as_ref().map(|command| {
                    let key = command.key();
                    let result = self.store.apply(command);
                    self.versions
                        .entry(key)
                        .or_default()
                        .push((index, self.store.query(&Command::Get { key })));
                    result
                });
                self.results.insert((*client, *number), (index, result));
            }
            Entry::Expiry => {
                for (client, number) in &self.sessions_at_expiry {
                    if self.sessions.get(client) == Some(number) {
                        self.sessions.remove(client);
                        self.expired_up_to = self.expired_up_to.max(Some(*client));
                    }
                }
                self.sessions_at_expiry = self.sessions.clone();
                // Client ids from `of_node(NodeId(0))` on belong to servers, whose sessions never expire.
                self.sessions_at_expiry.retain(|client, _| *client < ClientId::of_node(NodeId(0)));
            }
            Entry::Call(..) | Entry::Nothing => {}
        }
    }

    /// A call takes effect once, and not after a later one of its client. A client without a session is
    /// refused if its id is at most that of an expired client, because its own session may have expired.
    fn takes_effect(&self, client: ClientId, number: u64) -> bool {
        match self.sessions.get(&client) {
            Some(latest) => *latest < number,
            None => self.expired_up_to.is_none_or(|last| last < client),
        }
    }

    fn read(&self, key: Key, index: u64) -> Output {
        self.versions_between(key, 0, index).last().map_or(Output::Value(None), |(_, value)| value.clone())
    }

    /// Returns the versions of a key that were written after one index, and up to another.
    fn versions_between(&self, key: Key, after: u64, up_to: u64) -> &[(u64, Output)] {
        let versions = self.versions.get(&key).map_or(&[][..], Vec::as_slice);
        let count = |index: u64| versions.partition_point(|(written, _)| *written <= index);
        &versions[count(after)..count(up_to)]
    }
}

/// Returns why a run with this command cannot be validated, if it lists keys. The specs and this module model
/// only single-key reads, and would reject a correct response to a listing.
pub fn unknown_command(command: &Command) -> Option<&'static str> {
    matches!(command, Command::List { .. }).then_some("a client lists keys")
}

/// Fails unless `client_sent_it`: a server must write to its log only a request (`stored`) that the client
/// sent in the call `number`.
pub fn was_asked<R: serde::Serialize>(
    client: ClientId,
    number: u64,
    stored: &R,
    client_sent_it: bool,
) -> Result<(), String> {
    if client_sent_it {
        Ok(())
    } else {
        Err(format!("writes {} for {client}#{number}, which the client did not request", short_json(stored)))
    }
}

/// Returns the error for a server that answers a read in a step in which the spec answers none.
pub fn unconfirmed(caller: Caller) -> String {
    format!("answers the read {} outside the actions that answer reads", format_call(caller))
}
