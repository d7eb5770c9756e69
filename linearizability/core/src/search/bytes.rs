//! Estimates the memory that searches allocate, which exceeds the sizes of their values.

/// Returns the size of an allocation of `size` bytes: allocators add a word, and round up.
pub(crate) fn block(size: usize) -> usize {
    if size == 0 { 0 } else { (size + 8).next_multiple_of(16).max(32) }
}

/// Returns the size of a hash table that has `len` entries of `size` bytes, and room for `capacity`.
///
/// Each bucket has a control byte, and an eighth of the buckets stays empty. A full table is copied into one
/// of twice its size, and both exist for that time. So a table that is almost full counts three times, and a
/// search stops before it grows beyond its bound.
pub(crate) fn table(len: usize, capacity: usize, size: usize) -> usize {
    let bytes = capacity * (size + 1) * 8 / 7;
    if len > capacity - capacity / 16 { 3 * bytes } else { bytes }
}

#[cfg(test)]
mod tests {
    use crate::{Model, search::transitions::Transitions};

    struct Count;

    impl Model for Count {
        type Op = ();
        type Output = ();
        type State = u64;

        fn initial(&self) -> u64 {
            0
        }

        fn step(&self, count: &u64, (): &(), _: Option<&()>, next: &mut Vec<u64>) {
            next.push(count + 1);
        }
    }

    /// A bound is checked between slices of 1,000 steps. If the estimate jumped within a slice, the memory
    /// would be taken already.
    #[test]
    fn the_growth_of_a_table_is_counted_before_it_happens() {
        // A table of 2^17 buckets is full at this many entries.
        const FULL: u32 = 7 << 14;
        let mut transitions = Transitions::new(&Count, vec![((), None)]);
        let mut bytes_after = |states: std::ops::Range<u32>| {
            for state in states {
                assert!(transitions.step(state, 0, 0).is_some());
            }
            transitions.bytes()
        };
        let before = bytes_after(0..FULL - 500);
        let after = bytes_after(FULL - 500..FULL + 500);
        assert!(after <= before, "{before} bytes became {after}");
    }
}
