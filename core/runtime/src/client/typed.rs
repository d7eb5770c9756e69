//! The client of a replicated state machine, for async programs.
use std::{
    fmt,
    marker::PhantomData,
    path::Path,
    sync::{Arc, Mutex, MutexGuard},
    time::Duration,
};

use synod_protocol::{
    Algorithm, StateMachine,
    replica::{CommandOf, OutputOf, Replica},
};
use synod_runtime_log::codec;
use thiserror::Error;
use tokio::{
    sync::Semaphore,
    time::{Instant, timeout_at},
};

use super::{
    ATTEMPT_TIMEOUT, CallError, CallSpan, CallTrace, Connections, Operation, Outcome, Purpose, attempt_once,
};
use crate::{Config, Error, proto::Session};

pub(crate) const DEFAULT_TIMEOUT: Duration = Duration::from_secs(10);
/// A longer timeout could overflow the clock.
pub(crate) const MAX_TIMEOUT: Duration = Duration::from_secs(365 * 24 * 3600);
/// Further calls wait in the client. A node has only 1,024 sessions to give out, and refuses more open calls
/// than that.
const MAX_OPEN_CALLS: usize = 256;

/// Why a call has no output.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[non_exhaustive]
pub enum CommandError {
    /// The command has not taken effect, and never will. It is safe to call again, but a refusal of the
    /// command itself repeats.
    #[error("the command was not executed: {0}")]
    NotExecuted(String),
    /// The command may have taken effect, or may still do so. Calling again could execute it twice.
    #[error("the command may or may not take effect: {0}")]
    OutcomeUnknown(String),
    /// The command has taken effect, and its output does not fit this program's type.
    #[error("the command was executed, but its output cannot be read: {0}")]
    UnreadableOutput(String),
}

/// Calls a cluster of the algorithm `A`. Clones share their connections, and any number of tasks may call at
/// once. Beyond 256 open calls, further ones spend their timeout waiting.
///
/// The replicas keep a write's output for a retry until this client has received it and makes another write
/// through the same node, or until that node has given out 1,024 other sessions. Unless the machine reports
/// its `size`, an output also expires after one to two hours (Raft's `session_timeout`), on a node that has
/// run that long.
///
/// A command must survive `serde_json`. `Some(None)` does so only with a `deserialize_with`. An infinite
/// float does not, nor does a map with numbers as keys in a flattened, untagged or internally tagged type.
#[non_exhaustive]
pub struct TypedClient<A> {
    shared: Arc<Shared>,
    timeout: Duration,
    algorithm: PhantomData<fn() -> A>,
}

struct Shared {
    /// Each call works on a copy, and leaves it here, so that the next one begins at the leader.
    connections: Mutex<Connections>,
    open_calls: Semaphore,
    /// The sessions of answered writes. Each later write gives one back, so the cluster keeps few outputs for
    /// this client.
    finished: Mutex<Vec<Session>>,
}

impl<N: Replica, A: Algorithm<Node = N>> TypedClient<A> {
    /// Makes a client of the cluster in this config file. No node needs to be up yet.
    ///
    /// # Errors
    /// The file is invalid or names another algorithm, or the client's certificate cannot be used.
    pub async fn connect(config: impl AsRef<Path>) -> Result<Self, Error> {
        Self::with_config(&Config::read(config.as_ref())?).await
    }

    /// Works like [`connect`](Self::connect), with a config that was read already.
    ///
    /// # Errors
    /// The config names another algorithm, or the client's certificate cannot be used.
    pub async fn with_config(config: &Config) -> Result<Self, Error> {
        if let Some(other) = config.algorithm.as_ref().filter(|it| *it != A::NAME) {
            return Err(Error::Setup(format!(
                "the config is of a cluster of {other}, and this client is for {}",
                A::NAME
            )));
        }
        let pinned_node = None;
        let mut connections = Connections::to(config, pinned_node)?;
        // This flag asks the nodes for answers that decode to the exact Rust value, even where JSON cannot
        // express it.
        connections.metadata.is_typed = true;
        let shared = Shared {
            connections: connections.into(),
            open_calls: Semaphore::new(MAX_OPEN_CALLS),
            finished: Mutex::default(),
        };
        Ok(TypedClient { shared: Arc::new(shared), timeout: DEFAULT_TIMEOUT, algorithm: PhantomData })
    }

    /// Sets how long a call is retried. The default is ten seconds.
    #[must_use]
    pub fn with_timeout(self, timeout: Duration) -> Self {
        TypedClient { timeout: timeout.min(MAX_TIMEOUT), ..self }
    }

    /// Executes the command at most once, and returns its output. The client finds the leader, and retries
    /// under the same call number until its timeout. If the future is dropped, the outcome is unknown.
    ///
    /// The call continues the trace of OpenTelemetry's current context, with a span for each attempt.
    ///
    /// # Errors
    /// The variant says whether the command has taken effect.
    pub async fn call(&self, command: CommandOf<N>) -> Result<OutputOf<N>, CommandError> {
        let may_write = !N::Machine::is_read_only(&command);
        // The algorithm wraps the command in its own request type, and `output_in` below unwraps the state
        // machine's output.
        let request = codec::check_json(&command).and_then(|()| codec::to_text(&N::request_for(command)));
        let request = request.map_err(CommandError::NotExecuted)?;
        let response = self.shared.call(request, may_write, Instant::now() + self.timeout).await?;
        // A node sends an empty response if it cannot encode the output.
        if response.is_empty() {
            return Err(CommandError::UnreadableOutput("no encoding gives the same value back".into()));
        }
        let response: N::Response = codec::from_text(&response).map_err(CommandError::UnreadableOutput)?;
        N::output_in(&response).cloned().ok_or_else(|| CommandError::OutcomeUnknown(format!("{response:?}")))
    }
}

impl Shared {
    fn connections(&self) -> MutexGuard<'_, Connections> {
        self.connections.lock().expect("no thread panics with the lock")
    }

    fn finished(&self) -> MutexGuard<'_, Vec<Session>> {
        self.finished.lock().expect("no thread panics with the lock")
    }

    /// All attempts that may take effect share one session (a client id and a call number), so the cluster
    /// recognises retries.
    async fn write(
        &self,
        connections: &mut Connections,
        trace: &CallTrace,
        operation: &Operation,
        deadline: Instant,
    ) -> Result<Outcome, CallError> {
        let attempt = |channel, session| async move {
            Ok((attempt_once(channel, Some(session), operation.clone()).await?, session))
        };

        connections.finished = self.finished().pop();
        let (outcome, session) = connections
            .call_in_new_session(trace, deadline, ATTEMPT_TIMEOUT, Purpose::Write, attempt)
            .await?;
        self.finished().push(session);
        Ok(outcome)
    }

    async fn call(
        &self,
        request: String,
        may_write: bool,
        deadline: Instant,
    ) -> Result<String, CommandError> {
        let (span, trace) = CallSpan::begin("call");
        let has_to_wait = self.open_calls.available_permits() == 0;
        let busy = || format!("its timeout ended behind the {MAX_OPEN_CALLS} open calls of this client");
        let _permit = timeout_at(deadline, self.open_calls.acquire())
            .await
            .map_err(|_| CommandError::NotExecuted(busy()))?;

        let mut connections = self.connections().clone();
        let operation = Operation::Call(request);
        let outcome = if may_write {
            self.write(&mut connections, &trace, &operation, deadline).await
        } else {
            // A read may be repeated, so it needs no session.
            let attempt = |channel, _| attempt_once(channel, None, operation.clone());
            let outcome = connections.retry(&trace, deadline, ATTEMPT_TIMEOUT, Purpose::Read, attempt).await;
            outcome.inspect(|_| connections.pacing.on_success())
        };
        *self.connections() = connections;
        span.end(&outcome);

        match outcome {
            Ok(Outcome::Json(response)) => Ok(response),
            Ok(other) => Err(CommandError::OutcomeUnknown(format!("{other:?}"))),
            // The call was sent, and has no answer.
            Err(CallError::Unknown(failures)) => {
                let why = format!("the cluster has not answered{failures}");
                Err(if may_write {
                    CommandError::OutcomeUnknown(why)
                } else {
                    CommandError::NotExecuted(why)
                })
            }
            // The call was never sent, perhaps because the wait for a permit used up its time.
            Err(CallError::Unreachable(failures)) if has_to_wait => {
                Err(CommandError::NotExecuted(busy() + &failures))
            }
            Err(error) => Err(CommandError::NotExecuted(error.to_string())),
        }
    }
}

/// A derive would require `A: Clone`.
impl<A> Clone for TypedClient<A> {
    fn clone(&self) -> Self {
        TypedClient { shared: self.shared.clone(), ..*self }
    }
}

impl<A> fmt::Debug for TypedClient<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TypedClient").field("timeout", &self.timeout).finish_non_exhaustive()
    }
}
