//! The fault `old-disk`: Raft survives it, and a sweep catches a node that hides `Node::fences` of the Raft
//! inside it.
use std::convert::identity;

use synod_kv::{Command, Output};
use synod_lab_checks as checks;
use synod_lab_core::{
    Subject,
    counterexample::{Counterexample, replay::Until},
    prelude::*,
    sweep::{Options, Report, plan::Seeds},
};
use synod_raft::invariants::leader_completeness;
use synod_raft_lab::raft::{FullNode, FullRaft};

#[test]
#[ignore = "slow"]
fn raft_survives_old_disks() {
    let tally =
        checks::run_sweep::<FullRaft>(30, &[], &[("old_disk.share", "100%"), ("operations", "1")]).tally;
    assert!(tally.violated.is_empty(), "{:?}", tally.violated);
}

#[test]
#[ignore = "slow"]
fn an_old_disk_that_is_not_fenced_is_found_shrunk_and_replayed() {
    let subject = const { Subject::of::<Unfenced>() };
    let report = |share: &str, seed| {
        let mut options =
            Options { faults: Vec::new(), ..Options::new(&subject, Seeds { from: seed, to: seed + 1 }) };
        let set = [("old_disk.share", share), ("operations", "1"), ("nodes", "3")];
        options.overrides.set = set.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
        Report::of(&subject, &options, "found".as_ref(), seed)
    };

    let found = (0..100).find_map(|seed| report("100%", seed)).expect("some seed counts the old disk");
    assert!(report("0", found.seed).is_none());
    let text = found.lines.join("\n");
    for part in ["old n", "`Node::fences`", "old_disks_never_return"] {
        assert!(text.contains(part), "{text}");
    }

    let file = found.counterexample().text(&subject);
    let read = Counterexample::read(&subject, &mut file.as_bytes(), false).expect("the file is valid");
    assert_eq!((read.nodes, read.places()), (3, 4));
    assert!(read.len() < 60, "{text}");
    let replayed = (subject.replay)(&read, Until::default()).expect("it has no timed run");
    assert_eq!((replayed.violation, replayed.skipped), (Some(read.violation), None));
}

/// Passes everything on to Raft but `fences`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Unfenced(FullNode);

impl Node for Unfenced {
    type Config = synod_raft::Settings;
    type Message = <FullNode as Node>::Message;
    type Timer = synod_raft::Timer;
    type Request = synod_raft::Request<Command>;
    type Response = synod_raft::Response<Output>;
    type Event = synod_raft::RaftEvent;
    type Record = <FullNode as Node>::Record;
    type Durable = <FullNode as Node>::Durable;
    type View = ();

    fn boot(id: NodeId, config: &Self::Config, durable: Self::Durable, out: &mut Effects<Self>) -> Self {
        Unfenced(out.nest(|out| FullNode::boot(id, config, durable, out), pass_on))
    }

    fn on_message(&mut self, from: NodeId, message: &Self::Message, out: &mut Effects<Self>) {
        out.nest(|out| self.0.on_message(from, message, out), pass_on);
    }

    fn on_timer(&mut self, timer: Self::Timer, out: &mut Effects<Self>) {
        out.nest(|out| self.0.on_timer(timer, out), pass_on);
    }

    fn on_request(&mut self, from: Caller, request: &Self::Request, out: &mut Effects<Self>) {
        out.nest(|out| self.0.on_request(from, request, out), pass_on);
    }

    fn view(&self) {}
}

fn pass_on(effect: Effect<FullNode>, out: &mut Effects<Unfenced>) {
    let reply = out.push_mapped(effect, identity, identity, identity, identity);
    out.push_reply(reply);
}

impl Algorithm for Unfenced {
    type Node = Self;
    const NAME: &'static str = "unfenced";

    fn config(nodes: u32) -> synod_raft::Settings {
        FullRaft::config(nodes)
    }
}

impl Simulated for Unfenced {
    const FAULTS: &'static [Fault] = &Fault::WITH_WIPE;

    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> synod_raft::Request<Command> {
        FullRaft::request(client, nth, draws)
    }

    fn invariants() -> Box<dyn Invariants<Self>> {
        invariant("Leader Completeness", |nodes: Nodes<'_, Self>| {
            let mut pairs = nodes.iter().flat_map(|(_, a)| nodes.iter().map(move |(_, b)| (a, b)));
            pairs
                .try_for_each(|(a, b)| leader_completeness(&a.0, &b.0))
                .map_err(|violation| violation.message().to_owned())
        })
    }

    fn is_fault_target(node: &Self) -> bool {
        node.0.is_leader()
    }

    fn has_rejoined(node: &Self) -> bool {
        node.0.has_joined()
    }
}
