//! Counts all votes, so that a checker knows which values are chosen even if no server does.
use alloc::{collections::BTreeMap, format, string::String, vec::Vec};

use synod_protocol::{Data, NodeId, Quorum, Violation};

use crate::{
    Ballot,
    multi::Slot,
    single::invariants::{Checked, name},
};

/// An instance of Paxos: a slot of the log, or `None` in single-decree Paxos, which has one instance.
pub(crate) type Instance = Option<Slot>;

/// Formats a value for a violation.
type Label<V> = fn(&V) -> String;

/// Every vote that was cast, and that no crash has undone.
///
/// A value is chosen when a phase-2 quorum has voted for it in one ballot (§2.2). The acceptors' states do
/// not show that, because each keeps only its latest vote.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Tally<V>(BTreeMap<(Instance, Ballot), Proposal<V>>);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Proposal<V> {
    value: V,
    /// In ascending order, and never empty.
    voters: Vec<NodeId>,
    /// The phase-2 quorums of the instance; `None` if no voter knew which acceptors decide its slot.
    quorum: Option<Quorum>,
}

impl<V> Proposal<V> {
    fn is_chosen(&self, counts: &impl Fn(NodeId) -> bool) -> bool {
        let has_voted = |member| self.voters.contains(&member) && counts(member);
        self.quorum.as_ref().is_some_and(|quorum| quorum.reached(has_voted))
    }
}

/// A derive would require `V: Default`.
impl<V> Default for Tally<V> {
    fn default() -> Self {
        Tally(BTreeMap::new())
    }
}

impl<V: Data> Tally<V> {
    /// Returns whether any acceptor has voted in this ballot.
    pub(crate) fn has(&self, key: (Instance, Ballot)) -> bool {
        self.0.contains_key(&key)
    }

    /// Counts a vote, and returns whether it is new.
    ///
    /// # Errors
    /// If an acceptor has voted for another value in this ballot.
    pub(crate) fn cast(
        &mut self,
        voter: NodeId,
        key @ (instance, ballot): (Instance, Ballot),
        value: &V,
        quorum: Option<&Quorum>,
        label: Label<V>,
    ) -> Result<bool, Violation> {
        let first = || Proposal { value: value.clone(), voters: Vec::new(), quorum: None };
        let proposal = self.0.entry(key).or_insert_with(first);
        if proposal.value != *value {
            let slot = for_slot(instance);
            let known = label(&proposal.value);
            let value = label(value);
            let message =
                format!("{slot}in ballot {ballot}, {known} was proposed; {voter} voted for {value}");
            return Err(Violation::new(name::ONE_VALUE_PER_BALLOT, message));
        }

        if proposal.quorum.is_none() {
            proposal.quorum = quorum.cloned();
        }
        let Err(index) = proposal.voters.binary_search(&voter) else { return Ok(false) };
        proposal.voters.insert(index, voter);
        Ok(true)
    }

    /// Removes a vote whose record a crash has lost. No other node has seen such a vote.
    pub(crate) fn retract(&mut self, voter: NodeId, key: (Instance, Ballot)) {
        let Some(proposal) = self.0.get_mut(&key) else { return };
        proposal.voters.retain(|other| *other != voter);
        if proposal.voters.is_empty() {
            self.0.remove(&key);
        }
    }

    /// Retracts the votes that this acceptor has lost, for a checker that sees no crashes.
    pub(crate) fn retract_if(&mut self, voter: NodeId, is_lost: impl Fn(Instance, Ballot) -> bool) {
        self.0.retain(|&(instance, ballot), proposal| {
            proposal.voters.retain(|other| *other != voter || !is_lost(instance, ballot));
            !proposal.voters.is_empty()
        });
    }

    /// "Only a single value is chosen" (§2.1), by the votes of the acceptors that count.
    ///
    /// If this ballot has chosen a value, it is compared with the nearest earlier and the nearest later
    /// ballot that have chosen one. This is enough, because those two are checked against the rest.
    pub(crate) fn chosen_once(
        &self,
        key @ (instance, ballot): (Instance, Ballot),
        counts: impl Fn(NodeId) -> bool,
        label: Label<V>,
    ) -> Checked {
        let Some(ours) = self.0.get(&key) else { return Ok(()) };
        if !ours.is_chosen(&counts) {
            return Ok(());
        }

        let is_chosen = |(_, proposal): &(_, &Proposal<V>)| proposal.is_chosen(&counts);
        let before = self.0.range((instance, Ballot::ZERO)..key).rfind(is_chosen);
        let after = self.0.range(key..).skip(1).take_while(|((of, _), _)| *of == instance).find(is_chosen);
        let Some(((_, other), theirs)) =
            before.into_iter().chain(after).find(|(_, theirs)| theirs.value != ours.value)
        else {
            return Ok(());
        };

        let message = format!(
            "{}two values are chosen: a quorum voted for {} in ballot {other}, and one for {} in ballot {ballot}",
            for_slot(instance),
            label(&theirs.value),
            label(&ours.value)
        );
        Err(Violation::new(name::AGREEMENT, message))
    }

    /// Runs `chosen_once` for every ballot.
    pub(crate) fn all_chosen_once(&self, counts: impl Fn(NodeId) -> bool, label: Label<V>) -> Checked {
        self.0.keys().rev().try_for_each(|key| self.chosen_once(*key, &counts, label))
    }

    /// "A process never learns that a value has been chosen unless it actually has been" (§2.1).
    pub(crate) fn learned(&self, learner: NodeId, instance: Instance, value: &V, label: Label<V>) -> Checked {
        let mut ballots = self.0.range((instance, Ballot::ZERO)..).take_while(|((of, _), _)| *of == instance);
        // If no voter knew the quorums of the slot, the votes cannot be counted, so the value passes.
        let may_be_chosen =
            |proposal: &Proposal<V>| proposal.quorum.is_none() || proposal.is_chosen(&|_| true);
        if ballots.any(|(_, proposal)| proposal.value == *value && may_be_chosen(proposal)) {
            return Ok(());
        }

        let slot = for_slot(instance);
        let value = label(value);
        let message = format!("{slot}{learner} learned {value}, for which no quorum has voted in one ballot");
        Err(Violation::new(name::AGREEMENT, message))
    }
}

fn for_slot(instance: Instance) -> String {
    instance.map(|slot| format!("for slot {slot}, ")).unwrap_or_default()
}
