//! Tests that the simulator can crash a node between two messages that waited for the same fsync.
//!
//! A node's messages wait until its earlier disk records are durable, and then leave one by one. The
//! simulator must be able to crash the node when only some have left.
use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use synod_protocol::{
    Caller, ClientId, Effects, Never, Node, NodeId, Nodes, Observer, Place, Recording, Stable, Step,
    StepKind, Violation, contract::Checker, macros::Message,
};
use synod_simulator::{Config, Draws, Fault, LivenessGoal, Simulation};

use crate::toys::Count;

/// Moves money from an account at n2 to one at n3. It has a bug: when the record of the move is durable, it
/// believes that both nodes were notified. But a crash may come between the two messages.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Teller(Stable<Count>);

impl Teller {
    /// Returns the number of transfers so far, which is all that the node keeps on disk.
    fn transfers(&self) -> u64 {
        self.0.0
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
enum Order {
    Take(u64),
    Give(u64),
}

impl Node for Teller {
    type Config = ();
    type Message = Order;
    type Timer = Never;
    type Request = ();
    type Response = ();
    type Event = Never;
    type Record = u64;
    type Durable = Count;
    type View = u64;

    fn boot(_: NodeId, _: &(), transfers: Count, _: &mut Effects<Self>) -> Self {
        Teller(Stable::recovered(transfers))
    }

    fn on_message(&mut self, _: NodeId, _: &Order, _: &mut Effects<Self>) {}

    fn on_timer(&mut self, timer: Never, _: &mut Effects<Self>) {
        match timer {}
    }

    fn on_request(&mut self, from: Caller, _: &(), out: &mut Effects<Self>) {
        let transfer = self.transfers() + 1;
        // The new count goes to the disk as a record, and both messages wait for its fsync.
        self.0.write(transfer, out);
        out.send(NodeId(2), Order::Take(transfer));
        out.send(NodeId(3), Order::Give(transfer));
        out.reply(from, ());
    }

    fn view(&self) -> u64 {
        self.transfers()
    }
}

/// Checks that no money is taken without being given. It counts the messages that have left, by their node
/// and the step that produced them.
#[derive(Default)]
struct NothingVanishes {
    sent_by_step: BTreeMap<(Place, u64), u32>,
}

impl Observer<Teller> for NothingVanishes {
    fn observe(&mut self, step: &Step<'_, Teller>, _: Nodes<'_, Teller>) -> Result<(), Violation> {
        match step.what {
            StepKind::Sent { cause: producing_step, to: Place::Node(_), .. } => {
                *self.sent_by_step.entry((step.place, producing_step)).or_default() += 1;
                Ok(())
            }
            StepKind::Crashed { .. }
                if self.sent_by_step.iter().any(|((place, _), sent)| *place == step.place && *sent == 1) =>
            {
                Err(Violation::new("Nothing vanishes", "taken and not given"))
            }
            _ => Ok(()),
        }
    }
}

/// Returns a run with crashes and slow disks, and without a liveness phase.
fn config(seed: u64) -> Config {
    let liveness = LivenessGoal::new(0, Duration::ZERO);
    Config { nodes: 3, operations: 2_000, liveness, ..Config::new(seed) }
        .with_faults(&[Fault::Crash, Fault::Disk])
}

#[test]
#[ignore = "slow"]
fn only_a_crash_between_two_outputs_finds_the_bug() {
    let mut failing_seeds = 0;
    for seed in 0..40 {
        let mut recording = Recording::default();
        // The checker verifies that the simulator itself keeps the contract of `Node`.
        let observer = (&mut recording, (Checker::new(()), NothingVanishes::default()));
        let workload = |_: ClientId, _: u64, _: &mut Draws| ();
        let outcome = Simulation::<Teller, _, _>::new(config(seed), (), workload, observer)
            .expect("valid config")
            .run();

        let Some(violation) = outcome.violation else { continue };
        assert_eq!(violation.property, "Nothing vanishes", "seed {seed}: {violation}");
        failing_seeds += 1;

        let (crash, before) = recording.steps().split_last().expect("a crash");
        // The records were durable, the first of two messages went out, and then nothing. The list has the
        // latest step first.
        let steps_at_crash: Vec<_> =
            before.iter().rev().take_while(|step| step.at == crash.at && step.place == crash.place).collect();
        assert!(matches!(
            steps_at_crash.first().map(|step| &step.what),
            Some(StepKind::Sent { to: Place::Node(NodeId(2)), .. })
        ));
        assert!(
            matches!(steps_at_crash.last().map(|step| &step.what), Some(StepKind::Synced { .. })),
            "{steps_at_crash:?}"
        );
    }

    assert!(failing_seeds > 5, "found in {failing_seeds} of 40 seeds");
}
