//! A caller: attempts, timeouts, retries, hedges and deadlines.
//!
//! Every open call has an attempt under way or waits for its [`Timer::Retry`], and so every call ends.
//!
//! Callers form a chain of layers, and the last one calls the servers.
//!
//! Of several attempts at one call in a worker, only the latest is answered. A retry spends its token even if
//! a breaker then refuses it.
use alloc::vec::Vec;
use core::time::Duration;

use synod_protocol::{Caller, Effects, NodeId, Time};
use synod_rpc_policies::{Circuit, Hedge, Next, Ticket, draw};

use crate::{AttemptId, CallId, Failure, Message, Outcome, Rpc, RpcEvent, Semantics, Timer};

/// A call that this node makes to the layer below.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Call {
    id: CallId,
    origin: Origin,
    deadline: Option<Time>,
    /// How many attempts were sent.
    made: u32,
    under_way: Vec<Attempt>,
    hedge: Option<Hedge>,
    /// The wait before the latest retry.
    waited: Duration,
}

/// The party that waits for the outcome of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Origin {
    Client(Caller),
    /// An attempt of the layer above. Each becomes a call of its own, so the attempts of all layers multiply.
    Above(NodeId, AttemptId),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Attempt {
    id: AttemptId,
    to: NodeId,
    /// `None` means that there is no breaker.
    ticket: Option<Ticket>,
}

impl Rpc {
    /// Opens a call, which has this much time if it has a deadline.
    ///
    /// Spec: Retry!Open
    pub(crate) fn open(
        &mut self,
        id: CallId,
        origin: Origin,
        left: Option<Duration>,
        out: &mut Effects<Self>,
    ) {
        self.serial += 1;
        let serial = self.serial;
        let hedge = self.policies.hedge;
        let deadline = left.map(|left| out.now().after(left));
        let call =
            Call { id, origin, deadline, made: 0, under_way: Vec::new(), hedge, waited: Duration::ZERO };
        self.calls.insert(serial, call);
        out.note(RpcEvent::Opened { call: id, serial });
        self.policies.budget.on_call();
        self.attempt_or_fail(serial, out);
    }

    /// A caller that refuses its own attempt does not retry: failing fast is the point of a breaker and of a
    /// bulkhead.
    pub(crate) fn attempt_or_fail(&mut self, serial: u64, out: &mut Effects<Self>) {
        match self.attempt(serial, out) {
            Ok(()) => self.arm_hedge(serial, out),
            Err(why) => self.end(serial, Err(why), out),
        }
    }

    /// Sends the next attempt, unless the deadline, the bulkhead or the breaker forbids that.
    ///
    /// Spec: Retry!Attempt
    fn attempt(&mut self, serial: u64, out: &mut Effects<Self>) -> Result<(), Failure> {
        let Call { id: call, deadline, made, .. } = self.calls[&serial];
        let (attempt, to) = (AttemptId { serial, nth: made + 1 }, self.callee(call, made));
        let wait = self.wait_for_answer(deadline, out).ok_or(Failure::Expired)?;
        if !self.policies.bulkhead.try_acquire(to) {
            return Err(Failure::Overloaded);
        }
        // Asks the callee's circuit breaker. If it refuses, the bulkhead gets its permit back.
        let ticket = self.admit(to, attempt, out).inspect_err(|_| self.policies.bulkhead.release(&to))?;
        let open = self.call(serial);
        open.made += 1;
        open.under_way.push(Attempt { id: attempt, to, ticket });
        out.note(RpcEvent::Attempted { call, attempt, to });
        // A tenth is kept back for the network. Otherwise a full queue serves just the attempts whose answers
        // come too late.
        let left = deadline.map(|_| wait - wait / 10);
        out.send(to, Message::Try { call, attempt, left });
        out.set_timer(Timer::Timeout(attempt), wait..wait);
        Ok(())
    }

    /// Returns how long to wait for the answer to a new attempt, or `None` if the deadline has passed.
    fn wait_for_answer(&self, deadline: Option<Time>, out: &mut Effects<Self>) -> Option<Duration> {
        let Some(deadline) = deadline else { return Some(self.config.timeout) };
        let left = deadline - out.now();
        (!left.is_zero()).then_some(left.min(self.config.timeout))
    }

    /// Picks the receiver of an attempt: the next caller, or one of the servers. Only the server that saw a
    /// call can recognise its duplicates, so a retry moves to another server only with at-least-once
    /// semantics.
    fn callee(&self, call: CallId, made: u32) -> NodeId {
        if self.id.0 < self.config.layers {
            return NodeId(self.id.0 + 1);
        }
        let moves = if self.config.semantics == Semantics::AtLeastOnce { made } else { 0 };
        let offset =
            u128::from(call.client.0) + u128::from(call.number) + u128::from(call.part) + u128::from(moves);
        NodeId(self.id.0 + 1 + (offset % u128::from(self.config.nodes - self.id.0)) as u32)
    }

    /// An answer to an attempt that has timed out is dropped, as on a closed connection: the work for it was
    /// wasted.
    pub(crate) fn on_answer(
        &mut self,
        call: CallId,
        attempt: AttemptId,
        outcome: Outcome,
        out: &mut Effects<Self>,
    ) {
        // Serial numbers restart after a crash, so the answer has to name the same call too.
        let is_awaited = |open: &Call| open.id == call && open.under_way.iter().any(|it| it.id == attempt);
        match self.calls.get(&attempt.serial).is_some_and(is_awaited) {
            true => self.settle(attempt, outcome, out),
            false => out.note(RpcEvent::Ignored { call }),
        }
    }

    /// Ends an attempt that is under way, and decides what becomes of its call.
    pub(crate) fn settle(&mut self, attempt: AttemptId, outcome: Outcome, out: &mut Effects<Self>) {
        let open = self.call(attempt.serial);
        let index = open.under_way.iter().position(|it| it.id == attempt).expect("the attempt is under way");
        let (call, Attempt { to, ticket, .. }) = (open.id, open.under_way.remove(index));
        out.note(RpcEvent::Settled { call, attempt, failure: outcome.err() });
        self.release(attempt, to, out);
        let transient = outcome.err().filter(|why| why.is_transient());
        if let Some(ticket) = ticket {
            // The breaker counts only transient failures against the callee.
            self.report(to, attempt, ticket, transient.is_none(), out);
        }
        if outcome.is_ok() {
            self.policies.budget.on_success();
        }
        match transient {
            Some(why) => self.retry(attempt.serial, why, out),
            None => self.end(attempt.serial, outcome, out),
        }
    }

    fn retry(&mut self, serial: u64, why: Failure, out: &mut Effects<Self>) {
        self.policies.budget.on_failure();
        let Call { made, hedge, waited, deadline, .. } = self.calls[&serial];
        if let Some(mut hedge) = hedge {
            let next = hedge.on_failure(|| self.try_hedge(serial, out));
            return self.follow(serial, hedge, next, why, out);
        }

        let unspent = self.policies.budget;
        if !self.may_retry(made) {
            return self.end(serial, Err(why), out);
        }

        let range = self.policies.backoff.wait(made - 1, waited);
        // The top 16 bits of the random number are enough for the jitter.
        let random = if range.is_empty() { 0 } else { u64::from(out.choose(1 << 16)) << 48 };
        let wait = draw(&range, random);
        if deadline.is_some_and(|deadline| deadline <= out.now().after(wait)) {
            self.policies.budget = unspent;
            return self.end(serial, Err(why), out);
        }

        self.call(serial).waited = wait;
        if wait.is_zero() {
            self.attempt_or_fail(serial, out);
        } else {
            out.set_timer(Timer::Retry(serial), wait..wait);
        }
    }

    /// Returns whether a call may be retried after `made` attempts. If so, the budget has been charged.
    fn may_retry(&mut self, made: u32) -> bool {
        made < self.config.attempts && self.policies.budget.try_retry()
    }

    pub(crate) fn on_hedge_timer(&mut self, serial: u64, out: &mut Effects<Self>) {
        let mut hedge = self.calls[&serial].hedge.expect("only a call that hedges has this timer");
        let next = hedge.on_timer(|| self.try_hedge(serial, out));
        self.follow(serial, hedge, next, Failure::TimedOut, out);
    }

    /// Sends a hedge if the policies allow one. A hedge that is not sent costs no token.
    fn try_hedge(&mut self, serial: u64, out: &mut Effects<Self>) -> bool {
        let open = &self.calls[&serial];
        let breaker = self.breakers.get(&self.callee(open.id, open.made));
        // The loser of a race is abandoned, and an abandoned probe opens its breaker again. So a probe does
        // not join a race.
        if !open.under_way.is_empty() && breaker.is_some_and(|it| it.circuit() == Circuit::HalfOpen) {
            return false;
        }
        let unspent = self.policies.budget;
        let is_sent = self.policies.budget.try_retry() && self.attempt(serial, out).is_ok();
        if !is_sent {
            self.policies.budget = unspent;
        }
        is_sent
    }

    /// Stores the call's new hedging state, and acts on its decision. With `Next::Send`, the attempt has
    /// already been sent.
    fn follow(&mut self, serial: u64, hedge: Hedge, next: Next, why: Failure, out: &mut Effects<Self>) {
        self.call(serial).hedge = Some(hedge);
        match next {
            Next::Send => self.arm_hedge(serial, out),
            Next::Wait => {}
            Next::GiveUp => self.end(serial, Err(why), out),
        }
    }

    fn arm_hedge(&self, serial: u64, out: &mut Effects<Self>) {
        if let Some(delay) = self.calls[&serial].hedge.and_then(|hedge| hedge.timer()) {
            out.set_timer(Timer::Hedge(serial), delay..delay);
        }
    }

    /// Ends a call, abandons its other attempts, and passes the outcome up.
    ///
    /// Spec: Retry!End
    fn end(&mut self, serial: u64, outcome: Outcome, out: &mut Effects<Self>) {
        let Call { id: call, origin, under_way, hedge, .. } =
            self.calls.remove(&serial).expect("a call ends once");
        out.note(RpcEvent::Ended { call, serial, outcome });
        for abandoned in under_way {
            self.release(abandoned.id, abandoned.to, out);
        }
        if hedge.is_some() {
            out.cancel_timer(Timer::Hedge(serial));
        }
        match origin {
            // A client's call may have several parts, and is answered when all of them have ended.
            Origin::Client(client) => self.gather(client, outcome, out),
            Origin::Above(to, attempt) => out.send(to, Message::Answer { call, attempt, outcome }),
        }
    }

    fn release(&mut self, attempt: AttemptId, to: NodeId, out: &mut Effects<Self>) {
        self.policies.bulkhead.release(&to);
        out.cancel_timer(Timer::Timeout(attempt));
    }

    fn call(&mut self, serial: u64) -> &mut Call {
        self.calls.get_mut(&serial).expect("the timers of a call end with it")
    }
}
