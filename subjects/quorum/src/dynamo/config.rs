//! The ring, the three numbers N, R and W, and how often the work in the background is done.
use alloc::{format, string::String, vec::Vec};
use core::{ops::Range, time::Duration};

use serde::{Deserialize, Serialize};
use synod_protocol::{NodeId, majority};
use synod_quorum_hashing::{Ring, Servers};

use super::tree::MAX_LEVELS;
use crate::call::check_pause;

/// The settings of a cluster, equal at all its servers.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Config {
    /// The servers on the ring. Each is listed once, and has a number below 65,536.
    pub members: Vec<NodeId>,
    /// Each server has this many virtual nodes on the ring.
    pub points: u32,
    /// N: a key has this many homes.
    pub replicas: usize,
    /// R: a get waits for this many answers.
    pub read_quorum: usize,
    /// W: a put waits until this many servers have it on their disks.
    pub write_quorum: usize,
    /// Whether other servers stand in for homes that do not answer.
    pub sloppy: bool,
    /// Whether tombstones are collected. Turn it off where disks may be replaced: a server without its disk
    /// has forgotten which messages are too old to be accepted. If it is on, collection stops when the first
    /// disk is replaced.
    pub collects: bool,
    /// A hash tree has this many levels below its root, and 8 times as many branches on each as on the one
    /// above.
    pub tree_levels: u32,
    /// A server that has not answered a call after this time counts as silent.
    pub patience: Range<Duration>,
    /// A stand-in offers its hints this often.
    pub hand_off_every: Range<Duration>,
    /// A server compares its hash tree with that of the next other server this often.
    pub compare_every: Range<Duration>,
    /// A server with tombstones tries to collect them this often.
    pub collect_every: Range<Duration>,
}

impl Config {
    /// Returns settings with N = 3 and R = W = 2, as in the paper, with sloppy quorums. Fewer than three
    /// servers are all homes.
    pub fn new(members: impl IntoIterator<Item = NodeId>) -> Config {
        let members: Vec<_> = members.into_iter().collect();
        let replicas = members.len().min(3);
        let ms = |min, max| Duration::from_millis(min)..Duration::from_millis(max);
        Config {
            members,
            points: 16,
            replicas,
            read_quorum: majority(replicas),
            write_quorum: majority(replicas),
            sloppy: true,
            collects: true,
            tree_levels: 3,
            patience: ms(50, 80),
            hand_off_every: ms(200, 300),
            compare_every: ms(500, 1_000),
            collect_every: ms(500, 1_500),
        }
    }

    /// # Errors
    /// Names the invalid setting. Quorums that do not intersect are allowed: see [`Config::reads_are_fresh`].
    pub fn validate(&self) -> Result<(), String> {
        self.ring()?;
        if let Some(member) = self.members.iter().find(|member| u16::try_from(member.0).is_err()) {
            return Err(format!("members has {member}: number the servers below 65536"));
        }
        for (name, value, max) in [
            ("replicas", self.replicas, self.members.len()),
            ("read_quorum", self.read_quorum, self.replicas),
            ("write_quorum", self.write_quorum, self.replicas),
            ("tree_levels", self.tree_levels as usize, MAX_LEVELS as usize),
        ] {
            if !(1..=max).contains(&value) {
                return Err(format!("{name} is {value}: use 1 to {max}"));
            }
        }
        check_pause("patience", &self.patience)?;
        check_pause("hand_off_every", &self.hand_off_every)?;
        check_pause("compare_every", &self.compare_every)?;
        check_pause("collect_every", &self.collect_every)
    }

    /// Returns whether a get sees every put that was acknowledged before it, as long as no disk is lost. That
    /// takes R + W > N, and no stand-ins.
    pub fn reads_are_fresh(&self) -> bool {
        let has_stand_ins = self.sloppy && self.members.len() > self.replicas;
        !has_stand_ins && self.read_quorum + self.write_quorum > self.replicas
    }

    /// Returns the ring on which keys find their homes.
    ///
    /// # Errors
    /// Fails if there is no member, one is named twice, or there are no points or too many.
    pub fn ring(&self) -> Result<Ring<NodeId>, String> {
        let servers =
            Servers::equal(self.members.iter().copied()).map_err(|error| format!("members: {error}"))?;
        Ring::new(&servers, self.points).map_err(|error| format!("points: {error}"))
    }
}
