//! The set of servers that all placements start from, and what can be wrong with it.
use alloc::vec::Vec;
use core::fmt;

/// A ring has at most this many points, and a table this many slots. A mistyped weight must not take all
/// memory.
pub const MAX_PLACES: u64 = 1 << 24;

/// At least one server, each with a weight above zero. A server of weight 2 gets twice the keys of one of
/// weight 1.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Servers<S>(Vec<(S, u32)>);

impl<S: Ord> Servers<S> {
    /// Returns servers of weight 1.
    ///
    /// # Errors
    /// Fails if there is no server, or one is named twice.
    pub fn equal(servers: impl IntoIterator<Item = S>) -> Result<Self, HashingError> {
        Self::weighted(servers.into_iter().map(|server| (server, 1)))
    }

    /// Returns servers with their weights.
    ///
    /// # Errors
    /// Fails if there is no server, one is named twice, a weight is zero, or the weights add up to more than
    /// [`MAX_PLACES`].
    pub fn weighted(servers: impl IntoIterator<Item = (S, u32)>) -> Result<Self, HashingError> {
        let mut servers: Vec<_> = servers.into_iter().zip(0..).collect();
        if let Some((_, index)) = servers.iter().find(|((_, weight), _)| *weight == 0) {
            return Err(HashingError::ZeroWeight { place: *index });
        }
        // Everything that is built from this list sees the servers in the order of their names.
        servers.sort_by(|((one, _), _), ((other, _), _)| one.cmp(other));
        if let Some([_, (_, index)]) = servers.array_windows().find(|[one, other]| one.0.0 == other.0.0) {
            return Err(HashingError::NamedTwice { place: *index });
        }
        let servers = Servers(servers.into_iter().map(|(server, _)| server).collect());
        match servers.total_weight() {
            0 => Err(HashingError::NoServers),
            places if places > MAX_PLACES => Err(HashingError::TooLarge { places }),
            _ => Ok(servers),
        }
    }
}

impl<S> Servers<S> {
    /// Returns the servers with their weights, in the order of their names.
    pub fn as_slice(&self) -> &[(S, u32)] {
        &self.0
    }

    /// Returns the sum of the weights, which is the least number of slots for a [`Maglev`](crate::Maglev)
    /// table.
    pub fn total_weight(&self) -> u64 {
        self.0.iter().map(|(_, weight)| u64::from(*weight)).sum()
    }
}

/// Why keys cannot be placed. A `place` counts the servers as they were given, from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum HashingError {
    /// The list of servers is empty.
    NoServers,
    /// A server would get no key.
    ZeroWeight {
        /// The index of that server.
        place: usize,
    },
    /// Two servers are equal.
    NamedTwice {
        /// The index of the later one.
        place: usize,
    },
    /// A ring was asked for with 0 points for each server.
    NoPoints,
    /// The placement would have more than [`MAX_PLACES`] points or slots.
    TooLarge {
        /// The number that it would have.
        places: u64,
    },
    /// A Maglev table needs a prime size, so that each server's permutation visits every slot.
    NotPrime {
        /// The size that was asked for.
        slots: u32,
    },
    /// A Maglev table is too small to give every server its share.
    TooFewSlots {
        /// The size that was asked for.
        slots: u32,
        /// The lower limit for the size.
        total_weight: u64,
    },
}

impl fmt::Display for HashingError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            HashingError::NoServers => f.write_str("there is no server: name at least one"),
            HashingError::ZeroWeight { place } => {
                write!(f, "the server at index {place} has weight 0: give it 1 or more, or leave it out")
            }
            HashingError::NamedTwice { place } => {
                write!(f, "the server at index {place} was named before: name it once, with a greater weight")
            }
            HashingError::NoPoints => f.write_str("a server has no point on the ring: give each 1 or more"),
            HashingError::TooLarge { places } => {
                write!(
                    f,
                    "{places} points or slots are more than {MAX_PLACES}: use fewer, or smaller weights"
                )
            }
            HashingError::NotPrime { slots } => {
                write!(f, "a table cannot have {slots} slots: use a prime number, such as 65537")
            }
            HashingError::TooFewSlots { slots, total_weight } => {
                write!(f, "{slots} slots leave some server without one: use at least {total_weight}")
            }
        }
    }
}

impl core::error::Error for HashingError {}
