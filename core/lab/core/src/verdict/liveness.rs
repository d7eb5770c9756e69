//! Describes the result of the liveness phase, which begins when the faults end and enough nodes are healed.
//!
//! A cluster violates liveness if it then fails to answer calls (`Stuck`), and termination if it answers them
//! but a node does not finish its earlier work (`Unsettled`).
use synod_film::text::{truncated, without_padding};
use synod_protocol::{Node, Violation};
use synod_simulator::{ClientCall, Config, LinkUsage, Liveness, Outcome};

use super::{LIVENESS, TERMINATION};
use crate::simulated::Simulated;

/// Returns the violation of liveness or termination, if any. `unanswered` has the calls for which clients
/// waited in vain after the heal.
pub(super) fn violation<A: Simulated>(
    liveness: &Liveness,
    unanswered: &[&ClientCall<A::Node>],
    link_usage: Option<LinkUsage>,
) -> Option<Violation> {
    let traffic = link_usage.map(|usage| format!("; {usage}")).unwrap_or_default();
    stall_violation(liveness, &(describe_unanswered::<A>(unanswered) + &traffic))
}

/// Returns the failure of a cluster that made no progress. Its message ends with `details`.
fn stall_violation(liveness: &Liveness, details: &str) -> Option<Violation> {
    let (property, healed, explanation) = match liveness {
        Liveness::NotJudged | Liveness::Live { .. } | Liveness::TooFewLeft { .. } => return None,
        Liveness::Stuck { core: healed, succeeded, wanted, within } if succeeded >= wanted => (
            LIVENESS,
            healed,
            format!(
                "up and serving other calls, but a retried call stayed unanswered for {within:?} after the heal"
            ),
        ),
        Liveness::Stuck { core: healed, succeeded, wanted, within } => (
            LIVENESS,
            healed,
            format!("up and connected, but only {succeeded} of {wanted} operations succeeded in {within:?}"),
        ),
        Liveness::Unsettled { core: healed, who: node, owes: unfinished_work, within } => (
            TERMINATION,
            healed,
            format!("up and serving requests, but {within:?} later {node} {unfinished_work}"),
        ),
    };
    Some(Violation::stalled(property, healed, &(explanation + details)))
}

/// Returns the calls for which the clients of a stuck cluster waited in vain after the heal.
pub(crate) fn unanswered<'a, N: Node>(config: &Config, outcome: &'a Outcome<N>) -> Vec<&'a ClientCall<N>> {
    let Liveness::Stuck { within: since_heal, .. } = outcome.liveness else { return Vec::new() };
    // An older call was given up before the heal.
    let max_age = since_heal + config.client.give_up_after;
    outcome
        .calls
        .iter()
        .filter(|call| call.returned.is_none() && outcome.end - call.called <= max_age)
        .collect()
}

/// Describes the liveness phase of a timed run, whatever its result.
pub(crate) fn describe<A: Simulated>(config: &Config, outcome: &Outcome<A::Node>) -> String {
    match &outcome.liveness {
        Liveness::Live { all_after, .. } if outcome.liveness.is_overloaded(&config.liveness) => format!(
            "overloaded, but not stuck: the load was stopped at the deadline of {:?}, and the calls were answered {:.3} s after the heal",
            config.liveness.within,
            all_after.as_secs_f64()
        ),
        liveness => describe_liveness(liveness) + &describe_unanswered::<A>(&unanswered(config, outcome)),
    }
}

/// Returns a clause about the unanswered calls, which is empty if there are none.
fn describe_unanswered<A: Simulated>(unanswered: &[&ClientCall<A::Node>]) -> String {
    let Some(ClientCall { client, request, reached, .. }) = unanswered.first() else { return String::new() };
    let request = truncated(&without_padding(&A::format_request(request)), 80);
    let undelivered_note = if *reached { "" } else { ", which reached no node" };
    let others = match unanswered.len() - 1 {
        0 => String::new(),
        1 => "; 1 other call is also unanswered".to_owned(),
        more => format!("; {more} other calls are also unanswered"),
    };
    format!(": {client} got no response to {request}{undelivered_note}{others}")
}

/// Describes the result of the liveness phase in one sentence.
pub(crate) fn describe_liveness(liveness: &Liveness) -> String {
    match liveness {
        Liveness::NotJudged => "not checked: the run ended before the liveness phase".to_owned(),
        Liveness::TooFewLeft { ended: failed_nodes } => {
            format!("not checked: {}", too_few_left(*failed_nodes))
        }
        Liveness::Live { first_commit_after, all_after, .. } => format!(
            "the first new operation took effect {:.3} s after the heal, all after {:.3} s",
            first_commit_after.as_secs_f64(),
            all_after.as_secs_f64()
        ),
        Liveness::Stuck { .. } | Liveness::Unsettled { .. } => {
            stall_violation(liveness, "").map(|violation| violation.message().to_owned()).unwrap_or_default()
        }
    }
}

/// Explains why liveness is not checked after this many permanent failures.
pub(super) fn too_few_left(failed: u32) -> String {
    format!("{failed} nodes failed permanently, which is more than the cluster tolerates")
}
