//! Tries a crash after each record and each message: it boots a copy of the server from the disk, and checks what that copy knows.
use std::{
    collections::BTreeMap,
    panic::{self, AssertUnwindSafe},
    sync::Arc,
};

use raft_project::View;
use synod_lab::{Durable, Effect, NodeId, Nodes, StepKind, Violation};

use crate::{elections::Elections, erased::Disk, hosted::Hosted, invariants::Checked, log::Committed};

pub(crate) const PERSISTENCE: &str = "Write Before You Send";

/// A copy is booted after each record only while the log is this short, because a boot reads the whole disk.
const SHORT_LOG: usize = 24;

#[derive(Clone, Default)]
pub(crate) struct Restarts(BTreeMap<NodeId, Running>);

/// A server since its latest boot.
#[derive(Clone)]
struct Running {
    /// All its records, also those that are not yet synced.
    disk: Disk,
    /// A copy that was booted from `disk`, unless the log is long.
    copy: Option<Arc<Hosted>>,
    /// A view with the term and the vote that other servers may know of.
    promised: View,
}

impl Restarts {
    /// Checks a step in which this server has booted or handled an input.
    pub(crate) fn check(
        &mut self,
        id: NodeId,
        step: &StepKind<'_, Hosted>,
        nodes: Nodes<'_, Hosted>,
        elections: &Elections,
        committed: &mut Committed,
    ) -> Checked {
        let Some(server) = nodes.get(id) else { return Ok(()) };
        let view = server.view;
        if let StepKind::Booted { durable, .. } = step {
            if let Some(led) = elections.last_led(id).filter(|led| *led > view.current_term) {
                let message =
                    format!("{id} has led term {led}, and is in term {} after a restart", view.current_term);
                return Err(Violation::new(PERSISTENCE, message));
            }
            let disk = durable.cloned().unwrap_or_default();
            self.0.insert(id, Running { disk, copy: None, promised: View::default() });
        }
        let Some(running) = self.0.get_mut(&id) else { return Ok(()) };
        let effects = step.effects();
        let is_short = view.last_log_index - view.snapshot_index <= SHORT_LOG;
        let promise = |view: &View| (view.current_term, view.voted_for);
        let last_send = effects.iter().rposition(|effect| matches!(effect, Effect::Send(to, _) if *to != id));
        // A vote must be written before the message that casts it. A server may send before it enters a term, so a term alone is only
        // due at the end of the step.
        let due =
            last_send.map(|last_send| if view.voted_for.is_some() { last_send } else { effects.len() - 1 });
        for (nth, effect) in effects.iter().enumerate() {
            if let Effect::Persist(record) = effect {
                explained(id, "after one of the records of its last step", || {
                    running.disk.apply(record);
                    running.copy = is_short.then(|| Arc::new(server.restarted(id, &running.disk)));
                    let Some(copy) = &running.copy else { return Ok(()) };
                    remembers(id, &running.promised, &copy.view, elections)?;
                    committed.check_server(id, None, copy).map_err(|violation| violation.message().to_owned())
                })?;
            }
            if Some(nth) == due && promise(&view) != promise(&running.promised) {
                running.promised = view;
                explained(id, "after the last message of its last step", || {
                    remembers(id, &view, &server.restarted(id, &running.disk).view, elections)
                })?;
            }
        }
        // A server without a copy counts as having the committed entries.
        let copies = nodes.iter().filter_map(|(id, _)| Some((id, &**self.0.get(&id)?.copy.as_ref()?)));
        committed.check_majority(copies, server.config.members.len(), "would lack it after a restart")
    }
}

/// Fails if a restarted server lacks the term or the vote with which it has sent a message.
fn remembers(id: NodeId, promised: &View, restarted: &View, elections: &Elections) -> Result<(), String> {
    let term = promised.current_term;
    // A design may note the term's leader as its vote, without a write.
    let is_only_noted = |vote| elections.has_won(vote, term) && !elections.has_counted(id, vote, term);
    if is_only_noted(restarted.voted_for) && restarted.current_term == term {
        return Ok(());
    }
    match promised.voted_for.filter(|_| !is_only_noted(promised.voted_for)) {
        _ if restarted.current_term < term => Err(format!(
            "it would be in term {}, although it has sent a message in term {term}",
            restarted.current_term
        )),
        Some(chosen) if restarted.current_term == term && restarted.voted_for != Some(chosen) => {
            Err(format!("it would not know that it has voted for {chosen} in term {term}"))
        }
        _ => Ok(()),
    }
}

/// Runs the student's code on a copy of a disk, and says in a failure that it is about a restart.
fn explained(id: NodeId, when: &str, check: impl FnOnce() -> Result<(), String>) -> Checked {
    let result = panic::catch_unwind(AssertUnwindSafe(check)).unwrap_or_else(|panic| {
        let text = panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref().copied());
        Err(format!("your code would panic: {}", text.unwrap_or("without a message")))
    });
    result.map_err(|why| Violation::new(PERSISTENCE, format!("if {id} crashed and restarted {when}, {why}")))
}
