//! The master: who is in the chain (van Renesse & Schneider §3, "a service, called the master").
//!
//! What it decides is a state machine of its own, [`Configurations`]. Every [`Change`] names the epoch that it
//! is a change of, so one that comes late or twice changes nothing. Who applies them is a [`Master`]: here a single
//! node that does not fail; a group of nodes that replicates the same state machine does as well.
//!
//! The master may be wrong about which servers live, since nobody can tell that over a network. The chain is safe
//! whatever it decides, as long as it keeps three promises:
//!
//! 1. An epoch has one configuration, and epochs only grow.
//! 2. Who enters the chain has everything that was ever answered: it was in the last chain that answered, or a
//!    tail that had handed over to it said so ([`Change::Promote`]).
//! 3. It confirms an epoch only while that is the latest.
//!
//! A detector that guesses can shrink a chain to one server that nobody doubts, and what that one alone answered is
//! lost with it. So only a chain of `least` servers answers. Any `least − 1` servers may then be lost for ever, and
//! as many servers as that must be left to go on: of n servers, (n − 1) / 2 can be spared, as with a majority.
//!
//! **A new disk.** A server whose disk was lost must not count as a member of the chain, and an empty disk looks
//! the same at the very first boot. So where disks may be lost, each disk has a name, and the master counts them:
//!
//! ```text
//!   n2 ── Unnamed ─▶ master       its disk is empty
//!   n2 ◀── Named ─── master       the next name after that of the last disk of n2 that lived; n2 writes it down
//!   n2 ── Hello ───▶ master       a new name: what was on the disk before is lost, and n2 leaves the chain
//!   n2 ◀── Welcome ─ master       from this configuration on n2 may live, outside the chain; it joins as a new tail
//! ```
//!
//! 1. No two disks of a server live under one name: a name is given only while no disk has lived under it, and to an
//!    empty disk.
//! 2. What comes late or twice does no harm. A question for a name changes nothing. A hello of an earlier name than
//!    the last is that of a disk that is lost. A welcome is for one name, since one that was sent to the old disk
//!    would make the new one a member.
//! 3. The network may also repeat the message that named the old disk. That message carries what the server's clock read
//!    at boot, but two lives may read the same, and on a real node all do. So the server takes no name below the number
//!    of its disk, which the harness tells it ([`Effects::disk`]).
//! 4. Without [`Config::rejoins`] a first disk takes part without a name, and only later disks ask for one. So a master
//!    that knows no disk of a server, and hears a name above 1, must assume that a disk was lost.
//!
//! A master whose own disk was replaced cannot know the latest epoch. It decides, confirms and welcomes nothing.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec::Vec,
};

use serde::{Deserialize, Serialize};
use synod_protocol::{Effects, NodeId, StateMachine, Time};

use crate::{
    Body, Chain, Config, Configuration, Epoch, Round, event::ChainEvent, message::ChainMessage, node::Timer,
    record::Record,
};

/// What the master knows: the latest configuration, and where to go back to.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Configurations {
    /// The latest configuration. Before the first one, its epoch is 0.
    pub current: Configuration,
    /// The last chain that could answer. While the current one is too short to, nothing is answered, so each of
    /// these still has everything.
    pub base: Vec<NodeId>,
    /// The least number of servers in a chain that answers.
    pub least: usize,
    /// The name of the last disk that each server was heard to have, where servers may lose theirs. Names are counted;
    /// in version 0.1.0 they were readings of clocks, which is why they have the type.
    pub disks: BTreeMap<NodeId, Time>,
}

/// A change of the configuration of `epoch`; of no other.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Change {
    /// The first configuration.
    Begin { servers: Vec<NodeId>, least: usize },
    /// These servers are taken for dead.
    Exclude { epoch: Epoch, dead: BTreeSet<NodeId> },
    /// This server may join: the tail is to give it the state.
    Admit { epoch: Epoch, server: NodeId },
    /// The server that joins has everything, and becomes the tail.
    Promote { epoch: Epoch },
    /// This server has a new disk in place of the disk `of`, whose contents are lost. With `None` it is the server's
    /// first disk, and the configuration stays as it is.
    Name { server: NodeId, disk: Time, of: Option<Time> },
}

impl Configurations {
    pub fn new(servers: &[NodeId], least: usize) -> Configurations {
        let current = Configuration::first(servers, least);
        Configurations { base: current.chain.clone(), current, least, disks: BTreeMap::new() }
    }

    /// Applies a change. One of another epoch, or one that makes no sense, changes nothing.
    pub fn decide(&mut self, change: &Change) {
        let Some(next) = self.after(change) else { return };
        match change {
            Change::Begin { least, .. } => self.least = *least,
            Change::Name { server, disk, of } => {
                self.disks.insert(*server, *disk);
                self.base.retain(|member| of.is_none() || member != server);
            }
            Change::Exclude { .. } | Change::Admit { .. } | Change::Promote { .. } => {}
        }
        if next.serves {
            self.base.clone_from(&next.chain);
        }
        self.current = next;
    }

    /// What this change would make of the current configuration, if it changes anything at all.
    ///
    /// Spec: ChainReplication!Exclude, ChainReplication!Admit, ChainReplication!Promote, ChainReplication!Name
    pub fn after(&self, change: &Change) -> Option<Configuration> {
        let Configuration { epoch, chain, joining, .. } = &self.current;
        let of = match change {
            Change::Begin { servers, least } => {
                let is_first = epoch.0 == 0 && !servers.is_empty();
                return is_first.then(|| Configuration::first(servers, *least));
            }
            Change::Exclude { epoch, .. } | Change::Admit { epoch, .. } | Change::Promote { epoch } => *epoch,
            Change::Name { server, disk, of } => {
                let known = self.disks.get(server);
                if known != of.as_ref() || known == Some(disk) {
                    return None;
                }
                let has_no_part = !chain.contains(server) && *joining != Some(*server);
                if epoch.0 > 0 && (of.is_none() || has_no_part) {
                    return Some(self.current.clone());
                }
                *epoch
            }
        };
        if of != *epoch || epoch.0 == 0 {
            return None;
        }
        let (chain, joining) = match change {
            Change::Begin { .. } => return None,
            Change::Exclude { dead, .. } => self.without(|server| dead.contains(&server))?,
            Change::Name { server: lost, .. } => self.without(|server| server == *lost)?,
            Change::Admit { server, .. } => {
                if joining.is_some() || chain.contains(server) {
                    return None;
                }
                (chain.clone(), Some(*server))
            }
            Change::Promote { .. } => (chain.iter().copied().chain(Some((*joining)?)).collect(), None),
        };
        if chain == self.current.chain && joining == self.current.joining {
            return None;
        }
        Some(Configuration { epoch: epoch.next()?, serves: chain.len() >= self.least, chain, joining })
    }
}

impl Configurations {
    /// The name for the next disk of a server; `None` after the last.
    pub fn next_disk(&self, server: NodeId) -> Option<Time> {
        let last = self.disks.get(&server).map_or(0, |disk| disk.0);
        last.checked_add(1).map(Time)
    }

    /// The chain without the dead servers, and the server that joins it. `None` if no server that has everything would be left.
    fn without(&self, is_dead: impl Fn(NodeId) -> bool) -> Option<(Vec<NodeId>, Option<NodeId>)> {
        let Configuration { chain, joining, serves, .. } = &self.current;
        let left = |servers: &[NodeId]| -> Vec<NodeId> {
            servers.iter().copied().filter(|server| !is_dead(*server)).collect()
        };
        let mut survivors = left(chain);
        if survivors.is_empty() && !serves {
            // Only one of them is taken, for their histories may have parted: each may have been given the state of
            // another server since.
            survivors = left(&self.base);
            survivors.truncate(1);
        }
        let joining = joining.filter(|server| !is_dead(*server) && !survivors.contains(server));
        (!survivors.is_empty()).then_some((survivors, joining))
    }
}

/// Guesses which servers live: those that the master hears, and that hear the master. The guess may be wrong.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Detector {
    /// The servers heard since the last look. `None` before the first look, which changes nothing: many may not have
    /// been heard yet.
    alive: Option<BTreeSet<NodeId>>,
    /// The server that joins, and the number of looks at which others waited for it.
    joining: Option<(NodeId, u32)>,
    /// How often a server has given up its turn to join, since it was last in the chain.
    turns_lost: BTreeMap<NodeId, u32>,
}

/// A server that sent so many heartbeats, and heard nothing, is deaf. The chain could not go on with it: it would learn of
/// no configuration, and its reads would never be confirmed.
const DEAF: u32 = 5;

/// The name of a server's first disk.
const FIRST_DISK: Time = Time(1);

/// The number of looks that a server may take to join while others wait. It doubles each time that the server did not
/// get in. Then it is another server's turn, since this one may be cut off from the tail, which the master cannot see.
const LOOKS_TO_JOIN: u32 = 8;

impl Detector {
    pub fn heard(&mut self, server: NodeId, unanswered: u32) {
        if let Some(alive) = &mut self.alive
            && unanswered < DEAF
        {
            alive.insert(server);
        }
    }

    /// Once per detection interval: what should change? Failures come before admissions.
    pub fn look(&mut self, configurations: &Configurations) -> Option<Change> {
        let alive = self.alive.replace(BTreeSet::new())?;
        let Configuration { epoch, chain, joining, .. } = &configurations.current;
        let in_use = chain.iter().chain(joining).chain(&configurations.base);
        let dead: BTreeSet<NodeId> = in_use.copied().filter(|server| !alive.contains(server)).collect();
        let exclude = Change::Exclude { epoch: *epoch, dead };
        if configurations.after(&exclude).is_some() {
            return Some(exclude);
        }
        self.turns_lost.retain(|server, _| !chain.contains(server));
        let mut waiting: Vec<NodeId> =
            alive.into_iter().filter(|server| !chain.contains(server) && *joining != Some(*server)).collect();
        if let Some(joining) = *joining {
            let loses_its_turn = !waiting.is_empty() && self.takes_too_long(joining);
            return loses_its_turn
                .then(|| Change::Exclude { epoch: *epoch, dead: BTreeSet::from([joining]) });
        }
        self.joining = None;
        waiting.sort_by_key(|server| self.turns_lost.get(server).copied());
        let admit = Change::Admit { epoch: *epoch, server: *waiting.first()? };
        configurations.after(&admit).is_some().then_some(admit)
    }

    /// Counts a look at which others wait while `joining` joins. Returns whether it has had its turn.
    fn takes_too_long(&mut self, joining: NodeId) -> bool {
        let before = self.joining.filter(|(server, _)| *server == joining).map_or(0, |(_, looks)| looks);
        let turns_lost = self.turns_lost.entry(joining).or_default();
        if before + 1 < LOOKS_TO_JOIN << (*turns_lost).min(16) {
            self.joining = Some((joining, before + 1));
            return false;
        }
        *turns_lost += 1;
        self.joining = None;
        true
    }
}

/// The master, as the servers see it: it hears who lives, decides one configuration after the other, and says which is
/// the latest. All masters react to servers in the same way. They differ in how a change is decided, and in how they
/// know that no later one was.
pub trait Master<S: StateMachine> {
    /// Takes the messages that the master sends.
    type Out;

    /// The configurations that were decided, as far as this master knows. It may be behind; it never takes anything
    /// back.
    fn decided(&self) -> &Configurations;

    /// The detector of failures; `None` if this master decides nothing.
    fn detector(&mut self) -> Option<&mut Detector>;

    /// Asks for a decision on this change, which may come now, later, or never. A caller that still wants the change
    /// asks again.
    fn decide(&mut self, change: Change, out: &mut Self::Out);

    /// A server asks whether its epoch is the latest. It may be told [`Body::Confirmed`] only if it is so at some
    /// moment after this.
    fn confirm(&mut self, server: NodeId, epoch: Epoch, round: Round, out: &mut Self::Out);

    fn tell(&mut self, server: NodeId, message: ChainMessage<S>, out: &mut Self::Out);

    /// Whether it is certain that no disk has taken part without a name, because the cluster has always run with
    /// [`Config::rejoins`]. A server that was never welcomed has then lost nothing, however many disks it had.
    fn names_every_disk(&self) -> bool {
        false
    }

    /// A server lives, but may be deaf. One that missed a configuration gets it, and so does one that heard nothing
    /// for a while: if it can hear, its next heartbeat says so. Only a master that decides answers, since a server
    /// must be able to hear that one.
    fn on_heartbeat(&mut self, from: NodeId, epoch: Epoch, unanswered: u32, out: &mut Self::Out) {
        let Some(detector) = self.detector() else { return };
        detector.heard(from, unanswered);
        if unanswered > 1 || epoch < self.decided().current.epoch {
            self.tell_latest(from, out);
        }
    }

    /// A server has an empty disk without a name. A master that may be behind must first learn what was decided until now, or
    /// it might give the name of a disk that has lived.
    fn on_unnamed(&mut self, from: NodeId, clock: Time, out: &mut Self::Out) {
        self.name(from, clock, out);
    }

    fn name(&mut self, server: NodeId, clock: Time, out: &mut Self::Out) {
        let epoch = self.decided().current.epoch;
        if let Some(disk) = self.decided().next_disk(server) {
            self.tell(server, ChainMessage { epoch, body: Body::Named { clock, disk } }, out);
        }
    }

    /// A server has an empty disk of this name. If it is not the server's first disk, the chain may still rely on what
    /// was lost: the server is welcomed only after it was taken out of the chain. It counts as alive when it has heard
    /// the welcome, and sends heartbeats.
    ///
    /// Names grow. An earlier one is that of a lost disk, whose hello is late.
    fn on_hello(&mut self, from: NodeId, disk: Time, out: &mut Self::Out) {
        let of = self.decided().disks.get(&from).copied();
        if of.is_none() && disk > FIRST_DISK && !self.names_every_disk() {
            // The first disk may have taken part without a name. It gets one now, so that the next hello reports its loss.
            self.decide(Change::Name { server: from, disk: FIRST_DISK, of }, out);
        } else if of < Some(disk) {
            self.decide(Change::Name { server: from, disk, of }, out);
        }
        let Configurations { current, disks, .. } = self.decided();
        if disks.get(&from) == Some(&disk) {
            let (epoch, configuration) = (current.epoch, current.clone());
            self.tell(from, ChainMessage { epoch, body: Body::Welcome { disk, configuration } }, out);
        }
    }

    /// The tail of that epoch has handed over, and the server that joins has everything.
    fn on_joined(&mut self, epoch: Epoch, out: &mut Self::Out) {
        self.decide(Change::Promote { epoch }, out);
    }

    /// Once per detection interval.
    fn look_for_failures(&mut self, out: &mut Self::Out) {
        let decided = self.decided().clone();
        if let Some(change) = self.detector().and_then(|detector| detector.look(&decided)) {
            self.decide(change, out);
        }
    }

    fn tell_latest(&mut self, server: NodeId, out: &mut Self::Out) {
        let current = self.decided().current.clone();
        self.tell(server, ChainMessage { epoch: current.epoch, body: Body::Configured(current) }, out);
    }
}

/// The node that is the master, and does not fail.
impl<S: StateMachine> Master<S> for Chain<S> {
    type Out = Effects<Self>;

    fn decided(&self) -> &Configurations {
        &self.persistent.configurations
    }

    fn detector(&mut self) -> Option<&mut Detector> {
        self.detector.as_mut()
    }

    /// Spec: ChainReplication!Exclude, ChainReplication!Admit, ChainReplication!Promote, ChainReplication!Name
    fn decide(&mut self, change: Change, out: &mut Effects<Self>) {
        let Some(next) = self.persistent.configurations.after(&change) else { return };
        change.announce(&next, |event| out.note(event));
        self.persistent.write(Record::Decided(change), out);
        if next.epoch == self.epoch() {
            return;
        }
        for &server in self.config.servers.iter().filter(|&&server| server != self.id) {
            out.send(server, ChainMessage { epoch: next.epoch, body: Body::Configured(next.clone()) });
        }
        self.on_configured(&next, out);
    }

    /// Promise 3: what was the latest epoch when this came was so after the question was asked.
    ///
    /// Spec: ChainReplication!Confirm, Craq!Confirm
    fn confirm(&mut self, server: NodeId, epoch: Epoch, round: Round, out: &mut Effects<Self>) {
        if epoch != self.persistent.configurations.current.epoch {
            return self.tell_latest(server, out);
        }
        out.note(ChainEvent::Confirmed { epoch, server });
        out.send(server, ChainMessage { epoch, body: Body::Confirmed { round } });
    }

    fn tell(&mut self, server: NodeId, message: ChainMessage<S>, out: &mut Effects<Self>) {
        out.send(server, message);
    }

    /// The disk does not say with which settings an earlier life ran.
    fn names_every_disk(&self) -> bool {
        self.config.rejoins && self.persistent.life == 1
    }
}

impl<S: StateMachine> Chain<S> {
    /// The first change that a new master decides: the first configuration, as all nodes have it in their [`Config`].
    /// A master with a replaced disk does not begin again: it would confirm epochs that are over, and decide them anew.
    pub(crate) fn begin(&self) -> Option<Change> {
        let Config { servers, least, .. } = &self.config;
        let begin = Change::Begin { servers: servers.clone(), least: *least };
        let is_new_master = self.is_master() && self.disks_replaced == 0;
        let is_first = is_new_master && self.persistent.configurations.after(&begin).is_some();
        is_first.then_some(begin)
    }

    pub(crate) fn on_detect(&mut self, out: &mut Effects<Self>) {
        out.set_timer(Timer::Detect, self.config.detection());
        self.look_for_failures(out);
    }
}
