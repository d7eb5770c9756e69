//! Runs that would go on for ever end as failures that say so.
//!
//! `Toy` is a register with a planted bug. With `ECHOES` a node sends itself a message for ever, and with
//! `SWELLS` two for each one. `FLOODS` sends without end within one step, `TICKS` keeps setting a timer of no
//! length, and `HANGS` blocks in a handler.
use std::time::Duration;

use insta::assert_snapshot;
use synod::Simulated;
use synod_lab::{
    Fault, Subject,
    draw::{Overrides, draw},
    testing::Sweep,
};
use synod_tests_child::redacted;

use crate::assert_says;
use crate::toy::{ECHOES, FLOODS, HANGS, SWELLS, TICKS, Toy};

/// Returns the violation of the first seed that fails.
fn violation<A: Simulated>() -> String {
    let subject = Subject::of::<A>();
    let run = |seed| {
        let config = draw(&subject, seed, &[] as &[Fault], &Overrides::default());
        (subject.timed_run)(&config, None).expect("it can be run").ended.violation
    };
    (0..5).find_map(run).expect("it does not end by itself").to_string()
}

#[test]
fn endless_messages_timers_and_effects_are_named() {
    assert_snapshot!(violation::<Toy<ECHOES>>(), @"Messages come to an end violated: n5 sends itself one message after the other, 10000 so far, each because of the one before");
    assert_snapshot!(violation::<Toy<SWELLS>>(), @"Messages come to an end violated: n5 has sent itself more than 10000 messages that have not arrived yet");
    assert_snapshot!(redacted(&violation::<Toy<FLOODS>>()), @"n1 panicked: one step asks for more than a million effects: does it loop?; n1 at 0.010s, handling Get from c1 (core/protocol/src/effects.rs:[line])");
    let error = violation::<Toy<TICKS>>();
    assert_snapshot!(error, @"Time goes on violated: 100000 events in a row happened at 0.010s, and this one comes next: Tick fires at n1");
}

/// No counter can detect a handler that never returns. A watchdog, which polls at the interval of
/// `looking_every`, abandons the sweep and reports the seed with its last steps.
#[test]
fn a_step_that_does_not_end() {
    let sweep = Sweep::of::<Toy<HANGS>>(crate::test("hangs")).looking_every(Duration::from_millis(5));
    let report = sweep.run(0..2).expect_err("it does not end");
    assert_says(&report, &["seed 0 has not ended", "asks n1: ", "SYNOD_SEED=0 cargo test hangs"]);
}
