//! The log names each admitted disk, and no earlier disk of that server counts.
//!
//! The scripted cluster has one process for each server. So n3 keeps its first disk here, and the tests send
//! the `Join` of its replacement by hand.
use synod_kv::{Command, Store};
use synod_protocol::{ClientId, DiskId, Durable, Effect, Effects, Input, Node, NodeId, Time};
use synod_raft::{Body, Index, Members, Outcome, RaftMessage, Record, RoleName, Server, Term, Timer};

use super::servers::*;
use crate::cluster::n;

const OLD: DiskId = DiskId::new(0);
const NEW: DiskId = DiskId::new(1);
const VOTE: Body<Command> = Body::RequestVoteReply { granted: true };

fn fences_n3(cluster: &Servers, server: u32, disk: DiskId, body: Body<Command>) -> bool {
    cluster.node(server).fences(n(3), disk, &RaftMessage { term: Term(1), body })
}

fn with_n3_replaced(disk: u64) -> Servers {
    let mut cluster = with_leader(3, small_snapshots);
    cluster.hand(3, 1, 0, Body::Join { disk });
    cluster.settle(1);
    cluster
}

#[test]
fn a_server_that_has_only_the_entry_fences_the_old_disk_also_after_a_restart() {
    let mut cluster = with_n3_replaced(1);
    cluster.reboot(2);
    let acknowledgement =
        Body::AppendEntriesReply { round: 0, outcome: Outcome::Matched { index: Index(2) } };
    for reply in
        [VOTE, Body::PreVoteReply { granted: true }, acknowledgement, Body::HeartbeatReply { round: 1 }]
    {
        assert!(fences_n3(&cluster, 2, OLD, reply.clone()), "{reply:?}");
        assert!(!fences_n3(&cluster, 2, NEW, reply));
    }
}

#[test]
fn a_replaced_server_does_not_count_its_own_vote() {
    let mut cluster = with_n3_replaced(1);
    cluster.reboot(3);
    cluster.fire(3, Timer::Election);
    assert_eq!(cluster.node(3).role_name(), RoleName::Follower);
}

#[test]
fn the_fence_outlasts_a_removal_and_a_snapshot() {
    let mut cluster = with_n3_replaced(1);
    cluster.check(1, members(&[1, 2], &[]), CHANGED);
    cluster.compact(1);
    cluster.reboot(1);
    assert!(fences_n3(&cluster, 1, OLD, VOTE));
}

#[test]
fn the_old_disk_may_lead_and_counts_again_if_the_admission_is_overwritten() {
    let mut cluster = with_leader(3, defaults);
    cluster.isolate(1);
    cluster.hand(3, 1, 0, Body::Join { disk: 1 });
    assert!(fences_n3(&cluster, 1, OLD, VOTE));
    assert!(!fences_n3(&cluster, 1, OLD, Body::Heartbeat { committed: last(1, 1), round: 0 }));
    cluster.elect(3);
    cluster.heal();
    cluster.settle(3);
    assert!(!fences_n3(&cluster, 1, OLD, VOTE));
}

#[test]
fn of_two_disks_with_one_number_only_the_first_is_admitted() {
    let mut cluster = with_n3_replaced(1 << 32 | 7);
    cluster.hand(3, 1, 0, Body::Join { disk: 1 << 32 | 8 });
    assert_eq!((cluster.count(1, "began_admission"), cluster.count(1, "admitted")), (1, 0));
    assert_eq!([7, 8].map(|nonce| fences_n3(&cluster, 2, NEW.with_nonce(nonce), VOTE)), [false, true]);
}

#[test]
fn a_leader_fences_no_disk_that_it_needs_for_the_admission() {
    for voters in [2, 3] {
        let mut cluster = with_leader(voters, defaults);
        for id in (2..=voters).rev() {
            cluster.hand(id, 1, 0, Body::Join { disk: 1 });
        }
        assert_eq!(cluster.node(1).members().disk(n(2)), OLD);
    }
}

#[test]
fn a_leader_fences_no_disk_while_the_other_voter_is_down() {
    let mut cluster = with_leader(3, defaults);
    cluster.crash(2);
    cluster.fire(1, Timer::CheckQuorum);
    cluster.hand(3, 1, 0, Body::Join { disk: 1 });
    assert_eq!(cluster.node(1).members().disk(n(3)), OLD);
}

#[test]
fn a_disk_that_an_earlier_release_has_admitted_gets_into_the_log() {
    for (voters, id) in [(2, 2), (1, 1)] {
        let mut cluster = with_leader(voters, defaults);
        let mut durable = cluster.disk(id).clone();
        durable.apply(&Record::Admitted { floor: last(1, 1) });

        let mut out = Effects::<Server<Store>>::default();
        out.set_disk_id(NEW);
        let mut upgraded = out.boot(Time::ZERO, n(id), &settings(voters, defaults), durable);
        if id == 1 {
            out.step(Time::ZERO, &mut upgraded, &Input::Timer(Timer::Election));
            out.step(Time::ZERO, &mut upgraded, &Input::Timer(Timer::Heartbeat));
            assert_eq!(upgraded.members().disk(n(1)), NEW);
        } else {
            let heartbeat =
                RaftMessage { term: Term(1), body: Body::Heartbeat { committed: last(1, 1), round: 0 } };
            out.step(Time::ZERO, &mut upgraded, &Input::Message(n(1), heartbeat));
            let Some(Effect::Send(_, join)) = out.drain().last() else { panic!("it sends nothing") };
            cluster.0.hand(2, 1, join);
            assert_eq!(cluster.node(1).members().disk(n(2)), NEW);
        }
    }
}

#[test]
fn an_earlier_release_reads_members_with_disks_and_passes_them_on() {
    type Released = ([Vec<NodeId>; 3], Vec<(ClientId, u64)>);
    let members = with_n3_replaced(1 << 32 | 7).node(1).members().clone();
    let mut record = Vec::new();
    synod_protocol_codec::write_compact(&mut record, &members);
    assert_eq!(synod_protocol_codec::read_compact(&record), Ok(members.clone()));

    let bytes = postcard::to_vec(&members).expect("they are written");
    let mut released: Released = postcard::from_bytes(&bytes).expect("they are read");
    let passed_on = |released: &Released| {
        postcard::from_bytes::<Members>(&postcard::to_vec(released).expect("they are written"))
    };
    assert_eq!(passed_on(&released), Ok(members));
    released.1.remove(0);
    assert_eq!(passed_on(&released), Ok(Members::new(&nodes(&[1, 2, 3]), &[])));
}
