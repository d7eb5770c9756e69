//! The built-in TLA+ model checker gives the same counts and the same counterexample on any number of
//! threads.
use synod_tla::{Engine, Module, Options};

use crate::modules::{empty_spec_dir, verdict_text};

/// Many shortest paths lead to each state, and many states of one level violate `Low`.
const GRID: &str = r"---- MODULE Grid ----
EXTENDS Naturals, TLC
VARIABLE at
\* The work for this starts the threads before the first step.
ASSUME \A k \in 1..60000 : k > 0
Move(k) == at[k] < 4 /\ at' = [at EXCEPT ![k] = @ + 1] /\ PrintT(at[k] + 10 * at[1])
Spec == at = <<0, 0, 0, 0>> /\ [][\E k \in 1..4 : Move(k)]_at /\ \A k \in 1..3 : WF_at(Move(k))
Low == at[2] + at[3] + at[4] < 9
Flat == [][at'[3] + at[4] < 7]_at
Ends == <>(at[4] = 4)
Always == TRUE
====";

#[test]
fn the_number_of_threads_changes_no_result() {
    let specs = empty_spec_dir();
    let tla = specs.write("Grid.tla", GRID).expect("it can be written");
    for (checks, verdict, depth) in [
        ("INVARIANT Always CHECK_DEADLOCK FALSE", "625 states", 17),
        ("", "deadlock freedom", 17),
        ("INVARIANT Low", "Low", 10),
        ("PROPERTY Flat", "Flat", 8),
        ("PROPERTY Ends CHECK_DEADLOCK FALSE", "Ends", 13),
    ] {
        let cfg =
            specs.write("Grid.cfg", &format!("SPECIFICATION Spec {checks}")).expect("it can be written");
        let module = Module { tla: tla.clone(), cfg };
        let [one, two, five] = [1, 2, 5].map(|threads| {
            module
                .check_with(&Options::default().engine(Some(Engine::TlaChecker)).threads(threads))
                .expect(checks)
        });
        assert_eq!((&*verdict_text(&one), one.outcome.depth), (verdict, depth));
        assert_eq!([&one, &one], [&two, &five]);
    }
}
