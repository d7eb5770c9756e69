//! Delivers a client's call to the algorithm, or refuses it.
use std::time::Instant;

use synod_protocol::{Time, served::RpcEvent};
use tonic::Status;

use super::EventLoop;
use crate::{error::printable, error_reason::Reason, kv_json, node::calls::QueuedCall};

/// From this request length on, `check_store_limit` asks for the store's current size. Below it, the size at
/// the last check will do.
const LONG_REQUEST_BYTES: usize = 1 << 10;

impl EventLoop {
    /// Refuses a write that could take the store past `store_limit`. A follower leaves that to its leader,
    /// whose store is newer.
    fn check_store_limit(&self, request: &str) -> Result<(), Status> {
        let enforces_limit = self.last_report.leader.is_none_or(|leader| leader == self.info.id);
        let Some(limit) = self.info.config.store_limit else { return Ok(()) };
        if !enforces_limit {
            return Ok(());
        }

        let bytes = if request.len() < LONG_REQUEST_BYTES {
            self.last_report.store_bytes
        } else {
            self.report().store_bytes
        };
        // The master of a chain has no store, and passes writes on to the servers.
        let bytes = bytes.map(|own| {
            if own == 0 && self.last_report.leader.is_none() {
                self.outputs.peers.largest_store()
            } else {
                own
            }
        });

        if let Some(bytes) = bytes
            && bytes + request.len() as u64 > limit
            && serde_json::from_str(request).is_ok_and(|it| kv_json::may_grow(&it))
        {
            let why = format!(
                "the store has {bytes} bytes, and this write could take it past {limit}; delete keys, or \
                 raise `store_limit`"
            );
            return Err(Reason::StoreLimit.status(why, []));
        }
        Ok(())
    }

    /// Delivers a client's call, or refuses it.
    pub(super) fn deliver_call(
        &mut self,
        QueuedCall { mut session, request, is_typed, asks_for_read_index, traced, deadline, reply }: QueuedCall,
    ) {
        if self.shutdown_deadline.is_some() {
            return drop(reply.send(Err(Status::unavailable("this node is shutting down; ask another one"))));
        }
        let pause_refusal = self
            .pause_reason
            .as_ref()
            .map(|why| Status::unavailable(format!("this node takes no calls, because {why}")));
        if let Some(refusal) = pause_refusal.or_else(|| self.check_store_limit(&request).err()) {
            return drop(reply.send(Err(refusal)));
        }

        // A user's command is decoded first, because a read gets another kind of session.
        let decoded = self.machine.replica().map(|replica| {
            if asks_for_read_index { replica.read_index_request() } else { replica.decode(&request) }
        });
        let decoded = match decoded.transpose() {
            Ok(decoded) => decoded,
            Err(why) => return drop(reply.send(Err(self.unknown_request(&why)))),
        };
        let is_read = decoded.as_ref().map(|request| request.is_read);
        if is_read == Some(true) && (session.is_none() || asks_for_read_index) {
            session = Some(self.outputs.calls.sessions.open(true));
        }

        // `admit` itself replies to a call that has expired, has an unusable session, or would overload the
        // node.
        let Some(caller) = self.outputs.calls.admit(session, deadline, reply, Instant::now()) else { return };
        if is_typed || is_read.is_some() {
            self.outputs.calls.describe(caller, is_typed, is_read);
        }
        if asks_for_read_index && let Some(host) = &self.info.host {
            host.expect_read_index(caller);
        }

        let now = self.now();
        let parent = traced.and_then(|traced| traced.parent);
        if let Some(traced) = traced {
            self.machine.trace_rpc(now, RpcEvent::Delivered(traced.rpc), None);
        }
        if let Some(decoded) = decoded {
            self.machine.submit(now, caller, decoded, parent, &mut self.outputs);
        } else if let Err(why) = self.machine.request(now, caller, &request, parent, &mut self.outputs) {
            let refusal = self.unknown_request(&why);
            self.outputs.calls.fail(caller, refusal, Instant::now());
        }
    }

    /// Tells the tracer which RPCs have ended since the last turn.
    pub(super) fn trace_ended_rpcs(&mut self, now: Time) {
        let Some(log) = &self.info.rpc_log else { return };
        for (event, parent) in log.take_endings() {
            self.machine.trace_rpc(now, event, parent);
        }
    }

    fn unknown_request(&self, why: &str) -> Status {
        let why = format!("this is not a request of {}: {}", self.info.algorithm, printable(why));
        Reason::UnknownRequest.status(why, [])
    }
}
