//! Simulated steps as `tracing` events.
//!
//! For each seed, a sweep makes one timed run and a few untimed ones, which follow random schedules without a
//! clock.
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    sync::{Arc, Mutex},
    thread,
    time::Duration,
};

use insta::assert_snapshot;
use synod::check_replay;
use synod_lab::testing::Sweep;
use tracing::{Event, Level, Subscriber, field::Field};
use tracing_subscriber::{
    Layer,
    filter::Targets,
    layer::{Context, SubscriberExt},
};

use crate::{
    Register,
    toy::{NONE, STALE, Toy},
};

type Fields = BTreeMap<&'static str, String>;

/// Collects events. It takes `delay` for the first one.
struct Collector {
    events: Arc<Mutex<Vec<Fields>>>,
    delay: Duration,
}

impl<S: Subscriber> Layer<S> for Collector {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        let mut fields = Fields::new();
        event.record(&mut |field: &Field, value: &dyn fmt::Debug| {
            fields.insert(field.name(), format!("{value:?}"));
        });
        let mut events = self.events.lock().expect("no thread panics with the lock");
        if events.is_empty() {
            thread::park_timeout(self.delay);
        }
        events.push(fields);
    }
}

/// Runs `test` under a subscriber that is set for this thread alone.
fn events(level: Level, delay: Duration, test: impl FnOnce()) -> Vec<Fields> {
    let events = Arc::default();
    let collector = Collector { events: Arc::clone(&events), delay };
    let targets = Targets::new().with_target("synod::step", level);
    tracing::subscriber::with_default(tracing_subscriber::registry().with(collector).with(targets), test);
    events.lock().expect("no thread panics with the lock").clone()
}

/// Returns the seed and the kind of each run, after checking that its steps are complete and in order.
fn runs(events: &[Fields]) -> Vec<String> {
    let runs = events.chunk_by(|_, next| next["step"] != "0");
    runs.map(|steps| {
        for (number, step) in steps.iter().enumerate() {
            assert_eq!((&step["step"], &step["seed"]), (&number.to_string(), &steps[0]["seed"]));
        }
        format!("{} {}", steps[0]["seed"], steps[0]["run"])
    })
    .collect()
}

#[test]
fn a_subscriber_of_the_tests_thread_gets_each_step_of_each_seed_once() {
    let sweep = || Sweep::of::<Register>(crate::test("logged")).run(3..5).expect("the register is right");
    let steps = events(Level::DEBUG, Duration::ZERO, sweep);
    let mut runs = runs(&steps);
    // A seed has one timed run, and several untimed ones.
    runs.dedup_by(|one, other| one == other && one.ends_with("untimed"));
    assert_eq!(runs, ["3 timed", "3 untimed", "4 timed", "4 untimed"]);
    let nodes: BTreeSet<&str> = steps.iter().map(|step| &*step["node"]).collect();
    assert!(nodes.is_superset(&["n1", "n2", "c1", "network"].into()), "{nodes:?}");
    assert_eq!(steps[0]["at"], "0ns");
    assert!(steps.iter().any(|step| step["at"].ends_with("ms") && step["what"].contains("Copied {")));
    assert_eq!(events(Level::INFO, Duration::ZERO, sweep), []);
}

#[test]
fn shrinking_is_not_logged_and_a_replay_is() {
    let sweep = Sweep::of::<Toy<STALE>>(crate::test("replayed"));
    let fail = || drop(sweep.seeds(0..50).expect_err("reads are stale"));
    let seeds = runs(&events(Level::DEBUG, Duration::ZERO, fail));
    assert_eq!(seeds, (0..seeds.len().max(1)).map(|seed| format!("{seed} timed")).collect::<Vec<_>>());
    let fail_again = || drop(sweep.run(0..50).expect_err("the failure was kept"));
    let replayed = runs(&events(Level::DEBUG, Duration::ZERO, fail_again));
    let [run] = &replayed[..] else { panic!("{replayed:?}") };
    let seed = run.strip_suffix(" replay").expect("the run is a replay");
    let kept = format!("{}/kept/replayed/replayed-seed-{seed}.replay.jsonl", env!("CARGO_TARGET_TMPDIR"));
    let kept = std::fs::read_to_string(kept).expect("the failure was kept");
    let replay = || drop(check_replay::<Toy<STALE>>(&kept).expect_err("reads are still stale"));
    assert_eq!(runs(&events(Level::DEBUG, Duration::ZERO, replay)), replayed);
}

/// The sweep's watchdog reports a hang after 60 polls. The subscriber blocks for 80, as it would behind a
/// pager.
#[test]
fn a_subscriber_that_blocks_is_not_a_node_that_hangs() {
    let poll_interval = Duration::from_millis(25);
    let sweep = Sweep::of::<Toy<NONE>>(crate::test("paged")).looking_every(poll_interval);
    events(Level::DEBUG, 80 * poll_interval, || assert_eq!(sweep.seeds(0..1), Ok(())));
}

/// Runs one seed of the test that `synod new` writes, in a process of its own, and returns its stderr.
fn stderr(rust_log: Option<&str>) -> String {
    let mut test = synod_tests_child::Program::test("faults::survives_faults");
    if let Some(filter) = rust_log {
        test.env("RUST_LOG", filter);
    }
    let output = test.env("SYNOD_SEED", "3").output();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
    String::from_utf8_lossy(&output.stderr).into_owned()
}

#[test]
fn rust_log_prints_the_steps_of_a_test_that_has_no_subscriber() {
    let steps = stderr(Some("debug"));
    let first = steps.lines().next().unwrap_or_default();
    assert!(first.starts_with("DEBUG synod::step: seed=3 run=timed step=0 at=0ns node="), "{first}");
    assert!(steps.lines().count() > 100 && steps.lines().all(|line| line.contains(" seed=3 ")));
    assert_eq!([stderr(None), stderr(Some("info"))], ["", ""]);
    assert_snapshot!(stderr(Some("synod=loud")), @r#"warning: RUST_LOG=synod=loud is ignored: error parsing level filter: expected one of "off", "error", "warn", "info", "debug", "trace", or a number 0-5. Give a level, such as `debug`, or targets, such as `synod::step=debug,my_crate=trace`"#);
}
