//! The figures of the README, on shorter runs. A collapse is no violation, so only these tests notice if it
//! stops happening.
//!
//! In `OUTAGE`, a server with a capacity of 300 calls a second is offered 240, and its link stalls from 5 s
//! to 15 s. Callers retry once, after 1 s. The system collapses if these retries sustain the overload after
//! the stall.
//!
//! The tests read attempts per call (or per part of a fan-out), and the share of slow calls: successful ones
//! that take longer than the 99th percentile of one service time.
//!
//! The border between recovery and collapse lies at outages of 1 to 3 s. This command prints the share of
//! four runs that recover within 40 s. At a load of 140 the backlog shrinks by only 20 a second, so recovery
//! can take longer than the run.
//!
//! ```text
//! for outage in 1s 1250ms 1500ms 2s 3s; do
//!     synod measure rpc --scenario <(sed "s/10s/$outage/" scenarios/metastable.toml) \
//!         --sim-time 45s --seeds 0..4 --over client.rate=140,160,200,240,280 --columns recovered
//! done
//! ```
//!
//! In the fan-out, `p999_ms` cannot agree with Dean and Barroso's figure. They measured BigTable, with a
//! hedge after 10 ms, and the service times here are Pareto with shape 1.5.
use synod_lab_core::{
    Subject,
    meter::Readings,
    run::configure,
    scenario,
    simulator::{Config, Override},
};
use synod_rpc_lab::rpc::RemoteCalls;

const SUBJECT: Subject = Subject::of::<RemoteCalls>();
const OUTAGE: &str = include_str!("../../src/rpc/lecture.toml");

/// Measures one run of a scenario, with settings as after `--set`.
fn measured(text: &str, set: &str) -> impl Fn(&str) -> f64 + use<> {
    let mut config =
        Config::new(1).with_scenario(scenario::<RemoteCalls>(text).expect("the scenario makes sense"));
    let set: Vec<Override> = set
        .split(' ')
        .filter_map(|it| it.split_once('='))
        .map(|(name, value)| (name.into(), value.into()))
        .collect();
    let node = configure(&SUBJECT, &mut config, &set).expect("the settings make sense");
    let sample = (SUBJECT.measure_run)(&config, &node, false).expect("the run can be made");
    assert_eq!(sample.ended.violation, None);
    let readings: Readings = sample.readings;
    move |column| readings.mean(column).unwrap_or(f64::INFINITY)
}

/// Only the calls of the five seconds before the outage succeed (Bronson et al., §2.1).
#[test]
#[ignore = "slow"]
fn retries_keep_the_server_down_with_backoff_or_without() {
    for set in ["", "node.backoff=full"] {
        let run = measured(OUTAGE, &format!("client.rate=280 safety=25s {set}"));
        assert_eq!(run("recovered"), 0.0, "{set}");
        assert!(
            run("succeeded") < 0.22 && run("attempts") > 1.65,
            "{set}: {}, {}",
            run("succeeded"),
            run("attempts")
        );
    }
}

/// The backlog of 2,400 calls has to shrink to 300, by 60 a second.
#[test]
#[ignore = "slow"]
fn with_a_budget_the_server_recovers_slowly() {
    let took = measured(OUTAGE, "node.budget=per-success")("recovery_s");
    assert!((25.0..=40.0).contains(&took), "{took}");
}

#[test]
fn with_a_short_queue_the_server_recovers_at_once() {
    let took = measured(OUTAGE, "client.rate=280 safety=25s node.queue=150")("recovery_s");
    assert!(took <= 3.0, "{took}");
}

/// If one part in 100 is slow, 63 % of the fan-outs to 100 are. A hedge after the 95th percentile costs 5 %
/// (Dean and Barroso).
#[test]
#[ignore = "slow"]
fn hedges_cut_the_tail_of_a_fan_out() {
    let text = "name = 'fast'\n[config]\nnetwork.delay = '1us..2us'\ndisk.sync = '1us..2us'\nclient.rate = '20'\nsafety = '4s'";
    let set = "node.fan_out=100 node.workers=1000 node.service=heavy-tailed node.service_time=10ms";
    let plain = measured(text, set)("slow");
    assert!((0.5..0.75).contains(&plain), "{plain}");
    let hedged = measured(text, &format!("{set} node.hedge_after=25ms"));
    assert!(
        hedged("slow") < 0.1 && (1.04..1.06).contains(&hedged("attempts")),
        "{}, {}",
        hedged("slow"),
        hedged("attempts")
    );
}
