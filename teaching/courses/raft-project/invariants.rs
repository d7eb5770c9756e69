//! Checks the handout's rules after each step. It sees only each server's view, the terms of its entries, its
//! store and its effects.
//!
//! The checks do not wait for a bug to reach a client. A commit fails as soon as a server without the entry
//! could still be elected, and a missing write fails as soon as a copy that is booted from the disk knows too
//! little.
use std::collections::BTreeMap;

use raft_project::View;
use synod_lab::{NodeId, Nodes, Observer, Place, Step, StepKind, Violation};
use synod_teaching_judge::describe_stall;

use crate::{
    elections::{ELECTION_SAFETY, Elections, TERMS, VOTES},
    late_copies::LateCopies,
    log::{COMMITMENT, Committed},
    restarts::{self, Restarts},
    shared::{
        answers::{Answers, FRESH_READS, ONE_RESULT},
        checks::{Checked, PERSISTENCE, VIEW, caught},
        hosted::Hosted,
        milestone::Milestone,
        stores::MACHINE_SAFETY,
    },
    stall::stall,
};

pub(crate) const PROPERTIES: &[&str] =
    &[VIEW, TERMS, ELECTION_SAFETY, VOTES, COMMITMENT, MACHINE_SAFETY, FRESH_READS, ONE_RESULT, PERSISTENCE];

/// The rules speak of the whole run, which no server remembers.
#[derive(Clone, Default)]
pub(crate) struct History {
    views: BTreeMap<NodeId, View>,
    elections: Elections,
    committed: Committed,
    late_copies: LateCopies,
    restarts: Restarts,
    answers: Answers,
}

impl Observer<Hosted> for History {
    fn observe(&mut self, step: &Step<'_, Hosted>, nodes: Nodes<'_, Hosted>) -> Checked {
        self.answers.note_call(&step.what, self.committed.len());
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
            && Milestone::Log.is_reached()
        {
            self.answers.check(id, server, effects)?;
            self.late_copies.check(id, input, server)?;
        }

        if Milestone::Crashes.is_reached() {
            restarts::check_early_vote(id, before.as_ref(), server, &self.elections)?;
            self.restarts.check(id, &step.what, nodes, &self.elections, &mut self.committed)?;
        }

        describe_stall(|is_healed| {
            let servers: Vec<_> = nodes.iter().filter(|(id, _)| is_healed(*id)).collect();
            caught(|| stall(&servers)).ok()
        });
        Ok(())
    }
}
