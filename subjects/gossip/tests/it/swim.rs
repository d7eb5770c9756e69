//! The claims of SWIM (Das et al. 2002) and Lifeguard (Dadgar et al. 2018), and bugs that other
//! implementations had.
use std::time::Duration;

use insta::assert_snapshot;
use synod_gossip::swim::{
    Body, Config, Request,
    State::{self, Alive, Failed, Left, Suspect},
    Status, Swim, SwimEvent, SwimMessage,
    Timer::{AckOverdue, Period, Reconnect},
    Update,
    invariants::Watch,
};
use synod_protocol::{NodeId, by_hand::Cluster};

type Group = Cluster<Swim, Watch>;

fn group(config: Config) -> Group {
    Group::with(config.clone(), config.addresses, |_| Ok(()))
}

/// Returns the state and the incarnation of `member`, as node `id` sees them.
fn status_at(group: &Group, id: u32, member: u32) -> (State, u64) {
    let status = group.node(id).status(NodeId(member));
    (status.state, status.incarnation)
}

/// Hands n1 a packet of `by` with one update.
fn send_update_to_n1(group: &mut Group, by: u32, member: u32, (state, incarnation): (State, u64)) {
    let update = Update { member: NodeId(member), status: Status { incarnation, state }, by: NodeId(by) };
    group.hand(by, 1, SwimMessage { body: Body::Members, updates: vec![update] });
}

/// Lets periods of a member pass in which all its packets are lost.
fn run_isolated(group: &mut Group, id: u32, periods: u32) {
    for _ in 0..periods {
        group.fire(id, Period);
        group.drop_if(|_| true);
    }
}

/// Lets periods of all members pass, without a loss.
fn run_all(group: &mut Group, periods: u32) {
    for _ in 0..periods {
        let up: Vec<_> = group.ids().filter(|id| group.is_up(*id)).collect();
        up.into_iter().for_each(|id| group.fire(id, Period));
        group.deliver();
    }
}

/// §3.1
#[test]
fn an_indirect_ping_saves_a_member_behind_a_broken_link() {
    let mut group = group(Config::new(3));
    group.choose_next(1, &[0]);
    run_isolated(&mut group, 1, 1);
    group.fire(1, AckOverdue);
    assert_eq!(group.deliver(), 4);
    group.fire(1, Period);
    assert_eq!(group.events().pop(), Some((1, SwimEvent::Reached { target: NodeId(2), via: NodeId(3) })));
    assert_eq!(status_at(&group, 1, 2), (Alive, 0));
}

/// §3.1
#[test]
fn a_member_asks_k_others_however_large_the_group_is() {
    let mut group = group(Config::new(30));
    group.fire(1, Period);
    group.fire(1, AckOverdue);
    let mut receivers: Vec<_> = group.network.iter().map(|packet| packet.to).collect();
    receivers.sort();
    receivers.dedup();
    // The packets go to the target and to k = 3 others.
    assert_eq!((group.network.len(), receivers.len()), (4, 4));
}

/// §3.1
#[test]
fn the_ack_of_an_earlier_period_does_not_count() {
    let mut group = group(Config::new(2));
    group.fire(1, Period);
    let ping = group.network[0].message.clone();
    group.deliver();
    run_isolated(&mut group, 1, 1);
    group.hand(1, 2, ping);
    group.deliver();
    group.fire(1, Period);
    assert_eq!(status_at(&group, 1, 2), (Suspect, 0));
}

/// §4.3
#[test]
fn each_round_probes_every_member_once() {
    let mut group = group(Config::new(9));
    for _ in 0..3 {
        let mut targets = Vec::new();
        for _ in 2..=9 {
            group.fire(1, Period);
            targets.push(group.network[0].to.0);
            group.deliver();
        }
        targets.sort();
        assert_eq!(targets, Vec::from_iter(2..=9));
    }
}

/// §4.3: n32 is away when the others begin a round, as a newcomer or as a founder that has left.
#[test]
fn a_member_that_joins_is_probed_in_the_running_round() {
    for founders in [31, 32] {
        let mut group = group(Config { founders, ..Config::new(32) });
        group.drop_if(|_| true);
        group.call(32, 1, 1, Request::Leave);
        run_all(&mut group, 31);
        group.call(32, 1, 2, Request::Join);
        run_all(&mut group, 6);
        assert!((1..32).all(|id| status_at(&group, id, 32) == (Alive, 1)));
        group.crash(32);
        run_all(&mut group, 6);
        assert!((1..32).any(|id| status_at(&group, id, 32) == (Suspect, 1)), "{founders} founders");
    }
}

/// The gossip about n15 and n16 is long over. If the first acks are lost, n1 is told when it suspects them.
#[test]
fn a_restarted_founder_soon_learns_who_is_gone() {
    for (lost, periods) in [(0, 3), (3, 15)] {
        let mut group = group(Config::new(16));
        group.call(15, 1, 1, Request::Leave);
        [15, 16].into_iter().for_each(|id| group.crash(id));
        run_all(&mut group, 60);
        group.crash(1);
        group.restart(1);
        run_isolated(&mut group, 1, lost);
        run_all(&mut group, periods);
        assert_eq!(
            [status_at(&group, 1, 15), status_at(&group, 1, 16)],
            [(Left, 0), (Failed, 0)],
            "{lost} lost"
        );
    }
}

/// §4.2
#[test]
fn a_suspect_refutes_with_the_next_incarnation_and_keeps_it_over_a_restart() {
    let mut group = group(Config::new(2));
    run_isolated(&mut group, 1, 1);
    group.fire(1, Period);
    assert_eq!(status_at(&group, 1, 2), (Suspect, 0));
    group.deliver();
    assert_eq!(status_at(&group, 1, 2), (Alive, 1));
    group.crash(2);
    group.restart(2);
    assert_eq!(status_at(&group, 2, 2), (Alive, 1));
}

/// §4.2, with this crate's deviation for a member that returns.
#[test]
fn updates_override_each_other_by_incarnation_and_then_by_state() {
    let mut group = group(Config::new(3));
    for (reported, expected) in [
        ((Suspect, 0), (Suspect, 0)),
        ((Alive, 0), (Suspect, 0)),
        ((Alive, 1), (Alive, 1)),
        ((Failed, 0), (Alive, 1)),
        ((Failed, 1), (Failed, 1)),
        ((Suspect, 1), (Failed, 1)),
        ((Failed, 10), (Failed, 10)),
        ((Alive, 2), (Failed, 10)),
        ((Alive, 11), (Alive, 11)),
    ] {
        // n3 is down, because it has not really had these incarnations.
        if group.is_up(3) {
            group.crash(3);
        }
        send_update_to_n1(&mut group, 2, 3, reported);
        assert_eq!(status_at(&group, 1, 3), expected, "after {reported:?}");
    }
}

#[test]
fn a_failed_probe_says_nothing_against_a_later_incarnation() {
    let mut group = group(Config::new(2));
    group.crash(2);
    run_isolated(&mut group, 1, 1);
    send_update_to_n1(&mut group, 2, 2, (Alive, 1));
    run_isolated(&mut group, 1, 1);
    assert_eq!(status_at(&group, 1, 2), (Alive, 1));
}

/// Lifeguard §IV.B: among 100 members, 60 periods without a confirmation, and 10 with three.
#[test]
fn independent_confirmations_shorten_a_suspicion() {
    let lasts = |lifeguard, accusers: &[u32]| {
        let mut group = group(Config { lifeguard, ..Config::new(100) });
        // n1 probes the members in their order, so it does not get to the suspect, and adds no confirmation
        // of its own.
        group.choose_next(1, &[0; 70]);
        accusers.iter().for_each(|by| send_update_to_n1(&mut group, *by, 100, (Suspect, 0)));
        (0..70).find(|_| {
            group.fire(1, Period);
            group.deliver();
            status_at(&group, 1, 100) == (Failed, 0)
        })
    };
    let accusers: [&[u32]; 6] = [&[2], &[2, 2], &[2, 3], &[2, 3, 4], &[2, 3, 4, 5], &[2, 3, 4, 5, 6]];
    assert_eq!(accusers.map(|accusers| lasts(true, accusers)), [60, 60, 35, 21, 10, 10].map(Some));
    assert_eq!(lasts(false, &[2]), Some(10));
}

#[test]
fn a_node_that_has_left_declares_nobody_failed() {
    let mut group = group(Config::new(3));
    send_update_to_n1(&mut group, 2, 3, (Suspect, 0));
    group.call(1, 1, 1, Request::Leave);
    run_isolated(&mut group, 1, 40);
    assert_eq!(status_at(&group, 1, 3), (Suspect, 0));
}

/// §4.1
#[test]
fn fresh_news_goes_first_and_each_update_is_sent_lambda_log_n_times() {
    let mut group = group(Config { updates_per_packet: 1, lambda: 1, ..Config::new(8) });
    let next = |group: &mut Group| {
        group.fire(1, Period);
        let news = group.network[0].message.updates.iter().find(|update| update.status.state == Left);
        let news = news.map(|update| update.member.0);
        group.deliver();
        news
    };
    send_update_to_n1(&mut group, 2, 7, (Left, 0));
    assert_eq!(next(&mut group), Some(7));
    send_update_to_n1(&mut group, 2, 8, (Left, 0));
    let sent: Vec<_> = (0..6).map(|_| next(&mut group)).collect();
    assert_eq!(sent, [Some(8), Some(7), Some(8), Some(7), Some(8), None]);
}

/// §3.2
#[test]
fn a_newcomer_gets_the_whole_list_from_one_founder() {
    let mut group = group(Config { founders: 3, ..Config::new(4) });
    assert_eq!(group.node(4).group(), [NodeId(4)]);
    let founder = group.network[0].to.0;
    group.deliver();
    assert_eq!((group.node(4).group().len(), group.node(founder).group().len()), (4, 4));
}

#[test]
fn a_leaver_is_not_suspected_even_if_its_goodbye_is_lost_and_can_return() {
    let mut group = group(Config { founders: 1, ..Config::new(2) });
    group.deliver();
    group.call(2, 1, 1, Request::Leave);
    group.drop_if(|_| true);
    for _ in 0..2 {
        group.fire(1, Period);
        group.deliver();
        assert_eq!(status_at(&group, 1, 2), (Left, 0));
    }
    group.call(2, 1, 2, Request::Join);
    group.deliver();
    assert_eq!(status_at(&group, 1, 2), (Alive, 1));
}

/// The list of a node that has left is out of date, because no detector looks after it.
#[test]
fn a_node_that_has_left_teaches_a_newcomer_no_dead_member() {
    let mut group = group(Config { founders: 2, ..Config::new(3) });
    group.call(1, 1, 1, Request::Leave);
    group.crash(2);
    group.drop_if(|_| true);
    group.fire(3, Reconnect);
    group.deliver();
    assert_eq!(status_at(&group, 3, 1), (Left, 0));
    assert_eq!(group.node(3).group(), [NodeId(3)]);
}

/// The gossip about both failures is long over, so only the packets' own updates can tell the members that
/// they are accused.
#[test]
fn members_that_have_declared_each_other_failed_meet_again() {
    let mut group = group(Config::new(2));
    for id in [1, 2] {
        run_isolated(&mut group, id, 10);
        for _ in 0..10 {
            group.fire(id, Reconnect);
            group.drop_if(|_| true);
        }
        assert_eq!(status_at(&group, id, 3 - id), (Failed, 0));
    }
    for id in [1, 2] {
        group.fire(id, Reconnect);
        group.deliver();
    }
    assert_eq!((status_at(&group, 1, 2), status_at(&group, 2, 1)), ((Alive, 1), (Alive, 1)));
}

#[test]
fn settings_that_cannot_work_are_refused() {
    let defaults = Config::new(3);
    assert_eq!(defaults.validate(), Ok(()));
    let mut messages = Vec::new();
    for config in [
        Config { period: Duration::from_millis(149), ..defaults.clone() },
        Config { round_trip: Duration::MAX, ..defaults.clone() },
        Config { period: Duration::MAX, ..defaults.clone() },
        Config { addresses: u32::MAX, ..defaults.clone() },
        Config { founders: 0, ..defaults.clone() },
        Config { lambda: 0, ..defaults.clone() },
        Config { reconnect_every: 0, ..defaults },
    ] {
        messages.push(config.validate().unwrap_err().to_owned());
    }
    assert_snapshot!(messages.join("\n"), @"
    a period of 149ms is shorter than three round trips of 50ms: a ping takes one, and an indirect ping two more. Raise period, or lower round_trip
    a period of 200ms is shorter than three round trips of 18446744073709551615.999999999s: a ping takes one, and an indirect ping two more. Raise period, or lower round_trip
    round_trip must be at least 1ms, and period at most 1h
    addresses is 4294967295, but must be between 1 and 65536
    founders is 0, but must be between 1 and 3: others join through them
    lambda and updates_per_packet must be at least 1, or no update is passed on
    reconnect_every must be at least 1, or a partition never heals
    ");
}
