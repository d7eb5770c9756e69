//! Workers are down for a while under a steady load.
use std::time::Duration;

use synod_lab_checks::{config, run, run_size, with_nodes_down};
use synod_mapreduce_lab::mapreduce::MapReduce;
use synod_protocol::Time;

const SECOND: Duration = Duration::from_secs(1);

/// While two of three workers are down, clients ask for more than the third one can do, and give up after
/// four seconds. Once the workers are back, most clients soon get a response, because abandoned jobs do not
/// run first.
#[test]
#[ignore = "slow"]
fn clients_of_mapreduce_are_answered_soon_after_a_crash() {
    // Seed 1 runs 4 nodes for 20 s, with more calls than it can use up. Workers 3 and 4 are down from 1 s to
    // 13 s.
    let mut config =
        with_nodes_down(config::<MapReduce>(1, &run_size(4, 1_000_000, 20), &[]), &[3, 4], SECOND * 12);
    config.clients = 44;
    let outcome = run::<MapReduce>(&config, &mut ());
    assert_eq!(outcome.violation, None);
    // The percentage of the calls made between these two seconds that got a response.
    let answered = |from: u64, to: u64| {
        let span = Time(from * 1_000_000_000)..Time(to * 1_000_000_000);
        let calls: Vec<_> = outcome.calls.iter().filter(|call| span.contains(&call.called)).collect();
        calls.iter().filter(|call| call.returned.is_some()).count() * 100 / calls.len()
    };
    let down = answered(5, 9);
    let back = answered(14, 16);
    assert!(
        down > 30 && back > 60,
        "{down} % were answered while the workers were down, and {back} % afterwards"
    );
}
