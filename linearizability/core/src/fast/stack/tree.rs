//! A tree over values in the order in which their pushes returned.
//!
//! The linearizability check of a stack uses it to split a history where the stack can be empty, and to find
//! a value that can lie at the bottom. In a `Lifetime`, `put` is the push and `take` is the pop. A value's
//! *interval* runs from the return of its push to the call of its pop: it is certainly in the stack then.
use super::super::lifetimes::Lifetime;

/// Segment tree; leaf `i` is value `i`, and values can be removed.
pub(super) struct Tree<'a> {
    lifetimes: &'a [Lifetime],
    size: usize,
    nodes: Vec<Node>,
}

/// A summary of the remaining values below a node.
#[derive(Clone, Copy)]
struct Node {
    has_values: bool,
    /// Moment `i` is the return of push `i`. This is the minimum, over the moments below, of the number of
    /// remaining intervals that cover the moment, excluding what ancestors add.
    covers: u32,
    /// A count that applies to all moments below. It may be subtracted again.
    added: u32,
    first_push_call: u64,
    last_pop_call: u64,
    last_pop_return: u64,
}

const GONE: Node = Node {
    has_values: false,
    covers: u32::MAX / 2,
    added: 0,
    first_push_call: u64::MAX,
    last_pop_call: 0,
    last_pop_return: 0,
};

impl<'a> Tree<'a> {
    pub(super) fn new(lifetimes: &'a [Lifetime]) -> Self {
        let size = lifetimes.len().next_power_of_two();
        let mut tree = Tree { lifetimes, size, nodes: vec![GONE; 2 * size] };
        for (index, lifetime) in lifetimes.iter().enumerate() {
            tree.nodes[size + index] = Node {
                has_values: true,
                covers: 0,
                added: 0,
                first_push_call: lifetime.put_call,
                last_pop_call: lifetime.take_call,
                last_pop_return: lifetime.take_return,
            };
        }

        for node in (1..size).rev() {
            tree.update_from_children(node);
        }
        for index in 0..lifetimes.len() {
            tree.cover(index, true);
        }
        tree
    }

    /// Returns the first value left in this range.
    pub(super) fn first(&self, start: usize, end: usize) -> Option<usize> {
        self.find(1, (0, self.size), (start, end), &|node| node.has_values)
    }

    /// Returns the first remaining value in this range whose push returns while no other value is certainly
    /// in the stack.
    pub(super) fn first_uncovered(&self, start: usize, end: usize) -> Option<usize> {
        self.find_uncovered(1, (0, self.size), (start, end), 0)
    }

    /// Returns a value that can lie at the bottom of this range.
    pub(super) fn bottom(&self, start: usize, end: usize) -> Option<usize> {
        let (first_return, last_call) = self.bounds(start, end)?;
        // The push must be able to precede every push of the range, and the pop to follow every pop.
        self.find(1, (0, self.size), (start, end), &|node| {
            node.has_values && node.first_push_call <= first_return && node.last_pop_return >= last_call
        })
    }

    pub(super) fn remove(&mut self, index: usize) {
        self.cover(index, false);
        let mut node = self.size + index;
        self.nodes[node] = GONE;
        while node > 1 {
            node /= 2;
            self.update_from_children(node);
        }
    }

    /// Returns the operations of all values left in a range.
    pub(super) fn core(&self, start: usize, end: usize) -> Vec<u32> {
        let left = (start..end).filter(|index| self.nodes[self.size + index].has_values);
        left.flat_map(|index| self.lifetimes[index].operations()).collect()
    }

    /// Returns the first return of a push, and the last call of a pop.
    fn bounds(&self, start: usize, end: usize) -> Option<(u64, u64)> {
        let first = self.first(start, end)?;
        let mut low = start + self.size;
        let mut high = end + self.size;
        let mut last_call = 0;
        while low < high {
            if low % 2 == 1 {
                last_call = last_call.max(self.nodes[low].last_pop_call);
                low += 1;
            }
            if high % 2 == 1 {
                high -= 1;
                last_call = last_call.max(self.nodes[high].last_pop_call);
            }
            low /= 2;
            high /= 2;
        }
        Some((self.lifetimes[first].put_return, last_call))
    }

    /// Returns the first leaf in `start..end` that `fits`, skipping each subtree whose summary does not.
    /// `node` spans the leaves `low..high`, and node 1 is the root.
    fn find(
        &self,
        node: usize,
        (low, high): (usize, usize),
        (start, end): (usize, usize),
        fits: &impl Fn(&Node) -> bool,
    ) -> Option<usize> {
        if high <= start || end <= low || !fits(&self.nodes[node]) {
            return None;
        }
        if node >= self.size {
            return Some(node - self.size);
        }
        let middle = usize::midpoint(low, high);
        self.find(2 * node, (low, middle), (start, end), fits)
            .or_else(|| self.find(2 * node + 1, (middle, high), (start, end), fits))
    }

    /// Descends as `find` does. `above` is the sum of `added` over the ancestors of `node`.
    fn find_uncovered(
        &self,
        node: usize,
        (low, high): (usize, usize),
        range: (usize, usize),
        above: u32,
    ) -> Option<usize> {
        let (start, end) = range;
        let current = &self.nodes[node];
        if high <= start || end <= low || !current.has_values || current.covers + above > 0 {
            return None;
        }
        if node >= self.size {
            return Some(node - self.size);
        }
        let middle = usize::midpoint(low, high);
        let above = above + current.added;
        self.find_uncovered(2 * node, (low, middle), range, above)
            .or_else(|| self.find_uncovered(2 * node + 1, (middle, high), range, above))
    }

    /// Adds a value's interval to the moments within it, or takes it away. Of values whose pushes returned at
    /// one moment, the earlier ones cover the later ones: nothing can be split between them.
    fn cover(&mut self, index: usize, add: bool) {
        let pop_call = self.lifetimes[index].take_call;
        let end = self.lifetimes.partition_point(|lifetime| lifetime.put_return < pop_call);
        self.change(1, (0, self.size), (index + 1, end), add);
    }

    fn change(&mut self, node: usize, (low, high): (usize, usize), range: (usize, usize), add: bool) {
        let (start, end) = range;
        if high <= start || end <= low || start >= end {
            return;
        }

        if start <= low && high <= end {
            let current = &mut self.nodes[node];
            if node < self.size {
                current.added = if add { current.added + 1 } else { current.added - 1 };
            }
            if current.has_values {
                current.covers = if add { current.covers + 1 } else { current.covers - 1 };
            }
            return;
        }

        let middle = usize::midpoint(low, high);
        self.change(2 * node, (low, middle), range, add);
        self.change(2 * node + 1, (middle, high), range, add);
        self.update_from_children(node);
    }

    fn update_from_children(&mut self, node: usize) {
        let left = self.nodes[2 * node];
        let right = self.nodes[2 * node + 1];
        let added = self.nodes[node].added;
        let has_values = left.has_values || right.has_values;
        self.nodes[node] = Node {
            has_values,
            covers: if has_values { left.covers.min(right.covers) + added } else { GONE.covers },
            added,
            first_push_call: left.first_push_call.min(right.first_push_call),
            last_pop_call: left.last_pop_call.max(right.last_pop_call),
            last_pop_return: left.last_pop_return.max(right.last_pop_return),
        };
    }
}
