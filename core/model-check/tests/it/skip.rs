//! The search skips drops and ignored deliveries, unless something can tell.
use serde::{Deserialize, Serialize};
use synod_model_check::{Checked, Cluster, Engine, Moment, Scope, Seen, Watch};
use synod_protocol::{Caller, Effects, Input, Never, Node, NodeId, Violation, macros::Message};

use crate::{budget, check_all, correct_voters, forgetful_voters, violated_property};

/// n1 sends n2 three copies of a message, and n2 ignores all but the first to arrive.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Listener {
    has_heard: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
struct Shout(u8);

impl Node for Listener {
    type Config = ();
    type Message = Shout;
    type Timer = Never;
    type Request = Never;
    type Response = Never;
    type Event = Never;
    type Record = Never;
    type Durable = ();
    type View = ();

    fn boot(id: NodeId, (): &(), (): (), out: &mut Effects<Self>) -> Self {
        for copy in (0..3).filter(|_| id == NodeId(1)) {
            out.send(NodeId(2), Shout(copy));
        }
        Listener { has_heard: false }
    }

    fn on_message(&mut self, _: NodeId, _: &Shout, _: &mut Effects<Self>) {
        self.has_heard = true;
    }

    fn on_timer(&mut self, _: Never, _: &mut Effects<Self>) {}

    fn on_request(&mut self, _: Caller, _: &Never, _: &mut Effects<Self>) {}

    fn view(&self) {}
}

const SEES: u8 = 0;
const COUNTS: u8 = 1;
/// Objects to the quiescent state, but only once it has seen a delivery, and without a look at the nodes.
const SETTLES: u8 = 2;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Ears<const KIND: u8>(u8);

impl<const KIND: u8> Watch<Listener> for Ears<KIND> {
    const ALWAYS: &'static [&'static str] = &["Quiet"];
    const SOMETIMES: &'static [&'static str] = &["a shout is ignored"];

    fn watch(&mut self, moment: &Moment<'_, Listener>, seen: &mut Seen) -> Result<(), Violation> {
        if let Some(Input::Message(..)) = moment.input {
            self.0 = if KIND == COUNTS { self.0 + 1 } else { 1 };
        }
        if moment.before == Some(moment.after) {
            seen.see("a shout is ignored");
        }
        if self.0 == 3 { Err(Violation::new("Quiet", "three shouts")) } else { Ok(()) }
    }

    fn settled(&self, _: &mut dyn Iterator<Item = &Listener>) -> Result<(), Violation> {
        if KIND == SETTLES && self.0 > 0 { Err(Violation::new("Quiet", "all have arrived")) } else { Ok(()) }
    }
}

fn listeners<const KIND: u8>() -> Cluster<Listener, Ears<KIND>> {
    Cluster::new(Scope::new("shouts", "", 2, (), budget("drops=1")), None)
}

fn length<N: Node>(checked: &Checked<N>) -> Option<usize> {
    checked.counterexample.as_ref().map(|found| found.actions.len())
}

#[test]
fn a_skipped_action_makes_no_state_and_keeps_its_goals() {
    let reduced = check_all(listeners::<SEES>().with_wanted_goal(Some("a shout is ignored")), Engine::Bfs);
    let all = check_all(listeners::<SEES>().unreduced(true), Engine::Bfs);
    assert_eq!((reduced.counts.unique, all.counts.unique), (4, 15));
    assert!(reduced.sometimes.iter().all(|goal| goal.did) && reduced.sometimes == all.sometimes);
    assert_eq!(reduced.goal_path.map(|path| path.len()), Some(2));
}

#[test]
fn whatever_can_tell_gets_every_delivery() {
    let all_arrive = || {
        listeners::<SEES>().with_always("Busy", |cluster| {
            !(cluster.nodes().any(|(_, node)| node.has_heard) && cluster.is_quiescent())
        })
    };
    assert_eq!(length(&check_all(listeners::<COUNTS>(), Engine::Bfs)), Some(3));
    assert_eq!(length(&check_all(listeners::<SETTLES>(), Engine::Bfs)), Some(3));
    assert_eq!(length(&check_all(all_arrive(), Engine::Bfs)), Some(3));

    #[cfg(feature = "stateright")]
    {
        use stateright::{Checker, Model};

        let dfs = Engine::Dfs { symmetry: false };
        assert_eq!(violated_property(&check_all(listeners::<SETTLES>(), dfs)), "Quiet");
        listeners::<SETTLES>().checker().spawn_bfs().join().assert_any_discovery("Quiet");
        all_arrive().checker().spawn_bfs().join().assert_any_discovery("Busy");
    }
}

#[test]
fn skipping_changes_no_verdict_goal_or_length() {
    let summary =
        |checked: Checked<_>| (violated_property(&checked).to_owned(), length(&checked), checked.sometimes);
    for text in ["crashes=1,timers=2", "drops=1,duplicates=1,timers=2"] {
        let with =
            |is_unreduced| summary(check_all(forgetful_voters(text).unreduced(is_unreduced), Engine::Bfs));
        assert_eq!(with(false), with(true), "{text}");
        let with = |is_unreduced| check_all(correct_voters(text).unreduced(is_unreduced), Engine::Bfs);
        let (reduced, all) = (with(false), with(true));
        assert!(reduced.is_exhausted && reduced.counts.unique < all.counts.unique, "{text}");
        assert_eq!(reduced.sometimes, all.sometimes, "{text}");
    }
}
