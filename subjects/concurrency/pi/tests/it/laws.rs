//! Pairs from the textbooks (Milner 1999; Sangiorgi and Walker 2001).
//!
//! The crate's README describes the syntax of processes and labels.
use synod_concurrency_pi::{Equivalence, Side};

use crate::{bisimilar, compared};

const AGENTS: &str = "
    agent Loop = t.Loop
    agent Cell(i,o) = i(x).'o<x>.Cell<i,o>
    agent Bag(i,o) = i(x).('o<x> | Bag<i,o>)
    agent New = (^x)'a<x>.New
    agent Same(x) = 'a<x>.Same<x>
    agent Keep(y) = a(x).'y<x>";

fn all_are(expected: [bool; 2], pairs: &[(&str, &str)]) {
    for (left, right) in pairs {
        assert_eq!(bisimilar(AGENTS, left, right), expected, "{left} and {right}");
        assert_eq!(bisimilar(AGENTS, right, left), expected, "{right} and {left}");
    }
}

#[test]
fn these_are_strongly_bisimilar() {
    let pairs = [
        ("Bag<a,b> | 0", "Bag<a,b>"),
        ("a | 'b", "a.'b + 'b.a"),
        ("a | 'a", "a.'a + 'a.a + t"),
        ("(^x)(a | 'b<x>)", "a | (^x)'b<x>"),
        ("(^x,y)'a<x,y>.x", "(^y,x)'a<x,y>.x"),
        ("(^x)x.a", "0"),
        ("(^c)('c<a,b> | c(x))", "0"),
        // These two pairs are early bisimilar. The first is not open bisimilar, and the second is not late
        // bisimilar.
        ("[x=y]t", "0"),
        ("a(x).'b + a(x)", "a(x).'b + a(x) + a(x).[x=c]'b"),
        ("a(x).([x=b]'c + [x!=b]'c)", "a(x).'c"),
        // The argument x is not captured by the input of `Keep`.
        ("Keep<x>", "a(z).'x<z>"),
        // Only one side still knows the first name.
        ("a(x).(^y)'a<y>.(^z)z.'x", "a(x).(^y)'a<y>"),
        ("(^c)((^x)'c<x>.x.a | c(y).'y)", "t.t.a"),
    ];
    all_are([true, true], &pairs);
}

#[test]
fn these_are_only_weakly_bisimilar() {
    let pairs = [("t.a", "a"), ("Loop", "0"), ("a + t.a", "t.a"), ("a.(b + t.c) + a.c", "a.(b + t.c)")];
    all_are([false, true], &pairs);
}

#[test]
fn these_differ() {
    let pairs = [
        ("a.(b + c)", "a.b + a.c"),
        ("t.a + b", "a + b"),
        ("a + 'a", "a + 'a + t"),
        ("a(x).[x!=a](^y)'a<y>.'x", "a(x).[x!=a](^y)'a<y>.'y"),
        ("(^x)'a<x>", "'a<b>"),
        ("(^x)'a<x,x>", "(^x,y)'a<x,y>"),
        ("New", "(^x)Same<x>"),
        ("a(x).'a<x>", "a(x).(^y)'a<y>"),
        ("a(x,y).('x | y)", "a(x,y).('x.y + y.'x) + a(x,y)"),
        ("a(x,y).[x!=a][y!=a][x!=y]'a", "a(x,y)"),
        ("a(x,y).[x!=a][x=y]'a", "a(x,y)"),
        ("(^x)'a<x>.a(y).[x=y]'a", "(^x)'a<x>.a(y)"),
        // The bag has infinitely many states.
        ("Bag<a,b>", "Cell<a,b>"),
    ];
    all_are([false, false], &pairs);
}

#[test]
fn the_last_move_of_a_difference_has_no_answer() {
    let found = compared(AGENTS, "a(x).a(y).(^z)'y<z>", "a(x).a(y).(^z)'x<z>", Equivalence::Strong)
        .difference
        .unwrap();
    let rounds: Vec<_> =
        found.rounds.iter().map(|round| (round.mover, &*round.label, round.answers)).collect();
    assert_eq!(rounds, [(Side::Left, "a(_1)", 1), (Side::Left, "a(_2)", 1), (Side::Left, "'_2<^_3>", 0)]);
    assert_eq!([found.left, found.right], ["(^p1)'_2<p1>.0", "(^p1)'_1<p1>.0"]);
}
