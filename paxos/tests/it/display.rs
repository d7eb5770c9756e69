//! How messages and calls read in a diagram.
use synod_kv::{Command, Output, Store};
use synod_paxos::{
    Ballot,
    multi::{MultiPaxosMessage, Promise, Reconfiguration, Request, Response, Slot, Value, Vote},
    single::{self, PaxosMessage},
};
use synod_protocol::NodeId;

const BALLOT: Ballot = Ballot { round: 2, proposer: NodeId(1) };

#[test]
fn a_promise_tells_its_votes() {
    let promise = |vote| PaxosMessage::Promise { ballot: BALLOT, vote }.to_string();
    assert_eq!(promise(None), "Promise 2.1: no vote");
    let vote = single::Vote { ballot: Ballot { round: 1, ..BALLOT }, value: "tea" };
    assert_eq!(promise(Some(vote)), "Promise 2.1: voted tea in 1.1");

    let promise = |slots: u64| {
        let vote = |slot| (Slot(slot), Vote { ballot: BALLOT, value: Value::NoOp });
        let votes = (1..=slots).map(vote).collect();
        MultiPaxosMessage::<Store>::Promise(Promise { ballot: BALLOT, votes, snapshot: None }).to_string()
    };
    assert_eq!(promise(0), "Promise 2.1: no votes");
    assert_eq!(promise(4), "Promise 2.1: 1 = no-op in 2.1, 2 = no-op in 2.1, 3 = no-op in 2.1, …");
}

#[test]
fn calls_and_answers_are_short() {
    assert_eq!(Request::Command(Command::Get { key: 3 }).to_string(), "get 3");
    let wish = Reconfiguration::to([NodeId(1), NodeId(2)]);
    assert_eq!(Request::<Command>::Reconfigure(wish).to_string(), "members n1 n2");
    assert_eq!(Response::Output(Output::Done).to_string(), "Done");
}
