//! Tests of `cargo x mutants`: the repository's mutants fit its source, and the command judges a small workspace correctly.
mod catalog;
mod verdicts;
