//! A roll call that numbers its rounds. Sweeps show whether the number can repeat, so that an old reply
//! counts for a new round.
use serde::{Deserialize, Serialize};
use synod::{Simulated, protocol::*};
use synod_lab::{Draws, Fault};
use synod_lab::{Subject, counterexample::Counterexample, counterexample::replay::Until, draw::draw};

/// The three variants differ in what a round's number stays unique across: nothing, restarts, or also lost
/// disks.
const NOTHING: u8 = 0;
const RESTARTS: u8 = 1;
const LOST_DISKS: u8 = 2;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Rounds(u64);

impl Durable for Rounds {
    type Record = u64;

    fn apply(&mut self, round: &u64) {
        self.0 = *round;
    }
}

/// A request or its reply. The server matches them by `round` alone, and `caller` lets an assertion detect a
/// wrong match.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Roll {
    is_reply: bool,
    round: u64,
    caller: Caller,
}

impl Message for Roll {
    fn kind(&self) -> &'static str {
        if self.is_reply { "Here" } else { "Roll" }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Server {
    nodes: u32,
    id: NodeId,
    first_round: u64,
    rounds: Stable<Rounds>,
    open: Option<Roll>,
}

impl Node for Server {
    type Config = (u32, u8);
    type Message = Roll;
    type Timer = ();
    type Request = ();
    type Response = ();
    type Event = Never;
    type Record = u64;
    type Durable = Rounds;
    type View = ();

    fn boot(id: NodeId, &(nodes, survives): &(u32, u8), rounds: Rounds, out: &mut Effects<Self>) -> Self {
        let rounds = Stable::recovered(if survives == NOTHING { Rounds(0) } else { rounds });
        // Each new disk gets its own range of round numbers.
        let first_round = if survives == LOST_DISKS { out.disk() << 32 } else { 0 };
        Server { nodes, id, first_round, rounds, open: None }
    }

    fn on_request(&mut self, caller: Caller, (): &(), out: &mut Effects<Self>) {
        let round = self.rounds.0.max(self.first_round) + 1;
        self.rounds.write(round, out);
        let roll = *self.open.insert(Roll { is_reply: false, round, caller });
        (1..=self.nodes).map(NodeId).filter(|id| *id != self.id).for_each(|id| out.send(id, roll));
    }

    fn on_message(&mut self, from: NodeId, roll: &Roll, out: &mut Effects<Self>) {
        if !roll.is_reply {
            out.send(from, Roll { is_reply: true, ..*roll });
        } else if let Some(open) = self.open.take_if(|open| open.round == roll.round) {
            assert!(open.caller == roll.caller, "an old reply was counted");
            out.reply(open.caller, ());
        }
    }

    fn on_timer(&mut self, (): (), _: &mut Effects<Self>) {}

    fn view(&self) {}
}

struct RollCall;

impl Algorithm for RollCall {
    type Node = Server;
    const NAME: &'static str = "roll-call";
    const MIN_NODES: u32 = 2;

    fn config(nodes: u32) -> (u32, u8) {
        // Only `losing_disks` turns on `LOST_DISKS`, so the tests fail if a run with wipes does not use those
        // settings.
        (nodes, SURVIVES.get().min(RESTARTS))
    }
}

thread_local! {
    /// The three variants share one type, so that the lab is compiled once for them.
    static SURVIVES: std::cell::Cell<u8> = const { std::cell::Cell::new(NOTHING) };
}

impl Simulated for RollCall {
    const FAULTS: &'static [Fault] = &Fault::WITH_WIPE;

    fn deployment() -> synod::harness::Deployment<Self::Node> {
        synod::harness::Deployment::new().old_disks_never_return()
    }

    fn request(_: ClientId, _: u64, _: &mut Draws) {}

    fn losing_disks((nodes, _): (u32, u8)) -> (u32, u8) {
        (nodes, SURVIVES.get())
    }
}

/// The first counterexample of the asynchronous runs of a hundred seeds. It must replay.
fn counterexample(survives: u8) -> Option<Counterexample> {
    SURVIVES.set(survives);
    let subject = Subject::of::<RollCall>();
    let config = |seed| draw(&subject, seed, subject.faults, &Default::default());
    let found = (0..100).find_map(|seed| (subject.shrink_untimed_runs)(&config(seed)))?.0.counterexample;
    let replayed = (subject.replay)(&found, Until::default()).expect("it can be played");
    assert_eq!((replayed.skipped, replayed.violation.as_ref()), (None, Some(&found.violation)));
    assert!(found.violation.message().contains("an old reply was counted"), "{}", found.violation);
    Some(found)
}

fn count(found: &Counterexample, words: &str) -> usize {
    found.actions().iter().filter(|action| action.text.contains(words)).count()
}

#[test]
fn a_number_in_memory_repeats_after_a_restart() {
    let found = counterexample(NOTHING).expect("a reply outlasts a restart");
    assert_eq!((found.nodes, count(&found, "crashes"), count(&found, "empty disk")), (2, 1, 0));
}

/// Two nodes would show it too, but a cluster of two need not survive a lost disk.
#[test]
fn a_number_on_disk_repeats_after_the_disk_is_lost() {
    let found = counterexample(RESTARTS).expect("a reply outlasts a disk");
    assert_eq!((found.nodes, count(&found, "empty disk")), (3, 1));
    assert!(found.actions().len() <= 7, "{:?}", found.actions());
}

#[test]
fn a_number_that_names_the_disk_never_repeats() {
    assert!(counterexample(LOST_DISKS).is_none());
}

#[test]
fn a_smaller_cluster_keeps_the_settings_for_lost_disks() {
    SURVIVES.set(LOST_DISKS);
    let resized =
        |survives| (Subject::of::<RollCall>().resized_node_settings)(&serde_json::json!([5, survives]), 5, 3);
    assert_eq!(
        [resized(LOST_DISKS), resized(RESTARTS)],
        [LOST_DISKS, RESTARTS].map(|it| serde_json::json!([3, it]))
    );
}
