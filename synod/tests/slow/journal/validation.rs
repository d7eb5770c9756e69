//! A spec that covers only a part of the state accepts right runs and rejects wrong ones, whichever other
//! records a crash loses.
use std::{cell::RefCell, path::Path};

use insta::assert_snapshot;
use serde_json::{Value as Json, json};
use synod::{
    conform::{Conforms, NodeStep},
    simulator::untimed::UntimedCluster,
};
use synod_lab::conform::actions::Actions;
use synod_tla::{Followed, SpecDir, follow};

use super::{Do::*, *};

impl Conforms for Journal {
    const SPEC: &'static str = "tests/slow/journal/Counter";
    const TELLS_CRASHES: bool = true;

    fn actions(step: &NodeStep<'_, Journal>) -> Vec<(usize, Json)> {
        let heard = match step.input {
            Some(Input::Message(_, Told(n))) => Some((0, json!({ "action": "Hear", "n": n }))),
            _ => None,
        };
        let action = |(index, effect): (usize, &Effect<Journal>)| match effect {
            Effect::Persist(Count(n)) => Some((index, json!({ "action": "Count", "n": n }))),
            Effect::Send(_, Told(n)) => Some((index, json!({ "action": "Tell", "n": n }))),
            _ => None,
        };
        heard.into_iter().chain(step.effects.iter().enumerate().filter_map(action)).collect()
    }

    fn post_state(count: &u32) -> Json {
        json!(count)
    }
}

/// Returns the report of the rejection, if the spec rejects this run.
fn rejection(at_boot: &[Do], script: &[Action<Journal>]) -> Option<String> {
    let actions = RefCell::new(Actions::<Journal>::default());
    let mut world = UntimedCluster::<Journal, synod::simulator::DynObserver<'_, Journal>>::new(
        2,
        at_boot.to_vec(),
        &actions,
    );
    script.iter().for_each(|action| assert!(world.act(action), "{action} cannot happen"));
    let events: Vec<Json> = actions.take().finish().into_iter().map(|(_, event)| event).collect();
    let constants = Journal::constants(&Vec::new(), 2);
    let followed = follow(&SpecDir::at(Path::new("")), Journal::SPEC, &constants, &events, &mut |_| ());
    let Followed::Rejected(rejected) = followed.expect("the spec is valid") else { return None };
    Some(format!("{}\n{}", rejected.why, rejected.details.join("\n")))
}

#[test]
fn a_crash_undoes_only_the_actions_that_it_has_lost() {
    for script in [
        vec![ask(1, &[Count(1)]), ask(2, &[Log]), CRASH, BOOT],
        vec![ask(1, &[Count(1), Log]), CRASH, BOOT],
        vec![ask(1, &[Log, Count(1)]), CRASH, BOOT],
        vec![ask(1, &[Tell(1), Begin, Log]), CRASH, deliver()],
        vec![ask(1, &[Log]), ask(2, &[TellEarly(1)]), CRASH, deliver()],
        vec![ask(1, &[Log, TellEarly(1)]), CRASH, deliver()],
    ] {
        assert_eq!(rejection(&[], &script), None, "{script:?}");
    }
}

#[test]
fn a_node_whose_restart_is_undone_does_not_crash_twice() {
    assert_eq!(rejection(&[Log], &[CRASH, BOOT, CRASH, BOOT]), None);
}

#[test]
fn a_wrong_action_is_rejected_in_the_words_of_the_spec_although_a_later_record_is_lost() {
    let report = rejection(&[], &[ask(1, &[Count(5)]), ask(2, &[Log]), CRASH]);
    assert_eq!(rejection(&[], &[ask(1, &[Count(5), Log]), CRASH]), report);
    assert_snapshot!(report.expect("the counter skips four values"), @r#"
    Count is not enabled
      failing condition: in Count, Follows: {p \in 0..99 : reached[s][p] /\ p + 1 = n} # {}, which is {} # {} (CounterTrace.tla:10)
      {"action":"Count","n":5,"node":"n1","post":5}
    state of the spec:
      reached["n1"][5] = FALSE
      l = 3
      up = {"n1", "n2"}
      msgs = {}
      count = [n1 |-> 0, n2 |-> 0]
    "#);
}

#[test]
fn an_early_heartbeat_outlives_the_lost_actions_before_it() {
    assert_eq!(rejection(&[], &[ask(1, &[Count(1), TellEarly(9)]), CRASH, deliver(), BOOT]), None);
    assert_eq!(rejection(&[Log], &[ask(1, &[TellEarly(9)]), CRASH, deliver(), BOOT]), None);
    let answer = Action::Deliver(Address::new(Place::Node(N2), Place::Node(N1), "Told"));
    let crash = Action::Crash { node: N2, lose: 1 };
    assert_eq!(rejection(&[], &[ask(1, &[Tell(PING)]), deliver(), crash, answer]), None);
}

#[test]
fn an_acknowledgement_of_a_lost_record_is_rejected_only_if_it_left() {
    let report = rejection(&[], &[ask(1, &[Count(1), TellEarly(101)]), CRASH, deliver()]);
    crate::assert_says(&report.expect("the count is lost"), &["Tell is not enabled", "TELLS_SYNCS"]);
    assert_eq!(rejection(&[], &[ask(1, &[Count(1), Tell(101), TellEarly(9)]), CRASH, deliver()]), None);
}
