//! Rumours and SWIM in the lab. This crate lets the harnesses simulate, model-check, validate, measure and
//! draw them.
//!
//! Internal to Synod: what the manual does not show may change in any release.
// This lets the modules below refer to the lab's core as `crate::…`.
use synod_lab_core::*;

pub mod rumour;
pub mod swim;

use rumour::Rumour;
use swim::Swim;

/// The algorithm that `synod run rumour` runs.
pub const RUMOUR: Entry = Entry {
    other_names: &["rumor"],
    ..Entry::of::<Rumour>("updates that spread as epidemics, and anti-entropy (Demers et al. 1987)")
        .with_trace_validation::<Rumour>()
        .with_model_checking::<Rumour>()
};

/// The algorithm that `synod run swim` runs.
pub const SWIM: Entry =
    Entry::of::<Swim>("membership by random probes and suspicion (Das, Gupta & Motivala 2002)")
        .with_trace_validation::<Swim>()
        .with_model_checking::<Swim>();

/// This crate is optimised, so the hot loops are compiled here.
#[used]
static HOT: &[fn()] = &[hot::explored::<Rumour>, hot::explored::<Swim>];

/// Parses a workload whose only parameter is named `known`, a number up to `max`. `expected` describes the
/// valid values for the error message.
fn only_setting(
    words: &load::WorkloadParams,
    known: &'static str,
    (max, expected): (u64, &'static str),
) -> Result<Option<u64>, simulator::KnobError> {
    if let Some(name) = words.keys().find(|name| *name != known) {
        return Err(simulator::KnobError::Load { name: name.clone(), known });
    }
    let Some(value) = words.get(known) else { return Ok(None) };
    match value.trim().parse() {
        Ok(number) if number <= max => Ok(Some(number)),
        _ => Err(simulator::KnobError::Value {
            name: format!("load.{known}"),
            value: value.clone(),
            due: expected,
        }),
    }
}

/// Returns the events of a step.
fn events<'a, N: Node>(step: &'a Step<'_, N>) -> impl Iterator<Item = &'a N::Event> {
    step.what.effects().iter().filter_map(|effect| match effect {
        Effect::Event(event) => Some(event),
        _ => None,
    })
}
