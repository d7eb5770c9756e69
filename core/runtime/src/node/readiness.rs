//! Decides whether a node is ready for clients, and writes diagnostic lines about its snapshots and
//! catch-ups.
//!
//! The algorithm's [`Report`] lists what the node needs.
//! A follower's own state does not say how far behind it is. So each node reports a [`Standing`] to its
//! peers.
//!
//! A node of a chain must reach the head, the tail, the master and `least` servers of the latest chain, and a
//! server must be in that chain. PBFT, Paxos, ABD, Dynamo and Bracha need their largest quorum, and a replica
//! of PBFT must not be changing views. A node of MapReduce must reach the coordinator and a worker, one of
//! Chord must be in the ring, and a spare of Raft must be a member. Readiness does not mean that the nodes of
//! a particular key are up.
//!
//! A Dynamo node with a replaced disk must first have copied its keys. A restarted server of a chain has the
//! role `unconfirmed`, and does not lead, until the master has told it the latest chain. In atomic commit,
//! sagas and ABD, a client that keeps its own id also needs the coordinator that this id selects.
use std::{
    collections::HashMap,
    mem,
    time::{Duration, Instant},
};

use synod_protocol::{
    NodeId,
    deployment::{Need, Report},
};

use crate::diagnostics::warn;

use crate::proto::Standing;

/// A follower has caught up while it is at most this far behind its leader. Under load it always lags a
/// little.
const MAX_LAG: Duration = Duration::from_secs(2);

const INSTALLED: &str = "has installed a peer's snapshot";
const SAW_VIOLATION: &str = "saw_violation";
/// The events of the algorithms that get a diagnostic line.
const LOGGED_EVENTS: [(&str, &str); 8] = [
    ("took_snapshot", "has taken a snapshot"),
    ("snapshot_failed", "has failed to take a snapshot"),
    ("offered_snapshot", "sends its snapshot to a peer"),
    ("sent_state", "sends its snapshot to a peer"),
    ("installed_snapshot", INSTALLED),
    ("installed", INSTALLED),
    ("restored", INSTALLED),
    (SAW_VIOLATION, "has ignored a message that violates Raft's safety"),
];

/// A peer that this node reaches, with the last standing that it sent.
pub(super) type ReachablePeer = (NodeId, Standing);

/// A peer that has a stream open to this node.
pub(super) struct HeardPeer {
    pub(super) id: NodeId,
    pub(super) broken_link: Option<BrokenLink>,
}

/// Says how a node knows that two neighbours in its chain do not reach each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum BrokenLink {
    /// The node is one of them.
    Own,
    /// One of them has told the node. The other may not know yet, because its connection is only silent.
    Heard,
}

pub(super) struct Readiness {
    id: NodeId,
    pub(super) heard: Vec<HeardPeer>,
    /// This node reports this to its peers, so that they stop being ready too.
    pub(super) broken_link: Option<BrokenLink>,
    /// The voters and learners at the last evaluation.
    members: Option<(Vec<NodeId>, Vec<NodeId>)>,
    /// `None`: the node is ready.
    pub(super) not_ready_reason: Option<String>,
    /// What the node tells its peers: whether it is ready, whether it leads, and its commit index or its
    /// epoch in a chain. `leads` is set by a chain's master, and by a leader only once it knows what is
    /// committed.
    pub(super) standing: Standing,
    pub(super) is_stopping: bool,
    /// The last leader that the node knew, and its term.
    leadership: Option<(NodeId, Option<u64>)>,
    is_caught_up: bool,
    /// The node was down or cut off while this leader went on.
    was_away: bool,
    /// The index that ends the current round, and the round's start. Like a new member in Raft (dissertation
    /// §4.2.1), a node has caught up when a round is short.
    round: Option<(u64, Instant)>,
    /// The node's index at its boot, or when it was last level with the others.
    caught_up_index: Option<u64>,
    catches_up_since: Option<Instant>,
    /// The count of each logged event at the last evaluation.
    events: HashMap<&'static str, u64>,
    log_lines: Vec<String>,
}

impl Readiness {
    pub(super) fn new(id: NodeId) -> Readiness {
        Readiness {
            id,
            heard: Vec::new(),
            broken_link: None,
            members: None,
            not_ready_reason: Some("it is starting".into()),
            standing: Standing::default(),
            is_stopping: false,
            leadership: None,
            is_caught_up: false,
            was_away: true,
            round: None,
            caught_up_index: None,
            catches_up_since: None,
            events: HashMap::new(),
            log_lines: Vec::new(),
        }
    }

    /// Re-evaluates the node's readiness, and returns the lines to log.
    ///
    /// `pause_reason` is set while the event loop has paused the node, because its disk hangs or its clock
    /// cannot be trusted.
    pub(super) fn evaluate(
        &mut self,
        report: &Report,
        events: &[(&'static str, u64)],
        peers: &[ReachablePeer],
        pause_reason: Option<&str>,
        now: Instant,
    ) -> Vec<String> {
        self.note_events(events, report, now);
        self.note_members(report);
        self.note_broken_link(report, peers);

        let needs_met = report.needs.iter().try_for_each(|need| self.check_need(need, report, peers, now));
        let not_ready_reason = if self.is_stopping { Some("it is shutting down") } else { pause_reason };
        let not_ready_reason = not_ready_reason.map(str::to_owned).or(needs_met.err());
        // An algorithm's own reason may last long, so it is logged even if the node has never been ready.
        let is_reason =
            |need: &Need| matches!(need, Need::Unmet(why) if not_ready_reason.as_deref() == Some(*why));
        let has_new_reason = not_ready_reason != self.not_ready_reason && report.needs.iter().any(is_reason);
        if not_ready_reason.is_some() != self.not_ready_reason.is_some() || has_new_reason {
            let state =
                not_ready_reason.as_ref().map_or("ready".to_owned(), |why| format!("not ready: {why}"));
            self.log_lines.push(format!("{} is {state}", self.id));
        }
        self.standing.is_ready = not_ready_reason.is_none();
        self.not_ready_reason = not_ready_reason;
        mem::take(&mut self.log_lines)
    }

    fn check_need(
        &mut self,
        need: &Need,
        report: &Report,
        peers: &[ReachablePeer],
        now: Instant,
    ) -> Result<(), String> {
        match need {
            Need::Leader { last_index } => self.check_replica(report, *last_index, peers, now),
            Need::Peers { count, among, called: plural_noun } => {
                // The answers come back over the peer's own stream.
                let is_reached =
                    |node: &&NodeId| **node == self.id || self.own_broken_link(&[**node], peers).is_none();
                match among.iter().filter(is_reached).count() {
                    reached if reached < *count => {
                        Err(format!("it reaches {reached} {plural_noun}, and needs {count}"))
                    }
                    _ => Ok(()),
                }
            }
            Need::Chain { masters, servers, least, is_in_chain, last: last_index } => {
                let epoch = report.term.unwrap_or(0);
                let is_in_chain = *is_in_chain;
                self.standing =
                    Standing { leads: masters.contains(&self.id), epoch, is_in_chain, ..self.standing };
                self.check_chain(masters, servers, *least, *last_index, peers, now)
            }
            Need::Neighbours(neighbours) => self.check_neighbours(neighbours, peers),
            Need::Refill { from } if !from.is_empty() => {
                let peers = Vec::from_iter(from.iter().map(NodeId::to_string)).join(", ");
                Err(format!("its disk is new, and it has yet to copy the keys of {peers}"))
            }
            Need::Unmet(why) => Err((*why).into()),
            _ => Ok(()),
        }
    }

    /// Checks that a node of a replicated log has caught up with a leader that it reaches, or says why not.
    fn check_replica(
        &mut self,
        report: &Report,
        last_index: u64,
        peers: &[ReachablePeer],
        now: Instant,
    ) -> Result<(), String> {
        let commit = report.commit_index.unwrap_or(0);
        let caught_up_index = *self.caught_up_index.get_or_insert(commit);
        self.standing.leads = false;
        self.standing.commit_index = commit;

        let Some(leader) = report.leader else {
            self.is_caught_up = false;
            self.round = None;
            self.was_away = true;
            let is_member = report.voters.is_empty()
                || report.voters.iter().chain(&report.learners).any(|it| *it == self.id);
            let cause = if is_member { "" } else { ", and was removed or has not been added yet" };
            return Err(format!("it knows no leader{cause}"));
        };
        let leadership = (leader, report.term);
        if self.leadership.replace(leadership).is_some_and(|before| before != leadership) {
            self.is_caught_up = false;
            self.round = None;
            self.was_away = false;
        }

        let leads = leader == self.id;
        // The target is the index that the node must commit.
        let target = match peers.iter().find(|(peer, _)| *peer == leader) {
            // A new leader knows what is committed only when it has committed its own log.
            _ if leads => {
                if self.is_caught_up {
                    commit
                } else {
                    last_index
                }
            }
            None => return Err(format!("it does not reach its leader {leader}")),
            Some((_, standing)) if standing.leads => standing.commit_index,
            Some(_) => return Err(format!("its leader {leader} has not said yet what is committed")),
        };

        let (round_target, began) = *self.round.get_or_insert((target, now));
        let is_long = now - began > MAX_LAG;
        if commit >= round_target {
            self.is_caught_up = !is_long || commit >= target;
            self.round = None;
        } else if is_long {
            self.is_caught_up = false;
        }

        // Log a catch-up only if the node missed entries while it was away, or has been behind for more than
        // one evaluation.
        if !leads && (self.was_away && round_target > caught_up_index || !self.is_caught_up && now > began) {
            self.begin_catch_up(now);
        }
        if !self.is_caught_up {
            return Err(format!("it is catching up: {commit} of {target} entries are committed"));
        }

        self.standing.leads = leads;
        self.was_away = false;
        self.end_catch_up(commit, now);
        Ok(())
    }

    /// Checks that a node of chain replication reaches a master and has the latest epoch, and that the chain
    /// has at least `min` servers.
    fn check_chain(
        &mut self,
        masters: &[NodeId],
        servers: &[NodeId],
        min: usize,
        last_index: u64,
        peers: &[ReachablePeer],
        now: Instant,
    ) -> Result<(), String> {
        self.caught_up_index.get_or_insert(last_index);
        let Standing { leads, epoch, is_in_chain, .. } = self.standing;
        if !is_in_chain && servers.contains(&self.id) {
            // In epoch 0 the server has heard of no chain yet. It may belong to the first one, and then has
            // nothing to catch up on.
            if epoch > 0 {
                self.begin_catch_up(now);
            }
            return Err("it has not joined the chain yet".into());
        }
        self.end_catch_up(last_index, now);

        let count = |among: &[NodeId], condition: &dyn Fn(Standing) -> bool| {
            peers.iter().filter(|(peer, standing)| among.contains(peer) && condition(*standing)).count()
        };
        if !leads && count(masters, &|it| it.leads) == 0 {
            return Err("it reaches no master that leads".into());
        }
        if peers.iter().any(|(_, standing)| standing.epoch > epoch) {
            return Err("it has not heard of the chain's latest epoch".into());
        }

        let reached = usize::from(is_in_chain) + count(servers, &|it| it.is_in_chain && it.epoch == epoch);
        if reached < min {
            return Err(format!("the chain needs {min} servers, and has {reached}"));
        }
        Ok(())
    }

    /// Checks that each server of the chain reaches its neighbours, as far as this node hears.
    fn check_neighbours(&self, neighbours: &[NodeId], peers: &[ReachablePeer]) -> Result<(), String> {
        if let Some((from, to)) = self.own_broken_link(neighbours, peers) {
            return Err(format!("the chain cannot commit, because {from} does not reach {to}"));
        }

        if let Some(id) = self.peer_that_reports(BrokenLink::Own, peers) {
            return Err(format!(
                "the chain cannot commit, because {id} and a neighbour do not reach each other"
            ));
        }
        if let Some(id) = self.peer_that_reports(BrokenLink::Heard, peers) {
            return Err(format!("the chain cannot commit, because of a broken link that {id} has heard of"));
        }
        Ok(())
    }

    /// Decides what to tell the peers, who must hear of a broken link even if this node is not ready for
    /// another reason. Hearsay is not passed on, or it would circulate after the repair.
    fn note_broken_link(&mut self, report: &Report, peers: &[ReachablePeer]) {
        let is_broken = |need: &Need| matches!(need, Need::Neighbours(nodes) if self.own_broken_link(nodes, peers).is_some());
        self.broken_link = if report.needs.iter().any(is_broken) {
            Some(BrokenLink::Own)
        } else {
            self.peer_that_reports(BrokenLink::Own, peers).map(|_| BrokenLink::Heard)
        };
    }

    /// Returns a peer in this epoch that reports this. One in another epoch speaks of another chain.
    fn peer_that_reports(&self, link: BrokenLink, peers: &[ReachablePeer]) -> Option<NodeId> {
        let is_in_epoch = |id: &NodeId| {
            peers.iter().any(|(peer, standing)| peer == id && standing.epoch == self.standing.epoch)
        };
        self.heard.iter().filter(|peer| peer.broken_link == Some(link)).map(|peer| peer.id).find(is_in_epoch)
    }

    /// Returns the sender and the receiver of a link between this node and a neighbour that does not work.
    fn own_broken_link(&self, neighbours: &[NodeId], peers: &[ReachablePeer]) -> Option<(NodeId, NodeId)> {
        for &neighbour in neighbours {
            if peers.iter().all(|(peer, _)| *peer != neighbour) {
                return Some((self.id, neighbour));
            }
            if self.heard.iter().all(|peer| peer.id != neighbour) {
                return Some((neighbour, self.id));
            }
        }
        None
    }

    fn note_members(&mut self, Report { voters, learners, .. }: &Report) {
        let members = (voters.clone(), learners.clone());
        if let Some(before) = self.members.replace(members.clone()).filter(|before| *before != members) {
            let text = |(voters, learners): (Vec<NodeId>, Vec<NodeId>)| {
                let names = voters
                    .iter()
                    .map(NodeId::to_string)
                    .chain(learners.iter().map(|it| format!("{it} (learner)")));
                names.collect::<Vec<_>>().join(" ")
            };
            self.log_lines.push(format!(
                "{} sees the members change from {} to {}",
                self.id,
                text(before),
                text(members)
            ));
        }
    }

    fn note_events(&mut self, events: &[(&'static str, u64)], report: &Report, now: Instant) {
        for &(event, count) in events {
            let Some(&(_, phrase)) = LOGGED_EVENTS.iter().find(|(name, _)| *name == event) else { continue };
            let new = count - self.events.insert(event, count).unwrap_or(0);
            if new == 0 {
                continue;
            }
            if phrase == INSTALLED {
                self.begin_catch_up(now);
            }
            if event == SAW_VIOLATION {
                warn(&format!(
                    "{} {phrase}, so a server has lost data; compare the nodes with `synod admin status`",
                    self.id
                ));
                continue;
            }

            let index = if event == "snapshot_failed" { None } else { report.snapshot_index };
            let index = index.map(|index| format!(", up to index {index}")).unwrap_or_default();
            let times = if new > 1 { format!(" {new} times") } else { String::new() };
            self.log_lines.push(format!("{} {phrase}{times}{index}", self.id));
        }
    }

    fn begin_catch_up(&mut self, now: Instant) {
        if self.catches_up_since.is_none() {
            self.catches_up_since = Some(now);
            self.log_lines.push(format!(
                "{} begins to catch up from index {}",
                self.id,
                self.caught_up_index.unwrap_or(0)
            ));
        }
    }

    fn end_catch_up(&mut self, index: u64, now: Instant) {
        self.caught_up_index = Some(index);
        if let Some(since) = self.catches_up_since.take() {
            let seconds = (now - since).as_secs_f64();
            self.log_lines.push(format!("{} has caught up to index {index} in {seconds:.1} s", self.id));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The readiness of node 2, its clock, and its counts of events.
    struct TestNode {
        readiness: Readiness,
        now: Instant,
        events: Vec<(&'static str, u64)>,
    }

    impl TestNode {
        fn new() -> TestNode {
            TestNode { readiness: Readiness::new(NodeId(2)), now: Instant::now(), events: Vec::new() }
        }

        /// Evaluates the node a second later, and returns why it is not ready (or "ready") and its log lines.
        fn evaluate(&mut self, report: Report, peers: &[(u32, Standing)]) -> (String, String) {
            self.now += Duration::from_secs(1);
            let peers: Vec<_> = peers.iter().map(|(id, standing)| (NodeId(*id), *standing)).collect();
            let log_lines = self.readiness.evaluate(&report, &self.events, &peers, None, self.now).join("; ");
            (self.readiness.not_ready_reason.clone().unwrap_or("ready".into()), log_lines)
        }
    }

    fn raft_report(leader: Option<u32>, commit: u64, last: u64) -> Report {
        Report::new().term(1).follows(leader.map(NodeId), commit, last)
    }

    fn leader_at(commit_index: u64) -> [(u32, Standing); 1] {
        [(1, Standing { leads: true, commit_index, ..Standing::default() })]
    }

    #[test]
    fn a_follower_is_ready_while_it_keeps_up_with_its_leader() {
        let mut node = TestNode::new();
        assert_eq!(node.evaluate(raft_report(None, 5, 5), &leader_at(900)).0, "it knows no leader");
        assert_eq!(node.evaluate(raft_report(Some(1), 5, 5), &[]).0, "it does not reach its leader n1");
        let (reason, log_lines) = node.evaluate(raft_report(Some(1), 50, 50), &leader_at(900));
        assert_eq!(reason, "it is catching up: 50 of 900 entries are committed");
        assert_eq!(log_lines, "n2 begins to catch up from index 5");
        node.now += MAX_LAG;
        assert_ne!(
            node.evaluate(raft_report(Some(1), 900, 900), &leader_at(2_000)).0,
            "ready",
            "the round was long"
        );
        node.evaluate(raft_report(Some(1), 1_000, 1_000), &leader_at(2_000));
        let (_, log_lines) = node.evaluate(raft_report(Some(1), 2_000, 2_000), &leader_at(2_100));
        assert_eq!(log_lines, "n2 has caught up to index 2000 in 5.0 s; n2 is ready");
        for commit in (2_100..3_000).step_by(100) {
            let steady = node.evaluate(raft_report(Some(1), commit, commit), &leader_at(commit + 100));
            assert_eq!(steady, ("ready".into(), String::new()), "a steady lag is no news");
        }
        let stuck =
            (0..5).map(|_| node.evaluate(raft_report(Some(1), 2_900, 2_900), &leader_at(9_000))).last();
        assert_ne!(stuck.expect("there are five").0, "ready");
    }

    #[test]
    fn a_new_leader_is_ready_when_its_log_is_committed() {
        let mut node = TestNode::new();
        assert_ne!(node.evaluate(raft_report(Some(2), 0, 8), &[]).0, "ready");
        assert!(!node.readiness.standing.leads, "its followers must not take 0 for the commit index");
        assert_eq!(node.evaluate(raft_report(Some(2), 8, 9), &[]), ("ready".into(), "n2 is ready".into()));
        assert!(node.readiness.standing.leads);
    }

    #[test]
    fn a_node_without_leaders_is_ready_until_it_stops() {
        let mut node = TestNode::new();
        assert_eq!(node.evaluate(Report::new(), &[]).0, "ready");
        node.readiness.is_stopping = true;
        assert_eq!(node.evaluate(Report::new(), &[]).1, "n2 is not ready: it is shutting down");
    }

    #[test]
    fn a_broken_link_of_the_chain_is_passed_on_once() {
        let mut node = TestNode::new();
        let mut report = Report::new();
        report.needs.push(Need::Neighbours(vec![NodeId(1)]));
        let peers = [(1, Standing::default())];

        let reason = node.evaluate(report.clone(), &peers).0;
        assert_eq!(reason, "the chain cannot commit, because n1 does not reach n2");
        assert_eq!(node.readiness.broken_link, Some(BrokenLink::Own));

        let cases =
            [(Some(BrokenLink::Own), Some(BrokenLink::Heard)), (Some(BrokenLink::Heard), None), (None, None)];
        for (broken_link, passed_on) in cases {
            node.readiness.heard = vec![HeardPeer { id: NodeId(1), broken_link }];
            assert_eq!(node.evaluate(report.clone(), &peers).0 == "ready", broken_link.is_none());
            assert_eq!(node.readiness.broken_link, passed_on);
        }
    }

    #[test]
    fn a_server_is_ready_in_the_latest_chain_if_that_is_long_enough() {
        let mut node = TestNode::new();
        let chain_report = |role, epoch, last| {
            let masters = vec![NodeId(4)];
            let servers = [1, 2, 3].map(NodeId).into();
            let mut report = Report::new().term(epoch);
            report.needs.push(Need::Chain {
                masters,
                servers,
                least: 2,
                is_in_chain: role != "joining",
                last,
            });
            report.snapshot_index = Some(last);
            report
        };
        let master = |epoch| (4, Standing { leads: true, epoch, ..Standing::default() });
        let server = |epoch| (1, Standing { is_in_chain: true, epoch, ..Standing::default() });
        assert_eq!(
            node.evaluate(chain_report("middle", 1, 3), &[server(1)]).0,
            "it reaches no master that leads"
        );
        let (reason, _) = node.evaluate(chain_report("middle", 1, 3), &[master(2), server(1)]);
        insta::assert_snapshot!(reason, @"it has not heard of the chain's latest epoch");
        let (_, log_lines) = node.evaluate(chain_report("joining", 3, 3), &[master(3), server(3)]);
        assert_eq!(log_lines, "n2 begins to catch up from index 3");
        node.events.push(("restored", 1));
        assert_eq!(
            node.evaluate(chain_report("tail", 4, 70), &[master(4), server(4)]).1,
            "n2 has installed a peer's snapshot, up to index 70; n2 has caught up to index 70 in 1.0 s; n2 is ready"
        );
        let (reason, _) = node.evaluate(chain_report("alone", 5, 70), &[master(5), server(4)]);
        assert_eq!(reason, "the chain needs 2 servers, and has 1");
    }
}
