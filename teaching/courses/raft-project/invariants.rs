//! Checks the handout's rules after each step. It sees only each server's view, the terms of its entries, its
//! store and its effects.
//!
//! The checks do not wait for a bug to reach a client. A commit fails as soon as a server without the entry
//! could still be elected, and a missing write fails as soon as a copy that is booted from the disk knows too
//! little.
use std::{
    collections::BTreeMap,
    panic::{self, AssertUnwindSafe},
};

use raft_project::{Index, View};
use synod_kv::{Command, Output};
use synod_lab::{Answer, ClientId, Effect, NodeId, Nodes, Observer, Place, Step, StepKind, Violation};

use crate::{
    elections::{ELECTION_SAFETY, Elections, TERMS, VOTES},
    hosted::Hosted,
    late_copies::LateCopies,
    log::{COMMITMENT, Committed, MACHINE_SAFETY, VIEW},
    milestone::Milestone,
    restarts::{PERSISTENCE, Restarts},
};

pub(crate) const FRESH_READS: &str = "Fresh Reads";
pub(crate) const ONE_RESULT: &str = "One Result for a Write";

pub(crate) const PROPERTIES: &[&str] =
    &[VIEW, TERMS, ELECTION_SAFETY, VOTES, COMMITMENT, MACHINE_SAFETY, FRESH_READS, ONE_RESULT, PERSISTENCE];

pub(crate) type Checked = Result<(), Violation>;

/// The rules speak of the whole run, which no server remembers.
#[derive(Clone, Default)]
pub(crate) struct History {
    views: BTreeMap<NodeId, View>,
    elections: Elections,
    committed: Committed,
    late_copies: LateCopies,
    restarts: Restarts,
    /// The number of each client's latest read, and how many entries were committed when it began.
    reads: BTreeMap<ClientId, (u64, Index)>,
    /// The number of each client's latest answered write, and its result.
    results: BTreeMap<ClientId, (u64, Output)>,
}

impl Observer<Hosted> for History {
    fn observe(&mut self, step: &Step<'_, Hosted>, nodes: Nodes<'_, Hosted>) -> Checked {
        if let StepKind::Called { caller, request, .. } = &step.what
            && matches!(**request, Command::Get { .. })
            && self.reads.get(&caller.client).is_none_or(|(number, _)| *number < caller.number)
        {
            self.reads.insert(caller.client, (caller.number, self.committed.len()));
        }
        let Place::Node(id) = step.place else { return Ok(()) };
        let Some(server) = nodes.get(id) else { return Ok(()) };
        let before = match &step.what {
            StepKind::Booted { .. } => None,
            StepKind::Handled { .. } => self.views.get(&id).copied(),
            _ => return Ok(()),
        };
        if before != Some(server.view) {
            self.views.insert(id, server.view);
            let committed_before = self.committed.len();
            caught(|| self.committed.check_server(id, before.as_ref(), server)).map_err(|panic| {
                let message = format!(
                    "`term_at` or `store` of {id} panics, although its `view()` is {:?}: {panic}",
                    server.view
                );
                Violation::new(VIEW, message)
            })??;
            self.elections.check(id, before.as_ref(), server)?;
            self.committed.check_cluster(
                nodes,
                server.config.members.len(),
                self.committed.len() > committed_before,
            )?;
        }
        if let StepKind::Handled { input, effects, .. } = &step.what
            && Milestone::Replication.is_reached()
        {
            self.check_reads(id, server, effects)?;
            self.check_results(id, effects)?;
            self.late_copies.check(id, input, server)?;
        }
        if Milestone::Persistence.is_reached() {
            self.restarts.check(id, &step.what, nodes, &self.elections, &mut self.committed)?;
        }
        Ok(())
    }
}

impl History {
    /// Fails if a write gets two different answers. Its client hears only the first that arrives, so a
    /// history seldom shows this.
    fn check_results(&mut self, id: NodeId, effects: &[Effect<Hosted>]) -> Checked {
        for effect in effects {
            if let Effect::Reply(caller, Answer::Done(output)) = effect
                && !matches!(output, Output::Value(_))
                && let Some((number, first)) =
                    self.results.insert(caller.client, (caller.number, output.clone()))
                && number == caller.number
                && first != *output
            {
                let message = format!(
                    "{id} answers call {number} of {} with {output:?}, and it was answered with {first:?} before",
                    caller.client
                );
                return Err(Violation::new(ONE_RESULT, message));
            }
        }
        Ok(())
    }

    /// Fails if a leader answers a read from an outdated store, whichever key the missing entries write.
    fn check_reads(&self, id: NodeId, server: &Hosted, effects: &[Effect<Hosted>]) -> Checked {
        let applied = server.view.last_applied;
        for effect in effects.iter().filter(|_| server.is_leader()) {
            if let Effect::Reply(caller, Answer::Done(_)) = effect
                && let Some(&(number, committed)) = self.reads.get(&caller.client)
                && number == caller.number
                && applied < committed
            {
                let message = format!(
                    "{id} answers a read of {} after it has applied {applied} entries, but {committed} were committed when the read began",
                    caller.client
                );
                return Err(Violation::new(FRESH_READS, message));
            }
        }
        Ok(())
    }
}

/// Runs the student's code outside of a step, and returns the message of its panic.
pub(crate) fn caught<T>(run: impl FnOnce() -> T) -> Result<T, String> {
    panic::catch_unwind(AssertUnwindSafe(run)).map_err(|panic| {
        let text = panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref().copied());
        text.unwrap_or("without a message").to_owned()
    })
}
