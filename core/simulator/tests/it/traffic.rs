//! Tests the simulator's network faults: limited bandwidth, clogs that hold a node's messages back, filters
//! that drop one kind of message, and flapping partitions.
//!
//! Five nodes run `Ledger`, a toy set that stores each value on a majority. The simulator announces each
//! fault in the trace, by a text such as `clogged n3`.
use std::collections::BTreeMap;

use synod_protocol::{Effect, Input, Loss, Message, NodeId, Place, Step, StepKind, Time};
use synod_simulator::{Config, Fault, Strikes};

use crate::toys::{Ledger, LedgerMessage, MS, fault_spans, fault_text, last_node, trace_of};

/// The simulator counts a message as its JSON plus this overhead.
const OVERHEAD_BYTES: usize = 64;

/// Twenty seconds with much traffic, without a liveness phase.
fn busy_config(seed: u64) -> Config {
    let max_think_ms = 100;
    let mut config = crate::toys::busy_config(seed, max_think_ms);
    config.liveness.operations = 0;
    config
}

/// Returns a configuration that injects this fault again and again, with a `pause` in between.
fn config_with_frequent(seed: u64, fault: Fault) -> Config {
    let mut config = busy_config(seed);
    config.nemesis.strikes.insert(fault, Strikes { pause: MS(500)..MS(1_500), lasts: MS(300)..MS(1_200) });
    config
}

/// A message of a node that another handled.
#[derive(Debug)]
struct Delivery {
    sent: Time,
    arrived: Time,
    from: NodeId,
    to: NodeId,
    message: LedgerMessage,
}

fn deliveries_in(steps: &[Step<'static, Ledger>]) -> Vec<Delivery> {
    let mut sent = BTreeMap::new();
    let mut deliveries = Vec::new();
    for step in steps {
        match (&step.what, step.place) {
            (StepKind::Sent { packet, to: Place::Node(to), .. }, Place::Node(from)) if *to != from => {
                sent.insert(*packet, (step.at, from));
            }
            (StepKind::Handled { packet: Some(packet), input, .. }, Place::Node(to)) => {
                if let (Some((at, from)), Input::Message(_, message)) = (sent.remove(packet), &**input) {
                    deliveries.push(Delivery {
                        sent: at,
                        arrived: step.at,
                        from,
                        to,
                        message: message.clone(),
                    });
                }
            }
            _ => {}
        }
    }
    deliveries
}

#[test]
fn a_link_carries_no_more_than_its_bandwidth() {
    let mut config = busy_config(1);
    let bytes_per_second = 4_000;
    config.network.bandwidth = Some(bytes_per_second);
    let steps = trace_of(config);

    let mut links = BTreeMap::<(NodeId, NodeId), Vec<Delivery>>::new();
    for delivery in deliveries_in(&steps) {
        links.entry((delivery.from, delivery.to)).or_default().push(delivery);
    }

    let mut waited = 0;
    for ((from, to), deliveries) in links {
        let bytes: usize = deliveries
            .iter()
            .map(|delivery| OVERHEAD_BYTES + serde_json::to_string(&delivery.message).expect("JSON").len())
            .sum();
        assert!(bytes <= 4_000 * 21, "{from} to {to}: {bytes} in 20 s");
        // About 80 bytes take 20 ms, and the delay is at most 5.
        assert!(deliveries.iter().all(|delivery| delivery.arrived - delivery.sent >= MS(19)));
        waited += deliveries.iter().filter(|delivery| delivery.arrived - delivery.sent > MS(50)).count();
    }
    assert!(waited > 100, "{waited} waited for others");

    let lost =
        steps.iter().filter(|step| matches!(step.what, StepKind::Dropped { why: Loss::Lost, .. })).count();
    assert!(lost > 0, "what would wait for more than a second is lost");
}

#[test]
fn a_slow_link_keeps_its_order_and_slows_no_other() {
    let mut config = busy_config(1);
    config.set_knob("network.slow_links", "100 to n3").expect("it is a setting");
    let (to_n3, others): (Vec<_>, Vec<_>) =
        deliveries_in(&trace_of(config)).into_iter().partition(|delivery| delivery.to == NodeId(3));

    assert!(others.iter().all(|delivery| delivery.arrived - delivery.sent < MS(10)));
    // Unlike the fault `bandwidth`, it loses no message that waits for long.
    assert!(to_n3.iter().any(|delivery| delivery.arrived - delivery.sent > MS(1_000)));
    for from in [1, 2, 4, 5].map(NodeId) {
        assert!(to_n3.iter().filter(|delivery| delivery.from == from).is_sorted_by_key(|it| it.sent));
    }
}

#[test]
fn a_slow_link_pauses_after_its_bytes() {
    let mut config = busy_config(1);
    config
        .set_knob("network.slow_links", "1_000_000 to n3 pausing 500ms every 200")
        .expect("it is a setting");
    let deliveries = deliveries_in(&trace_of(config));
    let (paused, prompt): (Vec<_>, Vec<_>) =
        deliveries.iter().partition(|delivery| delivery.arrived - delivery.sent >= MS(500));

    assert!(!paused.is_empty() && paused.iter().all(|delivery| delivery.to == NodeId(3)));
    assert!(prompt.iter().any(|delivery| delivery.to == NodeId(3)));
}

#[test]
fn a_clogged_link_holds_what_it_is_given_and_releases_it() {
    let mut clogs = 0;
    let mut released = 0;
    for seed in 0..4 {
        let steps = trace_of(config_with_frequent(seed, Fault::Clog));
        let deliveries = deliveries_in(&steps);

        for (since, until, announcement) in fault_spans(&steps, "clogged ") {
            let victim = last_node(&announcement);
            let of_victim =
                deliveries.iter().filter(|delivery| delivery.from == victim || delivery.to == victim);
            for delivery in of_victim.filter(|delivery| since < delivery.sent && delivery.sent < until) {
                assert!(
                    delivery.arrived >= until,
                    "seed {seed}: {delivery:?} in {announcement} from {since} to {until}"
                );
                released += 1;
            }
            clogs += 1;
        }
    }

    assert!(clogs > 20 && released > 100, "{clogs} clogs released {released}");
}

#[test]
fn a_filter_loses_one_kind_and_no_other() {
    let mut filtered = 0;
    let mut others = 0;
    for seed in 0..4 {
        let steps = trace_of(config_with_frequent(seed, Fault::Filter));
        let deliveries = deliveries_in(&steps);

        // The announcement of a filter begins with `no`, followed by the kind of message that it drops.
        for (since, until, announcement) in fault_spans(&steps, "no ") {
            let kind = announcement.split(' ').nth(1).expect("a kind");
            let victim = last_node(&announcement);
            let during = deliveries.iter().filter(|delivery| {
                (delivery.from == victim || delivery.to == victim)
                    && since < delivery.sent
                    && delivery.sent < until
            });
            for delivery in during {
                assert_ne!(delivery.message.kind(), kind, "seed {seed}: {delivery:?} in {announcement}");
                others += 1;
            }

            let steps_during_fault = steps.iter().filter(|step| since < step.at && step.at < until);
            filtered += steps_during_fault
                .flat_map(|step| step.what.effects())
                .filter(|effect| matches!(effect, Effect::Send(_, message) if message.kind() == kind))
                .count();
        }
    }

    assert!(filtered > 100 && others > 100, "{filtered} of the kind were sent, {others} others arrived");
}

#[test]
fn a_flapping_partition_opens_and_closes_many_times() {
    let mut max_heals = 0;
    for seed in 0..4 {
        let mut config = config_with_frequent(seed, Fault::Flapping);
        // The links stay up, and then down, for this long each time.
        config.network.flap = MS(20)..MS(80);
        let steps = trace_of(config);

        let is_cut =
            |step: &&Step<'_, Ledger>| matches!(step.what, StepKind::Dropped { why: Loss::Partitioned, .. });
        let spans = fault_spans(&steps, "flapping: ");
        for &(since, until, _) in &spans {
            // Traffic is dense, so more than 20 ms without a drop counts as a time in which the partition was
            // healed.
            let dropped = steps.iter().filter(is_cut).map(|step| step.at);
            let dropped: Vec<Time> = dropped.filter(|at| (since..until).contains(at)).collect();
            max_heals = max_heals.max(dropped.windows(2).filter(|pair| pair[1] - pair[0] > MS(20)).count());
        }

        let (_, last_end, _) = spans.last().expect("it flapped");
        let steps_before_next_fault =
            steps.iter().filter(|step| step.at > *last_end).take_while(|step| fault_text(step).is_none());
        assert!(
            steps_before_next_fault.filter(is_cut).all(|step| step.at <= last_end.after(MS(10))),
            "seed {seed}: still cut"
        );
    }

    assert!(max_heals >= 4, "{max_heals} times at most");
}
