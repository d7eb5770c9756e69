//! Compares each specialist with brute force and with the general search. `check` would not call them for
//! such short histories.
use super::{End, specialist, sums::refuted_excerpt};
use crate::{
    DataType, History, HistoryBuilder, Op, Operation, Options, Output, Value,
    fast::Operations,
    generate::Random,
    model::{AnyObject, AnyState, Object as _},
    objects,
    search::{Outcome, Sequence},
    verify::verify_as_timed,
};

const TYPES: [DataType; 6] = [
    DataType::Set,
    DataType::Counter,
    DataType::Bank,
    DataType::Lock,
    DataType::ReentrantLock,
    DataType::FencedLock,
];

fn random_op(data_type: DataType, variant: u64, random: &mut Random) -> Op {
    let mut below = |bound| random.below(bound) as u32;
    match (data_type, below(8)) {
        (DataType::Set | DataType::Counter | DataType::Bank, 0..3) => Op::Read,
        (DataType::Set, 3..5) => Op::Add(below(3).into()),
        (DataType::Set, 5..7) => Op::Remove(below(3).into()),
        (DataType::Set, _) => Op::Contains(below(3).into()),
        (DataType::Counter, 3) => Op::FetchAdd(below(3).into()),
        (DataType::Counter, _) => Op::Inc(i64::from(below(4)) - i64::from(variant == 0)),
        (DataType::Bank, _) => Op::Transfer { from: below(3), to: below(3), amount: 4 * below(4) },
        (_, kind) if kind < 4 => Op::Acquire { owner: below(3).into() },
        _ => Op::Release { owner: below(3).into() },
    }
}

/// Returns a history in which a quarter of the calls has no response, and a few responses come from a state
/// of the past.
fn random_history(data_type: DataType, length: u64, random: &mut Random) -> History {
    // Variant 0 allows decrements of a counter, and leaves a bank's initial balances unknown.
    let variant = random.below(3);
    let overlap = 1 + random.below(5);
    let mut builder = HistoryBuilder::default().data_type(data_type);
    if data_type == DataType::Bank && variant == 0 {
        builder = builder.open_start();
    }

    let model = match data_type {
        DataType::Set => AnyObject::WholeSet(crate::model::WholeSet),
        _ => AnyObject::new(data_type, None, 3),
    };
    let mut states = vec![model.initial()];

    for client in 0..length {
        let op = random_op(data_type, variant, random);
        let is_stale = random.below(length) < 4;
        let before =
            &states[if is_stale { random.below(states.len() as u64) as usize } else { states.len() - 1 }];
        let (after, output) = model.apply(before, &op).unwrap();
        let output = match (&op, before, &after) {
            _ if random.below(4) > 0 => output,
            (Op::FetchAdd(_), AnyState::Counter(sum), _) | (Op::Inc(_), _, AnyState::Counter(sum)) => {
                Output::Value(Value::Number(*sum))
            }
            (Op::Add(_) | Op::Remove(_) | Op::Transfer { .. }, ..) => Output::Null,
            (Op::Acquire { .. }, ..) => Output::Bool(output != Output::Bool(false)),
            _ => output,
        };

        let called = Operation::called(client, 5 + client - random.below(overlap), op);
        // 0: unanswered and without effect. 1: unanswered but applied. Otherwise the call is answered.
        let fate = random.below(8);
        builder
            .push(if fate < 2 { called } else { called.returned(5 + client + random.below(overlap), output) })
            .unwrap();
        if fate > 0 {
            states.push(after);
        }
    }
    builder.finish().unwrap()
}

/// Tries every order.
fn brute_force(model: &AnyObject, state: &AnyState, left: &[&Operation]) -> bool {
    let Some(deadline) = left.iter().filter_map(|operation| Some(operation.returned.as_ref()?.at)).min()
    else {
        return true;
    };
    (0..left.len()).filter(|&next| left[next].call <= deadline).any(|next| {
        let after =
            model.answered(state, &left[next].op, left[next].returned.as_ref().map(|end| &end.output));
        after.is_some_and(|after| brute_force(model, &after, &[&left[..next], &left[next + 1..]].concat()))
    })
}

/// Checks random histories of each type, and compares each verdict, order and excerpt with `oracle`.
fn check(count: u64, length: u64, oracle: impl Fn(&History) -> bool) {
    for data_type in TYPES {
        let mut random = Random::new(length);
        let mut refuted = 0;
        for _ in 0..count {
            let history = random_history(data_type, length, &mut random);
            for object in objects::split(&history) {
                let only = |locals: &[u32]| {
                    history.restricted_to(
                        &locals
                            .iter()
                            .map(|&local| object.operations[local as usize] as usize)
                            .collect::<Vec<_>>(),
                    )
                };
                let operations = Operations::of(&history, &object);
                let all = (0..operations.len() as u32).collect::<Vec<_>>();
                let mut search = specialist(operations).expect("it understands all operations");
                let end = std::iter::repeat_with(|| search.advance(&mut 0)).flatten().next().unwrap();
                let text = || format!("{data_type}, {end:?}:\n{}", history.to_jsonl());

                assert_eq!(end != End::Refuted, oracle(&only(&all)), "{}", text());
                if let End::Order(order) = &end {
                    let order = order.iter().map(|&local| local as usize).collect::<Vec<_>>();
                    assert_eq!(verify_as_timed(&only(&all), &order), Ok(()), "{}", text());
                    assert_eq!(
                        refuted_excerpt(operations, search.furthest(), &Options::default()),
                        None,
                        "{}",
                        text()
                    );
                } else {
                    let stuck = operations.get(search.furthest());
                    let called = all.partition_point(|&local| operations.get(local).call <= stuck.returned);
                    assert!(
                        end == End::Refuted && !stuck.is_open() && !oracle(&only(&all[..called])),
                        "{}",
                        text()
                    );
                    refuted += 1;
                }
            }
        }
        println!("{data_type}: {count} histories of {length} operations, {refuted} refuted");
        assert!((count / 20..count * 19 / 20).contains(&refuted), "{data_type}: {refuted} of {count}");
    }
}

fn count() -> u64 {
    std::env::var("SYNOD_HISTORIES").map_or(1_000, |count| count.parse().expect("a number"))
}

#[test]
fn specialists_agree_with_brute_force() {
    check(count(), 8, |history| {
        let model = AnyObject::of(history);
        let operations = history.operations().collect::<Vec<_>>();
        brute_force(&model, &model.initial(), &operations.iter().collect::<Vec<_>>())
    });
}

#[test]
fn specialists_agree_with_the_general_search() {
    check(count() / 5, 24, |history| {
        let model = AnyObject::of(history);
        let task = objects::split(history)[0].task(history);
        task.problem(&model).search(Sequence::Exhaustive).run(u64::MAX) == Outcome::Found
    });
}
