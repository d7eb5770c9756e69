//! `g-counter` and `pn-counter`: each final read is the sum of the acknowledged deltas and of some that have
//! an unknown outcome. Other reads may be stale, so they only have to lie within the sums that the adds so
//! far can give.
use std::time::Duration;

use serde_json::json;

use super::{Requests, Workload, check_final_reads, integer};
use crate::{Call, Findings, Outcome, Test, finding_kind};

/// Deltas are from `min_delta` to 4.
pub(super) struct Counter {
    pub(super) min_delta: i64,
}

impl Workload for Counter {
    fn name(&self) -> &'static str {
        if self.min_delta == 0 { "g-counter" } else { "pn-counter" }
    }

    fn properties(&self) -> Vec<String> {
        vec!["Final Reads Give the Sum".into()]
    }

    fn requests(&self, _: &Test) -> Requests {
        let min = self.min_delta;
        Box::new(move |random| match random.below(2) {
            0 => json!({"type": "read"}),
            _ => json!({"type": "add", "delta": min + random.below((5 - min) as usize) as i64}),
        })
    }

    fn has_final_reads(&self) -> bool {
        true
    }

    fn reply_fields(&self, kind: &str) -> Option<&'static [&'static str]> {
        Some(if kind == "read" { &["value"] } else { &[] })
    }

    fn check(&self, calls: &[Call], findings: &mut Findings) {
        // Find the smallest possible final sum, and count the adds with an unknown outcome by how much they
        // may raise it.
        let mut lowest = 0;
        let mut unknown_adds = Vec::new();
        // From each of these times on, the adds that have begun can give a sum from the first number to the
        // second.
        let mut sum_ranges = vec![(Duration::ZERO, 0, 0)];
        for call in calls.iter().filter(|call| call.kind() == "add") {
            let Some(delta) = integer(&call.request["delta"]).filter(|delta| (-1000..=1000).contains(delta))
            else {
                return findings.unknown.push("the plan has a delta that is not from -1000 to 1000".into());
            };
            if !matches!(call.outcome, Outcome::Failed(_)) {
                let (_, min, max) = sum_ranges[sum_ranges.len() - 1];
                sum_ranges.push((call.began, min + delta.min(0), max + delta.max(0)));
            }
            match call.outcome {
                Outcome::Ok => lowest += delta,
                Outcome::Failed(_) => {}
                Outcome::Unknown => {
                    let size = delta.unsigned_abs() as usize;
                    lowest += delta.min(0);
                    unknown_adds.resize(unknown_adds.len().max(size + 1), 0);
                    unknown_adds[size] += 1;
                }
            }
        }
        // The counter may be `lowest + i` wherever `possible[i]` is true.
        let possible = subset_sums(&unknown_adds);
        let mut first_final = None;
        for (index, call) in calls.iter().enumerate().filter(|(_, call)| call.is_ok("read")) {
            let printed = call.body()["value"].take();
            let Some(value) = integer(&printed) else {
                return findings.malformed(index, "an integer `value`");
            };
            if printed.is_f64() {
                findings.warn_of_schema(index, "a value with a decimal point");
            }
            if !call.is_final {
                let (_, min, max) =
                    sum_ranges[sum_ranges.partition_point(|(began, ..)| *began <= call.ended) - 1];
                if !(min..=max).contains(&value) {
                    let text = || format!("a read returns {value}, and the adds so far give {min} to {max}");
                    findings.violate(finding_kind::IMPOSSIBLE_READ, &[index], &text);
                }
                continue;
            }
            let position = value.checked_sub(lowest).and_then(|position| usize::try_from(position).ok());
            if position.and_then(|position| possible.get(position)) != Some(&true) {
                let sum = match possible.len() {
                    1 => format!("add up to {lowest}"),
                    sums => {
                        format!("cannot add up to that (they give {lowest} to {})", lowest + sums as i64 - 1)
                    }
                };
                let text = || format!("{} ends with {value}, and the deltas {sum}", call.node_name);
                findings.violate("wrong sum", &[index], &text);
            }
            let (first, first_value) = *first_final.get_or_insert((index, value));
            if value != first_value {
                findings
                    .violate(finding_kind::DIVERGENCE, &[first, index], &|| "two final reads differ".into());
            }
        }
        // A node that answered none of its final reads makes the test inconclusive.
        check_final_reads(calls, findings);
    }
}

/// Says for each number whether it is the sum of some items, of which `counts[size]` have each size.
fn subset_sums(counts: &[usize]) -> Vec<bool> {
    let mut possible = vec![true];
    for (size, &count) in counts.iter().enumerate() {
        // Bundles of 1, 2, 4, … items and a rest make up every count, in logarithmically many passes.
        let mut left = count;
        let mut bundle = 1;
        while left > 0 {
            let step = size * bundle.min(left);
            possible.resize(possible.len() + step, false);
            for index in (step..possible.len()).rev() {
                possible[index] |= possible[index - step];
            }
            left = left.saturating_sub(bundle);
            bundle *= 2;
        }
    }
    possible
}
