//! Generates linearizable histories from a seed, for tests and benchmarks.
//!
//! Clients call one operation after the other; each operation takes effect at a moment between its call and
//! its return. So the history is linearizable by construction, and a checker that denies it is wrong.
use std::collections::BTreeMap;

use crate::{
    DataType, History, HistoryBuilder, Op, Operation, Output, Value,
    model::{AnyObject, Object},
    sort,
};

/// A keyed sequence of pseudo-random numbers (SplitMix64).
#[derive(Clone, Debug)]
pub struct Random(u64);

impl Random {
    /// Creates a generator. The same seed gives the same sequence.
    pub fn new(seed: u64) -> Self {
        Random(seed)
    }

    /// Returns the next number.
    pub fn next_number(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        mixed ^ (mixed >> 31)
    }

    /// Returns a number below `bound`, which is not zero.
    pub fn below(&mut self, bound: u64) -> u64 {
        self.next_number() % bound
    }
}

/// The parameters of a generated history.
#[derive(Clone, Debug)]
pub struct Workload {
    /// How many clients call at once.
    pub clients: u64,
    /// How many operations they call together.
    pub operations: u64,
    /// How many of these never get a response; the client continues under a new id.
    pub unanswered: u64,
    /// How many objects there are; with none, operations have no key, except those of a store.
    pub keys: u64,
    /// The maximum duration of an operation, in clock units. A fifth of it passes between two operations of a
    /// client.
    pub duration: u64,
    /// The seed of all random choices.
    pub seed: u64,
}

impl Default for Workload {
    fn default() -> Self {
        Workload { clients: 4, operations: 100, unanswered: 0, keys: 0, duration: 1000, seed: 0 }
    }
}

/// The client and the times of an operation.
struct Plan {
    client: u64,
    call: u64,
    /// When the operation takes effect.
    moment: u64,
    returned: Option<u64>,
}

impl Workload {
    /// Returns a linearizable history of this type; `op` chooses the `n`th operation that takes effect.
    pub fn linearizable(&self, data_type: DataType, mut op: impl FnMut(u64, &mut Random) -> Op) -> History {
        self.play(data_type, &mut op)
    }

    fn play(&self, data_type: DataType, op: &mut dyn FnMut(u64, &mut Random) -> Op) -> History {
        let object = model_of(data_type);
        let Workload { seed, keys, .. } = *self;
        let keys = if data_type == DataType::KeyValue { keys.max(1) } else { keys };
        let mut random = Random::new(seed);
        let mut plans = self.plans(&mut random);
        sort::by_number(&mut plans, |plan| plan.moment);

        // Run the operations one by one, in the order in which they take effect.
        let mut states = BTreeMap::<(Option<Value>, Option<Value>), _>::new();
        let mut operations = Vec::with_capacity(plans.len());
        for (number, plan) in plans.into_iter().enumerate() {
            let op = op(number as u64, &mut random);
            let key = (keys > 0).then(|| Value::Number(random.below(keys) as i64));
            let element = match &op {
                Op::Add(value) | Op::Remove(value) | Op::Contains(value) => Some(value.clone()),
                _ => None,
            };
            let state = states.entry((key.clone(), element)).or_insert_with(|| Object::initial(&object));
            let output: Output;
            (*state, output) = object.apply(state, &op).expect("an operation of that type");
            let operation = Operation { key, ..Operation::called(plan.client, plan.call, op) };
            operations.push(match plan.returned {
                Some(at) => operation.returned(at, output),
                None => operation,
            });
        }

        sort::by_number(&mut operations, |operation| operation.call);
        let mut builder = HistoryBuilder::default().data_type(data_type);
        for operation in operations {
            builder.push(operation).expect("an operation of that type");
        }
        builder.finish().expect("clients take turns")
    }

    fn plans(&self, random: &mut Random) -> Vec<Plan> {
        // Each entry is (time of the next call, client).
        let mut free =
            (0..self.clients).map(|client| (random.below(self.duration + 1), client)).collect::<Vec<_>>();
        let mut plans = Vec::with_capacity(self.operations as usize);
        let mut next_client = self.clients;
        for left in (1..=self.operations).rev() {
            let next = free.iter_mut().min().expect("there are clients");
            let (call, client) = *next;
            let lasts = random.below(self.duration + 1);
            let moment = call + random.below(lasts + 1);

            // Spread the remaining unanswered operations evenly over those that are left. Each one so far has
            // added a client id.
            let is_answered =
                random.below(left) >= self.unanswered.saturating_sub(next_client - self.clients);
            let thinks = random.below(self.duration / 5 + 1);
            *next = (call + lasts + thinks, if is_answered { client } else { next_client });
            if !is_answered {
                next_client += 1;
            }
            plans.push(Plan { client, call, moment, returned: is_answered.then_some(call + lasts) });
        }
        plans
    }
}

/// Returns the model that answers the generated operations.
fn model_of(data_type: DataType) -> AnyObject {
    let mut sample = HistoryBuilder::default().data_type(data_type);
    // The model of a bank depends on how many accounts it has.
    if data_type == DataType::Bank {
        let transfer = Op::Transfer { from: 0, to: ACCOUNTS - 1, amount: 0 };
        sample.push(Operation::called(0, 0, transfer)).expect("an operation of a bank");
    }
    AnyObject::of(&sample.finish().expect("at most one operation, of that type"))
}

/// Returns a generator of random operations on a few values.
pub fn operations(data_type: DataType, values: u64) -> impl FnMut(u64, &mut Random) -> Op {
    move |_, random| {
        let value = Value::Number(random.below(values) as i64);
        random_op(data_type, value, |random| Value::Number(random.below(values) as i64), random)
    }
}

/// Returns a generator of random operations that never writes, enqueues, pushes, adds or inserts a value
/// twice. The strings that it appends to a key can be split again.
pub fn unique_operations(data_type: DataType) -> impl FnMut(u64, &mut Random) -> Op {
    move |number, random| {
        // The priorities wrap around every 1,000 operations. If they only grew with time, the priority queue
        // would behave as a FIFO queue.
        let fresh = match data_type {
            DataType::PriorityQueue => (number % 1000) << 31 | number,
            _ => number,
        };
        // A swap should sometimes find the value that it expects.
        let old = |random: &mut Random| {
            let age = if random.below(2) == 0 { number.min(8) } else { number };
            Value::Number(number.saturating_sub(1 + random.below(age.max(1))) as i64)
        };
        let op = random_op(data_type, Value::Number(fresh as i64), old, random);
        match (data_type, op) {
            (DataType::KeyValue, Op::Append(value)) => Op::Append(format!(".{value}").into()),
            (_, op) => op,
        }
    }
}

/// How many accounts a random bank has.
const ACCOUNTS: u32 = 5;

fn random_op(
    data_type: DataType,
    fresh: Value,
    mut old: impl FnMut(&mut Random) -> Value,
    random: &mut Random,
) -> Op {
    match (data_type, random.below(6)) {
        (DataType::Register, 0..3) => Op::Read,
        (DataType::Register, _) => Op::Write(fresh),
        (DataType::CasRegister, 0 | 1) => Op::Read,
        (DataType::CasRegister, 2 | 3) => Op::Write(fresh),
        (DataType::CasRegister, _) => Op::Cas { from: old(random), to: fresh },
        (DataType::KeyValue, 0 | 1) => Op::Get,
        (DataType::KeyValue, 2) => Op::Put(fresh),
        (DataType::KeyValue, 3) => Op::Append(fresh),
        (DataType::KeyValue, 4) => Op::Delete,
        (DataType::KeyValue, _) => Op::Cas { from: old(random), to: fresh },
        (DataType::Queue, 0..3) => Op::Enq(fresh),
        (DataType::Queue, _) => Op::Deq,
        (DataType::Stack, 0..3) => Op::Push(fresh),
        (DataType::Stack, _) => Op::Pop,
        (DataType::Set, 0..2) => Op::Add(fresh),
        (DataType::Set, 2..4) => Op::Remove(old(random)),
        (DataType::Set, _) => Op::Contains(old(random)),
        (DataType::PriorityQueue, 0..3) => Op::Insert(fresh),
        (DataType::PriorityQueue, _) => Op::DeleteMin,
        (DataType::Counter, 0..3) => Op::Inc(1 + random.below(2) as i64),
        (DataType::Counter, _) => Op::Read,
        (DataType::Bank, 0..4) => {
            let mut account = || random.below(ACCOUNTS.into()) as u32;
            Op::Transfer { from: account(), to: account(), amount: 1 + random.below(8) as u32 }
        }
        (DataType::Bank, _) => Op::Read,
        (DataType::AppendLog, 0..3) => Op::Append(fresh),
        (DataType::AppendLog, _) => Op::Read,
        (DataType::Lock | DataType::ReentrantLock | DataType::FencedLock, kind) => {
            let owner = Value::Number(random.below(3) as i64);
            if kind < 3 { Op::Acquire { owner } } else { Op::Release { owner } }
        }
        (other, _) => {
            unreachable!("histories are generated of `DataType::ALL`, and {other} is not among them")
        }
    }
}
