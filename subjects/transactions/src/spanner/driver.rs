//! The driver: Spanner's client library (Corbett et al. 2012, §4.2.1, §4.2.2). The server that a client asks
//! runs it, in memory only.
//!
//! A client may give up silently, and its call would then be the oldest, and win every lock. So a driver
//! pauses a call for which the client has not asked in `lock_timeout`: it repeats no request and retries no
//! aborted attempt, but still passes an answer on. It redirects the client, so that one that still waits asks
//! again. Later it forgets the call. To the groups, both look like a crash of the driver:
//!
//! 1. A coordinator that has not decided aborts after `lock_timeout`.
//! 2. A prepared participant repeats its vote until the coordinator tells it the outcome.
//! 3. If the client asks again, the coordinator still lets only one attempt of the call commit.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec::Vec,
};
use core::time::Duration;

use synod_protocol::{Caller, ClientId, Effects};

use super::{
    CallId, Clock, GroupId, Key, List, Now, Part, Refusal, Request, Response, Snapshot, Spanner,
    SpannerEvent, SpannerMessage, Timer, Timestamp, TxnId, config::after,
};

/// A call, and its present attempt.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Run {
    caller: Caller,
    request: Request,
    /// All attempts have the same age, so that a wounded transaction becomes the oldest in the end.
    age: Timestamp,
    /// When the client last asked this server.
    asked: Timestamp,
    txn: TxnId,
    phase: Phase,
    lists: BTreeMap<Key, List>,
    /// How often the time until the next repetition is doubled.
    backoffs: u32,
}

/// Repetitions at a fixed rate would keep a slow group too busy to answer.
pub(super) const MAX_BACKOFFS: u32 = 3;

/// A paused call is forgotten after this many times `lock_timeout`. Until then it keeps its age, for a client
/// that asks the servers in turn.
const MAX_TIMEOUTS: u32 = 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Phase {
    /// The attempt reads under locks.
    Reading,
    Committing,
    /// The attempt reads at `at`, without locks. With hybrid clocks, a later version up to `limit` restarts
    /// it. The client gets the timestamp `told`, which differs from `at` only when this repeats the reads of
    /// an attempt that has committed.
    Snapshot {
        at: Timestamp,
        limit: Timestamp,
        told: Timestamp,
    },
}

impl Spanner {
    /// Spec: Spanner!Begin · §4.1.4, §4.2.2
    pub(super) fn begin(&mut self, caller: Caller, request: &Request, out: &mut Effects<Self>) {
        let call = CallId::from(caller);
        let now = self.now(out);
        let is_paused = self.silence(caller.client, out) > self.config.lock_timeout;

        if let Some(run) = self.runs.get_mut(&caller.client).filter(|run| run.caller.number >= caller.number)
        {
            if run.caller.number == caller.number {
                run.asked = now.latest;
                if is_paused {
                    self.ask(caller.client, true, out);
                }
            }
            return;
        }

        if let Some(why) = self.refusal(request, now.latest) {
            return out.reply(caller, Response::Refused(why));
        }

        let phase = match *request {
            Request::Snapshot { at, .. } => Phase::Snapshot { at, limit: at, told: at },
            _ if !request.appends().is_empty() => Phase::Reading,
            _ => self.read_of_the_present(now),
        };
        out.note(SpannerEvent::Began { call, latest: now.latest });

        let txn = TxnId { call, driver: self.id, life: self.life, serial: 0 };
        let run = Run {
            caller,
            request: request.clone(),
            age: now.latest,
            asked: now.latest,
            txn,
            phase,
            lists: BTreeMap::new(),
            backoffs: 0,
        };
        self.runs.insert(caller.client, run);
        self.attempt(caller.client, phase, out);
    }

    /// Each transaction that was answered before now has waited until its timestamp was in the past.
    fn read_of_the_present(&self, now: Now) -> Phase {
        let at = now.latest;
        let limit = if self.config.clock == Clock::Hybrid { now.horizon } else { at };
        Phase::Snapshot { at, limit, told: at }
    }

    /// Returns why a request is invalid, if it is. A snapshot in the future is refused, because it would make
    /// writers wait until then.
    fn refusal(&self, request: &Request, latest: Timestamp) -> Option<Refusal> {
        match *request {
            _ if !(1..=Request::MAX_OPERATIONS).contains(&request.keys().count()) => Some(Refusal::Size),
            Request::Snapshot { at, .. } if at > latest => Some(Refusal::Future(latest)),
            _ => request.keys().find(|key| *key >= self.config.keys).map(Refusal::NoGroup),
        }
    }

    /// Begins an attempt under a new name, so that no answer to an earlier attempt counts for it.
    fn attempt(&mut self, client: ClientId, phase: Phase, out: &mut Effects<Self>) {
        let Some(run) = self.runs.get_mut(&client) else { return };
        self.serial += 1;
        run.txn.serial = self.serial;
        run.phase = phase;
        run.lists.clear();
        if run.request.reads().is_empty() {
            self.finish_reads(client, out)
        } else {
            self.ask(client, false, out)
        }
    }

    pub(super) fn ask_again(&mut self, client: ClientId, out: &mut Effects<Self>) {
        let silence = self.silence(client, out);
        let Some(run) = self.runs.get_mut(&client) else { return };
        run.backoffs = MAX_BACKOFFS.min(run.backoffs + 1);
        if silence <= self.config.lock_timeout {
            self.ask(client, true, out);
        } else if silence <= self.config.lock_timeout.saturating_mul(MAX_TIMEOUTS) {
            out.redirect(run.caller, None);
            out.set_timer(Timer::Again(client), after(self.config.retry.saturating_mul(1 << run.backoffs)));
        } else {
            self.runs.remove(&client);
        }
    }

    /// Returns the time since the client last asked this server for its call.
    fn silence(&self, client: ClientId, out: &mut Effects<Self>) -> Duration {
        let since = |run: &Run| self.now(out).latest.0.saturating_sub(run.asked.0);
        Duration::from_micros(self.runs.get(&client).map_or(0, since))
    }

    /// Sends the requests of the present phase that have no answer.
    fn ask(&self, client: ClientId, is_repeated: bool, out: &mut Effects<Self>) {
        let Some(run @ &Run { txn, age, phase, .. }) = self.runs.get(&client) else { return };
        out.set_timer(Timer::Again(client), after(self.config.retry.saturating_mul(1 << run.backoffs)));
        if phase == Phase::Committing {
            return self.send_parts(run, out);
        }

        let mut unread = BTreeMap::<GroupId, Vec<Key>>::new();
        for &key in run.request.reads().iter().filter(|key| !run.lists.contains_key(key)) {
            unread.entry(self.config.group_of_key(key)).or_default().push(key);
        }

        for (group, keys) in unread {
            let Phase::Snapshot { at, limit, .. } = phase else {
                self.tell(group, &SpannerMessage::Read { txn, age, keys }, out);
                continue;
            };

            let message = SpannerMessage::ReadAt { txn, read: Snapshot { keys, at, limit } };
            // The nearest replica is the one that has the same place in its group as this server.
            let nearest = self.config.members(group).nth(((self.id.0 - 1) % self.config.replicas) as usize);
            // A repeated read goes to the whole group, because the nearest replica may be down. So does a
            // read with an uncertainty interval, which only the leader can serve.
            match nearest {
                Some(replica) if !is_repeated && limit == at => out.send(replica, message),
                _ => self.tell(group, &message, out),
            }
        }
    }

    /// Sends each group its share of the reads and appends to commit. The group of the first appended key
    /// coordinates. So all attempts of a call have the same coordinator, which lets only one of them commit.
    fn send_parts(&self, run: &Run, out: &mut Effects<Self>) {
        let group_of = |key: Key| self.config.group_of_key(key);
        let Some(coordinator) = run.request.appends().first().map(|(key, _)| group_of(*key)) else { return };
        let groups: BTreeSet<GroupId> = run.request.keys().map(group_of).collect();
        for &group in &groups {
            let reads = run.lists.iter().map(|(key, list)| (*key, list.written));
            let part = Part {
                age: run.age,
                coordinator,
                participants: groups.iter().copied().filter(|group| *group != coordinator).collect(),
                reads: reads.filter(|(key, _)| group_of(*key) == group).collect(),
                appends: run
                    .request
                    .appends()
                    .iter()
                    .copied()
                    .filter(|(key, _)| group_of(*key) == group)
                    .collect(),
            };
            self.tell(group, &SpannerMessage::Commit { txn: run.txn, part }, out);
        }
    }

    pub(super) fn on_values(&mut self, txn: TxnId, lists: &[(Key, List)], out: &mut Effects<Self>) {
        let client = txn.call.client;
        // A late answer may have other lists than those that the groups have been asked to check.
        let reads = |run: &&mut Run| run.txn == txn && run.phase != Phase::Committing;
        let Some(run) = self.runs.get_mut(&client).filter(reads) else { return };
        if let (Request::Transaction { appends, .. }, Phase::Snapshot { at, .. }) = (&run.request, run.phase)
            && appends.is_empty()
            && let Some(missed) = lists.iter().map(|(_, list)| list.written).filter(|it| *it > at).max()
        {
            return self.read_again_after(missed, txn.call, out);
        }
        run.lists.extend(lists.iter().cloned());
        if run.request.reads().iter().all(|key| run.lists.contains_key(key)) {
            self.finish_reads(client, out);
        }
    }

    /// Begins a read-only transaction anew if the clock has reached a write that it missed. Until then, the
    /// driver repeats the old read, and each answer leads here again.
    ///
    /// Spec: Spanner!Begin · §4.1.4
    fn read_again_after(&mut self, missed: Timestamp, call: CallId, out: &mut Effects<Self>) {
        let now = self.now(out);
        if now.latest >= missed {
            out.note(SpannerEvent::Began { call, latest: now.latest });
            self.attempt(call.client, self.read_of_the_present(now), out);
        }
    }

    /// Spec: Spanner!Submit · §4.2.1
    fn finish_reads(&mut self, client: ClientId, out: &mut Effects<Self>) {
        let Some(run) = self.runs.get_mut(&client) else { return };
        if let Phase::Snapshot { told, .. } = run.phase {
            return self.answer(client, told, out);
        }
        run.phase = Phase::Committing;
        out.note(SpannerEvent::Submitted { txn: run.txn });
        self.ask(client, false, out);
    }

    /// Restarts a read at the timestamp of a version that may be in its past. The limit stays as it is, or a
    /// stream of writes could restart the read for ever.
    pub(super) fn on_uncertain(&mut self, txn: TxnId, at: Timestamp, out: &mut Effects<Self>) {
        let run = self.runs.get(&txn.call.client).filter(|run| run.txn == txn);
        if let Some(&Run { phase: Phase::Snapshot { limit, .. }, .. }) = run {
            out.note(SpannerEvent::Restarted { call: txn.call, at });
            self.attempt(txn.call.client, Phase::Snapshot { at, limit, told: at }, out);
        }
    }

    /// Answers or retries a call whose coordinator has decided. `at` is the commit timestamp, or `None` for
    /// an abort.
    pub(super) fn on_outcome_as_driver(
        &mut self,
        txn: TxnId,
        at: Option<Timestamp>,
        out: &mut Effects<Self>,
    ) {
        let client = txn.call.client;
        let commits = |run: &&Run| run.txn.call == txn.call && run.phase == Phase::Committing;
        let Some(run) = self.runs.get(&client).filter(commits) else { return };
        let is_wanted = self.silence(client, out) <= self.config.lock_timeout;
        match (at, run.txn == txn) {
            (Some(at), true) => self.answer(client, at, out),
            (None, true) if is_wanted => self.attempt(client, Phase::Reading, out),
            // Another attempt has committed. It held its read locks until then, so a snapshot has what it
            // read.
            (Some(told), false) => {
                let at = told.previous();
                self.attempt(client, Phase::Snapshot { at, limit: at, told }, out);
            }
            // A paused call that goes on repeats its `Commit`, and is told of the abort again.
            (None, _) => {}
        }
    }

    /// Spec: Spanner!Answer
    fn answer(&mut self, client: ClientId, at: Timestamp, out: &mut Effects<Self>) {
        let Some(Run { caller, request, lists, .. }) = self.runs.remove(&client) else { return };
        let list = |key: &Key| lists.get(key).map(|list| list.values.clone()).unwrap_or_default();
        let lists: Vec<_> = request.reads().iter().map(list).collect();
        out.note(SpannerEvent::Answered { call: caller.into(), at, request, lists: lists.clone() });
        out.cancel_timer(Timer::Again(client));
        out.reply(caller, Response::Done { at, lists });
    }

    /// Lists the calls that this server drives.
    pub fn calls(&self) -> impl Iterator<Item = CallId> {
        self.runs.values().map(|run| run.txn.call)
    }
}
