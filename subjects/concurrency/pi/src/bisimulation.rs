//! Early bisimilarity, as a game that is solved on the fly (Liu and Smolka 1998).
//!
//! In a pair of states, either side may make a move, and the other must answer with the same label. In the
//! weak game, the answer may have silent moves before and after it, and the answer to a silent move may be no
//! move at all.
//!
//! 1. Every pair counts as bisimilar until one of its challenges has only answers that lead to pairs which
//!    differ.
//! 2. A challenge relies on one answer at a time, and looks for another when that one fails. Most pairs are
//!    thus never visited.
//! 3. When no pair is left to visit, the pairs that do not differ form a bisimulation, up to a renaming of
//!    fresh names.
//!
//! Pairs are visited breadth first, so a difference can show even if the processes have infinitely many
//! states.
use std::collections::HashSet;

use crate::{
    GoesOn, Process, Program, Stop,
    semantics::{FRESH, INPUT, Name, PRIVATE, SILENT, number_of, tuples},
    show::Names,
    space::{Instance, Space, Table},
};

/// The kind of early bisimilarity that [`compare`] decides.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Equivalence {
    /// Each move, including a silent one, must be answered by exactly one move.
    Strong,
    /// Silent moves are not observed, and neither is an endless sequence of them.
    Weak,
}

/// One of the two processes that are compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Side {
    /// The first of the two that [`compare`] was given.
    Left,
    /// The second one.
    Right,
}

/// The verdict of [`compare`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Comparison {
    /// The pairs of states that were visited.
    pub pairs: u64,
    /// There is none if the processes are bisimilar.
    pub difference: Option<Difference>,
}

/// One play of a winning strategy. Every other answer loses in as many rounds or fewer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    /// The last round has no answer.
    pub rounds: Vec<Round>,
    /// The first process before the last round, in the syntax of the files.
    pub left: String,
    /// The second process at that point.
    pub right: String,
}

/// A challenge in the bisimulation game.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Round {
    /// The side that moves, which may change from round to round.
    pub mover: Side,
    /// The move, written like a [`Step::label`](crate::Step::label).
    pub label: String,
    /// The number of states in which the other side can answer.
    pub answers: usize,
}

/// Decides whether two processes are early bisimilar. Different free names are different constants.
///
/// # Errors
/// Fails if the work ended before there was a verdict.
pub fn compare(
    program: &Program,
    [left, right]: [Process; 2],
    equivalence: Equivalence,
    should_continue: GoesOn<'_>,
) -> Result<Comparison, Stop> {
    let mut space = Space::new(program, &[left, right], should_continue);
    let sides = [space.start(left)?, space.start(right)?];
    let silent = space.lists.number(&[SILENT]);
    let mut game =
        Game { space, equivalence, silent, keys: Table::default(), pairs: vec![], challenges: vec![] };
    game.pair(sides);
    let mut visited = 0;
    while visited < game.pairs.len() && game.pairs[0].lost_by.is_none() {
        game.visit(visited as u32)?;
        visited += 1;
    }
    let difference = game.pairs[0].lost_by.map(|_| game.play()).transpose()?;
    Ok(Comparison { pairs: visited as u64, difference })
}

struct Game<'a> {
    space: Space<'a>,
    equivalence: Equivalence,
    /// The number of the silent label.
    silent: u32,
    keys: Table,
    pairs: Vec<Pair>,
    challenges: Vec<Challenge>,
}

/// Two states, which number their fresh names together, from 0 and those of the left side first.
struct Pair {
    sides: [Instance; 2],
    fresh: u32,
    /// The challenge that has no good answer.
    lost_by: Option<u32>,
    /// In how many rounds that challenge wins.
    rounds: u32,
    /// The head of the list of the challenges whose answer leads here.
    relied_on_by: Option<u32>,
}

#[derive(Clone, Copy)]
struct Challenge {
    pair: u32,
    /// 0 for the left side, 1 for the right.
    mover: u8,
    label: u32,
    to: Instance,
    /// The next challenge that relies on the same pair.
    next: Option<u32>,
}

/// The result of looking for an answer.
enum Answer {
    /// The answer leads to this pair, which is not known to differ.
    Open(u32),
    /// All answers lose, with the pair and the states of the one that lasts longest.
    Lost { answers: usize, best: Option<(u32, [Instance; 2])> },
}

impl Game<'_> {
    fn visit(&mut self, pair: u32) -> Result<(), Stop> {
        let Pair { sides, fresh, .. } = self.pairs[pair as usize];
        if sides[0] == sides[1] {
            return Ok(());
        }
        for mover in 0..2 {
            for label in self.labels(sides[usize::from(mover)], fresh)? {
                for to in self.after(sides[usize::from(mover)], label, fresh)? {
                    self.challenges.push(Challenge { pair, mover, label, to, next: None });
                    self.space.bytes += size_of::<Challenge>();
                    self.settle(self.challenges.len() as u32 - 1)?;
                    if self.pairs[pair as usize].lost_by.is_some() {
                        return Ok(());
                    }
                }
            }
        }
        Ok(())
    }

    /// Finds an answer to a challenge. Without one its pair differs, and the challenges that relied on that
    /// pair need new answers.
    fn settle(&mut self, challenge: u32) -> Result<(), Stop> {
        let mut open = vec![challenge];
        while let Some(number) = open.pop() {
            let challenge = self.challenges[number as usize];
            if self.pairs[challenge.pair as usize].lost_by.is_some() {
                continue;
            }

            self.space.check_limits(self.pairs.len())?;
            match self.answer(challenge)? {
                Answer::Open(pair) => {
                    self.challenges[number as usize].next =
                        self.pairs[pair as usize].relied_on_by.replace(number);
                }
                Answer::Lost { best, .. } => {
                    let rounds = 1 + best.map_or(0, |(pair, _)| self.pairs[pair as usize].rounds);
                    let pair = &mut self.pairs[challenge.pair as usize];
                    pair.lost_by = Some(number);
                    pair.rounds = rounds;
                    open.extend(std::iter::successors(pair.relied_on_by.take(), |it| {
                        self.challenges[*it as usize].next
                    }));
                }
            }
        }
        Ok(())
    }

    /// Searches the answers breadth first, so those with few silent moves come first.
    fn answer(&mut self, Challenge { pair, mover, label, to, .. }: Challenge) -> Result<Answer, Stop> {
        let Pair { sides, fresh, .. } = self.pairs[pair as usize];
        let is_weak = self.equivalence == Equivalence::Weak;
        // Each state comes with whether the label has been matched on the way to it.
        let mut queue = vec![(sides[usize::from(1 - mover)], is_weak && label == self.silent)];
        let mut seen = HashSet::new();
        let mut answers = 0;
        let mut best = None;
        let mut max_rounds = 0;
        let mut at = 0usize;

        while let Some(&(state, is_matched)) = queue.get(at) {
            at += 1;
            // Silent moves can permute n names in n! ways without reaching a new state.
            if at.is_multiple_of(1024) {
                self.space.check_limits(self.pairs.len())?;
            }

            let mut next = Vec::new();
            if is_matched {
                let sides = if mover == 0 { [to, state] } else { [state, to] };
                let (pair, _) = self.pair(sides);
                let Pair { lost_by, rounds, .. } = self.pairs[pair as usize];
                if lost_by.is_none() {
                    return Ok(Answer::Open(pair));
                }
                answers += 1;
                if rounds > max_rounds {
                    best = Some((pair, sides));
                    max_rounds = rounds;
                }
            } else {
                next.extend(self.after(state, label, fresh)?.into_iter().map(|state| (state, true)));
            }

            if is_weak {
                next.extend(
                    self.after(state, self.silent, fresh)?.into_iter().map(|state| (state, is_matched)),
                );
            }

            next.retain(|entry| *entry != queue[0] && seen.insert(*entry));
            queue.append(&mut next);
        }
        Ok(Answer::Lost { answers, best })
    }

    /// Returns the labels of a state's moves, within a pair that has this many fresh names. An input also
    /// receives the other side's names.
    fn labels(&mut self, from: Instance, fresh: u32) -> Result<Vec<u32>, Stop> {
        let names = self.space.lists.get(from.names).clone();
        let mut labels = Vec::new();
        let mut inputs = Vec::new();
        for edges in self.space.edges(from.state)?.chunk_by(|a, b| a.label == b.label) {
            let own = self.space.lists.get(edges[0].label).clone();
            if own[0] != INPUT {
                labels.push(self.space.lists.number(&renamed(&own, &names)));
            } else if !inputs.contains(&(own[1], own.len())) {
                inputs.push((own[1], own.len()));
                let head = renamed(&own[..2], &names);
                for tuple in tuples(&self.space.globals, fresh, own.len() - 2)? {
                    labels.push(self.space.lists.number(&[&head[..], &tuple].concat()));
                }
            }
        }
        Ok(labels)
    }

    /// Returns the states after a move with this label, within a pair that has this many fresh names.
    fn after(&mut self, from: Instance, label: u32, fresh: u32) -> Result<Vec<Instance>, Stop> {
        let edges = self.space.edges(from.state)?;
        let lists = &mut self.space.lists;

        // The state calls the pair's name `names[i]` its i-th fresh name. The names that are new to it come
        // after those that it has.
        let mut names = lists.get(from.names).to_vec();
        let own = if label == self.silent {
            label
        } else {
            let translate = |word: &u32| match *word {
                ..FRESH => *word,
                FRESH..PRIVATE => FRESH + number_of(*word, &mut names),
                _ => {
                    number_of(FRESH + fresh + (word - PRIVATE), &mut names);
                    *word
                }
            };
            let own: Vec<u32> = lists.get(label).iter().map(translate).collect();
            lists.number(&own)
        };

        let matching = edges[edges.partition_point(|edge| edge.label < own)..]
            .iter()
            .take_while(|edge| edge.label == own);
        Ok(matching
            .map(|edge| Instance {
                names: lists.number(&renamed(lists.get(edge.to.names), &names)),
                ..edge.to
            })
            .collect())
    }

    /// Returns the number of a pair, and the names that its fresh names have in `sides`.
    fn pair(&mut self, mut sides: [Instance; 2]) -> (u32, Vec<Name>) {
        let lists = &mut self.space.lists;
        let mut names = Vec::new();
        for side in &mut sides {
            let own: Vec<_> =
                lists.get(side.names).iter().map(|name| FRESH + number_of(*name, &mut names)).collect();
            side.names = lists.number(&own);
        }
        let before = self.keys.bytes;
        let number = self.keys.number(&[sides[0].state, sides[1].state, sides[1].names]);
        if number as usize == self.pairs.len() {
            self.pairs.push(Pair {
                sides,
                fresh: names.len() as u32,
                lost_by: None,
                rounds: 0,
                relied_on_by: None,
            });
            self.space.bytes += size_of::<Pair>() + self.keys.bytes - before;
        }
        (number, names)
    }

    /// Plays the winning challenges from the first pair on. Each answer leads to a pair that was lost
    /// earlier, so the play ends.
    fn play(&mut self) -> Result<Difference, Stop> {
        let mut pair = 0;
        let mut names = Names::default();
        let mut rounds = Vec::new();
        while let Some(lost_by) = self.pairs[pair].lost_by {
            let challenge = self.challenges[lost_by as usize];
            let Answer::Lost { answers, best } = self.answer(challenge)? else { break };
            let label = names.label(self.space.program, self.space.lists.get(challenge.label));
            rounds.push(Round {
                mover: [Side::Left, Side::Right][usize::from(challenge.mover)],
                label,
                answers,
            });
            let Some((next, sides)) = best else { break };
            names.fresh = spellings(&self.pair(sides).1, &names);
            pair = next as usize;
        }
        let [left, right] = self.pairs[pair].sides.map(|side| {
            let names =
                Names { fresh: spellings(self.space.lists.get(side.names), &names), ..Names::default() };
            names.state(self.space.program, self.space.states.get(side.state))
        });
        Ok(Difference { rounds, left, right })
    }
}

/// Replaces the i-th fresh name by `names[i]`.
fn renamed(words: &[u32], names: &[Name]) -> Vec<u32> {
    words
        .iter()
        .map(|word| if (FRESH..PRIVATE).contains(word) { names[(word - FRESH) as usize] } else { *word })
        .collect()
}

fn spellings(fresh: &[Name], names: &Names) -> Vec<String> {
    fresh.iter().map(|name| names.fresh[(name - FRESH) as usize].clone()).collect()
}
