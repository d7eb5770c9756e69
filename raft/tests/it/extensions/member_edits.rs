//! The leader adds, removes and cancels relative to its own members, and replicates their addresses.
use synod_kv::Command;
use synod_raft::{Answer, Denial, Members, Request, Response};

use super::{formats, servers::*};
use crate::cluster::n;

fn add(id: u32) -> Request<Command> {
    edit(|edit| {
        edit.voters = vec![n(id)];
        edit.addresses = vec![(n(id), format!("host-{id}"))];
    })
}

fn remove(id: u32) -> Request<Command> {
    edit(|edit| edit.remove = vec![n(id)])
}

#[test]
fn concurrent_edits_do_not_undo_each_other() {
    let mut cluster = with_leader(3, defaults);
    let first = cluster.call(1, 8, 1, add(4));
    let second = cluster.call(1, 9, 1, add(5));
    cluster.deliver();
    cluster.call(1, 9, 1, add(5));
    cluster.deliver();
    cluster.assert_responses(first, &[CHANGED]);
    cluster.assert_responses(second, &[denied(Denial::ChangeUnderWay), CHANGED]);
    assert_eq!(cluster.node(2).members().voters(), nodes(&[1, 2, 3, 4, 5]));
}

#[test]
fn a_retried_removal_succeeds_and_a_second_one_is_denied() {
    let mut cluster = with_leader(3, defaults);
    let call = cluster.call(1, 9, 1, remove(3));
    cluster.deliver();
    cluster.call(1, 9, 1, remove(3));
    cluster.assert_responses(call, &[CHANGED, CHANGED]);
    cluster.check(1, remove(3), denied(Denial::NotAMember(n(3))));
    cluster.check(1, edit(|edit| edit.remove = nodes(&[1, 2])), denied(Denial::NoVoters));
}

#[test]
fn an_edit_needs_a_live_majority_of_the_voters_that_it_leads_to() {
    let mut cluster = with_leader(3, defaults);
    let while_n3_is_down = |id| edit(|edit| (edit.remove, edit.live) = (nodes(&[id]), Some(nodes(&[1, 2]))));
    cluster.check(1, while_n3_is_down(2), denied(Denial::NoLiveMajority));
    cluster.check(1, while_n3_is_down(3), CHANGED);
}

#[test]
fn a_cancelled_change_stays_cancelled_when_its_client_retries() {
    let restate = edit(|edit| (edit.voters, edit.remove_others) = (nodes(&[3, 2, 1]), true));
    let cancelled = Answer::Done(Response::MembersChangeCancelled);
    for (cancel, answer) in [(Request::CancelMembersChange, cancelled), (restate, CHANGED)] {
        let mut cluster = with_leader(3, defaults);
        cluster.crash(4);
        let call = cluster.call(1, 9, 1, add(4));
        cluster.deliver();
        assert_eq!(cluster.node(1).pending_members().map(Members::voters), Some(&nodes(&[1, 2, 3, 4])[..]));
        cluster.check(1, cancel, answer);
        cluster.call(1, 9, 1, add(4));
        cluster.assert_responses(call, &[denied(Denial::Cancelled), denied(Denial::Cancelled)]);
        assert_eq!(cluster.node(1).pending_members(), None);
    }
}

#[test]
fn a_change_in_the_log_cannot_be_cancelled() {
    let mut cluster = with_leader(3, defaults);
    let call = cluster.call(1, 9, 1, add(4));
    cluster.deliver_until(|cluster| cluster.node(1).members().is_joint());
    cluster.check(1, Request::CancelMembersChange, denied(Denial::NothingToCancel));
    cluster.assert_responses(call, &[CHANGED]);
}

#[test]
fn an_address_lasts_as_long_as_its_member() {
    let mut cluster = with_leader(3, small_snapshots);
    cluster.check(1, add(4), CHANGED);
    cluster.check(1, edit(|edit| edit.default_addresses = vec![(n(4), "stale".into())]), CHANGED);
    cluster.compact(1);
    cluster.check(1, members(&[1, 4, 5], &[]), CHANGED);
    cluster.crash(5);
    cluster.restart(5);
    assert_eq!(cluster.node(5).members().addresses(), [(n(4), "host-4".into())]);

    cluster.call(1, 9, 1, remove(4));
    assert_eq!(cluster.node(1).members().addresses().len(), 1, "n4 still votes in joint consensus");
    cluster.deliver();
    assert_eq!(cluster.node(1).members().addresses(), []);
}

#[test]
fn members_read_back_with_addresses_and_keep_their_released_form_without() {
    let mut cluster = with_leader(3, defaults);
    let plain = cluster.node(1).members().clone();
    cluster.check(1, add(4), CHANGED);
    formats::check((plain.clone(), cluster.node(1).members().clone(), add(4)));
    assert_eq!(postcard::to_vec(&plain).expect("bytes"), [3, 1, 2, 3, 0, 0, 0]);
}
