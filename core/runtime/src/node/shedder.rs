//! Load shedding: refuses clients' calls cheaply while the node is full.
//!
//! A refusal by the event loop costs as much as an answer: the request is decoded and queued, and the status
//! is encoded. So the server repeats the loop's last refusal for the calls that would find no room. The loop
//! clears it periodically, and so judges some call anew. That keeps the expected wait current, and lets a
//! node say that it is paused or shuts down.
use std::{
    sync::{
        Mutex, MutexGuard,
        atomic::{AtomicUsize, Ordering::Relaxed},
    },
    time::Duration,
};

use tonic::{
    Status,
    body::Body,
    codegen::http::{HeaderMap, HeaderName, Response},
};

use super::calls::{MAX_CALLS, PUSHBACK, pushback_millis};

#[derive(Default)]
pub(super) struct Shedder {
    /// How many calls wait for the algorithm's answer.
    open: AtomicUsize,
    refusal: Mutex<Option<Refusal>>,
}

#[derive(Clone)]
struct Refusal {
    headers: HeaderMap,
    expected_wait: Option<Duration>,
}

impl Shedder {
    /// Returns the refusal for a new call, if the calls that are `queued` for the event loop take all the
    /// room that is left.
    pub(super) fn refuse(&self, queued: usize) -> Option<Response<Body>> {
        if self.open.load(Relaxed) + queued < MAX_CALLS {
            return None;
        }
        let Refusal { mut headers, expected_wait } = self.refusal().clone()?;
        // Each client gets a retry delay (pushback) of its own, or all would return at once.
        headers.insert(const { HeaderName::from_static(PUSHBACK) }, pushback_millis(expected_wait).into());
        let mut response = Response::new(Body::empty());
        *response.headers_mut() = headers;
        Some(response)
    }

    pub(super) fn set_open_calls(&self, calls: usize) {
        self.open.store(calls, Relaxed);
    }

    pub(super) fn cache_refusal(&self, status: &Status, expected_wait: Option<Duration>) {
        self.refusal().get_or_insert_with(|| {
            let (head, ()) = status.clone().into_http().into_parts();
            Refusal { headers: head.headers, expected_wait }
        });
    }

    pub(super) fn clear_refusal(&self) {
        *self.refusal() = None;
    }

    fn refusal(&self) -> MutexGuard<'_, Option<Refusal>> {
        self.refusal.lock().expect("one thread has the lock")
    }
}
