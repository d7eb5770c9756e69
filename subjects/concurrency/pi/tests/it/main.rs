//! Tests of the π-calculus. `cli/tests/it/formal.rs` runs the examples of the README.
mod laws;
mod random;
mod processes;

use synod_concurrency_pi::{Comparison, Equivalence, Program, compare};

fn compared(agents: &str, left: &str, right: &str, equivalence: Equivalence) -> Comparison {
    let mut program = Program::parse(agents).unwrap();
    let sides =
        [left, right].map(|text| program.process(text).unwrap_or_else(|error| panic!("{text}: {error}")));
    compare(&program, sides, equivalence, &mut |states, _| states < 100_000).unwrap()
}

/// Returns whether two processes are strongly bisimilar, and whether they are weakly.
fn bisimilar(agents: &str, left: &str, right: &str) -> [bool; 2] {
    [Equivalence::Strong, Equivalence::Weak].map(|it| compared(agents, left, right, it).difference.is_none())
}
