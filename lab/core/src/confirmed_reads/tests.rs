//! Tests `ReadQuorumCheck`, which requires that a quorum confirms each read after the read began. The toy server asks the others before it
//! answers; its careless variant also counts a confirmation of an earlier read.
//!
//! An `Address` selects a message in flight: `older: 0` is the newest of its kind, and `again` leaves a duplicate in flight.
use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use synod_protocol::{Effects, Never, macros::Message};
use synod_simulator::untimed::{Action, Address, UntimedCluster};

use super::*;

const NODES: u32 = 3;

/// Answers a call when a majority said yes. A question has the number of its call; only a careful server compares it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Asker {
    id: NodeId,
    is_careful: bool,
    asked: Option<Caller>,
    yes: BTreeSet<NodeId>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
enum Talk {
    Ask(u64),
    Yes(u64),
}

impl Node for Asker {
    type Config = bool;
    type Message = Talk;
    type Timer = Never;
    /// Whether the call is a read.
    type Request = bool;
    type Response = ();
    type Event = Never;
    type Record = Never;
    type Durable = ();
    type View = ();

    fn boot(id: NodeId, is_careful: &bool, (): (), _: &mut Effects<Self>) -> Self {
        Asker { id, is_careful: *is_careful, asked: None, yes: BTreeSet::new() }
    }

    fn on_message(&mut self, from: NodeId, message: &Talk, out: &mut Effects<Self>) {
        match (message, self.asked) {
            (Talk::Ask(number), _) => out.send(from, Talk::Yes(*number)),
            (Talk::Yes(number), Some(caller)) if !self.is_careful || *number == caller.number => {
                self.yes.insert(from);
                if self.yes.len() as u32 > NODES / 2 {
                    self.asked = None;
                    out.reply(caller, ());
                }
            }
            (Talk::Yes(_), _) => {}
        }
    }

    fn on_timer(&mut self, timer: Never, _: &mut Effects<Self>) {
        match timer {}
    }

    fn on_request(&mut self, from: Caller, _: &bool, out: &mut Effects<Self>) {
        (self.asked, self.yes) = (Some(from), BTreeSet::from([self.id]));
        // The second question leaves first, and must not make the monitor forget the other.
        out.send(NodeId(2), Talk::Ask(from.number));
        out.send_early(NodeId(3), Talk::Ask(from.number));
    }

    fn view(&self) {}
}

const N1: NodeId = NodeId(1);
const CLIENT: ClientId = ClientId(1);

fn in_flight(from: u32, to: u32, kind: &'static str) -> Address {
    Address::new(Place::Node(NodeId(from)), Place::Node(NodeId(to)), kind)
}

/// n2 confirms the first read, and a duplicate of its confirmation arrives after the second read began.
fn second_call(is_careful: bool, reads: bool) -> UntimedCluster<Asker, ReadQuorumCheck<Asker>> {
    let majority = |_: &Asker| Some(Quorum::majority_of(&[N1, NodeId(2), NodeId(3)]));
    let watch = ReadQuorumCheck::new(ConfirmedReads::new(|reads| *reads, majority));
    let mut world = UntimedCluster::new(NODES, is_careful, watch);
    let asks = Action::Request { client: CLIENT, via: N1, request: reads, arrives: true };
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
        assert!(world.act(&action), "{action} cannot happen");
    }
    world
}

#[test]
fn an_old_word_confirms_no_later_read() {
    let violation = second_call(false, true).violation().cloned().expect("the read was not confirmed");
    assert_eq!(
        violation.to_string(),
        "Confirmed Reads violated: n1 answered read 2 of c1, and n2, n3 had not confirmed it"
    );
}

#[test]
fn a_read_that_was_confirmed_may_be_answered() {
    let mut world = second_call(true, true);
    assert_eq!(world.violation(), None);
    for address in [in_flight(1, 3, "Ask"), in_flight(3, 1, "Yes")] {
        assert!(world.act(&Action::Deliver(address)));
    }
    assert_eq!((world.violation(), world.nodes().get(N1).map(|node| node.asked)), (None, Some(None)));
}

#[test]
fn calls_that_write_are_not_judged() {
    assert_eq!(second_call(false, false).violation(), None);
}
