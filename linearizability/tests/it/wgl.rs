//! Compares the fast search with the plain algorithm of Wing, Gong and Lowe on seeded random histories, and
//! that with the definition.
//!
//! The bounds on the counts ensure that both verdicts occur.
use synod_linearizability::{
    Call, DataType, Model, Op, Options, Output, Verdict, check_model, generate::Random, model, verify_model,
    wgl,
};

use crate::{
    brute_force,
    cost::Sum,
    custom::{calls, verified_verdict},
    is_linearizable,
    random::Recipe,
};

/// Returns whether WGL finds an order, after verifying that order.
fn has_order<M: Model>(model: &M, calls: &[Call<M::Op, M::Output>]) -> bool {
    let order = wgl::linearize(model, calls).expect("well formed");
    order.inspect(|order| assert_eq!(verify_model(model, calls, order), Ok(()))).is_some()
}

fn compare_built_in(data_type: DataType, model: &impl Model<Op = Op, Output = Output>) {
    let mut random = Random::new(1);
    let mut linearizable = 0;
    for case in 0..200 {
        let history = Recipe { data_type, unique: case % 2 == 0, unanswered: 5 }.history(&mut random);
        let expected = has_order(model, &calls(&history));
        assert_eq!(brute_force::is_linearizable(&history), expected, "{}", history.to_jsonl());
        assert_eq!(is_linearizable(&history), expected, "{}", history.to_jsonl());
        linearizable += u64::from(expected);
    }
    assert!((40..170).contains(&linearizable), "{data_type}: {linearizable}");
}

#[test]
fn the_definition_and_the_built_in_checks_agree_with_wgl() {
    compare_built_in(DataType::CasRegister, &model::KeyValue::default());
    compare_built_in(DataType::Queue, &model::Queue);
}

/// Counters modulo 3 that may lose an increment. A request is (counter, amount), and the response is the
/// previous count.
struct LossyDials;

impl Model for LossyDials {
    type Op = (u64, u64);
    type Output = u64;
    type State = u64;

    fn initial(&self) -> u64 {
        0
    }

    fn step(&self, count: &u64, (_, amount): &(u64, u64), output: Option<&u64>, next: &mut Vec<u64>) {
        if output.is_none_or(|output| output == count) {
            next.extend([*count, (count + amount) % 3]);
        }
    }

    fn is_read_only(&self, (_, amount): &(u64, u64), _: Option<&u64>) -> bool {
        *amount == 0
    }

    fn object(&self, (counter, _): &(u64, u64)) -> u64 {
        *counter
    }
}

/// Returns calls of three clients on a coarse clock. The calls take effect in the order of the list, which
/// their times may contradict.
fn random_calls(random: &mut Random) -> Vec<Call<(u64, u64), u64>> {
    let counters = 1 + random.below(2);
    let longest = random.below(5);
    let mut counts = [0; 2];
    let mut clients = [(0, 0), (1, 0), (2, 0)];
    let mut calls = Vec::new();

    for _ in 0..random.below(24) {
        let (client, now) = &mut clients[random.below(3) as usize];
        let op @ (counter, amount) = (random.below(counters), random.below(2));
        let count = &mut counts[counter as usize];
        let output = if random.below(12) == 0 { random.below(3) } else { *count };
        *count = (*count + amount * random.below(4).min(1)) % 3;

        let call = *now + random.below(3) / 2;
        *now = call + random.below(longest + 1);
        let returned = (random.below(8) > 0).then_some((*now, output));
        calls.push(Call { client: *client, call, op, returned });
        if returned.is_none() {
            *client += 3;
        }
    }
    calls
}

#[test]
fn the_fast_search_agrees_with_wgl_on_branches_objects_ties_and_unanswered_calls() {
    let mut linearizable = 0;
    for seed in 0..600 {
        let calls = random_calls(&mut Random::new(seed));
        let expected = has_order(&LossyDials, &calls);
        assert_eq!(verified_verdict(&LossyDials, &calls), expected, "seed {seed}: {calls:?}");
        if let Ok(Verdict::NotLinearizable(violation)) = check_model(&LossyDials, &calls, &Options::default())
        {
            let shown = Vec::from_iter(violation.counterexample.iter().map(|&number| calls[number].clone()));
            assert!(!has_order(&LossyDials, &shown), "seed {seed}: {violation:?}");
        }
        linearizable += u64::from(expected);
    }
    assert!((150..450).contains(&linearizable), "{linearizable}");
}

#[test]
fn the_memo_makes_wgl_try_subsets_instead_of_orders() {
    let mut calls = Vec::from_iter((0..8).map(|client| Call { client, call: 0, op: 1, returned: None }));
    calls.push(Call { client: 8, call: 1, op: 0, returned: Some((2, 9)) });
    let model = Sum::default();
    assert!(!has_order(&model, &calls));
    // Eight increments have 256 subsets, and 40,320 orders.
    assert!(model.steps() < 256 * calls.len());
}
