//! Shrinks a failing `Plan`, the timed requests and faults of a Maelstrom test, by removing items while it
//! still fails (delta debugging).
use synod_protocol_harness::removal::{Trial, remove_chunks};

use crate::{Action, Plan};

/// The idle times to try before the first item and after the last, in microseconds. The long one lets the
/// nodes elect a leader.
const MARGINS: [u64; 2] = [1_000, 2_000_000];

/// Returns the smallest failing plan that was found. `fails` returns `None` when the time for shrinking is
/// over.
pub(crate) fn shrink(plan: Plan, fails: &mut dyn FnMut(&Plan) -> Option<bool>) -> Plan {
    let mut shrinker = Shrinker { original: plan.clone(), best: plan, fails, is_out_of_time: false };

    // The list is backwards, so that later items go first. They cannot have caused what came before them.
    let items = &shrinker.original.items;
    let all = Vec::from_iter((0..items.len() as u32).rev());
    let (faults, requests): (Vec<u32>, Vec<u32>) =
        all.iter().partition(|index| matches!(items[**index as usize].action, Action::Fault(..)));

    // A failure that needs no fault has the simplest explanation.
    let left = if faults.is_empty() || shrinker.fails(&requests).is_some() {
        requests
    } else {
        // Faults are few and mostly needed, so they stay until the requests have shrunk.
        let with_faults = |requests: &[u32]| [requests, &faults].concat();
        let mut trial = |kept: &[u32]| shrinker.fails(&with_faults(kept)).map(|_| kept.to_vec());
        with_faults(&remove_chunks(requests, &mut trial))
    };
    remove_chunks(left, &mut shrinker);

    for change in [cut_short, shifted_earlier] {
        for margin in MARGINS {
            if shrinker.keep_if_failing(change(&shrinker.best, margin)) {
                break;
            }
        }
    }
    shrinker.best
}

struct Shrinker<'a> {
    original: Plan,
    best: Plan,
    fails: &'a mut dyn FnMut(&Plan) -> Option<bool>,
    is_out_of_time: bool,
}

impl Shrinker<'_> {
    fn keep_if_failing(&mut self, plan: Plan) -> bool {
        if self.is_out_of_time || plan == self.best {
            return false;
        }
        match (self.fails)(&plan) {
            Some(true) => {
                self.best = plan;
                return true;
            }
            Some(false) => {}
            None => self.is_out_of_time = true,
        }
        false
    }
}

impl Trial for Shrinker<'_> {
    fn fails(&mut self, kept: &[u32]) -> Option<Vec<u32>> {
        let mut in_order = kept.to_vec();
        in_order.sort_unstable();
        let items = in_order.iter().map(|index| self.original.items[*index as usize].clone()).collect();
        self.keep_if_failing(Plan { items, end: self.original.end }).then(|| kept.to_vec())
    }

    fn is_budget_spent(&self) -> bool {
        self.is_out_of_time
    }
}

/// Ends the plan, and the faults that still last, soon after its last item begins.
fn cut_short(plan: &Plan, margin: u64) -> Plan {
    let last = plan.items.iter().map(|item| item.at).max().unwrap_or(0);
    Plan { items: plan.items.clone(), end: plan.end.min(last + margin) }
}

/// Shifts the whole plan so that its first item begins after at most `margin`.
fn shifted_earlier(plan: &Plan, margin: u64) -> Plan {
    let shift = plan.items.iter().map(|item| item.at).min().unwrap_or(0).saturating_sub(margin);
    let mut plan = Plan { items: plan.items.clone(), end: plan.end - shift };
    for item in &mut plan.items {
        item.at -= shift;
        if let Action::Fault(_, until) = &mut item.action {
            *until -= shift;
        }
    }
    plan
}
