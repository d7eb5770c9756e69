//! Reconfiguration through the log: which acceptors decide which slot (*Reconfiguring a State Machine*,
//! Lamport, Malkhi & Zhou 2010, §3; *Paxos Made Simple*, the end of §3).
//!
//! ```text
//!   slot        1 … i-1     i      i+1 … i+α-1     i+α …
//!   value                [C → C']   (calls, then no-ops)
//!   decided by  C           C           C             C'
//! ```
//!
//! "We can allow a leader to get α commands ahead by letting the set of servers that execute instance i + α
//! of the consensus algorithm be specified by the state after execution of the ith state machine command." A
//! leader that may propose for slot j has executed slot j − α, and knows the acceptors of j from the log
//! alone.
//!
//! The leader replicates to all servers of the address book. So a new acceptor is normally up to date
//! already, and a removed one still learns of its removal. Only the acceptors of a slot's configuration count
//! for it.
//!
//! Raft's joint consensus needs majorities of both memberships for a while, and counts an entry as soon as it
//! is in a log. In Paxos a value counts when it is chosen and executed, so the log can say who decides later
//! slots. The price is that a change takes α slots, and that phase 1 needs a quorum of every configuration of
//! the window. A leader completes no slot of the former acceptors before it has won over the next ones; doing
//! so would save a round trip where nearly all are replaced.
//!
//! A removed server still begins ballots, after a longer wait, because new members may not yet know that they
//! are members.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec::Vec,
};
use core::iter;

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, NodeId, Seen};

use crate::{QuorumError, QuorumSizes, quorums::Quorums};

use super::{Config, Reconfiguration, Refusal, Slot};

/// A set of acceptors, and the first slot that they decide.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Era {
    /// The configuration that the servers were started with is 1.
    pub(crate) epoch: u64,
    pub(crate) from: Slot,
    pub(crate) quorums: Quorums,
}

impl Era {
    /// Returns the number of this configuration. Each reconfiguration raises it.
    pub fn epoch(&self) -> u64 {
        self.epoch
    }

    /// Returns the first slot that its members decide.
    pub fn from(&self) -> Slot {
        self.from
    }

    /// Returns the members in ascending order.
    pub fn members(&self) -> &[NodeId] {
        self.quorums.members()
    }

    /// Returns how many of the members must answer in each phase.
    pub fn quorums(&self) -> QuorumSizes {
        self.quorums.sizes()
    }
}

/// The configurations of the next α slots, as the executed slots determine them. They are part of the
/// replicated state.
///
/// 1. Epochs and first slots ascend.
/// 2. `current` governs the first slot that is not executed.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Schedule {
    current: Era,
    later: Vec<Era>,
    /// Each client's latest reconfiguration and its outcome, so that a retry takes effect only once.
    calls: BTreeMap<ClientId, (u64, Outcome)>,
}

/// The result of a reconfiguration: the new epoch and its first slot, or the reason for the refusal.
pub(crate) type Outcome = Result<(u64, Slot), Refusal>;

impl Schedule {
    /// Returns the schedule of a log in which nothing is executed.
    ///
    /// # Errors
    /// If the quorums are invalid.
    pub fn new(config: &Config) -> Result<Schedule, QuorumError> {
        let quorums = Quorums::new(&config.members, config.quorums)?;
        let current = Era { epoch: 1, from: Slot::ZERO.next(), quorums };
        Ok(Schedule { current, later: Vec::new(), calls: BTreeMap::new() })
    }

    /// Returns the configurations in the order of their slots.
    pub fn eras(&self) -> impl DoubleEndedIterator<Item = &Era> {
        iter::once(&self.current).chain(&self.later)
    }

    /// Returns the configuration of the first slot that is not executed.
    pub fn current(&self) -> &Era {
        &self.current
    }

    /// Returns the latest scheduled configuration.
    pub fn latest(&self) -> &Era {
        self.later.last().unwrap_or(&self.current)
    }

    /// Returns the configuration of a slot that is not executed, and at most α after one that is.
    pub(crate) fn governing(&self, slot: Slot) -> &Era {
        self.later.iter().rev().find(|era| era.from <= slot).unwrap_or(&self.current)
    }

    /// Returns the last slot that is governed by the same configuration as this one.
    pub(crate) fn last_governed_with(&self, slot: Slot) -> Slot {
        self.later.iter().find(|era| era.from > slot).map_or(Slot::LAST, |next| next.from.minus(1))
    }

    /// Returns whether a proposer with these promises may propose for all slots to come whose acceptors it
    /// knows: those up to α after the last executed one.
    ///
    /// It may propose v for slot j in ballot b only if nothing else can have been chosen for j before b. Why
    /// that holds while acceptors change:
    ///
    /// 1. Slot j has one configuration C, that of the log up to j − α. A leader that proposes for j has
    ///    executed that much (the window), and by Agreement for those slots it is the same log. So no leader
    ///    ever counts votes for j with another configuration.
    /// 2. If a value was chosen for j in an earlier ballot, a phase-2 quorum *of C* voted for it.
    /// 3. So a phase-1 quorum *of C* must have promised b, whichever others did: it shares a member with that
    ///    one. From there on the argument is Paxos's (`single::Paxos::propose`).
    /// 4. The slots of the window may have several configurations; a quorum of the latest says nothing of the
    ///    slots that an earlier one still decides, and vice versa. So a quorum of each is needed.
    /// 5. Promises are for all slots, so one that was given while its acceptor was in C counts for it in C'
    ///    too. A leader that executes a reconfiguration whose phase-1 quorum it lacks proposes nothing more
    ///    in its ballot: it begins a later one, or steps down if there is none.
    pub(crate) fn is_promised_by(&self, promises: &BTreeSet<NodeId>) -> bool {
        self.eras().all(|era| era.quorums.phase_1.reached(|member| promises.contains(&member)))
    }

    /// Returns whether this server is an acceptor of any coming slot.
    pub(crate) fn has(&self, node: NodeId) -> bool {
        self.eras().any(|era| era.quorums.has(node))
    }

    /// Looks a call up among the executed reconfigurations.
    pub(crate) fn seen(&self, client: ClientId, number: u64) -> Seen<'_, Outcome> {
        match self.calls.get(&client) {
            Some((latest, outcome)) if *latest == number => Seen::Latest(outcome),
            Some((latest, _)) if *latest > number => Seen::Outdated,
            _ => Seen::Never,
        }
    }

    /// Returns these configurations, with no memory of any call.
    pub(crate) fn without_calls(&self) -> Schedule {
        Schedule { current: self.current.clone(), later: self.later.clone(), calls: BTreeMap::new() }
    }

    /// Executes the reconfiguration in `slot`, which is the first executed slot of its call. If the change
    /// names a server outside the address book, the caller passes it as `stranger`, and the change is
    /// refused.
    pub(crate) fn execute(
        &mut self,
        (client, number): (ClientId, u64),
        change: &Reconfiguration,
        slot: Slot,
        window: usize,
        stranger: Option<NodeId>,
    ) -> Outcome {
        let outcome = match stranger {
            Some(node) => Err(Refusal::Stranger { node }),
            None => self.scheduled(change, slot, window),
        };
        self.calls.insert(client, (number, outcome));
        outcome
    }

    /// Executes a reconfiguration only so that its call counts as seen. That needs neither the window nor the
    /// address book, and leaves the outcome and the configurations meaningless.
    pub(crate) fn remember_call(
        &mut self,
        call: (ClientId, u64),
        change: &Reconfiguration,
        slot: Slot,
    ) -> Outcome {
        self.execute(call, change, slot, 0, None)
    }

    /// Validates the change and appends its era to the schedule. The era begins α slots later, because
    /// leaders may have proposed up to there without knowing of the change.
    fn scheduled(&mut self, change: &Reconfiguration, slot: Slot, window: usize) -> Outcome {
        let quorums = Quorums::new(&change.members, change.quorums).map_err(Refusal::Quorums)?;
        let latest = self.latest().epoch;
        // A conditional change applies only on top of the epoch that it names.
        if let Some(after) = change.after
            && after != latest
        {
            return Err(Refusal::NotTheLatest { after, latest });
        }

        let era = Era { epoch: latest.saturating_add(1), from: slot.plus(window), quorums };
        let scheduled = (era.epoch, era.from);
        self.later.push(era);
        Ok(scheduled)
    }

    /// Notes that all slots up to `through` are executed.
    pub(crate) fn executed(&mut self, through: Slot) {
        // Of the eras that have begun by the next slot, the last becomes current and the others are over.
        let begun = self.later.iter().take_while(|era| era.from <= through.next()).count();
        if let Some(era) = self.later.drain(..begun).next_back() {
            self.current = era;
        }
    }

    /// Returns whether executed slots could have led to this schedule. One that came with a message is
    /// untrusted.
    pub(crate) fn is_well_formed(&self, through: Slot, window: usize) -> bool {
        let ascend = self.eras().zip(self.eras().skip(1)).all(|(a, b)| a.epoch < b.epoch && a.from < b.from);
        ascend
            && self.eras().all(|era| era.quorums.is_well_formed())
            && self.current.from <= through.next()
            && self.later.first().is_none_or(|era| era.from > through.next())
            && self.latest().from <= through.plus(window)
    }
}
