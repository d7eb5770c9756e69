//! Fails a client's call with `RESOURCE_EXHAUSTED` if the node has too many connections, or too many unread
//! answers. Each connection has a `Slot`, which keeps the counts.
//!
//! An answer above 1 KiB counts against its connection until it is written to the socket, so clients that
//! stop reading cannot use up the memory. A long request counts against the node until it is answered.
use std::{collections::HashMap, sync::Arc};

use http_body_util::{BodyExt, BodyStream, StreamBody};
use hyper::body::Incoming;
use synod_protocol::flow::Limits;
use synod_runtime_driver::{Charge, Meter};
use tokio::time::timeout;
use tokio_stream::StreamExt;
use tonic::{
    Code, Status,
    body::Body,
    codegen::{Bytes, http},
};
use tonic_types::{ErrorDetails, StatusExt};

use super::{
    calls::CALL_TIMEOUT,
    listener::MAX_REQUEST_BYTES,
    services::codes::STATUS as GRPC_STATUS,
    slots::{Slot, Unread},
};
use crate::warn;

/// An answer up to this length is never refused, so a write always gets its result. The limit on calls bounds
/// such answers.
const MAX_UNCOUNTED_BYTES: usize = 1 << 10;

fn exhausted(reason: &str, why: String) -> Status {
    let details = ErrorDetails::with_error_info(reason, "synod", HashMap::new());
    Status::with_error_details(Code::ResourceExhausted, why, details)
}

pub(super) fn too_much_unread() -> Status {
    let why = "the answer is dropped, because too many answers are unread; read those, and repeat the call";
    exhausted("UNREAD_ANSWERS", why.into())
}

pub(super) fn too_many_connections(slot: &Slot) -> Status {
    let why = format!("this node has {} connections of clients, and takes no more", slot.client_limit());
    warn(&format!("a call is refused: {why}"));
    exhausted("TOO_MANY_CONNECTIONS", why)
}

/// The bytes of an answer, with their charge. HTTP/2 drops both when it has written the bytes to the socket.
struct UnreadBytes {
    bytes: Bytes,
    _unread: Unread,
}

impl AsRef<[u8]> for UnreadBytes {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

/// Counts the answer's bytes against its connection until they are written to the socket. Fails if too many
/// are unread already.
pub(super) async fn count_until_read(
    response: http::Response<Body>,
    slot: &Arc<Slot>,
) -> Result<http::Response<Body>, Status> {
    // A response with its status among the headers has no body.
    if response.headers().contains_key(GRPC_STATUS) {
        return Ok(response);
    }
    let (head, mut body) = response.into_parts();
    let mut first = body.frame().await.transpose()?;
    if let Some(bytes) =
        first.as_mut().and_then(|frame| frame.data_mut()).filter(|it| it.len() > MAX_UNCOUNTED_BYTES)
    {
        let unread = slot.count_unread(bytes.len()).ok_or_else(too_much_unread)?;
        *bytes = Bytes::from_owner(UnreadBytes { bytes: std::mem::take(bytes), _unread: unread });
    }
    let frames = tokio_stream::iter(first.map(Ok)).chain(BodyStream::new(body));
    Ok(http::Response::from_parts(head, Body::new(StreamBody::new(frames))))
}

/// Bounds the long answers between the event loop and `count_until_read`. One step of a node may answer a
/// thousand reads, and it sends no heartbeat while it copies and encodes them.
#[derive(Default)]
pub(super) struct LongAnswerBudget(Meter);

impl LongAnswerBudget {
    const MAX_BYTES: usize = 16 << 20;

    pub(super) fn room(&self) -> usize {
        LongAnswerBudget::MAX_BYTES.saturating_sub(self.0.bytes())
    }

    /// Counts an answer that was just given. A spawned task frees its room once the tasks that are ready now
    /// have run, which is when the answer has reached `count_until_read`.
    pub(super) fn count(&self, bytes: usize) {
        if bytes > Limits::SHORT_ANSWER_BYTES {
            let charge = self.0.charge(bytes);
            tokio::spawn(async move { drop(charge) });
        }
    }
}

/// Bounds the long requests that a node holds, from their first bytes to their answers.
#[derive(Default)]
pub(super) struct RequestBudget(Meter);

/// Why a request was not received.
pub(super) enum Unreceived {
    NoRoom,
    Broken(Status),
}

impl RequestBudget {
    /// The first 16 KiB of a request are not counted, because the limit on open calls bounds them.
    const SHORT_BYTES: usize = 16 << 10;
    const MAX_BYTES: usize = 64 << 20;

    /// Reads a request into memory. Its bytes count until the charges are dropped.
    pub(super) async fn receive(
        &self,
        body: &mut Incoming,
        charges: &mut Vec<Charge>,
    ) -> Result<Body, Unreceived> {
        let mut frames = Vec::new();
        let mut length = 0;
        // gRPC refuses a longer request by its prefix, so the rest is not needed.
        while length <= 2 * MAX_REQUEST_BYTES {
            // A client that stops in the middle of a request must not keep its room.
            let next = if charges.is_empty() {
                Ok(body.frame().await)
            } else {
                timeout(CALL_TIMEOUT, body.frame()).await
            };
            let next = next
                .map_err(|_| Unreceived::Broken(Status::unavailable("the request has stopped arriving")))?;
            let Some(frame) = next else { break };
            let frame = frame.map_err(|error| Unreceived::Broken(Status::from_error(error.into())))?;

            let bytes = frame.data_ref().map_or(0, Bytes::len);
            length += bytes;
            if length > RequestBudget::SHORT_BYTES {
                if self.0.bytes() >= RequestBudget::MAX_BYTES {
                    return Err(Unreceived::NoRoom);
                }
                charges.push(self.0.charge(bytes));
            }
            frames.push(Ok::<_, Status>(frame));
        }
        Ok(Body::new(StreamBody::new(tokio_stream::iter(frames))))
    }
}
