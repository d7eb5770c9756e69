//! The durable state, and the records that change it.
use alloc::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
    vec::Vec,
};

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, Durable, Garbage, Image, Replicated, StateMachine, StatePart, Time};

use crate::{Configuration, Configurations, Entry, Epoch, Index, StatePiece, master::Change};

/// A server's disk. `Hist`, the papers' history of updates, consists of the updates applied to `replicated`,
/// followed by `sent`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Persistent<S: StateMachine> {
    /// How often the server booted.
    pub life: u64,
    /// The name that the master gave to this disk. A first disk has one only with
    /// [`Config::rejoins`](crate::Config::rejoins).
    pub disk: Option<Time>,
    /// The latest configuration that the server heard of; `None` before the first change.
    pub configuration: Option<Configuration>,
    /// The state machine and the clients' sessions after the updates up to `acked`: the clean versions.
    pub replicated: Replicated<S>,
    /// The last update that this server knows the tail to have.
    pub acked: Index,
    /// `Sent`: the updates after `acked`, in order. Their versions are dirty.
    pub sent: VecDeque<Entry<S::Command>>,
    /// The number of each client's latest call in `sent`, by which retries of uncommitted updates are
    /// deduplicated.
    pub pending: BTreeMap<ClientId, u64>,
    /// As a joining server: the epoch in which it was given its state.
    pub copied_in: Epoch,
    /// As a tail, in this configuration: it answers only updates that the joining server has as well.
    pub handed_over: bool,
    /// As the master: what it decided.
    pub configurations: Configurations,
}

/// A derive would require `S::Command: Default`.
impl<S: StateMachine> Default for Persistent<S> {
    fn default() -> Self {
        Persistent {
            life: 0,
            disk: None,
            configuration: None,
            replicated: Replicated::default(),
            acked: Index::ZERO,
            sent: VecDeque::new(),
            pending: BTreeMap::new(),
            copied_in: Epoch(0),
            handed_over: false,
            configurations: Configurations::default(),
        }
    }
}

/// One atomic change of [`Persistent`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Record<S: StateMachine> {
    /// The node booted. In the master's first life, `begin` is the first configuration, from the
    /// [`Config`](crate::Config). Only version 0.1.0 wrote `disk`, the name of an empty disk.
    Booted {
        /// The first configuration, in the master's first life.
        begin: Option<Change>,
        /// Kept so that the logs of version 0.1.0 can be read.
        disk: Option<Time>,
    },
    /// The node adopted this later configuration.
    Configured(Configuration),
    /// The server has these updates after those that it had.
    Updated {
        /// Consecutive updates, oldest first.
        entries: Arc<[Entry<S::Command>]>,
    },
    /// The tail has everything up to here: it is clean.
    Committed {
        /// The last committed update.
        index: Index,
    },
    /// The server was given the state after `index` and the updates that follow, in place of all that it had.
    Restored {
        /// The last update that the state includes.
        index: Index,
        /// The state machine and the client sessions.
        image: Arc<Image<S>>,
        /// The updates after `index`, oldest first.
        entries: Arc<[Entry<S::Command>]>,
    },
    /// From now on this tail answers only updates that the joining server has as well.
    HandedOver,
    /// The master decided this change.
    Decided(Change),
    /// The master gave this empty disk its name.
    Named {
        /// A name that no earlier disk of this server has had.
        disk: Time,
    },
    /// The server was given a part of a large state. The first piece drops all that it had, and it has no
    /// update until the last. A server that has this state already writes only the last piece.
    Piece(Arc<StatePiece<S>>),
}

impl<S: StateMachine> Durable for Persistent<S> {
    type Record = Record<S>;

    fn apply(&mut self, record: &Record<S>) {
        match record {
            Record::Booted { begin, disk } => {
                self.life = self.life.saturating_add(1);
                self.disk = self.disk.or(*disk);
                if let Some(begin) = begin {
                    self.configurations.decide(begin);
                }
            }
            Record::Configured(configuration) => {
                self.configuration = Some(configuration.clone());
                self.handed_over = false;
            }
            Record::Updated { entries } => self.append(entries),
            Record::Committed { index } => self.commit(*index),
            Record::Restored { index, image, entries } => {
                self.replicated = Replicated::restore(image);
                self.copied(*index, entries);
            }
            Record::Piece(piece) => self.add(piece),
            Record::HandedOver => self.handed_over = true,
            Record::Decided(change) => self.configurations.decide(change),
            Record::Named { disk } => self.disk = Some(*disk),
        }
    }

    fn apply_without_freeing(&mut self, record: &Record<S>) -> Option<Garbage> {
        // The first piece of a transfer discards the old state. Freeing that may be slow, so it is left to
        // the caller.
        let mut replaced: Option<Garbage> = None;
        if matches!(record, Record::Piece(piece) if piece.number == 0) {
            replaced = Some(Arc::new(core::mem::take(&mut self.replicated)));
        }

        self.apply(record);
        replaced
    }

    /// A checkpoint writes a large state in pieces. None is a first or a last one, so they only add to the
    /// state, and leave the history alone.
    fn split(&self) -> Option<(Self, Vec<Record<S>>)> {
        let mut records = Vec::new();
        for (StatePart { commands, sessions }, number) in self.replicated.parts()?.into_iter().zip(1..) {
            let piece = StatePiece { index: self.acked, number, commands, sessions, entries: None };
            records.push(Record::Piece(Arc::new(piece)));
        }
        Some((Persistent { replicated: Replicated::default(), ..self.clone() }, records))
    }
}

impl<S: StateMachine> Persistent<S> {
    /// Returns the end of `Hist`.
    pub fn last(&self) -> Index {
        self.acked.plus(self.sent.len())
    }

    /// Applies the updates of `Sent` up to this one.
    fn commit(&mut self, index: Index) {
        while self.acked < index
            && let Some(entry) = self.sent.pop_front()
        {
            let Entry { caller, command } = entry;
            self.replicated.apply(caller.client, caller.number, &command);
            self.acked = self.acked.next();
            // The entry stays if a later call of this client is still uncommitted.
            if self.pending.get(&caller.client) == Some(&caller.number) {
                self.pending.remove(&caller.client);
            }
        }
    }

    /// Applies one piece of a state transfer. The first piece discards the old state, and the last one brings
    /// the uncommitted updates.
    fn add(&mut self, piece: &StatePiece<S>) {
        if piece.number == 0 {
            self.replicated = Replicated::default();
            self.restart_history(Index::ZERO);
            self.copied_in = Epoch(0);
        }

        for command in &piece.commands {
            self.replicated.rebuild(command);
        }
        for (client, number, output) in &piece.sessions {
            self.replicated.rebuild_session(*client, *number, output.clone());
        }

        if let Some(entries) = &piece.entries {
            // A server that has kept its own state may have applied fewer updates than the tail, or more.
            self.commit(piece.index);
            let applied = self.acked.since(piece.index);
            self.copied(piece.index.plus(applied), entries.get(applied..).unwrap_or_default());
        }
    }

    /// Completes a state transfer: the history is now the state after `index`, followed by `entries`.
    fn copied(&mut self, index: Index, entries: &[Entry<S::Command>]) {
        self.restart_history(index);
        self.append(entries);
        // Without a stored configuration, the server is in the first epoch.
        self.copied_in = self.configuration.as_ref().map_or(Epoch(1), |configuration| configuration.epoch);
    }

    fn restart_history(&mut self, after: Index) {
        self.acked = after;
        self.sent.clear();
        self.pending.clear();
    }

    fn append(&mut self, entries: &[Entry<S::Command>]) {
        for entry in entries {
            self.pending.insert(entry.caller.client, entry.caller.number);
            self.sent.push_back(entry.clone());
        }
    }
}
