//! The recovery of a stalled instance.
//!
//! The votes of a quorum may not tell whether the owner has committed on the fast path. The recovery then
//! validates the value: the quorum looks for a conflicting command that rules out such a commit.
use synod::prelude::*;

use super::coordinator::Round;
use super::replica::{Out, Replica};
use super::types::{BALLOTS_PER_ROUND, Ballot, Id, Msg, Report, Value, Vote};

impl Replica {
    pub(super) fn recover(&mut self, id: Id, out: &mut Out) {
        let Some((tries, refused)) = self.watched.get_mut(&id) else { return };
        *tries = (*tries + 1).min(3);
        let promised = self.slots.get(&id).map_or(0, |slot| slot.promised);
        let ballot = (promised.max(*refused) / BALLOTS_PER_ROUND + 1) * BALLOTS_PER_ROUND + self.me.0;
        out.note(Report::Recovers { id, ballot });
        let round = Round::Recovering { replies: BTreeMap::new() };
        self.begin(ballot, round, Msg::Recover { id, ballot }, self.others(), out);
    }

    /// Takes one reply to `Recover` or `Validate`.
    pub(super) fn count_in_recovery(&mut self, from: NodeId, reply: &Msg, out: &mut Out) {
        let (id, config) = (reply.id(), &self.config);
        let Some((current, round)) = self.rounds.get_mut(&id) else { return };
        let current = *current;
        match (round, reply) {
            (Round::Recovering { replies }, Msg::RecoverOk { ballot, vote, .. }) if *ballot == current => {
                replies.insert(from, vote.clone());
                if replies.len() == config.quorum() {
                    let replies = std::mem::take(replies);
                    self.choose(id, current, &replies, out);
                }
            }
            // A reply that came too late for the quorum may settle the question.
            (Round::Validating { .. }, Msg::RecoverOk { ballot, vote, .. }) if *ballot == current => {
                match vote {
                    Vote::Accepted { value, .. } => self.accept(id, current, value.clone(), out),
                    _ if from.0 == id.owner => self.accept(id, current, Value::default(), out),
                    _ => {}
                }
            }
            (
                Round::Validating { quorum, missing, barely, rivals, .. },
                Msg::ValidateOk { ballot, doomed, rivals: more, .. },
            ) if *ballot == current && missing.contains(&from) => {
                missing.remove(&from);
                rivals.extend(more);
                // The owner of a rival was in no fast quorum of this value.
                let is_short = *barely && more.iter().any(|rival| !quorum.contains(&NodeId(rival.owner)));
                if *doomed || (is_short && config.bug != "mutual-wait") {
                    self.accept(id, current, Value::default(), out);
                } else if missing.is_empty() {
                    let rivals = Vec::from_iter(rivals.iter().copied());
                    rivals.iter().for_each(|rival| self.watch(*rival, out));
                    if !self.end_waiting(id, out) {
                        out.note(Report::Waits { id, rivals });
                    }
                }
            }
            _ => {}
        }
    }

    /// Picks the value of a recovery from the votes of a quorum.
    fn choose(&mut self, id: Id, ballot: Ballot, votes: &BTreeMap<NodeId, Vote>, out: &mut Out) {
        let (mut latest, mut unchanged) = (None, Vec::new());
        for vote in votes.values() {
            match vote {
                Vote::Accepted { ballot, value } if latest.is_none_or(|(best, _)| best < ballot) => {
                    latest = Some((ballot, value));
                }
                Vote::PreAccepted { value, unchanged: true } => unchanged.push(value),
                _ => {}
            }
        }
        let least = votes.len() - self.config.slack();
        if let Some((_, value)) = latest {
            self.accept(id, ballot, value.clone(), out);
        } else if votes.contains_key(&NodeId(id.owner)) || unchanged.len() < least {
            self.accept(id, ballot, Value::default(), out);
        } else if self.has("no-validation") {
            self.accept(id, ballot, unchanged[0].clone(), out);
        } else {
            let (value, barely) = (unchanged[0].clone(), unchanged.len() == least);
            let quorum = BTreeSet::from_iter(votes.keys().copied());
            let request = Msg::Validate { id, ballot, value: value.clone() };
            let round =
                Round::Validating { value, missing: quorum.clone(), quorum, barely, rivals: BTreeSet::new() };
            self.begin(ballot, round, request, self.others().filter(|node| votes.contains_key(node)), out);
        }
    }

    /// Ends a validation if the rivals that are committed by now decide it.
    pub(super) fn end_waiting(&mut self, id: Id, out: &mut Out) -> bool {
        let Some((ballot, Round::Validating { value, missing, rivals, .. })) = self.rounds.get(&id) else {
            return false;
        };
        let decisions = || rivals.iter().map(|rival| self.decision(*rival));
        let value = if decisions().flatten().any(|theirs| theirs.call.is_some() && !theirs.covers(id)) {
            Value::default()
        } else if missing.is_empty() && decisions().all(|decision| decision.is_some()) {
            value.clone()
        } else {
            return false;
        };
        self.accept(id, *ballot, value, out);
        true
    }
}
