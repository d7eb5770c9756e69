//! How many signatures a busy cluster needs.
//!
//! n1 to n4 are replicas, and n5 is the gateway. With eight calls open, it signs groups of up to 32 requests
//! by their Merkle root, and attaches an inclusion proof to each. Its `Timer::Status` flushes an incomplete
//! group.
use std::collections::BTreeSet;

use super::*;

#[test]
fn a_busy_gateway_signs_once_for_a_group_and_each_request_is_valid_only_with_its_own_proof() {
    let mut busy = Cluster::with(Config { batch: 64, in_flight: 1, ..Config::new(4) }, 5, |_| Ok(()));
    let request =
        |message: &Message<Digits>| if let Message::Request(it) = message { it.clone() } else { panic!() };
    let mut requests = Vec::new();
    // The first 64 calls need eight single signatures and two for groups. The next 64 form two full groups.
    for (number, signatures) in [(1, 10), (2, 2)] {
        let callers: Vec<_> = (1..=64).map(|client| busy.call(5, client, number, 7)).collect();
        busy.fire(5, Timer::Status);
        requests = busy.network.iter().map(|it| request(&it.message)).collect();
        assert_eq!(
            requests.iter().map(|it| it.signature.split().0).collect::<BTreeSet<_>>().len(),
            signatures
        );
        busy.deliver();
        assert!(callers.iter().all(|caller| busy.answers_to(*caller).len() == 1));
    }

    let own = &requests[9];
    let (root, proof) = requests[9].signature.split();
    let longer = root.with_proof([proof.unwrap(), &[0]].concat());
    for signature in [requests[10].signature.clone(), root.clone(), root.with_proof(vec![0, 0]), longer] {
        let forged = Message::Request(Signed { signature, ..own.clone() });
        assert_eq!(refusal(&mut cluster(), forged), Some(Invalid::Signature));
    }
    let mut idle = Cluster::with(Config { batch: 64, ..Config::new(4) }, 5, |_| Ok(()));
    for request in &requests[..32] {
        let stored = serde_json::to_string(request).unwrap();
        idle.hand(5, 1, Message::Request(serde_json::from_str(&stored).unwrap()));
    }
    assert!(matches!(idle.events()[..], [(1, Event::Proposed { requests: 32, .. })]));
}

/// A forged signature is reported only if it is verified.
#[test]
fn votes_and_replies_after_their_quorum_are_not_verified() {
    let mut cluster = cluster();
    cluster.crash(4);
    call(&mut cluster, 7);
    for phase in [Phase::Prepare, Phase::Commit] {
        let forged = Signed { signer: NodeId(4), ..signed(1, vote(phase, 0, 1, 7)) };
        assert_eq!(refusal(&mut cluster, Message::Vote(forged)), None);
    }
    let outcomes = vec![Outcome { client: ClientId(7), number: 1, output: 7 }];
    cluster.hand(
        1,
        5,
        Message::Reply(Signed { signer: NodeId(4), ..signed(1, Reply { view: 0, outcomes }) }),
    );
    assert!(!cluster.events().iter().any(|(_, event)| matches!(event, Event::Ignored { .. })));
}
