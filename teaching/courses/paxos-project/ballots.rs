//! The rules for phase 1: promises, and who may lead a ballot (§2.2 of *Paxos Made Simple*).
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use paxos_project::{Ballot, RoleName, View};
use synod_lab::{NodeId, Violation, majority};

use crate::shared::{
    checks::{Checked, listed},
    hosted::Hosted,
};

pub(crate) const BALLOTS: &str = "Phase 1 Comes First";
pub(crate) const PROMISES: &str = "Promises Are Kept";

#[derive(Clone, Default)]
pub(crate) struct Ballots {
    members: usize,
    /// The latest promise of each server, also of one that is down.
    promised: BTreeMap<NodeId, Ballot>,
    /// The servers that have ever shown each ballot as their promise. Checks copy this often, and seldom change
    /// their copies.
    promisers: Arc<BTreeMap<Ballot, BTreeSet<NodeId>>>,
    led: BTreeSet<Ballot>,
}

impl Ballots {
    pub(crate) fn is_majority(&self, servers: usize) -> bool {
        servers >= majority(self.members)
    }

    pub(crate) fn was_led(&self, ballot: Ballot) -> bool {
        self.led.contains(&ballot)
    }

    /// Returns whether these voters can still become a majority, together with the servers that have promised
    /// no higher ballot.
    pub(crate) fn can_still_choose(&self, ballot: Ballot, voters: &BTreeSet<NodeId>) -> bool {
        let may_vote = |(id, promised): &(&NodeId, &Ballot)| voters.contains(id) || **promised <= ballot;
        self.is_majority(self.promised.iter().filter(may_vote).count())
    }

    /// Checks a step of a server, which has no view `before` a boot. Returns whether the server leads a ballot
    /// for the first time.
    pub(crate) fn check(
        &mut self,
        id: NodeId,
        before: Option<&View>,
        server: &Hosted,
    ) -> Result<bool, Violation> {
        let View { role, promised, own_ballot, .. } = server.view;
        if let Some(before) = before
            && promised < before.promised
        {
            let message = format!("{id} lowers its promise from {} to {promised}", before.promised);
            return Err(Violation::new(PROMISES, message));
        }
        self.members = server.config.members.len();
        if self.promised.insert(id, promised) != Some(promised) {
            Arc::make_mut(&mut self.promisers).entry(promised).or_default().insert(id);
        }

        if role != RoleName::Follower && own_ballot.proposer != id {
            let message = format!(
                "{id} shows {role:?} with `own_ballot` {own_ballot}, but that ballot's proposer is not {id}"
            );
            return Err(Violation::new(BALLOTS, message));
        }
        if role != RoleName::Leader || !self.led.insert(own_ballot) {
            return Ok(false);
        }
        self.check_phase_1(own_ballot, &format!("{id} leads ballot {own_ballot}"))?;
        Ok(true)
    }

    /// Fails unless a majority has promised the ballot. `event` says what needs those promises.
    pub(crate) fn check_phase_1(&self, ballot: Ballot, event: &str) -> Checked {
        let promisers = self.promisers.get(&ballot).cloned().unwrap_or_default();
        if self.is_majority(promisers.len()) && ballot != Ballot::default() {
            return Ok(());
        }

        let message = if ballot == Ballot::default() {
            format!("{event}, but no server may use that ballot")
        } else if promisers.is_empty() {
            format!("{event}, but no server has shown that ballot as `promised`")
        } else {
            let (promisers, members) = (listed(promisers), self.members);
            format!(
                "{event}, but of the {members} servers, only {promisers} showed that ballot as `promised`"
            )
        };
        Err(Violation::new(BALLOTS, message))
    }
}
