//! Bad input is refused, or ignored with an event, and does no harm. Cases that `paper_updates` and
//! `paper_failures` test are not repeated here.
use std::panic::{AssertUnwindSafe, catch_unwind};

use insta::assert_snapshot;
use synod_chain_replication::{Body, ChainEvent, Config, Configuration, Epoch, Index, Reads, Round};
use synod_kv::{Store, Value};
use synod_protocol::{Caller, ClientId, Effects, Replicated, Shared, Time};

use crate::cluster::{Cluster, Server, config, done, found, get, n, put};

fn configuration(epoch: u64, chain: &[u32]) -> Configuration {
    let chain = chain.iter().copied().map(n).collect();
    Configuration { epoch: Epoch(epoch), chain, joining: None, serves: true }
}

/// Messages from non-members, from node 0 and from the server itself are reported, and have no other effect.
#[test]
fn strangers_are_ignored() {
    let mut cluster = Cluster::craq(3);
    cluster.ask(1, 1, 1, put(7, 1));

    let caller = Caller { client: ClientId(2), number: 1, via: n(1) };
    let round = Round { life: 1, number: 1 };
    let bodies = || -> Vec<Body<Store>> {
        vec![
            Body::Update { first: Index(2), entries: [].into() },
            Body::Ack { acked: Index(1), has: Index(1) },
            Body::State { index: Index(9), image: Replicated::default().image().into(), entries: [].into() },
            Body::VersionQuery { round },
            Body::Version { round, acked: Index(1) },
            Body::Call { caller, command: Shared::new(put(7, 2)) },
            Body::Heartbeat { unanswered: 0 },
            Body::Confirm { round },
            Body::Confirmed { round },
            Body::Joined,
            Body::Configured(configuration(9, &[2])),
        ]
    };

    for from in [0, 9, u32::MAX] {
        for to in 1..=4 {
            for epoch in [0, 1, 7, u64::MAX] {
                for body in bodies() {
                    let before = cluster.node(to).clone();
                    cluster.hand(from, to, epoch, body.clone());
                    assert_eq!(cluster.node(to), &before, "n{from} to n{to}: {body:?}");
                    assert_eq!(
                        cluster.events().pop(),
                        Some((to, ChainEvent::IgnoredNonsense { from: n(from) }))
                    );
                }
            }
        }
    }
    assert!(cluster.network.is_empty(), "nobody is answered");
}

/// A configuration is invalid if its chain is empty, or if its epoch is a past or the current one. Only the
/// master may send one. The highest epoch works like any other, and has no successor.
#[test]
fn configurations_that_are_none_are_ignored() {
    let mut cluster = Cluster::new(3);
    cluster.reconfigure(&[1, 2]);
    let second = cluster.node(1).configuration().clone();
    let old = |epoch| Some(ChainEvent::IgnoredOldEpoch { from: n(4), epoch: Epoch(epoch) });
    let nonsense = Some(ChainEvent::IgnoredNonsense { from: n(4) });

    for (epoch, chain, noted) in [
        (9, vec![], nonsense),
        (0, vec![1], old(0)),
        (1, vec![1, 2, 3], old(1)),
        // Duplicates of this message are normal.
        (2, vec![3], None),
    ] {
        cluster.told.clear();
        cluster.hand(4, 1, epoch, Body::Configured(configuration(epoch, &chain)));
        assert_eq!(cluster.node(1).configuration(), &second, "epoch {epoch}: {chain:?}");
        assert_eq!(cluster.events().pop(), noted.map(|event| (1, event)), "epoch {epoch}: {chain:?}");
    }

    cluster.hand(2, 1, 9, Body::Configured(configuration(9, &[1, 2, 3])));
    assert_eq!((cluster.node(1).configuration(), second.epoch), (&second, Epoch(2)), "n2 is not the master");

    let last = configuration(u64::MAX, &[1]);
    cluster.hand(4, 1, u64::MAX, Body::Configured(last.clone()));
    cluster.hand(4, 1, 0, Body::Configured(configuration(0, &[2])));
    assert_eq!(cluster.node(1).configuration(), &last);
    assert_eq!(cluster.ask(1, 1, 1, put(7, 1)), [done()], "alone");
}

/// An update whose place would be past the last index is ignored, and so is one that is too far ahead to be
/// kept.
#[test]
fn places_at_the_end_of_all_numbers() {
    let mut cluster = Cluster::new(2);
    let caller = Caller { client: ClientId(1), number: u64::MAX, via: n(1) };
    let entry = |value| synod_chain_replication::Entry { caller, command: Shared::new(put(7, value)) };
    for first in [u64::MAX, u64::MAX - 1, 1 << 40] {
        cluster.hand(1, 2, 1, Body::Update { first: Index(first), entries: [entry(1), entry(2)].into() });
        assert_eq!(cluster.node(2).last(), Index::ZERO, "{first}");
    }

    for (acked, has) in [(u64::MAX, u64::MAX), (0, u64::MAX), (u64::MAX, 0)] {
        cluster.hand(2, 1, 1, Body::Ack { acked: Index(acked), has: Index(has) });
        assert_eq!(cluster.events().pop(), Some((1, ChainEvent::IgnoredNonsense { from: n(2) })));
    }

    cluster.drop_if(|_| true);
    assert_eq!(cluster.ask(1, 1, u64::MAX, put(7, 5)), [done()], "the last number of all");
    assert_eq!(cluster.value(2, 7), Some(&Value::Number(5)));
    assert_eq!(cluster.ask(1, 1, 3, put(7, 6)), [], "its client has moved on");
}

/// A call that is retried with another command keeps its first command, both in flight and afterwards.
#[test]
fn a_call_that_changes_its_mind_is_noted() {
    let saw = |id, number| Some((id, ChainEvent::SawCallAgain { client: ClientId(1), number }));
    for mut cluster in [Cluster::new(2), Cluster::craq(2)] {
        let call = cluster.call(1, 1, 1, put(7, 1));
        cluster.call(1, 1, 1, put(7, 2));
        assert_eq!(cluster.events().pop(), saw(1, 1));
        cluster.deliver();
        assert_eq!(cluster.responses_to(call), [done()], "once");

        cluster.ask(1, 1, 1, put(7, 3));
        assert_eq!(cluster.events().pop(), saw(1, 1));
        assert_eq!(cluster.value(2, 7), Some(&Value::Number(1)));

        let read = cluster.call(2, 1, 2, get(7));
        cluster.call(2, 1, 2, get(8));
        assert_eq!(cluster.events().pop(), saw(2, 2));
        cluster.deliver();
        assert_eq!(cluster.responses_to(read), [found(1)]);
    }
}

/// A call has one response, even if a write is retried as a read, or a read as a write.
#[test]
fn a_call_is_no_write_and_read_at_once() {
    let saw = (1, ChainEvent::SawCallAgain { client: ClientId(1), number: 1 });
    for (reads, first, second) in [
        (Reads::Apportioned, put(7, 1), get(7)),
        (Reads::Apportioned, get(7), put(7, 1)),
        (Reads::Eventual, put(7, 1), get(7)),
    ] {
        let mut cluster = Cluster::with(Config { reads, ..config(2) });
        let call = cluster.call(1, 1, 1, first.clone());
        cluster.call(1, 1, 1, second);
        assert_eq!(cluster.events().pop(), Some(saw.clone()), "{reads:?}, {first}");
        cluster.deliver();
        assert_eq!(cluster.responses_to(call).len(), 1, "{reads:?}, {first}");
    }
}

/// A call also has one response if the head gets it as a write, and the tail as a read.
#[test]
fn a_call_that_is_a_write_here_and_a_read_there_has_one_answer() {
    for reads in [Reads::Tail, Reads::Apportioned] {
        for write_comes_first in [false, true] {
            let mut cluster = Cluster::with(Config { reads, ..config(3) });
            cluster.ask(1, 9, 1, put(7, 1));
            let commands =
                if write_comes_first { [(1, put(7, 2)), (3, get(7))] } else { [(3, get(7)), (1, put(7, 2))] };
            let [call, _] = commands.map(|(via, command)| cluster.call(via, 1, 1, command));
            cluster.deliver();
            assert_eq!(
                cluster.responses_to(call).len(),
                1,
                "{reads:?}, the write first: {write_comes_first}"
            );
            assert_eq!(cluster.ask(1, 1, 2, put(7, 3)), [done()], "its next call is answered");
        }
    }
}

/// An invalid configuration is refused with a reason, and no server starts with it.
#[test]
fn a_server_does_not_start_with_a_configuration_that_makes_no_sense() {
    use synod_chain_replication::ConfigError::*;
    let good = config(3);
    good.validate().expect("the defaults make sense");

    let heartbeat_interval = good.detection_interval;
    let mut messages = Vec::new();
    for (config, error) in [
        (Config { servers: vec![], ..good.clone() }, NoServers),
        (Config { servers: vec![n(1), n(2), n(1)], ..good.clone() }, ServerTwice),
        (Config { least: 4, ..good.clone() }, NeverServes),
        (Config { least: 0, reads: Reads::Apportioned, ..good.clone() }, NeverServes),
        (Config { heartbeat_interval, ..good.clone() }, HeartbeatTooSlow),
        (Config { max_entries_per_update: 0, ..good.clone() }, NothingMayBeSent),
    ] {
        assert_eq!(config.validate(), Err(error), "{error}");
        let boot = || {
            let _: Server = Effects::default().boot(Time::ZERO, n(1), &config, Default::default());
        };
        let panic = catch_unwind(AssertUnwindSafe(boot)).expect_err("it starts");
        let message = panic.downcast_ref::<String>().cloned().unwrap_or_default();
        messages.push(message.to_owned());
    }

    assert_snapshot!(messages.join("\n"), @"
    invalid configuration: a chain needs at least one server
    invalid configuration: a server is listed twice: each has one place in the chain
    invalid configuration: least must be at least 1, and at most the number of servers, or no chain is long enough to answer
    invalid configuration: least must be at least 1, and at most the number of servers, or no chain is long enough to answer
    invalid configuration: heartbeat_interval must be shorter than detection_interval, or every server is considered dead
    invalid configuration: max_entries_per_update must be at least 1
    ");
}
