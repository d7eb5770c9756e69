//! The coordinator of an instance, which is its owner or a replica that recovers it: the fast path, the slow
//! path and the commit.
use synod::prelude::*;

use super::replica::{Out, Replica};
use super::types::{Ask, Ballot, Call, Id, Msg, Report, Slot, Timer, Value, Vote, raise};

/// The work of a coordinator in one ballot.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Round {
    PreAccepting {
        value: Value,
        replies: BTreeMap<NodeId, Vec<u32>>,
    },
    Accepting {
        value: Value,
        replies: BTreeSet<NodeId>,
    },
    Recovering {
        replies: BTreeMap<NodeId, Vote>,
    },
    /// `barely`: the value was committed fast only if every replica outside the quorum took part.
    Validating {
        value: Value,
        quorum: BTreeSet<NodeId>,
        missing: BTreeSet<NodeId>,
        barely: bool,
        rivals: BTreeSet<Id>,
    },
}

impl Replica {
    pub(super) fn propose(&mut self, call: Call, out: &mut Out) {
        let (key, owner) = (call.ask.key(), self.me.0);
        let mut deps = self.key(key).seen.clone();
        deps[owner as usize - 1] += 1;
        let id = Id { key, owner, n: deps[owner as usize - 1] };
        let value = Value { call: Some(call), deps };
        out.note(Report::Proposes { id, value: value.clone() });
        let round = Round::PreAccepting { value: value.clone(), replies: BTreeMap::new() };
        self.begin(0, round, Msg::PreAccept { id, value }, self.others(), out);
    }

    /// Begins a round. The coordinator votes first, so that its ballot is durable before the request leaves.
    pub(super) fn begin(
        &mut self,
        ballot: Ballot,
        round: Round,
        request: Msg,
        to: impl Iterator<Item = NodeId>,
        out: &mut Out,
    ) {
        let own = self.vote(&request, out);
        to.for_each(|node| out.send(node, request.clone()));
        self.rounds.insert(request.id(), (ballot, round));
        if let Some(reply) = own {
            self.count(self.me, &reply, out);
        }
    }

    /// Takes one reply, and ends the round if that completes its quorum.
    pub(super) fn count(&mut self, from: NodeId, reply: &Msg, out: &mut Out) {
        let (id, config) = (reply.id(), &self.config);
        let Some((current, round)) = self.rounds.get_mut(&id) else { return };
        let current = *current;
        match (round, reply) {
            (Round::PreAccepting { value, replies }, Msg::PreAcceptOk { deps, .. }) => {
                replies.insert(from, deps.clone());
                if replies.len() == config.nodes as usize {
                    out.cancel_timer(Timer::GoSlow(id));
                }
                let same = replies.values().filter(|deps| **deps == value.deps).count();
                let silent = config.nodes as usize - replies.len();
                if same >= config.fast_quorum() {
                    let value = value.clone();
                    self.announce(id, value, self.has("commit-before-sync"), out);
                } else if replies.len() >= config.quorum() && same + silent < config.fast_quorum() {
                    self.go_slow(id, out);
                } else if replies.len() == config.quorum() {
                    out.set_timer(Timer::GoSlow(id), Duration::from_millis(5)..Duration::from_millis(10));
                }
            }
            (Round::Accepting { value, replies }, Msg::AcceptOk { ballot, .. }) if *ballot == current => {
                replies.insert(from);
                if replies.len() >= config.quorum() {
                    let value = value.clone();
                    self.announce(id, value, false, out);
                }
            }
            _ => self.count_in_recovery(from, reply, out),
        }
    }

    /// Takes the slow path, with the union of the reported dependencies.
    pub(super) fn go_slow(&mut self, id: Id, out: &mut Out) {
        if let Some((_, Round::PreAccepting { value, replies })) = self.rounds.get(&id) {
            let mut value = value.clone();
            replies.values().for_each(|deps| raise(&mut value.deps, deps));
            self.accept(id, 0, value, out);
        }
    }

    pub(super) fn accept(&mut self, id: Id, ballot: Ballot, value: Value, out: &mut Out) {
        let round = Round::Accepting { value: value.clone(), replies: BTreeSet::new() };
        self.begin(ballot, round, Msg::Accept { id, ballot, value }, self.others(), out);
    }

    fn announce(&mut self, id: Id, value: Value, is_early: bool, out: &mut Out) {
        self.commit(id, &value, out);
        for node in self.others() {
            let message = Msg::Commit { id, value: value.clone() };
            if is_early { out.send_early(node, message) } else { out.send(node, message) }
        }
        self.follow_up(id, &value, out);
    }

    pub(super) fn commit(&mut self, id: Id, value: &Value, out: &mut Out) {
        out.note(Report::Commits { id, value: value.clone() });
        let slot = self.slots.get(&id).cloned().unwrap_or_default();
        self.store(id, Slot { vote: Vote::Committed(value.clone()), ..slot }, out);
        self.rounds.remove(&id);
        if self.watched.remove(&id).is_some() {
            out.cancel_timer(Timer::Stalled(id));
        }
    }

    /// Does the work that waited for this commit. An owner whose call was replaced by a no-op proposes the
    /// call again.
    pub(super) fn follow_up(&mut self, id: Id, value: &Value, out: &mut Out) {
        if self.has("ack-at-commit")
            && let Some(Call { client, number, ask: Ask::Put(..) }) = value.call
            && let Some(caller) = self.callers.remove(&(client, number))
        {
            out.reply(caller, None);
        }
        self.watch_dependencies(id.key, &value.deps, out);
        self.execute(id.key, out);
        let is_waiting =
            |round: &Round| matches!(round, Round::Validating { rivals, .. } if rivals.contains(&id));
        for waiting in
            Vec::from_iter(self.rounds.iter().filter(|(_, (_, round))| is_waiting(round)).map(|(id, _)| *id))
        {
            self.end_waiting(waiting, out);
        }
        if id.owner == self.me.0
            && value.call.is_none()
            && let Some(Value { call: Some(call), .. }) = self.slots[&id].proposal
            && self.callers.contains_key(&(call.client, call.number))
        {
            self.propose(call, out);
        }
    }
}
