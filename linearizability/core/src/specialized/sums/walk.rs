//! The search of a counter or a bank, from one read to the next.
//!
//! | word | meaning |
//! |---|---|
//! | entry | an operation in the [`Ledger`]: a change, a read or a test |
//! | change | a transfer or an increment that moves an amount |
//! | test | a transfer that moved nothing, and so only shows whether its account covered the amount |
//! | cut | a point of the search: the entries that have taken effect, and the balances after them |
//! | position | a cut without its counts of unanswered changes |
//! | to spend | to let an unanswered change take effect, which each can do once |
//! | leap | a move from one cut to the next: a set of changes, and then a read that finds their sum |
//! | span | the time limits that say which changes a leap must contain, and which it may |
//! | round | one of the three batches in which the leaps from a cut are listed: those that spend nothing, one or two changes, or more |
//! | frame | a cut together with the leaps that are still to be tried from it |
//! | fuel | a bound on the work of one call of `advance`, so that the caller can look at the clock in between |
//!
//! The walk always continues with the frame that has come furthest. It tries leaps that spend nothing first,
//! and short leaps before long ones. It does not enter a position again with more changes spent than before.
use std::{cmp::Reverse, collections::BTreeMap, ops::RangeInclusive, sync::Arc};

use super::{
    cut::{Arrival, Cut, Leap, Position},
    ledger::{Effect, Ledger, NEVER},
    subset::{self, Fuel, Group},
};
use crate::{
    distinct,
    hash::FastMap,
    search::bytes::table,
    sort,
    specialized::{End, Specialist},
};

/// How many operations without a response a leap spends, in each round of a frame.
const ROUNDS: [RangeInclusive<usize>; 3] = [0..=0, 1..=2, 3..=usize::MAX];
/// The fuel for one call of `advance`. It lasts for some ten milliseconds.
const FUEL: u64 = 8_000_000;
/// This much fuel takes about as long as a step of the general search.
const FUEL_PER_STEP: u64 = 16;

/// Unanswered increments can explain almost any read of a counter, and a wrong choice of them shows only much
/// later. So a leap that spends one is put off until the search has backtracked by this many entries.
const SPENDING_DELAY: u32 = 32;
/// A position may be reached again with other increments spent. That helps only if it saves an amount of
/// which fewer than `SCARCE` were left. Otherwise the new cut is put off until the search has backtracked by
/// `VARIANT_DELAY` entries.
const VARIANT_DELAY: u32 = 1_000;
const SCARCE: usize = 2;
/// A walk that only refutes does not count the unanswered increments of an amount of which there are more
/// than this.
const PLENTY: usize = 12;

pub(super) struct Walk {
    pub(super) ledger: Ledger,
    /// The cuts with something left to try, by how far they have come and by their indices in `orders`.
    frames: BTreeMap<(u32, usize), Frame>,
    /// For each cut that was entered, how the walk got there.
    orders: Vec<Segment>,
    /// Some leaps have too many orders to try. These are the cuts in which they would end if every transfer
    /// were covered and every test right. The walk enters them last. After that it can still refute the
    /// history, but an order that it finds may be invalid.
    unproven: Vec<Arrival>,
    /// Whether an order that the walk finds is valid.
    can_find: bool,
    /// For each position, the counts of operations without a response with which it was entered.
    seen: FastMap<Position, Vec<Arc<[u32]>>>,
    /// The latest return that the search depended on, and its entry.
    furthest: Option<(u64, u32)>,
    /// Whether the fuel was always enough. Otherwise an exhausted walk refutes nothing.
    is_exact: bool,
    bytes: usize,
}

/// The part of an order between two cuts.
struct Segment {
    /// The index of the earlier cut in `Walk::orders`.
    previous: Option<usize>,
    entries: Vec<u32>,
}

struct Frame {
    cut: Cut,
    /// The next of [`ROUNDS`].
    round: usize,
    /// The last round costs the most, so it lists the leaps to one read at a time. This is the index of the
    /// next read.
    read: usize,
    /// The frame waits until the search has gone back by this many entries.
    delay: u32,
    /// The leaps of this round that are left to try, the best last.
    leaps: Vec<Leap>,
}

/// Which changes come before a read: all that returned before `from`, and any that were called by `until`.
#[derive(Clone, Copy)]
struct Span {
    from: u64,
    until: u64,
    /// Equal changes that were called by this time can be exchanged, so that the one that returns first takes
    /// effect first.
    symmetric: u64,
}

impl Walk {
    pub(super) fn new(ledger: Ledger) -> Self {
        let start = Cut::start(&ledger);
        let bytes = 2 * size_of_val(&ledger.entries[..]);
        let mut walk = Walk {
            ledger,
            frames: BTreeMap::new(),
            orders: Vec::new(),
            unproven: Vec::new(),
            can_find: true,
            seen: FastMap::default(),
            furthest: None,
            is_exact: true,
            bytes,
        };
        walk.enter(None, start);
        walk
    }

    /// Creates a walk that can only refute: it ends with `End::GaveUp` instead of an order.
    pub(super) fn refuting(ledger: Ledger) -> Self {
        Walk { can_find: false, ..Walk::new(ledger) }
    }

    /// Adds a frame for a cut, unless an earlier visit makes it redundant. `before` is the index of the
    /// preceding cut in `orders`.
    fn enter(&mut self, before: Option<usize>, (mut cut, order): Arrival) {
        if self.ledger.is_counter && !self.can_find {
            // A refutation stays valid if too much is allowed. So increments of a plentiful amount count as
            // never spent, which merges cuts.
            let kinds = self.ledger.unanswered.iter().zip(&*cut.used);
            cut.used = kinds.map(|((_, all), &used)| if all.len() > PLENTY { 0 } else { used }).collect();
        }

        // An earlier visit to this position that spent no more of any kind can do all that this one can.
        let is_within = |few: &[u32], many: &[u32]| few.iter().zip(many).all(|(few, many)| few <= many);
        let visits = self.seen.entry(cut.at.clone()).or_default();
        if visits.iter().any(|used| is_within(used, &cut.used)) {
            return;
        }
        // A *variant* reaches a known position of a counter with other increments spent: see `VARIANT_DELAY`.
        let is_variant = self.ledger.is_counter
            && visits.iter().any(|used| !saves_scarce_amount(&self.ledger, &cut, used));
        visits.retain(|used| !is_within(&cut.used, used));
        visits.push(cut.used.clone());

        self.bytes += 4 * (size_of::<Position>() + cut.at.open.len() + cut.used.len() + order.len());
        // The frame with the greatest key runs next, so a delay lowers the key.
        let delay = if is_variant { VARIANT_DELAY } else { 0 };
        let key = (cut.at.next.saturating_sub(delay), self.orders.len());
        self.frames.insert(key, Frame { cut, round: 0, read: 0, delay, leaps: Vec::new() });
        self.orders.push(Segment { previous: before, entries: order });
    }

    /// Returns the operations that lead to the cut at this index of `orders`.
    fn order(&self, last: usize) -> Vec<u32> {
        let indices =
            std::iter::successors(Some(last), |&index| self.orders[index].previous).collect::<Vec<_>>();
        indices
            .iter()
            .rev()
            .flat_map(|&index| &self.orders[index].entries)
            .map(|&number| self.ledger.get(number).local)
            .collect()
    }

    /// Returns the cuts in which a leap ends, the best last.
    fn follow(&mut self, cut: &Cut, leap: &Leap, fuel: &mut Fuel) -> Vec<Arrival> {
        let mut arrivals = Vec::new();
        let mut share = Fuel(FUEL / 256 + 1_000 * leap.changes.len() as u64);
        let whole = share.0;
        if cut.leap(&self.ledger, leap, &mut share, &mut arrivals).is_none() {
            // The leap has too many orders to try. Repeat it without the balances, and keep the resulting
            // cuts for last: see `unproven`.
            let mut unchecked = cut.clone();
            unchecked.forget_balances(&self.ledger);
            self.is_exact &= unchecked.leap(&self.ledger, leap, fuel, &mut self.unproven).is_some();
        }
        fuel.0 = fuel.0.saturating_sub(whole - share.0);
        sort::by_key(&mut arrivals, |(_, order)| order.len());
        arrivals
    }

    /// Records that the search depended on this entry, so a refutation must extend to its return.
    fn depend_on(&mut self, number: u32) {
        self.furthest = self.furthest.max(Some((self.ledger.get(number).returned, number)));
    }

    /// Returns the reads that may be the next one after a cut, and the earliest return of a read that is
    /// left: the next read takes effect by then. If no read is left, the list holds `None`, which stands for
    /// the end of the history.
    fn next_reads(&mut self, cut: &Cut) -> (Vec<Option<u32>>, u64) {
        let ledger = &self.ledger;
        let is_read = |number: &u32| ledger.found(*number).is_some();
        let returned = |number: &u32| ledger.get(*number).returned;
        let open = cut.at.open.iter().copied().filter(is_read);
        let Some(next_read) = open.chain(ledger.due_read[cut.at.next as usize]).min_by_key(returned) else {
            let last = cut.left(ledger, NEVER).max_by_key(returned).expect("the walk is not at its end");
            self.depend_on(last);
            return (vec![None], NEVER);
        };

        let until = returned(&next_read);
        let mut reads = cut.left(ledger, until).filter(is_read).collect::<Vec<_>>();
        sort::by_number(&mut reads, returned);
        if ledger.only_grows {
            // A counter that only grows is read in the order of its sums, so only the read with the least sum
            // can be next. If several found that sum, the one that was called first is taken, and
            // `Cut::admit_calls` places the others right after it.
            reads = Vec::from_iter(
                reads.into_iter().min_by_key(|&read| (ledger.found(read), ledger.adds(read), read)),
            );
            self.depend_on(reads[0]);
        }

        self.depend_on(next_read);
        (reads.into_iter().map(Some).collect(), until)
    }

    /// Lists the leaps of a frame's next round. Returns `None` if the fuel is used up.
    fn list_leaps(&mut self, frame: &mut Frame, fuel: &mut Fuel) -> Option<()> {
        let Frame { cut, leaps, .. } = frame;
        let round = frame.round;
        frame.round += 1;
        let (mut reads, until) = self.next_reads(cut);

        // The last round takes one read at a time, and repeats until none is left.
        if frame.round == ROUNDS.len() {
            frame.read += 1;
            if frame.read < reads.len() {
                frame.round -= 1;
            }
            reads = vec![reads[frame.read - 1]];
        }

        for &read in &reads {
            let ledger = &self.ledger;
            let before = leaps.len();
            for span in self.spans(cut, read, until) {
                self.choices(cut, read, span, ROUNDS[round].clone(), fuel, &mut |mut changes| {
                    changes.sort_unstable();
                    let leap = Leap { changes, read };
                    if keeps_time(ledger, cut, &leap) {
                        leaps.push(leap);
                    }
                    Some(())
                })?;
            }

            // If no choice of the remaining changes leads to an open read, this cut is a dead end. Without
            // this check, the walk would continue with the other reads, and notice the dead end only at the
            // return of this one.
            if let Some(read) = read
                && round == 0
                && reads.len() > 1
                && leaps.len() == before
                && !self.may_reach(cut, read, fuel)
            {
                self.depend_on(read);
                leaps.clear();
                frame.round = ROUNDS.len();
                break;
            }
        }
        Some(())
    }

    /// Returns the spans of the leaps to a read. A bank has one. A counter has one for each moment at which
    /// the read may take effect, because equal increments that are open at one moment are interchangeable,
    /// which leaves fewer subsets to try.
    fn spans(&self, cut: &Cut, read: Option<u32>, until: u64) -> Vec<Span> {
        let ledger = &self.ledger;
        let from = read.map_or(NEVER, |read| ledger.get(read).call);
        if !ledger.is_counter || read.is_none() {
            return vec![Span { from, until, symmetric: cut.deadline(ledger) }];
        }
        let returns = cut.left(ledger, until).map(|number| ledger.get(number).returned);
        let moments = distinct(returns.filter(|time| (from..=until).contains(time)));
        moments.into_iter().map(|time| Span { from: time, until: time, symmetric: time }).collect()
    }

    /// Returns whether the changes that are left may add up to what a read found, now or after other reads.
    fn may_reach(&self, cut: &Cut, read: u32, fuel: &mut Fuel) -> bool {
        let from = self.ledger.get(read).call;
        let until = self.ledger.get(read).returned;
        let span = Span { from, until, symmetric: until };
        let mut share = Fuel(fuel.0 / 64);
        fuel.0 -= share.0;

        // Increments that returned their sums are not among the choices, though they may come before the
        // read.
        let may_reach = cut.left(&self.ledger, until).any(|number| self.ledger.adds(number) != 0)
            || [0..=0, 1..=usize::MAX].into_iter().any(|round| {
                // The visitor stops at the first choice. Running out of fuel counts as finding one.
                self.choices(cut, Some(read), span, round, &mut share, &mut |_| None).is_none()
            });
        fuel.0 += share.0;
        may_reach
    }

    /// Calls `visit` with each set of changes that leads from the balances of a cut to those of a read.
    fn choices(
        &self,
        cut: &Cut,
        read: Option<u32>,
        span: Span,
        unanswered: RangeInclusive<usize>,
        fuel: &mut Fuel,
        visit: &mut dyn FnMut(Vec<u32>) -> Option<()>,
    ) -> Option<()> {
        let ledger = &self.ledger;
        let ends = read.and_then(|read| ledger.found(read)).zip(cut.at.balances.as_ref());
        let mut difference =
            ends.map(|(to, from)| to.iter().zip(&**from).map(|(to, from)| to - from).collect::<Vec<_>>());

        // The changes that returned before the span are certain, so the others must make up the rest.
        let mut certain = Vec::new();
        let mut optional = Vec::new();
        for number in cut.left(ledger, span.until) {
            let entry = ledger.get(number);
            let Effect::Change(change) = entry.effect else { continue };
            if entry.returned < span.from {
                certain.push(number);
                if let Some(difference) = &mut difference {
                    change.apply(difference, -1);
                }
            } else {
                // A change that was called too late for the symmetry is a group of its own.
                let own_group = (entry.call > span.symmetric).then_some(number);
                optional.push(((change, own_group), entry.returned, number));
            }
        }

        fuel.burn(certain.len())?;

        // Equal changes form a group, in the order of their returns.
        optional.sort_unstable();
        let numbers = optional.iter().map(|(.., number)| *number).collect::<Vec<_>>();
        let mut groups = Vec::new();
        let mut rest = &numbers[..];
        for equal_changes in optional.chunk_by(|(one, ..), (other, ..)| one == other) {
            let ((change, _), ..) = equal_changes[0];
            groups.push(Group { change, answered: &rest[..equal_changes.len()], unanswered: &[] });
            rest = &rest[equal_changes.len()..];
        }
        if *unanswered.end() > 0 {
            add_unanswered(&mut groups, ledger, cut, span);
        }

        subset::each(groups, difference, unanswered, fuel, &mut |chosen, fuel| {
            fuel.burn(32 + certain.len() + chosen.len())?;
            visit([&certain, chosen].concat())
        })
    }
}

/// Adds the unanswered changes that are not spent, each kind to the group of equal answered ones if there is
/// one.
fn add_unanswered<'a>(groups: &mut Vec<Group<'a>>, ledger: &'a Ledger, cut: &Cut, span: Span) {
    let answered = groups.len();
    for ((change, all), &used) in ledger.unanswered.iter().zip(&*cut.used) {
        let left = &all[used as usize..];
        let left = &left[..left.partition_point(|&number| ledger.get(number).call <= span.until)];
        let is_interchangeable = |group: &&mut Group<'_>| {
            group.change == *change && ledger.get(group.answered[0]).call <= span.symmetric
        };
        match groups[..answered].iter_mut().find(is_interchangeable) {
            Some(group) => group.unanswered = left,
            None if left.is_empty() => {}
            None => groups.push(Group { change: *change, answered: &[], unanswered: left }),
        }
    }
}

/// Returns whether a leap respects real time: it includes every entry that had returned when one of its own
/// entries was called, apart from tests that may pass on the way.
fn keeps_time(ledger: &Ledger, cut: &Cut, leap: &Leap) -> bool {
    let Some(last) = leap.changes.last().copied().max(leap.read) else { return true };
    let time = ledger.get(last).call;
    // The tests that lie further ahead are left to `Cut::leap`: in a long leap there are many.
    let is_test = |number: u32| {
        if number < cut.at.next {
            cut.may_pass(ledger, number, leap)
        } else {
            matches!(ledger.get(number).effect, Effect::Test { .. })
        }
    };
    cut.left(ledger, time).all(|number| {
        ledger.get(number).returned >= time || leap.changes.binary_search(&number).is_ok() || is_test(number)
    })
}

/// Returns whether a cut has more left of a scarce amount than an earlier visit that spent `used`.
fn saves_scarce_amount(ledger: &Ledger, cut: &Cut, used: &[u32]) -> bool {
    let old = supply(ledger, cut.at.next, used);
    let new = supply(ledger, cut.at.next, &cut.used);
    old.zip(new).any(|(old, new)| old < new.min(SCARCE))
}

/// Counts, for each kind of unanswered change, those that were called before entry `next` and are not spent.
fn supply<'a>(ledger: &'a Ledger, next: u32, used: &'a [u32]) -> impl Iterator<Item = usize> {
    ledger
        .unanswered
        .iter()
        .zip(used)
        .map(move |((_, all), &used)| all.partition_point(|&number| number < next) - used as usize)
}

/// Leaps are tried in the order of this key.
fn rank(ledger: &Ledger, leap: &Leap) -> impl Ord + use<> {
    let returns = leap.changes.iter().map(|&number| ledger.get(number).returned);
    let unanswered = returns.clone().filter(|&time| time == NEVER).count();
    // All leaps of a growing counter end at the same read, so their length does not matter. The leap whose
    // changes return first is best.
    let length = if ledger.only_grows { 0 } else { leap.changes.len() };
    (unanswered, length, returns.filter(|&time| time != NEVER).max())
}

fn bytes_of(leap: &Leap) -> usize {
    2 * size_of::<Leap>() + size_of_val(&leap.changes[..])
}

impl Specialist for Walk {
    fn advance(&mut self, steps: &mut u64) -> Option<End> {
        let Some(((_, index), mut frame)) = self.frames.pop_last() else {
            // No frame is left. That refutes the history only if no leap was skipped for lack of fuel, and
            // the unproven cuts fail too.
            if !self.is_exact {
                return Some(End::GaveUp);
            }
            let Some(arrival) = self.unproven.pop() else { return Some(End::Refuted) };
            self.can_find = false;
            self.enter(None, arrival);
            return None;
        };
        // No entry is open, so all answered entries have taken effect.
        if frame.cut.at.open.is_empty() {
            return Some(if self.can_find { End::Order(self.order(index)) } else { End::GaveUp });
        }

        let mut fuel = Fuel(FUEL);
        // Follow the best remaining leap of this frame, or else list the leaps of its next round.
        if let Some(leap) = frame.leaps.pop() {
            self.bytes -= bytes_of(&leap);
            for arrival in self.follow(&frame.cut, &leap, &mut fuel) {
                self.enter(Some(index), arrival);
            }
        } else {
            self.is_exact &= self.list_leaps(&mut frame, &mut fuel).is_some();
            sort::by_key(&mut frame.leaps, |leap| Reverse(rank(&self.ledger, leap)));
            // The spans of a counter find many leaps several times.
            frame.leaps.dedup();
            self.bytes += frame.leaps.iter().map(bytes_of).sum::<usize>();
        }

        *steps += 1 + (FUEL - fuel.0) / FUEL_PER_STEP;
        if !frame.leaps.is_empty() || frame.round < ROUNDS.len() {
            // Only round 0 spends nothing. Listing the leaps of a round has already advanced the frame past
            // it.
            let spends = frame.round > usize::from(!frame.leaps.is_empty());
            let delay = if spends && self.ledger.is_counter { SPENDING_DELAY } else { 0 };
            self.frames.insert((frame.cut.at.next.saturating_sub(frame.delay + delay), index), frame);
        }
        None
    }

    fn furthest(&self) -> u32 {
        self.furthest.map_or(0, |(_, number)| self.ledger.get(number).local)
    }

    fn bytes(&self) -> usize {
        let seen = table(self.seen.len(), self.seen.capacity(), size_of::<(Position, Vec<Arc<[u32]>>)>());
        self.bytes + seen + 4 * self.frames.len() * size_of::<Frame>()
    }
}
