//! The master decides the members of the chain (van Renesse & Schneider §3, "a service, called the master").
//!
//! Its decisions form a state machine, [`Configurations`]. Every [`Change`] names the epoch that it applies
//! to, so a late or duplicate one has no effect. A [`Master`] applies them. Here that is a single node that
//! does not fail, but a group of nodes that replicates the same state machine works too.
//!
//! The master may be wrong about which servers are alive, since failure detection over a network is
//! unreliable. The chain is safe whatever it decides, as long as it keeps three promises:
//!
//! 1. An epoch has one configuration, and epochs only grow.
//! 2. A server that enters the chain has everything that was ever answered: it was in the last chain that
//!    answered, or a tail has handed over to it and reported that it has caught up ([`Change::Promote`]).
//! 3. It confirms an epoch only while that is the latest.
//!
//! An unreliable detector can shrink a chain to one server, and the updates that it alone answered are lost
//! with it. So only a chain of at least `least` servers answers. Any `least − 1` servers may then be lost
//! permanently, and `least` must remain to make progress. So n servers tolerate (n − 1) / 2 failures, as with
//! a majority.
//!
//! **A new disk.** A server whose disk was lost must not count as a member of the chain, and an empty disk
//! looks the same at the very first boot. So where disks may be lost, the master numbers each server's disks
//! from 1. That number is the disk's *name*:
//!
//! ```text
//!   n2 ── Unnamed ─▶ master   its disk is empty
//!   n2 ◀── Named ─── master   the name after that of the last disk of n2 that lived; n2 writes it down
//!   n2 ── Hello ───▶ master   a new name: what was on the disk before is lost, and n2 leaves the chain
//!   n2 ◀── Welcome ─ master   from this configuration on n2 lives outside the chain, and joins as a new tail
//! ```
//!
//! 1. No two disks of a server are used under one name: a name is given only to an empty disk, and only while
//!    no disk has used it.
//! 2. Late and duplicate messages do no harm. A request for a name changes nothing. A hello with an earlier
//!    name than the last comes from a lost disk. A welcome carries the disk's name, because a late welcome
//!    for the old disk would otherwise make the new one a member.
//! 3. The network may also duplicate the `Named` that was sent to the old disk. That message echoes the
//!    server's clock reading at boot, but two boots may have the same reading, and on a real node all do. So
//!    the server raises the name to at least the number of its disk, which the harness supplies
//!    ([`Effects::disk`]).
//! 4. Without [`Config::rejoins`] a first disk takes part without a name, and only later disks ask for one.
//!    So a master that knows no disk of a server, and hears a name above 1, must assume that a disk was lost.
//! 5. A lost disk may boot again, and get the messages for its replacement. So a server that has replaced a
//!    disk gets every configuration as a welcome, which names the new disk. The old disk thus never learns an
//!    epoch in which the new one takes part, and its stale epoch fences it off.
//!
//! A master whose own disk was replaced cannot know the latest epoch. It decides, confirms and welcomes
//! nothing.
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

/// The master's state: the latest configuration, and the chain to fall back to.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Configurations {
    /// The latest configuration. Before the first one, its epoch is 0.
    pub current: Configuration,
    /// The last chain that could answer. While the current one is too short, nothing is answered, so each of
    /// these servers still has everything.
    pub base: Vec<NodeId>,
    /// The least number of servers in a chain that answers.
    pub least: usize,
    /// The name of each server's latest known disk, where servers may lose their disks. A name is a counter.
    /// The counter has the type `Time`, because an earlier release named disks by clock readings.
    pub disks: BTreeMap<NodeId, Time>,
}

/// A change that applies only to the configuration of `epoch`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Change {
    /// The first configuration.
    Begin {
        /// The first chain, the head first.
        servers: Vec<NodeId>,
        /// The length below which a chain does not answer.
        least: usize,
    },
    /// These servers are considered dead.
    Exclude {
        /// The epoch to replace. The change is ignored in any other.
        epoch: Epoch,
        /// The servers to take out.
        dead: BTreeSet<NodeId>,
    },
    /// This server may join: the tail must send it the state.
    Admit {
        /// The epoch to replace. The change is ignored in any other.
        epoch: Epoch,
        /// The server that is to become the tail.
        server: NodeId,
    },
    /// The joining server has everything, and becomes the tail.
    Promote {
        /// The epoch to replace. The change is ignored in any other.
        epoch: Epoch,
    },
    /// This server has a new disk in place of the disk `of`, whose contents are lost. With `None` it is the
    /// server's first disk, and the configuration stays as it is.
    Name {
        /// The server that has the disk.
        server: NodeId,
        /// The name of the new disk.
        disk: Time,
        /// The name of the disk that it replaces.
        of: Option<Time>,
    },
    /// The same chain goes on in this later epoch. A restored cluster thus passes the epochs of its source.
    SkipTo(Epoch),
}

impl Configurations {
    /// Starts with a chain of these servers, the head first. A chain of fewer than `least` does not answer.
    pub fn new(servers: &[NodeId], least: usize) -> Configurations {
        let current = Configuration::first(servers, least);
        Configurations { base: current.chain.clone(), current, least, disks: BTreeMap::new() }
    }

    /// Applies a change. One of another epoch, or an invalid one, changes nothing.
    pub fn decide(&mut self, change: &Change) {
        let Some(next) = self.after(change) else { return };
        match change {
            Change::Begin { least, .. } => self.least = *least,
            Change::Name { server, disk, of } => {
                self.disks.insert(*server, *disk);
                // A server that has replaced a disk has lost its data, so the master can no longer fall back
                // to it.
                self.base.retain(|member| of.is_none() || member != server);
            }
            Change::Exclude { .. } | Change::Admit { .. } | Change::Promote { .. } | Change::SkipTo(_) => {}
        }

        // Only a chain that serves can commit updates, so only such a chain replaces the fallback.
        if next.serves {
            self.base.clone_from(&next.chain);
        }
        self.current = next;
    }

    /// Returns the configuration after this change, or `None` if the change has no effect.
    ///
    /// Spec: ChainReplication!Exclude, ChainReplication!Admit
    /// Spec: ChainReplication!Promote, ChainReplication!Name
    pub fn after(&self, change: &Change) -> Option<Configuration> {
        let Configuration { epoch, chain, joining, .. } = &self.current;

        let target_epoch = match change {
            Change::Begin { servers, least } => {
                let is_first = epoch.0 == 0 && !servers.is_empty();
                return is_first.then(|| Configuration::first(servers, *least));
            }
            Change::SkipTo(later) => {
                let is_later = epoch.0 > 0 && later > epoch;
                return is_later.then(|| Configuration { epoch: *later, ..self.current.clone() });
            }
            Change::Exclude { epoch, .. } | Change::Admit { epoch, .. } | Change::Promote { epoch } => *epoch,
            Change::Name { server, disk, of } => {
                // The change must replace exactly the disk on record. Otherwise it is late or a duplicate.
                let recorded = self.disks.get(server);
                if recorded != of.as_ref() || recorded == Some(disk) {
                    return None;
                }
                // The chain loses no data if this is a first disk, or if the server is neither a member nor
                // joining. So the epoch stays the same.
                let has_no_part = !chain.contains(server) && *joining != Some(*server);
                if epoch.0 > 0 && (of.is_none() || has_no_part) {
                    return Some(self.current.clone());
                }
                *epoch
            }
        };
        // A change for another epoch is stale, and only `Begin` applies before the first epoch.
        if target_epoch != *epoch || epoch.0 == 0 {
            return None;
        }

        let (chain, joining) = match change {
            Change::Begin { .. } | Change::SkipTo(_) => return None,
            Change::Exclude { dead, .. } => self.without(|server| dead.contains(&server))?,
            Change::Name { server: lost, .. } => self.without(|server| server == *lost)?,
            Change::Admit { server, .. } => {
                if joining.is_some() || chain.contains(server) {
                    return None;
                }
                (chain.clone(), Some(*server))
            }
            Change::Promote { .. } => {
                let new_tail = (*joining)?;
                (chain.iter().copied().chain([new_tail]).collect(), None)
            }
        };

        // A change that leaves every server in its place begins no epoch.
        if chain == self.current.chain && joining == self.current.joining {
            return None;
        }
        Some(Configuration { epoch: epoch.next()?, serves: chain.len() >= self.least, chain, joining })
    }
}

impl Configurations {
    /// Returns the name for the next disk of a server; `None` after the last.
    pub(crate) fn next_disk(&self, server: NodeId) -> Option<Time> {
        let last = self.disks.get(&server).map_or(0, |disk| disk.0);
        last.checked_add(1).map(Time)
    }

    /// Returns the message that tells a server the latest configuration, as a `Welcome` if the server has
    /// replaced a disk, so that none of its earlier disks accepts it.
    fn announcement<S: StateMachine>(&self, server: NodeId) -> ChainMessage<S> {
        let configuration = self.current.clone();
        let body = match self.disks.get(&server) {
            Some(&disk) if disk > FIRST_DISK => Body::Welcome { disk, configuration },
            _ => Body::Configured(configuration),
        };
        ChainMessage { epoch: self.current.epoch, body }
    }

    /// Returns the chain without the dead servers, and the server that joins it. `None` if no server that has
    /// everything would be left.
    fn without(&self, is_dead: impl Fn(NodeId) -> bool) -> Option<(Vec<NodeId>, Option<NodeId>)> {
        let Configuration { chain, joining, serves, .. } = &self.current;
        let alive_of = |servers: &[NodeId]| -> Vec<NodeId> {
            servers.iter().copied().filter(|server| !is_dead(*server)).collect()
        };

        let mut survivors = alive_of(chain);
        if survivors.is_empty() && !serves {
            // The chain has answered nothing, so the master falls back to the last chain that did. It picks
            // only one of those servers, because their histories may have diverged: each may have been given
            // the state of another server since.
            survivors = alive_of(&self.base);
            survivors.truncate(1);
        }

        let joining = joining.filter(|server| !is_dead(*server) && !survivors.contains(server));
        (!survivors.is_empty()).then_some((survivors, joining))
    }
}

/// A failure detector. A server counts as alive if it and the master hear each other. The detector may be
/// wrong.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Detector {
    /// The servers heard since the last check. `None` until the first check, which suspects no server,
    /// because heartbeats have not been collected for a full interval yet.
    alive: Option<BTreeSet<NodeId>>,
    /// The joining server, and the number of checks since its last progress at which others waited for it.
    joining: Option<(NodeId, u32)>,
    /// How often a server has given up its turn to join, since it was last in the chain.
    turns_lost: BTreeMap<NodeId, u32>,
}

/// After this many heartbeats without a message from the master, a server counts as failed, although the
/// master hears it. Such a server would block the chain: it would learn no new configuration, and its reads
/// would never be confirmed.
#[doc(hidden)]
pub const DEAF: u32 = 5;

/// The name of a server's first disk.
const FIRST_DISK: Time = Time(1);

/// A join times out after this many checks of the detector without progress, if other servers wait to join.
/// Another server then gets its turn, since this one may be partitioned from the tail. The limit doubles each
/// time, because on a slow link even one piece may take longer.
pub(crate) const CHECKS_TO_JOIN: u32 = 8;

impl Detector {
    /// Counts a heartbeat as a sign of life, unless `unanswered` shows that the server no longer hears the
    /// master.
    pub fn heard(&mut self, server: NodeId, unanswered: u32) {
        if let Some(alive) = &mut self.alive
            && unanswered < DEAF
        {
            alive.insert(server);
        }
    }

    /// Returns the next change, if any. Call it once per detection interval. Failures come before admissions.
    pub fn look(&mut self, configurations: &Configurations) -> Option<Change> {
        let alive = self.alive.replace(BTreeSet::new())?;

        let Configuration { epoch, chain, joining, .. } = &configurations.current;
        // Servers that were silent since the last check are excluded, if that changes the configuration.
        let in_use = chain.iter().chain(joining).chain(&configurations.base);
        let dead: BTreeSet<NodeId> = in_use.copied().filter(|server| !alive.contains(server)).collect();
        let exclude = Change::Exclude { epoch: *epoch, dead };
        if configurations.after(&exclude).is_some() {
            return Some(exclude);
        }

        self.turns_lost.retain(|server, _| !chain.contains(server));
        let mut waiting: Vec<NodeId> =
            alive.into_iter().filter(|server| !chain.contains(server) && *joining != Some(*server)).collect();

        // Only one server joins at a time. It loses its turn if it keeps others waiting for too long.
        if let Some(joining) = *joining {
            if !waiting.is_empty() && self.takes_too_long(joining) {
                return Some(Change::Exclude { epoch: *epoch, dead: BTreeSet::from([joining]) });
            }
            return None;
        }

        self.joining = None;
        // Admit the server whose joins have timed out least often.
        waiting.sort_by_key(|server| self.turns_lost.get(server).copied());
        let admit = Change::Admit { epoch: *epoch, server: *waiting.first()? };
        configurations.after(&admit).is_some().then_some(admit)
    }

    /// Counts a check at which others wait while `joining` joins. Returns whether its join has timed out.
    fn takes_too_long(&mut self, joining: NodeId) -> bool {
        let checks = match self.joining {
            Some((server, checks)) if server == joining => checks + 1,
            _ => 1,
        };

        // The limit doubles with each lost turn. The cap on the shift prevents an overflow.
        let turns_lost = self.turns_lost.entry(joining).or_default();
        let max_checks = CHECKS_TO_JOIN << (*turns_lost).min(16);
        if checks < max_checks {
            self.joining = Some((joining, checks));
            return false;
        }

        *turns_lost += 1;
        self.joining = None;
        true
    }
}

/// The master, as the servers see it: it receives heartbeats, decides one configuration after the other, and
/// says which is the latest. All masters react to servers in the same way. They differ in how a change is
/// decided, and in how they know that no later one was.
pub trait Master<S: StateMachine> {
    /// The sink for the master's messages.
    type Out;

    /// Returns the configurations that were decided, as far as this master knows. It may be behind; it never
    /// revokes a decision.
    fn decided(&self) -> &Configurations;

    /// Returns the detector of failures; `None` if this master decides nothing.
    fn detector(&mut self) -> Option<&mut Detector>;

    /// Asks for a decision on this change, which may come now, later, or never. A caller that still wants the
    /// change asks again.
    fn decide(&mut self, change: Change, out: &mut Self::Out);

    /// Handles a server's query whether its epoch is the latest. The reply may be [`Body::Confirmed`] only if
    /// that is true at some moment after this call.
    fn confirm(&mut self, server: NodeId, epoch: Epoch, round: Round, out: &mut Self::Out);

    /// Sends a message to a server in the master's name.
    fn tell(&mut self, server: NodeId, message: ChainMessage<S>, out: &mut Self::Out);

    /// Returns whether it is certain that no disk has taken part without a name, because the cluster has
    /// always run with [`Config::rejoins`]. A server that was never welcomed has then lost nothing, however
    /// many disks it had.
    fn names_every_disk(&self) -> bool {
        false
    }

    /// Handles a heartbeat. The master replies with the latest configuration if the server is in an old
    /// epoch, or has not heard the master for a while. A server that receives the reply resets `unanswered`,
    /// which shows that the link works in both directions. Only the master that decides replies, since that
    /// is the one that a server must be able to hear.
    fn on_heartbeat(&mut self, from: NodeId, epoch: Epoch, unanswered: u32, out: &mut Self::Out) {
        let Some(detector) = self.detector() else { return };
        detector.heard(from, unanswered);
        if unanswered > 1 || epoch < self.decided().current.epoch {
            self.tell_latest(from, out);
        }
    }

    /// Handles a server's request for a name for its empty disk. A master that may be behind must first learn
    /// all decisions so far, or it might give the name of a disk that was in use.
    fn on_unnamed(&mut self, from: NodeId, clock: Time, out: &mut Self::Out) {
        self.name(from, clock, out);
    }

    /// Answers [`Body::Unnamed`] with a name that no disk of this server has had.
    fn name(&mut self, server: NodeId, clock: Time, out: &mut Self::Out) {
        let epoch = self.decided().current.epoch;
        if let Some(disk) = self.decided().next_disk(server) {
            self.tell(server, ChainMessage { epoch, body: Body::Named { clock, disk } }, out);
        }
    }

    /// Handles a hello, by which a server announces an empty disk of this name. If it is not the server's
    /// first disk, the chain may still rely on the lost data, so the server is welcomed only after it was
    /// taken out of the chain. It counts as alive when it has heard the welcome, and sends heartbeats.
    ///
    /// Names only grow, so a hello with an earlier name is a late message from a lost disk, and is ignored.
    fn on_hello(&mut self, from: NodeId, disk: Time, out: &mut Self::Out) {
        let of = self.decided().disks.get(&from).copied();
        if of.is_none() && disk > FIRST_DISK && !self.names_every_disk() {
            // The first disk may have taken part without a name. It gets one now, so that the next hello
            // reports its loss.
            self.decide(Change::Name { server: from, disk: FIRST_DISK, of }, out);
        } else if of < Some(disk) {
            self.decide(Change::Name { server: from, disk, of }, out);
        }

        // The welcome waits until the name is decided. With replicated masters, a later hello may get it.
        let Configurations { current, disks, .. } = self.decided();
        if disks.get(&from) == Some(&disk) {
            let epoch = current.epoch;
            let configuration = current.clone();
            self.tell(from, ChainMessage { epoch, body: Body::Welcome { disk, configuration } }, out);
        }
    }

    /// Promotes the joining server. The tail of `epoch` reports that it has handed over, and that the joining
    /// server has every committed update.
    fn on_joined(&mut self, epoch: Epoch, out: &mut Self::Out) {
        self.decide(Change::Promote { epoch }, out);
    }

    /// Extends the turn of the joining server. The tail of `epoch` reports that more of its state or its
    /// updates have arrived.
    fn on_join_progress(&mut self, epoch: Epoch) {
        if epoch == self.decided().current.epoch
            && let Some(detector) = self.detector()
        {
            detector.joining = None;
        }
    }

    /// Runs the failure detector. Call it once per detection interval.
    fn look_for_failures(&mut self, out: &mut Self::Out) {
        let decided = self.decided().clone();
        if let Some(change) = self.detector().and_then(|detector| detector.look(&decided)) {
            self.decide(change, out);
        }
    }

    /// Sends the latest decided configuration to a server.
    fn tell_latest(&mut self, server: NodeId, out: &mut Self::Out) {
        let message = self.decided().announcement(server);
        self.tell(server, message, out);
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

    /// Spec: ChainReplication!Exclude, ChainReplication!Admit
    /// Spec: ChainReplication!Promote, ChainReplication!Name
    fn decide(&mut self, change: Change, out: &mut Effects<Self>) {
        let Some(next) = self.persistent.configurations.after(&change) else { return };
        change.announce(&next, |event| out.note(event));
        self.persistent.write(Record::Decided(change), out);

        // Naming a disk may leave the epoch as it is, and then there is nothing to announce.
        if next.epoch == self.epoch() {
            return;
        }
        for &server in self.config.servers.iter().filter(|&&server| server != self.id) {
            out.send(server, self.persistent.configurations.announcement(server));
        }
        self.on_configured(&next, out);
    }

    /// Confirms the epoch if it is the latest now. This keeps promise 3 of the module's list: a single master
    /// knows every decision, so it need not ask any other node. The epoch was thus still the latest after the
    /// request was sent, which is all that the server's reads need.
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

    /// The disk does not record whether earlier boots had `rejoins` set, and a server's settings may differ
    /// from the master's. So this returns `true` only in the master's first boot, and only for a chain of one
    /// server, which has no peer to copy its state from.
    fn names_every_disk(&self) -> bool {
        self.config.rejoins && self.persistent.life == 1 && self.config.servers.len() == 1
    }
}

impl<S: StateMachine> Chain<S> {
    /// Returns the first change that a new master decides: the first configuration, as all nodes have it in
    /// their [`Config`]. A master with a replaced disk does not begin again: it would confirm epochs that are
    /// over, and decide them again.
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
