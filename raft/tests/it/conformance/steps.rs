//! The steps that scripts are made of: partitions, looking for the leader, and entries that all must apply.
//!
//! Side 0 of a partitioned network is the main one, and an isolated server has a side of its own.
use synod_protocol::{ClientId, Seen};

use super::world::World;
use crate::cluster::put;

/// The client under whose name a script hands commands straight to a server.
const SCRIPT: ClientId = ClientId(1_000_000);

impl World {
    pub(super) fn all(&self) -> Vec<u32> {
        self.servers.ids().collect()
    }

    /// The servers that are up and on side 0.
    pub(super) fn connected(&self) -> Vec<u32> {
        self.servers.ids().filter(|id| self.servers.is_up(*id) && self.sides[id] == 0).collect()
    }

    /// All servers, in random order.
    pub(super) fn shuffled(&mut self) -> Vec<u32> {
        let mut all = self.all();
        all.sort_by_cached_key(|_| self.rng.below(u64::MAX));
        all
    }

    /// Moves these servers to one side of a partition. All begin on side 0.
    pub(super) fn move_to(&mut self, side: u32, ids: &[u32]) {
        self.sides.extend(ids.iter().map(|id| (*id, side)));
    }

    /// Isolates each of these servers.
    pub(super) fn cut(&mut self, ids: &[u32]) {
        for id in ids {
            self.move_to(100 + id, &[*id]);
        }
    }

    pub(super) fn connect(&mut self, ids: &[u32]) {
        self.move_to(0, ids);
    }

    /// Connects these servers, and restarts those of them that are down.
    pub(super) fn revive(&mut self, ids: &[u32]) {
        self.connect(ids);
        self.restart(&Vec::from_iter(ids.iter().copied().filter(|id| !self.servers.is_up(*id))));
    }

    /// Reconnects all servers, and restarts those that are down.
    pub(super) fn heal(&mut self) {
        self.revive(&self.all());
    }

    /// The connected servers that believe that they lead.
    pub(super) fn leaders(&self) -> Vec<u32> {
        self.connected().into_iter().filter(|id| self.servers.node(*id).is_leader()).collect()
    }

    /// Waits until all connected servers follow one of them.
    #[track_caller]
    pub(super) fn leader(&mut self) -> u32 {
        let is_settled = |world: &World| {
            let [leader] = world.leaders()[..] else { return false };
            world
                .connected()
                .iter()
                .all(|id| world.servers.node(*id).leader().is_some_and(|known| known.0 == leader))
        };
        assert!(self.run_until(5000, &is_settled), "there is no leader");
        self.leaders()[0]
    }

    /// The leader, then the other connected servers, then the rest.
    #[track_caller]
    pub(super) fn roles<const N: usize>(&mut self) -> [u32; N] {
        let leader = self.leader();
        let connected = self.connected();
        let mut all = self.all();
        all.sort_by_key(|id| (*id != leader, !connected.contains(id)));
        std::array::from_fn(|position| all[position])
    }

    /// Sends the server this many puts to this key, and waits for nothing.
    pub(super) fn propose(&mut self, id: u32, key: u64, puts: u64) {
        for _ in 0..puts {
            self.proposals += 1;
            self.servers.call(id, SCRIPT.0, self.proposals, put(key, self.proposals as i64).into());
            self.take_effects();
        }
    }

    /// Returns whether all connected servers apply the latest proposal in time.
    pub(super) fn is_applied_within(&mut self, ms: u64) -> bool {
        let connected = self.connected();
        let has_applied = |world: &World, id: u32| {
            world.servers.node(id).replicated().seen(SCRIPT, world.proposals) != Seen::Never
        };
        self.run_until(ms, &|world| connected.iter().all(|id| has_applied(world, *id)))
    }

    /// All connected servers apply one more put within 10 s. A try may take 2 s.
    #[track_caller]
    pub(super) fn agree(&mut self) {
        let end = self.now + 10_000;
        while self.now < end && self.run_until(end - self.now, &|world| !world.leaders().is_empty()) {
            let latest = self.leaders().into_iter().max_by_key(|id| self.servers.node(*id).current_term());
            self.propose(latest.expect("there is a leader"), 0, 1);
            if self.is_applied_within(2000.min(end - self.now)) {
                return;
            }
        }
        panic!("no agreement within 10 s");
    }

    /// Asserts that no server has applied a put to this key.
    #[track_caller]
    pub(super) fn check_nobody_holds(&self, key: u64) {
        assert_eq!(
            self.servers.ids().find(|id| self.servers.node(*id).state_machine().get(key).is_some()),
            None
        );
    }

    /// No disk holds more bytes of entries than this.
    #[track_caller]
    pub(super) fn check_logs_within(&self, limit: usize) {
        for id in self.all() {
            let bytes: usize = self.servers.disk(id).log.iter().map(|(_, entry)| entry.weight()).sum();
            assert!(bytes <= limit, "the log of n{id} has {bytes} bytes");
        }
    }

    /// Each disk holds a snapshot of at most this many bytes.
    #[track_caller]
    pub(super) fn check_snapshots_within(&self, limit: usize) {
        for id in self.all() {
            let bytes = self.servers.disk(id).log.snapshot().expect("a snapshot was due").state.len();
            assert!(bytes <= limit, "the snapshot of n{id} has {bytes} bytes");
        }
    }
}
