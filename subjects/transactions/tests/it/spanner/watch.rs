//! Feeds wrong answers to `Watch`, whose invariant Snapshots Are Final is the only check of snapshot reads.
//! It says that a read has exactly the appends up to its timestamp. All calls use one key, and timestamps are
//! in milliseconds.
use std::borrow::Cow;

use synod_protocol::{
    Answer, Caller, ClientId, NodeId, Nodes, Observer, PacketId, Place, Step, StepKind, Time,
};
use synod_transactions::spanner::{Request, Response, Spanner, Value, Watch};

use super::{X, ms, txn};

type Call = (Request, Option<Response>);

/// Without a timestamp, the call is never answered.
fn append(value: Value, at: Option<u64>) -> Call {
    (txn(&[], &[(X, value)]), at.map(|at| Response::Done { at: ms(at), lists: vec![] }))
}

fn read(at: u64, list: &[Value]) -> Call {
    (
        Request::Snapshot { reads: vec![X], at: ms(at) },
        Some(Response::Done { at: ms(at), lists: vec![list.to_vec()] }),
    )
}

/// Makes all calls, and then answers them in their order.
fn holds(calls: &[Call]) -> bool {
    let client = ClientId(1);
    let packet = PacketId(0);
    let mut step_kinds: Vec<StepKind<'_, Spanner>> = Vec::new();
    for ((request, response), number) in calls.iter().zip(1..) {
        let caller = Caller { client, number, via: NodeId(1) };
        step_kinds.insert(0, StepKind::Called { packet, caller, request: Cow::Borrowed(request) });
        if let Some(response) = response {
            step_kinds.push(StepKind::Returned {
                packet,
                caller,
                answer: Cow::Owned(Answer::Done(response.clone())),
            });
        }
    }
    let mut watch = Watch::default();
    step_kinds.into_iter().zip(0..).all(|(what, number)| {
        let step = Step { number, at: Time::ZERO, place: Place::Client(client), what };
        watch.observe(&step, Nodes::<Spanner>::new(&[])).is_ok()
    })
}

#[test]
fn a_snapshot_has_exactly_the_appends_up_to_its_timestamp() {
    assert!(holds(&[append(1, Some(5)), append(2, None), read(4, &[]), read(5, &[1]), read(6, &[1, 2])]));
    assert!(holds(&[append(1, Some(5)), append(1, Some(7)), read(6, &[1])]));
    let wrong = [
        vec![append(1, Some(5)), read(5, &[])],
        vec![append(1, Some(5)), read(4, &[1])],
        vec![read(4, &[1]), append(1, Some(5))],
        vec![read(4, &[9])],
        vec![append(1, None), read(4, &[1]), read(5, &[])],
        vec![append(1, None), read(5, &[]), read(4, &[1])],
        // The last two cases pair a request with the response to another one.
        vec![(read(4, &[]).0, read(5, &[]).1)],
        vec![(read(4, &[]).0, append(1, Some(4)).1)],
    ];
    for calls in wrong {
        assert!(!holds(&calls), "{calls:?}");
    }
}
