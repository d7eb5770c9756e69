//! Compiles the hot loops of an algorithm in its optimised lab crate.
//!
//! Generic code is compiled in the crate that names its types, at that crate's optimisation level. Most of
//! that code runs for milliseconds and takes seconds to optimise, so the list of algorithms is compiled
//! without optimisation. The functions that sweeps and model checks spend their time in are
//! `#[inline(never)]`, and rustc takes such a function from a dependency that has compiled it already. Each
//! algorithm's lab crate, which is optimised, does that by naming one of these functions in
//! `#[used] static HOT: &[fn()]`. An element of that list is:
//!
//! ```
//! # fn with<Raft: synod_lab_core::explore::Explored>() -> fn() {
//! synod_lab_core::hot::explored::<Raft>
//! # }
//! ```
//!
//! Leaving this out changes no result; the algorithm is only slower.
use std::hint::black_box;

use synod_model_check::Cluster;

use crate::{Simulated, conform::Conforms, explore::Explored, subject, untimed_runs};

/// Instantiates the loops of timed runs, asynchronous runs and real nodes.
pub fn simulated<A: Simulated>() {
    // Taking a function's address makes rustc compile it. None of these functions is called here.
    black_box(subject::timed_run::<A> as *const ());
    black_box(subject::simulate::<A> as *const ());
    black_box(crate::run::run::<A> as *const ());
    black_box(untimed_runs::violation::<A> as *const ());
    #[cfg(feature = "nodes")]
    {
        use crate::real::{ends_session, request, unbooted};
        black_box([unbooted::<A> as *const (), request::<A> as *const (), ends_session::<A> as *const ()]);
    }
}

/// Instantiates these loops and that of the model checker.
pub fn explored<A: Explored>() {
    simulated::<A>();
    black_box(crate::explore::recovery::dead_end::<A> as *const ());
    // The model checker does the same for its own loops.
    Cluster::<A::Node, A::Memory>::name_hot_loops();
}

/// Instantiates the loops that write, read and shrink the steps of a run. They take long to optimise, so only
/// the main algorithms name them.
pub fn recorded<A: Conforms>() {
    // A build without this feature is not the installed program, and has no use for them.
    #[cfg(feature = "spec")]
    black_box([
        crate::record::record::<A> as *const (),
        crate::film::interpreter_with_spec::<A> as *const (),
        crate::conform::recorded::read::<A> as *const (),
        crate::counterexample::search::shrink::<A> as *const (),
    ]);
}
