//! Maglev hashing (Eisenbud et al., *Maglev: A Fast and Reliable Software Network Load Balancer*, 2016,
//! §3.4).
use alloc::{vec, vec::Vec};
use core::hash::Hash;

use crate::{HashingError, MAX_PLACES, Servers, hash};

/// A table of slots, which the servers take in turns, each in an order of its own. A lookup is one index.
///
/// The shares are as even as whole numbers allow. The price is that a change of the servers also moves a few
/// slots between servers that stay.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Maglev<S> {
    servers: Servers<S>,
    /// The index of each slot's server.
    table: Vec<u32>,
}

impl<S: Hash + Clone> Maglev<S> {
    /// Fills a table of this many slots. With a hundred for each unit of weight, the shares are off by 1 % at
    /// most.
    ///
    /// # Errors
    /// Fails if `slots` is not prime, less than the total weight, or more than [`MAX_PLACES`].
    pub fn new(servers: &Servers<S>, slots: u32) -> Result<Self, HashingError> {
        const FREE: u32 = u32::MAX;
        let size = u64::from(slots);
        let total_weight = servers.total_weight();
        if size > MAX_PLACES {
            return Err(HashingError::TooLarge { places: size });
        }
        // Only in a table of prime size does every stride reach every slot.
        if slots < 2 || (2..=slots.isqrt()).any(|factor| slots.is_multiple_of(factor)) {
            return Err(HashingError::NotPrime { slots });
        }
        if size < total_weight {
            return Err(HashingError::TooFewSlots { slots, total_weight });
        }

        let order = |(server, _): &(S, u32)| (hash(&(server, 0)) % size, hash(&(server, 1)) % (size - 1) + 1);
        let mut orders: Vec<_> = servers.as_slice().iter().map(order).collect();
        let round =
            (0..).zip(servers.as_slice()).flat_map(|(index, (_, weight))| (0..*weight).map(move |_| index));

        let mut table = vec![FREE; slots as usize];
        for index in round.cycle().take(slots as usize) {
            let (slot, stride) = &mut orders[index as usize];
            while table[*slot as usize] != FREE {
                *slot = (*slot + *stride) % size;
            }
            table[*slot as usize] = index;
        }
        Ok(Maglev { servers: servers.clone(), table })
    }
}

impl<S> Maglev<S> {
    /// Returns the server that has this key.
    pub fn server(&self, key: u64) -> &S {
        let slot = hash(&key) % self.table.len() as u64;
        &self.servers.as_slice()[self.table[slot as usize] as usize].0
    }

    /// Returns the server of each slot.
    pub fn slots(&self) -> impl Iterator<Item = &S> {
        self.table.iter().map(|index| &self.servers.as_slice()[*index as usize].0)
    }
}
