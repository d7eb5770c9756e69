//! Taking snapshots (§7), and applying a long log in pieces.
use synod_kv::{Command, Store, Value};
use synod_protocol::{ClientId, Durable, Effect, Effects, Input, Shared, Time};
use synod_raft::{Body, Entry, Index, Payload, Persistent, RaftMessage, Record, Server, Term, Timer};

use super::servers::*;
use crate::cluster::{n, put};

#[test]
fn a_snapshot_is_due_when_the_log_outweighs_the_last_one_and_the_setting() {
    let mut cluster = with_leader(1, |settings| settings.snapshot_after_bytes = Some(500));
    for key in 0..100 {
        cluster.check(1, put_text(key, "x".repeat(50)), DONE);
        let log = cluster.node(1).log();
        let weight: usize = log.iter().map(|(_, entry)| entry.weight()).sum();
        let is_due = weight >= 500 && log.snapshot().is_none_or(|last| weight > last.state.len());
        assert_eq!(cluster.is_armed(1, Timer::Snapshot), is_due, "with {weight} bytes of log");
        if is_due {
            cluster.fire(1, Timer::Snapshot);
            assert_eq!(cluster.disk(1).log.iter().count(), 0);
        }
    }
    assert_eq!(cluster.count(1, "took_snapshot"), 6, "snapshots become rarer as the state grows");
}

#[test]
fn a_snapshot_leaves_out_what_is_not_committed() {
    let mut cluster = with_leader(3, small_snapshots);
    for number in 1..=2 {
        cluster.write(1, number);
    }
    cluster.ask(1, put(0, 3));
    cluster.ask(1, members(&[1, 2], &[]));
    cluster.fire(1, Timer::Snapshot);
    cluster.reboot(1);
    assert_eq!(cluster.node(1).state_machine().get(0), Some(&Value::Number(2)));
    assert_eq!((cluster.node(1).last_applied(), cluster.terms(1).len()), (Index(3), 2));
    assert!(cluster.node(1).members().is_joint() && !cluster.snapshot_of(1).head.members.is_joint());
}

/// etcd 13766 stored the state and its index apart, and applied entries twice or never after a crash.
#[test]
fn a_call_takes_effect_once_whether_or_not_the_snapshot_became_durable() {
    for is_durable in [false, true] {
        let mut cluster = with_leader(3, small_snapshots);
        let append = Command::Append { key: 1, text: "x".into() };
        cluster.call(1, 5, 1, append.clone().into());
        cluster.write(1, 1);
        cluster.settle(1);

        cluster.slow_disk(2);
        cluster.fire(2, Timer::Snapshot);
        if is_durable {
            cluster.sync(2);
        }
        cluster.reboot(2);
        assert_eq!(cluster.terms(2).is_empty(), is_durable);

        cluster.settle(1);
        let again = cluster.call(2, 5, 1, append.into());
        cluster.sync(2);
        cluster.assert_responses(again, &[DONE]);
        assert_eq!(cluster.node(2).state_machine().get(1), Some(&Value::Text("x".into())));
    }
}

#[test]
fn a_leader_keeps_entries_for_a_follower_until_its_next_snapshot() {
    for (snapshots, installed) in [(1, 0), (2, 1)] {
        let mut cluster = with_leader(3, small_snapshots);
        cluster.isolate(3);
        for _ in 0..snapshots {
            cluster.compact(1);
        }
        cluster.heal();
        cluster.check_catches_up(3, 1);
        assert_eq!(cluster.count(3, "installed_snapshot"), installed);
    }
}

#[test]
fn a_log_that_is_all_snapshot_still_counts_in_elections() {
    let mut cluster = with_leader(3, small_snapshots);
    cluster.compact(1);
    cluster.reboot(1);
    assert!(cluster.terms(1).is_empty());
    assert!(!cluster.votes_for(1, 2, 2, last(1, 2)));
    assert!(cluster.votes_for(1, 2, 2, last(1, 3)));
}

#[test]
#[ignore = "slow"]
fn a_follower_answers_heartbeats_while_it_applies_a_million_entries() {
    const ENTRIES: u64 = 1_000_000;
    let command = Shared::new(put(0, 1));
    let payload = |number| Payload::Command { client: ClientId(1), number, command: command.clone() };
    let entries = (1..=ENTRIES).map(|number| Entry { term: Term(1), payload: payload(number) }).collect();
    let mut disk = Persistent::default();
    disk.apply(&Record::Append { after: Index::ZERO, entries });
    let mut out = Effects::default();
    let mut server: Server<Store> = out.boot(Time::ZERO, n(2), &settings(3, defaults), disk);

    let [heartbeat, reply] =
        [Body::Heartbeat { committed: last(1, ENTRIES), round: 0 }, Body::HeartbeatReply { round: 0 }]
            .map(|body| RaftMessage { term: Term(1), body });
    let mut inputs = vec![Input::Message(n(1), heartbeat.clone())];
    let mut replies = 0;
    let mut snapshots = 0;
    while let Some(input) = inputs.pop() {
        let before = server.last_applied();
        out.step(Time::ZERO, &mut server, &input);
        // 4096 is the default of `max_entries_per_apply`.
        assert!(server.last_applied() <= before.plus(4096));
        for effect in out.drain() {
            match effect {
                Effect::SetTimer(Timer::Apply, _) => {
                    inputs.extend([Input::Timer(Timer::Apply), Input::Message(n(1), heartbeat.clone())]);
                }
                Effect::SetTimer(Timer::Snapshot, _) => inputs.push(Input::Timer(Timer::Snapshot)),
                Effect::Send(_, message) if message == reply => replies += 1,
                Effect::Persist(Record::Snapshot { .. }) => snapshots += 1,
                _ => {}
            }
        }
    }

    assert_eq!((server.last_applied(), replies), (Index(ENTRIES), ENTRIES.div_ceil(4096)));
    assert!((1..=7).contains(&snapshots), "each of the {snapshots} snapshots at least halves the log");
}

#[test]
fn a_leader_that_is_applying_sends_heartbeats_and_lets_reads_wait() {
    let mut cluster = with_leader(3, |settings| {
        (settings.max_entries_per_apply, settings.lease_drift_ppm) = (Some(10), Some(0))
    });
    for number in 1..=48 {
        cluster.write(1, number);
    }
    cluster.reboot(1);
    cluster.pass_ms(150);
    cluster.elect(1);

    let read = cluster.read(1);
    for applied in [10, 20, 30, 40] {
        let heard = cluster.count(2, "handled_heartbeat");
        cluster.settle(1);
        assert!(cluster.count(2, "handled_heartbeat") >= heard + 3);
        assert_eq!(cluster.node(1).last_applied(), Index(applied));
        cluster.assert_responses(read, &[]);
        cluster.fire(1, Timer::Apply);
    }
    cluster.assert_responses(read, &[value(48)]);
}
