//! A server: admission, the queue and the workers. A refusal takes no service time, which is why refusing
//! helps.
use alloc::vec::Vec;
use core::time::Duration;

use synod_protocol::{Effects, NodeId, Time};

use crate::{AttemptId, CallId, Failure, Message, Outcome, Rpc, RpcEvent, Service, Timer};

/// An attempt, as its server sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Job {
    pub(crate) from: NodeId,
    pub(crate) call: CallId,
    pub(crate) attempt: AttemptId,
}

impl Rpc {
    pub(crate) fn on_job(&mut self, job: Job, left: Option<Duration>, out: &mut Effects<Self>) {
        if self.filter_duplicate(job, out) {
            return;
        }
        if self.policies.bucket.as_mut().is_some_and(|bucket| !bucket.try_take(out.now())) {
            return self.refuse(job, Failure::Overloaded, out);
        }
        self.enqueue(job, left, out);
        self.keep_workers_busy(out);
    }

    /// A full queue tells the caller at once, and does not let it wait for its timeout. That is the
    /// backpressure.
    fn enqueue(&mut self, job: Job, left: Option<Duration>, out: &mut Effects<Self>) {
        let deadline = left.map(|left| out.now().after(left));
        if let Some(dropped) = self.policies.queue.push(job, deadline) {
            self.refuse(dropped, Failure::Overloaded, out);
        }
    }

    /// Takes the next job whose caller still waits.
    fn dequeue(&mut self, now: Time, out: &mut Effects<Self>) -> Option<Job> {
        let mut expired = Vec::new();
        let next = self.policies.queue.pop(now, |job| expired.push(job));
        for job in expired {
            self.refuse(job, Failure::Expired, out);
        }
        next
    }

    fn keep_workers_busy(&mut self, out: &mut Effects<Self>) {
        // The model checker has no clock, so a server reads its own only if there are deadlines.
        let now = if self.config.deadline.is_some() { out.now() } else { Time::ZERO };
        while self.running.len() < self.config.workers as usize
            && let Some(job) = self.dequeue(now, out)
        {
            // Another attempt at the call may have begun while this one waited.
            if !self.filter_duplicate(job, out) {
                self.begin(job, out);
            }
        }
    }

    /// Spec: Retry!Begin
    fn begin(&mut self, job: Job, out: &mut Effects<Self>) {
        self.serial += 1;
        self.running.insert(self.serial, job);
        out.note(RpcEvent::Began { call: job.call, job: self.serial });
        self.before_work(job.call, out);
        let mean = self.config.service_time;
        let time = match self.config.service {
            Service::Constant => mean,
            Service::Exponential => out.exponential(mean),
            Service::HeavyTailed => out.pareto(mean / 3..mean * 1_000, 15),
        };
        out.set_timer(Timer::Served(self.serial), time..time);
    }

    /// Spec: Retry!Execute
    pub(crate) fn on_served(&mut self, number: u64, out: &mut Effects<Self>) {
        let job = self.running.remove(&number).expect("only a running job has this timer");
        out.note(RpcEvent::Executed { call: job.call, job: number });
        let receipt = self.take_effect(job.call, out);
        job.answer(Ok(receipt), out);
        self.keep_workers_busy(out);
    }

    pub(crate) fn refuse(&self, job: Job, why: Failure, out: &mut Effects<Self>) {
        out.note(RpcEvent::Refused { call: job.call, why });
        job.answer(Err(why), out);
    }
}

impl Job {
    pub(crate) fn answer(self, outcome: Outcome, out: &mut Effects<Rpc>) {
        out.send(self.from, Message::Answer { call: self.call, attempt: self.attempt, outcome });
    }
}
