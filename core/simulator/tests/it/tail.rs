//! `Tail` keeps the last steps of a run.
//!
//! The run is one of a toy algorithm whose messages are `Store` and `Stored`. A `Recording` of all its steps
//! is the reference.
use synod_protocol::Recording;
use synod_simulator::{Fault, Tail};

use crate::toys::{run, short_config};

#[test]
fn it_keeps_the_last_steps_in_order_and_describes_them() {
    let mut recording = Recording::default();
    let mut all = Tail::of(1 << 20);
    let mut few = Tail::of(100);
    let seed = 5;
    let observers = (&mut recording, (&mut all, &mut few));
    run(short_config(seed).with_faults(&Fault::DEFAULT), observers);

    let steps = recording.steps();
    assert!(steps.len() > 1_000, "{} steps", steps.len());
    assert_eq!(all.lines().count(), steps.len());
    for (line, step) in all.lines().zip(steps) {
        assert_eq!((line.number, line.at, line.place), (step.number, step.at, step.place));
    }
    assert!(few.lines().eq(all.lines().skip(steps.len() - 100)));

    let texts: Vec<String> = all.lines().map(ToString::to_string).collect();
    for words in [
        "boots with 0 records",
        ": Stored of n",
        ": Store of n",
        " sends packet ",
        " dropped: ",
        " repeated as ",
        " are durable",
        " crashes, ",
        " answered, ",
    ] {
        assert!(texts.iter().any(|line| line.contains(words)), "no line says \"{words}\"");
    }
    assert_eq!(texts[0], "#0 0.000s n1: boots with 0 records");
}
