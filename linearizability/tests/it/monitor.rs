//! Histories checked while they happen: the alarm comes with the first answer whose prefix has no order.
//!
//! The bounds on the counts ensure that both outcomes occur.
use synod_linearizability::{
    Alarm, DataType, History, HistoryBuilder, HistoryError, Monitor, Op, Operation, Options, Output, Verdict,
    check,
    generate::{Random, Workload, operations, unique_operations},
};

use crate::{brute_force::ACCOUNTS, of_type, random::Recipe};

/// A call, or a response, of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Event {
    Call(usize),
    Return(usize),
}

/// Returns the events in time order. At equal times calls come first, as concurrent operations.
fn events(operations: &[Operation]) -> Vec<(u64, Event)> {
    let mut events = Vec::new();
    for (number, operation) in operations.iter().enumerate() {
        events.push((operation.call, Event::Call(number)));
        events.extend(operation.returned.as_ref().map(|end| (end.at, Event::Return(number))));
    }
    events.sort();
    events
}

/// Feeds all events. Returns the first alarm with its event's index, and the peak number of stored
/// operations. The peak is `None` if there was no alarm and the monitor gave up on an object.
fn alarm(data_type: DataType, operations: &[Operation]) -> (Option<(usize, Alarm)>, Option<usize>) {
    let mut monitor = Monitor::new(data_type).accounts(ACCOUNTS);
    let mut held = 0;
    for (index, (_, event)) in events(operations).into_iter().enumerate() {
        match event {
            Event::Call(number) => {
                // Each operation gets a client of its own, because a client's next call may sort before its
                // last return.
                let Operation { key, op, returned, .. } = operations[number].clone();
                monitor.call(number as u64, key, op).unwrap();
                if returned.is_none() {
                    monitor.gave_up(number as u64);
                }
            }
            Event::Return(number) => {
                let output = operations[number].returned.clone().unwrap().output;
                if let Some(alarm) = monitor.returned(number as u64, output).unwrap() {
                    return (Some((index, alarm)), Some(held));
                }
            }
        }
        held = held.max(monitor.held());
    }
    (None, (monitor.undecided() == 0).then_some(held))
}

/// Returns the history of these events.
fn prefix(data_type: DataType, operations: &[Operation], events: &[(u64, Event)]) -> History {
    let mut builder = HistoryBuilder::default().data_type(data_type);
    if data_type == DataType::Bank {
        // This empty transfer makes the history have all accounts.
        let all = Op::Transfer { from: 0, to: ACCOUNTS as u32 - 1, amount: 0 };
        builder.push(Operation::called(99, 0, all)).unwrap();
    }

    for (number, operation) in operations.iter().enumerate() {
        let mut operation = Operation { client: 100 + number as u64, ..operation.clone() };
        if events.contains(&(operation.call, Event::Call(number))) {
            operation.returned =
                operation.returned.filter(|end| events.contains(&(end.at, Event::Return(number))));
            builder.push(operation).unwrap();
        }
    }
    builder.finish().unwrap()
}

fn is_linearizable(history: &History) -> bool {
    matches!(check(history, &Options::default().explain(false)), Verdict::Linearizable { .. })
}

/// Compares the alarm with a check of the prefixes that end before and after it. Returns `true` if there was
/// no alarm.
fn check_alarm(history: &History) -> bool {
    let data_type = history.data_type();
    let operations = history.operations().collect::<Vec<_>>();
    let events = events(&operations);
    let (alarm, held) = alarm(data_type, &operations);
    if held.is_none() {
        assert!(matches!(data_type, DataType::Queue | DataType::Stack), "{data_type} is easy");
        return true;
    }

    let text = || format!("{alarm:?}\n{}", history.to_jsonl());
    match &alarm {
        None => assert!(is_linearizable(&prefix(data_type, &operations, &events)), "{}", text()),
        Some((alarm_index, _)) => {
            let before = prefix(data_type, &operations, &events[..*alarm_index]);
            assert!(is_linearizable(&before), "it comes too late: {}", text());
            let after = prefix(data_type, &operations, &events[..=*alarm_index]);
            assert!(!is_linearizable(&after), "it comes too early: {}", text());
        }
    }
    alarm.is_none()
}

#[test]
#[ignore = "slow"]
fn short_histories_of_all_types_alarm_at_once() {
    for data_type in DataType::ALL {
        let mut random = Random::new(5);
        let mut quiet = 0;
        for _ in 0..150 {
            let recipe = Recipe { data_type, unique: random.below(2) == 0, unanswered: 6 };
            quiet += u64::from(check_alarm(&recipe.history(&mut random)));
        }
        assert!((15..140).contains(&quiet), "{data_type}: {quiet}");
    }
}

/// Copies one response over another, if both are of the same function. The monitor must notice even after it
/// has dropped old operations.
fn corrupted(history: &History, random: &mut Random) -> History {
    let mut operations = history.operations().collect::<Vec<_>>();
    let one = random.below(operations.len() as u64) as usize;
    let other = random.below(operations.len() as u64) as usize;

    if operations[one].op.name() == operations[other].op.name()
        && let Some(output) = operations[other].returned.as_ref().map(|end| end.output.clone())
        && let Some(end) = &mut operations[one].returned
    {
        end.output = output;
    }
    of_type(history.data_type(), operations)
}

#[test]
#[ignore = "slow"]
fn long_histories_alarm_at_once() {
    for data_type in DataType::ALL {
        let mut alarms = 0;
        for seed in 0..16 {
            let mut random = Random::new(seed);
            // In a container the order of concurrent operations stays open for long, and equal values hide
            // it.
            let is_hard = matches!(
                data_type,
                DataType::Queue | DataType::Stack | DataType::PriorityQueue | DataType::AppendLog
            );
            let load = Workload {
                seed,
                clients: 2 + seed % 3,
                operations: if is_hard { 50 } else { 150 },
                unanswered: 4 * (seed % 2),
                keys: 1 + seed % 2,
                ..Workload::default()
            };

            let history = match seed % 4 {
                _ if is_hard => load.linearizable(data_type, unique_operations(data_type)),
                0 => load.linearizable(data_type, unique_operations(data_type)),
                _ => load.linearizable(data_type, operations(data_type, 4)),
            };
            alarms += u64::from(!check_alarm(&corrupted(&history, &mut random)));
        }
        assert!((1..16).contains(&alarms), "{data_type}: {alarms}");
    }
}

/// The monitor's memory does not grow with the history.
#[test]
#[ignore = "slow"]
fn only_the_frontier_is_held() {
    for length in [600, 3_000] {
        let load = Workload { clients: 5, operations: length, ..Workload::default() };
        for data_type in [DataType::Register, DataType::CasRegister, DataType::KeyValue, DataType::Counter] {
            let history = load.linearizable(data_type, unique_operations(data_type));
            let operations = history.operations().collect::<Vec<_>>();
            let (alarm, held) = alarm(data_type, &operations);
            assert_eq!(alarm, None);
            assert!(held.unwrap() <= 80, "{data_type}, {length} operations: {held:?} are held");
        }
    }
}

#[test]
fn what_cannot_be_is_refused() {
    let mut monitor = Monitor::new(DataType::Register);
    let error = monitor.returned(1, Output::Null).unwrap_err();
    assert!(matches!(error, HistoryError::ReturnWithoutCall { line: 1, client: 1 }), "{error}");
    monitor.call(1, None, Op::Write(1.into())).unwrap();
    let error = monitor.call(1, None, Op::Read).unwrap_err();
    assert!(matches!(error, HistoryError::CalledTwice { line: 2, client: 1, other: 1 }), "{error}");
    let error = monitor.returned(1, Output::Bool(true)).unwrap_err();
    assert!(matches!(error, HistoryError::WrongOutput { line: 2, .. }), "{error}");
    let error = monitor.call(2, None, Op::Deq).unwrap_err();
    assert!(matches!(error, HistoryError::NotOfType { line: 2, .. }), "{error}");
    assert_eq!(monitor.returned(1, Output::Null).unwrap(), None);
}

/// A client that gave up continues; its write may take effect much later, or never.
#[test]
fn what_was_given_up_may_still_take_place() {
    let mut monitor = Monitor::new(DataType::Register);
    monitor.call(1, None, Op::Write(7.into())).unwrap();
    monitor.gave_up(1);
    for round in 0..100 {
        let value = 100 + round;
        monitor.call(1, None, Op::Write(value.into())).unwrap();
        assert_eq!(monitor.returned(1, Output::Null).unwrap(), None);
        monitor.call(2, None, Op::Read).unwrap();
        assert_eq!(monitor.returned(2, Output::Value(value.into())).unwrap(), None);
    }

    assert!(monitor.held() < 60);
    for (seen, is_quiet) in [(199, true), (7, true), (199, false)] {
        monitor.call(2, None, Op::Read).unwrap();
        assert_eq!(monitor.returned(2, Output::Value(seen.into())).unwrap().is_none(), is_quiet, "{seen}");
    }
}

/// Feeds one client's operations in turn, none of which may raise an alarm.
fn feed(monitor: &mut Monitor, operations: impl IntoIterator<Item = (Op, Output)>) {
    for (op, output) in operations {
        monitor.call(1, None, op).unwrap();
        assert_eq!(monitor.returned(1, output).unwrap(), None);
    }
}

/// Returns a monitor of a key with ten abandoned appends, which can take effect in millions of orders.
fn with_abandoned_appends() -> Monitor {
    let mut monitor = Monitor::new(DataType::KeyValue).average_steps(80);
    for number in 0..10 {
        monitor.call(1, None, Op::Append(format!("<{number}>").into())).unwrap();
        monitor.gave_up(1);
    }
    monitor
}

fn failed_swap(from: i64) -> (Op, Output) {
    (Op::Cas { from: from.into(), to: (-1).into() }, Output::Bool(false))
}

#[test]
fn abandoned_writes_that_nobody_saw_do_not_make_the_window_grow() {
    let mut monitor = with_abandoned_appends();
    for value in 0..100 {
        let writes = [Op::Put(value.into()), Op::Append("x".into())].map(|op| (op, Output::Null));
        feed(&mut monitor, writes.into_iter().chain([failed_swap(value)]));
        assert!(
            monitor.held() < 40 && monitor.undecided() == 0,
            "round {value}: {} are held",
            monitor.held()
        );
    }
}

#[test]
#[ignore = "slow"]
fn an_object_that_stays_above_its_average_steps_is_left_undecided() {
    let mut monitor = with_abandoned_appends();
    // Any sequence of the appends explains this swap, so the window can never be cut after it.
    feed(&mut monitor, [(Op::GetAndSet(0.into()), Output::Null), failed_swap(0)]);
    assert_eq!(monitor.undecided(), 0);
    feed(&mut monitor, (1..100).map(|value| (Op::Put(value.into()), Output::Null)));
    assert_eq!((monitor.undecided(), monitor.held()), (1, 0));
}

/// The monitor skips the abandoned writes that cannot matter. A false alarm shows that it skipped one too
/// many.
#[test]
fn abandoned_writes_among_appends_and_swaps_raise_no_false_alarm() {
    let op = |nth: u64, random: &mut Random| {
        let fresh = 100 + nth as i64;
        match random.below(10) {
            0..3 => Op::Put(fresh.into()),
            3..5 => Op::Append(format!(".{fresh}").into()),
            5..7 => Op::Cas { from: (fresh - 1 - random.below(3) as i64).into(), to: fresh.into() },
            7 => Op::Delete,
            _ => Op::Get,
        }
    };
    let count = std::env::var("SYNOD_HISTORIES").map_or(60, |count| count.parse().expect("a number"));
    for seed in 0..count {
        let load =
            Workload { clients: 1 + seed % 3, operations: 40, unanswered: 4, seed, ..Workload::default() };
        let operations = Vec::from_iter(load.linearizable(DataType::KeyValue, op).operations());
        let (alarm, held) = alarm(DataType::KeyValue, &operations);
        assert!(alarm.is_none() && held.is_some(), "seed {seed}: {alarm:?}");
    }
}

#[test]
fn a_late_read_may_show_an_abandoned_write_under_many_appends() {
    let mut monitor = Monitor::new(DataType::KeyValue);
    monitor.call(1, None, Op::Put("old".into())).unwrap();
    monitor.gave_up(1);
    feed(&mut monitor, vec![(Op::Append("x".into()), Output::Null); 30]);
    feed(&mut monitor, [(Op::Get, Output::Value(format!("old{}", "x".repeat(30)).into()))]);
    assert_eq!(monitor.undecided(), 0);
}

#[test]
fn the_response_of_a_write_may_show_an_abandoned_one() {
    let count = |keys: i64| Output::Value(keys.into());
    for (answered, abandoned, witness) in [
        (Op::Delete, Op::Put("a".into()), (Op::Delete, count(1))),
        (Op::Delete, Op::Append("a".into()), (Op::Delete, count(1))),
        (Op::Put("a".into()), Op::Delete, (Op::Delete, count(0))),
        (Op::Put("a".into()), Op::Delete, (Op::GetAndSet("b".into()), Output::Null)),
    ] {
        let mut monitor = Monitor::new(DataType::KeyValue);
        monitor.call(1, None, abandoned).unwrap();
        monitor.gave_up(1);
        feed(&mut monitor, [(answered.clone(), Output::Null), witness.clone(), (answered, Output::Null)]);
        let (op, output) = witness;
        monitor.call(1, None, op).unwrap();
        assert!(monitor.returned(1, output).unwrap().is_some(), "a write takes effect only once");
    }
}

/// The read may also return 2, which the search never tries.
#[test]
fn an_alarm_does_not_claim_to_list_every_state() {
    let mut monitor = Monitor::new(DataType::Register);
    feed(&mut monitor, [(Op::Write(1.into()), Output::Null)]);
    monitor.call(1, None, Op::Write(2.into())).unwrap();
    monitor.call(2, None, Op::Read).unwrap();
    assert_eq!(
        monitor.returned(2, Output::Null).unwrap().unwrap().explanation(),
        "client 2: read returned null, but no valid order gives that result; possible states include 1"
    );
}

/// Without the swap, the search is stuck at the read.
#[test]
fn an_alarm_names_no_state_of_another_operation() {
    let mut monitor = Monitor::new(DataType::CasRegister).initial(1.into());
    monitor.call(2, None, Op::Cas { from: 1.into(), to: 2.into() }).unwrap();
    feed(&mut monitor, [(Op::Write(3.into()), Output::Null)]);
    monitor.call(3, None, Op::Write(1.into())).unwrap();
    feed(&mut monitor, [(Op::Read, Output::Value(2.into()))]);
    assert_eq!(monitor.returned(2, Output::Bool(false)).unwrap().unwrap().states, [""; 0]);
}
