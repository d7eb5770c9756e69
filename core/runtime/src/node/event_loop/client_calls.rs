//! Delivers a client's call to the algorithm, or refuses it.
use std::time::Instant;

use synod_protocol::{Answer, NodeId, Time, deployment::Report, served::RpcEvent};
use tonic::Status;

use super::EventLoop;
use crate::{
    error::printable,
    error_reason::Reason,
    kv_json,
    node::{
        calls::{QueuedCall, overloaded},
        roles::Role,
    },
};

/// A call is checked against `store_limit` before the algorithm sees it, with one of these results.
enum StoreCheck {
    Fits,
    /// This is a write, and only the head of the chain knows whether it fits.
    AskHead(NodeId),
    Refused(Status),
}

impl EventLoop {
    /// Checks that the store stays within `store_limit` after this call and all writes that are under way.
    /// Only the node that orders the writes knows those, and a follower redirects them there in any case.
    fn check_store_limit(&mut self, request: &str) -> StoreCheck {
        let Some(limit) = self.info.config.store_limit else { return StoreCheck::Fits };
        let growth = request.len() as u64 + Report::BYTES_PER_WRITE;
        if growth <= self.store_room {
            self.store_room -= growth;
            return StoreCheck::Fits;
        }

        let Report { store_bytes, unapplied_bytes, leader, head, .. } = self.report();
        let id = self.info.id;
        let is_write = || serde_json::from_str(request).is_ok_and(|it| kv_json::may_grow(&it));
        let Some(bytes) = store_bytes else { return StoreCheck::Fits };
        if leader.is_some_and(|leader| leader != id) {
            return StoreCheck::Fits;
        }
        // A client takes a refusal after a redirect for an unknown outcome, so a full server refuses by itself.
        if let Some(head) = head.filter(|head| *head != id && bytes + growth <= limit) {
            return if is_write() { StoreCheck::AskHead(head) } else { StoreCheck::Fits };
        }

        if let Some(room) = limit.checked_sub(bytes + unapplied_bytes + growth) {
            self.store_room = room;
            return StoreCheck::Fits;
        }
        if !is_write() {
            return StoreCheck::Fits;
        }
        // The writes under way may only replace values, so a later try may fit.
        if bytes + growth <= limit {
            let why = "the writes under way could fill the store up to `store_limit`";
            return StoreCheck::Refused(overloaded(id, why, None));
        }
        let why = format!(
            "the store has {bytes} bytes, and this write could take it past {limit}; delete keys, or raise \
             `store_limit`"
        );
        StoreCheck::Refused(Reason::StoreLimit.status(why, []))
    }

    /// Delivers a client's call, or refuses it.
    pub(super) fn deliver_call(&mut self, call: QueuedCall) {
        let QueuedCall { mut session, request, is_typed, asks_for_read_index, role, traced, deadline, reply } =
            call;
        if self.shutdown_deadline.is_some() {
            return drop(reply.send(Err(Status::unavailable("this node is shutting down; ask another one"))));
        }
        if let Some(why) = &self.pause_reason {
            let refusal = Status::unavailable(format!("this node takes no calls, because {why}"));
            return drop(reply.send(Err(refusal)));
        }
        let head = match self.check_store_limit(&request) {
            StoreCheck::Fits => None,
            StoreCheck::AskHead(head) => Some(head),
            StoreCheck::Refused(refusal) => return drop(reply.send(Err(refusal))),
        };

        let decoded = match self.machine.replica() {
            Some(replica) if asks_for_read_index => replica.read_index_request(),
            Some(replica) => replica.decode(&request),
            None => self.machine.decode(&request),
        };
        let decoded = match decoded {
            Ok(decoded) => decoded,
            Err(why) => return drop(reply.send(Err(self.unknown_request(&why)))),
        };
        if role == Role::Client && self.machine.is_for_operators(&decoded) {
            return drop(reply.send(Err(Role::refusal())));
        }

        // Only a user's state machine says whether a command is a read, which gets another kind of session.
        let is_read = self.machine.replica().map(|_| decoded.is_read);
        if is_read == Some(true) && (session.is_none() || asks_for_read_index) {
            session = Some(self.outputs.calls.sessions.open(true));
        }

        // `admit` itself replies to a call that has expired, has an unusable session, or would overload the
        // node.
        let Some(caller) = self.outputs.calls.admit(session, deadline, reply, Instant::now()) else { return };
        if head.is_some() {
            self.outputs.calls.answer(caller, Answer::Elsewhere(head), Instant::now());
            return;
        }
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
        self.machine.submit(now, caller, decoded, parent, &mut self.outputs);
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
