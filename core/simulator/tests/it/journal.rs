//! A run that is not the same twice is caught, at the first event that differs.
//!
//! The comparison uses a `Journal`, which has a cumulative hash and a description for each event of a run.
use std::sync::atomic::{AtomicU64, Ordering};

use synod_protocol::{Caller, ClientId, Effects, Never, Node, NodeId};
use synod_simulator::{Config, Draws, Fault, Journal, QueueKind, Simulation};

use crate::toys::{Ledger, LedgerConfig, short_config, unique_values};

/// How often any node of this process was asked. A node must not know this.
static GLOBAL_REQUESTS: AtomicU64 = AtomicU64::new(0);
/// A value that differs between two runs, as an address or a clock would.
static GLOBAL_COUNTER: AtomicU64 = AtomicU64::new(0);

/// A node that reads global state.
#[derive(Clone, Debug, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
enum Leaky {
    /// Answers 7, except at the 50th call of the whole process.
    Output,
    /// Copies [`GLOBAL_COUNTER`] at its tenth call, which changes no output.
    State { requests: u64, leaked: u64 },
}

impl Node for Leaky {
    type Config = Self;
    type Message = Never;
    type Timer = Never;
    type Request = ();
    type Response = u64;
    type Event = Never;
    type Record = Never;
    type Durable = ();
    type View = ();

    fn boot(_: NodeId, initial: &Self, _: (), _: &mut Effects<Self>) -> Self {
        initial.clone()
    }
    fn on_message(&mut self, _: NodeId, message: &Never, _: &mut Effects<Self>) {
        match *message {}
    }
    fn on_timer(&mut self, timer: Never, _: &mut Effects<Self>) {
        match timer {}
    }
    fn on_request(&mut self, from: Caller, _: &(), out: &mut Effects<Self>) {
        match self {
            Leaky::Output => {
                out.reply(from, if GLOBAL_REQUESTS.fetch_add(1, Ordering::Relaxed) == 50 { 8 } else { 7 })
            }
            Leaky::State { requests, leaked } => {
                *requests += 1;
                if *requests == 10 {
                    *leaked = GLOBAL_COUNTER.fetch_add(1, Ordering::Relaxed);
                }
                out.reply(from, *requests);
            }
        }
    }
    fn view(&self) {}
}

fn run_twice(config: &Config, node: &Leaky) -> [Journal; 2] {
    let workload = |_: ClientId, _: u64, _: &mut Draws| ();
    [(); 2].map(|()| {
        Journal::of(|steps| Simulation::<Leaky, _, _>::new(config.clone(), node.clone(), workload, steps))
            .expect("valid config")
    })
}

#[test]
fn a_leak_is_found_at_its_event() {
    let [one, other] = run_twice(&short_config(3), &Leaky::Output);
    let divergence = one.divergence(&other).expect("they differ");
    let first = one.entries().iter().zip(other.entries()).position(|(a, b)| a.hash != b.hash);
    assert_eq!(Some(divergence.event), first);
    let one_event = divergence.one.expect("an event");
    let other_event = divergence.other.expect("an event");
    assert!(one_event.contains("Done(8)") && other_event.contains("Done(7)"), "{one_event}\n{other_event}");
    // A journal that was printed by another process can be read back and compared.
    assert_eq!(Journal::read(&one.to_string()), one);
    let read = Journal::read(&other.to_string());
    assert_eq!(one.divergence(&read).map(|divergence| divergence.event), first);
}

#[test]
fn the_same_run_twice_and_over_both_queues_has_one_journal() {
    let journal = |kind| {
        let config = Config { operations: 60, ..short_config(5) }.with_faults(&Fault::DEFAULT);
        let node_config = LedgerConfig::correct(&config);
        Journal::of(|recording| {
            Ok(Simulation::<Ledger, _, _>::new(config, node_config, unique_values, recording)?.on(kind))
        })
    };

    let one = journal(QueueKind::default()).expect("valid config");
    assert!(one.entries().len() > 100);
    for kind in QueueKind::ALL {
        assert_eq!(one.divergence(&journal(kind).expect("valid config")), None);
    }

    // A journal that is cut short differs from the whole one where it ends.
    let text = one.to_string();
    let shorter = Journal::read(&text[..text.len() / 2]);
    let divergence = one.divergence(&shorter).expect("it is shorter");
    assert!(divergence.event <= shorter.entries().len() && divergence.one.is_some());
}

/// The steps of both runs are equal, and only the states of the nodes differ.
#[test]
fn a_state_that_differs_is_found_at_its_event() {
    let config = Config { nodes: 1, clients: 1, ..short_config(3) };
    let [one, other] = run_twice(&config, &Leaky::State { requests: 0, leaked: 0 });
    let divergence = one.divergence(&other).expect("they differ");
    let line = divergence.one.expect("an event");
    assert!(line.contains("number: 10") && line.contains("Done(10)"), "{line}");
    assert_eq!(Some(line), divergence.other, "nothing that happened differs");
    assert!(divergence.event < one.entries().len() / 2, "event {}", divergence.event);
}
