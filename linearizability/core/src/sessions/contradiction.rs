//! Reduces a cycle to a few operations, and a sentence that says why they contradict each other.
//!
//! An operation may be removed together with all operations that read its value. Each remaining read keeps
//! its write, and no further write has to be visible to it. So such a removal cannot create a violation.
use std::collections::BTreeSet;

use super::{
    Judgement,
    bounds::Bounds,
    facts::Facts,
    relation::{Link, Relation, Rule, Step},
};
use crate::{History, Why, explain::found::mistake, sort};

/// A proof that no order exists.
pub struct Proof {
    /// The events that the proof needs.
    events: BTreeSet<u32>,
    reason: Reason,
}

enum Reason {
    Unwritten(u32),
    Cycle(Vec<Pair>),
}

/// One step of the cycle.
struct Pair {
    step: Step,
    /// Present if the step follows from a response.
    demand: Option<Demand>,
}

/// An edge that a read forces. By `Visible` or `Missed`, a write that precedes the read must precede the
/// write that was read. By `Overwritten`, the read must precede a later write.
struct Demand {
    reader: u32,
    rule: Rule,
    /// The events by which the write that must be visible leads to the reader.
    via: Vec<u32>,
}

/// Given a write and a reader, the events that make the write visible to the reader.
type Via<'a> = &'a dyn Fn(u32, u32) -> Vec<u32>;

impl Proof {
    pub(crate) fn unwritten(relation: &Relation<'_>, read: u32) -> Self {
        let events = with_what_they_need(relation, BTreeSet::from([read]));
        Proof { events, reason: Reason::Unwritten(read) }
    }

    pub fn of(relation: &Relation<'_>, cycle: &[Step]) -> Self {
        Proof::with_visible(relation, cycle, &|_, _| Vec::new())
    }

    /// Returns the proof of a cycle in a relation that has pairs of [`Rule::Visible`].
    pub fn with_visible(relation: &Relation<'_>, cycle: &[Step], via: Via<'_>) -> Self {
        let pairs = cycle.iter().map(|step| Pair {
            step: *step,
            demand: match step.link {
                Link::Derived(number) => Some(demand(relation, number, via)),
                _ => None,
            },
        });
        let reason = Reason::Cycle(pairs.collect());
        Proof { events: events_behind(relation, cycle, via), reason }
    }
}

fn demand(relation: &Relation<'_>, number: u32, via: Via<'_>) -> Demand {
    let pair = relation.derived[number as usize];
    let via = match pair.rule {
        Rule::Visible => via(pair.from, pair.reader),
        Rule::Missed { .. } | Rule::Overwritten { .. } => Vec::new(),
    };
    Demand { reader: pair.reader, rule: pair.rule, via }
}

/// Returns all events that these steps rest on.
fn events_behind(relation: &Relation<'_>, steps: &[Step], via: Via<'_>) -> BTreeSet<u32> {
    let mut events = BTreeSet::new();
    let mut seen = BTreeSet::new();
    let mut left = steps.to_vec();

    // Stop if a bound is reached. The proof is then incomplete, and `contradiction` reports `Unknown`
    // instead.
    while let Some(step) = left.pop()
        && relation.bounds.met(0, 0).is_none()
    {
        events.extend([step.from, step.to]);
        let Link::Derived(number) = step.link else { continue };
        if !seen.insert(number) {
            continue;
        }

        let pair = relation.derived[number as usize];
        let source = relation.source(pair.reader).expect("a reader read something");
        events.extend([pair.reader, source]);
        let behind = match pair.rule {
            Rule::Visible => {
                events.extend(via(pair.from, pair.reader));
                None
            }
            Rule::Missed { known } => relation.path(pair.from, pair.reader, known),
            Rule::Overwritten { known } => relation.path(source, pair.to, known),
        };
        left.extend(behind.into_iter().flatten());
    }

    events.remove(&relation.beginning());
    with_what_they_need(relation, events)
}

/// Adds the writes that were read, and the reads that show that a write without a response took effect.
fn with_what_they_need(relation: &Relation<'_>, mut events: BTreeSet<u32>) -> BTreeSet<u32> {
    let mut left = events.iter().copied().collect::<Vec<_>>();
    while let Some(event) = left.pop() {
        let source = relation.source(event).filter(|source| *source != relation.beginning());
        let is_open = relation.facts.get(event).is_open;
        let readers = if is_open { relation.readers(event) } else { &[] };
        for needed in source.into_iter().chain(readers.iter().copied()) {
            if events.insert(needed) {
                left.push(needed);
            }
        }
    }
    events
}

/// Turns a proof into a verdict about as few events as possible; `refute` finds a proof for fewer events, if
/// there is one. The verdict is `Unknown` if a bound is reached before that is done.
pub fn contradiction(
    history: &History,
    facts: &Facts,
    proof: Proof,
    bounds: &Bounds,
    refute: impl Fn(&Facts) -> Option<Proof>,
) -> Judgement {
    let events = proof.events.iter().copied().collect::<Vec<_>>();
    if let Some(why) = bounds.met(0, 0) {
        return Judgement::Unknown(why);
    }

    let kept = match minimized(facts.only(&events), bounds, &refute) {
        Ok(kept) => kept,
        Err(why) => return Judgement::Unknown(why),
    };

    let Some(proof) = refute(&kept) else {
        return Judgement::Unknown(
            bounds.met(0, 0).expect("each cut was checked, so only a bound can stop this"),
        );
    };

    let mut numbers = kept.events.iter().map(|event| event.number as usize).collect::<Vec<_>>();
    sort::by_key(&mut numbers, |&number| (history.packed()[number].call, number));
    Judgement::violated(Explainer { history, facts: &kept }.sentence(&proof.reason), numbers)
}

/// Removes events in ever smaller chunks, as long as the rest is still refuted. Fails with the bound that was
/// reached.
fn minimized(
    mut kept: Facts,
    bounds: &Bounds,
    refute: impl Fn(&Facts) -> Option<Proof>,
) -> Result<Facts, Why> {
    let mut chunk = kept.events.len().div_ceil(2).max(1);
    loop {
        let before = kept.events.len();
        let mut start = 0;
        while start < kept.events.len() {
            let end = (start + chunk).min(kept.events.len()) as u32;
            let rest = (0..start as u32).chain(end..kept.len()).collect::<Vec<_>>();
            if let Some(why) = bounds.spend(COST * kept.events.len()) {
                return Err(why);
            }
            let fewer = kept.only(&rest);
            if refute(&fewer).is_some() {
                kept = fewer;
            } else {
                start += chunk;
            }
        }

        if chunk == 1 && kept.events.len() == before {
            return Ok(kept);
        }
        chunk = (chunk / 2).max(1);
    }
}

/// Returns the verdict of a history without a violation, but with an operation that is not understood.
pub fn not_clear(history: &History, facts: &Facts) -> Judgement {
    let Some((number, why)) = facts.unclear else { unreachable!("the caller saw one") };
    let number = number as usize;
    Judgement::NotApplicable(format!(
        "line {}: {} {}; the other operations show no violation",
        history.line(number),
        history.shown(number),
        why.reason()
    ))
}

/// Rechecking one event takes about as long as scanning this many entries of a table.
const COST: usize = 100;

struct Explainer<'a> {
    history: &'a History,
    facts: &'a Facts,
}

impl Explainer<'_> {
    fn sentence(&self, reason: &Reason) -> String {
        let pairs = match reason {
            Reason::Unwritten(read) => return self.unwritten(*read),
            Reason::Cycle(pairs) => pairs,
        };

        let demanded = pairs.iter().position(|pair| pair.demand.is_some());
        let demands = pairs.iter().filter(|pair| pair.demand.is_some()).count();
        let Some(index) = demanded else {
            let steps = pairs.iter().map(|pair| self.step(pair)).collect::<Vec<_>>();
            return format!("a value was read before it was written: {}", steps.join("; "));
        };

        let (earlier, rest) = pairs.split_at(index);
        let (first, later) = rest.split_first().expect("it has a place");
        let demand = first.demand.as_ref().expect("it was looked for");
        let missed = self.name(first.step.from);
        let reason = self.reason(first.step, demand);
        let reader = self.whole(demand.reader);
        // The beginning, which stands for the initial state, has the number after all events.
        if first.step.to == self.facts.len() {
            return format!("{reader} missed the write of {missed} ({reason}) and found the initial value");
        }

        let back = later.iter().chain(earlier).map(|pair| self.step(pair)).collect::<Vec<_>>().join("; ");
        if demands > 1 || demand.reader == first.step.from {
            let first = self.step(first);
            return format!("no order explains the reads, such as {reader}: {first}; {back}");
        }
        let read = self.name(first.step.to);
        format!(
            "{reader} missed the write of {missed} ({reason}) and found the older value of {read} ({back})"
        )
    }

    fn unwritten(&self, read: u32) -> String {
        let history = self.history;
        let number = self.facts.get(read).number as usize;
        let is_same = |other: &usize| history.object(*other) == history.object(number);
        let object = (0..history.len()).filter(is_same).collect::<Vec<_>>();
        match mistake(history, &object, number) {
            Some(mistake) => format!("{} is impossible: {mistake}", self.whole(read)),
            None => format!("{} read a value that was never written", self.whole(read)),
        }
    }

    fn step(&self, pair: &Pair) -> String {
        let from = self.name(pair.step.from);
        let to = self.name(pair.step.to);
        match (&pair.demand, pair.step.link) {
            (Some(demand), _) => {
                let reason = self.reason(pair.step, demand);
                match demand.rule {
                    Rule::Overwritten { .. } => format!("{from} comes before {to}: {reason}"),
                    _ => {
                        let reader = self.name(demand.reader);
                        format!("{from} comes before {to}, which {reader} read instead of {from}: {reason}")
                    }
                }
            }
            (None, Link::Read) => format!("{to} read what {from} wrote"),
            (None, Link::Time) => format!("{from} had returned when {to} was called"),
            (None, Link::Beginning) => format!("{to} comes after the initial state"),
            (None, _) => {
                let number = self.facts.get(pair.step.from).number as usize;
                let client = self.history.client_name(self.history.operation(number).client);
                format!("{from} comes before {to} in the order of client {client}")
            }
        }
    }

    fn reason(&self, step: Step, demand: &Demand) -> String {
        let from = self.name(step.from);
        let reader = self.name(demand.reader);
        match demand.rule {
            Rule::Visible if demand.via.is_empty() => {
                let facts = self.facts;
                if facts.get(step.from).client == facts.get(demand.reader).client {
                    format!("one client called {from} and then {reader}")
                } else {
                    format!("{from} happens before {reader}")
                }
            }
            Rule::Visible => {
                let via = demand.via.iter().map(|&event| self.name(event)).collect::<Vec<_>>().join(", ");
                format!("{from} happens before {reader} through {via}")
            }
            Rule::Missed { .. } => format!("{from} comes before {reader} in every order"),
            Rule::Overwritten { .. } => {
                format!("it read what {} overwrites in every order", self.name(step.to))
            }
        }
    }

    /// Formats an operation in full, for its first mention.
    fn whole(&self, event: u32) -> String {
        let number = self.facts.get(event).number as usize;
        format!("line {}: {}", self.history.line(number), self.history.shown(number))
    }

    fn name(&self, node: u32) -> String {
        match self.facts.events.get(node as usize) {
            Some(event) => format!("line {}", self.history.line(event.number as usize)),
            None => "the initial state".to_owned(),
        }
    }
}
