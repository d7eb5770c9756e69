//! Two-phase locking with wound-wait (§4.2.1; Rosenkrantz, Stearns and Lewis 1978).
//!
//! A younger transaction waits for an older one, and an older one wounds a younger one. All waits therefore
//! go one way, and there is no deadlock. A prepared transaction cannot give its locks up by itself, so its
//! coordinator is asked to abort it.
use alloc::{collections::BTreeMap, vec::Vec};
use core::cmp::Reverse;

use synod_protocol::Effects;

use super::{
    GroupId, Key, Part, Spanner, SpannerEvent, SpannerMessage, Timer, Timestamp, TxnId, config::after,
};

/// How a transaction locks a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Mode {
    /// A read lock, which other readers may hold too.
    Shared,
    /// The lock for an append, which conflicts with every other lock on the key.
    Exclusive,
}

/// The locks that one transaction holds or wants in one group.
pub type Locks = BTreeMap<Key, Mode>;

/// A driver that cannot hear the answers, or cannot reach another group, repeats its requests for ever. It
/// must not keep its locks so long.
const MAX_RENEWALS: u8 = 8;

/// A leader's volatile state for a transaction that has not prepared.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Active {
    age: Timestamp,
    held: Locks,
    /// The locks that the transaction waits for. It gets all of them at once.
    wanted: Locks,
    /// How often the driver has asked for the locks that it holds.
    renewals: u8,
    /// The part from `Commit`, and `TT.now().latest` at its arrival.
    pub(super) commit: Option<(Part, Timestamp)>,
    /// At the coordinator: the prepare timestamps of the participants.
    pub(super) votes: BTreeMap<GroupId, Timestamp>,
}

impl Active {
    pub(super) fn waits(&self) -> bool {
        !self.wanted.is_empty()
    }
}

impl Part {
    /// Returns an exclusive lock for each key that is appended to, and a shared one for each that is only
    /// read.
    pub fn locks(&self) -> Locks {
        let shared = self.reads.iter().map(|(key, _)| (*key, Mode::Shared));
        let mut locks: Locks = shared.collect();
        locks.extend(self.appends.iter().map(|(key, _)| (*key, Mode::Exclusive)));
        locks
    }
}

fn conflict(one: &Locks, other: &Locks) -> bool {
    one.iter().any(|(key, mode)| other.get(key).is_some_and(|its| [*mode, *its].contains(&Mode::Exclusive)))
}

/// The smaller rank wins. A driver's new attempt beats its old one, which it has given up.
fn rank(txn: TxnId, age: Timestamp) -> impl Ord {
    (age, txn.call, txn.driver, Reverse(txn))
}

impl Spanner {
    /// Finds or makes the entry of a transaction. A new entry is removed in time, because its driver may be
    /// gone.
    pub(super) fn entry(&mut self, txn: TxnId, out: &mut Effects<Self>) -> &mut Active {
        self.active.entry(txn).or_insert_with(|| {
            out.set_timer(Timer::Abandon(txn), after(self.config.lock_timeout));
            Active::default()
        })
    }

    /// Removes the entry of a transaction, with the locks in it.
    pub(super) fn remove_entry(&mut self, txn: TxnId, out: &mut Effects<Self>) -> Option<Active> {
        let entry = self.active.remove(&txn)?;
        out.cancel_timer(Timer::Abandon(txn));
        Some(entry)
    }

    /// Lets a transaction wait for locks, and wounds the younger ones that hold them.
    pub(super) fn want_locks(&mut self, txn: TxnId, age: Timestamp, locks: Locks, out: &mut Effects<Self>) {
        let is_victim = |other: TxnId, its_age: Timestamp, held: &Locks| {
            rank(txn, age) < rank(other, its_age) && conflict(&locks, held)
        };
        let active = self.active.iter().filter(|(other, it)| is_victim(**other, it.age, &it.held));
        let mut victims: Vec<_> =
            active.map(|(other, it)| (*other, it.commit.as_ref().map(|it| it.0.coordinator))).collect();
        for (&other, it) in &self.group.prepared {
            if is_victim(other, it.part.age, &it.part.locks()) && !self.has_committed(other) {
                victims.push((other, Some(it.part.coordinator)));
            }
        }

        for (victim, coordinator) in victims {
            out.note(SpannerEvent::Wounded { txn: victim, by: txn });
            match coordinator {
                Some(coordinator) => self.give_up(victim, coordinator, out),
                // A victim that is still reading finds out when it commits, if its reads have changed by
                // then.
                None => self.entry(victim, out).held.clear(),
            }
        }

        // A driver's repetitions serve as the paper's keepalive messages.
        if self.active.get(&txn).is_some_and(|it| it.renewals < MAX_RENEWALS) {
            out.set_timer(Timer::Abandon(txn), after(self.config.lock_timeout));
        }

        let entry = self.entry(txn, out);
        entry.renewals = entry.renewals.saturating_add(u8::from(entry.held == locks));
        entry.age = age;
        entry.wanted = locks;
    }

    /// Frees the locks of a transaction unless it has prepared, and has its coordinator abort it.
    pub(super) fn give_up(&mut self, txn: TxnId, coordinator: GroupId, out: &mut Effects<Self>) {
        if coordinator == self.own_group() {
            return self.abort(txn, out);
        }
        self.remove_entry(txn, out);
        self.tell(coordinator, &SpannerMessage::Abort { txn }, out);
    }

    /// Gives the waiting transactions the locks that are free, and lets them go on.
    pub(super) fn grant_locks(&mut self, out: &mut Effects<Self>) {
        while let Some(txn) = self.next_to_lock() {
            let entry = self.entry(txn, out);
            entry.held = core::mem::take(&mut entry.wanted);
            let keys = entry.held.keys().copied().collect();
            match entry.commit.clone() {
                None => self.send_values(txn, keys, out),
                Some((part, _)) => self.on_write_locks(txn, part, out),
            }
        }
    }

    /// A transaction also lets older waiters go first. Otherwise they would wait for a younger one that was
    /// never wounded.
    fn next_to_lock(&self) -> Option<TxnId> {
        let is_blocked = |txn: TxnId, Active { age, wanted, .. }: &Active| {
            let mut others = self.active.iter().filter(|(other, _)| **other != txn);
            others.any(|(other, it)| {
                conflict(wanted, &it.held)
                    || (rank(*other, it.age) < rank(txn, *age) && conflict(wanted, &it.wanted))
            }) || self.group.prepared.values().any(|it| conflict(wanted, &it.part.locks()))
        };
        self.active.iter().find(|(txn, it)| it.waits() && !is_blocked(**txn, it)).map(|(txn, _)| *txn)
    }

    /// Lists the locks of the transactions that have not prepared.
    pub fn locks(&self) -> impl Iterator<Item = (TxnId, &Locks)> {
        self.active.iter().map(|(txn, it)| (*txn, &it.held))
    }
}
