//! The moves after a schedule, which turn damage in a node into something that a client sees.
use serde_json::json;
use synod_lab_maelstrom::Findings;

use super::{Cluster, HOP, TIMEOUT, names};
use crate::store::Store;

/// After the last fault, a majority has this many seconds to serve a read. That is enough to send a backlog
/// entry by entry.
pub(crate) const RECOVERY_SECONDS: usize = 60;

impl Cluster<'_, '_> {
    /// Ends a run, and returns `false` if a majority is stuck.
    pub(crate) fn end(&mut self) -> bool {
        self.has_points = false;
        let Some(attacker) = &self.attacker else {
            return self.read_as_leaders(&Vec::from_iter(0..self.size()));
        };
        if !attacker.has_struck {
            return true;
        }
        let victim = attacker.attack.victim;
        self.meet_former_leaders(victim);
        self.meet_stale_candidate(victim);
        self.read_as_leaders(&[victim])
    }

    /// Lets each former leader try to overwrite the victim's log, with its late messages and with new
    /// requests.
    fn meet_former_leaders(&mut self, victim: usize) {
        self.lose_all();
        let mut late = self.attacker.take().map(|attacker| attacker.lost).unwrap_or_default();
        late.retain(|held| held.from != self.leader && self.profile.is_from_a_leader(&held.body));
        if !late.is_empty() {
            self.note(&format!("n{victim} gets the messages of former leaders that seemed lost"));
            self.hop(late);
            self.lose_all();
        }
        for former in self.others(self.leader) {
            if former == victim || !self.nodes[former].may_lead {
                continue;
            }
            self.propose(former, 1);
            self.note(&format!("n{former} exchanges messages with n{victim}"));
            self.talk(former, &[victim], self.profile.longest_silence(), &|_| false);
            // The overdue timers fire before the read, so a lease that a timer ends is treated like one that
            // reads the clock.
            self.pass(HOP, &[former]);
            self.read(former);
            self.talk(former, &[victim], self.profile.longest_silence(), &|_| false);
        }
    }

    /// Lets a node that may lack an acknowledged write ask for the victim's vote, before any leader repairs
    /// the victim's log.
    fn meet_stale_candidate(&mut self, victim: usize) {
        let mut behind = self.behind.clone();
        behind.retain(|node| *node != victim);
        for &candidate in &behind {
            let voters: Vec<usize> =
                behind.iter().copied().filter(|it| *it != candidate).chain([victim]).collect();
            if self.elect(candidate, &voters).is_ok() {
                return;
            }
        }
    }

    /// Reads from the latest leader, and then from each of these nodes as the leader, because a node that has
    /// applied a wrong entry shows it only when it answers.
    ///
    /// Such a node may also refuse the right entry for ever, and then it cannot lead. This returns `false` if
    /// a majority is stuck.
    fn read_as_leaders(&mut self, nodes: &[usize]) -> bool {
        let first = self.leader;
        if !self.nodes[first].may_lead {
            let _ = self.elect(first, &self.others(first));
        }
        if !self.read_at_leader() && !self.recovers(&Vec::from_iter(0..self.size())) {
            return false;
        }
        nodes.iter().filter(|node| **node != first).all(|&node| {
            let voters: Vec<usize> = self.others(node).into_iter().filter(|it| *it != self.leader).collect();
            let majority = [&[node, self.leader], &voters[..self.size() / 2 - 1]].concat();
            self.elect(node, &voters).is_ok() && self.read_at_leader() || self.recovers(&majority)
        })
    }

    /// Ends all faults among these nodes, and returns whether one of them serves a read in time.
    pub(crate) fn recovers(&mut self, nodes: &[usize]) -> bool {
        // Nodes that have already misled a client often never recover, and the wait would only hide the
        // better feedback.
        let mut findings = Findings::default();
        Store::with(1, 0).check(self.run.calls(), &mut findings);
        if !findings.violations.is_empty() {
            return false;
        }
        let first = self.run.calls().len();
        self.note(&format!("{} run without faults, and each is asked for a read every second", names(nodes)));
        // With a pre-vote, a message starts the timer of an election. Equal delays would then split the votes
        // for ever.
        self.timers.are_all_random.set(true);
        let serves = (0..RECOVERY_SECONDS).any(|_| {
            nodes.iter().for_each(|node| self.run.request(*node, json!({"type": "read", "key": 3})));
            (0..TIMEOUT.as_millis().div_ceil(HOP.as_millis())).any(|_| {
                let due = self.take(nodes, nodes);
                self.lose_all();
                due.into_iter().for_each(|held| self.hand_over(held));
                self.pass(HOP, nodes);
                self.has_served(first)
            })
        });
        self.timers.are_all_random.set(false);
        serves
    }
}
