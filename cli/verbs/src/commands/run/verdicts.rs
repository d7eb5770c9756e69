//! Groups the verdicts on the properties of a run into the lines of its report.
use synod_lab_core::{
    promise::{History, Judged},
    protocol::verdicts::{Verdict, Verdicts},
    run::Run,
    verdict::{CONFIRMED_READS, LIVENESS, TERMINATION},
};
use synod_protocol::Violation;
use synod_simulator::{AVAILABILITY, CONVERGENCE, STABLE_LEADER};

/// The verdict on a group of properties.
pub(super) struct Line {
    pub(super) name: &'static str,
    /// `None`: some property of the group was not checked, and none is violated.
    pub(super) holds: Option<bool>,
    /// The explanation, which may have several lines.
    pub(super) why: String,
}

/// The further lines of an explanation begin below its first one.
const NEXT_LINE: &str = "\n                   ";

/// Returns the lines on the invariants, on liveness, on convergence if the algorithm has that property, and
/// on the promise to clients.
pub(super) fn lines(run: &Run) -> Vec<Line> {
    let verdicts = &run.verdicts;
    let line = |name, property, when_it_holds: &str| {
        let (holds, why) = match verdicts.get(property)? {
            Verdict::Holds => (Some(true), when_it_holds.to_owned()),
            Verdict::NotChecked(reason) => (None, format!("not checked: {reason}")),
            Verdict::Violated(message) => (Some(false), message.clone()),
            _ => return None,
        };
        Some(Line { name, holds, why })
    };

    let liveness = if run.liveness.is_stuck() {
        Some(Line { name: "liveness", holds: Some(false), why: run.after_the_heal.clone() })
    } else {
        line("liveness", LIVENESS, &run.after_the_heal)
    };
    let promise = match &run.promise {
        (name, Judged::Broken(message)) => Some(Line { name, holds: Some(false), why: message.clone() }),
        (name, Judged::Undecided(why)) => {
            Some(Line { name, holds: None, why: format!("not decided: {why}") })
        }
        (name, Judged::Kept(how)) if promises_nothing(run) => {
            Some(Line { name, holds: Some(true), why: how.clone() })
        }
        (name, Judged::Kept(how)) => line(name, run.property, how),
    };
    let convergence = line("convergence", CONVERGENCE, "all nodes converged after the faults ended");
    let availability = line(
        "availability",
        AVAILABILITY,
        "no outage exceeded require.max_outage between the first success or fault and the heal",
    );
    let leader = line("stable leader", STABLE_LEADER, "the leader stayed until the heal");

    // Confirmed Reads counts as an invariant.
    // If it was not checked, it gets its own line, so that the other invariants still show as holding.
    let reads = line("confirmed reads", CONFIRMED_READS, "")
        .filter(|it| it.holds.is_none() && run.violation.is_none());
    let has_own_line = |name: &str| {
        [LIVENESS, TERMINATION, CONVERGENCE, AVAILABILITY, STABLE_LEADER, run.property].contains(&name)
            || name == CONFIRMED_READS && reads.is_some()
    };
    let invariants = of_invariants(&verdicts.only(&|name| !has_own_line(name)), run.violation.as_ref());
    [Some(invariants), liveness, convergence, availability, leader, promise, reads]
        .into_iter()
        .flatten()
        .collect()
}

/// Returns whether the algorithm makes no promise that a history could break.
pub(super) fn promises_nothing(run: &Run) -> bool {
    matches!(run.history, History::Nothing(_))
}

fn of_invariants(verdicts: &Verdicts, violation: Option<&Violation>) -> Line {
    let violated = violation.filter(|it| verdicts.get(&it.property).is_some()).map(Violation::to_string);
    let holding = verdicts.holding();
    let skipped = verdicts.not_checked();

    let (holds, why) = match (violated, &holding[..], &skipped[..]) {
        (Some(violation), ..) => (Some(false), violation),
        (None, [], []) => {
            (None, "not checked: the algorithm declares none; no assertion of a node failed".to_owned())
        }
        (None, _, []) => (Some(true), "hold at every step".to_owned()),
        (None, ..) => {
            let mut lines: Vec<String> =
                skipped.iter().map(|(names, reason)| format!("not checked: {names}: {reason}")).collect();
            if !holding.is_empty() {
                lines.push(format!("hold: {}", holding.join(", ")));
            }
            (None, lines.join(NEXT_LINE))
        }
    };
    Line { name: "invariants", holds, why }
}
