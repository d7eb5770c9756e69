//! Fails a client's call with `RESOURCE_EXHAUSTED` if the node has too many connections, or too many unread
//! answers. Each connection has a `Slot`, which keeps the counts.
//!
//! An answer above 1 KiB counts against its connection until it is written to the socket, so clients that
//! stop reading cannot use up the memory.
use std::{collections::HashMap, sync::Arc};

use http_body_util::{BodyExt, BodyStream, StreamBody};
use tokio::sync::Semaphore;
use tokio_stream::StreamExt;
use tonic::{
    Code, Status,
    body::Body,
    codegen::{Bytes, http},
};
use tonic_types::{ErrorDetails, StatusExt};

use super::{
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

fn too_much_unread() -> Status {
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

/// Bounds the long answers, those above 64 KiB, between the event loop and `count_until_read`.
/// One step of a node may answer a thousand reads.
pub(super) struct LongAnswerBudget(Arc<Semaphore>);

impl LongAnswerBudget {
    const LONG_ANSWER_BYTES: usize = 64 << 10;
    const MAX_BYTES: usize = 64 << 20;

    pub(super) fn new() -> LongAnswerBudget {
        LongAnswerBudget(Arc::new(Semaphore::new(LongAnswerBudget::MAX_BYTES)))
    }

    /// Reserves room for a long answer, or refuses it. A spawned task frees the room once the tasks that are
    /// ready now have run, which is about when the answer reaches `count_until_read`.
    pub(super) fn admit(&self, bytes: usize) -> Result<(), Status> {
        if bytes > LongAnswerBudget::LONG_ANSWER_BYTES {
            let room = self.0.clone().try_acquire_many_owned(bytes.min(LongAnswerBudget::MAX_BYTES) as u32);
            let room = room.map_err(|_| too_much_unread())?;
            tokio::spawn(async move { drop(room) });
        }
        Ok(())
    }
}
