//! What a sweep reports about a node with links like TCP that panics in two places, one often and one rarely.
use std::time::Duration;

use serde::{Deserialize, Serialize};
use synod::{Simulated, protocol::*};
use synod_lab::{Draws, Fault, testing::Sweep};

use crate::assert_says;

/// Ticks, and pings the next node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Pinger {
    next: NodeId,
    ticks: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
enum Frame {
    Bytes(Vec<u8>),
    Reconnected,
}

impl Message for Frame {
    fn kind(&self) -> &'static str {
        if *self == Frame::Reconnected { "Reconnected" } else { "Bytes" }
    }
}

impl Node for Pinger {
    type Config = u32;
    type Message = Frame;
    type Timer = ();
    type Request = ();
    type Response = ();
    type Event = Never;
    type Record = Never;
    type Durable = ();
    type View = ();

    fn reconnected(_: &u32) -> Option<Frame> {
        Some(Frame::Reconnected)
    }

    fn boot(id: NodeId, nodes: &u32, (): (), out: &mut Effects<Self>) -> Self {
        out.set_timer((), TICK..TICK * 2);
        Pinger { next: NodeId(id.0 % nodes + 1), ticks: 0 }
    }

    fn on_message(&mut self, _: NodeId, frame: &Frame, _: &mut Effects<Self>) {
        match frame {
            Frame::Reconnected => assert!(self.ticks < 10, "a late reconnection"),
            Frame::Bytes(bytes) => assert!(bytes[0] < 20, "an old peer"),
        }
    }

    fn on_timer(&mut self, (): (), out: &mut Effects<Self>) {
        self.ticks += 1;
        out.send(self.next, Frame::Bytes(vec![self.ticks as u8; 50]));
        out.set_timer((), TICK..TICK * 2);
    }

    fn on_request(&mut self, from: Caller, (): &(), out: &mut Effects<Self>) {
        out.reply(from, ());
    }

    fn view(&self) {}
}

const TICK: Duration = Duration::from_millis(50);

impl Algorithm for Pinger {
    type Node = Pinger;
    const NAME: &'static str = "pinger";

    fn config(nodes: u32) -> u32 {
        nodes
    }
}

impl Simulated for Pinger {
    const FAULTS: &'static [Fault] = &Fault::WITH_DISCONNECT;

    fn request(_: ClientId, _: u64, _: &mut Draws) {}

    fn label(frame: &Frame) -> String {
        match frame {
            Frame::Bytes(bytes) => format!("ping {}", bytes[0]),
            Frame::Reconnected => "a new connection".to_owned(),
        }
    }
}

#[test]
fn failures_are_counted_by_place_and_a_panic_speaks_first() {
    let sweep = Sweep::of::<Pinger>(crate::test("counted")).keep_going(true);
    let report = sweep.run(0..12).expect_err("it panics");
    assert_eq!(report.matches(" × An assertion of the node at ").count(), 2, "{report}");
    assert_says(&report, &["12 of 12 seeds fail", "panicked: an old peer; n", "handling ping 20 from n"]);
    assert_says(&report, &["panicked: a late reconnection; n", "handling a new connection from n"]);
    assert_says(&report, &["… 7 steps in which only timers fire"]);
    // The report uses `label`, and does not print a frame's raw bytes.
    assert!(!report.contains("20, 20") && !report.contains("shrinking stopped"), "{report}");

    // Each kept file fails again, and hides nothing from a sweep that keeps going.
    assert_eq!(sweep.run(0..12), Err(report));
    let first = sweep.keep_going(false).run(100..101).expect_err("a kept file fails");
    assert_says(&first, &["counted-seed-0.replay.jsonl"]);
}

#[test]
fn the_limit_of_shrinking_is_named_and_keeps_the_verdict() {
    let sweep = Sweep::of::<Pinger>(crate::test("limited")).shrinking_for(Duration::ZERO);
    let report = sweep.run(0..1).expect_err("it panics");
    assert_says(&report, &[" panicked: ", "shrinking stopped at its limit of 0ns"]);
}
