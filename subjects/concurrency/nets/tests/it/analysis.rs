//! Nets with known answers.
use synod_concurrency_nets::{
    Bound, Condition, End, Net, NoInvariants, Reachability, analyse, models, place_invariants,
};

use crate::{analysed, fired};

/// The figures are those of the Model Checking Contest.
#[test]
fn five_philosophers_have_the_published_state_space() {
    let net = models::philosophers(5);
    let found = analysed(&net, &["eats_1, eats_2", "eats_1, eats_3"]);
    assert_eq!((found.markings, found.firings, found.most_tokens, found.deadlocks), (243, 945, 10, 2));
    assert!(found.bounds.iter().all(|bound| *bound == Bound::Exactly(1)));
    assert_eq!((found.is_live, found.dead_transitions), (Some(false), Some(vec![])));
    let length = |answer: &Reachability| match answer {
        Reachability::Reachable(Some(witness)) => Some(witness.firings.len()),
        _ => None,
    };
    assert_eq!(length(&found.deadlock), Some(5));
    assert_eq!(found.conditions[0], Reachability::Unreachable);
    assert_eq!(length(&found.conditions[1]), Some(4));
}

#[test]
fn kanban_with_two_cards_is_live() {
    let found = analysed(&models::kanban(2), &[]);
    assert_eq!((found.markings, found.firings, found.is_live), (4_600, 28_120, Some(true)));
}

#[test]
fn a_live_net_need_not_return_to_its_initial_marking() {
    let mut net = Net::new("one way");
    let a = net.place("a", 2);
    let b = net.place("b", 0);
    net.transition("forth", &[a], &[b]);
    net.transition("back", &[b, b], &[a, b]);
    assert_eq!(analysed(&net, &[]).is_live, Some(true));
}

#[test]
fn two_phase_commit_is_atomic_and_never_stuck() {
    let conditions =
        ["committed_1, aborted_2", "commit_sent, abort_sent", "committed_1, committed_2, forgotten"];
    let found = analysed(&models::two_phase_commit(2), &conditions);
    assert_eq!(found.conditions[..2], [Reachability::Unreachable, Reachability::Unreachable]);
    assert!(matches!(found.conditions[2], Reachability::Reachable(_)));
    assert_eq!((found.deadlock, found.dead_transitions), (Reachability::Unreachable, Some(vec![])));
}

/// A place that needs 2, 4, 8 and then 16 bits must not spill into its neighbour.
#[test]
fn a_place_may_outgrow_its_bits() {
    let mut net = Net::new("doubling");
    let places: Vec<_> = (0..3).map(|at| net.place(&format!("p{at}"), u32::from(at == 0))).collect();
    net.transition("few", &[places[0]], &[places[1]; 16]);
    net.transition("many", &[places[1]], &[places[2]; 16]);
    let found = analysed(&net, &[]);
    assert_eq!((found.markings, found.bounds), (18, [1, 16, 256].map(Bound::Exactly).to_vec()));
}

#[test]
fn too_many_tokens_give_no_verdict() {
    let mut net = Net::new("full");
    let one = net.place("one", 1);
    let full = net.place("full", u32::MAX);
    net.transition("spill", &[one], &[full]);
    let found = analysed(&net, &[]);
    assert_eq!((found.end, found.deadlock, found.is_live), (End::Overflow, Reachability::Unknown, None));
}

#[test]
fn coverability_decides_what_lies_beyond_the_search() {
    let net = Net::from_pnml(include_str!("../../models/producer.pnml")).unwrap();
    let found = analysed(&net, &["queue >= 1000000", "ready, made", "queue = 1000000"]);
    let expected = [Reachability::Reachable(None), Reachability::Unreachable, Reachability::Unknown];
    assert_eq!((found.end, found.conditions), (End::Covered, expected.to_vec()));
    assert_eq!(found.bounds[1..4], [Bound::Exactly(1), Bound::Unbounded, Bound::Exactly(1)]);
    assert_eq!((found.deadlock, found.is_live), (Reachability::Unreachable, None));
    let pump = found.pump.unwrap();
    assert_eq!(fired(&net, &[pump.prefix, pump.cycle.repeat(3)].concat())[2], 3);
}

/// Every node of the coverability graph enables `drain`, but ω may stand for no token.
#[test]
fn a_deadlock_beyond_the_search_is_not_denied() {
    let mut net = Net::new("late");
    let open = net.place("open", 1);
    let heap = net.place("heap", 0);
    let closed = net.place("closed", 0);
    net.transition("fill", &[open], &[open, heap]);
    net.transition("close", &[open, heap], &[closed, heap]);
    net.transition("drain", &[closed, heap], &[closed]);
    net.transitions[1].inputs[1].weight = 1_000_000;
    let found = analyse(&net, &[], &mut |states, _| states < 100);
    assert_eq!((found.end, found.deadlock), (End::Covered, Reachability::Unknown));
}

#[test]
fn a_stopped_coverability_graph_denies_nothing() {
    let net = Net::from_pnml(include_str!("../../models/producer.pnml")).unwrap();
    let found = analyse(&net, &[Condition::parse(&net, "busy").unwrap()], &mut |states, _| states < 3);
    assert_eq!((found.end, found.dead_transitions, found.bounds[4]), (End::Stopped, None, Bound::AtLeast(0)));
    assert_eq!([&found.deadlock, &found.conditions[0]], [&Reachability::Unknown; 2]);
    assert!(found.pump.is_some());
}

#[test]
fn a_stopped_search_claims_nothing() {
    let net = models::philosophers(6);
    let never = Condition::parse(&net, "eats_1, eats_2").unwrap();
    let found = analyse(&net, &[never], &mut |states, _| states < 20);
    assert_eq!((found.end, found.is_live, found.dead_transitions), (End::Stopped, None, None));
    assert_eq!([&found.deadlock, &found.conditions[0]], [&Reachability::Unknown; 2]);
    assert!(found.bounds.iter().all(|bound| matches!(bound, Bound::AtLeast(_))));
    assert_eq!(place_invariants(&net, &mut |_, _| false), Err(NoInvariants::Stopped));
}

#[test]
fn a_limit_holds_among_the_successors_of_one_marking() {
    let mut net = Net::new("wide");
    for at in 0..1000 {
        let place = net.place(&format!("p{at}"), 0);
        net.transition(&format!("t{at}"), &[], &[place]);
    }
    let mut max = 0;
    let found = analyse(&net, &[], &mut |states, _| {
        max = states.max(max);
        states < 10
    });
    assert_eq!((found.end, max), (End::Stopped, 256));
}

#[test]
fn the_sum_of_two_invariants_is_left_out() {
    let mut net = Net::new("crossed");
    let [a, b, c, d] = ["a", "b", "c", "d"].map(|name| net.place(name, 0));
    net.transition("across", &[a, b], &[c, d]);
    net.transition("along", &[a, c], &[b, d]);
    assert_eq!(
        place_invariants(&net, &mut |_, _| true),
        Ok(vec![vec![(b, 1), (c, 1)], vec![(a, 1), (d, 1)]])
    );
}

#[test]
fn an_invariant_that_overflows_is_not_given() {
    let mut net = Net::new("steep");
    let places: Vec<_> = (0..4).map(|at| net.place(&format!("p{at}"), 0)).collect();
    for at in 0..3 {
        net.transition(&format!("t{at}"), &[places[at]], &[places[at + 1]]);
        net.transitions[at].outputs[0].weight = u32::MAX;
    }
    assert_eq!(place_invariants(&net, &mut |_, _| true), Err(NoInvariants::Overflow));
}

#[test]
fn conditions_compare_sums() {
    let mut net = Net::new("two");
    net.place("a", 0);
    net.place("b", 0);
    let holds = |text| Condition::parse(&net, text).map(|condition| condition.holds(&[2, 1]));
    for text in ["a", "a+b=3", "a >= 2, b <= 1", "a > 1", "b < 2", "a + a == 4"] {
        assert_eq!(holds(text), Ok(true), "{text}");
    }
    for text in ["a > 2", "b < 1", "a, b = 0", "a + b <= 2", "a >= 3"] {
        assert_eq!(holds(text), Ok(false), "{text}");
    }
    for text in ["", "c", "a,", "a != 1", "a >= b", "a => 1", "a = -1", "a < 0"] {
        assert!(holds(text).is_err(), "{text}");
    }
    net.place("a+b", 0);
    assert!(Condition::parse(&net, "a+b = 1").unwrap().holds(&[0, 0, 1]));
}
