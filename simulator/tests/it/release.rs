//! A crash between two outputs that waited for the same fsync (rule 2 of the contract).
//!
//! A node's messages wait until its earlier disk records are durable, and then leave one by one. The simulator must be able to crash the
//! node when only some have left.
use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use synod_protocol::{
    Caller, ClientId, Effects, Never, Node, NodeId, Nodes, Observer, Place, Recording, Stable, Step,
    StepKind, Violation, contract::Checker, macros::Message,
};
use synod_simulator::{Config, Draws, Fault, LivenessGoal, Simulation};

use crate::toys::Count;

/// Moves money from an account at n2 to one at n3. It has a bug: when the record of the move is durable, it believes that both nodes were
/// notified. But a crash may come between the two messages.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Teller(Stable<Count>);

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

    fn boot(_: NodeId, _: &(), moved: Count, _: &mut Effects<Self>) -> Self {
        Teller(Stable::recovered(moved))
    }

    fn on_message(&mut self, _: NodeId, _: &Order, _: &mut Effects<Self>) {}

    fn on_timer(&mut self, timer: Never, _: &mut Effects<Self>) {
        match timer {}
    }

    fn on_request(&mut self, from: Caller, _: &(), out: &mut Effects<Self>) {
        self.0.write(self.0.0 + 1, out);
        out.send(NodeId(2), Order::Take(self.0.0));
        out.send(NodeId(3), Order::Give(self.0.0));
        out.reply(from, ());
    }

    fn view(&self) -> u64 {
        self.0.0
    }
}

/// Checks that no money is taken without being given. It counts the messages that have left, by their node and the step that produced
/// them.
#[derive(Default)]
struct NothingVanishes(BTreeMap<(Place, u64), u32>);

impl Observer<Teller> for NothingVanishes {
    fn observe(&mut self, step: &Step<'_, Teller>, _: Nodes<'_, Teller>) -> Result<(), Violation> {
        match step.what {
            StepKind::Sent { cause, to: Place::Node(_), .. } => {
                *self.0.entry((step.place, cause)).or_default() += 1;
                Ok(())
            }
            StepKind::Crashed { .. }
                if self.0.iter().any(|((place, _), sent)| *place == step.place && *sent == 1) =>
            {
                Err(Violation::new("Nothing vanishes", "taken and not given"))
            }
            _ => Ok(()),
        }
    }
}

fn config(seed: u64) -> Config {
    let liveness = LivenessGoal { operations: 0, within: Duration::ZERO };
    Config { nodes: 3, operations: 2_000, liveness, ..Config::new(seed) }
        .with_faults(&[Fault::Crash, Fault::Disk])
}

#[test]
#[ignore = "slow"]
fn only_a_crash_between_two_outputs_finds_the_bug() {
    let mut found = 0;
    for seed in 0..40 {
        let mut recording = Recording::default();
        let observer = (&mut recording, (Checker::new(()), NothingVanishes::default()));
        let workload = |_: ClientId, _: u64, _: &mut Draws| ();
        let outcome = Simulation::<Teller, _, _>::new(config(seed), (), workload, observer)
            .expect("valid config")
            .run();
        let Some(violation) = outcome.violation else { continue };
        assert_eq!(violation.property, "Nothing vanishes", "seed {seed}: {violation}");
        found += 1;
        let (crash, before) = recording.steps().split_last().expect("a crash");
        // The records were durable, the first of two messages went out, and then nothing.
        let at_once: Vec<_> =
            before.iter().rev().take_while(|step| step.at == crash.at && step.place == crash.place).collect();
        assert!(matches!(
            at_once.first().map(|s| &s.what),
            Some(StepKind::Sent { to: Place::Node(NodeId(2)), .. })
        ));
        assert!(matches!(at_once.last().map(|s| &s.what), Some(StepKind::Synced { .. })), "{at_once:?}");
    }
    assert!(found > 5, "found in {found} of 40 seeds");
}
