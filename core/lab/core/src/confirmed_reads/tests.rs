//! Tests `ReadQuorumCheck`, which requires that a quorum confirms each read after the read began. The toy
//! server asks the others before it answers; its careless variant also counts a confirmation of an earlier
//! read.
//!
//! An `Address` selects a message in flight: `older: 0` is the newest of its kind, and `again` leaves a
//! duplicate in flight.
use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use synod_protocol::{Effects, Never, macros::Message};
use synod_simulator::untimed::{Action, Address, UntimedCluster};

use super::*;

const NODES: u32 = 3;

/// Answers a call when a majority said yes. A question has the number of its call; only a careful server
/// compares it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Server {
    id: NodeId,
    is_careful: bool,
    pending_call: Option<Caller>,
    confirmed_by: BTreeSet<NodeId>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
enum Confirmation {
    Ask(u64),
    Yes(u64),
}

impl Node for Server {
    /// Whether the server is careful.
    type Config = bool;
    type Message = Confirmation;
    type Timer = Never;
    /// Whether the call is a read.
    type Request = bool;
    type Response = ();
    type Event = Never;
    type Record = Never;
    type Durable = ();
    type View = ();

    fn boot(id: NodeId, is_careful: &bool, (): (), _: &mut Effects<Self>) -> Self {
        Server { id, is_careful: *is_careful, pending_call: None, confirmed_by: BTreeSet::new() }
    }

    fn on_message(&mut self, from: NodeId, message: &Confirmation, out: &mut Effects<Self>) {
        match (message, self.pending_call) {
            (Confirmation::Ask(number), _) => out.send(from, Confirmation::Yes(*number)),
            (Confirmation::Yes(number), Some(caller)) if !self.is_careful || *number == caller.number => {
                self.confirmed_by.insert(from);
                if self.confirmed_by.len() as u32 > NODES / 2 {
                    self.pending_call = None;
                    out.reply(caller, ());
                }
            }
            (Confirmation::Yes(_), _) => {}
        }
    }

    fn on_timer(&mut self, timer: Never, _: &mut Effects<Self>) {
        match timer {}
    }

    fn on_request(&mut self, from: Caller, _: &bool, out: &mut Effects<Self>) {
        (self.pending_call, self.confirmed_by) = (Some(from), BTreeSet::from([self.id]));
        // An early send waits for no fsync, so the second question leaves first. The check must not forget
        // the other question then.
        out.send(NodeId(2), Confirmation::Ask(from.number));
        out.send_early(NodeId(3), Confirmation::Ask(from.number));
    }

    fn view(&self) {}
}

const CAREFUL: bool = true;
const CARELESS: bool = false;
const READ: bool = true;
const WRITE: bool = false;
const N1: NodeId = NodeId(1);
const CLIENT: ClientId = ClientId(1);

fn in_flight(from: u32, to: u32, kind: &'static str) -> Address {
    Address::new(Place::Node(NodeId(from)), Place::Node(NodeId(to)), kind)
}

/// n2 confirms the first read, and a duplicate of its confirmation arrives after the second read began.
fn run_with_stale_confirmation(
    is_careful: bool,
    is_read: bool,
) -> UntimedCluster<Server, ReadQuorumCheck<Server>> {
    let majority = |_: &Server| Some(Quorum::majority_of(&[N1, NodeId(2), NodeId(3)]));
    let check = ReadQuorumCheck::new(ConfirmedReads::new(|is_read| *is_read, majority));
    let mut cluster = UntimedCluster::new(NODES, is_careful, check);

    // With `arrives`, the request reaches n1 at once, and needs no `Deliver`.
    let asks = Action::Request { client: CLIENT, via: N1, request: is_read, arrives: true };
    let answer = Address::new(Place::Node(N1), Place::Client(CLIENT), Address::ANSWER);
    let late = Address { older: 0, again: true, ..in_flight(2, 1, "Yes") };
    for action in [
        asks.clone(),
        Action::Deliver(in_flight(1, 2, "Ask")),
        Action::Deliver(late),
        Action::Deliver(answer),
        asks,
        Action::Deliver(in_flight(2, 1, "Yes")),
    ] {
        assert!(cluster.act(&action), "{action} cannot happen");
    }
    cluster
}

#[test]
fn an_old_confirmation_counts_for_no_later_read() {
    let violation =
        run_with_stale_confirmation(CARELESS, READ).violation().cloned().expect("the read was not confirmed");
    assert_eq!(
        violation.to_string(),
        "Confirmed Reads violated: n1 answered read 2 of c1, and n2, n3 had not confirmed it; \
         a read needs a round trip to a quorum after it begins"
    );
}

#[test]
fn a_read_that_was_confirmed_may_be_answered() {
    let mut cluster = run_with_stale_confirmation(CAREFUL, READ);
    assert_eq!(cluster.violation(), None);
    for address in [in_flight(1, 3, "Ask"), in_flight(3, 1, "Yes")] {
        assert!(cluster.act(&Action::Deliver(address)));
    }
    assert_eq!(
        (cluster.violation(), cluster.nodes().get(N1).map(|node| node.pending_call)),
        (None, Some(None))
    );
}

#[test]
fn calls_that_write_are_not_judged() {
    assert_eq!(run_with_stale_confirmation(CARELESS, WRITE).violation(), None);
}
