//! Shrinks a failing `Plan`, the timed requests and faults of a Maelstrom test, by removing items while it
//! still fails (delta debugging).
use crate::{Action, Plan};

/// The idle times to try before the first item and after the last, in microseconds. The long one lets the
/// nodes elect a leader.
const MARGINS: [u64; 2] = [1_000, 2_000_000];

/// Returns the smallest failing plan that was found. `fails` returns `None` when the time for shrinking is
/// over.
pub(crate) fn shrink(plan: Plan, fails: &mut dyn FnMut(&Plan) -> Option<bool>) -> Plan {
    let mut best = plan;
    let _ = search(&mut best, fails);
    best
}

fn search(best: &mut Plan, fails: &mut dyn FnMut(&Plan) -> Option<bool>) -> Option<()> {
    let mut keep_if_failing = |best: &mut Plan, plan: Plan| {
        let is_better = plan != *best && fails(&plan)?;
        if is_better {
            *best = plan;
        }
        Some(is_better)
    };
    let is_fault = |action: &Action| matches!(action, Action::Fault(..));
    // A failure that needs no fault has the simplest explanation.
    let items = best.items.iter().filter(|item| !is_fault(&item.action)).cloned().collect();
    keep_if_failing(best, Plan { items, end: best.end })?;
    let mut chunk_size = best.items.len().div_ceil(2).max(1);
    loop {
        // Later items go first, because they cannot have caused what came before them.
        let mut end = best.items.len();
        let items_before = best.items.len();
        while end > 0 {
            let start = end.saturating_sub(chunk_size);
            let mut position = 0;
            let mut plan = best.clone();
            // Faults are few and mostly needed, so they are only tried one by one.
            plan.items.retain(|item| {
                position += 1;
                !(start + 1..=end).contains(&position) || chunk_size > 1 && is_fault(&item.action)
            });
            keep_if_failing(best, plan)?;
            end = start;
        }
        if chunk_size == 1 && best.items.len() == items_before {
            break;
        }
        chunk_size = chunk_size.min(best.items.len()).div_ceil(2).max(1);
    }
    for change in [cut_short, shifted_earlier] {
        for margin in MARGINS {
            if keep_if_failing(best, change(best, margin))? {
                break;
            }
        }
    }
    Some(())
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
