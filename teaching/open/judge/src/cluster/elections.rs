//! The moves of an election. They wait for a sign that the candidate leads, and not for any particular reply.
use std::time::Duration;

use synod_lab_maelstrom::Held;

use super::{Cluster, HOP, Reached, Release, kind, names};

/// A node that is silent for this long has no election timeout that a schedule could use.
const LONGEST_TIMEOUT: Duration = Duration::from_secs(5);
/// A candidate may be several terms behind its voters, and a voter need not tell it so.
const CAMPAIGNS: usize = 5;

impl Cluster<'_, '_> {
    /// Runs the timers of a node until it begins an election. A node that still leads is restarted first.
    fn time_out(&mut self, node: usize) -> Reached {
        let profile = self.profile;
        let before = self.nodes[node].asked.clone();
        // A candidate may send a request again in the same term, whereas two pre-votes can be equal.
        let is_new =
            |body: &str| kind(body) == profile.campaign_kind && (profile.pre_votes > 0 || body != before);
        self.lose_all();
        let mut first =
            self.wait_for(node, LONGEST_TIMEOUT, &|body| is_new(body) || profile.is_from_a_leader(body));
        if first.as_deref().is_some_and(|body| !is_new(body)) {
            self.lose_all();
            self.restart(node);
            first = self.wait_for(node, LONGEST_TIMEOUT, &is_new);
        }
        self.nodes[node].has_stood = true;
        self.nodes[node].may_lead = false;
        self.nodes[node].asked = first.as_deref().unwrap_or_default().to_owned();
        first.map(drop).ok_or_else(|| {
            let kind = &profile.campaign_kind;
            format!(
                "it needs n{node} to start an election, but n{node} sent no new {kind} within \
                 {LONGEST_TIMEOUT:?}"
            )
        })
    }

    /// Lets voters forget their leader, in the way that works for this program.
    fn release(&mut self, voters: &[usize]) {
        let are_all_needed = voters.len() <= self.size() / 2;
        for &voter in voters {
            if self.profile.leader_is_sticky && are_all_needed && self.nodes[voter].may_lead {
                self.restart(voter);
            }
        }
        let mut bound = voters.to_vec();
        bound.retain(|voter| self.nodes[*voter].heard_at.is_some());
        match self.profile.release {
            Release::Nothing => {}
            Release::Wait(timeouts) => self.hear_nothing(&bound, timeouts),
            // A voter that does not time out keeps its vote, and the election then reports that.
            Release::TimeOut => bound.iter().for_each(|voter| drop(self.time_out(*voter))),
            Release::Restart => {
                bound.iter().for_each(|voter| self.restart(*voter));
                self.hear_nothing(&bound, 1);
            }
        }
        voters.iter().for_each(|voter| self.nodes[*voter].heard_at = None);
    }

    /// Runs all timers of these nodes but the election timer, until they have heard nothing for so many
    /// election timeouts.
    fn hear_nothing(&mut self, nodes: &[usize], timeouts: u32) {
        let Some(heard_at) = nodes.iter().filter_map(|node| self.nodes[*node].heard_at).max() else { return };
        let now = self.run.now();
        let until = now.max(heard_at + timeouts * self.profile.election_timeout) + HOP;
        self.note(&format!(
            "no message reaches {} for some time, and all timers fire except the election timer",
            names(nodes)
        ));
        self.timers.postpone(&self.profile.election_timer, until + Duration::from_micros(1));
        self.pass(until - now, nodes);
    }

    /// Takes a node through its timeout and its pre-vote, and returns its requests for the real votes.
    fn campaign(&mut self, node: usize, voters: &[usize]) -> Reached<Vec<Held>> {
        self.point();
        self.release(voters);
        self.time_out(node)?;
        for _ in 0..self.profile.pre_votes {
            for (from, to) in [(&[node][..], voters), (voters, &[node][..])] {
                let messages = self.take(from, to);
                self.hop(messages);
            }
        }
        // A pre-vote binds no voter.
        voters.iter().for_each(|voter| self.nodes[*voter].heard_at = None);
        Ok(self.take(&[node], voters))
    }

    /// Makes a node a candidate, and returns its requests to these voters without delivering them.
    pub(crate) fn stand(&mut self, node: usize, voters: &[usize]) -> Reached<Vec<Held>> {
        if !self.profile.keeps_terms {
            return Err(format!(
                "it needs n{node} to be a candidate in a particular term, but the grader found no way to \
                 make a node win its first election"
            ));
        }
        let requests = self.campaign(node, voters)?;
        if requests.is_empty() {
            return Err(format!(
                "it needs n{node} to ask {} for votes, but n{node} sent no request",
                names(voters)
            ));
        }
        self.note(&format!("n{node} starts an election, and its requests to {} are delayed", names(voters)));
        Ok(requests)
    }

    /// Delivers the requests of a candidate, and returns the replies without delivering them.
    pub(crate) fn ask(&mut self, candidate: usize, requests: Vec<Held>) -> Vec<Held> {
        self.point();
        let mut voters = self.others(candidate);
        voters.retain(|voter| requests.iter().any(|held| held.to == *voter));
        self.release(&voters);
        self.lose_all();
        self.hop(requests);
        self.take(&voters, &[candidate])
    }

    /// Delivers replies to a candidate, and waits for a sign that it leads.
    pub(crate) fn count(&mut self, node: usize, replies: Vec<Held>) -> Reached {
        let count = replies.len();
        self.deliver(replies);
        // A new leader may be silent until its first heartbeat.
        let profile = self.profile;
        if self.wait_for(node, profile.longest_silence(), &|body| profile.is_from_a_leader(body)).is_none() {
            let kinds = Vec::from_iter(profile.leader_kinds.iter().cloned()).join(" or ");
            return Err(format!(
                "it needs n{node} to become the leader, but n{node} sent no {kinds} after it got {count} of \
                 the replies"
            ));
        }
        self.note_leader(node);
        Ok(())
    }

    pub(super) fn note_leader(&mut self, node: usize) {
        self.leader = node;
        self.nodes[node].may_lead = true;
        self.note(&format!("n{node} acts as the leader"));
    }

    /// Delivers the delayed requests of a candidate, and the replies.
    pub(crate) fn win(&mut self, node: usize, requests: Vec<Held>) -> Reached {
        self.note(&format!("the delayed requests of n{node} arrive, and then the replies arrive"));
        let replies = self.ask(node, requests);
        self.count(node, replies)
    }

    /// Has a node stand for election once. None of its messages as the leader is delivered yet.
    pub(crate) fn elect_at_once(&mut self, node: usize, voters: &[usize]) -> Reached {
        let requests = self.campaign(node, voters)?;
        let replies = self.ask(node, requests);
        self.count(node, replies)
    }

    /// Has a node stand for election until it leads.
    pub(crate) fn elect(&mut self, node: usize, voters: &[usize]) -> Reached {
        self.note(&format!("the grader lets n{node} time out, and ask {} for votes", names(voters)));
        let mut elected = self.elect_at_once(node, voters);
        // Only the first attempt has points, so that an attack does not change the numbers of the later ones.
        for _ in 1..CAMPAIGNS {
            elected = elected.or_else(|_| self.without_points(|it| it.elect_at_once(node, voters)));
        }
        elected.map_err(|why| format!("in {CAMPAIGNS} elections with the voters {}, {why}", names(voters)))
    }
}
