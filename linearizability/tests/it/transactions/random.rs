//! Random small histories: the analysis against brute force, and its cycles against all cycles.
//!
//! Transactions append to a few lists and read them, and every other history is then turned into one of
//! registers. Bounds on the counts of the verdicts ensure that both occur for each model.
use synod_linearizability::{
    Value,
    generate::Random,
    transactions::{
        Gap, Level, Model, Operation, Order, Report, Status, Transaction, TransactionHistory, Verdict, check,
        generate::{Store, TransactionLoad},
    },
};

use super::{
    brute_force::{self, KEYS, State, index},
    naive, reads,
};

/// How the reads of a random history come about.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Reads {
    /// As if one transaction ran after the other.
    Serial,
    /// Each transaction from a snapshot.
    Snapshots,
    /// Each read from an earlier state of its own choice, unless its transaction has written the key.
    Committed,
    /// Each read from wherever it likes, and two appends may have changed places.
    Anywhere,
}

/// The client that reads everything at the end, in some histories.
pub(crate) const READER: u64 = 99;

fn history(random: &mut Random) -> Vec<Transaction> {
    let count = 2 + random.below(4);
    let keys = 1 + random.below(KEYS as u64);
    let mut next = [0_i64; KEYS];
    let mut transactions: Vec<Transaction> = Vec::new();
    for client in 0..count {
        let call = random.below(12);
        let operations = (0..=random.below(5)).map(|_| {
            let key = random.below(keys) as usize;
            if random.below(2) == 0 {
                return Operation::read(key as i64, []);
            }
            next[key] += 1;
            Operation::append(key as i64, next[key])
        });
        let transaction = Transaction::called(client, call, operations.collect::<Vec<_>>());
        let end = call + random.below(6);
        transactions.push(match random.below(10) {
            0 => transaction.aborted(end),
            1 => transaction,
            _ => transaction.committed(end),
        });
    }

    // Form sessions: a transaction joins a random earlier client, if all of that client's transactions have
    // returned by its call.
    for number in 1..transactions.len() {
        let other = random.below(number as u64) as usize;
        let follows = |other: &Transaction, this: &Transaction| {
            other.status != Status::Unknown && other.returned.is_some_and(|at| at <= this.call)
        };
        let client = transactions[other].client;
        let mates = transactions.iter().filter(|mate| mate.client == client).collect::<Vec<_>>();
        if mates.iter().all(|mate| follows(mate, &transactions[number])) {
            transactions[number].client = client;
        }
    }

    let reads =
        [Reads::Serial, Reads::Snapshots, Reads::Committed, Reads::Anywhere][random.below(4) as usize];
    let finals = fill(&mut transactions, reads, random);
    if random.below(4) == 0 {
        corrupt(&mut transactions, random);
    }
    if random.below(2) == 0 {
        let reads = (0..KEYS)
            .map(|key| Operation::Read { key: (key as i64).into(), list: Some(finals[key].clone()) });
        transactions.push(Transaction::called(READER, 50, reads).committed(60));
    }
    transactions
}

/// Runs them in a random order, and returns the lists at the end.
fn fill(transactions: &mut [Transaction], reads: Reads, random: &mut Random) -> State {
    let mut order: Vec<usize> = (0..transactions.len()).collect();
    for index in (1..order.len()).rev() {
        order.swap(index, random.below(index as u64 + 1) as usize);
    }
    if random.below(2) == 0 {
        order.sort_by_key(|&number| transactions[number].call);
    }

    // Choose the transactions that take effect. A few aborted ones do, which produces aborted reads.
    order.retain(|&number| match transactions[number].status {
        Status::Committed => true,
        Status::Unknown => random.below(2) == 0,
        Status::Aborted => random.below(6) == 0,
    });

    let mut lists = State::default();
    let mut states = vec![lists.clone()];
    for &number in &order {
        for operation in &transactions[number].operations {
            if let Operation::Append { key, value } = operation {
                lists[index(key)].push(value.clone());
            }
        }
        states.push(lists.clone());
    }

    if reads == Reads::Anywhere && lists[0].len() > 1 && random.below(2) == 0 {
        let place = random.below(lists[0].len() as u64 - 1) as usize;
        lists[0].swap(place, place + 1);
    }

    for (turn, &number) in order.iter().enumerate() {
        let moment = if matches!(reads, Reads::Serial | Reads::Committed) {
            turn
        } else {
            random.below(turn as u64 + 1) as usize
        };
        let mut seen = states[moment].clone();
        for operation in &mut transactions[number].operations {
            match operation {
                Operation::Append { key, value } => seen[index(key)].push(value.clone()),
                Operation::Read { key, list } if reads == Reads::Anywhere => {
                    let all = &lists[index(key)];
                    *list = Some(all[..random.below(all.len() as u64 + 1) as usize].to_vec());
                }
                Operation::Read { key, list }
                    if reads == Reads::Committed && seen[index(key)] == states[turn][index(key)] =>
                {
                    *list = Some(states[random.below(turn as u64 + 1) as usize][index(key)].clone());
                }
                Operation::Read { key, list } => *list = Some(seen[index(key)].clone()),
            }
        }

        if transactions[number].status != Status::Committed && random.below(2) == 0 {
            for operation in &mut transactions[number].operations {
                if let Operation::Read { list, .. } = operation {
                    *list = None;
                }
            }
        }
    }
    lists
}

fn lists_read(transactions: &mut [Transaction]) -> Vec<&mut Vec<Value>> {
    let operations = transactions.iter_mut().flat_map(|transaction| &mut transaction.operations);
    let lists = operations.filter_map(|operation| match operation {
        Operation::Read { list, .. } => list.as_mut(),
        Operation::Append { .. } => None,
    });
    lists.collect()
}

/// Makes one read say something else.
fn corrupt(transactions: &mut [Transaction], random: &mut Random) {
    let mut lists = lists_read(transactions);
    if lists.is_empty() {
        return;
    }
    let list = lists.swap_remove(random.below(lists.len() as u64) as usize);
    match random.below(6) {
        0 => list.reverse(),
        1 => list.clear(),
        2 if !list.is_empty() => drop(list.remove(random.below(list.len() as u64) as usize)),
        _ => list.push(Value::Number(1 + random.below(6) as i64)),
    }
}

/// Lets each read find only the last value. In some histories values repeat, and 0 is also the initial one.
fn on_registers(mut transactions: Vec<Transaction>, repeats: bool) -> TransactionHistory {
    let shorten =
        |value: &Value| if repeats { Value::Number(index(value) as i64 % 3) } else { value.clone() };
    for list in lists_read(&mut transactions) {
        *list = Vec::from_iter(list.last().map(shorten).or(repeats.then_some(Value::Number(0))));
    }
    for operation in transactions.iter_mut().flat_map(|transaction| &mut transaction.operations) {
        if let Operation::Append { value, .. } = operation {
            *value = shorten(value);
        }
    }

    let history = TransactionHistory::of_registers(transactions).expect("a valid history");
    if repeats { history.starting_with(0) } else { history }
}

/// Counts of the histories by their verdict on one model.
#[derive(Clone, Copy, Default, Debug)]
struct Tally {
    holds: u64,
    violated: u64,
    undecided: u64,
}

fn compare(history: &TransactionHistory, report: &Report, may_stay_open: bool, tallies: &mut [Tally]) {
    for (model, tally) in Model::all().zip(tallies) {
        let holds = brute_force::holds(history, model);
        let text = || format!("{model}: by all orders {holds}\n{}{report:#?}", history.to_jsonl());
        match report.verdict(model) {
            Verdict::Holds => {
                assert!(holds, "{}", text());
                tally.holds += 1;
            }
            Verdict::Violated(kinds) => {
                let is_shown =
                    |&kind| model.proscribes(kind) && report.anomalies.iter().any(|it| it.kind == kind);
                assert!(!holds && kinds.iter().all(is_shown), "{}", text());
                tally.violated += 1;
            }
            Verdict::NoAnomalyFound => {
                assert!(may_stay_open || !holds && report.gap(model) == Some(Gap::NoOrder), "{}", text());
                tally.undecided += 1;
            }
        }
    }
}

/// `SYNOD_HISTORIES=1000000` checks more histories.
#[test]
fn brute_force_agrees() {
    let count = std::env::var("SYNOD_HISTORIES").map_or(2_000, |count| count.parse().expect("a number"));
    let [mut lists, mut registers, mut repeated] = [[Tally::default(); 12]; 3];
    let mut cycles_compared = 0;
    let mut random = Random::new(1);
    for number in 0..count {
        let transactions = history(&mut random);
        if number % 2 == 1 {
            let repeats = number % 10 == 1;
            let history = on_registers(transactions, repeats);
            compare(
                &history,
                &check(&history),
                repeats,
                if repeats { &mut repeated } else { &mut registers },
            );
            continue;
        }

        let history = TransactionHistory::new(transactions).expect("a valid history");
        let report = check(&history);
        compare(&history, &report, false, &mut lists);
        let text = || format!("{}{report:#?}", history.to_jsonl());
        reads::agree(history.transactions(), &report, text);
        cycles_compared += u64::from(naive::agrees(history.transactions(), &report, text));
    }

    for (number, model) in Model::all().enumerate() {
        let [lists, registers, repeated] = [lists[number], registers[number], repeated[number]];
        println!("{model}: lists {lists:?}, registers {registers:?}, with repeated values {repeated:?}");
        // Read uncommitted forbids little.
        let least = if model.level == Level::ReadUncommitted { count / 100 } else { count / 20 };
        assert!([lists, registers].iter().all(|tally| tally.holds.min(tally.violated) >= least), "{model}");
    }
    assert!(cycles_compared > count / 20, "{cycles_compared}");
}

#[test]
#[ignore = "slow"]
fn what_a_store_promises_is_never_denied() {
    let seeds = if cfg!(debug_assertions) { 20 } else { 500 };
    let mut skewed = 0;
    for seed in 0..seeds {
        let load = TransactionLoad { seed, transactions: 200, unknown: 20, ..TransactionLoad::default() };
        let of = |store| -> Report { check(&load.history(store)) };
        let serial = of(Store::Serial);
        assert!(serial.anomalies.is_empty(), "{seed}: {:?}", serial.anomalies);
        let strong_isolation = Model { level: Level::SnapshotIsolation, order: Order::RealTime };
        let snapshots = of(Store::Snapshot);
        assert!(snapshots.verdict(strong_isolation).holds(), "{seed}: {:?}", snapshots.anomalies);
        skewed += u64::from(snapshots.verdict(Level::Serializable.into()).is_violated());
        assert!(of(Store::Careless).verdict(Level::SnapshotIsolation.into()).is_violated(), "{seed}");
    }
    assert!(skewed > seeds / 2, "only {skewed} of {seeds} have write skew");
}

/// An unanswered transaction may or may not have committed, and its reads are unknown. A violation must hold
/// in both cases.
#[test]
#[ignore = "slow"]
fn what_is_denied_is_denied_however_open_transactions_ended() {
    let analyse = |transactions: &[Transaction]| {
        check(&TransactionHistory::new(transactions.to_vec()).expect("a valid history"))
    };
    let mut random = Random::new(22);
    let mut denied = 0;
    for _ in 0..2_000 {
        let mut transactions = history(&mut random);
        let is_open = |number: &usize| transactions[*number].status == Status::Unknown;
        let open: Vec<usize> = (0..transactions.len()).filter(is_open).collect();
        for &number in &open {
            transactions[number].operations.retain(|operation| matches!(operation, Operation::Append { .. }));
        }

        let ended = |committed: u32| {
            let mut all = transactions.clone();
            for (index, &number) in open.iter().enumerate() {
                let transaction = all[number].clone();
                let has_committed = committed >> index & 1 == 1;
                all[number] =
                    if has_committed { transaction.committed(1_000) } else { transaction.aborted(1_000) };
            }
            analyse(&all)
        };

        let report = analyse(&transactions);
        let ends = (0..1 << open.len()).map(ended).collect::<Vec<_>>();
        for model in Model::all().filter(|model| !open.is_empty() && report.verdict(*model).is_violated()) {
            let is_denied = ends.iter().all(|end| end.verdict(model).is_violated());
            assert!(is_denied, "{model:?}: {transactions:#?}\n{report:#?}");
            denied += 1;
        }
    }
    assert!(denied > 200, "{denied}");
}
