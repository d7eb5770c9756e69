//! The durable state. One record holds all changes of an action, as one local transaction would.
use alloc::{collections::BTreeMap, sync::Arc, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, Durable, link};

use super::{Key, List, SagaId, Step, StepId, Token};

/// A crash keeps all of these changes or none.
pub type Record = Vec<Change>;

/// One part of a [`Record`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Change {
    /// The home has begun a saga or advanced it.
    Logged(Token),
    /// A participant commits a step, whose effect does not wait for the end of the saga.
    Did(StepId, Step),
    /// A mark or a low stock has stopped the step, and every later try gets the same answer.
    Refused(StepId),
    /// The step is compensated if it was done, and is barred in any case.
    Undid(StepId),
    /// A step drops its mark, because all steps of its saga are done.
    Released(StepId),
    /// A choreography keeps a token whose compensation has failed.
    Parked(Token),
    /// The compensation in this client's parked token has succeeded.
    Unparked(ClientId),
    /// A change of a choreography's inbox or outbox.
    Link(link::Record<Token>),
}

/// A participant's memory of a step.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Progress {
    /// The step is in effect, and a repeated task does not run it again.
    Done {
        /// Tells a compensation what to undo, and other sagas what is marked.
        step: Step,
        /// The result of a read, kept for repeated tasks until the step is released.
        read: Option<List>,
        /// Whether the step has dropped its mark.
        is_released: bool,
    },
    /// A mark or a low stock has stopped the step, and every later try gets the same answer.
    Refused,
    /// The step was compensated or barred, and can no longer run.
    Undone,
}

/// The durable state of a node, without its outbox and inbox.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct State {
    /// Each element has the step that appended it, so that a compensation finds its own.
    pub lists: BTreeMap<Key, Vec<(StepId, i64)>>,
    /// How much each stock has grown since the start.
    pub gains: BTreeMap<Key, i64>,
    /// The number of each client's latest saga that came here, and the progress of its steps.
    pub barriers: BTreeMap<ClientId, (u64, BTreeMap<u8, Progress>)>,
    /// The latest saga of each client whose home this is.
    pub log: BTreeMap<ClientId, Token>,
    /// The tokens of a choreography whose compensations have failed here, and wait for a retry.
    pub parked: BTreeMap<ClientId, Token>,
}

impl State {
    /// A home begins a client's saga only after the previous one has ended. A later saga therefore bars all
    /// steps of earlier ones, and replaces their barriers.
    pub fn progress(&self, StepId { saga, index }: StepId) -> Option<&Progress> {
        let (latest, steps) = self.barriers.get(&saga.client)?;
        if *latest > saga.number {
            Some(&Progress::Undone)
        } else if *latest == saga.number {
            steps.get(&index)
        } else {
            None
        }
    }

    /// Returns all steps that the barriers remember.
    pub fn steps(&self) -> impl Iterator<Item = (StepId, &Progress)> {
        self.barriers.iter().flat_map(|(&client, (number, steps))| {
            let saga = SagaId { client, number: *number };
            steps.iter().map(move |(&index, progress)| (StepId { saga, index }, progress))
        })
    }

    /// Returns a key's elements, oldest first, each with the step that appended it.
    pub fn list(&self, key: Key) -> &[(StepId, i64)] {
        self.lists.get(&key).map_or(&[], Vec::as_slice)
    }

    /// Returns the result of a step that is done now.
    pub(super) fn read(&self, step: Step) -> Option<List> {
        (!step.writes()).then(|| Arc::new(self.list(step.key()).iter().map(|(_, value)| *value).collect()))
    }

    pub(super) fn apply(&mut self, change: &Change) {
        match *change {
            Change::Logged(ref token) => drop(self.log.insert(token.saga.client, token.clone())),
            Change::Did(id, step) => {
                self.remember(id, Progress::Done { step, read: self.read(step), is_released: false });
                self.add(step.key(), step.gain());
                if let Step::Append { key, value } = step {
                    self.lists.entry(key).or_default().push((id, value));
                }
            }
            Change::Refused(id) => drop(self.remember(id, Progress::Refused)),
            Change::Undid(id) => {
                // Other sagas may have changed the key since, so restoring the old value would lose their
                // updates.
                if let Some(Progress::Done { step, .. }) = self.remember(id, Progress::Undone) {
                    self.add(step.key(), -step.gain());
                    if let Some(list) = self.lists.get_mut(&step.key()) {
                        list.retain(|(by, _)| *by != id);
                    }
                }
            }
            Change::Released(id) => {
                if let Some(Progress::Done { step, .. }) = self.progress(id).cloned() {
                    self.remember(id, Progress::Done { step, read: None, is_released: true });
                }
            }
            Change::Parked(ref token) => drop(self.parked.insert(token.saga.client, token.clone())),
            Change::Unparked(client) => drop(self.parked.remove(&client)),
            Change::Link(_) => {}
        }
    }

    /// Returns the progress that the step had before.
    fn remember(&mut self, StepId { saga, index }: StepId, progress: Progress) -> Option<Progress> {
        let (latest, steps) = self.barriers.entry(saga.client).or_default();
        if *latest < saga.number {
            *latest = saga.number;
            *steps = BTreeMap::new();
        }
        steps.insert(index, progress)
    }

    fn add(&mut self, key: Key, amount: i64) {
        if amount != 0 {
            let gain = self.gains.entry(key).or_default();
            *gain = gain.saturating_add(amount);
        }
    }
}

/// Everything that survives a crash.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Disk {
    /// The node's data as a participant, and its log as a home.
    pub state: State,
    /// The inbox and the outbox of tokens, which orchestration leaves empty.
    pub ends: link::Ends<Token>,
}

impl Durable for Disk {
    type Record = Record;

    fn apply(&mut self, record: &Record) {
        for change in record {
            match change {
                Change::Link(record) => self.ends.apply(record),
                change => self.state.apply(change),
            }
        }
    }
}
