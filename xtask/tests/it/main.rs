//! Tests of `cargo x`: the repository's mutants fit its source, `mutants` checks a small workspace correctly,
//! and CI leaves out no test.
mod catalog;
mod verdicts;
