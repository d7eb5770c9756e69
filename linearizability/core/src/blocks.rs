//! Checks registers and keys where most values were written once (Gibbons & Korach 1997, §4, and the cases
//! that it leaves open).
//!
//! If a value was written once, each read of it identifies its write. The write, its reads, the swap or
//! append that replaced it, the reads of *that* value, and so on, are consecutive in every linearization.
//! They form a *block*, which takes effect like one operation. Only the order of the blocks remains to be
//! found, and most blocks have the same effect: they overwrite any value, and leave one that no later
//! operation needs. So the search has almost no choices, for any number of clients or lost responses: an
//! unanswered write took effect if some operation saw it, and need not have otherwise.
//!
//! The hard cases are values that were written more than once, above all the null of each delete. Their reads
//! stay separate operations, and so do failed swaps, unless the key certainly held a different value.
//!
//! A *swap* is a compare-and-set, and a *miss* is one that failed. A *core* is a set of operations that has
//! no linearization. A block has a *zone* if its first return precedes its last call: it must then span that
//! whole interval.
mod chains;
mod model;
mod order;
#[cfg(test)]
mod tests;
mod timeline;
mod versions;

use self::{
    chains::{Block, Chains},
    model::Key,
    timeline::{Part, Timeline},
    versions::Versions,
};
use crate::{
    History, distinct,
    fast::Operations,
    function::Function,
    objects::Object,
    search::{Outcome, Sequence, start::Problem, transitions::Transitions, turns::AnySearch},
};

/// The reason why blocks cannot be built.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Impossible {
    /// These operations have no linearization.
    Core(Vec<u32>),
    /// It is not known which write some operation saw.
    Unclear,
}

impl Impossible {
    fn core(operations: impl IntoIterator<Item = u32>) -> Self {
        Impossible::Core(distinct(operations))
    }
}

/// Starts the general search over single operations: the fallback if the block search is inconclusive.
type StartPlainSearch<'a> = Box<dyn FnOnce() -> Box<dyn AnySearch + 'a> + Send + 'a>;

/// The result of building the blocks of a register or key.
pub(crate) enum Begun<'a> {
    /// These operations have no linearization.
    Refuted(Vec<u32>),
    Searching(Box<dyn AnySearch + 'a>),
}

/// Begins to check an object; `None` if blocks do not help with it.
pub(crate) fn begin<'a>(
    history: &'a History,
    object: &'a Object,
    plain: StartPlainSearch<'a>,
) -> Option<Begun<'a>> {
    let operations = Operations::of(history, object);
    if has_few_values(operations) || operations.has_get_and_set() {
        return None;
    }

    match Blocks::new(operations, true) {
        Ok(blocks) => Some(Begun::Searching(Box::new(BlockSearch {
            search: blocks.search(),
            blocks,
            plain: Some(plain),
            steps: 0,
            order: Vec::new(),
        }))),
        Err(Impossible::Core(core)) => Some(Begun::Refuted(core)),
        Err(Impossible::Unclear) => None,
    }
}

/// Returns whether many of the first writes have the same values: then it is seldom known which write a read
/// saw, and blocks are not worth the time to build them.
fn has_few_values(operations: Operations<'_>) -> bool {
    let mut writes = 0;
    let mut values = 0_u64;
    for (_, operation) in operations.iter().take(256) {
        let value = match operation.class.function {
            Function::Write | Function::Put | Function::Append => operation.class.arguments[0],
            Function::Cas => operation.class.arguments[1],
            _ => continue,
        };
        writes += 1;
        // A 64-bit set of hashes estimates how many values differ. Values from many clients may differ only
        // in their leading digits.
        values |= 1 << (value.0.wrapping_mul(0x9E37_79B9) >> 26);
        if writes == 32 {
            break;
        }
    }

    writes > 4 && values.count_ones() * 2 < writes
}

/// The blocks of an object, placed on a timeline.
struct Blocks<'a> {
    operations: Operations<'a>,
    versions: Versions,
    timeline: Timeline,
    blocks: Vec<Block>,
    /// The operations of all blocks, block by block, each block's in the order in which they take effect.
    members: Vec<u32>,
    /// Whether the history has no order if the blocks have none.
    is_exact: bool,
    /// Whether `is_exact` would hold if the failed swaps were left out.
    is_exact_without_misses: bool,
}

impl<'a> Blocks<'a> {
    /// Builds the blocks. With `with_misses`, the search also places the failed swaps that do not fit into
    /// every order.
    fn new(operations: Operations<'a>, with_misses: bool) -> Result<Self, Impossible> {
        let versions = Versions::new(operations)?;
        let explained = |impossible| match impossible {
            Impossible::Core(core) => Impossible::Core(versions.with_writers(core)),
            Impossible::Unclear => Impossible::Unclear,
        };
        let chains = Chains::new(operations, &versions).map_err(explained)?;
        let timeline = Timeline::new(operations, &chains, with_misses).map_err(explained)?;

        let Chains { blocks, order: members, is_incomplete, .. } = chains;
        let is_exact_without_misses = !is_incomplete;
        // A failed swap may take effect in the middle of a block, which is one moment here.
        let is_exact = !is_incomplete && !timeline.has_tight;
        Ok(Blocks { operations, versions, timeline, blocks, members, is_exact, is_exact_without_misses })
    }

    fn search(&self) -> Box<dyn AnySearch + 'a> {
        let transitions = Transitions::new(&Key, self.timeline.classes.clone());
        Problem::new(&self.timeline.intervals, transitions).search(Sequence::EarliestReturn)
    }

    fn members_of(&self, block: u32) -> &[u32] {
        let block = self.blocks[block as usize];
        &self.members[block.start as usize..block.end as usize]
    }

    /// Returns an operation of the part of the timeline that a search could not get past.
    fn stuck(&self, index: u32) -> u32 {
        match self.timeline.parts[index as usize] {
            Part::Whole(block) | Part::First(block) => self.members_of(block)[0],
            Part::Rest(block) => self.members_of(block)[1],
            Part::Single(operation) => operation,
        }
    }

    /// Returns operations that have no linearization, if the search could not get past this part of the
    /// timeline.
    fn core(&self, index: u32) -> Vec<u32> {
        let mut until = match self.timeline.parts[index as usize] {
            Part::Whole(block) | Part::First(block) | Part::Rest(block) => {
                self.blocks[block as usize].first_return
            }
            Part::Single(operation) => self.operations.get(operation).returned + 1,
        };

        // A zone that has begun by then extends the core to its end.
        let zones = self.blocks.iter().filter(|block| block.has_zone() && block.first_return <= until);
        until = zones.map(|zone| zone.last_call).fold(until, u64::max);
        let is_called = |&local: &u32| self.operations.get(local).call < until;

        let mut core = Vec::new();
        // Take each block whole if any of its members was called by then. A split block is taken at its
        // `Rest`.
        for &part in &self.timeline.parts {
            match part {
                Part::Whole(block) | Part::Rest(block) => {
                    let members = self.members_of(block);
                    if members.iter().any(is_called) {
                        core.extend(members);
                    }
                }
                Part::First(_) => {}
                Part::Single(operation) if is_called(&operation) => core.push(operation),
                Part::Single(_) => {}
            }
        }

        core.sort_unstable();
        core
    }
}

/// A search over blocks, followed by a search over operations if the first is inconclusive.
struct BlockSearch<'a> {
    search: Box<dyn AnySearch + 'a>,
    blocks: Blocks<'a>,
    /// The search over operations; `None` once it has begun.
    plain: Option<StartPlainSearch<'a>>,
    /// The steps of the searches before the current one.
    steps: u64,
    order: Vec<u32>,
}

impl<'a> BlockSearch<'a> {
    /// Switches to another search. It returns `OutOfSteps`, so that the caller runs the new search next.
    fn go_on_with(&mut self, search: Box<dyn AnySearch + 'a>) -> Outcome {
        self.steps += self.search.steps();
        self.search = search;
        Outcome::OutOfSteps
    }

    fn go_on_with_operations(&mut self) -> Outcome {
        let plain = self.plain.take().expect("there is one until it begins");
        self.go_on_with(plain())
    }
}

impl AnySearch for BlockSearch<'_> {
    fn run(&mut self, steps: u64) -> Outcome {
        let outcome = self.search.run(steps);
        if self.plain.is_none() {
            return outcome;
        }

        match outcome {
            Outcome::OutOfSteps => Outcome::OutOfSteps,
            Outcome::Found => match self.blocks.linearization(&self.search.order()) {
                Some(order) => {
                    self.order = order;
                    Outcome::Found
                }
                None => self.go_on_with_operations(),
            },
            Outcome::Exhausted if self.blocks.is_exact => Outcome::Exhausted,
            // The failed swaps may be the only obstacle, so search the blocks again without them.
            Outcome::Exhausted if self.blocks.is_exact_without_misses => {
                match Blocks::new(self.blocks.operations, false) {
                    Ok(blocks) => {
                        self.blocks = blocks;
                        self.go_on_with(self.blocks.search())
                    }
                    Err(_) => self.go_on_with_operations(),
                }
            }
            Outcome::Exhausted => self.go_on_with_operations(),
        }
    }

    fn order(&self) -> Vec<u32> {
        if self.plain.is_some() { self.order.clone() } else { self.search.order() }
    }

    fn steps(&self) -> u64 {
        self.steps + self.search.steps()
    }

    fn stuck(&self) -> Option<u32> {
        let stuck = self.search.stuck()?;
        Some(if self.plain.is_some() { self.blocks.stuck(stuck) } else { stuck })
    }

    fn core(&self) -> Option<Vec<u32>> {
        self.plain.as_ref().and(self.search.stuck()).map(|stuck| self.blocks.core(stuck))
    }

    fn states_when_stuck(&self) -> Vec<String> {
        if self.plain.is_some() { Vec::new() } else { self.search.states_when_stuck() }
    }

    fn bytes(&self) -> usize {
        self.search.bytes()
    }
}
