//! The code that the two programs of this package share: `synod-xtask` is `cargo x`, and starts
//! `synod-mutants` for `cargo x mutants`.
pub mod algorithms;
pub mod command;
#[cfg(feature = "mutants")]
pub mod mutants;
