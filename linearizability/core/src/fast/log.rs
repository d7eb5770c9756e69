//! Checks a log without duplicate values. Its reads must be prefixes of one another.
//!
//! The longest read gives the order of all values that were read, and unread values follow them. It only
//! remains to check that this order respects real time.
//!
//! The arrays that reads returned are interned in a prefix tree, so the prefixes of a read are its ancestors.
use super::{Operations, Shortcut};
use crate::{
    distinct,
    function::Function,
    hash::{FastMap, FastSet},
    history::Answer,
};

pub(super) fn try_decide(operations: Operations<'_>) -> Shortcut {
    let mut appends = FastMap::<u32, u32>::default();
    for (local, operation) in operations.iter() {
        if operation.class.function == Function::Append
            && appends.insert(operation.class.arguments[0].0, local).is_some()
        {
            return Shortcut::DoesNotApply;
        }
    }
    match chain(operations, &appends) {
        Ok(chain) => in_order(operations, chain),
        Err(core) => Shortcut::Core(core),
    }
}

/// The appends that some operation read, in their order, and for each length the reads of that many.
#[derive(Default)]
pub(super) struct Chain {
    pub(super) appends: Vec<u32>,
    /// Each pair has the number of appends that a read saw, and that read.
    pub(super) reads: Vec<(u32, u32)>,
}

fn chain(operations: Operations<'_>, appends: &FastMap<u32, u32>) -> Result<Chain, Vec<u32>> {
    let arrays = operations.history.interner().arrays();
    let reads = || {
        operations.iter().filter_map(|(local, operation)| match operation.class.answer {
            Answer::Array(node) => Some((local, node)),
            _ => None,
        })
    };
    let longest = reads().max_by_key(|&(_, node)| arrays.length(node));

    let mut lengths = FastMap::<u32, usize>::default();
    let mut chain = Chain::default();
    if let Some((read, node)) = longest {
        let values = arrays.symbols(node);
        let mut is_read = FastSet::default();
        for value in &values {
            // The value was never appended, or occurs twice.
            let append = *appends.get(&value.0).ok_or_else(|| vec![read])?;
            if !is_read.insert(value.0) {
                return Err(vec![append, read]);
            }
            chain.appends.push(append);
        }

        let mut prefix = Some(node);
        while let Some(node) = prefix {
            lengths.insert(node, arrays.length(node));
            prefix = arrays.pop(node).map(|(parent, _)| parent);
        }
    }

    for (read, node) in reads() {
        let Some(&length) = lengths.get(&node) else {
            // Neither of these two reads is a prefix of the other.
            let (other, _) = longest.expect("there is this read at least");
            let seen = arrays.symbols(node).into_iter().filter_map(|value| appends.get(&value.0).copied());
            return Err(distinct(chain.appends.iter().copied().chain(seen).chain([read, other])));
        };
        chain.reads.push((length as u32, read));
    }
    Ok(chain)
}

/// Returns the only order that the reads allow, or a core if that order violates real time.
pub(super) fn in_order(operations: Operations<'_>, mut chain: Chain) -> Shortcut {
    let mut is_read = vec![false; operations.numbers.len()];
    let mut order = Vec::with_capacity(operations.numbers.len());
    // Reads of the same length stay in call order.
    chain.reads.sort_unstable();
    let mut rest = chain.reads.iter().copied().peekable();
    for length in 0..=chain.appends.len() {
        if length > 0 {
            let append = chain.appends[length - 1];
            is_read[append as usize] = true;
            order.push(append);
        }
        while let Some((_, read)) = rest.next_if(|&(seen, _)| seen as usize == length) {
            order.push(read);
        }
    }
    // Answered appends that no read saw come after all reads. Unanswered ones need not have taken effect.
    let behind = operations.iter().filter(|(local, operation)| {
        operation.class.function == Function::Append && !operation.is_open() && !is_read[*local as usize]
    });
    order.extend(behind.map(|(local, _)| local));

    match overtaken(operations, &order) {
        None => Shortcut::Order(order),
        Some((later, earlier)) => {
            // The core keeps all earlier appends, because the read that orders the two has their values.
            let longest = chain.reads.last().map(|&(_, read)| read);
            Shortcut::Core(distinct(chain.appends.iter().copied().chain(longest).chain([later, earlier])))
        }
    }
}

/// Finds a violation of real time in `order`. Returns `(later, earlier)`, where `later` stands before
/// `earlier` although it was called after `earlier` had returned.
pub(crate) fn overtaken(operations: Operations<'_>, order: &[u32]) -> Option<(u32, u32)> {
    let mut latest = *order.first()?;
    for &local in order {
        if operations.get(local).returned < operations.get(latest).call {
            return Some((latest, local));
        }
        if operations.get(latest).call < operations.get(local).call {
            latest = local;
        }
    }
    None
}
