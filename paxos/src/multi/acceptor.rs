//! The acceptor in phase 2. It votes, and learns from the same messages which slots are chosen.
use alloc::sync::Arc;

use synod_protocol::{Effects, NodeId, StateMachine};

use super::{
    MultiPaxos, MultiPaxosEvent, MultiPaxosMessage, Record, Slot,
    phase_2::{Phase2a, Phase2b},
};

impl<S: StateMachine> MultiPaxos<S> {
    /// "… it accepts the proposal unless it has already responded to a prepare request having a number
    /// greater": one promise holds for all slots, and so does one refusal.
    ///
    /// The vote raises the promise. If an acceptor could vote in 4 after it voted in 5, ballot 4 could choose
    /// a value that the leader of 5 has ruled out.
    ///
    /// Spec: MultiPaxos!Accept · §2.2
    pub(crate) fn on_accept(
        &mut self,
        from: NodeId,
        accept: &Phase2a<'_, S::Command>,
        out: &mut Effects<Self>,
    ) {
        let Phase2a { ballot, first, ref values, chosen, round } = *accept;
        self.highest = self.highest.max(ballot);
        if ballot < self.promised() {
            return self.refuse(from, ballot, out);
        }
        if self.contradicts(accept) {
            return out.note(MultiPaxosEvent::IgnoredNonsense { from });
        }

        self.follow(Some(from), out);
        // While another leader's lease may last, this acceptor gives no vote, even in a later ballot.
        if self.is_bound_to_another(from, out) {
            return self.refuse(from, ballot, out);
        }

        // A heartbeat has no values. Its event reports slot 0 as both the first and the last.
        let last = if values.is_empty() { Slot::ZERO } else { first.plus(values.len() - 1) };
        out.note(MultiPaxosEvent::Accepted { ballot, first: first.min(last), last });
        self.vote(accept, out);
        self.grant_lease(out);

        // The reply also tells the leader the first chosen slot whose value this acceptor lacks.
        let reach = self.reach(chosen);
        let accepted = Phase2b {
            ballot,
            first,
            count: values.len() as u64,
            round: self.round_with_grant(round),
            missing: (reach < chosen).then(|| reach.next()),
        };
        out.send(from, MultiPaxosMessage::Accepted(accepted.encode()));

        self.learn(reach, out);
    }

    /// Returns whether the message contradicts a known chosen value, or an earlier proposal of its ballot. No
    /// correct leader sends that.
    fn contradicts(&self, accept: &Phase2a<'_, S::Command>) -> bool {
        let Some(slots) = accept.first.run(accept.values.len()) else { return false };
        self.persistent.votes.range(slots).any(|(slot, vote)| {
            let is_value_fixed = vote.ballot == accept.ballot || *slot <= self.chosen;
            is_value_fixed && accept.values[(slot.0 - accept.first.0) as usize] != vote.value
        })
    }

    /// Writes the new votes for slots that the log still has, or only the promise if nothing else is new.
    fn vote(&mut self, accept: &Phase2a<'_, S::Command>, out: &mut Effects<Self>) {
        let Phase2a { ballot, first, values, .. } = accept;
        assert!(*ballot >= self.promised(), "P1a: an acceptor votes in no ballot before its promise");

        // A resent message may begin with slots that are compacted, or that have this ballot's vote already.
        let is_written = |slot: Slot| {
            slot <= self.persistent.cut
                || self.persistent.votes.get(&slot).is_some_and(|vote| vote.ballot == *ballot)
        };
        let written = (first.0..).map(Slot).take(values.len()).take_while(|slot| is_written(*slot)).count();

        if written < values.len() {
            let record = Record::Voted {
                ballot: *ballot,
                first: first.plus(written),
                values: if written == 0 { Arc::clone(values) } else { values[written..].into() },
                chosen: self.chosen,
            };
            self.persistent.write(record, out);
        } else if *ballot > self.promised() {
            self.persistent.write(Record::Promised(*ballot), out);
        }
    }
}
