//! The requests and faults of a test, as a list that can be shrunk, saved and played again.
use std::{mem::discriminant, time::Duration};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{Fault, Nemesis, Random, Test, Timing, random::purpose};

/// The two versions have the same fields. Start times, clock offsets and jitter are fixed in the first, and
/// seeded in the second.
const FIXED_TIMING_SCHEMA: &str = "synod.plan/1";
const SEEDED_TIMING_SCHEMA: &str = "synod.plan/2";
/// No time in a plan is later than a day.
const MAX_TIME_MICROS: u64 = 86_400_000_000;

/// All that happens to the nodes from outside. Times are microseconds since all nodes were initialised.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Plan {
    /// The requests and faults, in any order.
    pub items: Vec<Planned>,
    /// The time at which requests and faults end. The final reads follow, if the workload has any.
    pub end: u64,
}

/// A request or a fault, with its time.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Planned {
    /// The time at which it begins.
    pub at: u64,
    /// The request or fault.
    pub action: Action,
}

/// A request or a fault of a plan.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Action {
    /// The client with this index sends this body. If that client is waiting for a reply, the next free one
    /// does; if all wait, the request is skipped.
    Request(usize, Value),
    /// A fault lasts until this time.
    Fault(Fault, u64),
}

pub(crate) fn micros(time: Duration) -> u64 {
    time.as_micros() as u64
}

/// Says whether two requests have the same type, and the same fields with the same kinds of values.
fn has_same_shape(request: &Value, sample: &Value) -> bool {
    let (Some(fields), Some(wanted)) = (request.as_object(), sample.as_object()) else { return false };
    let is_same_kind = |a: &Value, b: &Value| discriminant(a) == discriminant(b) && a.is_i64() == b.is_i64();
    request["type"] == sample["type"]
        && fields.len() == wanted.len()
        && wanted.iter().all(|(name, value)| fields.get(name).is_some_and(|it| is_same_kind(it, value)))
}

/// Returns the time by which the first kill must end. A client of a killed node waits for its timeout, and
/// should then have an eighth of the test left.
fn latest_restart(test: &Test) -> u64 {
    let reserved = test.workload.timeout(test) + test.time_limit / 8;
    micros(test.time_limit.saturating_sub(reserved).max(test.time_limit / 4))
}

impl Plan {
    /// Draws requests at the test's rate, and for each class of faults a series of faults with calm times
    /// between them.
    pub fn draw(test: &Test) -> Plan {
        let end = micros(test.time_limit);
        let mut items = Vec::new();
        for &class in &test.nemeses {
            let mut random = Random::new(test.seed, &[purpose::FAULTS, class as u64]);
            let mut at = 0;
            // The first fault comes within the first half, so that no short test passes for lack of faults.
            let mut mean_gap = test.nemesis_interval.min(test.time_limit / 4);
            // A test may have room for only one fault, which then must not be over in a moment.
            let is_short = test.time_limit <= 3 * test.nemesis_interval;
            let mut min_length = if is_short { test.time_limit / 4 } else { Duration::ZERO };
            // Only a later request shows what a restarted node has forgotten, and final reads are such requests.
            let mut needs_later_requests = class == Nemesis::Kill && !test.workload.has_final_reads();
            loop {
                at += micros(random.around(mean_gap));
                if at >= end {
                    break;
                }
                let until = end.min(at + 1 + micros(random.around(test.nemesis_interval).max(min_length)));
                let fault = class.draw(test.nodes.len(), &mut random);
                let latest_end = if needs_later_requests { latest_restart(test) } else { end };
                let is_cut_short = until > latest_end;
                if is_cut_short {
                    at = at.min(latest_end - end / 8);
                }
                let until = until.min(latest_end);
                items.push(Planned { at, action: Action::Fault(fault, until) });
                // A second kill would take the time that was set aside for requests.
                if is_cut_short && is_short {
                    break;
                }
                at = until;
                needs_later_requests = false;
                mean_gap = test.nemesis_interval;
                min_length = Duration::ZERO;
            }
        }
        let mut random = Random::new(test.seed, &[purpose::REQUESTS]);
        let mut draw_request = test.workload.requests(test);
        let mut at = Duration::ZERO;
        while test.rate > 0.0 && at < test.time_limit {
            let client = random.below(test.clients);
            items
                .push(Planned { at: micros(at), action: Action::Request(client, draw_request(&mut random)) });
            at += random.around(Duration::from_secs_f64(1.0 / test.rate));
        }
        Plan { items, end }
    }

    /// Returns the text of a plan file, with a line for each item.
    pub(crate) fn to_json(&self, test: &Test) -> String {
        let schema = if test.timing == Timing::Fixed { FIXED_TIMING_SCHEMA } else { SEEDED_TIMING_SCHEMA };
        let items: Vec<String> =
            self.items.iter().map(|item| serde_json::to_string(item).unwrap_or_default()).collect();
        let workload = test.workload.name();
        let end = self.end;
        let items = items.join(",\n");
        let waits = if test.waits_for_init { "\"waits_for_init\":true," } else { "" };
        format!(
            "{{\"schema\":\"{schema}\",\"workload\":\"{workload}\",\"end\":{end},{waits}\"items\":[\n{items}\n]}}\n"
        )
    }

    /// Returns the timing of the run that wrote a plan file. A replay needs it as its [`Test::timing`].
    pub fn timing(text: &str) -> Timing {
        let file: Value = serde_json::from_str(text).unwrap_or_default();
        if file["schema"] == FIXED_TIMING_SCHEMA { Timing::Fixed } else { Timing::Seeded }
    }

    /// Returns whether the run that wrote a plan file held a node's messages until it had answered `init`. A
    /// replay needs this as its [`Test::waits_for_init`].
    pub fn waits_for_init(text: &str) -> bool {
        let file: Value = serde_json::from_str(text).unwrap_or_default();
        file["waits_for_init"] == true
    }

    /// Reads a plan file, and checks that it fits the test.
    ///
    /// # Errors
    /// Fails if the text is not a plan, or is one for another workload or a larger cluster, or has a request
    /// that the workload never makes.
    pub fn read(text: &str, test: &Test) -> Result<Plan, String> {
        let file: Value = serde_json::from_str(text).map_err(|error| format!("this is not JSON: {error}"))?;
        if file["schema"] != FIXED_TIMING_SCHEMA && file["schema"] != SEEDED_TIMING_SCHEMA {
            return Err(format!(
                "this is not a {FIXED_TIMING_SCHEMA} or {SEEDED_TIMING_SCHEMA} file; name the plan.json of a test"
            ));
        }
        if file["workload"] != test.workload.name() {
            return Err(format!("this plan is for the workload {}; pass that to -w", file["workload"]));
        }
        let plan: Plan = serde_json::from_str(text).map_err(|error| error.to_string())?;
        if plan.end > MAX_TIME_MICROS {
            return Err("the plan is longer than a day".into());
        }
        // A checker must not pass over a request that it does not understand. Workloads have no schema of
        // their requests, so each request must look like one of 200 samples.
        let mut random = Random::new(0, &[]);
        let mut draw_request = test.workload.requests(test);
        let samples: Vec<Value> = (0..200).map(|_| draw_request(&mut random)).collect();
        for (number, Planned { at, action }) in plan.items.iter().enumerate() {
            let fits = match action {
                Action::Request(_, body) if !samples.iter().any(|sample| has_same_shape(body, sample)) => {
                    let like = samples.iter().find(|it| it["type"] == body["type"]).unwrap_or(&samples[0]);
                    return Err(format!(
                        "item {} is not a request of this workload, such as {like}",
                        number + 1
                    ));
                }
                Action::Request(client, _) => *client < test.clients,
                Action::Fault(Fault::Delay(millis) | Fault::Clock(_, millis), _)
                    if *millis as u64 > MAX_TIME_MICROS / 1000 =>
                {
                    false
                }
                // A ring partition must give every node a position.
                Action::Fault(Fault::Ring(ring), _)
                    if (0..test.nodes.len()).any(|it| !ring.contains(&it)) =>
                {
                    false
                }
                Action::Fault(fault, until) => {
                    until >= at && fault.nodes().iter().all(|node| *node < test.nodes.len())
                }
            };
            if !fits || *at > plan.end {
                return Err(format!(
                    "item {} does not fit {} nodes, {} clients and the plan's end; use the options of the test that wrote the plan",
                    number + 1,
                    test.nodes.len(),
                    test.clients
                ));
            }
        }
        Ok(plan)
    }
}
