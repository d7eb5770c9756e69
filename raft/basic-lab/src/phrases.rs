//! Says in plain words what a server does, where an event's own caption is too terse for a student.
use synod::prelude::{Effect, Input, Step, StepKind};

use crate::{
    KvServer,
    raft::{Action, Rpc},
};

pub(super) fn phrase(step: &Step<'_, KvServer>, event: &Action) -> Option<String> {
    use Action::*;
    Some(match event {
        BecomeLeader { term } => format!("becomes the leader of term {term}"),
        HandleAppendEntries => verdict_on_entries(step)?,
        _ => return None,
    })
}

/// The action does not say whether the server has accepted the entries, so this reads the request and the
/// reply.
fn verdict_on_entries(step: &Step<'_, KvServer>) -> Option<String> {
    let StepKind::Handled { input, view, .. } = &step.what else { return None };
    let Input::Message(_, Rpc::AppendEntries(request)) = &**input else { return None };
    let is_accepted = step
        .what
        .effects()
        .iter()
        .any(|effect| matches!(effect, Effect::Send(_, Rpc::AppendEntriesReply { success: true, .. })));

    let previous = request.prev_log_index;
    Some(match request.entries.len() {
        _ if request.term < view.current_term => {
            format!("rejects the message: term {} is over", request.term)
        }
        _ if !is_accepted => {
            format!("rejects the message: it has no entry {previous} of term {}", request.prev_log_term)
        }
        0 => return None,
        1 => format!("accepts entry {}", previous + 1),
        count => format!("accepts entries {} to {}", previous + 1, previous + count),
    })
}
