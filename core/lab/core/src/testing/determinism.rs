//! Says where two runs of one seed differ, for an algorithm that is not deterministic.
use std::sync::{Mutex, PoisonError};

use serde_json::Value as Json;
use synod_simulator::Config;

use super::steps::{CollectSteps, StepText};
use crate::differing::around_first_difference;

/// Runs a configuration twice, and describes the first difference, if there is one.
/// `collect_steps` simulates one run, and appends the text of each step's input and effects to a list.
pub(super) fn difference(
    collect_steps: CollectSteps,
    config: &Config,
    node_settings: &Json,
) -> Option<String> {
    let run = || {
        let lines = Mutex::default();
        collect_steps(config, node_settings, &lines);
        lines.into_inner().unwrap_or_else(PoisonError::into_inner)
    };
    first_difference(&run(), &run())
}

fn first_difference(first_run: &[StepText], second_run: &[StepText]) -> Option<String> {
    let differs = first_run.iter().zip(second_run).find(|(one, other)| one != other);
    let Some((first, second)) = differs else {
        return (first_run.len() != second_run.len()).then(|| "one of them is longer".to_owned());
    };
    if first.input != second.input {
        return Some(format_difference("The first step that differs:", &first.input, &second.input));
    }

    let nothing = "nothing more".to_owned();
    let index = first.effects.iter().zip(&second.effects).take_while(|(one, other)| one == other).count();
    let at = |effects: &[String]| effects.get(index).unwrap_or(&nothing).clone();
    let heading = format!("{}, and does not do the same each time:", first.input);
    Some(format_difference(&heading, &at(&first.effects), &at(&second.effects)))
}

fn format_difference(what: &str, one: &str, other: &str) -> String {
    // Long texts are cut to the part in which they begin to differ.
    let (one, other) = around_first_difference(one, other);
    format!("{what}\n  once: {one}\n  then: {other}")
}

/// Returns the report for a nondeterministic algorithm.
pub(super) fn report(seed: u64, difference: Option<String>) -> String {
    let difference = difference.map(|difference| format!("\n\n{difference}")).unwrap_or_default();
    format!(
        "the algorithm is not deterministic: seed {seed} gives a different run each time. A failure could not be reproduced, and a test \
         that passes says little.{difference}\n\nThe cause is in the node or in a library that it uses:\n\
         - Random numbers (`rand::rng`, `thread_rng`, `getrandom`, UUIDs), often for a timeout. Give the library a seeded generator, or \
         set the value that it would draw.\n\
         - A clock (`Instant::now`, `SystemTime::now`). Drive the library by ticks, or pass it the time of `Effects::now`.\n\
         - The order of a `HashMap` or `HashSet` that is iterated. Take a `BTreeMap` or `BTreeSet`; if the map is a library's, give it a \
         fixed hasher, or sort what it returns.\n\
         - A thread, or a `static` that runs change."
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn step(what: &str, effects: &[&str]) -> StepText {
        StepText { input: what.to_owned(), effects: effects.iter().map(ToString::to_string).collect() }
    }

    #[test]
    fn the_first_difference_is_told() {
        let boot = step("n1 boots", &["SetTimer"]);
        let one = [boot.clone(), step("n1 is asked", &["Persist", "Send(n2)", "Send(n3)"])];
        let difference_from = |other: &[StepText]| first_difference(&one, other);
        assert_eq!(difference_from(&one), None);
        let order = [boot.clone(), step("n1 is asked", &["Persist", "Send(n3)", "Send(n2)"])];
        assert_eq!(
            difference_from(&order).as_deref(),
            Some("n1 is asked, and does not do the same each time:\n  once: Send(n2)\n  then: Send(n3)")
        );
        let fewer = [boot.clone(), step("n1 is asked", &["Persist"])];
        insta::assert_snapshot!(difference_from(&fewer).unwrap(), @r"
        n1 is asked, and does not do the same each time:
          once: Send(n2)
          then: nothing more
        ");
        let other = [boot.clone(), step("n2 is asked", &[])];
        insta::assert_snapshot!(difference_from(&other).unwrap(), @r"
        The first step that differs:
          once: n1 is asked
          then: n2 is asked
        ");
        assert_eq!(difference_from(&[boot]).as_deref(), Some("one of them is longer"));
    }
}
