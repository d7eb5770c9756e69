//! The ring with virtual nodes (Karger et al., *Consistent Hashing and Random Trees*, 1997).
use alloc::{collections::BTreeSet, vec, vec::Vec};
use core::hash::Hash;

use crate::{HashingError, MAX_PLACES, Servers, hash};

/// Servers are placed at points of a circle of 2⁶⁴ numbers. A key belongs to the first server at or after its
/// hash.
///
/// If two servers hash to one point, both keep it, and the lesser name comes first. So the order in which
/// servers join decides nothing, and a server that leaves takes no point of another with it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Ring<S> {
    pub(crate) servers: Servers<S>,
    /// Each point with the index of its server, sorted by both.
    points: Vec<(u64, usize)>,
}

impl<S: Ord + Hash + Clone> Ring<S> {
    /// Gives each server `points` virtual nodes for each unit of its weight.
    ///
    /// # Errors
    /// Fails if `points` is 0, or there would be more than [`MAX_PLACES`] in all.
    pub fn new(servers: &Servers<S>, points: u32) -> Result<Self, HashingError> {
        Self::placed_by(servers, points, |server, nth| hash(&(server, nth)))
    }

    /// Builds the ring with the points that `position` gives for the first, second, … virtual node of a
    /// server, counted from 0.
    ///
    /// # Errors
    /// It fails where [`Ring::new`] does.
    pub fn placed_by(
        servers: &Servers<S>,
        points: u32,
        position: impl Fn(&S, u64) -> u64,
    ) -> Result<Self, HashingError> {
        let places = servers.total_weight() * u64::from(points);
        if places == 0 {
            return Err(HashingError::NoPoints);
        }
        if places > MAX_PLACES {
            return Err(HashingError::TooLarge { places });
        }
        let mut all = Vec::with_capacity(places as usize);
        for (index, (server, weight)) in servers.as_slice().iter().enumerate() {
            all.extend((0..u64::from(weight * points)).map(|nth| (position(server, nth), index)));
        }
        all.sort_unstable();
        Ok(Ring { servers: servers.clone(), points: all })
    }
}

impl<S> Ring<S> {
    /// Returns the server that has this key.
    pub fn server(&self, key: u64) -> &S {
        &self.servers.as_slice()[self.points[self.first_point(key)].1].0
    }

    /// Returns all servers, each once, in the order in which a walk from the key meets them. The first N hold
    /// the key's replicas.
    pub fn preference(&self, key: u64) -> impl Iterator<Item = &S> {
        let servers = self.servers.as_slice();
        let mut met = BTreeSet::new();
        let distinct = self.walk(key).filter(move |index| met.insert(*index));
        distinct.take(servers.len()).map(|index| &servers[index].0)
    }

    /// Returns the part of the circle that each server has, in the order of their names. The parts add up
    /// to 1.
    pub fn shares(&self) -> Vec<f64> {
        const CIRCLE: i128 = 1 << 64;
        let mut arcs = vec![0; self.servers.as_slice().len()];
        let mut before = self.points.last().map_or(0, |(point, _)| i128::from(*point) - CIRCLE);
        for &(point, index) in &self.points {
            arcs[index] += i128::from(point) - before;
            before = point.into();
        }
        arcs.into_iter().map(|arc| arc as f64 / CIRCLE as f64).collect()
    }

    /// Returns the indices of the servers of all points, once around from the key.
    pub(crate) fn walk(&self, key: u64) -> impl Iterator<Item = usize> {
        let (before, after) = self.points.split_at(self.first_point(key));
        after.iter().chain(before).map(|(_, index)| *index)
    }

    fn first_point(&self, key: u64) -> usize {
        let at = hash(&key);
        self.points.partition_point(|(point, _)| *point < at) % self.points.len()
    }
}
