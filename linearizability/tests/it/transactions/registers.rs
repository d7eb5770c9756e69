//! Checks the verdicts for transactions on registers against an oracle. For each possible order of the
//! writes, the oracle turns the registers into lists with that order, and runs the checker for lists. A model
//! holds if it holds for some order.
//!
//! On a register, `Operation::append` is a write. Each random transaction writes its own index, so a value
//! identifies its writer.
use synod_linearizability::{
    Value,
    generate::Random,
    transactions::{Model, Operation, Status, Transaction, TransactionHistory, Verdict, check},
};

const KEYS: i64 = 2;

/// Returns a few transactions; each reads some registers and then writes some, and finds what some
/// transaction wrote, or nothing.
fn history(random: &mut Random) -> Vec<Transaction> {
    let count = 2 + random.below(4) as i64;
    let mut writes: Vec<Vec<i64>> = vec![Vec::new(); count as usize];
    for written in &mut writes {
        for key in 0..KEYS {
            if random.below(2) == 0 {
                written.push(key);
            }
        }
    }

    let mut clocks = vec![0; 2 + random.below(2) as usize];
    let mut next_client = clocks.len() as u64;
    let mut ids: Vec<u64> = (0..next_client).collect();
    let mut transactions = Vec::new();

    for (number, written) in (0..).zip(&writes) {
        let mut operations = Vec::new();
        for key in 0..KEYS {
            if random.below(2) == 0 {
                continue;
            }
            let is_other = |&other: &i64| other != number && writes[other as usize].contains(&key);
            let others: Vec<i64> = (0..count).filter(is_other).collect();
            let found = others.get(random.below(others.len() as u64 + 1) as usize);
            let list = found.map(|&writer| Value::from(writer)).into_iter().collect();
            operations.push(Operation::Read { key: key.into(), list: Some(list) });
        }
        operations.extend(written.iter().map(|&key| Operation::append(key, number)));

        let client = random.below(clocks.len() as u64) as usize;
        let call = clocks[client] + random.below(6);
        let end = call + random.below(6);
        clocks[client] = end + 1;
        let transaction = Transaction::called(ids[client], call, operations);
        transactions.push(if random.below(8) == 0 {
            ids[client] = next_client;
            next_client += 1;
            transaction
        } else {
            transaction.committed(end)
        });
    }
    transactions
}

/// Marks the transactions that are known to have taken effect.
fn live(transactions: &[Transaction]) -> Vec<bool> {
    let mut live: Vec<bool> =
        transactions.iter().map(|transaction| transaction.status == Status::Committed).collect();
    loop {
        let before = live.clone();
        for (reader, transaction) in transactions.iter().enumerate().filter(|(reader, _)| before[*reader]) {
            for operation in &transaction.operations {
                if let Operation::Read { list: Some(found), .. } = operation
                    && let Some(Value::Number(writer)) = found.last()
                {
                    assert_ne!(*writer as usize, reader);
                    live[*writer as usize] = true;
                }
            }
        }
        if live == before {
            return live;
        }
    }
}

fn permutations(writers: &[i64]) -> Vec<Vec<i64>> {
    if writers.is_empty() {
        return vec![Vec::new()];
    }
    let mut all = Vec::new();
    for (index, &first) in writers.iter().enumerate() {
        let rest = [&writers[..index], &writers[index + 1..]].concat();
        all.extend(permutations(&rest).into_iter().map(|rest| [vec![first], rest].concat()));
    }
    all
}

/// Returns the same on lists, if the writes came in this order; in the end some transaction reads all of it.
fn on_lists(transactions: &[Transaction], order: &[Vec<i64>]) -> TransactionHistory {
    let list = |key: &Value, found: &[Value]| {
        let Value::Number(key) = key else { panic!("keys are numbers") };
        let order = &order[*key as usize];
        let length = found.last().map_or(0, |value| {
            order.iter().position(|writer| Value::from(*writer) == *value).expect("it took place") + 1
        });
        order[..length].iter().map(|&writer| Value::from(writer)).collect()
    };
    let mut all = transactions.to_vec();
    for operation in all.iter_mut().flat_map(|transaction| &mut transaction.operations) {
        if let Operation::Read { key, list: Some(found) } = operation {
            *found = list(key, found);
        }
    }
    let read = |(key, order): (i64, &Vec<i64>)| Operation::Read {
        key: key.into(),
        list: Some(order.iter().map(|&writer| Value::from(writer)).collect()),
    };
    all.push(Transaction::called(99, 1_000, (0..).zip(order).map(read)).committed(1_001));
    TransactionHistory::new(all).expect("a history")
}

/// Two hundred histories; `SYNOD_HISTORIES=2000` checks more.
#[test]
#[ignore = "slow"]
fn every_model_agrees_with_all_orders_of_the_writes() {
    let asked = std::env::var("SYNOD_HISTORIES").map(|count| count.parse::<u64>().expect("a number"));
    let count = asked.unwrap_or(200);
    let mut random = Random::new(9);
    let mut tally = vec![0; Model::all().count()];
    for _ in 0..count {
        let transactions = history(&mut random);
        let live = live(&transactions);
        // The reads of a transaction that had no effect are unknown.
        let mut known = transactions.clone();
        for (transaction, _) in known.iter_mut().zip(&live).filter(|(_, is_live)| !**is_live) {
            transaction.operations.retain(|operation| matches!(operation, Operation::Append { .. }));
        }

        let writers = |key: i64| {
            let writes = |&number: &i64| {
                let operations = &transactions[number as usize].operations;
                live[number as usize] && operations.contains(&Operation::append(key, number))
            };
            (0..transactions.len() as i64).filter(writes).collect::<Vec<_>>()
        };
        let [one, other] = [permutations(&writers(0)), permutations(&writers(1))];
        let both = one.iter().flat_map(|one| other.iter().map(move |other| vec![one.clone(), other.clone()]));
        let reports: Vec<_> = both.map(|order| check(&on_lists(&known, &order))).collect();

        let history = TransactionHistory::of_registers(transactions).expect("a history");
        let report = check(&history);
        for (model, holding) in Model::all().zip(&mut tally) {
            let holds = reports.iter().any(|report| !report.verdict(model).is_violated());
            *holding += u64::from(holds);
            let text = || format!("{model}: by all orders {holds}\n{}{report:#?}", history.to_jsonl());
            match report.verdict(model) {
                Verdict::Holds => assert!(holds, "{}", text()),
                Verdict::Violated(kinds) => {
                    assert!(!holds && kinds.iter().all(|&kind| model.proscribes(kind)), "{}", text());
                }
                Verdict::NoAnomalyFound => panic!("undecided: {}", text()),
            }
        }
    }

    println!("{tally:?} of {count}");
    // Both verdicts must occur for each model but the first three, which are the variants of read
    // uncommitted.
    assert!(
        tally.iter().skip(3).all(|&holding| (count / 10..count).contains(&holding)),
        "{tally:?} of {count}"
    );
}

/// Values that are written again hide whose was read; then an order of the transactions is searched for.
#[test]
fn values_may_repeat() {
    let write = |client, call, value: i64| {
        Transaction::called(client, call, [Operation::append("x", value), Operation::append("y", value)])
            .committed(call + 1)
    };
    let read = |x: i64, y: i64| {
        Transaction::called(9, 20, [Operation::read("x", [x]), Operation::read("y", [y])]).committed(21)
    };
    let verdicts = |last: Transaction| {
        let history =
            TransactionHistory::of_registers([write(1, 0, 1), write(2, 4, 2), write(3, 8, 1), last]);
        let report = check(&history.expect("a history"));
        let verdict = |name: &str| report.verdict(name.parse().expect("a model"));
        (verdict("serializable"), verdict("strict-serializable"))
    };
    assert_eq!(verdicts(read(1, 1)), (Verdict::Holds, Verdict::Holds));
    let (some, strict) = verdicts(read(2, 2));
    assert!(some.holds() && strict.is_violated(), "{some:?} {strict:?}");
    let (some, strict) = verdicts(read(1, 2));
    assert!(some.is_violated() && strict.is_violated(), "{some:?} {strict:?}");
}
