//! Plants two reductions that look sound and are not. The tests' histories must expose them, or the tests
//! would not catch the same mistake in the real search.
use crate::{
    Call, DataType, History, Op, Operation, Output,
    generate::{Random, Workload, operations},
    model::KeyValue,
    objects,
    search::{
        Eager, Outcome, Representative, Search, Sequence, transitions::Transitions, turns::AnySearch,
        window::Window,
    },
    wgl,
};

fn outcome(history: &History, sequence: Sequence, eager: Eager, representative: Representative) -> Outcome {
    let [object] = &objects::split(history)[..] else { panic!("a history of one object") };
    let task = object.task(history);
    let window = Window::new(&task.intervals);
    let model = KeyValue::default();
    let transitions = Transitions::new(&model, task.classes);
    let mut search = Search::<u64>::new(window, transitions, sequence);
    search.rules.eager = eager;
    search.rules.representative = representative;
    search.run(u64::MAX)
}

/// Counts the linearizable histories that a search wrongly rejects.
fn false_rejections(clients: u64, length: u64, eager: Eager, representative: Representative) -> usize {
    let history = |seed| {
        Workload { clients, operations: length, seed, ..Workload::default() }
            .linearizable(DataType::CasRegister, operations(DataType::CasRegister, 5))
    };
    let outcome = |seed| outcome(&history(seed), Sequence::EarliestReturn, eager, representative);
    (0..20).filter(|&seed| outcome(seed) == Outcome::Exhausted).count()
}

#[test]
fn sound_reductions_deny_nothing() {
    assert_eq!(false_rejections(4, 300, Eager::Reads, Representative::EarliestReturn), 0);
    assert_eq!(false_rejections(10, 200, Eager::Reads, Representative::EarliestReturn), 0);
}

/// A write of the current value changes nothing now, but may be needed later.
#[test]
fn a_search_that_is_eager_about_whatever_changes_nothing_here_is_caught() {
    assert!(false_rejections(4, 300, Eager::UnchangedHere, Representative::EarliestReturn) > 0);
}

/// Of two equal operations, the one that was called first may be the only one that can still take effect
/// later.
#[test]
fn a_search_that_prefers_the_earliest_call_is_caught() {
    assert!(false_rejections(10, 200, Eager::Reads, Representative::EarliestCall) > 0);
}

/// The first search to end decides, so each must agree with the plain algorithm, even with lost or wrong
/// responses.
#[test]
fn no_sequence_knows_better() {
    let mut found = 0;
    for seed in 0..200 {
        let load = Workload { clients: 3, operations: 14, unanswered: 5, seed, ..Workload::default() };
        let history = load.linearizable(DataType::CasRegister, operations(DataType::CasRegister, 4));
        let mut operations: Vec<Operation> = history.operations().collect();
        let mut random = Random::new(seed);
        let index = random.below(operations.len() as u64) as usize;
        match operations[index].returned.as_mut().map(|end| &mut end.output) {
            Some(Output::Value(value)) => *value = (random.below(4) as i64).into(),
            Some(Output::Bool(was_set)) => *was_set = !*was_set,
            _ => {}
        }

        let call = |(client, operation): (u64, Operation)| Call {
            client,
            call: operation.call,
            op: operation.op,
            returned: operation.returned.map(|end| (end.at, end.output)),
        };
        let calls = Vec::from_iter((0..).zip(operations.clone()).map(call));
        let expected = wgl::linearize(&KeyValue::default(), &calls).expect("each client calls once");

        // Unanswered writes after the last response change no verdict, but this many make the search go
        // through its stages.
        let late_write = |client| Operation::called(client, 1_000_000, Op::Write(0.into()));
        if seed % 2 == 0 {
            operations.extend((100..125).map(late_write));
        }
        let history = History::new(operations).expect("only an answer was changed");

        let [one, other] = [Sequence::EarliestReturn, Sequence::EarliestCall]
            .map(|sequence| outcome(&history, sequence, Eager::Reads, Representative::EarliestReturn));
        assert_eq!(one, other, "seed {seed}");
        assert_eq!(one == Outcome::Found, expected.is_some(), "seed {seed}");
        found += u32::from(one == Outcome::Found);
    }
    assert!((20..180).contains(&found), "{found} of 200 are linearizable");
}
