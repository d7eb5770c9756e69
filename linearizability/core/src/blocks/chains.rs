//! Groups operations that are consecutive in every linearization.
//!
//! A version of the register is *unique* if only one write can have produced it. Its reads, and the
//! compare-and-set or append that replaced it, then belong to the block of that write.
use super::{
    Impossible,
    versions::{Effect, INITIAL, NONE, Versions},
};
use crate::fast::Operations;

/// One operation, or several that no other write can separate: the write of a unique version, its reads, the
/// swap or append that replaced it, the reads of that version, and so on.
#[derive(Clone, Copy, Debug)]
pub(super) struct Block {
    /// Its operations are `Chains::order[start..end]`, in their order.
    pub(super) start: u32,
    pub(super) end: u32,
    /// The first return in it, and the last call, counted from 1; the initial value was written at 0.
    pub(super) first_return: u64,
    pub(super) last_call: u64,
    /// The version that it needs to find, or `NONE` for any; and the version that it leaves, or `NONE` if no
    /// operation sees that.
    pub(super) finds: u32,
    pub(super) leaves: u32,
    /// Whether it only reads.
    pub(super) is_read: bool,
    /// Whether it need not have taken effect.
    pub(super) is_optional: bool,
}

/// A failed swap, and the version that it expected.
#[derive(Clone, Copy, Debug)]
pub(super) struct Miss {
    pub(super) operation: u32,
    pub(super) version: u32,
}

pub(super) struct Chains<'a> {
    pub(super) versions: &'a Versions,
    pub(super) order: Vec<u32>,
    pub(super) blocks: Vec<Block>,
    /// For each version, its block and the operation that replaced it there.
    pub(super) block_of: Vec<u32>,
    pub(super) replaced_by: Vec<u32>,
    pub(super) misses: Vec<Miss>,
    /// Unanswered writes that no operation saw. Only a failed swap can show that they took effect.
    pub(super) unseen: Vec<u32>,
    /// Whether some unanswered swap may have succeeded although no operation saw its value. Such swaps are
    /// left out.
    pub(super) has_unseen_swaps: bool,
    /// Whether something was left out that may explain a read.
    pub(super) is_incomplete: bool,
}

impl<'a> Chains<'a> {
    pub(super) fn new(operations: Operations<'_>, versions: &'a Versions) -> Result<Self, Impossible> {
        let count = versions.list.len();
        let mut chains = Chains {
            order: Vec::with_capacity(operations.len()),
            blocks: Vec::with_capacity(operations.len()),
            block_of: vec![NONE; count],
            replaced_by: vec![NONE; count],
            misses: Vec::new(),
            unseen: Vec::new(),
            has_unseen_swaps: false,
            is_incomplete: false,
            versions,
        };
        let mut links =
            Links { readers: vec![(NONE, NONE); count], next_reader: vec![NONE; operations.len()] };

        // Each block begins with one of these.
        let mut first = Vec::new();
        let mut unseen_swaps = Vec::new();
        for (local, &effect) in (0..).zip(&versions.effects) {
            let is_open = operations.get(local).is_open();
            match effect {
                Effect::Read(version) if chains.is_unique(version) => links.add(version, local),
                Effect::Miss(version) => chains.misses.push(Miss { operation: local, version }),
                Effect::Write(to) if is_open && !chains.is_seen(to) => chains.unseen.push(local),
                Effect::Swap { from, to } if is_open && !chains.is_seen(to) => unseen_swaps.push(from),
                // The key never held the value that this swap expected, so the swap cannot have succeeded.
                Effect::Swap { from: NONE, .. } => {}
                // The swap may or may not have replaced the version that it found.
                Effect::Swap { from, to }
                    if is_open && !chains.must_be_written(to) && chains.is_unique(from) =>
                {
                    chains.is_incomplete = true;
                }
                Effect::Swap { from, .. } if chains.is_unique(from) => {
                    let other = std::mem::replace(&mut chains.replaced_by[from as usize], local);
                    // The key held a unique version only once, so two swaps cannot both have replaced it.
                    if other != NONE {
                        return Err(chains.replaced_twice(from, [other, local]));
                    }
                }
                _ => first.push(local),
            }
        }

        let is_left = |&from: &u32| from != NONE && chains.replaced_by[from as usize] == NONE;
        chains.has_unseen_swaps = unseen_swaps.iter().any(is_left);
        chains.link(operations, &links, &first)?;
        Ok(chains)
    }

    pub(super) fn is_unique(&self, version: u32) -> bool {
        version != NONE && self.versions.list[version as usize].is_unique()
    }

    /// Returns whether the only possible writer of this version certainly took effect.
    fn must_be_written(&self, version: u32) -> bool {
        self.is_unique(version) && self.versions.list[version as usize].is_certain
    }

    fn is_seen(&self, version: u32) -> bool {
        version != NONE && self.versions.list[version as usize].is_seen()
    }

    /// Builds the block of the initial value, and one block for each operation in `first`.
    fn link(&mut self, operations: Operations<'_>, links: &Links, first: &[u32]) -> Result<(), Impossible> {
        if self.is_unique(INITIAL) && self.is_seen(INITIAL) {
            self.follow(INITIAL, links);
            self.close(operations, 0, (NONE, INITIAL))?;
        }

        for &local in first {
            let start = self.order.len();
            self.order.push(local);
            let finds = match self.versions.effects[local as usize] {
                Effect::Swap { from, .. } | Effect::Read(from) => from,
                Effect::Write(_) | Effect::Miss(_) => NONE,
            };
            if let Some(version) = self.versions.left_by(local) {
                self.follow(version, links);
            }
            self.close(operations, start, (finds, NONE))?;
        }

        // Look for swaps that no write leads to: each found the value of another such swap.
        let is_linked = |version: u32| self.block_of[version as usize] != NONE;
        let unlinked = (0..self.versions.list.len() as u32)
            .find(|&version| self.replaced_by[version as usize] != NONE && !is_linked(version));
        match unlinked {
            Some(version) => Err(self.cycle_of_swaps(version)),
            None => Ok(()),
        }
    }

    /// Returns the contradiction that no write leads to the swaps that follow this version.
    fn cycle_of_swaps(&self, version: u32) -> Impossible {
        let mut core = Vec::new();
        let mut next = version;
        loop {
            let swap = self.replaced_by[next as usize];
            core.push(swap);
            core.push(self.versions.list[next as usize].witness);
            match self.versions.left_by(swap) {
                Some(left) if left != version && left != NONE => next = left,
                _ => return Impossible::core(core),
            }
        }
    }

    /// Adds all operations that must follow the write of this version: its readers, what replaced it, and so
    /// on.
    fn follow(&mut self, mut version: u32, links: &Links) {
        while self.is_unique(version) {
            self.block_of[version as usize] = self.blocks.len() as u32;
            self.order.extend(links.readers_of(version));
            let next = self.replaced_by[version as usize];
            if next == NONE {
                return;
            }
            self.order.push(next);
            version = self.versions.left_by(next).expect("a swap leaves something");
        }
    }

    /// Makes a block of the operations from `start` on, if they can have taken effect in their order. `finds`
    /// is the version that its first operation needs. `initial` is `INITIAL` for the block of the initial
    /// value, and otherwise `NONE`.
    fn close(
        &mut self,
        operations: Operations<'_>,
        start: usize,
        (finds, initial): (u32, u32),
    ) -> Result<(), Impossible> {
        let mut first_return = u64::MAX;
        let mut last_call = 0;
        for &local in &self.order[start..] {
            let operation = operations.get(local);
            // This operation returned before an earlier member of the block was called, against the block's
            // order.
            if operation.returned < last_call {
                return Err(Impossible::core(self.order[start..].iter().copied()));
            }
            first_return = first_return.min(operation.returned);
            last_call = last_call.max(operation.call);
        }

        let written = self.order[start..].iter().rev().find_map(|&local| self.versions.left_by(local));
        let first = self.order.get(start).copied();
        let is_optional = first.is_some_and(|first| {
            let is_certain = self.versions.left_by(first).is_some_and(|left| self.must_be_written(left));
            operations.get(first).is_open() && !is_certain
        });

        self.blocks.push(Block {
            start: start as u32,
            end: self.order.len() as u32,
            first_return: if initial == INITIAL { 0 } else { first_return.saturating_add(1) },
            last_call: last_call + 1,
            finds,
            leaves: written.unwrap_or(if initial == INITIAL { INITIAL } else { finds }),
            is_read: written.is_none() && initial != INITIAL,
            is_optional,
        });
        Ok(())
    }

    /// Returns whether the key holds one version throughout a block.
    pub(super) fn holds_one_version(&self, block: &Block) -> bool {
        let is_initial = block.first_return == 0;
        let writes = |&local: &u32| self.versions.left_by(local).is_some();
        let rest = &self.order[block.start as usize..block.end as usize];
        !rest.iter().skip(usize::from(!is_initial)).any(writes)
    }

    /// Returns the contradiction that two swaps replaced the same version, with the operations that show it.
    fn replaced_twice(&self, from: u32, swaps: [u32; 2]) -> Impossible {
        let witness = |version: u32| self.versions.list[version as usize].witness;
        let left = swaps.into_iter().filter_map(|swap| self.versions.left_by(swap));
        let shown = left.filter(|&left| self.is_seen(left)).map(witness);
        Impossible::core(shown.chain(swaps).chain([witness(from)]))
    }
}

/// The readers of each version, in call order.
struct Links {
    /// The first reader of each version, and the last one.
    readers: Vec<(u32, u32)>,
    next_reader: Vec<u32>,
}

impl Links {
    fn add(&mut self, version: u32, reader: u32) {
        let (first, last) = &mut self.readers[version as usize];
        if *first == NONE {
            *first = reader;
        } else {
            self.next_reader[*last as usize] = reader;
        }
        *last = reader;
    }

    fn readers_of(&self, version: u32) -> impl Iterator<Item = u32> {
        let (first, _) = self.readers[version as usize];
        let next = |&reader: &u32| Some(self.next_reader[reader as usize]).filter(|&next| next != NONE);
        std::iter::successors(Some(first).filter(|&first| first != NONE), next)
    }
}
