//! The states that a search has found, and an estimate of their memory.
//!
//! A step leaves most variables unchanged, and most values recur. So each value is stored once, and a state is a row of their numbers.
use std::{
    collections::{HashMap, HashSet},
    rc::Rc,
    sync::Arc,
};

use tla_checker::ast::Value;

pub(super) type Row = Rc<[u32]>;

/// The number of a state, and that of an action.
pub(super) type Edge = (usize, Option<u32>);

#[derive(Default)]
pub(super) struct Store {
    values: Vec<Value>,
    value_numbers: HashMap<Value, u32>,
    /// The addresses of the allocations that `bytes` includes. Values share most of their parts.
    counted: HashSet<usize>,
    /// The states in the order in which they were found, each with the edge back to its predecessor.
    pub(super) states: Vec<(Row, Option<Edge>)>,
    state_numbers: HashMap<Row, usize>,
    pub(super) bytes: usize,
}

/// The tables' overhead for each value, allocation and state. They double when they grow, and hold both sizes for a moment.
const VALUE_BYTES: usize = 150;
const ALLOCATION_BYTES: usize = 90;
const STATE_BYTES: usize = 190;

impl Store {
    pub(super) fn value(&self, number: u32) -> &Value {
        &self.values[number as usize]
    }

    pub(super) fn values<'a>(&'a self, row: &'a [u32]) -> impl Iterator<Item = &'a Value> {
        row.iter().map(|number| self.value(*number))
    }

    pub(super) fn number_of_value(&mut self, value: &Value) -> u32 {
        let next = self.values.len() as u32;
        let number = *self.value_numbers.entry(value.clone()).or_insert(next);
        if number == next {
            self.bytes += VALUE_BYTES;
            self.count(value);
            self.values.push(value.clone());
        }
        number
    }

    pub(super) fn find(&self, row: &[u32]) -> Option<usize> {
        self.state_numbers.get(row).copied()
    }

    pub(super) fn add(&mut self, row: Row, from: Option<Edge>) -> usize {
        let number = self.states.len();
        self.bytes += STATE_BYTES + size_of_val(&*row);
        self.state_numbers.insert(row.clone(), number);
        self.states.push((row, from));
        number
    }

    /// Adds the allocations of a value to `bytes`, except those that are counted already.
    fn count(&mut self, value: &Value) {
        let Some((address, _, bytes)) = allocation(value) else { return };
        if !self.counted.insert(address) {
            return;
        }
        self.bytes += ALLOCATION_BYTES + bytes;
        each_part(value, &mut |part| self.count(part));
    }
}

/// Returns the address of what a value points to, the number of its owners, and its bytes.
fn allocation(value: &Value) -> Option<(usize, usize, usize)> {
    fn of<T: ?Sized>(it: &Arc<T>, bytes: usize) -> Option<(usize, usize, usize)> {
        Some((Arc::as_ptr(it).addr(), Arc::strong_count(it), bytes))
    }
    // A node of a B-tree has room for eleven entries, and about six are used in a large tree.
    let tree = |entries: usize, entry: usize| {
        (if entries <= 11 { entries.min(1) } else { entries / 5 }) * (11 * entry + 32)
    };
    match value {
        Value::Bool(_) | Value::Int(_) | Value::IntSet(_) | Value::Model(_) => None,
        Value::Str(text) => of(text, text.len()),
        Value::Tuple(items) => of(items, items.capacity() * size_of::<Value>()),
        Value::Set(elements) => of(elements, tree(elements.len(), size_of::<Value>())),
        Value::Fn(pairs) => of(pairs, tree(pairs.len(), size_of::<(Value, Value)>())),
        Value::Record(fields) => of(fields, tree(fields.len(), size_of::<(Arc<str>, Value)>())),
    }
}

fn each_part(value: &Value, visit: &mut impl FnMut(&Value)) {
    match value {
        Value::Tuple(items) => items.iter().for_each(visit),
        Value::Set(elements) => elements.iter().for_each(visit),
        Value::Fn(pairs) => pairs.iter().flat_map(|(key, it)| [key, it]).for_each(visit),
        Value::Record(fields) => fields.values().for_each(visit),
        _ => {}
    }
}

/// Returns the bytes that this value shares with no other. For a value that was just computed, these are newly allocated.
pub(super) fn own_bytes(value: &Value) -> usize {
    let Some((_, 1, mut bytes)) = allocation(value) else { return 0 };
    each_part(value, &mut |part| bytes += own_bytes(part));
    bytes + ALLOCATION_BYTES
}

/// Counts a value and all values nested in it. The time to copy, hash or compare it grows with this number.
pub(super) fn parts(value: &Value) -> usize {
    let mut count = 1;
    each_part(value, &mut |part| count += parts(part));
    count
}
