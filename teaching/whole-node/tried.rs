//! Rows of a diagram for the steps that a check has tried on a copy of a server.
use synod_lab::{Effect, Effects, Input, NodeId, Simulated, Time, readable};
use synod_teaching_judge::TriedStep;

use super::{checks::caught, hosted::Hosted, simulated::Yours};

const MAX_INPUT: usize = 120;

/// Lets a copy handle an input, and returns the row of that step.
pub(crate) fn row(id: NodeId, copy: &mut Hosted, now: Time, input: &Input<Hosted>) -> TriedStep {
    let (from, mut text) = match input {
        Input::Message(from, packet) => (Some(*from), Yours::label(packet)),
        Input::Timer(timer) => (None, format!("{} fires", readable(timer))),
        Input::Request(caller, command) => (None, format!("{} asks: {command}", caller.client)),
    };

    // A message may carry a whole log.
    if let Some((end, _)) = text.char_indices().nth(MAX_INPUT) {
        text.replace_range(end.., "…");
    }

    let mut out = Effects::default();
    let has_panicked = caught(|| out.step(now, copy, input)).is_err();
    for effect in out.as_slice() {
        if let Effect::Event(change) = effect
            && let Some(caption) = Yours::caption(change)
        {
            text += &format!("; {caption}");
        }
    }
    TriedStep { at: Some(id), from, mark: if has_panicked { "✗" } else { "●" }, text }
}

/// Returns the rows of a crash and a restart. `when` says at which point of its last step the server crashes.
pub(crate) fn restart(id: NodeId, when: &str) -> Vec<TriedStep> {
    let row = |mark, text| TriedStep { at: Some(id), from: None, mark, text };
    vec![row("✗", format!("CRASHES {when}")), row("▲", "restarts".to_owned())]
}
