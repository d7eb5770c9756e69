//! On any input, a server does not panic, and neither does its next boot.
//!
//! Random messages alone hardly ever make a leader that sends a snapshot. So they are mixed into the real
//! traffic of a cluster.
use std::{cell::RefCell, collections::BTreeSet, sync::Arc, time::Duration};

use proptest::{
    collection::vec,
    prelude::*,
    sample::select,
    test_runner::{Config, RngSeed, TestRunner},
};
use synod_kv::{Command, Store};
use synod_protocol::{Caller, ClientId, Event, Shared, by_hand};
use synod_raft::{
    Body, Chunk, Entry, Index, Members, Payload, RaftMessage, Request, Server, SnapshotPiece, Term, Timer,
};

use super::{install::with_n3_behind, servers::*};
use crate::{
    bad_input,
    cluster::{append_entries, n},
};

/// Members that lie can break Figure 3, so no observer watches.
type Unwatched = by_hand::Cluster<Server<Store>, ()>;

#[derive(Clone, Debug)]
enum Action {
    /// Without a term, the message has that of its receiver.
    Inject {
        from: u32,
        term: Option<u64>,
        body: Body<Command>,
    },
    Call {
        client: u32,
        number: u64,
        request: Request<Command>,
    },
    FireAll(&'static [Timer]),
    /// This many messages arrive. The second number takes the place of the offsets in those about snapshots.
    Deliver(usize, Option<u64>),
    /// The receiver of the next message gets a copy of it, in which the number at this position has this
    /// value.
    Corrupt {
        position: usize,
        value: u64,
    },
    Restart {
        wipes: bool,
    },
}

fn number() -> BoxedStrategy<u64> {
    prop_oneof![3 => bad_input::number(false), 1 => 0..70u64].boxed()
}

/// Returns one message of each kind that Figure 2 lacks. `a`, `b` and `c` are arbitrary numbers for indexes,
/// terms, rounds and offsets, and `real` is a valid snapshot from which forged ones are derived.
fn bodies([a, b, c]: [u64; 3], ids: &[u32], command: Command, real: &Chunk) -> Vec<Body<Command>> {
    let index = Index(a);
    let committed = last(b, a);
    let command = Shared::new(command);
    let caller = Caller { client: ClientId(1), number: c, via: n(ids.first().copied().unwrap_or(1)) };
    let members = Arc::new(Members::new(&nodes(ids), &[]));

    let mut moved = real.clone();
    let head = Arc::make_mut(&mut moved.head);
    head.last = last(1, a.min(u64::MAX / 2 - 1));
    head.members = members.clone();

    let mut part = Chunk {
        offset: a as usize,
        data: Shared::new("é€🦀".chars().take(b as usize).collect()),
        ..real.clone()
    };
    Arc::make_mut(&mut part.head).bytes = c as usize;

    let entries = [Payload::Members(members), Payload::ExpireSessions]
        .map(|payload| Entry { term: Term(b), payload })
        .into();
    vec![
        append_entries(a, 1, entries, c),
        Body::Heartbeat { committed, round: c },
        Body::HeartbeatReply { round: c },
        Body::Stored { index },
        Body::InstallSnapshot(moved),
        Body::InstallSnapshot(part),
        Body::InstallSnapshotReply { index, end: b as usize, received: c as usize },
        Body::TimeoutNow,
        Body::RequestVoteAsSuccessor(committed),
        Body::ReadIndex { caller, command: command.clone() },
        Body::ReadIndexReply { caller, command, committed },
        Body::Join { disk: c },
        Body::Admit { disk: c, floor: index },
        Body::RequestVoteWithDisk { disk: c, last_log: committed, is_successor: a == b },
        Body::RequestVoteWithDiskReply { disk: c, granted: a != b },
    ]
}

fn action() -> BoxedStrategy<Action> {
    let real = with_n3_behind().snapshot_of(1);
    let ids = |max| vec(1..=5u32, 0..=max);
    let parts = ([number(), number(), number()], ids(3), bad_input::command(), 0..1000usize);
    let beyond = parts.prop_map(move |(numbers, ids, command, kind)| {
        let mut bodies = bodies(numbers, &ids, command, &real);
        bodies.swap_remove(kind % bodies.len())
    });
    let body = prop_oneof![2 => beyond, 1 => bad_input::body(false)].boxed();

    let request = prop_oneof![
        4 => bad_input::command().prop_map(Request::from),
        2 => Just(put_text(1, "é€🦀".repeat(9)).into()),
        3 => (ids(3), ids(1)).prop_map(|(voters, learners)| members(&voters, &learners)),
        1 => (ids(2), ids(1)).prop_map(|(add, remove)| {
            edit(|edit| (edit.voters, edit.remove) = (nodes(&add), nodes(&remove)))
        }),
        1 => Just(Request::CancelMembersChange),
        1 => number().prop_map(|index| Request::CompactLog(Index(index))),
        1 => (0..6u32).prop_map(|to| Request::TransferLeadership(n(to))),
    ];

    prop_oneof![
        4 => (0..=4u32, prop::option::weighted(0.1, number()), body)
            .prop_map(|(from, term, body)| Action::Inject { from, term, body }),
        5 => (select(&[0, 1, 2, u32::MAX]), number(), request.boxed())
            .prop_map(|(client, number, request)| Action::Call { client, number, request }),
        4 => Just(Action::FireAll(&[Timer::Heartbeat, Timer::Apply, Timer::Snapshot, Timer::Election])),
        3 => (0..TIMERS.len()).prop_map(|index| Action::FireAll(&TIMERS[index..=index])),
        5 => (0..40usize, prop::option::weighted(0.3, prop_oneof![number(), 0..200u64]))
            .prop_map(|(messages, offset)| Action::Deliver(messages, offset)),
        4 => (0..1000usize, number()).prop_map(|(position, value)| Action::Corrupt { position, value }),
        1 => prop::bool::weighted(0.3).prop_map(|wipes| Action::Restart { wipes }),
    ]
    .boxed()
}

/// Replaces one number of a message. Returns `None` if the value does not fit its field.
fn corrupted(message: &RaftMessage<Command>, position: usize, value: u64) -> Option<RaftMessage<Command>> {
    let json = serde_json::to_vec(message).ok()?;
    let mut runs = Vec::from_iter(json.chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit()));
    // The text begins with a brace, so every second run is a number.
    let (numbers, value) = (runs.len() / 2, value.to_string());
    runs[position % numbers * 2 + 1] = value.as_bytes();
    serde_json::from_slice(&runs.concat()).ok()
}

/// Applies an action at server `id`, and checks all servers.
fn act(cluster: &mut Unwatched, id: u32, action: Action) {
    cluster.now = cluster.now.after(Duration::from_millis(20));
    match action {
        Action::Inject { from, term, body } => {
            let term = term.map_or(cluster.node(id).current_term(), Term);
            cluster.hand(from, id, RaftMessage { term, body });
        }
        Action::Call { client, number, request } => _ = cluster.call(id, client, number, request),
        Action::FireAll(timers) => {
            for &timer in timers {
                if cluster.is_armed(id, timer) {
                    cluster.fire(id, timer);
                }
            }
        }
        Action::Deliver(messages, wrong) => {
            for _ in 0..messages {
                // Invented members may name a server that does not exist.
                cluster.drop_if(|envelope| envelope.to > n(4));
                let Some(next) = cluster.network.first_mut() else { break };
                if let Body::InstallSnapshot(Chunk { offset, .. })
                | Body::InstallPiece(SnapshotPiece { offset, .. })
                | Body::InstallSnapshotReply { received: offset, .. } = &mut next.message.body
                {
                    *offset = wrong.map_or(*offset, |wrong| wrong as usize);
                }
                cluster.deliver_one(|_| true);
            }
        }
        Action::Corrupt { position, value } => {
            if let Some(next) = cluster.network.iter().find(|envelope| envelope.to <= n(4))
                && let Some(message) = corrupted(&next.message, position, value)
            {
                cluster.hand(next.from.0, next.to.0, message);
            }
        }
        Action::Restart { wipes } => {
            cluster.crash(id);
            if wipes {
                cluster.wipe(id);
            }
            cluster.restart(id);
        }
    }
    check_servers(cluster);
}

/// Checks that each server's memory matches its disk, and that its indexes are in order.
fn check_servers(cluster: &Unwatched) {
    for id in cluster.ids() {
        let server = cluster.node(id);
        let disk = cluster.disk(id);
        let log = server.log();
        assert!(
            (server.current_term(), log) == (disk.current_term, &disk.log),
            "the disk says what memory says"
        );
        let indexes = [
            log.base(),
            log.snapshot_index(),
            server.last_applied(),
            server.commit_index(),
            log.last_index(),
        ];
        assert!(indexes.is_sorted(), "{indexes:?}");
    }
}

/// Returns four servers that n1 leads. With `sends_snapshot`, n1 has compacted its log and is adding n4,
/// which needs the snapshot.
fn start(voters: u32, [send_early, has_leases, sends_snapshot, has_pieces]: [bool; 4]) -> Unwatched {
    let mut settings = settings(voters, small_snapshots);
    settings.spares = (voters + 1..=4).map(n).collect();
    settings.send_early = send_early;
    settings.lease_drift_ppm = has_leases.then_some(0);
    settings.snapshot_piece_bytes = has_pieces.then_some(40);
    settings.follower_reads = true;
    settings.max_entries_per_apply = Some(2);

    let mut cluster = Unwatched::with(settings, 4, |_| Ok(()));
    cluster.now = cluster.now.after(Duration::from_secs(1));
    cluster.fire(1, Timer::Election);
    cluster.deliver();
    if sends_snapshot {
        cluster.call(1, 7, 1, put_text(1, "é€🦀".repeat(30)).into());
        cluster.deliver();
        cluster.fire(1, Timer::Snapshot);
        cluster.call(1, 7, 2, members(&[1, 4], &[]));
    }
    cluster
}

/// Runs this many cases, and returns the names of their events.
fn survive(cases: u32) -> BTreeSet<&'static str> {
    let config =
        Config { cases, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() };
    let mut runner = TestRunner::new(config);
    let events_seen = RefCell::new(BTreeSet::new());
    let cases = (1..=3u32, any::<[bool; 4]>(), vec((1..=6u32, action()), 0..150));

    let outcome = runner.run(&cases, |(voters, switches, actions)| {
        let mut cluster = start(voters, switches);
        for (id, action) in actions {
            // The numbers that no server has stand for the leader, where most can go wrong.
            let leader = cluster.ids().find(|id| cluster.node(*id).is_leader()).unwrap_or(1);
            act(&mut cluster, if id > 4 { leader } else { id }, action);
        }
        events_seen.borrow_mut().extend(cluster.events().iter().map(|(_, event)| event.name()));
        Ok(())
    });
    outcome.unwrap_or_else(|failure| panic!("{failure}"));
    events_seen.into_inner()
}

#[test]
fn no_message_makes_a_server_panic() {
    let events_seen = survive(40);
    assert!(events_seen.contains("ignored_nonsense") && events_seen.contains("installed_snapshot"));
}

#[test]
#[ignore = "slow"]
fn servers_survive_whatever_comes() {
    let events_seen = survive(Config::default().cases * 4);
    let required_events = "offered_snapshot installed_snapshot ignored_snapshot was_removed admitted read_by_lease answered_follower_read \
                expired_sessions out_of_terms";
    for event in required_events.split(' ') {
        assert!(events_seen.contains(event), "no case came as far as {event}");
    }
}
