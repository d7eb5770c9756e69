//! The claims of Carbone et al., *Lightweight Asynchronous Snapshots for Distributed Dataflows*, 2015, and
//! unaligned barriers.
//!
//! n1 is the source, n2 and n3 are the mappers, n4 is the join and n5 the sink.
//!
//! The join pairs left and right entries of a key (`value % 3`), so `LEFT` and `RIGHT` match. The sink counts
//! the pairs. After a crash, an aligned source replays its log in pieces with a checkpoint after each; the
//! first has 32 entries.
use std::time::Duration;

use synod_protocol::{Answer, Effect, Effects, Message, Node, NodeId, by_hand::Cluster};
use synod_snapshot::stream::{
    Barriers, Checkpoint, Config, Entry, Request, Response, Side, Stream, StreamEvent, Timer, Watch,
    sequential,
};

type Graph = Cluster<Stream, Watch>;

const LEFT: Entry = Entry { side: Side::Left, value: 1 };
const RIGHT: Entry = Entry { side: Side::Right, value: 4 };

fn graph(barriers: Barriers, skew_ms: u64) -> Graph {
    let config =
        Config { barriers, skew: Duration::from_millis(skew_ms), ..Config::new((1..=5).map(NodeId)) };
    let mut graph = Cluster::with(config, 5, |_| Ok(()));
    graph.deliver();
    graph
}

fn append(graph: &mut Graph, entries: &[Entry]) {
    for entry in entries {
        graph.call(1, 1, 1, Request::Append(*entry));
    }
}

fn checkpoint(graph: &mut Graph) {
    graph.fire(1, Timer::Trigger);
    graph.deliver();
}

/// Returns what a client reads: the epoch, the offset, the items in flight, and the pairs of key 1.
fn read(graph: &mut Graph) -> [u64; 4] {
    graph.call(1, 2, 1, Request::Read);
    let Some((_, Answer::Done(Response::Read(Checkpoint { epoch, offset, stored, pairs })))) =
        graph.answers.pop()
    else {
        panic!("the source answers at once");
    };
    [epoch, offset, stored, pairs.get(&1).copied().unwrap_or(0)]
}

fn reboot(graph: &mut Graph, node: u32) {
    graph.crash(node);
    graph.restart(node);
}

/// An entry before the barrier is slow on its way to the join, and one behind the barrier is quick.
fn race(barriers: Barriers) -> Graph {
    let mut graph = graph(barriers, 0);
    append(&mut graph, &[LEFT]);
    graph.fire(1, Timer::Trigger);
    append(&mut graph, &[RIGHT]);
    graph.deliver_if(|it| (it.from.0, it.to.0) != (2, 4));
    graph
}

#[test]
fn a_key_has_as_many_pairs_as_left_entries_times_right_ones() {
    let other = Entry { side: Side::Left, value: 2 };
    assert_eq!(sequential(3, &[LEFT, RIGHT, other, LEFT, RIGHT, RIGHT]).pairs, [(1, 6)].into());
}

/// Blocking the inputs whose barrier has come leaves nothing in flight to store (§4.2).
#[test]
fn the_join_blocks_an_input_until_all_barriers_have_come() {
    let mut graph = race(Barriers::Aligned);
    let join = graph.node(4).view();
    let sink = graph.node(5).view();
    assert_eq!((join.blocked, join.queued, join.items, sink.epoch), (1, 1, 0, 0));
    graph.deliver();
    assert_eq!((read(&mut graph), graph.node(5).state().items), ([1, 1, 0, 0], 2));
}

#[test]
fn an_unaligned_barrier_blocks_nothing_and_stores_what_is_in_flight() {
    let mut graph = race(Barriers::Unaligned);
    let join = graph.node(4).view();
    let sink = graph.node(5).view();
    assert_eq!((join.blocked, join.queued, join.items, sink.epoch), (0, 0, 1, 1));
    graph.deliver();
    assert_eq!(read(&mut graph), [1, 1, 1, 0]);
}

#[test]
fn an_unaligned_barrier_overtakes_the_queue_of_a_slow_mapper() {
    for (barriers, complete) in [(Barriers::Aligned, [0; 4]), (Barriers::Unaligned, [1, 4, 2, 0])] {
        let mut graph = graph(barriers, 10);
        append(&mut graph, &[LEFT, RIGHT, LEFT, RIGHT]);
        graph.deliver();
        checkpoint(&mut graph);
        assert_eq!(read(&mut graph), complete);
    }
}

#[test]
fn counts_after_any_crash_are_those_of_a_run_without_one() {
    for (barriers, node) in [Barriers::Aligned, Barriers::Unaligned]
        .into_iter()
        .flat_map(|it| (1..=5).map(move |node| (it, node)))
    {
        let mut graph = race(barriers);
        graph.deliver();
        append(&mut graph, &[LEFT, RIGHT]);
        graph.deliver_if(|it| it.to.0 != 5);
        reboot(&mut graph, node);
        graph.deliver();
        checkpoint(&mut graph);
        assert_eq!(read(&mut graph), [2, 4, 0, 4], "{barriers:?}, n{node}");
    }
}

/// The operators have written copies of a checkpoint that never became complete.
#[test]
fn recovery_goes_back_to_the_last_complete_checkpoint() {
    let mut graph = graph(Barriers::Aligned, 0);
    append(&mut graph, &[LEFT, RIGHT]);
    checkpoint(&mut graph);
    append(&mut graph, &[RIGHT]);
    graph.fire(1, Timer::Trigger);
    graph.deliver_if(|it| it.message.kind() != "Copied");
    assert_eq!((graph.disk(5).copies.len(), read(&mut graph)), (2, [1, 2, 0, 1]));
    reboot(&mut graph, 1);
    graph.deliver_if(|it| it.message.kind() == "Restore");
    assert_eq!(graph.node(5).state().items, 2);
    graph.deliver();
    checkpoint(&mut graph);
    assert_eq!(read(&mut graph), [2, 3, 0, 2]);
}

#[test]
fn a_stream_that_has_counted_its_log_takes_no_further_checkpoint() {
    let mut graph = graph(Barriers::Aligned, 0);
    assert!(!graph.is_armed(1, Timer::Trigger));
    append(&mut graph, &[LEFT]);
    checkpoint(&mut graph);
    assert!(!graph.is_armed(1, Timer::Trigger));
}

/// The slow mapper gets through 20 of its 100 entries between two crashes. A barrier behind all of them would
/// never arrive.
#[test]
fn an_aligned_checkpoint_completes_behind_a_backlog() {
    let mut graph = graph(Barriers::Aligned, 10);
    append(&mut graph, &[LEFT, RIGHT].repeat(100));
    let mut offsets = Vec::new();
    for _ in 0..7 {
        reboot(&mut graph, 4);
        for _ in 0..20 {
            graph.deliver();
            for (node, timer) in [(1, Timer::Trigger), (2, Timer::Work)] {
                if graph.is_armed(node, timer) {
                    graph.fire(node, timer);
                }
            }
        }
        offsets.push(read(&mut graph)[1]);
    }
    assert_eq!(offsets, [32, 64, 96, 128, 160, 192, 200]);
    assert_eq!(read(&mut graph)[3], 100 * 100);
}

#[test]
fn a_new_entry_waits_for_the_backlog() {
    let mut graph = graph(Barriers::Aligned, 0);
    append(&mut graph, &[LEFT; 100]);
    reboot(&mut graph, 1);
    append(&mut graph, &[RIGHT]);
    graph.deliver_if(|it| it.message.kind() != "Copied");
    // The source has sent one piece before the barrier and one behind it. The rest waits until the checkpoint
    // is complete.
    assert_eq!((graph.node(5).state().items, graph.is_armed(1, Timer::Trigger)), (64, false));
    graph.deliver();
    checkpoint(&mut graph);
    assert_eq!(read(&mut graph), [3, 101, 0, 100]);
}

/// Returns how many entries the last complete checkpoint lacks after 120 ticks. In each tick, clients append
/// 12 entries and each message makes one hop, so more than a first piece is appended in the time of a
/// checkpoint.
fn lag_under_load(crash_at: Option<u32>) -> u64 {
    let mut config = Config { skew: Duration::ZERO, ..Config::new((1..=5).map(NodeId)) };
    config.link.window = 64;
    let mut graph: Cluster<Stream, ()> = Cluster::with(config, 5, |_| Ok(()));
    graph.deliver();
    for tick in 0..120 {
        for _ in 0..12 {
            graph.call(1, 1, 1, Request::Append(LEFT));
        }
        if crash_at == Some(tick) {
            graph.crash(4);
            graph.restart(4);
        }
        if graph.is_armed(1, Timer::Trigger) {
            graph.fire(1, Timer::Trigger);
        }
        for it in std::mem::take(&mut graph.network) {
            graph.hand(it.from.0, it.to.0, it.message);
        }
    }
    graph.disk(1).log.len() as u64 - graph.disk(1).complete.offset
}

/// A checkpoint takes four ticks, so the last complete one is less than eight ticks old.
#[test]
fn a_source_that_is_behind_catches_up_under_load() {
    for crash_at in [None, Some(18)] {
        let lag = lag_under_load(crash_at);
        assert!(lag <= 8 * 12, "{lag} entries are not counted, with a crash at {crash_at:?}");
    }
}

/// The sink's counts are right, and would go wrong only after a recovery from this checkpoint.
#[test]
fn the_watch_finds_a_wrong_copy_of_the_join() {
    let mut graph = graph(Barriers::Aligned, 0);
    append(&mut graph, &[LEFT]);
    checkpoint(&mut graph);
    let mut disk = graph.disk(4).clone();
    disk.copies.values_mut().for_each(|copy| copy.state.left.clear());
    let join = Stream::boot(NodeId(4), graph.node(4).config(), disk, &mut Effects::default());
    let find = |id: NodeId| Some(if id.0 == 4 { &join } else { graph.node(id.0) });
    let found = Watch::default().step(&join, &[Effect::Event(StreamEvent::Booted)], find);
    assert_eq!(found.expect_err("the join lacks an entry").property, "Checkpoints Are Sequential");
}
