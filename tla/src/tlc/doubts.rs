//! Tests two things that TLC takes on trust when it says that a model holds.
use std::time::{Duration, Instant};

use super::{Settings, run_once};
use crate::{
    Module, Options, TlaError, Verdict, cfg,
    checker::may_do_io,
    eval::Limits,
    report::no_fair_behaviour,
    search::refute_symmetry,
    translate::{SpecError, TranslatedModel, with_a_deep_stack},
};

/// A second search of this many states takes only seconds.
const FEW_STATES: usize = 100_000;

/// Returns the reason if the built-in engine refutes the `SYMMETRY` on the first states.
pub(super) fn asymmetry(module: &Module, model: &TranslatedModel, settings: Settings) -> Option<String> {
    let time = settings.deadline.map_or(Duration::MAX, |end| end.saturating_duration_since(Instant::now()));
    let limits = Limits { states: FEW_STATES, time, ..Limits::of_memory(Options::default().memory) };
    let refute = || Ok::<_, SpecError>(refute_symmetry(model, settings.checks_deadlock, limits));
    with_a_deep_stack(&module.tla, refute).ok()?
}

/// Returns the reason if liveness holds for lack of a fair behaviour, in which case even FALSE holds.
pub(super) fn vacuity(
    module: &Module,
    cfg: &str,
    states: u64,
    settings: Settings,
) -> Result<Option<String>, TlaError> {
    let has_constraints =
        cfg::has_section(cfg, &["CONSTRAINT", "CONSTRAINTS", "ACTION_CONSTRAINT", "ACTION_CONSTRAINTS"]);
    // Without constraints, the verdict is true of the spec in any case, and is not worth a long search.
    if !has_constraints && states > FEW_STATES as u64 || may_do_io(module) {
        return Ok(None);
    }

    let cfg = cfg::without_properties(cfg) + "PROPERTY SynodFalse\n";
    let is_large = states > FEW_STATES as u64;
    let (report, _) = run_once(module, &cfg, Some("SynodFalse == <>[]FALSE"), settings, is_large)?;
    Ok(match report {
        Ok(report) if report.outcome.verdict == Verdict::Holds => {
            Some(no_fair_behaviour(has_constraints).into())
        }
        Err(why) if has_constraints => {
            Some(format!("TLC cannot tell whether a fair behaviour stays within the constraints: {why}"))
        }
        _ => None,
    })
}
