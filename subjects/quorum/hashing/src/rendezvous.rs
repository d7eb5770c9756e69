//! Rendezvous hashing, or highest random weight (Thaler & Ravishankar, *Using Name-Based Mappings to Increase
//! Hit Rates*, 1998).
use alloc::vec::Vec;
use core::{cmp::Reverse, hash::Hash};

use synod_protocol::mix64;

use crate::{Servers, hash};

/// Each server draws a number for the key, and the highest wins. Of equal numbers, that of the lesser name
/// wins.
///
/// A server draws once for each unit of its weight. That gives exact proportions without a logarithm, whose
/// last bits differ between machines. So a lookup takes time in proportion to the total weight.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Rendezvous<S> {
    /// Each server with a seed for each of its draws.
    servers: Vec<(S, Vec<u64>)>,
}

impl<S: Ord + Hash + Clone> Rendezvous<S> {
    /// Makes a placement, whose memory grows with the servers' total weight.
    pub fn new(servers: &Servers<S>) -> Self {
        let seeded = |(server, weight): &(S, u32)| {
            (server.clone(), (0..*weight).map(|nth| hash(&(server, nth))).collect())
        };
        Rendezvous { servers: servers.as_slice().iter().map(seeded).collect() }
    }

    /// Returns the server that has this key.
    pub fn server(&self, key: u64) -> &S {
        self.ranks(key).min().expect("there is at least one server").1
    }

    /// Returns all servers, the best first. Each has the key if those before it leave.
    pub fn preference(&self, key: u64) -> impl Iterator<Item = &S> {
        let mut ranks: Vec<_> = self.ranks(key).collect();
        ranks.sort_unstable();
        ranks.into_iter().map(|(_, server)| server)
    }

    fn ranks(&self, key: u64) -> impl Iterator<Item = (Reverse<u64>, &S)> {
        let key = hash(&key);
        let highest = move |seeds: &[u64]| seeds.iter().fold(0, |max, seed| mix64(key ^ seed).max(max));
        self.servers.iter().map(move |(server, seeds)| (Reverse(highest(seeds)), server))
    }
}
