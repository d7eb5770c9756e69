//! Finds the subsets of changes that add up to a given difference of balances.
//!
//! The changes are decided account by account, so that a wrong choice shows as soon as all changes of one
//! account are decided.
//!
//! The walk uses this to explain the difference between two reads of a bank or counter.
use std::ops::RangeInclusive;

use super::ledger::Change;

/// A group of equal changes, of which any prefix may take effect. Answered changes come first.
pub(super) struct Group<'a> {
    pub(super) change: Change,
    pub(super) answered: &'a [u32],
    pub(super) unanswered: &'a [u32],
}

impl Group<'_> {
    fn len(&self) -> usize {
        self.answered.len() + self.unanswered.len()
    }
}

/// The work that one piece of a search may still do.
pub(super) struct Fuel(pub(super) u64);

impl Fuel {
    /// Returns `None` if the fuel is used up.
    pub(super) fn burn(&mut self, work: usize) -> Option<()> {
        self.0 = self.0.saturating_sub(work as u64);
        (self.0 > 0).then_some(())
    }
}

/// The recursion is as deep as there are groups.
const MAX_GROUPS: usize = 1_000;

/// Calls `visit` with each choice of changes that adds up to `difference`, and has this many without a
/// response. Without a difference, every choice counts. Returns `None` if the fuel is used up, or `visit`
/// returned `None`.
pub(super) fn each(
    mut groups: Vec<Group<'_>>,
    difference: Option<Vec<i64>>,
    unanswered: RangeInclusive<usize>,
    fuel: &mut Fuel,
    visit: &mut dyn FnMut(&[u32], &mut Fuel) -> Option<()>,
) -> Option<()> {
    let rest = difference.unwrap_or_default();
    // Too many groups would overflow the stack, so they use up all the fuel.
    let work = if groups.len() > MAX_GROUPS { usize::MAX } else { 4 * groups.len() + rest.len() + 16 };
    fuel.burn(work)?;

    // The least sum of an account takes all its withdrawals, and the greatest all its deposits. No subset
    // exists if the wanted difference lies outside that range.
    // Each account's `room` is the pair (wanted - least, greatest - wanted). Both sums start at 0.
    let mut room = rest.into_iter().map(|rest| (rest, -rest)).collect::<Vec<_>>();
    if !room.is_empty() {
        for group in &groups {
            for (account, amount) in group.change.parts() {
                let (above, below) = &mut room[account];
                let slack = if amount < 0 { above } else { below };
                *slack += amount.abs() * group.len() as i64;
            }
        }
        if room.iter().any(|&(above, below)| above < 0 || below < 0) {
            return Some(());
        }
        sort(&mut groups, room.len());
    }
    Solver { room, chosen: Vec::new(), unanswered, fuel, visit }.decide(&groups, 0)
}

/// Sorts the groups by account, always choosing next the account with the fewest remaining groups.
fn sort(groups: &mut [Group<'_>], accounts: usize) {
    let mut degrees = vec![0_u32; accounts];
    for group in groups.iter() {
        for (account, _) in group.change.parts() {
            degrees[account] += 1;
        }
    }

    let mut sorted = 0;
    while let Some(next) =
        (0..accounts).filter(|&account| degrees[account] > 0).min_by_key(|&account| degrees[account])
    {
        let unsorted = sorted..groups.len();
        for index in unsorted {
            let change = groups[index].change;
            if change.to == next || change.from == Some(next) {
                for (account, _) in change.parts() {
                    degrees[account] -= 1;
                }
                groups.swap(sorted, index);
                sorted += 1;
            }
        }
    }
}

struct Solver<'a> {
    /// For each account, how far the wanted sum is above the least that is still possible, and below the
    /// greatest. Empty if any sum will do.
    room: Vec<(i64, i64)>,
    chosen: Vec<u32>,
    unanswered: RangeInclusive<usize>,
    fuel: &'a mut Fuel,
    visit: &'a mut dyn FnMut(&[u32], &mut Fuel) -> Option<()>,
}

impl Solver<'_> {
    /// Decides how many of each group take effect. So far, `unanswered` changes without a response are
    /// chosen.
    fn decide(&mut self, groups: &[Group<'_>], unanswered: usize) -> Option<()> {
        // Once all groups are decided, the bounds below have forced the sums to match.
        let Some((group, rest)) = groups.split_first() else {
            return if self.unanswered.contains(&unanswered) {
                (self.visit)(&self.chosen, self.fuel)
            } else {
                Some(())
            };
        };

        self.fuel.burn(1)?;
        let all = group.len();
        let answered = group.answered.len();

        // Bound the count, so that the remaining groups can still reach the wanted sum of each account.
        let mut min = 0;
        let mut max = answered + group.unanswered.len().min(self.unanswered.end() - unanswered);
        for (account, amount) in group.change.parts() {
            let Some(&(above, below)) = self.room.get(account) else { continue };
            let (to_take, to_leave) = if amount > 0 { (above, below) } else { (below, above) };
            // The first two cases spare a division, which takes longer than all the rest.
            let fitting = |room: i64| match amount.abs() {
                size if room >= size * all as i64 => all,
                size if room < size => 0,
                size => (room / size) as usize,
            };
            min = min.max(all - fitting(to_leave));
            max = max.min(fitting(to_take));
        }

        // Try each count within the bounds, and undo it afterwards.
        let before = self.chosen.len();
        for count in min..max + 1 {
            let taken = count as i64;
            let left = (all - count) as i64;
            self.chosen.extend(group.answered.iter().chain(group.unanswered).take(count));
            self.narrow(group.change, taken, left);
            self.decide(rest, unanswered + count.saturating_sub(answered))?;
            self.narrow(group.change, -taken, -left);
            self.chosen.truncate(before);
        }
        Some(())
    }

    /// Updates `room` after `taken` copies of a change are chosen and `left` copies are not. Negative counts
    /// undo that.
    fn narrow(&mut self, change: Change, taken: i64, left: i64) {
        for (account, amount) in change.parts() {
            if let Some((above, below)) = self.room.get_mut(account) {
                let (to_take, to_leave) = if amount > 0 { (above, below) } else { (below, above) };
                *to_take -= amount.abs() * taken;
                *to_leave -= amount.abs() * left;
            }
        }
    }
}
