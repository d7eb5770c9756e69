//! All servers execute a reconfiguration alike, whatever their own `spares` are.
use synod_paxos::multi::{Accept, Config, Refusal, Slot, Value};
use synod_protocol::{Answer, ClientId, Shared};

use crate::servers::{MultiMessage, Replicas, Response, Watches, ask, b, members, n, settle, with_leader_of};

/// n4 and n5 are spares.
fn config() -> Config {
    Config { spares: vec![n(4), n(5)], window: 3, ..Config::new((1..=3).map(n)) }
}

fn voters(replicas: &Replicas<impl Watches>, id: u32) -> usize {
    replicas.node(id).schedule().latest().members().len()
}

#[test]
fn a_follower_whose_config_lacks_the_new_members_enacts_the_change_too() {
    let mut replicas = with_leader_of(config());
    replicas.reboot_with(3, |config| config.spares.clear());
    ask(&mut replicas, 1, 1, 1, members(&[1, 2, 3, 4, 5]));
    settle(&mut replicas, 1);
    assert_eq!([1, 3].map(|id| voters(&replicas, id)), [5, 5]);
}

#[test]
fn a_stranger_is_refused_without_a_slot() {
    let mut replicas = with_leader_of(config());
    let refusal = Response::Refused(Refusal::Stranger { node: n(6) });
    assert_eq!(ask(&mut replicas, 1, 1, 1, members(&[1, 4, 6])), [Answer::Done(refusal)]);
    assert_eq!(replicas.node(1).last_voted(), Slot::ZERO);
}

/// Otherwise the next leader could choose the change, and a no-op in place of the introduction.
#[test]
fn a_change_is_not_proposed_before_its_introductions_are_chosen() {
    let mut replicas = with_leader_of(config());
    replicas.call(1, 1, 1, members(&[1, 2, 4]));
    let proposed = replicas.node(1).acceptor().cast_votes().map(|(_, vote)| vote.value.introduces());
    assert_eq!(Vec::from_iter(proposed), [Some(n(4))]);
}

#[test]
fn an_unchecked_change_of_an_earlier_release_keeps_its_outcome_under_other_spares() {
    for (new_member, expected_voters) in [(4, 4), (6, 3)] {
        let mut replicas = Replicas::<()>::with(config(), 5, |_| Ok(()));
        let command = Shared::new(members(&[1, 2, 3, new_member]));
        let change = Value::Command { client: ClientId(1), number: 1, command };
        for (slot, value) in [(1, change), (2, Value::NoOp)] {
            let accept = Accept {
                ballot: b(1, 1),
                first: Slot(slot),
                values: [value].into(),
                chosen: Slot(1),
                round: slot,
            };
            replicas.hand(1, 2, MultiMessage::Accept(accept));
        }
        assert_eq!(voters(&replicas, 2), expected_voters);
        assert_eq!(replicas.disk(2).cut, Slot(1), "no other server may get the change from this log");

        replicas.reboot_with(2, |config| config.spares = vec![n(6)]);
        assert_eq!(voters(&replicas, 2), expected_voters);
    }
}

/// The former acceptors may be gone by then.
#[test]
fn a_new_acceptor_knows_after_a_crash_that_it_decides() {
    let mut replicas = with_leader_of(config());
    ask(&mut replicas, 1, 1, 1, members(&[4, 5]));
    settle(&mut replicas, 1);
    replicas.crash(4);
    replicas.restart(4);
    assert_eq!(replicas.node(4).schedule().current().members(), [n(4), n(5)]);
}
