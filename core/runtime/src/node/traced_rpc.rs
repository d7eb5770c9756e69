//! Measures the RPCs of clients for their spans.
//!
//! Only the server sees how an RPC ends: by an answer, by its deadline, or because the client has gone. The
//! tracer belongs to the event loop, which collects the endings at each turn. A message to the loop would
//! cost a turn for each call, and so shorten the batches of its log.
use std::{
    mem,
    sync::{
        Mutex, MutexGuard, PoisonError,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
    time::{Duration, Instant},
};

use synod_protocol::{
    Time,
    served::{Rpc, RpcEvent},
};
use synod_runtime_driver::Context;
use tonic::{
    Code,
    codegen::http::{HeaderMap, HeaderName},
};

use crate::{client::WAITED_MS, error_reason::code_name};

/// These methods make requests of the algorithm. The others, such as a probe of the status, get no span.
const METHODS: [&str; 12] = [
    "synod.v1.Kv/Put",
    "synod.v1.Kv/Get",
    "synod.v1.Calls/Call",
    "synod.v1.Kv/Append",
    "synod.v1.Kv/Delete",
    "synod.v1.Kv/CompareAndSet",
    "synod.v1.Kv/PutIfAbsent",
    "synod.v1.Kv/List",
    "synod.v1.Admin/Members",
    "synod.v1.Admin/EditMembers",
    "synod.v1.Admin/CancelMembers",
    "synod.v1.Admin/Transfer",
];

/// An RPC with its client's span. It is in the request's extensions.
#[derive(Clone, Copy)]
pub(super) struct TracedRpc {
    pub(super) rpc: Rpc,
    pub(super) parent: Option<Context>,
}

/// A node has this only if it makes spans.
pub(super) struct RpcLog {
    booted: Instant,
    next_id: AtomicU64,
    endings: Mutex<Vec<(RpcEvent, Option<Context>)>>,
}

/// Reports the end of an RPC when it is dropped, so that one which its client cancels counts too.
pub(super) struct OpenRpc<'a> {
    log: &'a RpcLog,
    pub(super) traced: TracedRpc,
    pub(super) code: Code,
}

impl RpcLog {
    pub(super) fn new(booted: Instant) -> RpcLog {
        RpcLog { booted, next_id: 0.into(), endings: Mutex::default() }
    }

    pub(super) fn begin(&self, path: &str, headers: &HeaderMap) -> Option<OpenRpc<'_>> {
        let name = path.strip_prefix('/')?;
        let method = METHODS.into_iter().find(|method| *method == name)?;
        let waited = headers.get(const { HeaderName::from_static(WAITED_MS) });
        let waited_ms: u32 = waited.and_then(|millis| millis.to_str().ok()?.parse().ok()).unwrap_or(0);
        let waited = Duration::from_millis(waited_ms.into());

        let rpc = Rpc { id: self.next_id.fetch_add(1, Relaxed), method, began: self.now(), waited };
        let parent =
            Context::from_request(|name| headers.get_all(name).iter().filter_map(|it| it.to_str().ok()));
        Some(OpenRpc { log: self, traced: TracedRpc { rpc, parent }, code: Code::Cancelled })
    }

    pub(super) fn take_endings(&self) -> Vec<(RpcEvent, Option<Context>)> {
        mem::take(&mut self.endings())
    }

    fn endings(&self) -> MutexGuard<'_, Vec<(RpcEvent, Option<Context>)>> {
        self.endings.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn now(&self) -> Time {
        Time::ZERO.after(self.booted.elapsed())
    }
}

impl Drop for OpenRpc<'_> {
    fn drop(&mut self) {
        let ended = RpcEvent::Ended(self.traced.rpc, self.log.now(), code_name(self.code));
        self.log.endings().push((ended, self.traced.parent));
    }
}
