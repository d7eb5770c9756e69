//! Generates races: short untimed runs in which competing coordinators take turns to complete one round trip
//! with the same voters.
//!
//! Two majorities overlap, and a quorum protocol is safe only if the nodes in the overlap remember what they
//! told each side. A random order of actions rarely tests that in a protocol of several phases: one
//! coordinator soon finishes or hears of the other, ending the conflict.
//!
//! So a race divides the cluster. The *voters* are one node short of a majority, and all other nodes are
//! *rivals*. Each rival has a quorum with the voters, and hardly hears the other rivals. Its next phase waits
//! for its next turn, and the voters may restart in between.
//!
//! The probabilities only shape the search: the cluster skips every action that the fault model forbids.
use synod_protocol::{Node, NodeId, Observer, Place, majority};

use super::erased::{ActionRecorder, ErasedCluster};
use super::seeds::Purpose;
use super::{Action, Address, UntimedCluster, WalkOptions};
use crate::{Draws, ReuseResponse};

/// Draws a race, up to its first violation, and returns the actions that happened. No node loses its disk.
///
/// `reuse_response` inserts an earlier call's response into a request, such as a lock's token.
pub fn with_race<N: Node, O: Observer<N>>(
    cluster: &mut UntimedCluster<N, O>,
    seed: u64,
    options: &WalkOptions<'_, N>,
    reuse_response: Option<ReuseResponse<N>>,
) -> Vec<Action<N>> {
    let lost_disks = None;
    let mut recorder = ActionRecorder::new(cluster, options, reuse_response, lost_disks);
    run(&mut recorder, seed);
    recorder.into_actions()
}

/// These turns suffice for two or three rivals to go through several phases each.
const TURNS: u32 = 16;

/// A crash loses at most this many unsynced disk records.
const MAX_LOST_RECORDS: u64 = 8;

/// This limit stops a node that keeps sending messages to itself.
const MAX_LOCAL_HOPS: u32 = 8;

fn run(cluster: &mut dyn ErasedCluster, seed: u64) {
    // Races have their own stream of the seed's random numbers.
    let mut draws = Purpose::Race.draws(seed);
    let mut rivals = cluster.ids();
    draws.shuffle(&mut rivals);
    let voters = rivals.drain(..majority(rivals.len()) - 1).collect();
    let restart_chance = if draws.chance(0.5) { 0.7 } else { 0.0 };
    let mut rival = rivals[0];
    let mut race = Race { cluster, draws, rivals, voters, held: Vec::new() };
    race.collect_sent();

    for turn in 0..TURNS {
        if race.cluster.has_failed() {
            break;
        }
        if race.draws.chance(0.8) {
            rival = race.other_rival(rival);
        }

        let requests = race.next_requests(rival);
        // A rival that overhears a request learns of unfinished work. It may then take that work over, so
        // that both compete for one decision.
        if turn == 0 || race.draws.chance(0.1) {
            let listener = race.other_rival(rival);
            let _lost_replies = race.deliver_requests(rival, requests, &[listener]);
        } else {
            for reply in race.deliver_requests(rival, requests, &race.voters.clone()) {
                race.deliver(reply);
            }
        }

        if race.draws.chance(restart_chance) {
            race.restart_voters();
        }
    }
}

struct Race<'a> {
    cluster: &'a mut dyn ErasedCluster,
    draws: Draws,
    rivals: Vec<NodeId>,
    voters: Vec<NodeId>,
    /// These messages wait for their sender's turn, oldest first. A voter has no turn, so only its replies
    /// arrive.
    held: Vec<Address>,
}

impl Race<'_> {
    /// Picks another rival, unless the cluster has only one node.
    fn other_rival(&mut self, rival: NodeId) -> NodeId {
        let others: Vec<_> = self.rivals.iter().copied().filter(|id| *id != rival).collect();
        self.draws.pick(&others).copied().unwrap_or(rival)
    }

    /// Returns the messages of the rival's next phase. If it has none, or they are lost, a timer or a call
    /// makes it begin anew.
    fn next_requests(&mut self, rival: NodeId) -> Vec<Address> {
        let requests = self.take_messages_of(rival);
        if !requests.is_empty() && self.draws.chance(0.9) {
            return requests;
        }

        // Calls are rare, because a timer retries the contested decision, whereas a call starts another one.
        match self.draws.pick(&self.cluster.timers(rival)) {
            Some(timer) if self.draws.chance(0.9) => self.cluster.fire(rival, &|armed| armed == *timer),
            _ => {
                let client = self.cluster.idle_client(&mut self.draws);
                self.cluster.start_call(client, rival, &mut self.draws);
            }
        }
        self.collect_sent();
        self.take_messages_of(rival)
    }

    fn take_messages_of(&mut self, sender: NodeId) -> Vec<Address> {
        self.held.extract_if(.., |message| message.from == Place::Node(sender)).collect()
    }

    /// Delivers the requests that go to these receivers, and returns their replies. The other requests are
    /// lost.
    fn deliver_requests(
        &mut self,
        rival: NodeId,
        requests: Vec<Address>,
        receivers: &[NodeId],
    ) -> Vec<Address> {
        let first_new = self.held.len();
        for request in requests {
            if matches!(request.to, Place::Node(to) if receivers.contains(&to)) {
                self.deliver(request);
            }
        }
        self.held.extract_if(first_new.., |message| message.to == Place::Node(rival)).collect()
    }

    /// Restarts the voters one after the other, so that at most one is down. A spared node is one that must
    /// never crash.
    fn restart_voters(&mut self) {
        for voter in self.voters.clone() {
            if !self.cluster.is_spared(voter) {
                self.cluster.crash(voter, MAX_LOST_RECORDS);
                self.cluster.boot(voter);
                self.collect_sent();
            }
        }
    }

    fn deliver(&mut self, address: Address) {
        self.cluster.deliver(address);
        self.collect_sent();
    }

    /// Holds the new messages between nodes. Answers to clients, and a node's messages to itself, arrive at
    /// once.
    fn collect_sent(&mut self) {
        for _ in 0..MAX_LOCAL_HOPS {
            let sent = self.cluster.newly_sent();
            if sent.is_empty() {
                break;
            }
            for address in sent {
                if address.from == address.to || matches!(address.to, Place::Client(_)) {
                    self.cluster.deliver(address);
                } else {
                    self.held.push(address);
                }
            }
        }
    }
}
