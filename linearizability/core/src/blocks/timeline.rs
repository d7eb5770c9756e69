//! Places blocks on a timeline, as operations that each take effect at one moment.
//!
//! If one operation of a block returned before another was called, no other write can take effect between
//! these two moments. That interval is the block's *zone*. Everything else comes before or after it, so the
//! zone shrinks to a moment. Each other block takes effect between its last call and its first return.
//!
//! A failed swap is *loose* if it can be inserted after the search, and *tight* if the search must place it.
//! Blocks count time from 1, because the initial value is written at 0; hence the `+ 1` on the times of
//! operations.
use super::{
    Impossible,
    chains::{Block, Chains, Miss},
    model::{Change, Finds, OTHER, START},
    versions::{INITIAL, NONE},
};
use crate::{fast::Operations, hash::FastMap, search::window::Interval};

/// The latest moment that a timeline has room for, since it counts moments in halves.
const LAST: u64 = 1 << 62;

/// What an operation of the timeline stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Part {
    /// A block.
    Whole(u32),
    /// The operation that a block begins with, and the others.
    First(u32),
    Rest(u32),
    /// A failed swap, or a write without a response that no operation saw.
    Single(u32),
}

pub(super) struct Timeline {
    /// Sorted by call.
    pub(super) intervals: Vec<Interval>,
    pub(super) parts: Vec<Part>,
    pub(super) classes: Vec<(Change, Option<()>)>,
    /// Failed swaps that fit into every order of the other operations.
    pub(super) loose: Vec<Miss>,
    /// Whether other failed swaps, which may not fit in, have a place on the timeline.
    pub(super) has_tight: bool,
}

/// An operation of the timeline, before sorting.
struct Placed {
    call: u64,
    returned: Option<u64>,
    part: Part,
    change: Change,
}

impl Timeline {
    /// Failed swaps that do not fit in every order get a place on the timeline only if `wants_tight`.
    /// Otherwise they count as loose, and may turn out not to fit into the order that is found.
    pub(super) fn new(
        operations: Operations<'_>,
        chains: &Chains<'_>,
        wants_tight: bool,
    ) -> Result<Self, Impossible> {
        let zones = Zones::new(chains)?;

        let mut loose = Vec::new();
        let mut tight = Vec::new();
        let overwritten = Overwritten::new(chains);
        for &miss in &chains.misses {
            let fits = fits_anywhere(operations, chains, &zones, &overwritten, miss)?;
            if fits || !wants_tight {
                loose.push(miss);
            } else {
                tight.push(miss);
            }
        }

        let mut placed = placed(operations, chains, &zones, &tight)?;
        placed.sort_unstable_by_key(|&Placed { call, returned, part, .. }| (call, returned, part));

        let mut timeline = Timeline {
            intervals: Vec::with_capacity(placed.len()),
            parts: Vec::with_capacity(placed.len()),
            classes: Vec::new(),
            loose,
            has_tight: !tight.is_empty(),
        };
        let mut numbers = FastMap::<(Change, bool), u32>::default();
        for Placed { call, returned, part, change } in placed {
            let class = *numbers.entry((change, returned.is_some())).or_insert_with(|| {
                timeline.classes.push((change, returned.map(|_| ())));
                timeline.classes.len() as u32 - 1
            });
            timeline.intervals.push(Interval { call, returned, class });
            timeline.parts.push(part);
        }
        Ok(timeline)
    }
}

/// Returns the interval and the state change of everything that the search must order.
fn placed(
    operations: Operations<'_>,
    chains: &Chains<'_>,
    zones: &Zones,
    tight: &[Miss],
) -> Result<Vec<Placed>, Impossible> {
    let misses_by_time = MissIntervals::new(operations, tight);
    // A block that begins early is split into `Part::First` and `Part::Rest`, because a tight miss may fall
    // between the two.
    let begins_early = |block: &Block| {
        let call = operations.get(chains.order[block.start as usize]).call + 1;
        block.first_return > 0
            && block.end - block.start > 1
            && !block.is_read
            && misses_by_time.any(call, block.first_return)
    };
    let states = States::new(chains, tight, begins_early);

    let mut placed = Vec::with_capacity(chains.blocks.len() + tight.len());
    let mut place = |part, interval: Option<(u64, Option<u64>)>, finds, leaves| {
        let (call, returned) = interval?;
        placed.push(Placed { call, returned, part, change: Change { finds, leaves } });
        Some(())
    };

    for (number, block) in (0..).zip(&chains.blocks) {
        let finds = match block.finds {
            NONE => Finds::Anything,
            version => Finds::This(states.number(version)),
        };
        let leaves = (!block.is_read).then(|| states.number(block.leaves));
        let returned = (!block.is_optional).then_some(block.first_return);
        let interval = if block.has_zone() {
            // Other operations get even moments (see `Zones::around`), so an odd one is strictly before or
            // after each of them.
            let moment = 2 * block.first_return + 1;
            Some((moment, Some(moment)))
        } else {
            zones.around(chains, block.last_call, returned)
        };

        let is_placed = if begins_early(block) {
            // A failed swap may find what the block begins with before the rest of it is called.
            let first = chains.order[block.start as usize];
            let left = states.number(chains.versions.left_by(first).unwrap_or(NONE));
            let begins = zones.around(chains, operations.get(first).call + 1, returned);
            place(Part::First(number), begins, finds, Some(left)).and_then(|()| {
                place(Part::Rest(number), interval, Finds::This(left), leaves.filter(|&end| end != left))
            })
        } else {
            place(Part::Whole(number), interval, finds, leaves)
        };
        is_placed.ok_or_else(|| zones.clash(chains, number))?;
    }

    for miss in tight {
        let operation = operations.get(miss.operation);
        let interval = zones.around(chains, operation.call + 1, Some(operation.returned + 1));
        let finds = Finds::AnythingBut(states.number(miss.version));
        place(Part::Single(miss.operation), interval, finds, None).ok_or(Impossible::Unclear)?;
    }

    // Only a failed swap can show whether these writes took effect.
    if !tight.is_empty() {
        for &write in &chains.unseen {
            let interval = zones.around(chains, operations.get(write).call + 1, None);
            let left = chains.versions.left_by(write).unwrap_or(NONE);
            place(Part::Single(write), interval, Finds::Anything, Some(states.number(left)));
        }
    }

    Ok(placed)
}

/// Failed swaps sorted by return, each with the earliest call in the suffix that it begins.
struct MissIntervals(Vec<(u64, u64)>);

impl MissIntervals {
    fn new(operations: Operations<'_>, misses: &[Miss]) -> Self {
        let interval = |miss: &Miss| {
            let operation = operations.get(miss.operation);
            (operation.returned + 1, operation.call + 1)
        };
        MissIntervals(with_suffix_minimum(misses.iter().map(interval).collect()))
    }

    /// Returns whether one of them can take effect between these moments.
    fn any(&self, from: u64, until: u64) -> bool {
        let index = self.0.partition_point(|&(returned, _)| returned < from);
        self.0.get(index).is_some_and(|&(_, call)| call <= until)
    }
}

/// Sorts pairs, and replaces each second number with the minimum of its suffix.
fn with_suffix_minimum(mut pairs: Vec<(u64, u64)>) -> Vec<(u64, u64)> {
    pairs.sort_unstable();
    let mut min = u64::MAX;
    for (_, number) in pairs.iter_mut().rev() {
        min = min.min(*number);
        *number = min;
    }
    pairs
}

/// Maps each version to a state of the model. Only versions that an operation outside their block may look
/// for get a state of their own. The rest share `OTHER`, which keeps the search small.
struct States {
    of_version: Vec<u32>,
}

impl States {
    fn new(chains: &Chains<'_>, tight: &[Miss], begins_early: impl Fn(&Block) -> bool) -> Self {
        let mut next = OTHER;
        let mut number = |is_named: bool| {
            if !is_named {
                return OTHER;
            }
            next += 1;
            next
        };

        let mut is_named = vec![false; chains.replaced_by.len()];
        for miss in tight {
            is_named[miss.version as usize] = true;
        }
        for block in chains.blocks.iter().filter(|block| begins_early(block)) {
            let left = chains.versions.left_by(chains.order[block.start as usize]);
            if let Some(version) = left.filter(|&left| left != NONE) {
                is_named[version as usize] = true;
            }
        }

        let of_version = (0..).zip(is_named).map(|(version, is_missed)| match version {
            INITIAL => START,
            _ => number(is_missed || !chains.is_unique(version)),
        });
        States { of_version: of_version.collect() }
    }

    fn number(&self, version: u32) -> u32 {
        self.of_version.get(version as usize).copied().unwrap_or(OTHER)
    }
}

impl Block {
    pub(super) fn has_zone(&self) -> bool {
        self.first_return < self.last_call
    }

    fn operations(self, chains: &Chains<'_>) -> impl Iterator<Item = u32> {
        chains.order[self.start as usize..self.end as usize].iter().copied()
    }
}

/// The blocks that have a zone, in the order of time.
struct Zones(Vec<u32>);

impl Zones {
    fn new(chains: &Chains<'_>) -> Result<Self, Impossible> {
        let block = |number: u32| &chains.blocks[number as usize];
        let mut zones =
            (0..chains.blocks.len() as u32).filter(|&number| block(number).has_zone()).collect::<Vec<_>>();
        zones.sort_unstable_by_key(|&number| (block(number).first_return, block(number).last_call, number));

        for pair in zones.windows(2) {
            let earlier = block(pair[0]);
            let later = block(pair[1]);
            // Two zones overlap, but neither block allows a write of the other within its zone.
            if later.first_return < earlier.last_call {
                return Err(Impossible::core(earlier.operations(chains).chain(later.operations(chains))));
            }
        }

        let latest = chains.blocks.iter().map(|block| block.last_call).max().unwrap_or(0);
        if latest >= LAST { Err(Impossible::Unclear) } else { Ok(Zones(zones)) }
    }

    /// Returns the number and the block of the first zone that ends at this moment or later.
    fn first_until<'c>(&self, chains: &'c Chains<'_>, moment: u64) -> Option<(u32, &'c Block)> {
        let block = |number: u32| &chains.blocks[number as usize];
        let index = self.0.partition_point(|&number| block(number).last_call < moment);
        self.0.get(index).map(|&number| (number, block(number)))
    }

    /// Returns when an operation without a zone can take effect, given its call and return, or `None` if it
    /// never can. Moments are counted in halves, so that each zone shrinks to a unique moment.
    fn around(&self, chains: &Chains<'_>, call: u64, returned: Option<u64>) -> Option<(u64, Option<u64>)> {
        // A call inside a zone moves to the end of that zone, and a return inside a zone moves to its start.
        let earliest = match self.first_until(chains, call) {
            Some((_, zone)) if zone.first_return < call => zone.last_call,
            _ => call,
        };
        let latest = returned.map(|returned| returned.min(LAST)).map(|returned| {
            match self.first_until(chains, returned + 1) {
                Some((_, zone)) if zone.first_return <= returned => zone.first_return,
                _ => returned,
            }
        });

        if latest.is_some_and(|latest| latest < earliest) {
            return None;
        }
        Some((2 * earliest, latest.map(|latest| 2 * latest)))
    }

    /// Returns the core for a block that would have to take effect within the zone of another: the operations
    /// of both blocks.
    fn clash(&self, chains: &Chains<'_>, number: u32) -> Impossible {
        let block = chains.blocks[number as usize];
        let zone = self.first_until(chains, block.last_call).map(|(_, zone)| *zone);
        Impossible::core(
            block.operations(chains).chain(zone.into_iter().flat_map(|zone| zone.operations(chains))),
        )
    }
}

/// The earliest of the first returns of all blocks that write and whose last call is later than a given
/// moment.
struct Overwritten(Vec<(u64, u64)>);

impl Overwritten {
    fn new(chains: &Chains<'_>) -> Self {
        if chains.misses.is_empty() {
            return Overwritten(Vec::new());
        }
        let certain = chains.blocks.iter().filter(|block| !block.is_read && !block.is_optional);
        Overwritten(with_suffix_minimum(certain.map(|block| (block.last_call, block.first_return)).collect()))
    }

    fn by(&self, after: u64) -> u64 {
        let index = self.0.partition_point(|&(last_call, _)| last_call <= after);
        self.0.get(index).map_or(u64::MAX, |&(_, first_return)| first_return)
    }
}

/// Returns whether a failed swap fits every order of the blocks, because at some moment the key certainly
/// holds another value.
fn fits_anywhere(
    operations: Operations<'_>,
    chains: &Chains<'_>,
    zones: &Zones,
    overwritten: &Overwritten,
    miss: Miss,
) -> Result<bool, Impossible> {
    if miss.version == NONE {
        return Ok(true);
    }

    let operation = operations.get(miss.operation);
    let call = operation.call + 1;
    let returned = operation.returned + 1;
    let own = chains.block_of[miss.version as usize];
    let is_replaced = chains.replaced_by[miss.version as usize] != NONE;

    // A swap that overlaps the zone of another block can take effect there.
    let zone_from =
        |moment| zones.first_until(chains, moment).filter(|(_, zone)| zone.first_return <= returned);
    if let Some((number, zone)) = zone_from(call) {
        let is_within = zone.first_return < call && returned < zone.last_call;
        if number != own || zone_from(zone.last_call + 1).is_some() {
            return Ok(true);
        }
        // The key held the expected version from the swap's call to its return, so the swap cannot have
        // failed.
        if is_within && chains.holds_one_version(zone) {
            return Err(Impossible::core(zone.operations(chains).chain([miss.operation])));
        }
        if is_within {
            // The swap can only find another version of the same block, if any, whatever the order of the
            // blocks.
            return Ok(true);
        }
    }

    if !chains.is_unique(miss.version) {
        return Ok(false);
    }
    // The version is in no block, or its own block replaces it, so the key never holds it between blocks.
    if own == NONE || is_replaced {
        return Ok(true);
    }
    // The swap fits if another block certainly overwrote the version before the swap was called.
    Ok(overwritten.by(chains.blocks[own as usize].first_return) < call)
}
