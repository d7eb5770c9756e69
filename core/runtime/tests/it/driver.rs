//! The driver holds outputs back until earlier records are durable, fires timers, recovers a node, and routes
//! answers.
//!
//! `unbooted_adder()` is a toy node. For each request it adds the number to a durable sum, sends `Late` and
//! `Early` to n2 and a message to itself, replies with the sum, and sets a timer of 5 to 10 ms. Only `Early`
//! does not wait for the disk. The receiver of `Late` answers the call with 99. The view is
//! `[sum, messages received, timers fired]`.
//!
//! The tests stand in for the event loop, with times in nanoseconds.
use proptest::prelude::*;
use serde_json::json;
use synod_protocol::{Answer, Caller, ClientId, DiskId, Loss, NodeId, Time};
use synod_runtime::driver::{Boot, Context, Machine, Parcel, Recorder, Wire};
use synod_runtime_log::frame;

use crate::adder::unbooted_adder;

pub(crate) const CALLER: Caller = Caller { client: ClientId(1), number: 1, via: NodeId(1) };

// These constants are indices into the adder's view.
const SUM: usize = 0;
const MESSAGES_RECEIVED: usize = 1;
const TIMERS_FIRED: usize = 2;

/// The index of `Late` in the outbox after one request, where it follows `Early`.
const LATE_PARCEL: usize = 1;

/// Stands in for the network (`Wire`) of a driven node (`Machine`), and collects its encoded messages and its
/// answers to clients.
#[derive(Default)]
pub(crate) struct Outbox {
    pub(crate) parcels: Vec<Parcel>,
    pub(crate) answers: Vec<Answer<String>>,
    /// A client that decodes answers to their type gets an empty text in place of one that it would misread.
    pub(crate) has_typed_client: bool,
}

impl Outbox {
    fn kinds(&self) -> Vec<&str> {
        self.parcels.iter().map(|parcel| &*parcel.kind).collect()
    }
}

impl Wire for Outbox {
    fn send(&mut self, _: NodeId, parcel: Parcel) -> Result<(), Loss> {
        self.parcels.push(parcel);
        Ok(())
    }

    fn answer(&mut self, _: Caller, answer: Answer<String>) -> bool {
        self.answers.push(answer);
        true
    }

    fn is_typed(&self, _: Caller) -> bool {
        self.has_typed_client
    }
}

/// Describes a boot from an empty disk that was never replaced.
pub(crate) fn boot(id: u32, incarnation: u64, recorder: Option<Recorder>) -> Boot {
    Boot { id: NodeId(id), life: incarnation, disk: 0, records: 0, seed: incarnation, recorder }
}

/// Boots n1 and asks it to add 7. The one record of that request is not yet synced.
fn node_after_request() -> (Box<dyn Machine>, Outbox) {
    let mut outbox = Outbox::default();
    let mut node = unbooted_adder().boot(boot(1, 1, None), &mut outbox);
    node.request(Time::ZERO, CALLER, "7", None, &mut outbox).expect("it is a request");
    (node, outbox)
}

#[test]
fn outputs_wait_for_the_records_before_them_and_early_sends_do_not() {
    let (mut node, mut outbox) = node_after_request();
    node.request(Time::ZERO, Caller { number: 2, ..CALLER }, "1", None, &mut outbox)
        .expect("it is a request");
    node.tick(Time::ZERO, &mut outbox);
    assert_eq!((outbox.kinds(), outbox.answers.len()), (vec!["Early", "Early"], 0));
    assert_eq!(node.status().view, json!([8, 0, 0]), "a message to itself waits too");

    node.synced(Time::ZERO, 1, &mut outbox);
    node.tick(Time::ZERO, &mut outbox);
    assert_eq!(outbox.kinds(), ["Early", "Early", "Late"]);
    assert_eq!(outbox.answers, [Answer::Done("7".to_owned())]);
    // The second request's `Late`, message to itself and reply still wait for the disk.
    assert_eq!((node.status().view, node.waiting()), (json!([8, 1, 0]), 3));
}

#[test]
fn a_timer_fires_once_within_its_range() {
    let (mut node, mut outbox) = node_after_request();
    let deadline = node.tick(Time(4_999_999), &mut outbox).expect("a timer is armed");
    assert!((5_000_000..10_000_000).contains(&deadline.0), "{deadline:?}");
    assert_eq!(node.status().view[TIMERS_FIRED], 0);
    assert_eq!((node.tick(deadline, &mut outbox), node.tick(Time(u64::MAX), &mut outbox)), (None, None));
    assert_eq!(node.status().view[TIMERS_FIRED], 1);
}

#[test]
fn a_node_boots_from_its_frames_or_from_its_snapshot() {
    let (mut node, mut outbox) = node_after_request();
    let (frames, records) = node.flush(Time::ZERO).expect("nothing is recorded");
    let mut from_frames = unbooted_adder();
    let mut from_snapshot = unbooted_adder();
    let (offset, record_number, verify) = (0, 0, true);
    let first_frame = frame::read(&frames, offset, record_number, verify).expect("a frame");
    from_frames.record(first_frame.payload).expect("a record");
    let encode_snapshot = node.snapshot();
    from_snapshot
        .snapshot(&encode_snapshot().next().expect("it has a part").expect("it is encoded"))
        .expect("a snapshot");
    for recovered in [from_frames, from_snapshot] {
        assert_eq!(recovered.boot(Boot { records, ..boot(1, 2, None) }, &mut outbox).status().view[SUM], 7);
    }
}

#[test]
fn an_answer_goes_by_way_of_the_node_that_took_the_call() {
    let (mut first, mut outbox) = node_after_request();
    first.synced(Time::ZERO, 1, &mut outbox);
    let mut second_outbox = Outbox::default();
    let mut second = unbooted_adder().boot(boot(2, 1, None), &mut second_outbox);
    second
        .deliver(Time::ZERO, NodeId(1), DiskId::new(0), &outbox.parcels[LATE_PARCEL], &mut second_outbox)
        .expect("it is a message");
    assert_eq!((second_outbox.kinds(), second_outbox.answers.len()), (vec![Parcel::ANSWER], 0));
    first
        .deliver(Time::ZERO, NodeId(2), DiskId::new(0), &second_outbox.parcels[0], &mut outbox)
        .expect("it is an answer");
    assert_eq!(outbox.answers[1], Answer::Done("99".to_owned()));
}

proptest! {
    #![proptest_config(crate::seeded_proptest())]

    /// A damaged payload reaches the node only if it still decodes to a message.
    #[test]
    fn damaged_envelopes_do_no_harm(at: prop::sample::Index, noise in prop::collection::vec(any::<u8>(), 1..12), is_answer: bool) {
        use prost::Message;
        let (mut node, mut outbox) = node_after_request();
        node.synced(Time::ZERO, 1, &mut outbox);
        let Parcel { kind, payload, .. } = outbox.parcels.remove(LATE_PARCEL);
        let kind = if is_answer { Parcel::ANSWER.to_owned() } else { kind.into_owned() };
        let mut bytes = synod_runtime::proto::Envelope { kind, payload, ..Default::default() }.encode_to_vec();
        let at = at.index(bytes.len());
        bytes.splice(at..(at + noise.len()).min(bytes.len()), noise);
        if let Ok(envelope) = synod_runtime::proto::Envelope::decode(&*bytes) {
            let context = Context::parse(&envelope.traceparent);
            let parcel = Parcel { life: 1, sequence: 1, kind: envelope.kind.into(), context, payload: envelope.payload };
            let is_accepted = node.deliver(Time::ZERO, NodeId(2), DiskId::new(0), &parcel, &mut outbox).is_ok();
            prop_assert_eq!(&node.status().view[MESSAGES_RECEIVED], u64::from(is_accepted));
        }
    }
}
