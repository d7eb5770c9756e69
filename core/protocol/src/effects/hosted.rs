//! The methods by which a replica runs queries, and reaches its [`Host`]. A nested node has no host.
use alloc::{boxed::Box, sync::Arc};

use crate::{Caller, Effects, Node, StateMachine, flow::Limits, host::Host, weight};

#[doc(hidden)]
impl<N: Node> Effects<N> {
    pub fn set_host(&mut self, host: Arc<dyn Host>) {
        self.host = Some(host);
    }

    #[inline]
    pub fn host(&self) -> Option<&dyn Host> {
        self.host.as_deref()
    }

    /// Limits the bytes of the long answers that the next step builds. One step may confirm a thousand reads.
    pub fn set_answer_room(&mut self, bytes: usize) {
        self.answer_room = Some(bytes);
    }

    pub fn is_out_of_answer_room(&self) -> bool {
        self.answer_room == Some(0)
    }

    /// Answers a confirmed read. No write after `read_index` was acknowledged before the read began.
    ///
    /// If the query has no output, the caller is redirected to this node, which then reports why.
    #[inline]
    pub fn reply_to_read<S: StateMachine>(
        &mut self,
        to: Caller,
        read_index: u64,
        machine: &S,
        command: &S::Command,
        response: fn(S::Output) -> N::Response,
    ) {
        match self.run_query(to, read_index, machine, command) {
            Some(output) => self.reply(to, response(output)),
            None => self.redirect(to, Some(self.place)),
        }
    }

    /// Returns the output of a read. Returns `None` if there is no room for it, or if the host has a result
    /// of its own, such as a panic of the query.
    #[inline]
    pub fn run_query<S: StateMachine>(
        &mut self,
        to: Caller,
        read_index: u64,
        machine: &S,
        command: &S::Command,
    ) -> Option<S::Output> {
        let mut output = None;
        let mut query = || {
            let is_short = || machine.query_size(command).is_some_and(|it| it <= Limits::SHORT_ANSWER_BYTES);
            if !self.is_out_of_answer_room() || is_short() {
                output = Some(machine.query(command));
            }
        };
        match &self.host {
            Some(host) => host.run_query(to, read_index, &mut query),
            None => query(),
        }

        if let Some(room) = &mut self.answer_room {
            let bytes = output.as_ref().map_or(0, weight);
            if bytes > Limits::SHORT_ANSWER_BYTES {
                *room = room.saturating_sub(bytes);
            }
        }
        output
    }

    /// Lets the host log a short record in place of this step's only one, which then becomes durable with the
    /// next checkpoint. The node must be correct whichever of the two it finds after a crash.
    pub fn set_stand_in(&mut self, record: N::Record) {
        self.stand_in = Some(Box::new(record));
    }

    pub fn take_stand_in(&mut self) -> Option<N::Record> {
        self.stand_in.take().map(|record| *record)
    }
}
