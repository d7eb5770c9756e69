//! One server: its state, and dispatch.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    vec::Vec,
};

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, Data, Effects, Node, NodeId, Stable};
use synod_quorum_hashing::Ring;

use super::{
    Body, Config, Disk, DynamoEvent, DynamoMessage, Record, Request, Response, View, calls::Call,
    collect::Census, refill::Refill, tree::Trees,
};
use crate::{CallId, Key};

/// A server of a store of `V`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Dynamo<V: Data> {
    pub(super) id: NodeId,
    pub(super) config: Arc<Config>,
    pub(super) ring: Arc<Ring<NodeId>>,
    pub(super) disks_replaced: u64,
    pub(super) disk: Stable<Disk<V>>,
    /// The hash trees for anti-entropy. Like `hints` and `tombstones`, they are rebuilt from the disk at
    /// boot.
    pub(super) trees: Trees,
    pub(super) hints: BTreeSet<Key>,
    pub(super) tombstones: BTreeSet<Key>,
    pub(super) calls: BTreeMap<CallId, Call<V>>,
    /// The server with which this one has compared last.
    pub(super) compared: NodeId,
    pub(super) census: Option<Census>,
    /// With a replaced disk: the peers whose keys this server has not copied since its boot.
    pub(super) refills: BTreeMap<NodeId, Refill>,
}

/// The timeout of a call, and the timers of background work. [`Config`] has a range for each.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Timer {
    /// Some home has not answered this call.
    Patience(CallId),
    /// Armed while the server has hints.
    HandOff,
    /// Always armed.
    Compare,
    /// Armed while the server has tombstones to collect.
    Collect,
}

impl<V: Data> Node for Dynamo<V> {
    type Config = Config;
    type Message = DynamoMessage<V>;
    type Timer = Timer;
    type Request = Request<V>;
    type Response = Response<V>;
    type Event = DynamoEvent;
    type Record = Record<V>;
    type Durable = Disk<V>;
    type View = View;

    /// A server with a new disk serves at once. Comparisons bring its keys back.
    ///
    /// Spec: Dynamo!Restart, Dynamo!Wipe
    fn boot(id: NodeId, config: &Config, disk: Disk<V>, out: &mut Effects<Self>) -> Self {
        let ring = config.validate().and_then(|()| config.ring()).unwrap_or_else(|error| panic!("{error}"));
        assert!(config.members.contains(&id), "{id} must be a member of its own cluster");
        let keys: Vec<Key> = disk.entries.keys().copied().collect();
        let mut server = Dynamo {
            id,
            config: Arc::new(config.clone()),
            ring: Arc::new(ring),
            disks_replaced: out.disk(),
            disk: Stable::recovered(disk),
            trees: Trees::new(config.tree_levels),
            hints: BTreeSet::new(),
            tombstones: BTreeSet::new(),
            calls: BTreeMap::new(),
            compared: id,
            census: None,
            refills: BTreeMap::new(),
        };
        if server.disks_replaced > 0 {
            let peers = config.members.iter().filter(|member| **member != id);
            server.refills = peers.map(|peer| (*peer, Refill::default())).collect();
        }

        keys.into_iter().for_each(|key| server.index(key, out));
        out.set_timer(Timer::Compare, config.compare_every.clone());
        server
    }

    fn on_message(
        &mut self,
        from: NodeId,
        DynamoMessage { era, body }: &DynamoMessage<V>,
        out: &mut Effects<Self>,
    ) {
        if !self.is_well_formed(from, body) {
            return out.note(DynamoEvent::IgnoredNonsense { from });
        }

        // Enters the sender's era if it is later, and rejects versions and census messages from an earlier
        // one.
        if !self.admits(from, *era, body, out) {
            return;
        }

        match body {
            Body::Get { call, key, home } => self.on_get(from, *call, *key, *home, out),
            Body::Versions { call, key, home, versions } => {
                self.on_versions(from, *call, *key, *home, versions, out)
            }
            Body::Put { call, key, home, versions } => self.on_put(from, *call, *key, *home, versions, out),
            Body::Stored { call, key, home } => self.on_stored(from, *call, *key, *home, out),
            Body::Repair { key, versions } => self.on_repair(from, *key, versions, out),
            Body::Handoff { key, versions } => self.on_handoff(from, *key, versions, out),
            Body::Taken { key, seen } => self.on_taken(from, *key, seen, out),
            Body::Hashes(hashes) => self.on_hashes(from, hashes, out),
            Body::Differ { leaves, keys } => self.on_differ(from, leaves, keys, out),
            Body::Census(keys) => self.on_census(from, keys, out),
            Body::Dead(keys) => self.on_dead(from, keys, out),
            Body::Forget { key, seen } => self.on_forget(*key, seen, out),
            Body::Outdated => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Effects<Self>) {
        match timer {
            Timer::Patience(call) => self.on_silence(call, out),
            Timer::HandOff => self.hand_off(out),
            Timer::Compare => self.compare(out),
            Timer::Collect => self.collect(out),
        }
    }

    fn on_request(&mut self, from: Caller, request: &Request<V>, out: &mut Effects<Self>) {
        match request {
            Request::Get { key } => self.get(from, *key, out),
            Request::Put { key, value, context } => {
                self.put(from, *key, value.as_ref(), context.as_ref(), out)
            }
        }
    }

    fn view(&self) -> View {
        View {
            keys: self.disk.entries.len(),
            hints: self.hints.len(),
            calls: self.calls.len(),
            era: self.disk.era,
        }
    }
}

impl<V: Data> Dynamo<V> {
    /// Spec: Dynamo!Send
    pub(super) fn send(&self, to: NodeId, body: Body<V>, out: &mut Effects<Self>) {
        out.send(to, DynamoMessage { era: self.disk.era, body });
    }

    /// Returns whether a correct member could have sent this. A server may act for a key's home only if it is
    /// that home, or, with sloppy quorums, if it is none of the key's homes.
    fn is_well_formed(&self, from: NodeId, body: &Body<V>) -> bool {
        let may_fill = |server: NodeId, key: Key, home: NodeId| {
            let homes = self.homes(key);
            homes.contains(&home) && (server == home || self.config.sloppy && !homes.contains(&server))
        };
        self.config.members.contains(&from)
            && match *body {
                Body::Get { key, home, .. } | Body::Put { key, home, .. } => may_fill(self.id, key, home),
                Body::Versions { key, home, .. } | Body::Stored { key, home, .. } => {
                    may_fill(from, key, home)
                }
                Body::Repair { key, .. } | Body::Handoff { key, .. } => may_fill(self.id, key, self.id),
                _ => true,
            }
    }

    /// Returns the settings, which were validated at boot.
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// Returns the state that the server's records add up to.
    pub fn disk(&self) -> &Disk<V> {
        &self.disk
    }
}
