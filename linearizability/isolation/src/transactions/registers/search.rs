//! Searches for an order of the transactions, by treating them as operations on one object that holds all
//! registers.
//!
//! In real time this is linearizability, which the checker of single operations decides, also where values
//! repeat.
use std::{
    hash::{Hash, Hasher},
    sync::Arc,
};

use crate::{
    Call, Model, Options, Value, check_model,
    hash::FastMap,
    transactions::{Operation, Order, Status, TransactionHistory},
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Found {
    /// An order exists.
    Order,
    /// No order exists, even for these transactions alone.
    None(Vec<u32>),
    /// The search reached its limit.
    Unknown,
}

/// Bounds of one search: about a second.
const MAX_STEPS: u64 = 2_000_000;
const MAX_MEMORY: usize = 1 << 30;

/// Returns an order that explains all reads and respects sessions and real time.
pub(super) fn in_real_time(history: &TransactionHistory, explain: bool, options: &Options) -> Found {
    find(history, options.clone().explain(explain), Order::RealTime)
}

/// Returns an order that explains all reads.
pub(super) fn in_any_order(history: &TransactionHistory, options: &Options) -> Found {
    find(history, options.clone().explain(true), Order::Data)
}

fn find(history: &TransactionHistory, options: Options, order: Order) -> Found {
    let mut keys = FastMap::<&Value, u32>::default();
    // Zero stands for the initial value.
    let mut values = FastMap::<&Value, u32>::default();
    if let Some(initial) = history.initial() {
        values.insert(initial, 0);
    }

    let mut numbers = Vec::new();
    let mut calls = Vec::new();
    for (number, transaction) in (0..).zip(history.transactions()) {
        if transaction.status == Status::Aborted {
            continue;
        }

        let mut steps = Vec::with_capacity(transaction.operations.len());
        for operation in &transaction.operations {
            let next = keys.len() as u32;
            let key = *keys.entry(operation.key()).or_insert(next);
            let next = values.len() as u32 + 1;
            let mut symbol = |value| *values.entry(value).or_insert(next);
            match operation {
                Operation::Append { value, .. } => steps.push(Step::Write(key, symbol(value))),
                Operation::Read { list: Some(found), .. } => {
                    steps.push(Step::Read(key, found.last().map_or(0, symbol)));
                }
                Operation::Read { list: None, .. } => {}
            }
        }

        let is_committed = transaction.status == Status::Committed;
        let (client, call, returned) = match order {
            // All transactions are concurrent, so each needs a client of its own.
            Order::Data => (u64::from(number), 0, Some(1)),
            _ => (transaction.client, transaction.call, transaction.returned),
        };
        let returned = if is_committed { returned.map(|at| (at, ())) } else { None };
        numbers.push(number);
        calls.push(Call { client, call, op: Steps(steps.into()), returned });
    }

    let store = Store { keys: keys.len() };
    let memory = options.memory.unwrap_or(MAX_MEMORY).min(MAX_MEMORY);
    let options = options.steps(MAX_STEPS).memory(memory);
    match check_model(&store, &calls, &options) {
        Ok(crate::Verdict::Linearizable { .. }) => Found::Order,
        Ok(crate::Verdict::NotLinearizable(violation)) => {
            Found::None(violation.counterexample.into_iter().map(|index| numbers[index]).collect())
        }
        _ => Found::Unknown,
    }
}

/// One access, as (key, value). Both are numbered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Step {
    Write(u32, u32),
    Read(u32, u32),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Steps(Arc<[Step]>);

struct Store {
    keys: usize,
}

impl Model for Store {
    type Op = Steps;
    type Output = ();
    type State = Memory;

    fn initial(&self) -> Memory {
        let row: Arc<[u32]> = vec![0; ROW].into();
        Memory { rows: vec![row; self.keys.div_ceil(ROW)].into(), hash: 0 }
    }

    fn step(&self, state: &Memory, op: &Steps, _: Option<&()>, next: &mut Vec<Memory>) {
        let mut after = state.clone();
        for step in &*op.0 {
            match *step {
                Step::Write(key, value) => after.write(key, value),
                Step::Read(key, value) if after.read(key) == value => {}
                Step::Read(..) => return,
            }
        }
        next.push(after);
    }

    fn heap_bytes(&self, state: &Memory) -> usize {
        // The search holds each state twice, and both share the rows.
        usize::midpoint(size_of_val(&*state.rows), ROW * size_of::<u32>())
    }

    fn is_read_only(&self, op: &Steps, _: Option<&()>) -> bool {
        op.0.iter().all(|step| matches!(step, Step::Read(..)))
    }
}

/// The values of all registers, in rows. States share their unchanged rows.
#[derive(Clone, Debug)]
struct Memory {
    rows: Arc<[Arc<[u32]>]>,
    /// A hash of the registers that do not hold their first value.
    hash: u64,
}

const ROW: usize = 32;

impl Memory {
    fn read(&self, key: u32) -> u32 {
        self.rows[key as usize / ROW][key as usize % ROW]
    }

    fn write(&mut self, key: u32, value: u32) {
        let before = self.read(key);
        if before == value {
            return;
        }
        self.hash ^= mixed(key, before) ^ mixed(key, value);
        let row = &mut Arc::make_mut(&mut self.rows)[key as usize / ROW];
        Arc::make_mut(row)[key as usize % ROW] = value;
    }
}

/// Hashes one register. The hashes are combined by XOR, so that a write can update the total.
fn mixed(key: u32, value: u32) -> u64 {
    if value == 0 {
        return 0;
    }
    let word = (u64::from(key) << 32 | u64::from(value)).wrapping_mul(0x9E37_79B9_7F4A_7C15);
    (word ^ (word >> 29)).wrapping_mul(0xBF58_476D_1CE4_E5B9)
}

impl PartialEq for Memory {
    fn eq(&self, other: &Self) -> bool {
        let is_same = |(one, other): (&Arc<[u32]>, &Arc<[u32]>)| Arc::ptr_eq(one, other) || one == other;
        self.hash == other.hash && self.rows.iter().zip(&*other.rows).all(is_same)
    }
}

impl Eq for Memory {}

impl Hash for Memory {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(self.hash);
    }
}
