//! Checks the handout's rules after each step. It sees only each server's view, the terms of its entries, its store and its effects.
//!
//! The checks do not wait for a bug to reach a client. A commit fails as soon as a server without the entry could still be elected, and a
//! missing write fails as soon as a copy that is booted from the disk knows too little.
use std::{collections::BTreeMap, sync::Arc};

use raft_project::View;
use synod_lab::{Durable, Effect, NodeId, Nodes, Observer, Place, Step, StepKind, Violation};

use crate::{
    elections::{ELECTION_SAFETY, Elections, VOTES},
    erased::Disk,
    hosted::Hosted,
    log::{COMMITMENT, Committed, MACHINE_SAFETY, VIEW},
    milestone::Milestone,
};

const PERSISTENCE: &str = "Write Before You Send";

pub(crate) const PROPERTIES: &[&str] =
    &[VIEW, ELECTION_SAFETY, VOTES, COMMITMENT, MACHINE_SAFETY, PERSISTENCE];

pub(crate) type Checked = Result<(), Violation>;

/// A copy is booted after each record only while the log is this short, because a boot reads the whole disk.
const SHORT_LOG: usize = 24;

/// The rules speak of the whole run, which no server remembers.
#[derive(Clone, Default)]
pub(crate) struct History {
    elections: Elections,
    committed: Committed,
    running: BTreeMap<NodeId, Running>,
}

/// What the judge knows of a server since it booted.
#[derive(Clone)]
struct Running {
    view: View,
    /// All its records, also those that are not yet synced.
    disk: Disk,
    /// A copy that was booted from `disk`, unless the log is long.
    restarted: Option<Arc<Hosted>>,
    /// The view at the latest message for which the term and the vote were found on the disk.
    verified: View,
}

impl Observer<Hosted> for History {
    fn observe(&mut self, step: &Step<'_, Hosted>, nodes: Nodes<'_, Hosted>) -> Checked {
        let Place::Node(id) = step.place else { return Ok(()) };
        let before = match (&step.what, self.running.get(&id)) {
            (StepKind::Booted { view, durable, .. }, _) => {
                let disk = durable.cloned().unwrap_or_default();
                self.running
                    .insert(id, Running { view: *view, disk, restarted: None, verified: View::default() });
                None
            }
            (StepKind::Handled { .. }, Some(running)) => Some(running.view),
            _ => return Ok(()),
        };
        let Some(server) = nodes.get(id) else { return Ok(()) };
        let committed_before = self.committed.len();
        if before != Some(server.view) {
            self.committed.check_server(id, before.as_ref(), server)?;
            self.elections.check(id, before.as_ref(), server)?;
            self.committed.check_cluster(nodes, server.config.members.len())?;
        }
        let has_written = step.what.effects().iter().any(|effect| matches!(effect, Effect::Persist(_)));
        self.running.entry(id).and_modify(|running| running.view = server.view);
        if Milestone::Persistence.is_reached() {
            self.check_writes(id, server, step.what.effects())?;
            if has_written || self.committed.len() > committed_before {
                self.check_disks(nodes, server.config.members.len())?;
            }
        }
        Ok(())
    }
}

impl History {
    /// Tries a crash after each record of a step, and after its last message to another server.
    fn check_writes(&mut self, id: NodeId, server: &Hosted, effects: &[Effect<Hosted>]) -> Checked {
        let Some(running) = self.running.get_mut(&id) else { return Ok(()) };
        let view = server.view;
        let last_send = effects.iter().rposition(|effect| matches!(effect, Effect::Send(to, _) if *to != id));
        for (nth, effect) in effects.iter().enumerate() {
            if let Effect::Persist(record) = effect {
                let is_short = view.last_log_index - view.snapshot_index <= SHORT_LOG;
                running.restarted = None;
                as_after_a_crash(id, || {
                    running.disk.apply(record);
                    running.restarted = is_short.then(|| Arc::new(server.restarted(id, &running.disk)));
                    running
                        .restarted
                        .as_ref()
                        .map_or(Ok(()), |copy| self.committed.check_server(id, None, copy))
                })?;
            }
            let promise = |view: &View| (view.current_term, view.voted_for);
            if Some(nth) == last_send && promise(&view) != promise(&running.verified) {
                running.verified = view;
                let on_disk = as_after_a_crash(id, || Ok(server.restarted(id, &running.disk).view))?;
                let needs_vote = !self.elections.has_won(view.voted_for, view.current_term);
                check_promise(id, &view, &on_disk, needs_vote)?;
            }
        }
        Ok(())
    }

    /// Checks that the committed entries would be on a majority if all servers restarted. A server without a copy counts as having them.
    fn check_disks(&self, nodes: Nodes<'_, Hosted>, members: usize) -> Checked {
        let copies =
            nodes.iter().filter_map(|(id, _)| Some((id, &**self.running.get(&id)?.restarted.as_ref()?)));
        self.committed.check_majority(copies, members, "would lack it after a restart")
    }
}

/// Fails if a server sends a message while its term or its vote is only in memory.
fn check_promise(id: NodeId, view: &View, on_disk: &View, needs_vote: bool) -> Checked {
    let term = view.current_term;
    let forgets = match view.voted_for.filter(|_| needs_vote) {
        _ if on_disk.current_term < term => format!("be in term {} again", on_disk.current_term),
        Some(chosen) if on_disk.current_term == term && on_disk.voted_for != Some(chosen) => {
            format!("not know that it voted for {chosen}")
        }
        _ => return Ok(()),
    };
    let message = format!(
        "{id} sends a message in term {term}. If it restarted from the records before that message, it would {forgets}"
    );
    Err(Violation::new(PERSISTENCE, message))
}

/// Runs the student's code on a copy of a disk, and says in a failure that it is about a restart.
fn as_after_a_crash<T>(id: NodeId, check: impl FnOnce() -> Result<T, Violation>) -> Result<T, Violation> {
    let why = match std::panic::catch_unwind(std::panic::AssertUnwindSafe(check)) {
        Ok(Ok(result)) => return Ok(result),
        Ok(Err(violation)) => violation.message().to_owned(),
        Err(panic) => {
            let text = panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref().copied());
            format!("your code would panic: {}", text.unwrap_or("without a message"))
        }
    };
    Err(Violation::new(
        PERSISTENCE,
        format!("if {id} restarted after one of the records of its last step, {why}"),
    ))
}
