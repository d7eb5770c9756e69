//! Derives the order in which several senders append to a queue from the log of its receiver.
//!
//! A wrong order would otherwise show only when the receiver gets to it, many lines later. But if only one
//! log removes from a queue, and each such line removes exactly the head, then the item at index `i` is the
//! one of that log's `i`th next removal.
use std::collections::{BTreeMap, BTreeSet};

use super::{
    accesses::{Access, Index},
    folds::unwrapped,
    footprint::{Kind, Usage},
    narrow::{FALSE, subactions},
    reduction::Head,
    search::Run,
    stepper::Stepper,
};
use crate::{
    eval::State,
    expr::{Expr, Name},
    value::Value,
};

#[derive(Default)]
pub(super) struct Queues {
    /// Each queue, by its variable and the hashes of its keys.
    all: BTreeMap<(usize, Vec<u64>), Queue>,
    /// The pushes of all lines and unlogged actions, with their items.
    pushes: Index,
    /// The variables whose queues are looked at in other ways than by removing the head.
    watched: BTreeSet<usize>,
}

/// The position of a line that removes the head, with what it says about that item.
type Pop = (usize, Access);

struct Queue {
    /// An access to the whole queue.
    place: Access,
    receiver: usize,
    pops: Vec<Pop>,
}

impl Queue {
    fn items<'a>(&self, state: &'a [Value]) -> Option<&'a [Value]> {
        let [only] = self.place.targets(state)[..] else { return None };
        Some(only.items())
    }

    fn remaining_pops(&self, positions: &[usize]) -> &[Pop] {
        &self.pops[self.pops.partition_point(|(position, _)| *position < positions[self.receiver])..]
    }

    /// Returns the items that a step has appended, and the removals that await them.
    fn appended<'a>(&self, head: Head<'_>, after: &'a [Value]) -> Option<(&'a [Value], &[Pop])> {
        let pops = self.remaining_pops(head.positions);
        let is_popped = head.log == self.receiver
            && pops.first().is_some_and(|(position, _)| *position == head.positions[head.log]);
        let length = self.items(head.state)?.len();
        let items = self.items(after)?.get(length.checked_sub(is_popped.into())?..)?;
        Some((items, pops.get(length..).unwrap_or_default()))
    }
}

impl Queues {
    pub(super) fn new(
        run: &Run,
        footprints: &BTreeMap<&Option<String>, Vec<Usage>>,
        stepper: &mut Stepper<'_>,
    ) -> Self {
        let mut queues = Queues::default();
        for (variable, name) in stepper.evaluator.model.spec.vars.iter().enumerate() {
            let changes = || {
                footprints
                    .values()
                    .flatten()
                    .filter(|usage| usage.variable == variable && usage.kind.changes())
            };
            let Some(first) = changes().next() else { continue };
            let is_queue = changes().all(|usage| {
                matches!(usage.kind, Kind::Push | Kind::Pop) && usage.keys.len() == first.keys.len()
            }) && footprints
                .keys()
                .all(|action| matches!(pop_count(&stepper.action(action).formula, name), Some(0 | 1)));

            if is_queue && let Some(found) = queues.index_variable(run, footprints, variable) {
                queues.all.extend(found.into_iter().map(|(keys, queue)| ((variable, keys), queue)));
            }
        }
        queues
    }

    /// Returns the queues in a variable, unless a removal cannot be attributed to one queue with one
    /// receiver.
    fn index_variable(
        &mut self,
        run: &Run,
        footprints: &BTreeMap<&Option<String>, Vec<Usage>>,
        variable: usize,
    ) -> Option<BTreeMap<Vec<u64>, Queue>> {
        let mut found = BTreeMap::new();
        for (log, lines) in run.logs.iter().chain([&run.unlogged]).enumerate() {
            for (position, line) in lines.iter().enumerate() {
                let usages = || footprints[&line.action].iter().filter(|usage| usage.variable == variable);
                for push in usages().filter(|usage| usage.kind == Kind::Push) {
                    self.pushes.add(&Access::with_item(push, line), log, position);
                }

                let mut pops = usages().filter(|usage| usage.kind == Kind::Pop);
                let mut popped_keys = None;
                if let Some(first) = pops.next() {
                    let mut pop = Access::with_item(first, line);
                    for other in pops {
                        pop.widen(&Access::with_item(other, line));
                    }
                    popped_keys = pop.keys();
                    let queue = found.entry(pop.keys()?).or_insert_with(|| Queue {
                        place: Access::new(first, line, None),
                        receiver: log,
                        pops: Vec::new(),
                    });
                    if queue.receiver != log || log == run.logs.len() {
                        return None;
                    }
                    queue.pops.push((position, pop));
                }

                let is_part_of_pop = |usage: &Usage| {
                    usage.kind == Kind::Peek
                        && popped_keys.is_some()
                        && Access::new(usage, line, None).keys() == popped_keys
                };
                if line.state.contains_key(&variable)
                    || usages().any(|usage| !usage.kind.changes() && !is_part_of_pop(usage))
                {
                    self.watched.insert(variable);
                }
            }
        }
        Some(found)
    }

    /// Returns the log and position of a line that expects another item than the one that a step has
    /// appended, and that item.
    pub(super) fn contradiction<'a>(
        &self,
        head: Head<'_>,
        after: &'a [Value],
    ) -> Option<(usize, usize, &'a Value)> {
        self.all.values().find_map(|queue| {
            let (items, pops) = queue.appended(head, after)?;
            let (item, (position, _)) =
                items.iter().zip(pops).find(|(item, (_, pop))| !pop.may_be_about(item))?;
            Some((queue.receiver, *position, item))
        })
    }

    /// Returns whether no other log can usefully append before this push, because the receivers expect none
    /// of its items next.
    pub(super) fn is_next(&mut self, push: &Access, head: Head<'_>, successors: &[State]) -> bool {
        let is_watched = self.watched.contains(&push.variable);
        let queues: Vec<_> = self.all.values().filter(|queue| queue.place.overlaps(push)).collect();
        let is_tracked = self.all.keys().any(|(variable, _)| *variable == push.variable);
        if !is_tracked || is_watched && queues.len() < push.targets(head.state).len() {
            return false;
        }

        queues.iter().all(|queue| {
            successors.iter().all(|after| match queue.appended(head, after) {
                None => false,
                Some(([], _)) => true,
                // No line ever receives these items.
                Some((_, [])) => !is_watched,
                Some((_, [(_, pop), ..])) => {
                    !self.pushes.find(pop, |_, _| true).iter().any(|other| head.may_follow(other))
                }
            })
        })
    }
}

/// Returns how many heads an action removes from the sequences in a variable, if that is the same in each
/// step.
fn pop_count(formula: &Expr, variable: &Name) -> Option<usize> {
    match formula {
        Expr::Eq(left, new) if matches!(&**left, Expr::Prime(name) if name == variable) => tail_count(new),
        Expr::Or(..) | Expr::If(..) | Expr::Case(_) => {
            let possible = subactions(formula)
                .into_iter()
                .filter(|branch| **branch != FALSE && !matches!(branch, Expr::Fail(_)));
            common(possible.map(|branch| pop_count(branch, variable)))
        }
        _ => subactions(formula).into_iter().map(|part| pop_count(part, variable)).sum(),
    }
}

fn tail_count(new: &Expr) -> Option<usize> {
    match unwrapped(new) {
        Expr::Tail(_) => Some(1),
        Expr::Append(base, _) | Expr::Concat(base, _) => tail_count(base),
        Expr::If(_, one, other) => common([tail_count(one), tail_count(other)].into_iter()),
        Expr::Except(base, updates) => {
            let mut count = tail_count(base)?;
            for update in updates {
                // If two keys turn out equal, an update without `@` undoes an earlier removal.
                if count > 0 && !builds_on(&update.new, &update.old) {
                    return None;
                }
                count += tail_count(&update.new)?;
            }
            Some(count)
        }
        // In `[n \in Node |-> IF n = self THEN Tail(inbox[n]) ELSE …]`, one key takes the first branch.
        Expr::FnDef(key, _, entry) => match unwrapped(entry) {
            Expr::If(test, one, other) if is_equation_for(test, key) && tail_count(other) == Some(0) => {
                tail_count(one)
            }
            _ => tail_count(entry).filter(|count| *count == 0),
        },
        _ => Some(0),
    }
}

fn builds_on(new: &Expr, old: &Name) -> bool {
    match unwrapped(new) {
        Expr::Append(base, _) | Expr::Concat(base, _) | Expr::Tail(base) => builds_on(base, old),
        Expr::If(_, one, other) => builds_on(one, old) && builds_on(other, old),
        other => matches!(other, Expr::Var(name) if name == old),
    }
}

fn is_equation_for(test: &Expr, name: &Name) -> bool {
    let Expr::Eq(left, right) = unwrapped(test) else { return false };
    [left, right].iter().any(|side| matches!(unwrapped(side), Expr::Var(found) if found == name))
}

fn common(mut counts: impl Iterator<Item = Option<usize>>) -> Option<usize> {
    let first = counts.next().unwrap_or(Some(0))?;
    counts.all(|count| count == Some(first)).then_some(first)
}
