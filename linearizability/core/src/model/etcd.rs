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
/// Each request that failed may have taken effect at any time since, and a run has hundreds of them. So the
/// model knows what the responses of its history say of each revision, and allows no step that contradicts
/// them. Such a step is part of no linearization.
#[derive(Clone, Debug, Default)]
pub(crate) struct Etcd {
    /// The revisions that requests with a response made.
    taken: FastSet<i64>,
    /// An entry that each revision wrote, if some operation found one.
    written: FastMap<i64, String>,
}

impl Etcd {
    pub(crate) fn of(history: &History) -> Etcd {
        let mut etcd = Etcd::default();
        for operation in history.operations() {
            let (Some(request), Some(Output::Array(reported))) =
                (request(&operation.op), operation.returned.map(|end| end.output))
            else {
                continue;
            };
            let (made_revision, entries) = shown(&request, &reported);
            etcd.taken.extend(made_revision);
            for (text, revision) in entries {
                etcd.written.entry(revision).or_insert_with(|| text.to_owned());
            }
        }
        etcd
    }

    /// Returns whether a request without a response may have made this revision.
    fn may_be_unanswered(&self, revision: i64, steps: &[Request]) -> bool {
        let writes = |text: &String| {
            let entry = |step: &Request| Entry {
                key: step.put.key.clone(),
                value: step.put.value.clone(),
                ..Entry::default()
            };
            steps.iter().any(|step| entry(step).text() == *text)
        };
        !self.taken.contains(&revision) && self.written.get(&revision).is_none_or(writes)
    }
}

/// The entry of each key, and its lease.
type Keys = BTreeMap<Arc<str>, (Arc<Entry>, i64)>;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Store {
    revision: i64,
    compacted: Option<i64>,
    pub(super) keys: Arc<Keys>,
    leases: BTreeSet<i64>,
    /// For reads of the past, six values for each change: its revision, its key, and the four members that
    /// the key's entry had before.
    changes: Chain,
}

impl Store {
    fn respond(&mut self, request: &Request) -> Option<Response> {
        let mut response = Response::default();
        let refused = |error: &str| Some(Response { client_error: error.to_owned(), ..Response::default() });

        let changes = self.changes.len();
        match (request.r#type, request.range.revision) {
            (Kind::Range, ..=0) => response.range = find(&self.keys, &request.range),
            (Kind::Range, past) if past > self.revision => return refused(FUTURE),
            (Kind::Range, past) if Some(past) < self.compacted => return refused(COMPACTED),
            (Kind::Range, past) => response.range = find(&self.keys_at(past), &request.range),
            (Kind::Txn, _) => {
                response.txn.failure = self.fails_a_condition(request);
                let steps = request.steps(response.txn.failure).iter();
                response.txn.results = steps.map(|step| self.take(step)).collect::<Option<_>>()?;
            }
            (Kind::LeaseGrant, _) => {
                self.leases.insert(request.lease_grant.id);
            }
            (Kind::LeaseRevoke, _) => self.revoke(request.lease_revoke.id),
            (Kind::Compact, _) if Some(request.compact.revision) <= self.compacted => {
                return refused(COMPACTED);
            }
            (Kind::Compact, _) if request.compact.revision > self.revision => return refused(FUTURE),
            (Kind::Compact, _) => self.compacted = Some(request.compact.revision),
            (Kind::Defragment, _) => {}
            (Kind::Put | Kind::Delete | Kind::Missing, _) => return None,
        }

        self.revision += i64::from(self.changes.len() > changes);
        Some(Response { revision: self.revision, ..response })
    }

    /// Returns whether one of a transaction's conditions is false.
    fn fails_a_condition(&self, request: &Request) -> bool {
        request.txn.conditions.iter().any(|condition| {
            let entry = self.keys.get(&*condition.key);
            let (version, changed) = entry.map_or((0, 0), |(entry, _)| (entry.version, entry.mod_revision));
            match condition.expected_version {
                0 => changed != condition.expected_revision,
                expected => version != expected,
            }
        })
    }

    /// Ends a lease, and deletes the keys that are attached to it.
    fn revoke(&mut self, id: i64) {
        let revoked = self.leases.take(&id);
        let keys = Arc::clone(&self.keys);
        for (key, (_, lease)) in keys.iter() {
            if *lease != 0 && Some(*lease) == revoked {
                self.change(key, None);
            }
        }
    }

    /// Takes one step of a transaction. A put with a lease that does not exist fails.
    fn take(&mut self, step: &Request) -> Option<Found> {
        let mut found = Found::default();
        match step.r#type {
            Kind::Range => found = find(&self.keys, &step.range),
            Kind::Put if step.put.lease == 0 || self.leases.contains(&step.put.lease) => {
                let key = step.put.key.clone();
                let value = step.put.value.clone();
                let version = self.keys.get(&*key).map_or(0, |(entry, _)| entry.version) + 1;
                let entry = Entry { key, value, mod_revision: self.revision + 1, version };
                self.change(&step.put.key, Some((entry.into(), step.put.lease)));
            }
            Kind::Delete if self.keys.contains_key(&*step.delete.key) => {
                self.change(&step.delete.key, None);
                found.deleted = 1;
            }
            Kind::Delete => {}
            _ => return None,
        }
        Some(found)
    }

    fn change(&mut self, key: &str, new: Option<(Arc<Entry>, i64)>) {
        let keys = Arc::make_mut(&mut self.keys);
        let old = match new {
            Some(new) => keys.insert(key.into(), new),
            None => keys.remove(key),
        };

        let (old, _) = old.unwrap_or_default();
        let Entry { value: Content { value, hash }, mod_revision, version, .. } = &*old;
        let change: [Value; 6] = [
            (*version).into(),
            (*mod_revision).into(),
            (*hash).into(),
            value.as_str().into(),
            key.into(),
            (self.revision + 1).into(),
        ];
        self.changes = change.into_iter().fold(self.changes.clone(), |changes, value| changes.push(value));
    }

    /// Returns the keys of an earlier revision, which are found by undoing the changes since then.
    fn keys_at(&self, past: i64) -> Keys {
        use Value::{Number, Text};
        let mut keys = Keys::clone(&self.keys);
        let mut values = self.changes.iter_from_last();
        while let [
            Some(&Number(revision)),
            Some(Text(key)),
            Some(Text(value)),
            Some(&Number(hash)),
            Some(&Number(mod_revision)),
            Some(&Number(version)),
        ] = std::array::from_fn(|_| values.next())
            && revision > past
        {
            let value = Content { value: value.to_string(), hash: hash as u32 };
            match version {
                0 => keys.remove(key),
                _ => keys.insert(
                    key.clone(),
                    (Entry { key: key.to_string(), value, mod_revision, version }.into(), 0),
                ),
            };
        }
        keys
    }
}

fn find(keys: &Keys, Range { start, end, limit, keys_only, .. }: &Range) -> Found {
    let is_within = |key: &str| match &**end {
        "" => key == start,
        "\0" => key >= &**start,
        end => (&**start..end).contains(&key),
    };

    let within = keys.iter().filter(|(key, _)| is_within(key)).map(|(_, (entry, _))| &**entry);
    let shown = |entry: &Entry| Entry {
        value: if *keys_only { Content::default() } else { entry.value.clone() },
        ..entry.clone()
    };
    let entries = within.clone().take(if *limit == 0 { usize::MAX } else { *limit }).map(shown).collect();
    Found { entries, count: within.count() as i64, deleted: 0 }
}

fn request(op: &Op) -> Option<Request> {
    if let Op::Etcd(text) = op { Request::parse(text) } else { None }
}

impl Object for Etcd {
    type State = Store;

    fn initial(&self) -> Store {
        Store { revision: 1, ..Store::default() }
    }

    fn apply(&self, store: &Store, op: &Op) -> Option<(Store, Output)> {
        let mut store = store.clone();
        let request = request(op)?;
        let has_versions = true;
        let output = store.respond(&request)?.output(request.r#type, has_versions);
        Some((store, output))
    }

    /// Returns the next state if the operation can give the recorded `output`, which is `None` without a
    /// response.
    fn answered(&self, store: &Store, op: &Op, output: Option<&Output>) -> Option<Store> {
        let mut store = store.clone();
        let request = request(op)?;
        let before = store.revision;
        let response = store.respond(&request)?;

        let is_possible = match output {
            None => {
                store.revision == before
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
        request(op).is_some_and(|request| match (request.r#type, output) {
            (Kind::Txn, Some(Output::Array(reported))) => shown(&request, reported).0.is_none(),
            (kind, _) => matches!(kind, Kind::Range | Kind::Defragment),
        })
    }

    fn describe(&self, store: &Store) -> String {
        format!("the store at revision {}", store.revision)
    }
}
