//! Checks each answer to a client when the server gives it. The clients' history shows these bugs only in
//! some runs.
use std::collections::BTreeMap;

use synod_kv::{Command, Output};
use synod_lab::{Answer, Caller, ClientId, Effect, NodeId, StepKind, Violation};

use super::{checks::Checked, hosted::Hosted};

pub(crate) const FRESH_READS: &str = "Fresh Reads";
pub(crate) const ONE_RESULT: &str = "One Result for a Write";

#[derive(Clone, Default)]
pub(crate) struct Answers {
    /// The number of each client's latest read, and how many entries were committed when it began.
    reads: BTreeMap<ClientId, (u64, usize)>,
    /// The number of each client's latest answered write, and its result.
    results: BTreeMap<ClientId, (u64, Output)>,
}

impl Answers {
    /// Notes the beginning of a read, if this step is one. A retry does not move the beginning.
    pub(crate) fn note_call(&mut self, step: &StepKind<'_, Hosted>, committed: usize) {
        if let StepKind::Called { caller, request, .. } = step
            && matches!(**request, Command::Get { .. })
            && self.reads.get(&caller.client).is_none_or(|(number, _)| *number < caller.number)
        {
            self.reads.insert(caller.client, (caller.number, committed));
        }
    }

    /// Lets open reads ignore the log from this position on. Only the grader of Paxos needs that.
    #[allow(dead_code)]
    pub(crate) fn roll_back(&mut self, first_lost: usize) {
        for (_, committed) in self.reads.values_mut() {
            *committed = (*committed).min(first_lost - 1);
        }
    }

    /// Checks the answers among the effects of a step.
    pub(crate) fn check(&mut self, id: NodeId, server: &Hosted, effects: &[Effect<Hosted>]) -> Checked {
        for effect in effects {
            if let Effect::Reply(caller, Answer::Done(output)) = effect {
                self.check_read(id, server, caller)?;
                self.check_result(id, caller, output)?;
            }
        }
        Ok(())
    }

    /// Fails if a leader answers a read from an outdated store, whichever key the missing entries write.
    fn check_read(&self, id: NodeId, server: &Hosted, caller: &Caller) -> Checked {
        let Some(&(number, committed)) = self.reads.get(&caller.client) else { return Ok(()) };
        let applied = server.view.last_applied;
        if server.is_leader() && number == caller.number && applied < committed {
            let message = format!(
                "{id} answers a read of {} when its `last_applied` is {applied}. When the read began, the log was already final up to {committed}",
                caller.client
            );
            return Err(Violation::new(FRESH_READS, message));
        }
        Ok(())
    }

    /// Fails if a write gets two different answers. Its client sees only the first that arrives.
    fn check_result(&mut self, id: NodeId, caller: &Caller, output: &Output) -> Checked {
        if matches!(output, Output::Value(_)) {
            return Ok(());
        }

        if let Some((number, first)) = self.results.insert(caller.client, (caller.number, output.clone()))
            && number == caller.number
            && first != *output
        {
            let message = format!(
                "{id} answers call {number} of {} with {output:?}, but an earlier answer to this call was {first:?}",
                caller.client
            );
            return Err(Violation::new(ONE_RESULT, message));
        }
        Ok(())
    }
}
