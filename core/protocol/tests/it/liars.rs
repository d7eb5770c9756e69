//! `Effects` executes the plan of the Byzantine nodes, and no node signs in another's name.
//!
//! `Liars::with_twins(4, &[NodeId(1)])` gives n1, in a cluster of four,
//! a twin: a second copy with n1's identity. The harness addresses copies by place, and the twin is at place
//! 5. During a `Split`, the nodes in `side` talk to the twin, those in `both` to either copy, and the rest to
//!    the original.
use std::{any::Any, time::Duration};

use insta::assert_snapshot;
use serde::{Deserialize, Serialize};
use synod_protocol::{
    liars::{Change, Liars, Mutation, Mutator, Split},
    macros::Message,
    *,
};

/// Tells four nodes who it is and whom it has heard.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Gossip(NodeId);

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
struct Heard {
    me: u32,
    from: u32,
}

impl Node for Gossip {
    type Config = ();
    type Message = Heard;
    type Timer = Never;
    type Request = Never;
    type Response = Never;
    type Event = Never;
    type Record = Never;
    type Durable = ();
    type View = ();

    fn boot(id: NodeId, (): &(), (): (), _: &mut Effects<Self>) -> Self {
        Gossip(id)
    }
    fn on_message(&mut self, from: NodeId, _: &Heard, out: &mut Effects<Self>) {
        let heard = Heard { me: self.0.0, from: from.0 };
        for to in 1..=3 {
            out.send(NodeId(to), heard.clone());
        }
        out.send_early(NodeId(4), heard);
    }
    fn on_timer(&mut self, _: Never, _: &mut Effects<Self>) {}
    fn on_request(&mut self, _: Caller, _: &Never, _: &mut Effects<Self>) {}
    fn view(&self) {}
}

/// Lets the node at `place` hear from the place `from`, and returns the effects.
fn step(plan: &Liars, now: Time, place: u32, from: u32) -> Effects<Gossip> {
    let mut out = Effects::default();
    out.set_liars(plan);
    let mut node = out.boot(now, NodeId(place), &(), ());
    out.step(now, &mut node, &Input::Message(NodeId(from), Heard { me: 0, from: 0 }));
    out
}

/// Returns each send as the receiver's place, and the message's `me` and `from`.
fn sends(out: &Effects<Gossip>) -> Vec<(u32, u32, u32)> {
    let send = |effect: &Effect<Gossip>| match effect {
        Effect::Send(to, heard) => (to.0, heard.me, heard.from),
        other => panic!("{other:?}"),
    };
    out.as_slice().iter().map(send).collect()
}

fn receivers(plan: &Liars, now: Time, place: u32) -> Vec<u32> {
    sends(&step(plan, now, place, 2)).iter().map(|send| send.0).collect()
}

#[test]
fn twins_share_an_identity_and_never_hear_each_other() {
    let plan = Liars::with_twins(4, &[NodeId(1)]);
    assert_eq!(sends(&step(&plan, Time::ZERO, 5, 2)), [(5, 1, 2), (2, 1, 2), (3, 1, 2), (4, 1, 2)]);
    assert_eq!(receivers(&plan, Time::ZERO, 1), [1, 2, 3, 4]);
    let out = step(&plan, Time::ZERO, 2, 5);
    assert_eq!(sends(&out), [(1, 2, 1), (5, 2, 1), (2, 2, 1), (3, 2, 1), (4, 2, 1)]);
    assert_eq!((0..5).filter(|place| out.is_early(*place)).collect::<Vec<_>>(), [4]);
    assert_eq!(plan.bits(), 0b10001);
}

#[test]
fn a_split_parts_the_copies_until_it_ends_and_leaves_other_links_alone() {
    let until = Time::ZERO.after(Duration::from_secs(1));
    let splits = vec![Split { until: Some(until), side: vec![NodeId(3)] }];
    let plan = Liars { splits, both: vec![NodeId(4)], ..Liars::with_twins(4, &[NodeId(1)]) };
    assert_eq!(receivers(&plan, Time::ZERO, 1), [1, 2, 4]);
    assert_eq!(receivers(&plan, Time::ZERO, 5), [5, 3, 4]);
    assert_eq!(receivers(&plan, Time::ZERO, 2), [1, 2, 3, 4]);
    assert_eq!(receivers(&plan, Time::ZERO, 3), [5, 2, 3, 4]);
    assert_eq!(receivers(&plan, Time::ZERO, 4), [1, 5, 2, 3, 4]);
    assert_eq!(receivers(&plan, until, 5), [5, 2, 3, 4]);
}

#[test]
fn a_mutation_reaches_only_its_receivers() {
    let rule = |to, change| Mutation { liar: NodeId(1), kind: None, to, one_in: 1, change, seed: 0 };
    let mutations =
        vec![rule(vec![NodeId(1), NodeId(2)], Change::Increment), rule(vec![NodeId(3)], Change::Silence)];
    let mutator = Mutator(Some(|_, _, _| Some(Box::new(Heard { me: 9, from: 9 }) as Box<dyn Any>)));
    let plan = Liars { nodes: 4, mutations, mutator, ..Liars::default() };
    assert_eq!(sends(&step(&plan, Time::ZERO, 1, 2)), [(1, 1, 2), (2, 9, 9), (4, 1, 2)]);
    assert_eq!(sends(&step(&plan, Time::ZERO, 4, 2)), [(1, 4, 2), (2, 4, 2), (3, 4, 2), (4, 4, 2)]);
}

#[test]
fn a_signature_binds_its_signer_and_its_statement() {
    let out = step(&Liars::with_twins(4, &[NodeId(1)]), Time::ZERO, 5, 2);
    let signature = out.sign(b"commit 7");
    let signature: Signature = serde_json::from_value(serde_json::json!(signature)).unwrap();
    assert!(out.verifies(NodeId(1), b"commit 7", &signature));
    assert!(!out.verifies(NodeId(2), b"commit 7", &signature));
    assert!(!out.verifies(NodeId(5), b"commit 7", &signature));
    assert!(!out.verifies(NodeId(1), b"commit 8", &signature));
    for text in ["", "abc", "é123456789abcdef", "0123456789abcdef0"] {
        assert!(serde_json::from_value::<Signature>(text.into()).is_err(), "{text}");
    }
}

#[test]
fn a_plan_for_another_cluster_is_refused() {
    let twins = |ids: &[u32]| Liars::with_twins(4, &ids.iter().copied().map(NodeId).collect::<Vec<_>>());
    assert_eq!(twins(&[1, 4]).check(4), Ok(()));
    assert_snapshot!(twins(&[1]).check(5).unwrap_err(), @"the Byzantine faults are planned for 4 nodes, and there are 5");
    assert_snapshot!(twins(&[5]).check(4).unwrap_err(), @"the plan of Byzantine faults names n5, and the nodes are n1 to n4");
    assert_snapshot!(twins(&[2, 2]).check(4).unwrap_err(), @"n2 has two twins, and a node can have only one");
}
