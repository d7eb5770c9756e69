//! A message of any length arrives, in parcels that the transport takes.
use std::{
    thread,
    time::{Duration, Instant},
};

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, Effects, Never, Node, NodeId, Time, macros::Message};
use synod_runtime::driver::{Machine, Parcel, Setup};

use crate::driver::{CALLER, Outbox, boot};

/// This is just above the 48 MiB from which a message is sent in fragments.
const LONG: usize = 49 << 20;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
struct Text(String);

/// A node that sends n2 a text of the length that a client asks for, and shows the lengths that it has heard.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Talker(Vec<usize>);

impl Node for Talker {
    type Config = ();
    type Message = Text;
    type Timer = ();
    type Request = usize;
    type Response = ();
    type Event = Never;
    type Record = Never;
    type Durable = ();
    type View = Vec<usize>;

    fn boot(_: NodeId, (): &(), (): (), _: &mut Effects<Self>) -> Self {
        Talker(Vec::new())
    }

    fn on_request(&mut self, _: Caller, length: &usize, out: &mut Effects<Self>) {
        out.send(NodeId(2), Text(format!("<{}>", "x".repeat(length - 2))));
    }

    fn on_message(&mut self, _: NodeId, Text(text): &Text, _: &mut Effects<Self>) {
        assert!(text.starts_with("<x") && text.ends_with("x>"));
        self.0.push(text.len());
    }

    fn on_timer(&mut self, (): (), _: &mut Effects<Self>) {}

    fn view(&self) -> Vec<usize> {
        self.0.clone()
    }
}

/// A node, and the parcels that it has sent.
struct Side(Box<dyn Machine>, Outbox);

impl Side {
    fn new(id: u32, incarnation: u64) -> Side {
        let setup = Setup::<Talker> { config: (), leads: |_| false, tracer: None };
        let mut outbox = Outbox::default();
        Side(setup.unbooted().boot(boot(id, incarnation, None), &mut outbox), outbox)
    }

    fn ask(&mut self, length: usize) {
        self.0.request(Time::ZERO, CALLER, &length.to_string(), None, &mut self.1).expect("it is a request");
    }

    /// Waits for the thread that encodes a long message.
    fn await_parcel(&mut self, now: Time) {
        let began = Instant::now();
        while began.elapsed() < Duration::from_secs(60) {
            self.0.tick(now, &mut self.1);
            if !self.1.parcels.is_empty() {
                return;
            }
            thread::yield_now();
        }
        panic!("no parcel has left within a minute");
    }

    /// Delivers this side's output to the other side, and returns whether there was any.
    fn pass(&mut self, from: u32, to: &mut Side) -> bool {
        let parcels: Vec<Parcel> = std::mem::take(&mut self.1.parcels);
        for parcel in &parcels {
            assert!(parcel.payload.len() < 4 << 20);
            to.0.deliver(Time::ZERO, NodeId(from), parcel, &mut to.1).expect("it is taken");
        }
        to.0.tick(Time::ZERO, &mut to.1);
        !parcels.is_empty()
    }
}

#[test]
#[ignore = "slow"]
fn a_long_message_arrives_once_and_short_ones_pass_it() {
    let mut first = Side::new(1, 1);
    let mut second = Side::new(2, 1);
    first.ask(LONG);
    first.await_parcel(Time::ZERO);
    // This one is dropped, because only one long message at a time is in flight to a peer.
    first.ask(LONG + 1);
    first.ask(9);
    while first.pass(1, &mut second) && second.pass(2, &mut first) {}
    assert_eq!(second.0.status().view, serde_json::json!([9, LONG]));
    assert_eq!(first.0.tick(Time::ZERO, &mut first.1), None, "the transfer is over");
}

#[test]
#[ignore = "slow"]
fn a_transfer_ends_when_its_receiver_restarts_or_falls_silent() {
    let mut first = Side::new(1, 1);
    let mut second = Side::new(2, 1);
    first.ask(LONG);
    first.await_parcel(Time::ZERO);
    assert!(first.pass(1, &mut second) && second.pass(2, &mut first));
    second = Side::new(2, 2);
    assert!(first.pass(1, &mut second) && second.pass(2, &mut first));
    assert_eq!(first.0.tick(Time::ZERO, &mut first.1), None);

    first.ask(LONG);
    first.await_parcel(Time::ZERO);
    let after = |seconds| Time::ZERO.after(Duration::from_secs(seconds));
    assert!(first.0.tick(after(9), &mut first.1).is_some());
    assert_eq!(first.0.tick(after(10), &mut first.1), None);
}
