//! Checks a set to which each element is added once, and which is read as a whole.
//!
//! Sorted by size, the reads divide the history into blocks: the additions that a read has and the previous
//! read lacks, then the reads with that result. Each block precedes the next, and the order within a block is
//! free. So a linearization exists unless an operation returned before an operation of an earlier block was
//! called.
use super::{Operations, Shortcut, lifetimes::refuted};
use crate::{
    function::Function,
    hash::FastMap,
    history::{Answer, Packed},
    sort,
    symbol::Symbol,
};

struct Read {
    local: u32,
    elements: Vec<Symbol>,
}

pub(super) fn try_decide(operations: Operations<'_>) -> Shortcut {
    let mut additions = FastMap::<u32, u32>::default();
    let mut reads = Vec::new();
    for (local, operation) in operations.iter() {
        match (operation.class.function, operation.class.answer) {
            (Function::Add, answer) if answer != Answer::Bool(false) => {
                if additions.insert(operation.class.arguments[0].0, local).is_some() {
                    return Shortcut::DoesNotApply;
                }
            }
            (Function::Read, Answer::Array(node)) => {
                let elements = operations.history.interner().arrays().symbols(node);
                reads.push(Read { local, elements });
            }
            _ => return Shortcut::DoesNotApply,
        }
    }

    // The sort is stable, so reads that found the same set stay in call order.
    sort::by_number(&mut reads, |read| read.elements.len() as u64);
    let set = Set { operations, additions, reads };
    match set.blocks() {
        Ok(blocks) => set.ordered(&blocks),
        Err(core) => refuted(core),
    }
}

struct Set<'a> {
    operations: Operations<'a>,
    /// The additions, by their elements.
    additions: FastMap<u32, u32>,
    reads: Vec<Read>,
}

impl Set<'_> {
    fn get(&self, local: u32) -> &Packed {
        self.operations.get(local)
    }

    fn addition(&self, element: Symbol) -> Option<u32> {
        self.additions.get(&element.0).copied()
    }

    /// Returns the blocks, or a few operations that show that there are none.
    fn blocks(&self) -> Result<Vec<Vec<u32>>, Vec<u32>> {
        let mut blocks: Vec<Vec<u32>> = Vec::new();
        let mut is_read = vec![false; self.operations.len()];
        let mut found = 0;
        for (index, read) in self.reads.iter().enumerate() {
            let mut new = Vec::new();
            for &element in &read.elements {
                let Some(addition) = self.addition(element) else { return Err(vec![read.local]) };
                if !is_read[addition as usize] {
                    is_read[addition as usize] = true;
                    new.push(addition);
                }
            }

            found += new.len();
            if found != read.elements.len() {
                // The previous read has every element found so far, and this read lacks one of them.
                return Err(self.with_additions(&[index - 1, index], &[]));
            }
            if new.is_empty() && index > 0 {
                blocks.last_mut().expect("of the read before").push(read.local);
            } else {
                blocks.push(new);
                blocks.push(vec![read.local]);
            }
        }

        // An addition that no read saw took effect after all reads if it was answered, and otherwise not at
        // all.
        let is_late = |&local: &u32| {
            let operation = self.get(local);
            operation.class.function == Function::Add && !is_read[local as usize] && !operation.is_open()
        };
        blocks.push((0..self.operations.len() as u32).filter(is_late).collect());
        Ok(blocks)
    }

    fn ordered(&self, blocks: &[Vec<u32>]) -> Shortcut {
        let mut latest: Option<u32> = None;
        let mut order = Vec::with_capacity(self.operations.len());
        for block in blocks {
            if let Some(called) = latest {
                let is_too_early = |local: &&u32| self.get(**local).returned < self.get(called).call;
                if let Some(&early) = block.iter().find(is_too_early) {
                    return refuted(self.contradiction(called, early));
                }
            }

            // Operations are numbered by their calls, so sorting a block respects real time within it.
            let mut block = block.clone();
            block.sort_unstable();
            for &local in &block {
                if latest.is_none_or(|latest| self.get(latest).call < self.get(local).call) {
                    latest = Some(local);
                }
            }
            order.extend(block);
        }
        Shortcut::Order(order)
    }

    /// Returns the core for two operations that violate real time: `late` belongs to an earlier block, but
    /// was called after `early` had returned. The core also needs the read that puts their blocks in this
    /// order, unless one of the two is that read.
    fn contradiction(&self, late: u32, early: u32) -> Vec<u32> {
        let index = |local: u32| self.reads.iter().position(|read| read.local == local);
        let both = [late, early];
        let reads: Vec<usize> = both.into_iter().filter_map(index).collect();
        match reads[..] {
            // Both are additions. The first read that has the element of `late` lacks that of `early`.
            [] => {
                let element = self.get(late).class.arguments[0];
                let has_it = |read: &Read| read.elements.contains(&element);
                let witness = self.reads.iter().position(has_it).expect("its block ends with one");
                self.with_additions(&[witness], &both)
            }
            _ => self.with_additions(&reads, &both),
        }
    }

    /// Returns these reads, with the additions of all that they found.
    fn with_additions(&self, reads: &[usize], others: &[u32]) -> Vec<u32> {
        let mut core = others.to_vec();
        for &index in reads {
            let Read { local, elements } = &self.reads[index];
            core.push(*local);
            core.extend(elements.iter().filter_map(|&element| self.addition(element)));
        }
        core
    }
}
