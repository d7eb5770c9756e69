//! Each client has one node, its home, which logs its sagas and answers its calls (Garcia-Molina and Salem
//! 1987, §4). A repeated call finds its saga in the log, and starts no second one.
use alloc::{sync::Arc, vec, vec::Vec};

use synod_protocol::{Caller, ClientId, Effects};

use super::{Change, Plan, Response, SagaEvent, SagaId, Server, Style, Task, Timer, Token};

impl Server {
    pub(super) fn on_call(&mut self, caller: Caller, plan: &Plan, out: &mut Effects<Self>) {
        let home = self.config.home(caller.client);
        if home != self.id {
            return out.redirect(caller, Some(home));
        }
        match self.state.log.get(&caller.client).map(|token| (token.saga.number, token.response())) {
            Some((latest, Some(response))) if latest == caller.number => out.reply(caller, response),
            Some((latest, _)) if latest > caller.number => {}
            // A later call waits, too, because participants detect duplicates only for a client's latest
            // saga.
            Some((_, None)) => {}
            _ => match plan.validate() {
                Ok(()) => self.begin(SagaId { client: caller.client, number: caller.number }, plan, out),
                Err(why) => out.reply(caller, Response::Invalid(why)),
            },
        }
    }

    /// Spec: Saga!Begin
    fn begin(&mut self, saga: SagaId, plan: &Plan, out: &mut Effects<Self>) {
        out.note(SagaEvent::Began { saga });
        let token = Token { saga, plan: Arc::new(plan.clone()), task: Task::Do(0), reads: Vec::new() };
        let changes = vec![Change::Logged(token.clone())];
        match self.config.style {
            Style::Orchestrated => {
                self.write(changes, out);
                self.command(&token, out);
                out.set_timer(Timer::Deadline(saga.client), self.config.deadline..self.config.deadline * 2);
            }
            Style::Choreographed => self.hand_over(None, changes, Some(token), out),
        }
    }

    /// Returns the client's saga that has not ended.
    pub(super) fn running(&self, client: ClientId) -> Option<&Token> {
        self.state.log.get(&client).filter(|token| token.task.index().is_some())
    }

    /// Answers the client if its saga has ended.
    pub(super) fn answer(&self, token: &Token, out: &mut Effects<Self>) {
        let SagaId { client, number } = token.saga;
        if let Some(response) = token.response() {
            out.reply(Caller { client, number, via: self.id }, response);
        }
    }
}
