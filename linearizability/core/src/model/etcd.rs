//! The key–value API of etcd. One revision counts the changes of all keys, so the whole store is one object.
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use synod_linearizability_histories::etcd::{
    COMPACTED, Content, Entry, FUTURE, Found, Kind, Range, Request, Response, shown,
};

use super::{Chain, Object};
use crate::{
    History, Op, Output, Value,
    hash::{FastMap, FastSet},
};

/// A store that begins empty, at revision 1. A lease ends only when it is revoked.
///
/// A request that failed has no response, and may have taken effect at any time after its call.
/// A run has hundreds of them, which is too many to try everywhere. So the model first collects what the
/// responses say about each revision, and lets an unanswered request create a revision only if that agrees
/// with them. The steps that this prunes are part of no linearization.
#[derive(Clone, Debug, Default)]
pub(crate) struct Etcd {
    /// The revisions that answered requests created.
    answered_revisions: FastSet<i64>,
    /// For each revision whose write some response shows, one such entry as [`Entry::text`] formats it.
    observed_writes: FastMap<i64, String>,
}

impl Etcd {
    /// Collects what the responses of a history say about its revisions.
    pub(crate) fn of(history: &History) -> Etcd {
        let mut etcd = Etcd::default();
        for operation in history.operations() {
            let (Some(request), Some(Output::Array(reported))) =
                (parse_request(&operation.op), operation.returned.map(|end| end.output))
            else {
                continue;
            };
            let (made_revision, entries) = shown(&request, &reported);
            etcd.answered_revisions.extend(made_revision);
            for (text, revision) in entries {
                etcd.observed_writes.entry(revision).or_insert_with(|| text.to_owned());
            }
        }
        etcd
    }

    /// Returns whether an unanswered transaction that executes `steps` may have created this revision.
    fn may_be_unanswered(&self, revision: i64, steps: &[Request]) -> bool {
        // Each revision is created by exactly one request.
        if self.answered_revisions.contains(&revision) {
            return false;
        }

        // If a response shows an entry of this revision, one of the steps must have put that entry.
        let Some(observed) = self.observed_writes.get(&revision) else { return true };
        steps.iter().any(|step| {
            let entry =
                Entry { key: step.put.key.clone(), value: step.put.value.clone(), ..Entry::default() };
            entry.text() == *observed
        })
    }
}

/// The lease ID of a key that is attached to no lease.
const NO_LEASE: i64 = 0;
/// The version of a key that does not exist. The first put of a key gives it version 1.
const ABSENT_VERSION: i64 = 0;
/// The `mod_revision` of a key that does not exist.
const ABSENT_REVISION: i64 = 0;
/// The `expected_version` of a condition that tests the key's `mod_revision` instead of its version.
const NO_EXPECTED_VERSION: i64 = 0;
/// The `limit` of a range request that asks for all entries.
const NO_LIMIT: usize = 0;

/// The entry of each key, and the ID of its lease.
type Keys = BTreeMap<Arc<str>, (Arc<Entry>, i64)>;

/// What is needed to undo one put or delete.
struct UndoRecord<'a> {
    /// The revision that made the change.
    revision: i64,
    key: &'a Arc<str>,
    // The other fields are the key's entry before the change.
    value: &'a str,
    hash: u32,
    mod_revision: i64,
    /// This is [`ABSENT_VERSION`] if the key did not exist.
    version: i64,
}

impl<'a> UndoRecord<'a> {
    /// A [`Chain`] holds only [`Value`]s, so a record is stored as this many consecutive ones.
    const VALUES: usize = 6;

    /// Returns `log` with the record of a change to `key` appended.
    fn append(log: &Chain, revision: i64, key: &str, previous: &Entry) -> Chain {
        let values: [Value; UndoRecord::VALUES] = [
            previous.version.into(),
            previous.mod_revision.into(),
            previous.value.hash.into(),
            previous.value.value.as_str().into(),
            key.into(),
            revision.into(),
        ];
        values.into_iter().fold(log.clone(), |log, value| log.push(value))
    }

    /// Reads the next record from a log's values, which come newest first. Returns `None` at their end.
    fn read(values: &mut impl Iterator<Item = &'a Value>) -> Option<Self> {
        use Value::{Number, Text};
        let [
            Some(&Number(revision)),
            Some(Text(key)),
            Some(Text(value)),
            Some(&Number(hash)),
            Some(&Number(mod_revision)),
            Some(&Number(version)),
        ] = std::array::from_fn(|_| values.next())
        else {
            return None;
        };

        Some(UndoRecord { revision, key, value, hash: hash as u32, mod_revision, version })
    }

    fn previous_entry(&self) -> Entry {
        let value = Content { value: self.value.to_owned(), hash: self.hash };
        Entry { key: self.key.to_string(), value, mod_revision: self.mod_revision, version: self.version }
    }
}

/// The state of the store.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Store {
    revision: i64,
    /// The revision of the last compaction. Earlier revisions can no longer be read.
    compacted: Option<i64>,
    keys: Arc<Keys>,
    /// The IDs of the leases that were granted and not revoked.
    leases: BTreeSet<i64>,
    /// An [`UndoRecord`] for each put and delete, for reads of past revisions.
    changes: Chain,
}

impl Store {
    /// Estimates the heap bytes of this state: a tree node for each key, and the links of one undo record.
    /// The older records are shared with other states.
    pub(super) fn heap_bytes(&self) -> usize {
        const BYTES_PER_NODE: usize = 64;
        BYTES_PER_NODE * (self.keys.len() + UndoRecord::VALUES)
    }

    /// Executes a request. Returns `None` if the model does not support it, or a step of it fails.
    fn respond(&mut self, request: &Request) -> Option<Response> {
        let mut response = Response::default();
        let refused = |error: &str| Some(Response { client_error: error.to_owned(), ..Response::default() });

        let changes_before = self.changes.len();
        match (request.r#type, request.range.revision) {
            // A read without a positive revision sees the current state. A read at a revision is refused if
            // the store has not reached that revision, or has compacted it away.
            (Kind::Range, ..=0) => response.range = find(&self.keys, &request.range),
            (Kind::Range, past) if past > self.revision => return refused(FUTURE),
            (Kind::Range, past) if Some(past) < self.compacted => return refused(COMPACTED),
            (Kind::Range, past) => response.range = find(&self.keys_at(past), &request.range),
            // The conditions select one of the transaction's two lists of steps.
            (Kind::Txn, _) => {
                response.txn.failure = self.fails_a_condition(request);
                let steps = request.steps(response.txn.failure).iter();
                response.txn.results = steps.map(|step| self.execute_step(step)).collect::<Option<_>>()?;
            }
            (Kind::LeaseGrant, _) => {
                self.leases.insert(request.lease_grant.id);
            }
            (Kind::LeaseRevoke, _) => self.revoke(request.lease_revoke.id),
            // A compaction must be later than the previous one, and not in the future.
            (Kind::Compact, _) if Some(request.compact.revision) <= self.compacted => {
                return refused(COMPACTED);
            }
            (Kind::Compact, _) if request.compact.revision > self.revision => return refused(FUTURE),
            (Kind::Compact, _) => self.compacted = Some(request.compact.revision),
            (Kind::Defragment, _) => {}
            // Puts and deletes are supported only as steps of a transaction.
            (Kind::Put | Kind::Delete | Kind::Missing, _) => return None,
        }

        // All changes of a request share one new revision. A request that changed no key creates none.
        if self.changes.len() > changes_before {
            self.revision += 1;
        }
        Some(Response { revision: self.revision, ..response })
    }

    /// Returns whether one of a transaction's conditions is false.
    fn fails_a_condition(&self, request: &Request) -> bool {
        request.txn.conditions.iter().any(|condition| {
            let entry = self.keys.get(&*condition.key);
            if condition.expected_version == NO_EXPECTED_VERSION {
                entry.map_or(ABSENT_REVISION, |(entry, _)| entry.mod_revision) != condition.expected_revision
            } else {
                entry.map_or(ABSENT_VERSION, |(entry, _)| entry.version) != condition.expected_version
            }
        })
    }

    /// Ends a lease, and deletes the keys that are attached to it.
    fn revoke(&mut self, id: i64) {
        let revoked = self.leases.take(&id);
        let keys = Arc::clone(&self.keys);
        for (key, (_, lease)) in keys.iter() {
            if *lease != NO_LEASE && Some(*lease) == revoked {
                self.set_entry(key, None);
            }
        }
    }

    /// Executes one step of a transaction. Returns `None` for a put with a lease that does not exist, and for
    /// a step that is not a range, a put or a delete.
    fn execute_step(&mut self, step: &Request) -> Option<Found> {
        let mut found = Found::default();
        match step.r#type {
            Kind::Range => found = find(&self.keys, &step.range),
            Kind::Put if step.put.lease == NO_LEASE || self.leases.contains(&step.put.lease) => {
                let key = step.put.key.clone();
                let value = step.put.value.clone();
                let version = self.keys.get(&*key).map_or(ABSENT_VERSION, |(entry, _)| entry.version) + 1;
                // `respond` advances the store's revision only after the last step.
                let entry = Entry { key, value, mod_revision: self.revision + 1, version };
                self.set_entry(&step.put.key, Some((entry.into(), step.put.lease)));
            }
            Kind::Delete if self.keys.contains_key(&*step.delete.key) => {
                self.set_entry(&step.delete.key, None);
                found.deleted = 1;
            }
            Kind::Delete => {}
            _ => return None,
        }
        Some(found)
    }

    /// Sets the entry and lease of a key, or deletes the key if `new` is `None`, and logs how to undo that.
    fn set_entry(&mut self, key: &str, new: Option<(Arc<Entry>, i64)>) {
        let keys = Arc::make_mut(&mut self.keys);
        let old = match new {
            Some(new) => keys.insert(key.into(), new),
            None => keys.remove(key),
        };

        // A key that did not exist is logged as the default entry, which has `ABSENT_VERSION`.
        let (previous, _lease) = old.unwrap_or_default();
        self.changes = UndoRecord::append(&self.changes, self.revision + 1, key, &previous);
    }

    /// Returns the keys of an earlier revision, which are found by undoing the changes since then.
    fn keys_at(&self, past: i64) -> Keys {
        let mut keys = Keys::clone(&self.keys);
        let mut values = self.changes.iter_from_last();
        while let Some(record) = UndoRecord::read(&mut values)
            && record.revision > past
        {
            if record.version == ABSENT_VERSION {
                keys.remove(record.key);
            } else {
                // Reads do not return leases, so the log does not keep them.
                keys.insert(record.key.clone(), (record.previous_entry().into(), NO_LEASE));
            }
        }
        keys
    }
}

/// Answers a range request from these keys.
fn find(keys: &Keys, Range { start, end, limit, keys_only, .. }: &Range) -> Found {
    // etcd's API gives two values of `end` a special meaning: an empty one asks for the single key `start`,
    // and a zero byte for all keys from `start` on.
    let is_within = |key: &str| match &**end {
        "" => key == start,
        "\0" => key >= &**start,
        end => (&**start..end).contains(&key),
    };

    let within = keys.iter().filter(|(key, _)| is_within(key)).map(|(_, (entry, _))| &**entry);
    let to_reported = |entry: &Entry| Entry {
        value: if *keys_only { Content::default() } else { entry.value.clone() },
        ..entry.clone()
    };

    // The limit cuts off the entries, but the count covers the whole range.
    let max_entries = if *limit == NO_LIMIT { usize::MAX } else { *limit };
    let entries = within.clone().take(max_entries).map(to_reported).collect();
    Found { entries, count: within.count() as i64, deleted: 0 }
}

fn parse_request(op: &Op) -> Option<Request> {
    if let Op::Etcd(text) = op { Request::parse(text) } else { None }
}

impl Object for Etcd {
    type State = Store;

    fn initial(&self) -> Store {
        Store { revision: 1, ..Store::default() }
    }

    fn apply(&self, store: &Store, op: &Op) -> Option<(Store, Output)> {
        let mut store = store.clone();
        let request = parse_request(op)?;
        let has_versions = true;
        let output = store.respond(&request)?.output(request.r#type, has_versions);
        Some((store, output))
    }

    /// Returns the next state if the operation can give the recorded `output`, which is `None` without a
    /// response.
    fn answered(&self, store: &Store, op: &Op, output: Option<&Output>) -> Option<Store> {
        let mut store = store.clone();
        let request = parse_request(op)?;
        let revision_before = store.revision;
        let response = store.respond(&request)?;

        let is_possible = match output {
            // Without a response, only a new revision can contradict what other operations saw.
            None => {
                store.revision == revision_before
                    || self.may_be_unanswered(store.revision, request.steps(response.txn.failure))
            }
            // A recorded response may come with or without the entries' versions, so both forms match.
            Some(output) => [true, false]
                .into_iter()
                .any(|has_versions| response.output(request.r#type, has_versions) == *output),
        };
        is_possible.then_some(store)
    }

    fn is_read_only(&self, op: &Op, output: Option<&Output>) -> bool {
        parse_request(op).is_some_and(|request| match (request.r#type, output) {
            // A transaction is read-only if its response shows that it neither put nor deleted a key.
            (Kind::Txn, Some(Output::Array(reported))) => {
                let (made_revision, _entries) = shown(&request, reported);
                made_revision.is_none()
            }
            (kind, _) => matches!(kind, Kind::Range | Kind::Defragment),
        })
    }

    fn describe(&self, store: &Store) -> String {
        format!("the store at revision {}", store.revision)
    }
}
