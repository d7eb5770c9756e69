//! Shrinks counterexamples of sets that are read as a whole.
use crate::{
    History,
    function::Function,
    hash::{FastMap, FastSet},
    history::{Answer, Packed},
    sort,
    symbol::Symbol,
};

/// Returns the additions that no read saw. Each may be removed, unless another operation names its element.
pub(super) fn unseen<'a>(history: &History, kept: impl Iterator<Item = (u32, &'a Packed)>) -> Vec<Vec<u32>> {
    let mut additions = Vec::new();
    let mut seen = FastSet::default();
    for (local, operation) in kept {
        match (operation.class.function, operation.class.answer) {
            (Function::Add, _) => additions.push((local, operation.class.arguments[0])),
            (_, Answer::Array(node)) => seen.extend(history.interner().arrays().symbols(node)),
            _ => {
                seen.insert(operation.class.arguments[0]);
            }
        }
    }

    let mut groups = FastMap::<Symbol, Vec<u32>>::default();
    for (local, element) in additions.into_iter().filter(|(_, element)| !seen.contains(element)) {
        groups.entry(element).or_default().push(local);
    }
    let mut groups: Vec<Vec<u32>> = groups.into_values().collect();
    sort::by(&mut groups, Ord::cmp);
    groups
}
