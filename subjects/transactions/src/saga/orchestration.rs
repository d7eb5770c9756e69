//! Orchestration: the home is the saga execution component. It logs each task before it sends the command,
//! and repeats the command until the participant answers. After a crash it goes on from its log (§5).
use alloc::{vec, vec::Vec};

use synod_protocol::{ClientId, Effects, NodeId};

use super::{Change, Outcome, SagaEvent, SagaId, SagaMessage, Server, Step, Task, Timer, Token};

impl Server {
    /// Sends the token's task to its participant, or answers the client if the saga has ended.
    pub(super) fn command(&self, token: &Token, out: &mut Effects<Self>) {
        let Token { saga, task, .. } = *token;
        let Some(step) = token.step() else {
            out.cancel_timer(Timer::Again(saga.client));
            out.cancel_timer(Timer::Deadline(saga.client));
            return self.answer(token, out);
        };
        out.send(self.config.owner(step.key()), SagaMessage::Command { saga, task, step });
        self.try_again_later(saga.client, out);
    }

    pub(super) fn on_command(&mut self, saga: SagaId, task: Task, step: Step, out: &mut Effects<Self>) {
        let (outcome, change) = self.perform(saga, task, step, out);
        self.write(Vec::from_iter(change), out);
        out.send(self.config.home(saga.client), SagaMessage::Reply { saga, task, outcome });
    }

    /// Spec: Saga!Advance
    pub(super) fn on_reply(
        &mut self,
        from: NodeId,
        saga: SagaId,
        task: Task,
        outcome: &Outcome,
        out: &mut Effects<Self>,
    ) {
        let is_awaited = |token: &&Token| token.saga == saga && token.task == task;
        let token =
            self.running(saga.client).filter(is_awaited).filter(|it| self.config.receiver(it) == from);
        let Some(next) = token.and_then(|token| token.after(outcome, self.config.marks)) else { return };
        out.note(SagaEvent::Advanced { saga, task: next.task });
        self.write(vec![Change::Logged(next.clone())], out);
        self.command(&next, out);
    }

    /// A timeout means "unknown", so the step in question is compensated, too. The pivot has no compensation,
    /// so the orchestrator waits for its answer.
    ///
    /// Spec: Saga!TimeOut
    pub(super) fn on_deadline(&mut self, client: ClientId, out: &mut Effects<Self>) {
        let Some(token @ &Token { saga, task: Task::Do(index), .. }) = self.running(client) else { return };
        if index >= token.plan.pivot_under(self.config.marks) {
            return;
        }
        let next = Token { task: Task::Undo(index), ..token.clone() };
        out.note(SagaEvent::TimedOut { saga, index });
        self.write(vec![Change::Logged(next.clone())], out);
        self.command(&next, out);
    }

    /// Sends the commands of all running sagas again after a boot.
    pub(super) fn recover(&self, out: &mut Effects<Self>) {
        for token in self.sagas() {
            self.command(token, out);
            out.set_timer(Timer::Deadline(token.saga.client), self.config.deadline..self.config.deadline * 2);
        }
    }
}
