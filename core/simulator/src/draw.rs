//! Keyed draws: random numbers without a stream.
//!
//! A draw is a pure function of *where* it is made: `mix(seed, site, a, b, k)`, say the loss of the k-th
//! message from node a to node b. No numbers are taken from a common stream. So when a decision is removed,
//! because a fault is switched off or a message is not sent, all other draws stay the same. The mixer is part
//! of this workspace, so that a printed seed replays after any upgrade of a dependency.
use std::{ops::Range, time::Duration};

use rand_core::{Infallible, TryRng, utils::fill_bytes_via_next_word};
use serde::{Deserialize, Serialize};
use synod_protocol::mix64;

/// Returns the random number with index `k` for this seed and decision.
pub fn mix(seed: u64, site: Site, a: u64, b: u64, k: u64) -> u64 {
    DrawKey::new(seed, site, a, b).bits(k)
}

/// The kind of decision that a draw makes. Seeds depend on these numbers, so append variants and never
/// renumber them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[repr(u64)]
pub enum Site {
    /// How long the k-th packet from a to b takes.
    Delay = 1,
    /// Whether the k-th packet from a to b is lost.
    Loss = 2,
    /// Whether the k-th packet from a to b arrives twice.
    Duplication = 3,
    /// The duration of the k-th timer that node a sets in incarnation b.
    Timer = 4,
    /// How long the k-th fsync of node a in its incarnation b takes.
    Sync = 5,
    /// What survives the crash at the end of incarnation b of node a.
    Crash = 6,
    /// The drift of node a for b = 0, and the offset of its clock in incarnation b.
    Clock = 7,
    /// The request of client a in its call b.
    Workload = 8,
    /// How long client a thinks before its call b, and backs off in it.
    Client = 9,
    /// The fault b of source a: a class of faults, or a rule.
    Strike = 10,
    /// Which nodes are healed for the liveness phase.
    Core = 11,
    /// Whether this seed enables fault class a, and at which intensity.
    Swarm = 12,
    /// What goes wrong in the store of node a for the b-th time.
    Store = 13,
    /// How long the k-th step takes while node a is slow in its incarnation b.
    Pace = 14,
    /// For a = 0 the change points, for a = 1 the priority of link b, for a = 2 the pauses between
    /// deliveries.
    Priority = 15,
    /// The random choices that node a asks for in its incarnation b.
    Choice = 16,
}

/// The hash of a draw's seed, site, `a` and `b`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DrawKey(u64);

impl DrawKey {
    pub(crate) fn new(seed: u64, site: Site, a: u64, b: u64) -> DrawKey {
        DrawKey([site as u64, a, b].into_iter().fold(mix64(seed), |key, word| mix64(key ^ mix64(word))))
    }

    /// Returns the k-th output of SplitMix64 (Steele, Lea, Flood 2014) that starts at the key.
    #[inline]
    pub(crate) fn bits(self, k: u64) -> u64 {
        mix64(self.0.wrapping_add(k.wrapping_mul(GOLDEN)))
    }
}

const GOLDEN: u64 = 0x9e37_79b9_7f4a_7c15;

/// A deterministic random number generator for one decision, such as one request of a workload. Each decision
/// has its own generator, so drawing more or fewer numbers here changes no other draw of the run.
///
/// It has methods for the common cases, and also works with `rand` 0.10:
///
/// ```
/// use rand::RngExt;
/// # use synod_simulator::{Draws, Site};
///
/// let key = |draws: &mut Draws| if draws.random_ratio(1, 10) { 0 } else { draws.random_range(1..1000) };
/// let draws = || Draws::new(7, Site::Workload, 1, 1);
/// assert_eq!(key(&mut draws()), key(&mut draws()));
/// ```
///
/// The distributions of `rand_distr` accept it too. Its bits are the same on every machine and in every
/// release, but a new version of these crates may turn them into other values, and `rand_distr`'s
/// floating-point results may depend on the platform.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Draws {
    key: DrawKey,
    next: u64,
}

impl Draws {
    /// Creates the generator of one decision, which `site`, `a` and `b` identify within the run of this seed.
    pub fn new(seed: u64, site: Site, a: u64, b: u64) -> Draws {
        Draws { key: DrawKey::new(seed, site, a, b), next: 0 }
    }

    /// Returns 64 random bits.
    pub fn bits(&mut self) -> u64 {
        self.next += 1;
        self.key.bits(self.next - 1)
    }

    /// Returns how many draws were made.
    pub(crate) fn count_drawn(&self) -> u64 {
        self.next
    }

    /// Returns a uniform number in `0..bound`, or 0 if `bound` is 0.
    pub fn below(&mut self, bound: u64) -> u64 {
        scale(self.bits(), bound)
    }

    /// Returns `true` with this probability.
    pub fn chance(&mut self, probability: f64) -> bool {
        Probability::new(probability).hits(self.bits())
    }

    /// Returns a random duration in the range.
    pub fn within(&mut self, range: &Range<Duration>) -> Duration {
        Duration::from_nanos(DrawRange::new(range).at(self.bits()))
    }

    /// Returns a random element, or `None` if the slice is empty.
    pub fn pick<'a, T>(&mut self, among: &'a [T]) -> Option<&'a T> {
        among.get(self.below(among.len() as u64) as usize)
    }

    /// Puts the list into a random order.
    pub fn shuffle<T>(&mut self, list: &mut [T]) {
        for last in (1..list.len()).rev() {
            list.swap(last, self.below(last as u64 + 1) as usize);
        }
    }

    /// Returns a uniform number in `0.0..1.0`.
    pub fn unit(&mut self) -> f64 {
        // An `f64` has 53 significant bits, so this division is exact, and never rounds up to 1.
        (self.bits() >> 11) as f64 / (1u64 << 53) as f64
    }
}

/// Each word takes one draw, whatever its width.
impl TryRng for Draws {
    type Error = Infallible;

    fn try_next_u32(&mut self) -> Result<u32, Infallible> {
        Ok((self.bits() >> 32) as u32)
    }

    fn try_next_u64(&mut self) -> Result<u64, Infallible> {
        Ok(self.bits())
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), Infallible> {
        fill_bytes_via_next_word(bytes, || self.try_next_u64())
    }
}

/// Maps random bits to a number in `0..bound` without a division, by taking the high half of the product.
#[inline]
fn scale(bits: u64, bound: u64) -> u64 {
    ((u128::from(bits) * u128::from(bound)) >> 64) as u64
}

/// A probability, scaled so that it can be compared with random bits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Probability(u64);

impl Probability {
    pub(crate) const NEVER: Probability = Probability(0);

    pub(crate) fn new(probability: f64) -> Probability {
        // The scale is 2^63, because a probability of 1 would not fit at 2^64. `hits` compares 63 bits
        // accordingly.
        Probability((probability * (1u64 << 63) as f64) as u64)
    }

    #[inline]
    pub(crate) fn is_possible(self) -> bool {
        self.0 > 0
    }

    #[inline]
    pub(crate) fn hits(self, bits: u64) -> bool {
        bits >> 1 < self.0
    }
}

/// A range of durations in nanoseconds to draw from. An empty range gives its start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct DrawRange {
    start: u64,
    length: u64,
}

impl DrawRange {
    pub(crate) fn new(range: &Range<Duration>) -> DrawRange {
        DrawRange::of(nanos(range.start), nanos(range.end))
    }

    pub(crate) fn of(start: u64, end: u64) -> DrawRange {
        DrawRange { start, length: end.saturating_sub(start) }
    }

    #[inline]
    pub(crate) fn at(self, bits: u64) -> u64 {
        self.start + scale(bits, self.length)
    }

    /// Returns the value at the draw `k` of the key, which is not computed for an empty range.
    #[inline]
    pub(crate) fn draw(self, key: DrawKey, k: u64) -> u64 {
        if self.length == 0 { self.start } else { self.at(key.bits(k)) }
    }
}

/// Converts to nanoseconds, and saturates at 584 years.
#[inline]
pub(crate) fn nanos(duration: Duration) -> u64 {
    /// In seconds, rounded down.
    const LONGEST: u64 = u64::MAX / 1_000_000_000;
    if duration.as_secs() < LONGEST {
        return duration.as_secs() * 1_000_000_000 + u64::from(duration.subsec_nanos());
    }
    duration.as_secs().saturating_mul(1_000_000_000).saturating_add(u64::from(duration.subsec_nanos()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_seed_means_the_same_for_ever() {
        let drawn: Vec<u64> = (0..4).map(|k| mix(1, Site::Loss, 2, 3, k)).collect();
        assert_eq!(
            drawn,
            [14336334106976978964, 12500532895774422020, 9826403805352444038, 7035085391515599904],
            "these four numbers may change only with a new major version"
        );
    }

    #[test]
    fn rand_gets_the_same_bits() {
        use rand::Rng;

        let bits = |k| mix(1, Site::Loss, 2, 3, k);
        let mut draws = Draws::new(1, Site::Loss, 2, 3);
        let mut bytes = [0; 11];
        assert_eq!(draws.next_u64(), bits(0));
        assert_eq!(u64::from(draws.next_u32()), bits(1) >> 32);
        draws.fill_bytes(&mut bytes);
        assert_eq!(bytes, [bits(2).to_le_bytes(), bits(3).to_le_bytes()].concat()[..11]);
        assert_eq!(draws.bits(), bits(4));
    }

    #[test]
    fn draws_are_even_over_each_part_of_the_key() {
        let parts: [fn(u64) -> u64; 4] = [
            |x| mix(x, Site::Loss, 1, 2, 3),
            |x| mix(7, Site::Loss, x, 2, 3),
            |x| mix(7, Site::Loss, 1, x, 3),
            |x| mix(7, Site::Loss, 1, 2, x),
        ];
        for (part, draw) in parts.into_iter().enumerate() {
            for bit in 0..64 {
                let ones = (0..10_000).filter(|&x| draw(x) >> bit & 1 == 1).count();
                assert!((4_700..5_300).contains(&ones), "part {part}, bit {bit}: {ones} of 10000");
            }
        }
    }

    #[test]
    fn chances_come_as_often_as_they_say() {
        for probability in [0.0, 0.001, 0.1, 0.5, 1.0] {
            let mut draws = Draws::new(1, Site::Workload, 0, 0);
            let hits = (0..100_000).map(|_| u32::from(draws.chance(probability))).sum::<u32>();
            let hits = f64::from(hits);
            assert!((hits - probability * 1e5).abs() < 600.0, "{probability}: {hits}");
        }
    }
}
