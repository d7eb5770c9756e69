//! The methods by which a replica reaches its [`Host`]. A nested node has none.
use alloc::{boxed::Box, sync::Arc};

use crate::{Caller, Effects, Node, host::Host};

#[doc(hidden)]
impl<N: Node> Effects<N> {
    pub fn set_host(&mut self, host: Arc<dyn Host>) {
        self.host = Some(host);
    }

    #[inline]
    pub fn host(&self) -> Option<&dyn Host> {
        self.host.as_deref()
    }

    /// Answers a confirmed read. No write after `read_index` was acknowledged before the read began.
    ///
    /// The host may produce a result of its own, such as a panic of the query. The caller is then redirected
    /// to this node, whose host reports that result.
    #[inline]
    pub fn reply_to_read(&mut self, to: Caller, read_index: u64, query: impl Fn() -> N::Response) {
        match self.run_query(to, read_index, query) {
            Some(response) => self.reply(to, response),
            None => self.redirect(to, Some(self.place)),
        }
    }

    /// Returns the response with which [`reply_to_read`](Effects::reply_to_read) would answer, unless the
    /// host has a result of its own.
    #[inline]
    pub fn run_query(
        &self,
        to: Caller,
        read_index: u64,
        query: impl Fn() -> N::Response,
    ) -> Option<N::Response> {
        let Some(host) = &self.host else { return Some(query()) };

        let mut response = None;
        host.run_query(to, read_index, &mut || response = Some(query()));
        response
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
