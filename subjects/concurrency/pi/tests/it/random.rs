//! Random finite processes, against a plain reading of the definitions that substitutes names and has no
//! normal form.
//!
//! Labels are written as `(kind, channel, name)`, with the kind `t` for a silent move, `?` for an input and
//! `!` for an output.
use crate::bisimilar;

/// Names 0 and 1 are free. Every binder has a number of its own, so no substitution captures a name.
const BOUND: u32 = 100;

#[derive(Clone)]
enum Term {
    Nil,
    Silent(Box<Term>),
    Input(u32, u32, Box<Term>),
    Output(u32, u32, Box<Term>),
    New(u32, Box<Term>),
    Match(u32, u32, bool, Box<Term>),
    Sum(Box<Term>, Box<Term>),
    Parallel(Box<Term>, Box<Term>),
}
use Term::{Input, Match, New, Nil, Output, Parallel, Silent, Sum};

/// Two generators with one seed make similar terms, because only the draw with the number `perturbed_draw`
/// differs.
struct Generator {
    seed: u64,
    draws: u64,
    perturbed_draw: u64,
    binders: u32,
}

impl Generator {
    fn below(&mut self, bound: usize) -> usize {
        self.seed = self.seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        self.draws += 1;
        ((self.seed >> 33) as usize + usize::from(self.draws == self.perturbed_draw)) % bound
    }

    fn term(&mut self, size: usize, scope: &[u32]) -> Box<Term> {
        let [a, b] = [(); 2].map(|()| scope[self.below(scope.len())]);
        self.binders += 1;
        let x = BOUND + self.binders;
        let rest = size.saturating_sub(1);
        let inner = [scope, &[x, x]].concat();
        Box::new(match self.below(10) {
            _ if size == 0 => Nil,
            0 => Silent(self.term(rest, scope)),
            1 | 2 => Input(a, x, self.term(rest, &inner)),
            3 | 4 => Output(a, b, self.term(rest, scope)),
            5 => New(x, self.term(size, &inner)),
            6 => Match(a, b, self.below(2) == 0, self.term(size, scope)),
            7 => Sum(self.term(rest, scope), self.term(rest, scope)),
            _ => Parallel(self.term(size / 2, scope), self.term(size - size / 2, scope)),
        })
    }
}

impl Term {
    fn text(&self) -> String {
        match self {
            Nil => "0".into(),
            Silent(p) => format!("t.{}", p.text()),
            Input(a, x, p) => format!("n{a}(n{x}).{}", p.text()),
            Output(a, b, p) => format!("'n{a}<n{b}>.{}", p.text()),
            New(x, p) => format!("(^n{x}){}", p.text()),
            Match(a, b, is_equal, p) => {
                format!("[n{a}{}n{b}]{}", if *is_equal { "=" } else { "!=" }, p.text())
            }
            Sum(p, q) => format!("({} + {})", p.text(), q.text()),
            Parallel(p, q) => format!("({} | {})", p.text(), q.text()),
        }
    }

    fn substitute(&self, old: u32, new: u32) -> Box<Term> {
        let name = |name: &u32| if *name == old { new } else { *name };
        let term = |p: &Term| p.substitute(old, new);
        Box::new(match self {
            Nil => Nil,
            Silent(p) => Silent(term(p)),
            Input(a, x, p) => Input(name(a), *x, term(p)),
            Output(a, b, p) => Output(name(a), name(b), term(p)),
            New(x, p) => New(*x, term(p)),
            Match(a, b, is_equal, p) => Match(name(a), name(b), *is_equal, term(p)),
            Sum(p, q) => Sum(term(p), term(q)),
            Parallel(p, q) => Parallel(term(p), term(q)),
        })
    }

    /// Each has a kind, a channel, a name or variable, and the term that follows. A restricted name is a
    /// constant from `BOUND` on.
    fn commitments(&self) -> Vec<(char, u32, u32, Box<Term>)> {
        match self {
            Silent(p) => vec![('t', 0, 0, p.clone())],
            Input(a, x, p) => vec![('?', *a, *x, p.clone())],
            Output(a, b, p) => vec![('!', *a, *b, p.clone())],
            New(_, p) => p.commitments(),
            Match(a, b, is_equal, p) if (a == b) == *is_equal => p.commitments(),
            Nil | Match(..) => vec![],
            Sum(p, q) => [p.commitments(), q.commitments()].concat(),
            Parallel(p, q) => {
                let mut all = Vec::new();
                for (p, q) in [(p, q), (q, p)] {
                    for (kind, a, b, after) in p.commitments() {
                        for (_, _, x, received) in
                            q.commitments().into_iter().filter(|it| (kind, it.0, it.1) == ('!', '?', a))
                        {
                            all.push((
                                't',
                                0,
                                0,
                                Box::new(Parallel(after.clone(), received.substitute(x, b))),
                            ));
                        }
                        all.push((kind, a, b, Box::new(Parallel(after, q.clone()))));
                    }
                }
                all
            }
        }
    }

    /// Returns the early moves, when no name from `new` on has been used.
    fn moves(&self, new: u32) -> Vec<((char, u32, u32), Term)> {
        let mut moves = Vec::new();
        for (kind, a, b, p) in self.commitments().into_iter().filter(|it| it.1 < BOUND) {
            match kind {
                '?' => moves.extend((0..=new).map(|name| ((kind, a, name), *p.substitute(b, name)))),
                '!' if b >= BOUND => moves.push(((kind, a, new), *p.substitute(b, new))),
                _ => moves.push(((kind, a, b), *p)),
            }
        }
        moves
    }

    fn silent_closure(&self) -> Vec<Term> {
        let later =
            self.commitments().into_iter().filter(|it| it.0 == 't').flat_map(|it| it.3.silent_closure());
        later.chain([self.clone()]).collect()
    }
}

/// Returns whether two terms are early bisimilar. `new` is the first unused name.
fn by_definition(p: &Term, q: &Term, new: u32, is_weak: bool) -> bool {
    let around = |term: &Term| if is_weak { term.silent_closure() } else { vec![term.clone()] };
    [(p, q), (q, p)].into_iter().all(|(mover, other)| {
        mover.moves(new).into_iter().all(|(label, moved)| {
            let matching = around(other).into_iter().flat_map(|it| it.moves(new)).filter(|it| it.0 == label);
            let stays = (is_weak && label.0 == 't').then(|| other.clone());
            let mut answers = stays.into_iter().chain(matching.flat_map(|it| around(&it.1)));
            answers.any(|answer| by_definition(&moved, &answer, new + u32::from(label.2 == new), is_weak))
        })
    })
}

#[test]
fn verdicts_follow_the_definitions() {
    let mut counts = [0; 3];
    for seed in 0..500 {
        let [p, q] = [0, 1 + seed % 20]
            .map(|perturbed_draw| Generator { seed, draws: 0, perturbed_draw, binders: 0 }.term(3, &[0, 1]));
        if p.text() != q.text() {
            let expected = [false, true].map(|is_weak| by_definition(&p, &q, 2, is_weak));
            assert_eq!(
                bisimilar("agent A = 0", &p.text(), &q.text()),
                expected,
                "{} and {}",
                p.text(),
                q.text()
            );
            counts[expected.iter().filter(|is| **is).count()] += 1;
        }
    }
    assert!(
        counts.iter().all(|count| *count >= 3),
        "{counts:?} differ, are weakly bisimilar, and are strongly"
    );
}
