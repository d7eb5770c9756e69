//! Stepping, deadlocks, limits and syntax.
//!
//! The crate's README describes the syntax of processes and labels.
use insta::assert_snapshot;
use synod_concurrency_pi::{Equivalence, Exploration, Program, Stop, compare, explore, step};

use crate::bisimilar;

const HANDOVER: &str = include_str!("../../models/handover.pi");

fn explored(agents: &str, process: &str) -> Exploration {
    let mut program = Program::parse(agents).unwrap();
    let process = program.process(process).unwrap();
    explore(&program, process, &mut |states, _| states < 10_000)
}

#[test]
fn the_handover_meets_its_specification_and_is_no_plain_buffer() {
    assert_eq!(bisimilar(HANDOVER, "System", "Spec"), [false, true]);
    assert_eq!(bisimilar(HANDOVER, "System", "Buffer"), [false, false]);
    assert_eq!(bisimilar(HANDOVER, "Broken", "Spec"), [false, false]);
}

#[test]
fn a_deadlock_is_a_stuck_process_other_than_nil() {
    for process in ["a.'b | t", "a.(0 + 0)", "a(x).([x=b]c + [x=d]c)"] {
        assert_eq!(explored(HANDOVER, process).deadlock, None, "{process}");
    }
    let found = explored(HANDOVER, "(^x)(a.b.x + c.'x | 0)");
    let walk = found.deadlock.unwrap();
    assert_eq!((found.deadlocks, walk.taken.len(), walk.next.len()), (2, 1, 0));
    assert_eq!([&walk.taken[0].label, &walk.taken[0].process], ["c", "(^x)'x.0"]);
}

#[test]
fn states_repeat_up_to_names_and_order() {
    let agents =
        "agent New = (^x)'a<x>.x(y).New  agent Pass(c) = (^d)('c<d> | c(e).Pass<e>)  agent Two = a.b.Two";
    let sizes = ["New", "(^c)Pass<c>", "Two | Two | Two"].map(|process| explored(agents, process).states);
    assert_eq!(sizes, [2, 1, 4]);
}

#[test]
fn a_private_name_keeps_its_spelling_and_is_not_captured() {
    let mut program = Program::parse("agent A = (^c)((^x)'c<x> | c(y).(^x)'out<y>.'y<x>)").unwrap();
    let process = program.process("A").unwrap();
    let walk = step(&program, process, &[0, 0, 0, 0]).unwrap();
    let lines: Vec<_> =
        walk.taken.iter().map(|step| (&*step.label, step.message.as_deref(), &*step.process)).collect();
    let expected = [
        ("t", Some("'c<x>"), "(^x,x_2)'out<x>.'x<x_2>.0"),
        ("'out<^_1>", None, "(^x_2)'_1<x_2>.0"),
        ("'_1<^_2>", None, "0"),
    ];
    assert_eq!(lines, expected);
}

#[test]
#[ignore = "slow"]
fn every_kind_of_growth_meets_a_limit() {
    let doubling: String = (0..40).map(|at| format!("agent D{} = D{at} + D{at}\n", at + 1)).collect();
    let agents =
        format!("agent Fork = t.(Fork | Fork)  agent Bag = a(x).('b<x> | Bag)  agent D0 = 0 {doubling}");
    let stops = [("Fork", Stop::TooManyComponents), ("Bag", Stop::Asked), ("D40", Stop::TooManyMoves)];
    for (process, stop) in stops {
        let found = explored(&agents, process);
        assert_eq!((found.stop, found.deadlock), (Some(stop), None), "{process}");
    }
}

#[test]
fn the_search_for_one_weak_answer_meets_a_limit() {
    let agents = "agent Mix(a,b,c,d,e,f,g,h) = t.Mix<b,c,d,e,f,g,h,a> + t.Mix<b,a,c,d,e,f,g,h>";
    let mut program = Program::parse(agents).unwrap();
    let sides = ["done", "Mix<a,b,c,d,e,f,g,h>"]
        .map(|rest| program.process(&format!("(^a,b,c,d,e,f,g,h)'out<a,b,c,d,e,f,g,h>.{rest}")).unwrap());
    let mut max = 0;
    let found = compare(&program, sides, Equivalence::Weak, &mut |_, bytes| {
        max = bytes;
        bytes < 500_000
    });
    assert_eq!(found, Err(Stop::Asked));
    assert!(max < 1_000_000, "{max}");
}

#[test]
fn the_default_process_is_the_last_without_parameters() {
    assert_eq!(
        Program::parse("agent A = C  agent C = a  agent B = b  agent D(x) = x").unwrap().main(),
        Some("B")
    );
}

#[test]
fn mistakes_have_their_place() {
    let deep = format!("agent A =\n{}0", "(".repeat(100_000));
    let mistakes = [
        ("", 1, 1),
        ("# A comment.\nagent a = 0", 2, 7),
        ("agent A = a.\n", 1, 13),
        ("agent A = a\n  b", 2, 3),
        ("agent A = a<x>", 1, 11),
        ("agent A = a(x,x)", 1, 15),
        ("agent A = a(t)", 1, 13),
        ("agent A = !a", 1, 11),
        ("agent A = 0\nagent A = 0", 2, 7),
        ("agent A = a.B", 1, 13),
        ("agent A(x) = a.A", 1, 16),
        ("agent A(x) = a.A(x)", 1, 17),
        ("agent A = a + (^x)[x=x](b | A)", 1, 29),
        (&deep, 2, 201),
    ];
    let errors = mistakes.map(|(text, line, column)| {
        let error = Program::parse(text).expect_err(text);
        assert_eq!((error.line, error.column), (line, column), "{text}: {error}");
        error.message
    });
    assert_snapshot!(errors.join("\n"), @"
    expected `agent`, but found the end
    expected the name of an agent, which begins with a capital letter, but found `a`
    expected a process, but found the end
    expected `+`, `|` or `agent`, but found `b`
    an output begins with an apostrophe, as in `'a<x>`
    the name x is bound twice in one list
    expected a name, which begins with a small letter and is neither `t` nor `agent`, but found `t`
    replication is not supported; define a recursive agent
    the agent A is defined twice
    there is no agent B
    A takes 1 names, but gets 0
    the arguments of an agent go between `<` and `>`
    this call leads to unguarded recursion, or unfolds more than 200 deep; put a prefix before the recursive call
    the process is nested more than 200 deep; move a part of it into an agent
    ");
}

#[test]
fn a_restriction_that_misses_a_constant_and_a_channel_named_tau_are_likely_mistakes() {
    let mut program = synod_concurrency_pi::Program::parse("agent P = 'a.P  agent Q(a) = 'a.Q<a>").unwrap();
    let mut mistake = |text: &str| {
        let process = program.process(text).unwrap();
        program.likely_mistake(&[process]).unwrap_or_default()
    };
    assert_snapshot!(mistake("(^a)P"), @"(^a) does not bind the constant `a` in the agents that it calls; pass the name to them as a parameter, or rename one of the two");
    assert_snapshot!(mistake("tau.P"), @"`tau` would be an ordinary channel; write `t` for a silent move, or rename it");
    assert_eq!(mistake("P | (^a)Q<a>"), "");
}
