//! A real node refuses to store, send or return a value that would decode as a different value.
//!
//! The fixture `Emitter` outputs values of an ambiguous serde enum on request. The tests run it without a
//! network, and collect its outputs in an `Outbox`. Their client, `CALLER`, is connected to n1.
use serde::{Deserialize, Serialize};
use synod_protocol::{Answer, Caller, DiskId, Durable, Effects, Never, Node, NodeId, Time, macros::Message};
use synod_runtime::driver::{Machine, Setup};
use synod_runtime_log::codec;

use crate::driver::{CALLER, Outbox, boot};

/// The enum is untagged, so `Small` always decodes as `Large`. Without names, `Debit` also decodes as
/// `Credit`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
#[serde(untagged)]
enum Value {
    Large(u64),
    Small(u8),
    Credit(Credit),
    Debit(Debit),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Credit {
    credit: u8,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Debit {
    debit: u8,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Nothing;

impl Durable for Nothing {
    type Record = Value;

    fn apply(&mut self, _: &Value) {}
}

/// Emits the value that a request names.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Emitter;

impl Node for Emitter {
    type Config = ();
    type Message = Value;
    type Timer = Never;
    type Request = String;
    type Response = Value;
    type Event = Never;
    type Record = Value;
    type Durable = Nothing;
    type View = ();

    fn boot(_: NodeId, (): &(), _: Nothing, _: &mut Effects<Self>) -> Self {
        Emitter
    }

    fn on_request(&mut self, from: Caller, request: &String, out: &mut Effects<Self>) {
        match &**request {
            "store" => synod_protocol::Stable::recovered(Nothing).write(Value::Small(5), out),
            "reply" => out.reply(from, Value::Small(5)),
            "credit" => out.send(NodeId(2), Value::Credit(Credit { credit: 5 })),
            _ => out.send(NodeId(2), Value::Debit(Debit { debit: 5 })),
        }
    }

    fn on_message(&mut self, _: NodeId, _: &Value, _: &mut Effects<Self>) {}

    fn on_timer(&mut self, _: Never, _: &mut Effects<Self>) {}

    fn view(&self) {}
}

/// Boots an `Emitter` inside the runtime's driver, a `Machine`, which encodes the node's outputs and passes
/// them to `outbox`.
fn boot_emitter(id: u32, outbox: &mut Outbox) -> Box<dyn Machine> {
    let setup = Setup::<Emitter> { config: (), leads: |_| false, tracer: None };
    let incarnation = 1;
    let recorder = None;
    setup.deployed(Default::default()).boot(boot(id, incarnation, recorder), outbox)
}

fn node_after_request(id: u32, request: &str, outbox: &mut Outbox) -> Box<dyn Machine> {
    let mut node = boot_emitter(id, outbox);
    let parent_span = None;
    node.request(Time::ZERO, CALLER, &format!("{request:?}"), parent_span, outbox).expect("it is a request");
    node
}

#[test]
fn a_record_that_cannot_be_carried_stops_the_node_and_is_not_written() {
    let error = node_after_request(1, "store", &mut Outbox::default())
        .flush(Time::ZERO)
        .expect_err("it would be `Large`");
    assert!(error.to_string().starts_with("a record cannot be encoded"), "{error}");
}

#[test]
fn a_typed_client_gets_no_changed_answer_directly_or_by_way_of_another_node() {
    for (has_typed_client, expected) in [(true, ""), (false, "5")] {
        let mut outbox = Outbox { has_typed_client, ..Outbox::default() };
        // Node 1 answers the client directly, and node 2 sends its answer through node 1.
        node_after_request(1, "reply", &mut outbox);
        node_after_request(2, "reply", &mut outbox);
        let relayed = outbox.parcels.remove(0);
        boot_emitter(1, &mut outbox)
            .deliver(Time::ZERO, NodeId(2), DiskId::new(0), &relayed, &mut outbox)
            .expect("it is an answer");
        assert_eq!(outbox.answers, [Answer::Done(expected.to_owned()), Answer::Done(expected.to_owned())]);
    }
}

#[test]
fn a_peer_gets_the_names_without_which_it_would_misread_a_value() {
    let sent = |request| {
        let mut outbox = Outbox::default();
        node_after_request(1, request, &mut outbox);
        codec::read::<Value>(&outbox.parcels.remove(0).payload)
    };
    assert_eq!(sent("debit"), Ok(Value::Debit(Debit { debit: 5 })));
    assert_eq!(sent("credit"), Ok(Value::Credit(Credit { credit: 5 })));
}
