//! Adds a fault to a schedule, for one node and at each point of a range.
//!
//! A schedule's own faults hit the node for which a rule of the paper is known to matter. Attacks hit every node in turn, and so every
//! role that the schedule has: leader, former leader, candidate, voter and follower.
use std::{fmt, mem, ops::Range};

use synod_lab_maelstrom::Held;

use super::Cluster;

/// The network keeps this many of the messages that were delivered to the victim, and this many of those that were lost.
const MAX_KEPT: usize = 40;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fault {
    Restart,
    Duplicates,
    LateDelivery,
    Loss,
    Timeout,
}

impl Fault {
    pub(crate) const ALL: [Fault; 5] =
        [Fault::Restart, Fault::Duplicates, Fault::LateDelivery, Fault::Loss, Fault::Timeout];
}

#[derive(Clone)]
pub(crate) struct Attack {
    pub(crate) fault: Fault,
    pub(crate) victim: usize,
    pub(crate) points: Range<usize>,
}

impl fmt::Display for Attack {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let what = match self.fault {
            Fault::Restart => "crashes, and starts again with its records",
            Fault::Duplicates => "gets its earlier messages again, the oldest last",
            Fault::LateDelivery => "gets the messages that seemed lost",
            Fault::Loss => "misses a message",
            Fault::Timeout => "hears nothing for an election timeout, while its timers run",
        };
        write!(f, "n{} {what}", self.victim)
    }
}

/// An attack in progress.
pub(super) struct Attacker {
    pub(super) attack: Attack,
    /// Whether a fault has happened. Otherwise the run only repeats the schedule.
    pub(super) has_struck: bool,
    /// Whether the next message to the victim is lost.
    loses_next: bool,
    delivered: Vec<Held>,
    pub(super) lost: Vec<Held>,
}

impl Attacker {
    pub(super) fn new(attack: Attack) -> Attacker {
        Attacker { attack, has_struck: false, loses_next: false, delivered: Vec::new(), lost: Vec::new() }
    }
}

/// Says whether a message is worth keeping. Heartbeats repeat, and one of them is enough.
fn is_new(kept: &[Held], held: &Held) -> bool {
    kept.len() < MAX_KEPT && !kept.iter().any(|it| it.from == held.from && it.body == held.body)
}

impl Cluster<'_, '_> {
    /// Makes moves at which no attack strikes.
    pub(crate) fn without_points<T>(&mut self, moves: impl FnOnce(&mut Self) -> T) -> T {
        let had_points = mem::replace(&mut self.has_points, false);
        let result = moves(self);
        self.has_points = had_points;
        result
    }

    /// Counts a point, and lets the attack strike unless it would only repeat its latest fault.
    pub(crate) fn point(&mut self) {
        let point = self.points;
        self.points += usize::from(self.has_points);
        let Some(attacker) = &mut self.attacker else { return };
        attacker.loses_next = false;
        if !self.has_points || !attacker.attack.points.contains(&point) {
            return;
        }
        let victim = attacker.attack.victim;
        let has_acted = self.nodes[victim].has_acted;
        match attacker.attack.fault {
            Fault::Restart if has_acted => {
                self.announce();
                self.reboot(victim);
            }
            Fault::Duplicates if has_acted => {
                let copies = attacker.delivered.iter().rev().map(|held| self.run.duplicate(held)).collect();
                self.announce();
                self.hop(copies);
            }
            Fault::LateDelivery if !attacker.lost.is_empty() => {
                let late = mem::take(&mut attacker.lost);
                self.announce();
                self.hop(late);
            }
            Fault::Loss => attacker.loses_next = true,
            Fault::Timeout if has_acted => {
                self.announce();
                self.pass(self.profile.election_timeout, &[victim]);
            }
            _ => {}
        }
        self.nodes[victim].has_acted = false;
    }

    fn announce(&mut self) {
        if let Some(attacker) = &mut self.attacker {
            attacker.has_struck = true;
            self.run.note(format!("added fault: {}", attacker.attack));
        }
    }

    /// Shows the attacker a message that is about to arrive, and returns it unless it is lost.
    pub(super) fn intercept(&mut self, held: Held) -> Option<Held> {
        let Some(attacker) = self.attacker.as_mut().filter(|it| it.attack.victim == held.to) else {
            return Some(held);
        };
        if mem::take(&mut attacker.loses_next) {
            self.announce();
            self.lose(held);
            return None;
        }
        if attacker.attack.fault == Fault::Duplicates && is_new(&attacker.delivered, &held) {
            attacker.delivered.push(self.run.duplicate(&held));
        }
        Some(held)
    }

    /// Loses a message. One for the victim of an attack may still arrive later.
    pub(super) fn lose(&mut self, held: Held) {
        match &mut self.attacker {
            Some(it) if it.attack.victim == held.to && is_new(&it.lost, &held) => it.lost.push(held),
            _ => self.run.lose(held),
        }
    }
}
