//! Anti-entropy by states and deltas (Almeida, Shoker, Baquero 2018).
//!
//! A replica numbers its states: version n + 1 is version n joined with one delta. A member that has
//! acknowledged version a is sent the delta-interval, the join of all deltas from a on, which brings it to
//! the present version. An interval that begins later than the member's version would leave a gap: effects
//! without their causes. So each interval begins at the acknowledged version (the paper's causal
//! delta-merging condition). If the delta at that version is no longer kept, the whole state is sent.
//!
//! Two rules keep what is sent in proportion to the updates:
//!
//! 1. A replica keeps only the [new part](Document::news_in) of an interval. Otherwise each update would
//!    travel back and forth inside later intervals for as long as changes continue.
//! 2. A member that has not acknowledged a whole state is only probed with empty intervals until it replies.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};
use core::{
    fmt::{self, Debug},
    hash::{Hash, Hasher},
};

use synod_protocol::{Effects, NodeId};
use synod_vector_clock::{Dot, VersionVector};

use super::{CrdtEvent, CrdtMessage, Document, Exchange, Known, Record, Replica, Replication};

#[derive(Clone, Default, PartialEq, Eq, Hash)]
pub(super) struct Intervals<T> {
    /// The delta that was joined to each version, without gaps up to the present one.
    deltas: BTreeMap<u64, Known<T>>,
    acknowledged: BTreeMap<NodeId, u64>,
    /// The members that were sent the whole state instead of deltas, and have not answered since.
    silent: BTreeSet<NodeId>,
    sent: SentIntervals<T>,
}

/// Equal states print the same.
impl<T: Debug> Debug for Intervals<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Intervals { deltas, acknowledged, silent, sent: _ } = self;
        f.debug_struct("Intervals")
            .field("deltas", deltas)
            .field("acknowledged", acknowledged)
            .field("silent", silent)
            .finish()
    }
}

/// The intervals that may be sent again, by the version at which they begin, each with the version at which it
/// ends. They follow from the deltas, so they do not tell two states apart.
#[derive(Clone, Default)]
struct SentIntervals<T>(BTreeMap<u64, (u64, Arc<Known<T>>)>);

impl<T> PartialEq for SentIntervals<T> {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl<T> Eq for SentIntervals<T> {}

impl<T> Hash for SentIntervals<T> {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl<T> Intervals<T> {
    /// Returns the version that this member is known to have.
    pub(super) fn acknowledged(&self, member: NodeId) -> u64 {
        self.acknowledged.get(&member).copied().unwrap_or(0)
    }
}

impl<T: Document> Intervals<T> {
    /// Returns the join of all deltas from `since` on. Members that lag alike, or do not answer, get the same
    /// interval, so each delta is joined into it only once.
    fn interval(&mut self, since: u64) -> Arc<Known<T>> {
        let (up_to, interval) = self.sent.0.entry(since).or_insert_with(|| (since, Arc::default()));
        for (version, delta) in self.deltas.range(*up_to..) {
            Arc::make_mut(interval).join(delta);
            *up_to = version + 1;
        }
        interval.clone()
    }
}

impl<T: Document> Replica<T> {
    /// Joins an update that was made here.
    pub(super) fn join_own(&mut self, dot: Dot, delta: T, out: &mut Effects<Self>) {
        let mut updates = VersionVector::default();
        updates.insert_up_to(dot).expect("a sparse vector has a place for every process");
        self.join(Known { updates, document: delta }, out);
    }

    fn join(&mut self, part: Known<T>, out: &mut Effects<Self>) {
        let version = self.disk.version;
        self.disk.write(Record::Joined(part.clone()), out);
        let Exchange::Intervals(intervals) = &mut self.exchange else { return };
        if self.config.replication == Replication::Delta {
            intervals.deltas.insert(version, part);
        }
        // A member that still needs the dropped delta will get the whole state instead.
        if intervals.deltas.len() > self.config.most_kept {
            intervals.deltas.pop_first();
        }
    }

    /// Sends each member what it has not acknowledged.
    ///
    /// Spec: DeltaSet!SendInterval, DeltaSet!Probe
    pub(super) fn send_intervals(&mut self, out: &mut Effects<Self>) {
        let others = self.others();
        let version = self.disk.version;
        let Exchange::Intervals(intervals) = &mut self.exchange else { return };

        let mut whole_state = None;
        let mut beginnings = BTreeSet::new();
        for member in others {
            let since = intervals.acknowledged(member);
            if since >= version {
                continue;
            }

            let (up_to, part) = if intervals.deltas.contains_key(&since) {
                // All deltas since the member's version are still kept, so it gets their join.
                beginnings.insert(since);
                (version, intervals.interval(since))
            } else if self.config.replication == Replication::State || intervals.silent.insert(member) {
                // The deltas are not kept, so the whole state is sent. In delta mode, that happens once until
                // the member answers.
                (version, whole_state.get_or_insert_with(|| Arc::new(self.disk.known.clone())).clone())
            } else {
                // The member has not answered the whole state, so it gets only an empty interval (rule 2).
                (since, Arc::default())
            };
            out.send(member, CrdtMessage::Interval { up_to, part });
        }
        intervals.sent.0.retain(|since, _| beginnings.contains(since));
    }

    /// Joins the new part, and acknowledges the interval in any case.
    ///
    /// Spec: DeltaSet!HandleInterval
    pub(super) fn on_interval(&mut self, from: NodeId, up_to: u64, part: &Known<T>, out: &mut Effects<Self>) {
        // A replica that has all the updates of an interval has their effects, too.
        let is_old_news = part.updates <= self.disk.known.updates;
        if !is_old_news {
            out.note(CrdtEvent::Learned { from });
            let document = self.disk.known.document.news_in(&part.document);
            self.join(Known { updates: part.updates.clone(), document }, out);
        }
        out.send(from, CrdtMessage::Joined { up_to });
    }

    /// Spec: DeltaSet!HandleJoined
    pub(super) fn on_joined(&mut self, from: NodeId, up_to: u64) {
        let others = self.others();
        let Exchange::Intervals(intervals) = &mut self.exchange else { return };
        if up_to > self.disk.version || !others.contains(&from) {
            // No correct member sends this: the version does not exist yet, or the sender is not a peer.
            return;
        }

        intervals.silent.remove(&from);
        // Acknowledgements may arrive out of order, so the version only grows.
        let highest = intervals.acknowledged(from).max(up_to);
        intervals.acknowledged.insert(from, highest);

        // The deltas that every member has acknowledged are no longer needed.
        while let Some((oldest, _)) = intervals.deltas.first_key_value()
            && others.iter().all(|member| intervals.acknowledged(*member) > *oldest)
        {
            intervals.deltas.pop_first();
        }
    }
}
