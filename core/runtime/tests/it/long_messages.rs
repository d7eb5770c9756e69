//! The driver of real nodes splits a long message into fragments, each a `Parcel` that the transport takes,
//! and reassembles it.
//!
//! The tests carry the parcels between two drivers without a network: fragments one way, and acknowledgements
//! the other.
use std::{
    thread,
    time::{Duration, Instant},
};

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, DiskId, Effects, Never, Node, NodeId, Time, macros::Message};
use synod_runtime::driver::{Machine, Parcel, Setup};

use crate::driver::{CALLER, Outbox, boot};

const SENDER: u32 = 1;
const RECEIVER: u32 = 2;
const FIRST_BOOT: u64 = 1;

/// This is just above the 48 MiB from which a message is sent in fragments.
const LONG_BYTES: usize = 49 << 20;

/// These are 77 pieces of 64 KiB, which is more than may be sent ahead of the receipts.
const ANNOUNCED_BYTES: usize = 5_000_000;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
enum Note {
    Text(String),
    Ping,
}

/// A node that sends n2 a text of the length that a client asks for, and shows the lengths that it has heard.
/// A text of `ANNOUNCED_BYTES` follows a keep-alive, which counts as the length 0.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct TextSender(Vec<usize>);

impl Node for TextSender {
    type Config = ();
    type Message = Note;
    type Timer = ();
    type Request = usize;
    type Response = ();
    type Event = Never;
    type Record = Never;
    type Durable = ();
    type View = Vec<usize>;

    const KEEP_ALIVES: &'static [&'static str] = &["Ping"];

    fn boot(_: NodeId, (): &(), (): (), _: &mut Effects<Self>) -> Self {
        TextSender(Vec::new())
    }

    fn on_request(&mut self, _: Caller, length: &usize, out: &mut Effects<Self>) {
        if *length == ANNOUNCED_BYTES {
            out.send(NodeId(RECEIVER), Note::Ping);
        }
        out.send(NodeId(RECEIVER), Note::Text(format!("<{}>", "x".repeat(length - 2))));
    }

    fn on_message(&mut self, _: NodeId, note: &Note, _: &mut Effects<Self>) {
        let Note::Text(text) = note else { return self.0.push(0) };
        assert!(text.starts_with("<x") && text.ends_with("x>"));
        self.0.push(text.len());
    }

    fn on_timer(&mut self, (): (), _: &mut Effects<Self>) {}

    fn view(&self) -> Vec<usize> {
        self.0.clone()
    }
}

/// A node, and the parcels that it has sent.
struct TestNode {
    id: NodeId,
    /// The running node inside its driver.
    machine: Box<dyn Machine>,
    outbox: Outbox,
}

impl TestNode {
    fn new(id: u32, incarnation: u64) -> TestNode {
        let setup = Setup::<TextSender> { config: (), leads: |_| false, tracer: None };
        let recorder = None;
        let mut outbox = Outbox::default();
        TestNode {
            id: NodeId(id),
            machine: setup.deployed(Default::default()).boot(boot(id, incarnation, recorder), &mut outbox),
            outbox,
        }
    }

    fn send_text(&mut self, length: usize) {
        let parent_span = None;
        self.machine
            .request(Time::ZERO, CALLER, &length.to_string(), parent_span, &mut self.outbox)
            .expect("it is a request");
    }

    /// Advances the driver to this time. The node sets no timers, so the driver asks for a wake-up only
    /// during a transfer.
    fn is_transferring(&mut self, now: Time) -> bool {
        self.machine.tick(now, &mut self.outbox).is_some()
    }

    /// Waits for the thread that encodes a long message.
    fn await_parcel(&mut self, now: Time) {
        let began = Instant::now();
        while began.elapsed() < Duration::from_secs(60) {
            self.machine.tick(now, &mut self.outbox);
            if !self.outbox.parcels.is_empty() {
                return;
            }
            thread::yield_now();
        }
        panic!("no parcel has left within a minute");
    }

    /// Delivers the output of this node to the other one, and returns whether there was any.
    fn deliver_to(&mut self, to: &mut TestNode) -> bool {
        let parcels: Vec<Parcel> = std::mem::take(&mut self.outbox.parcels);
        for parcel in &parcels {
            assert!(parcel.payload.len() < 4 << 20);
            to.machine
                .deliver(Time::ZERO, self.id, DiskId::new(0), parcel, &mut to.outbox)
                .expect("it is taken");
        }
        to.machine.tick(Time::ZERO, &mut to.outbox);
        !parcels.is_empty()
    }
}

#[test]
#[ignore = "slow"]
fn a_long_message_arrives_once_and_short_ones_pass_it() {
    let mut sender = TestNode::new(SENDER, FIRST_BOOT);
    let mut receiver = TestNode::new(RECEIVER, FIRST_BOOT);
    sender.send_text(LONG_BYTES);
    sender.await_parcel(Time::ZERO);
    // This one is dropped, because only one long message at a time is in flight to a peer.
    sender.send_text(LONG_BYTES + 1);
    sender.send_text(9);
    while sender.deliver_to(&mut receiver) && receiver.deliver_to(&mut sender) {}
    assert_eq!(receiver.machine.status().view, serde_json::json!([9, LONG_BYTES]));
    assert!(!sender.is_transferring(Time::ZERO), "the transfer is over");
}

#[test]
#[ignore = "slow"]
fn a_transfer_ends_when_its_receiver_restarts_or_falls_silent() {
    let mut sender = TestNode::new(SENDER, FIRST_BOOT);
    let mut receiver = TestNode::new(RECEIVER, FIRST_BOOT);
    sender.send_text(LONG_BYTES);
    sender.await_parcel(Time::ZERO);
    assert!(sender.deliver_to(&mut receiver) && receiver.deliver_to(&mut sender));
    receiver = TestNode::new(RECEIVER, FIRST_BOOT + 1);
    assert!(sender.deliver_to(&mut receiver) && receiver.deliver_to(&mut sender));
    assert!(!sender.is_transferring(Time::ZERO));

    sender.send_text(LONG_BYTES);
    sender.await_parcel(Time::ZERO);
    // The sender gives up after a minute without an acknowledgement.
    let after = |seconds| Time::ZERO.after(Duration::from_secs(seconds));
    assert!(sender.is_transferring(after(59)));
    assert!(!sender.is_transferring(after(60)));
}

#[test]
fn a_keep_alive_comes_before_each_piece_and_no_message_overtakes_them() {
    let mut sender = TestNode::new(SENDER, FIRST_BOOT);
    let mut receiver = TestNode::new(RECEIVER, FIRST_BOOT);
    sender.send_text(ANNOUNCED_BYTES);
    sender.send_text(8);
    while sender.deliver_to(&mut receiver) && receiver.deliver_to(&mut sender) {}
    sender.send_text(9);
    sender.deliver_to(&mut receiver);

    let mut expected = vec![0; 77];
    expected.extend([ANNOUNCED_BYTES, 9]);
    assert_eq!(receiver.machine.status().view, serde_json::json!(expected));
}

#[test]
fn a_transfer_resumes_after_lost_fragments_and_ends_if_all_were_lost() {
    // A probe finds the loss well before the transfer's timeout.
    let after = |millis| Time::ZERO.after(Duration::from_millis(millis));
    for (lost, arrives) in [(0..0, true), (40..60, true), (40..129, true), (0..129, false)] {
        let mut sender = TestNode::new(SENDER, FIRST_BOOT);
        let mut receiver = TestNode::new(RECEIVER, FIRST_BOOT);
        sender.send_text(ANNOUNCED_BYTES);
        sender.outbox.parcels.drain(lost.clone());

        for now in [after(300), after(600)] {
            sender.is_transferring(now);
            while sender.deliver_to(&mut receiver) && receiver.deliver_to(&mut sender) {}
        }
        assert!(!sender.is_transferring(after(600)), "{lost:?}");
        let lengths = receiver.machine.status().view;
        let copies = lengths.as_array().expect("a list").iter().filter(|it| **it == ANNOUNCED_BYTES).count();
        assert_eq!(copies, usize::from(arrives), "{lost:?}");
    }
}

#[test]
fn a_transfer_resumes_again_if_the_same_fragments_are_lost_twice() {
    let after = |seconds| Time::ZERO.after(Duration::from_secs(seconds));
    let mut sender = TestNode::new(SENDER, FIRST_BOOT);
    let mut receiver = TestNode::new(RECEIVER, FIRST_BOOT);
    sender.send_text(ANNOUNCED_BYTES);
    sender.outbox.parcels.truncate(40);
    sender.deliver_to(&mut receiver);
    receiver.deliver_to(&mut sender);

    for second in [2, 4] {
        // Only the probe arrives, and the receiver reports the gap.
        sender.outbox.parcels.clear();
        assert!(sender.is_transferring(after(second)));
        sender.deliver_to(&mut receiver);
        receiver.machine.tick(after(second), &mut receiver.outbox);
        for gap in std::mem::take(&mut receiver.outbox.parcels) {
            let delivered =
                sender.machine.deliver(after(second), receiver.id, DiskId::new(0), &gap, &mut sender.outbox);
            delivered.expect("it is a receipt");
        }
        sender.machine.tick(after(second), &mut sender.outbox);
        assert!(sender.outbox.parcels.len() > 40, "nothing is sent again after {second} s");
    }
}
