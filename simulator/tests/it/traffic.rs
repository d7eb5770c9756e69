//! Links with bandwidth, clogs, filters by kind, and flapping partitions.
//!
//! A clog holds a node's messages until it ends, and a filter drops one kind of them. The nodes run `Ledger`, a toy set that stores each
//! value on a majority. `steps` returns a run's trace, and `fault_spans` the `(start, end, text)` of each fault whose announcement has
//! the given prefix. `Strikes` is a fault's schedule: the pause between injections, and how long each lasts. For bandwidth, a message
//! counts as its JSON plus 64 bytes.
use std::collections::BTreeMap;

use synod_protocol::{Effect, Input, Loss, Message, NodeId, Place, Step, StepKind, Time};
use synod_simulator::{Config, Fault, Strikes};

use crate::toys::{Ledger, LedgerMessage, MS, announced, fault_spans, last_node, steps};

/// Twenty seconds with much traffic, without a liveness phase.
fn busy(seed: u64) -> Config {
    let mut config = crate::toys::busy(seed, 100);
    config.liveness.operations = 0;
    config
}

fn with(seed: u64, fault: Fault) -> Config {
    let mut config = busy(seed);
    config.nemesis.strikes.insert(fault, Strikes { pause: MS(500)..MS(1_500), lasts: MS(300)..MS(1_200) });
    config
}

/// A message of a node that another handled.
#[derive(Debug)]
struct Carried {
    sent: Time,
    arrived: Time,
    from: NodeId,
    to: NodeId,
    message: LedgerMessage,
}

fn carried(steps: &[Step<'static, Ledger>]) -> Vec<Carried> {
    let mut sent = BTreeMap::new();
    let mut carried = Vec::new();
    for step in steps {
        match (&step.what, step.place) {
            (StepKind::Sent { packet, to: Place::Node(to), .. }, Place::Node(from)) if *to != from => {
                sent.insert(*packet, (step.at, from));
            }
            (StepKind::Handled { packet: Some(packet), input, .. }, Place::Node(to)) => {
                if let (Some((at, from)), Input::Message(_, message)) = (sent.remove(packet), &**input) {
                    carried.push(Carried { sent: at, arrived: step.at, from, to, message: message.clone() });
                }
            }
            _ => {}
        }
    }
    carried
}

#[test]
fn a_link_carries_no_more_than_its_bandwidth() {
    let mut config = busy(1);
    config.network.bandwidth = Some(4_000);
    let steps = steps(config);
    let mut links = BTreeMap::<(NodeId, NodeId), Vec<Carried>>::new();
    carried(&steps).into_iter().for_each(|c| links.entry((c.from, c.to)).or_default().push(c));
    let mut waited = 0;
    for ((from, to), carried) in links {
        let bytes: usize =
            carried.iter().map(|c| 64 + serde_json::to_string(&c.message).expect("JSON").len()).sum();
        assert!(bytes <= 4_000 * 21, "{from} to {to}: {bytes} in 20 s");
        // About 80 bytes take 20 ms, and the delay is at most 5.
        assert!(carried.iter().all(|c| c.arrived - c.sent >= MS(19)));
        waited += carried.iter().filter(|c| c.arrived - c.sent > MS(50)).count();
    }
    assert!(waited > 100, "{waited} waited for others");
    let lost =
        steps.iter().filter(|step| matches!(step.what, StepKind::Dropped { why: Loss::Lost, .. })).count();
    assert!(lost > 0, "what would wait for more than a second is lost");
}

#[test]
fn a_clogged_link_holds_what_it_is_given_and_releases_it() {
    let mut clogs = 0;
    let mut released = 0;
    for seed in 0..4 {
        let steps = steps(with(seed, Fault::Clog));
        let carried = carried(&steps);
        for (from, until, announcement) in fault_spans(&steps, "clogged ") {
            let victim = last_node(&announcement);
            let of_it = carried.iter().filter(|c| c.from == victim || c.to == victim);
            for c in of_it.filter(|c| from < c.sent && c.sent < until) {
                assert!(c.arrived >= until, "seed {seed}: {c:?} in {announcement} from {from} to {until}");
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
        let steps = steps(with(seed, Fault::Filter));
        let carried = carried(&steps);
        for (from, until, announcement) in fault_spans(&steps, "no ") {
            let kind = announcement.split(' ').nth(1).expect("a kind");
            let victim = last_node(&announcement);
            let during = carried
                .iter()
                .filter(|c| (c.from == victim || c.to == victim) && from < c.sent && c.sent < until);
            for c in during {
                assert_ne!(c.message.kind(), kind, "seed {seed}: {c:?} in {announcement}");
                others += 1;
            }
            let asked = steps.iter().filter(|step| from < step.at && step.at < until);
            filtered += asked
                .flat_map(|step| step.what.effects())
                .filter(|effect| matches!(effect, Effect::Send(_, message) if message.kind() == kind))
                .count();
        }
    }
    assert!(filtered > 100 && others > 100, "{filtered} of the kind were sent, {others} others arrived");
}

#[test]
fn a_flapping_partition_opens_and_closes_many_times() {
    let mut max = 0;
    for seed in 0..4 {
        let mut config = with(seed, Fault::Flapping);
        config.network.flap = MS(20)..MS(80);
        let steps = steps(config);
        let is_cut =
            |step: &&Step<'_, Ledger>| matches!(step.what, StepKind::Dropped { why: Loss::Partitioned, .. });
        let spans = fault_spans(&steps, "flapping: ");
        for &(from, until, _) in &spans {
            // Traffic is dense, so more than 20 ms without a drop counts as a time in which the partition was healed.
            let dropped = steps.iter().filter(is_cut).map(|step| step.at);
            let dropped: Vec<Time> = dropped.filter(|at| (from..until).contains(at)).collect();
            max = max.max(dropped.windows(2).filter(|pair| pair[1] - pair[0] > MS(20)).count());
        }
        let (_, last, _) = spans.last().expect("it flapped");
        let next = steps.iter().filter(|s| s.at > *last).take_while(|s| announced(s).is_none());
        assert!(next.filter(is_cut).all(|step| step.at <= last.after(MS(10))), "seed {seed}: still cut");
    }
    assert!(max >= 4, "{max} times at most");
}
