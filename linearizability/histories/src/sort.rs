//! Stable sorts that are compiled once.
//!
//! Each call of a slice's `sort_by_key` compiles a new copy of the whole sort, which takes about half a
//! second of a release build. These functions sort indices with shared code, and then move the items. They
//! allocate, so inner loops use the slice's own methods.
use std::cmp::Ordering;

/// Sorts by a number, about as fast as [`slice::sort_by_key`] does.
pub fn by_number<T>(items: &mut [T], key: impl Fn(&T) -> u64) {
    if !items.is_sorted_by_key(&key) {
        let order = order_of_numbers(items.iter().map(key).zip(0..).collect());
        arrange(items, order);
    }
}

/// Sorts by any key, which is computed once for each item. Each comparison is an indirect call.
pub fn by_key<T, K: Ord>(items: &mut [T], key: impl FnMut(&T) -> K) {
    let keys: Vec<K> = items.iter().map(key).collect();
    arrange(items, order(keys.len(), &|one, other| keys[one].cmp(&keys[other])));
}

/// Sorts by a comparison, which is an indirect call.
pub fn by<T>(items: &mut [T], compare: impl Fn(&T, &T) -> Ordering) {
    let order = order(items.len(), &|one, other| compare(&items[one], &items[other]));
    arrange(items, order);
}

#[inline(never)]
fn order_of_numbers(mut numbered: Vec<(u64, usize)>) -> Vec<usize> {
    numbered.sort_by_key(|&(number, _)| number);
    numbered.into_iter().map(|(_, position)| position).collect()
}

#[inline(never)]
fn order(length: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    let mut indices: Vec<usize> = (0..length).collect();
    indices.sort_by(|&one, &other| compare(one, other));
    indices
}

/// Moves the item at `order[index]` to `index`, one cycle of the permutation after the other.
fn arrange<T>(items: &mut [T], mut order: Vec<usize>) {
    for start in 0..order.len() {
        let mut index = start;
        loop {
            // Setting `order[index]` to `index` marks this position as done.
            let from = std::mem::replace(&mut order[index], index);
            if from == start {
                break;
            }
            items.swap(index, from);
            index = from;
        }
    }
}

#[cfg(test)]
mod tests {
    /// All lists of up to five items with four keys cover every permutation of four, and many ties.
    #[test]
    fn each_sort_agrees_with_the_stable_sort_of_slices() {
        for length in 0..=5 {
            for keys in 0..4_u64.pow(length) {
                let items: Vec<_> =
                    (0..length).map(|position| ((keys >> (2 * position)) & 3, position)).collect();
                let [mut expected, mut by_number, mut by_key, mut by] = [(); 4].map(|()| items.clone());
                expected.sort_by_key(|item| item.0);
                super::by_number(&mut by_number, |item| item.0);
                super::by_key(&mut by_key, |item| item.0);
                super::by(&mut by, |one, other| one.0.cmp(&other.0));
                assert_eq!([&by_number, &by_key, &by], [&expected; 3]);
            }
        }
    }
}
