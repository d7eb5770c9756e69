//! A caller has a circuit breaker for each callee. One breaker for all would turn the outage of one server
//! into an outage of all.
use synod_protocol::{Effects, NodeId};
use synod_rpc_policies::{Breaker, Ticket};

use crate::{AttemptId, Failure, Rpc, RpcEvent, Timer};

impl Rpc {
    /// Asks the callee's breaker whether an attempt may be sent. Without breakers, the attempt needs no
    /// ticket.
    ///
    /// Spec: Breaker!Admit, Breaker!Reject
    pub(crate) fn admit(
        &mut self,
        to: NodeId,
        attempt: AttemptId,
        out: &mut Effects<Self>,
    ) -> Result<Option<Ticket>, Failure> {
        let Some(closed) = &self.policies.breaker else { return Ok(None) };
        let breaker = self.breakers.entry(to).or_insert_with(|| closed.clone());
        let Some(ticket) = breaker.admit() else {
            out.note(RpcEvent::Rejected { to });
            return Err(Failure::BreakerOpen);
        };
        out.note(RpcEvent::Admitted { to, attempt });
        arm(breaker, to, out);
        Ok(Some(ticket))
    }

    /// Spec: Breaker!Report
    pub(crate) fn report(
        &mut self,
        to: NodeId,
        attempt: AttemptId,
        ticket: Ticket,
        ok: bool,
        out: &mut Effects<Self>,
    ) {
        let breaker = self.breakers.get_mut(&to).expect("a ticket comes from a breaker");
        let was = breaker.circuit();
        breaker.record(ticket, ok);
        out.note(RpcEvent::Reported { to, attempt, ok, was, is: breaker.circuit() });
        arm(breaker, to, out);
    }

    /// Spec: Breaker!Tick
    pub(crate) fn on_breaker_timer(&mut self, to: NodeId, out: &mut Effects<Self>) {
        let breaker = self.breakers.get_mut(&to).expect("only a breaker arms this timer");
        let was = breaker.circuit();
        breaker.on_timer();
        out.note(RpcEvent::Ticked { to, was, is: breaker.circuit() });
        arm(breaker, to, out);
    }
}

fn arm(breaker: &mut Breaker, to: NodeId, out: &mut Effects<Rpc>) {
    if let Some(span) = breaker.take_timer() {
        out.set_timer(Timer::Breaker(to), span..span);
    }
}
