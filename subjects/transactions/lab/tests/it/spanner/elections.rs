//! Each group of replicas elects its own leaders, and the traces must keep the groups apart.
use std::collections::BTreeMap;

use synod_lab_checks as checks;
use synod_lab_core::{Fault, Simulated, simulate};
use synod_protocol::{Effect, Place, Recording};
use synod_raft::RaftEvent;
use synod_telemetry::{build_spans, trace_file::Header};
use synod_transactions_lab::spanner::{Event, Spanner};

#[test]
#[ignore = "slow"]
fn the_elections_in_the_traces_are_those_of_each_group() {
    for seed in 1..=10 {
        let config = checks::config::<Spanner>(seed, &checks::run_size(6, 20, 6), &Fault::DEFAULT);
        let mut settings = checks::node_config::<Spanner>(&config);
        settings.replicas = 3;
        let mut recording = Recording::default();
        simulate::<Spanner>(&config, settings.clone(), &mut recording).expect("the settings are valid");

        let mut leaders = BTreeMap::new();
        let mut expected = Vec::new();
        for step in recording.steps() {
            let Place::Node(node) = step.place else { continue };
            for effect in step.what.effects() {
                let Effect::Event(Event::Raft(RaftEvent::BecameLeader { term, .. })) = effect else {
                    continue;
                };
                let ending = match leaders.insert(settings.group_of(node), node) {
                    Some(previous) if previous == node => " again".to_owned(),
                    Some(previous) => format!(" after {previous}"),
                    None => String::new(),
                };
                expected.push((step.at, format!("term {:02}: {node} leads{ending}", term.0)));
            }
        }
        assert_eq!(leaders.len(), 2, "both groups elect a leader");

        let header = Header::new("spanner", seed, config.nodes, Default::default());
        let spans = build_spans(&header, recording.steps(), Spanner::narrator()).expect("the run is whole");
        assert_eq!(Vec::from_iter(spans.leaders().map(|(_, at, title)| (at, title.to_owned()))), expected);
        let all_spans = spans.traces.iter().flat_map(|trace| &trace.spans);
        assert_eq!(
            all_spans.filter(|span| span.name.ends_with(": won, 2 of 3 votes")).count(),
            expected.len()
        );
    }
}
