//! Random histories against the definition, and long ones that are linearizable by construction.
use synod_linearizability::{
    DataType, History, HistoryBuilder, Op, Operation, Options, Output, Value, Verdict, check,
    generate::{Random, Workload, operations, unique_operations},
};

use crate::{brute_force, is_linearizable, of_type, violation};

/// How a random history is made.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Recipe {
    pub(crate) data_type: DataType,
    /// No value is put into the object twice.
    pub(crate) unique: bool,
    /// One in this many operations never returns.
    pub(crate) unanswered: u64,
}

impl Recipe {
    /// Returns a few operations with random intervals, many of which touch, and answers that are random or,
    /// half the time, those of a random order with one of them corrupted now and then.
    pub(crate) fn history(self, random: &mut Random) -> History {
        if random.below(2) == 0 {
            return self.random_answers(random);
        }

        let load = Workload {
            clients: 2 + random.below(4),
            operations: 2 + random.below(7),
            unanswered: if random.below(self.unanswered) == 0 { 1 + random.below(4) } else { 0 },
            duration: 1 + random.below(12),
            seed: random.next_number(),
            ..Workload::default()
        };
        let history = if self.unique {
            load.linearizable(self.data_type, unique_operations(self.data_type))
        } else {
            load.linearizable(self.data_type, operations(self.data_type, 3))
        };
        if random.below(3) == 0 { history } else { self.corrupted(&history, random) }
    }

    fn corrupted(self, history: &History, random: &mut Random) -> History {
        let mut operations = history.operations().collect::<Vec<_>>();
        let victim = random.below(operations.len() as u64) as usize;
        let outputs = operations
            .iter()
            .filter(|other| other.op.name() == operations[victim].op.name())
            .filter_map(|other| other.returned.as_ref().map(|end| end.output.clone()));
        let outputs = outputs.collect::<Vec<_>>();

        let other = outputs.get(random.below(outputs.len().max(1) as u64) as usize).cloned();
        if let (Some(end), Some(output)) = (&mut operations[victim].returned, other) {
            end.output = match output {
                Output::Bool(answer) => Output::Bool(!answer),
                other => other,
            };
        }
        of_type(self.data_type, operations)
    }

    fn random_answers(self, random: &mut Random) -> History {
        let keys = if self.data_type == DataType::KeyValue { 1 + random.below(2) } else { 0 };
        let count = 1 + random.below(8);
        let span = 2 + random.below(12);
        let operations = (0..count).map(|client| {
            let (op, output) = self.op(client, count, random);
            let call = random.below(span);
            let operation = Operation::called(client, call, op);
            let operation = if keys == 0 { operation } else { operation.on(random.below(keys) as i64) };
            match random.below(self.unanswered) {
                0 => operation,
                _ => operation.returned(call + random.below(5), output),
            }
        });
        of_type(self.data_type, operations.collect())
    }

    fn op(self, client: u64, count: u64, random: &mut Random) -> (Op, Output) {
        let few = if self.unique { count } else { 3 };
        let fresh = Value::Number(if self.unique { client } else { random.below(few) } as i64);
        let value = |random: &mut Random| Value::Number(random.below(few) as i64);
        let yes = Output::Bool(random.below(2) == 0);
        let taken = if random.below(4) == 0 { Output::Null } else { Output::Value(value(random)) };
        let some = |random: &mut Random| (0..random.below(4)).map(|_| value(random)).collect();
        let sum = |random: &mut Random| {
            let amount = random.below(3) as i64;
            let op = if random.below(3) == 0 { Op::FetchAdd(amount) } else { Op::Inc(amount) };
            (op, if random.below(2) == 0 { Output::Null } else { Output::Value(value(random)) })
        };

        match (self.data_type, random.below(6)) {
            (DataType::Register, 0..3) => (Op::Read, taken),
            (DataType::Register, _) => (Op::Write(fresh), Output::Null),
            (DataType::CasRegister, 0 | 1) => (Op::Read, taken),
            (DataType::CasRegister, 2 | 3) => (Op::Write(fresh), Output::Null),
            (DataType::CasRegister, _) => (Op::Cas { from: value(random), to: fresh }, yes),
            (DataType::KeyValue, 0 | 1) => match taken {
                Output::Value(read) if random.below(2) == 0 => {
                    (Op::Get, Output::Value(format!("{read}{}", value(random)).into()))
                }
                taken => (Op::Get, taken),
            },
            (DataType::KeyValue, 2) => (Op::Put(fresh), Output::Null),
            (DataType::KeyValue, 3) if !self.unique && random.below(2) == 0 => sum(random),
            (DataType::KeyValue, 3) => (Op::Append(fresh), Output::Null),
            (DataType::KeyValue, 4) => (Op::Delete, Output::Null),
            (DataType::KeyValue, _) => (Op::Cas { from: value(random), to: fresh }, yes),
            (DataType::Queue, 0..3) => (Op::Enq(fresh), Output::Null),
            (DataType::Queue, _) => (Op::Deq, taken),
            (DataType::Stack, 0..3) => (Op::Push(fresh), Output::Null),
            (DataType::Stack, _) => (Op::Pop, taken),
            (DataType::Set, 0..2) => (Op::Add(fresh), if self.unique { Output::Bool(true) } else { yes }),
            (DataType::Set, 2..4) => (Op::Remove(value(random)), yes),
            (DataType::Set, _) => (Op::Contains(value(random)), yes),
            (DataType::PriorityQueue, 0..3) => (Op::Insert(fresh), Output::Null),
            (DataType::PriorityQueue, _) => (Op::DeleteMin, taken),
            (DataType::Counter, 0..3) => sum(random),
            (DataType::Counter, _) => (Op::Read, Output::Value(value(random))),
            (DataType::Bank, 0..4) => {
                let mut account = || random.below(brute_force::ACCOUNTS as u64) as u32;
                (Op::Transfer { from: account(), to: account(), amount: 2 + random.below(10) as u32 }, yes)
            }
            (DataType::Bank, _) => {
                let mut balances = [10_i64; brute_force::ACCOUNTS];
                for _ in 0..random.below(3) {
                    balances[random.below(5) as usize] += random.below(10) as i64;
                }
                (Op::Read, Output::Array(balances.map(Value::from).to_vec()))
            }
            (DataType::AppendLog, 0..3) => (Op::Append(fresh), Output::Null),
            (DataType::AppendLog, _) => (Op::Read, Output::Array(some(random))),
            (_, kind) => {
                let owner = Value::Number(random.below(2) as i64);
                match kind {
                    0..2 if self.data_type == DataType::FencedLock && yes == Output::Bool(true) => {
                        (Op::Acquire { owner }, Output::Value((1 + random.below(4) as i64).into()))
                    }
                    0..3 => (Op::Acquire { owner }, yes),
                    _ => (Op::Release { owner }, yes),
                }
            }
        }
    }
}

/// Returns whether an order explains all that was answered before this response. If a client calls at the
/// very time of its last response, it is unknown which responses came before.
fn is_first(history: &History, wrong: usize) -> bool {
    let operations = history.operations().collect::<Vec<_>>();
    let moment = |number: usize| operations[number].returned.as_ref().map(|end| (end.at, number));
    let last = moment(wrong).expect("only an answer can be wrong");

    let is_tied = |one: &Operation| {
        let ends = |other: &Operation| other.returned.as_ref().is_some_and(|end| end.at == one.call);
        operations.iter().any(|other| other.client == one.client && ends(other))
    };
    if operations.iter().any(is_tied) {
        return true;
    }

    let mut before = HistoryBuilder::default().data_type(history.data_type());
    for (number, operation) in operations.iter().enumerate().filter(|(_, one)| one.call <= last.0) {
        let returned = if moment(number) < Some(last) { operation.returned.clone() } else { None };
        before.push(Operation { returned, ..operation.clone() }).expect("a history has a beginning");
    }
    brute_force::is_linearizable(&before.finish().expect("a history has a beginning"))
}

/// CI checks ten thousand histories; `SYNOD_HISTORIES=1000000 cargo test --release -- --include-ignored`
/// checks a million.
#[test]
#[ignore = "slow"]
fn all_types_agree_with_brute_force() {
    let asked = std::env::var("SYNOD_HISTORIES").map(|count| count.parse::<u64>().expect("a number"));
    let count = asked.unwrap_or(10_000).div_ceil(4 * DataType::ALL.len() as u64);
    for data_type in DataType::ALL {
        for (unique, unanswered) in [(false, 3), (false, u64::MAX), (true, 3), (true, u64::MAX)] {
            let recipe = Recipe { data_type, unique, unanswered };
            let mut random = Random::new(1);
            let mut linearizable = 0;
            for _ in 0..count {
                let history = recipe.history(&mut random);
                let expected = brute_force::is_linearizable(&history);
                linearizable += u64::from(expected);
                let text = || format!("{recipe:?}; brute force says {expected}:\n{}", history.to_jsonl());
                let violation = violation(&history);
                assert_eq!(violation.is_none(), expected, "{}", text());
                if let Some(violation) = violation {
                    assert!(is_first(&history, violation.stuck), "{violation}, but not first; {}", text());
                }
            }

            let good = count / 8..count * 7 / 8;
            assert!(good.contains(&linearizable), "{recipe:?}: {linearizable} of {count} are linearizable");
            println!("{recipe:?}: {count} histories, {linearizable} linearizable, no disagreement");
        }
    }
}

#[test]
#[ignore = "slow"]
fn what_is_linearizable_by_construction_is_found_so() {
    let with_few_values = |load: &Workload, data_type, values| {
        let history = load.linearizable(data_type, operations(data_type, values));
        assert!(is_linearizable(&history), "{data_type} {load:?}");
    };
    for seed in 0..4 {
        for data_type in DataType::ALL {
            let load = Workload { seed, operations: 200, clients: 3, ..Workload::default() };
            with_few_values(&load, data_type, 5);
            with_few_values(&Workload { unanswered: 3, keys: 2, ..load }, data_type, 5);
            // A fifth of the calls is never answered.
            let load = Workload { seed, operations: 1000, unanswered: 200, ..Workload::default() };
            let unique = load.linearizable(data_type, unique_operations(data_type));
            assert!(is_linearizable(&unique), "{data_type} {seed}");
        }

        let load = Workload { seed, clients: 10, operations: 1000, ..Workload::default() };
        with_few_values(&load, DataType::CasRegister, 5);
        with_few_values(&Workload { unanswered: 12, ..load }, DataType::CasRegister, 5);
        with_few_values(
            &Workload { operations: 3000, unanswered: 50, keys: 20, ..load },
            DataType::KeyValue,
            4,
        );
    }
}

/// A search that at first ignores which unanswered transfers took effect would not reach the wrong read
/// within these steps.
#[test]
fn a_wrong_answer_is_found_in_spite_of_a_few_lost_calls() {
    let load =
        Workload { seed: 3, clients: 5, operations: 1000, unanswered: 20, keys: 0, ..Workload::default() };
    let good = load.linearizable(DataType::Bank, unique_operations(DataType::Bank));
    let mut operations: Vec<Operation> = good.operations().collect();

    let balances = |operation: &Operation| match &operation.returned {
        Some(end) if matches!(end.output, Output::Array(_)) => Some(end.output.clone()),
        _ => None,
    };
    let late = (900..1000).find(|&index| balances(&operations[index]).is_some()).expect("a late read");
    let stale = operations[..500].iter().rev().find_map(balances).expect("an early read");
    operations[late].returned.as_mut().expect("it was answered").output = stale;

    let bad = History::new(operations).unwrap();
    let options = Options::default().steps(100_000).explain(false);
    assert!(matches!(check(&bad, &options), Verdict::NotLinearizable(_)));
    assert!(matches!(check(&good, &options), Verdict::Linearizable { .. }));
}

/// More operations are open at once than a 64-bit mask can hold.
#[test]
fn any_number_of_operations_may_be_open() {
    for clients in [64, 65, 128, 129, 200] {
        let writes = (0..clients).map(|client| {
            Operation::called(client, client, Op::Write((client as i64).into())).returned(1000, Output::Null)
        });
        let last =
            Operation::called(500, 2000, Op::Read).returned(2001, Output::Value((clients as i64 - 1).into()));
        assert!(is_linearizable(&History::new(writes.clone().chain([last])).unwrap()));
        let lost = Operation::called(900, 2000, Op::cas(0, 1));
        assert!(is_linearizable(&History::new(writes.chain([lost])).unwrap()));
    }
}
