//! The weaker models: against their definitions, and on the examples of the literature.
//!
//! The definitions are checked by brute force, and so only on histories of up to 7 operations.
mod definitions;
mod laws;
mod literature;
mod long;

use synod_linearizability::{
    Consistency, History, Options, check_consistency,
    consistency::{Judgement, verify_sequential},
};

/// Checks a history without bounds; an order or a contradiction is verified before it is believed. `None`
/// where the model does not apply.
fn satisfies(history: &History, model: Consistency) -> Option<bool> {
    let text = |judgement: &Judgement| format!("{model}: {judgement:?}\n{}", history.to_jsonl());
    let judgement = check_consistency(history, model, &Options::default());

    match &judgement {
        Judgement::Holds { order } => {
            match model {
                Consistency::Linearizable => {}
                Consistency::Sequential => {
                    let verified = verify_sequential(history, order);
                    assert_eq!(verified, Ok(()), "{}", text(&judgement));
                }
                _ if history.len() > 7 => {}
                _ => assert!(definitions::is_arbitration(history, model, order), "{}", text(&judgement)),
            }
            Some(true)
        }
        Judgement::Violated(contradiction) => {
            let counterexample = history.restricted_to(&contradiction.operations);
            if counterexample.len() <= 7 {
                assert!(
                    !definitions::satisfies(&counterexample, model),
                    "it holds of what is shown: {}",
                    text(&judgement)
                );
            }

            let again = check_consistency(&counterexample, model, &Options::default());
            assert!(
                matches!(again, Judgement::Violated(_)),
                "{again:?} of what is shown: {}",
                text(&judgement)
            );

            let is_weak = !matches!(model, Consistency::Linearizable | Consistency::Sequential);
            if is_weak && definitions::is_unambiguous(history) {
                assert_minimal(&counterexample, model);
            }
            Some(false)
        }
        Judgement::NotApplicable(_) => None,
        other => panic!("no bound was set: {other:?}"),
    }
}

/// Asserts that removing any one operation, with the reads of its value, removes the violation.
fn assert_minimal(counterexample: &History, model: Consistency) {
    for removed in 0..counterexample.len() {
        let mut gone = vec![removed];
        let mut next = 0;
        while let Some(&write) = gone.get(next) {
            next += 1;
            let write = counterexample.operation(write);
            for number in 0..counterexample.len() {
                let read = counterexample.operation(number);
                let sees = definitions::written(&write).is_some_and(|value| {
                    read.key == write.key && definitions::may_see(&read, &value) == Some(true)
                });
                if sees && !gone.contains(&number) {
                    gone.push(number);
                }
            }
        }

        let rest = (0..counterexample.len()).filter(|number| !gone.contains(number)).collect::<Vec<_>>();
        let judgement = check_consistency(&counterexample.restricted_to(&rest), model, &Options::default());
        let text =
            || format!("{model}: {removed} can be spared: {judgement:?}\n{}", counterexample.to_jsonl());
        assert!(!matches!(judgement, Judgement::Violated(_)), "{}", text());
    }
}
