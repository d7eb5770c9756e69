//! Recovery: after any crash the source begins a new attempt, and all operators roll back to the last
//! complete checkpoint.
use alloc::format;

use synod_protocol::{Effects, NodeId};

use super::{Attempt, Record, Role, Stream, StreamEvent, StreamMessage, Timer, barriers::Operator};

impl Stream {
    /// Starts recovery after a boot, when the node has only its durable state.
    ///
    /// Spec: Stream!Restart
    pub(super) fn restart(&mut self, out: &mut Effects<Self>) {
        out.note(StreamEvent::Booted);
        match self.role {
            Role::Source => self.begin(out),
            _ => self.tell_lost(out),
        }
    }

    /// Reports to the source that this operator has lost its state, and repeats that until it joins an
    /// attempt.
    pub(super) fn tell_lost(&mut self, out: &mut Effects<Self>) {
        let Some(source) = self.config.source() else { return };
        let after = self.config.link.resend_after;
        out.send(source, StreamMessage::Lost { attempt: self.disk.attempt.number });
        out.set_timer(Timer::Lost, after..after.saturating_mul(2));
    }

    /// Starts a new attempt if the operator crashed in the current one. An operator from an earlier attempt
    /// is only sent the current one.
    pub(super) fn on_lost(&mut self, from: NodeId, attempt: u64, out: &mut Effects<Self>) {
        let running = self.disk.attempt;
        if self.role != Role::Source || attempt > running.number {
            self.refuse(from, format!("this node has not begun attempt {attempt}"), out);
        } else if attempt == running.number {
            self.begin(out);
        } else {
            out.send(from, StreamMessage::Restore(running));
        }
    }

    /// Aborts the pending checkpoint, and replays the source's log from the last complete one.
    ///
    /// Spec: Stream!Begin
    fn begin(&mut self, out: &mut Effects<Self>) {
        let attempt = Attempt { number: self.disk.attempt.number + 1, base: self.disk.complete.epoch };
        let offset = self.disk.complete.offset;
        let gives_up = self.pending.take().is_some();
        out.note(StreamEvent::Began { attempt, offset, gives_up });
        self.join(attempt, out);
        for operator in self.config.operators() {
            out.send(*operator, StreamMessage::Restore(attempt));
        }
        self.emitted = offset;
        self.emit_piece(out);
        self.plan_checkpoint(out);
    }

    /// Rolls an operator back to the copy that a later attempt starts from. Its newest copy may belong to a
    /// checkpoint that was never complete.
    ///
    /// Spec: Stream!Restore
    pub(super) fn restore(&mut self, from: NodeId, attempt: Attempt, out: &mut Effects<Self>) {
        if attempt.number <= self.disk.attempt.number {
            return;
        }
        let Some(copy) = self.disk.copy(attempt.base).filter(|_| self.role != Role::Source) else {
            return self.refuse(from, format!("this node cannot go back to epoch {}", attempt.base), out);
        };
        out.note(StreamEvent::Restored { attempt, items: copy.state.items, in_flight: copy.in_flight() });
        self.join(attempt, out);
        self.operator = Operator::restored(attempt.base, copy, self.config.inputs(self.role));
        out.cancel_timer(Timer::Lost);
        out.cancel_timer(Timer::Work);
        self.work(out);
    }

    /// Joins an attempt. Every message that the node sends in it waits for this record.
    fn join(&mut self, attempt: Attempt, out: &mut Effects<Self>) {
        self.disk.write(Record::Joined(attempt), out);
        self.is_running = true;
        self.link = Self::new_link(self.id, &self.config);
    }
}
