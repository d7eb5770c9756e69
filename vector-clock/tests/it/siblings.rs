//! Dotted version vector sets beside a model that remembers, for each write, all that its client had seen.
use std::collections::{BTreeMap, BTreeSet};

use proptest::prelude::*;
use synod_vector_clock::{ClockError, Dot, DottedVersionVectorSet, ProcessId, VersionVector};

type Siblings = DottedVersionVectorSet<u32>;

fn values(siblings: &Siblings) -> BTreeSet<u32> {
    siblings.values().copied().collect()
}

#[test]
fn each_current_value_has_the_dot_of_its_write() {
    let mut siblings = Siblings::default();
    let nothing = VersionVector::new();
    siblings.write(ProcessId(1), &nothing, 10).expect("it is new");
    let first = siblings.context();
    let dots = [(1, &nothing, 11), (1, &first, 12), (2, &nothing, 13)]
        .map(|(server, read, value)| siblings.write(ProcessId(server), read, value).expect("it is new"));
    assert!(siblings.dotted().eq(dots.into_iter().zip(&[11, 12, 13])));
}

const SERVERS: usize = 3;

#[derive(Clone, Debug)]
enum Step {
    /// A client reads at a server, and keeps what it saw.
    Read {
        client: usize,
        server: usize,
    },
    /// It writes there what replaces what it read last.
    Write {
        client: usize,
        server: usize,
    },
    Exchange {
        from: usize,
        to: usize,
    },
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let server = || 0..SERVERS;
    let step = prop_oneof![
        (0..5usize, server()).prop_map(|(client, server)| Step::Read { client, server }),
        (0..5usize, server()).prop_map(|(client, server)| Step::Write { client, server }),
        (server(), server()).prop_map(|(from, to)| Step::Exchange { from, to }),
    ];
    prop::collection::vec(step, 0..60)
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    /// Whatever clients do: a value is current at a server if it arrived there, and no write that arrived had
    /// seen it.
    #[test]
    #[ignore = "slow"]
    fn the_values_are_exactly_the_concurrent_writes(steps in steps()) {
        let mut servers = vec![Siblings::default(); SERVERS];
        // The model: the writes that each server knows of. A write's value is the number of its step.
        let mut arrived = vec![BTreeSet::new(); SERVERS];
        // Each client's last read: the real context, and the model's set of writes.
        let mut read = vec![(VersionVector::default(), BTreeSet::new()); 5];
        // What the client of each write had seen.
        let mut seen_by: BTreeMap<u32, BTreeSet<u32>> = BTreeMap::new();
        for (number, step) in (0..).zip(steps) {
            match step {
                Step::Read { client, server } => read[client] = (servers[server].context(), arrived[server].clone()),
                Step::Write { client, server } => {
                    let (context, seen) = read[client].clone();
                    servers[server].write(ProcessId(server as u64), &context, number).expect("an honest context");
                    // To have seen a write is to have seen all that it replaced.
                    arrived[server].extend(seen.iter().copied().chain([number]));
                    seen_by.insert(number, seen);
                }
                Step::Exchange { from, to } => {
                    let (sender, known) = (servers[from].clone(), arrived[from].clone());
                    servers[to].join(&sender);
                    let again = servers[to].clone();
                    servers[to].join(&sender);
                    prop_assert_eq!(&again, &servers[to], "a second time changes nothing");
                    arrived[to].extend(known);
                }
            }
            for (server, arrived) in servers.iter().zip(&arrived) {
                let is_current = |value: &u32| !arrived.iter().any(|write| seen_by[write].contains(value));
                prop_assert_eq!(values(server), arrived.iter().copied().filter(is_current).collect());
            }
        }
    }
}

/// Two clients of one server write at the same time, and a vector with one counter per server loses one of
/// them.
#[test]
fn one_server_and_many_clients_lose_no_write() {
    let server = ProcessId(1);
    let nothing = VersionVector::default();
    let mut key = Siblings::default();
    key.write(server, &nothing, 1).expect("the first write");
    let read = key.context();
    key.write(server, &nothing, 2).expect("a client that had read nothing");
    assert_eq!(values(&key), [1, 2].into());
    key.write(server, &read, 3).expect("a client that had read 1");
    assert_eq!(values(&key), [2, 3].into());
    key.write(server, &key.context(), 4).expect("a client that had read all");
    assert_eq!(values(&key), [4].into());
}

#[test]
fn a_server_that_lost_its_state_gives_no_name_twice() {
    let server = ProcessId(1);
    let mut key = Siblings::default();
    let dot = key.write(server, &VersionVector::default(), 1).expect("the first write");
    let read = key.context();
    let mut lost = Siblings::default();
    assert_eq!(lost.write(server, &read, 2), Err(ClockError::UsedTwice { dot }));
    assert_eq!((lost, dot), (Siblings::default(), Dot { process: server, counter: 1 }));
}

/// A store that forgets deleted keys goes on counting. So a client may come with an old context or with none,
/// and servers that were away bring nothing back.
#[test]
fn a_forgotten_key_lives_again() {
    let server = ProcessId(1);
    let nothing = VersionVector::new();
    let mut key = DottedVersionVectorSet::default();
    key.write(server, &nothing, "old").expect("the first write");
    key.write(server, &key.context(), "older than it looks").expect("a client that had read");
    let old_context = key.context();
    let away = key.clone();
    let mut forgotten = VersionVector::new();
    forgotten.join(&key.context());

    for read in [&old_context, &nothing] {
        let mut key = DottedVersionVectorSet::after(forgotten.latest(server));
        let dot = key.write(server, read, "new").expect("the server knows how far it has counted");
        assert_eq!(dot, Dot { process: server, counter: 3 });
        key.join(&away);
        assert!(key.values().eq([&"new"]));
        let mut back = away.clone();
        back.join(&key);
        assert_eq!(back, key);
    }
    // A store that never forgot a key begins as ever.
    assert_eq!(DottedVersionVectorSet::<&str>::after(nothing.latest(server)), Default::default());
}
