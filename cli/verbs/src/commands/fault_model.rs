//! Explains that a violation is not a bug if it needed faults outside the algorithm's fault model.
use synod_lab_core::{Entry, verdict::faults::happened};
use synod_simulator::{Counts, Fault};

/// Describes the algorithm's assumptions, and the faults of these runs that broke them. Returns `None` if the
/// algorithm tolerates all faults that occurred: then the violation is a bug.
pub(super) fn broken_assumptions(
    entry: &Entry,
    faults: impl Iterator<Item = Fault>,
    counts: &Counts,
) -> Option<String> {
    let is_beyond = |fault: &Fault| !entry.subject.faults.contains(fault);
    let beyond = faults.filter(|fault| is_beyond(fault) && happened(*fault, counts));
    let beyond: Vec<&str> = beyond.map(Fault::name).collect();
    (!beyond.is_empty()).then(|| {
        format!(
            "{} promises this only while {}; faults outside that assumption: {}",
            entry.name(),
            describe(Fault::WITH_WIPE.into_iter().filter(is_beyond)),
            beyond.join(", ")
        )
    })
}

/// Describes the absence of these faults: `no message is lost or late, and no link is cut`.
fn describe(faults: impl Iterator<Item = Fault>) -> String {
    let mut all: Vec<(&str, Vec<&str>)> = Vec::new();
    for (what, how) in faults.map(effect) {
        match all.iter_mut().find(|(known, _)| *known == what) {
            Some((_, hows)) if hows.contains(&how) => {}
            Some((_, hows)) => hows.push(how),
            None => all.push((what, vec![how])),
        }
    }
    let each: Vec<String> =
        all.iter().map(|(what, hows)| format!("no {what} is {}", list(hows, "or"))).collect();
    list(&each, "and")
}

/// Returns the thing that a fault affects, and its state then: a `message` is `lost`.
fn effect(fault: Fault) -> (&'static str, &'static str) {
    match fault {
        Fault::Loss | Fault::Filter => ("message", "lost"),
        Fault::Delay | Fault::Bandwidth | Fault::Clog => ("message", "late"),
        Fault::Duplication => ("message", "repeated"),
        Fault::Partition | Fault::OneWay | Fault::Flapping | Fault::Disconnect => ("link", "cut"),
        Fault::Crash | Fault::CrashLoop | Fault::PowerFailure => ("node", "down"),
        Fault::Pause | Fault::SlowNode => ("node", "slow"),
        Fault::Disk => ("disk", "slow"),
        Fault::FullDisk => ("disk", "full"),
        Fault::FailedSync | Fault::BitRot | Fault::LatentError | Fault::Misdirection => ("disk", "damaged"),
        Fault::Wipe | Fault::OldDisk => ("disk", "replaced"),
        Fault::Torn => ("record", "torn"),
        Fault::Clock | Fault::ClockJump | Fault::ClockStrobe => ("clock", "wrong"),
        _ => ("node", "faulty"),
    }
}

/// `a`, `a or b`, `a, b or c`.
fn list(words: &[impl AsRef<str>], last: &str) -> String {
    let words: Vec<&str> = words.iter().map(AsRef::as_ref).collect();
    match words.split_last() {
        Some((end, words)) if !words.is_empty() => format!("{} {last} {end}", words.join(", ")),
        _ => words.concat(),
    }
}
