//! Registers and keys of which most values were written once (Gibbons & Korach 1997, §4, and what it leaves open).
//!
//! When a value was written once, it is known whom a read saw. A write, the reads that saw it, the swap or the append
//! that replaced it, the reads that saw *that*, and so on, follow one another in every linearization: they are a *block*, and
//! take place as one operation would. What is left to find is the order of the blocks, and most blocks
//! are alike: they overwrite whatever was there, and leave what nobody will look for. So the search has next to nothing to
//! choose, however many clients there are, and whether they got answers or not: a write without an answer took place if
//! somebody saw it, and need not have taken place otherwise.
//!
//! What remains of the old difficulty are values that were written more than once: "nothing", above all, by each delete. Their
//! reads are operations of their own, and so are swaps that failed when it is not certain that something else was there.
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
    History,
    fast::Operations,
    function::Function,
    objects::Object,
    search::{Outcome, Sequence, start::Problem, transitions::Transitions, turns::AnySearch},
};

/// Why there is no order of blocks to look for.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Impossible {
    /// These operations have no linearization.
    Core(Vec<u32>),
    /// It is not known which write some operation saw.
    Unclear,
}

impl Impossible {
    fn core(operations: impl IntoIterator<Item = u32>) -> Self {
        let mut core = operations.into_iter().collect::<Vec<_>>();
        core.sort_unstable();
        core.dedup();
        Impossible::Core(core)
    }
}

/// Begins the search over single operations, which decides what the blocks leave open.
type Plain<'a> = Box<dyn FnOnce() -> Box<dyn AnySearch + 'a> + Send + 'a>;

/// What is known of a register or a key once its blocks are built.
pub(crate) enum Begun<'a> {
    /// These operations have no linearization.
    Refuted(Vec<u32>),
    Searching(Box<dyn AnySearch + 'a>),
}

/// Begins to judge an object; `None` if blocks do not help with it.
pub(crate) fn begin<'a>(history: &'a History, object: &'a Object, plain: Plain<'a>) -> Option<Begun<'a>> {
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

/// Whether many of the first writes have the same values: then it is seldom known which write a read saw, and blocks are not
/// worth the time to build them.
fn has_few_values(operations: Operations<'_>) -> bool {
    let (mut writes, mut values) = (0, 0_u64);
    for (_, operation) in operations.iter().take(256) {
        let value = match operation.class.function {
            Function::Write | Function::Put | Function::Append => operation.class.arguments[0],
            Function::Cas => operation.class.arguments[1],
            _ => continue,
        };
        writes += 1;
        // Numbers of many clients may differ in their first digits alone.
        values |= 1 << (value.0.wrapping_mul(0x9E37_79B9) >> 26);
        if writes == 32 {
            break;
        }
    }
    writes > 4 && values.count_ones() * 2 < writes
}

/// The blocks of an object, on a line of time.
struct Blocks<'a> {
    operations: Operations<'a>,
    versions: Versions,
    timeline: Timeline,
    blocks: Vec<Block>,
    /// The operations of all blocks, block by block, each block's in the order in which they take place.
    members: Vec<u32>,
    /// Whether the history has no order if the blocks have none.
    is_exact: bool,
    /// Whether `is_exact` would hold if the failed swaps were left out.
    is_exact_without_misses: bool,
}

impl<'a> Blocks<'a> {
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
        // A failed swap may take place in the middle of a block, which is one moment here.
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

    /// An operation of the part of the timeline that a search could not get past.
    fn stuck(&self, place: u32) -> u32 {
        match self.timeline.parts[place as usize] {
            Part::Whole(block) | Part::First(block) => self.members_of(block)[0],
            Part::Rest(block) => self.members_of(block)[1],
            Part::Single(operation) => operation,
        }
    }

    /// Operations that have no linearization, if the search could not get past this part of the timeline.
    fn core(&self, place: u32) -> Vec<u32> {
        let mut until = match self.timeline.parts[place as usize] {
            Part::Whole(block) | Part::First(block) | Part::Rest(block) => {
                self.blocks[block as usize].first_return
            }
            Part::Single(operation) => self.operations.get(operation).returned + 1,
        };
        let zones = self.blocks.iter().filter(|block| block.has_zone() && block.first_return <= until);
        until = zones.map(|zone| zone.last_call).fold(until, u64::max);
        let is_called = |&local: &u32| self.operations.get(local).call < until;
        let mut core = Vec::new();
        for &part in &self.timeline.parts {
            match part {
                Part::Whole(block) | Part::Rest(block) => {
                    let members = self.members_of(block);
                    core.extend(members.iter().filter(|_| members.iter().any(is_called)));
                }
                Part::First(_) => {}
                Part::Single(operation) => core.extend(Some(operation).filter(is_called)),
            }
        }
        core.sort_unstable();
        core
    }
}

/// A search over blocks; if that leaves something open, another one over operations.
struct BlockSearch<'a> {
    search: Box<dyn AnySearch + 'a>,
    blocks: Blocks<'a>,
    /// The search over operations; `None` once it has begun.
    plain: Option<Plain<'a>>,
    /// The steps of the searches before the current one.
    steps: u64,
    order: Vec<u32>,
}

impl<'a> BlockSearch<'a> {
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
