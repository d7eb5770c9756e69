//! Hosts the replica of a user's state machine: guards its queries, runs its snapshots on another thread,
//! compares its digests with the peers', publishes its commands to the program's handles, and lets old
//! outputs expire.
use std::{
    any::Any,
    collections::HashMap,
    fmt,
    panic::{AssertUnwindSafe, catch_unwind, resume_unwind},
    sync::{Arc, Mutex, MutexGuard, PoisonError, mpsc},
    task::Poll,
    thread::JoinHandle,
    time::Instant,
};

use synod_protocol::{
    Caller, NodeId,
    host::{AnyValue, CallId, Host, MachineFunctions},
};
use synod_runtime_driver::Meter;
use synod_runtime_driver::ReplicaMachine;
use tonic::Status;

use super::{event_loop::EventLoop, sessions};
use crate::{
    error::{panic_message, printable},
    error_reason::Reason,
    handle::{Leadership, Update},
    spawn_thread, warn,
};

mod digests;
pub(super) use digests::DIGESTS;
use digests::Digests;
mod publisher;
use publisher::Publisher;
mod sampler;
use sampler::Sampler;

/// Only the node's own thread takes the locks.
pub(super) struct ReplicaHost {
    id: NodeId,
    functions: MachineFunctions,
    state: Mutex<HostState>,
    digests: Mutex<Digests>,
    /// Counts the commands that the copy behind a `ReplicaHandle` has yet to apply.
    pub(super) queued_for_handle: Meter,
}

struct HostState {
    /// The calls whose results come from the host: a read index, or a query's panic. An unconfirmed read
    /// index is `None`.
    results: HashMap<Caller, Option<Result<u64, Status>>>,
    job: Option<JoinHandle<AnyValue>>,
    sampler: Sampler,
    publisher: Option<Publisher>,
    /// The latest call of each session, and when they were listed. The time is later if a node of an earlier
    /// release has been reachable since.
    sessions: Vec<CallId>,
    sessions_listed_at: Instant,
}

impl ReplicaHost {
    pub(super) fn new(
        id: NodeId,
        functions: MachineFunctions,
        updates: Option<mpsc::Sender<Update>>,
    ) -> Arc<ReplicaHost> {
        let queued_for_handle = Meter::default();
        let state = HostState {
            results: HashMap::new(),
            job: None,
            sampler: Sampler::new(functions),
            publisher: updates.map(|updates| Publisher::new(functions, updates, queued_for_handle.clone())),
            sessions: Vec::new(),
            sessions_listed_at: Instant::now(),
        };
        Arc::new(ReplicaHost {
            id,
            functions,
            state: state.into(),
            digests: Digests::new(id).into(),
            queued_for_handle,
        })
    }

    fn state(&self) -> MutexGuard<'_, HostState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn digests(&self) -> MutexGuard<'_, Digests> {
        self.digests.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn expect_read_index(&self, caller: Caller) {
        self.state().results.insert(caller, None);
    }

    /// Returns whether the host has a result for this call.
    pub(super) fn has_result(&self, caller: Caller) -> bool {
        matches!(self.state().results.get(&caller), Some(Some(_)))
    }

    /// Returns what replaces the algorithm's answer to this call, if anything does.
    pub(super) fn take_result(&self, caller: Caller) -> Option<Result<u64, Status>> {
        let results = &mut self.state().results;
        if results.is_empty() { None } else { results.remove(&caller)? }
    }

    /// Drops the outputs of the sessions that have been idle for a whole lifetime.
    fn expire_outputs(&self, replica: &mut dyn ReplicaMachine) {
        let state = &mut *self.state();
        let (progress, _) = replica.state();
        if progress.output_lifetime.is_none_or(|lifetime| state.sessions_listed_at.elapsed() < lifetime) {
            return;
        }

        // Raft expires the sessions of other clients through its log, which needs them as they are.
        let mut current = replica.sessions();
        current.retain(|(client, _)| sessions::is_given_out(*client));
        replica.expire_outputs(std::mem::replace(&mut state.sessions, current));
        state.sessions_listed_at = Instant::now();
    }
}

impl Host for ReplicaHost {
    fn run_query(&self, caller: Caller, read_index: u64, query: &mut dyn FnMut()) {
        let results = &mut self.state().results;
        if let Some(result @ None) = results.get_mut(&caller) {
            *result = Some(Ok(read_index));
            return;
        }

        // A query only borrows the state, so its panic leaves that intact.
        let Err(panic) = catch_unwind(AssertUnwindSafe(query)) else { return };
        warn(&format!("`query` has panicked at {}, and its call fails", self.id));
        // The client of another node is redirected here, and then gets the error.
        if caller.via == self.id {
            let why = format!("the state machine's `query` panics: {}", printable(panic_message(&*panic)));
            results.insert(caller, Some(Err(Reason::QueryPanicked.status(why, []))));
        }
    }

    fn executed(&self, command: &dyn Any) {
        if let Some(publisher) = &mut self.state().publisher {
            publisher.executed(command);
        }
    }

    fn advanced(&self, from: u64, to: u64, machine: &dyn Any) {
        let state = &mut *self.state();
        state.sampler.advanced(to, machine);
        if let Some(publisher) = &mut state.publisher {
            publisher.advanced(from, to);
        }
    }

    fn command_bytes(&self, command: &dyn Any) -> usize {
        (self.functions.command_bytes)(command)
    }

    fn state_bytes(&self) -> usize {
        self.digests().state_bytes()
    }

    fn start_job(&self, job: Box<dyn FnOnce() -> AnyValue + Send>) {
        match spawn_thread("snapshot", job) {
            Ok(job) => self.state().job = Some(job),
            Err(error) => warn(&format!("no snapshot is taken, and the log is kept: {error}")),
        }
    }

    fn poll_job(&self) -> Option<Poll<AnyValue>> {
        let job = &mut self.state().job;
        if !job.as_ref()?.is_finished() {
            return Some(Poll::Pending);
        }
        // A panic in `snapshot` or `restore` ends the node, as one in `apply` does.
        let result = job.take()?.join();
        Some(Poll::Ready(result.unwrap_or_else(|panic| resume_unwind(panic))))
    }
}

impl fmt::Debug for ReplicaHost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ReplicaHost").finish_non_exhaustive()
    }
}

impl EventLoop {
    /// Passes the news of the last steps to the program's handles. The node has written this many records.
    pub(super) fn publish_replica(&mut self, records: u64) {
        let (Some(host), Some(replica)) = (&self.info.host, self.machine.replica()) else { return };
        let Some(publisher) = &mut host.state().publisher else { return };

        let (progress, machine) = replica.state();
        let is_active = self.pause_reason.is_none() && !self.readiness.is_stopping;
        let leadership = match progress.leader {
            Some((leader, term)) if is_active => {
                Some(Leadership { leader, term, is_local: leader == host.id })
            }
            _ => None,
        };
        publisher.enqueue(&progress, machine, leadership, records);
        publisher.release(self.disk.records);
    }

    /// Does the replica's periodic work.
    pub(super) fn check_replica(&mut self) {
        let (Some(host), Some(replica)) = (&self.info.host, self.machine.replica()) else { return };

        let (progress, machine) = replica.state();
        if let Some(position) = progress.position
            && let Some(sample) = host.state().sampler.check(position, machine)
        {
            host.digests().add_own(sample);
        }

        host.expire_outputs(replica);
    }
}
