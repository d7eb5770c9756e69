//! How messages and answers read in a diagram.
use std::{collections::BTreeMap, sync::Arc};

use synod_atomic_commit::{
    Ballot, Branch, Decision, Key, MicroOp, Response, Run, TxnId, Why,
    paxos_commit::{self, PaxosCommitMessage, Vote},
    three_phase::{self, Standing, ThreePhaseMessage},
    two_phase::{self, TwoPhaseMessage},
};
use synod_protocol::{ClientId, NodeId};

const TXN: TxnId = TxnId { client: ClientId(1), number: 7, run: Run::ONLY };

#[test]
fn messages_name_their_transaction() {
    let ops = vec![MicroOp::Append { key: Key(1), value: 7 }, MicroOp::Read { key: Key(2) }];
    let branch = Branch { participants: Arc::new([NodeId(1)]), ops };
    let prepare = TwoPhaseMessage { txn: TXN, body: two_phase::Body::Prepare(Arc::new(branch)) };
    assert_eq!(prepare.to_string(), "c1.7 prepare append k1 7, read k2");

    let body = three_phase::Body::State { standing: Standing::Decided(Decision::Abort), was_down: true };
    assert_eq!(ThreePhaseMessage { txn: TXN, body }.to_string(), "c1.7 aborted, was down");

    let ballot = Ballot::default();
    let votes = BTreeMap::from([(NodeId(1), Vote::Aborted), (NodeId(2), Vote::Aborted)]);
    let body = paxos_commit::Body::Phase2b { ballot, votes };
    assert_eq!(PaxosCommitMessage { txn: TXN, body }.to_string(), format!("c1.7 2b {ballot}: n1 no, n2 no"));
}

#[test]
fn an_answer_tells_what_was_read() {
    let reads = vec![Arc::new(vec![1, 2]), Arc::default()];
    assert_eq!(Response::Committed { reads }.to_string(), "committed [1, 2] []");
    assert_eq!(Response::Aborted { why: Why::UnknownKey }.to_string(), "aborted: there is no such key");
}
