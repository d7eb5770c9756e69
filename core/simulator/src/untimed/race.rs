//! Generates races: short asynchronous runs in which competing coordinators take turns to complete one round
//! trip with the same voters.
//!
//! Two majorities overlap, and a quorum protocol is safe only if the nodes in the overlap remember what they
//! told each side. A random order of actions rarely tests that in a protocol of several phases: one
//! coordinator soon finishes or hears of the other, ending the conflict.
//!
//! So a race divides the cluster. The *voters* are one node short of a majority, and all other nodes are
//! *rivals*. Each rival has a quorum with the voters, and hardly hears the other rivals. Its next phase waits
//! for its next turn. A [`Style`] lets the voters or the rivals restart in between, or gives each round trip the
//! quorum that overlaps least with the previous one.
//!
//! The probabilities only shape the search: the cluster skips every action that the fault model forbids.
use std::borrow::Cow;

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
    let style = Style::draw(&mut draws);
    let mut rivals = cluster.ids();
    draws.shuffle(&mut rivals);
    let voters = rivals.drain(..majority(rivals.len()) - 1).collect();
    let rival = rivals[0];
    let mut race =
        Race { cluster, draws, style, rival, rivals, voters, held: Vec::new(), copies: Vec::new() };
    race.collect_sent();

    for turn in 0..TURNS {
        if race.cluster.has_failed() {
            break;
        }
        // A rival that overhears a request learns of unfinished work. It may then take that work over, so that
        // both compete for one decision. Shifting voters have the same effect.
        let is_overheard = style.new_voters == 0.0 && (turn == 0 || race.draws.chance(0.1));
        race.take_turn(is_overheard);
    }
}

/// The probabilities of a race, each for one turn.
#[derive(Clone, Copy, Default)]
struct Style {
    /// Another rival takes the turn.
    switch: f64,
    /// The rival gets other voters.
    new_voters: f64,
    /// The voters restart afterwards.
    voters_restart: f64,
    /// The rival restarts afterwards.
    rival_restarts: f64,
    /// Copies of old replies arrive in place of new ones.
    stale_replies: f64,
}

impl Style {
    fn draw(draws: &mut Draws) -> Style {
        let calm = Style::default();
        match draws.below(6) {
            0 => Style { switch: 0.8, ..calm },
            1 => Style { switch: 0.8, voters_restart: 0.7, ..calm },
            2 => Style { switch: 0.1, new_voters: 0.2, rival_restarts: 0.3, stale_replies: 0.6, ..calm },
            _ => Style { switch: 0.5, new_voters: 0.7, ..calm },
        }
    }
}

struct Race<'a> {
    cluster: &'a mut dyn ErasedCluster,
    draws: Draws,
    style: Style,
    /// The rival whose turn it is.
    rival: NodeId,
    rivals: Vec<NodeId>,
    voters: Vec<NodeId>,
    /// These messages wait for their sender's turn, oldest first. A voter has no turn, so only its replies
    /// arrive.
    held: Vec<Address>,
    /// The copies of delivered replies, each with the kind of its request.
    copies: Vec<(Cow<'static, str>, Address)>,
}

impl Race<'_> {
    /// Lets a rival complete one round trip, unless only another rival overhears its requests.
    fn take_turn(&mut self, is_overheard: bool) {
        let former = self.rival;
        if self.draws.chance(self.style.switch) {
            self.rival = self.other_rival();
        }
        if self.draws.chance(self.style.new_voters) {
            self.shift_voters(former);
        }

        let rival = self.rival;
        let requests = self.next_requests(rival);
        if is_overheard {
            let listener = self.other_rival();
            let _lost_replies = self.deliver_requests(rival, requests, &[listener]);
        } else if !(self.draws.chance(self.style.stale_replies) && self.deliver_copies(&requests)) {
            self.make_round_trip(requests);
        }

        if self.draws.chance(self.style.voters_restart) {
            for voter in self.voters.clone() {
                self.restart(voter);
            }
        }
        if self.draws.chance(self.style.rival_restarts) {
            self.take_messages_of(rival);
            self.restart(rival);
        }
    }

    /// Picks another rival, unless the cluster has only one node.
    fn other_rival(&mut self) -> NodeId {
        let others: Vec<_> = self.rivals.iter().copied().filter(|id| *id != self.rival).collect();
        self.draws.pick(&others).copied().unwrap_or(self.rival)
    }

    /// Draws new voters, mostly among the nodes that had no part in the last round trip. A new rival may be one
    /// of the former voters.
    fn shift_voters(&mut self, former_rival: NodeId) {
        if self.rival != former_rival && self.draws.chance(0.5) {
            self.rival = self.draws.pick(&self.voters).copied().unwrap_or(self.rival);
        }

        let mut others = self.cluster.ids();
        others.retain(|id| *id != self.rival);
        self.draws.shuffle(&mut others);
        if self.draws.chance(0.8) {
            others.sort_by_key(|id| *id == former_rival || self.voters.contains(id));
        }
        self.voters = others.drain(..self.voters.len()).collect();
        self.rivals = others;
        self.rivals.push(self.rival);
    }

    fn make_round_trip(&mut self, requests: Vec<Address>) {
        let Some(kind) = requests.first().map(|request| request.kind.clone()) else { return };
        for reply in self.deliver_requests(self.rival, requests, &self.voters.clone()) {
            let again = self.style.stale_replies > 0.0;
            if again {
                self.copies.push((kind.clone(), reply.clone()));
            }
            self.deliver(Address { again, ..reply });
        }
    }

    /// Delivers the copies of the replies to earlier requests of this kind, and returns whether there were any.
    fn deliver_copies(&mut self, requests: &[Address]) -> bool {
        let Some(request) = requests.first() else { return false };
        let answers = |(kind, reply): &mut (_, Address)| *kind == request.kind && reply.to == request.from;
        let copies: Vec<_> = self.copies.extract_if(.., answers).collect();
        for (_, copy) in &copies {
            self.deliver(copy.clone());
        }
        !copies.is_empty()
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

    /// Restarts a node at once, so that at most one is down. A spared node is one that must never crash.
    fn restart(&mut self, node: NodeId) {
        if !self.cluster.is_spared(node) {
            self.cluster.crash(node, MAX_LOST_RECORDS);
            self.cluster.boot(node);
            self.collect_sent();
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
