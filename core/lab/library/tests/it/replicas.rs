//! Tests the checks for hosted replicated data types (`DataType`), and the inputs that every hosted library
//! gets, on a counter.
use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
    thread,
};

use insta::assert_snapshot;
use synod_lab_library::{Boot, Cluster, DataType, Io, Library};

use crate::{assert_seeds_pass, assert_violates, failure_report, headline};

/// A counter that keeps the greatest count. `hook` sees each input, and plants the bugs.
pub(crate) struct Counter {
    pub(crate) count: u64,
    pub(crate) peers: Vec<u64>,
    /// A hook may use this as it likes.
    pub(crate) hook_state: [u64; 16],
    hook: Arc<Hook>,
}

type Hook = dyn Fn(&mut Counter, Input<'_>, &mut Io) + Send + Sync;

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Input<'a> {
    /// The sender's id, and the bytes.
    Message(u64, &'a [u8]),
    Tick,
    /// The harness asks for queued outputs: after each input, or with the built-in setting `batch_inputs=1`
    /// after several.
    Flush,
    /// The workload changes the local replica.
    Edit,
    Reconnected(u64),
    Chore(&'a str),
}

/// Returns correct replicated counters that call the hook after each input.
pub(crate) fn counter_cluster(
    hook: impl Fn(&mut Counter, Input<'_>, &mut Io) + Send + Sync + 'static,
) -> Cluster {
    let hook: Arc<Hook> = Arc::new(hook);
    let boot =
        move |boot: &Boot| Counter { count: 0, peers: boot.peers(), hook_state: [0; 16], hook: hook.clone() };
    Cluster::data_type("counter", boot).may_lose_edits().label(|bytes| decode_u64(bytes).to_string())
}

pub(crate) fn decode_u64(bytes: &[u8]) -> u64 {
    u64::from_le_bytes(bytes[..8].try_into().unwrap())
}

impl Counter {
    fn hook(&mut self, input: Input<'_>, io: &mut Io) {
        self.hook.clone()(self, input, io);
    }
}

impl Library for Counter {
    fn receive(&mut self, from: u64, message: &[u8], io: &mut Io) {
        self.count = self.count.max(decode_u64(message));
        self.hook(Input::Message(from, message), io);
    }

    /// Each message has the count, and the number of its tick.
    fn tick(&mut self, io: &mut Io) {
        let message = [self.count, io.elapsed().as_millis() as u64 / 75].map(u64::to_le_bytes).concat();
        self.peers.iter().for_each(|peer| io.send(*peer, "Count", &message));
        self.hook(Input::Tick, io);
    }

    fn flush(&mut self, io: &mut Io) {
        self.hook(Input::Flush, io);
    }

    fn reconnected(&mut self, peer: u64, io: &mut Io) {
        self.hook(Input::Reconnected(peer), io);
    }

    fn chore(&mut self, name: &str, io: &mut Io) {
        self.hook(Input::Chore(name), io);
    }
}

impl DataType for Counter {
    fn edit(&mut self, _: u64, io: &mut Io) {
        self.count += 1;
        self.hook(Input::Edit, io);
    }

    fn value(&self) -> String {
        self.count.to_string()
    }
}

#[test]
fn the_correct_counter_converges() {
    assert_seeds_pass(counter_cluster(|_, _, _| {}), 5);
}

#[test]
#[ignore = "slow"]
fn replicas_that_tell_nobody_diverge() {
    assert_violates(counter_cluster(|it, _, _| it.peers.clear()), "Convergence after the heal");
}

#[test]
#[ignore = "slow"]
fn a_value_that_never_changes_does_not_pass() {
    assert_snapshot!(headline(&failure_report(counter_cluster(|it, _, _| it.count = 0))), @"✗ seed 0: Edits change the value violated: n2 has the same value after 100 edits");
}

#[test]
fn inputs_are_batched_only_with_the_setting() {
    let cluster = counter_cluster(|it, input, _| {
        // `hook_state[0]` counts the inputs since the last flush.
        it.hook_state[0] = if input == Input::Flush { 0 } else { it.hook_state[0] + 1 };
        assert!(it.hook_state[0] < 2, "two inputs before one flush");
    });
    assert_seeds_pass(cluster.clone().setting("batch_inputs", [0]), 3);
    let report = failure_report(cluster);
    assert!(report.contains("two inputs before one flush") && report.contains("batch_inputs=1"), "{report}");
}

#[test]
fn tcp_links_have_gaps_only_around_a_reconnection() {
    let cluster = counter_cluster(|it, input, _| match input {
        // `hook_state[peer]` is the tick number in that peer's latest message. With 0, any number may come
        // next.
        Input::Reconnected(peer) => it.hook_state[peer as usize] = 0,
        Input::Message(from, message) => {
            let before = it.hook_state[from as usize];
            let now = decode_u64(&message[8..]);
            assert!(before == 0 || now == before + 1, "a message is out of order");
            it.hook_state[from as usize] = now;
        }
        _ => {}
    });
    assert_seeds_pass(cluster.clone().tcp(), 5);
    assert!(failure_report(cluster).contains("a message is out of order"));
}

#[test]
fn a_chore_is_done_only_where_its_setting_is_on() {
    let cluster =
        counter_cluster(|_, input, _| assert!(input != Input::Chore("sweep"), "the chore was done"));
    let cluster = cluster.chore("dust").chore("sweep");
    assert_seeds_pass(cluster.clone().setting("sweep", [0]), 2);
    assert!(failure_report(cluster).contains("the chore was done"));
}

#[test]
fn seeds_draw_every_value_of_a_setting() {
    let seen = Arc::new(AtomicU64::new(0));
    let seen_by_nodes = seen.clone();
    let boot = move |boot: &Boot| {
        seen_by_nodes.fetch_or(boot.setting("bit"), Relaxed);
        Counter { count: 0, peers: boot.peers(), hook_state: [0; 16], hook: Arc::new(|_, _, _| {}) }
    };
    // The second list replaces the first, so the seeds see the bits 1, 2 and 4, and never 8.
    let cluster = Cluster::data_type("counter", boot).may_lose_edits();
    assert_seeds_pass(cluster.setting("bit", [8]).setting("bit", [1, 2, 4]), 8);
    assert_eq!(seen.load(Relaxed), 7);
}

#[test]
fn clusters_in_parallel_each_run_their_own_library() {
    thread::scope(|scope| {
        for panic_text in ["the first library", "the second library", "the third library"] {
            let test = move || {
                assert!(
                    failure_report(counter_cluster(move |it, _, _| assert!(it.count < 9, "{panic_text}")))
                        .contains(panic_text)
                )
            };
            thread::Builder::new().name(panic_text.replace(' ', "_")).spawn_scoped(scope, test).unwrap();
        }
    });
}
