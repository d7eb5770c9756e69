//! The clients of a torture test, which is a Jepsen-style test of real processes under fault injection. There
//! are three kinds:
//!
//! - Regular clients make one call at a time, and record when each began and ended, for the history checker.
//! - Extra clients make one call each while the regular ones hang.
//! - One client, the *witness*, puts each of its keys once. The keys are read back at the end to find lost
//!   writes.
use std::{
    sync::{
        Arc, OnceLock,
        atomic::{AtomicU32, AtomicU64, Ordering::Relaxed},
    },
    time::Duration,
};

use rand::{RngExt, SeedableRng, rngs::Xoshiro256PlusPlus};
use synod_protocol::{ClientId, Time};
use tokio::{
    task::{JoinHandle, JoinSet},
    time::{Instant, MissedTickBehavior, interval, sleep},
};

use super::{Call, Plan, Witness};
use crate::{CallError, Operation, Outcome, client::Connections, proto::Session};

/// A client gives a call up after this time, and a new client takes its place.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The witness's keys begin here, far above those of any workload.
const FIRST_WITNESS_KEY: u64 = 1 << 30;
/// This many clients read the witness's keys back in parallel.
const READERS: usize = 16;
/// While calls hang, a new client starts at this interval, up to this many.
const EXTRA_CLIENT_INTERVAL: Duration = Duration::from_millis(25);
const MAX_EXTRA_CLIENTS: usize = 12;

/// The clock and the counters that all clients share.
struct Shared {
    began: Instant,
    next_client: AtomicU32,
    answered: AtomicU64,
    /// Once this is set, each client goes on until a new call is answered, or until this moment.
    deadline: OnceLock<Instant>,
}

impl Shared {
    fn new_session(&self) -> Session {
        Session { client: self.next_client.fetch_add(1, Relaxed), number: 0 }
    }

    fn now(&self) -> Time {
        Time::ZERO.after(self.began.elapsed())
    }
}

pub(super) struct Clients {
    shared: Arc<Shared>,
    /// Each task returns its calls, and whether one that it began after the faults was answered.
    regular_clients: Vec<JoinHandle<(Vec<Call>, bool)>>,
    extra_clients: JoinHandle<Vec<Call>>,
    witness: JoinHandle<Option<Puts>>,
}

pub(super) struct History {
    pub(super) calls: Vec<Call>,
    pub(super) witness_puts: Option<Puts>,
}

/// The keys whose puts were acknowledged.
pub(super) struct Puts {
    keys: Vec<u64>,
    shared: Arc<Shared>,
}

impl Clients {
    pub(super) fn start(plan: &Plan, connections: &Connections) -> Clients {
        let shared = Shared {
            began: Instant::now(),
            next_client: 1.into(),
            answered: 0.into(),
            deadline: OnceLock::new(),
        };
        let shared = Arc::new(shared);
        let call_interval = Duration::from_secs(plan.clients.into()) / plan.rate.max(1);
        let workload = Workload { seed: plan.seed, request: plan.request, ends_session: plan.ends_session };
        let spawn_client =
            |_| tokio::spawn(run_client(shared.clone(), connections.clone(), workload, call_interval));
        Clients {
            regular_clients: (0..plan.clients).map(spawn_client).collect(),
            extra_clients: tokio::spawn(run_extra_clients(
                shared.clone(),
                connections.clone(),
                workload,
                call_interval,
            )),
            witness: tokio::spawn(run_witness(shared.clone(), connections.clone(), call_interval)),
            shared,
        }
    }

    pub(super) fn elapsed(&self) -> Duration {
        self.shared.began.elapsed()
    }

    pub(super) fn answered(&self) -> u64 {
        self.shared.answered.load(Relaxed)
    }

    /// Stops the clients. Returns their calls, and whether each got a response to a call that it began after
    /// now.
    pub(super) async fn finish(self, deadline: Instant) -> (History, bool) {
        let _ = self.shared.deadline.set(deadline);
        let mut calls = Vec::new();
        let mut is_serving = true;
        for client in self.regular_clients {
            let (client_calls, was_served) = client.await.expect("a client does not panic");
            calls.extend(client_calls);
            is_serving &= was_served;
        }
        calls.extend(self.extra_clients.await.expect("a client does not panic"));
        calls.sort_by_key(|call| call.called);
        (History { calls, witness_puts: self.witness.await.expect("the witness does not panic") }, is_serving)
    }
}

/// The parts of the [`Plan`] that each client needs.
#[derive(Clone, Copy)]
struct Workload {
    seed: u64,
    /// Returns a request in JSON.
    request: fn(seed: u64, client: ClientId, call_number: u64) -> String,
    /// Says whether the client needs a new session after this response.
    ends_session: fn(response: &str) -> bool,
}

fn ticker(call_interval: Duration) -> tokio::time::Interval {
    let mut ticks = interval(call_interval.max(Duration::from_nanos(1)));
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    ticks
}

/// Runs one regular client. Returns its calls, and whether one that it began after the faults was answered.
async fn run_client(
    shared: Arc<Shared>,
    mut connections: Connections,
    workload: Workload,
    call_interval: Duration,
) -> (Vec<Call>, bool) {
    let Workload { seed, ends_session, .. } = workload;
    let mut calls = Vec::new();
    let mut session = shared.new_session();
    let mut ticks = ticker(call_interval);
    let mut rng = Xoshiro256PlusPlus::seed_from_u64(seed ^ u64::from(session.client) << 32);

    loop {
        ticks.tick().await;
        let deadline = shared.deadline.get();
        if deadline.is_some_and(|deadline| Instant::now() > *deadline) {
            return (calls, false);
        }

        session.number += 1;
        let call = one_call(&shared, &mut connections, session, workload, &mut rng).await;
        let is_served = call.returned.as_ref().is_some_and(|(_, response)| !ends_session(response));
        calls.push(call);
        shared.answered.fetch_add(is_served.into(), Relaxed);
        if !is_served {
            session = shared.new_session();
        } else if deadline.is_some() {
            return (calls, true);
        }
    }
}

async fn one_call(
    shared: &Shared,
    connections: &mut Connections,
    session: Session,
    Workload { seed, request, .. }: Workload,
    rng: &mut Xoshiro256PlusPlus,
) -> Call {
    let client = ClientId(session.client);
    let number = session.number;
    let request = request(seed, client, number);
    let called = shared.now();
    let operation = Operation::Call(request.clone());
    let deadline = Instant::now() + TIMEOUT;

    // Some calls start at a random node. Clients that all stay with the leader would never catch another node
    // that wrongly answers.
    if number == 1 || rng.random_ratio(1, 3) {
        connections.start_next_at(rng.random_range(0..1 << 16));
    }
    // TCP seldom loses an answer, so now and then the client ignores one, lets others write, and asks again.
    if rng.random_ratio(1, 40) {
        let _ = connections.call(session, &operation, deadline).await;
        sleep(Duration::from_millis(rng.random_range(0..30))).await;
    }

    let returned = match connections.call(session, &operation, deadline).await {
        Ok(Outcome::Json(response)) => Some((shared.now(), response)),
        _ => None,
    };
    Call { client, number, request, called, returned }
}

/// Starts extra clients with one call each. A fault soon blocks every regular client in a write, and none
/// would read while the nodes differ.
async fn run_extra_clients(
    shared: Arc<Shared>,
    connections: Connections,
    workload: Workload,
    call_interval: Duration,
) -> Vec<Call> {
    let mut calls = Vec::new();
    let mut waiting = JoinSet::new();
    let mut answered = 0;
    while shared.deadline.get().is_none() {
        sleep(EXTRA_CLIENT_INTERVAL.max(call_interval)).await;
        calls.extend(std::iter::from_fn(|| waiting.try_join_next()).flatten());
        let answered_before = std::mem::replace(&mut answered, shared.answered.load(Relaxed));
        if answered_before == answered && waiting.len() < MAX_EXTRA_CLIENTS {
            let shared = shared.clone();
            let mut connections = connections.clone();
            let session = Session { number: 1, ..shared.new_session() };
            let mut rng = Xoshiro256PlusPlus::seed_from_u64(workload.seed ^ u64::from(session.client) << 32);
            waiting
                .spawn(async move { one_call(&shared, &mut connections, session, workload, &mut rng).await });
        }
    }

    calls.extend(waiting.join_all().await);
    calls
}

/// Puts new keys until the faults end. Returns `None` if puts are refused from the start, because the
/// algorithm has no key-value store.
async fn run_witness(
    shared: Arc<Shared>,
    mut connections: Connections,
    call_interval: Duration,
) -> Option<Puts> {
    let mut keys = Vec::new();
    let mut session = shared.new_session();
    let mut ticks = ticker(call_interval);
    for key in (FIRST_WITNESS_KEY..).take_while(|_| shared.deadline.get().is_none()) {
        ticks.tick().await;
        session.number += 1;
        let put = Operation::Put { key: key.to_string(), value: key.to_string() };
        match connections.call(session, &put, Instant::now() + TIMEOUT).await {
            Ok(_) => keys.push(key),
            Err(CallError::Refused(_)) if keys.is_empty() => return None,
            Err(_) => session = shared.new_session(),
        }
    }
    Some(Puts { keys, shared })
}

/// Reads every key of the witness, unless the cluster does not serve.
pub(super) async fn read_back(
    connections: &Connections,
    Puts { keys, shared }: Puts,
    is_serving: bool,
) -> Witness {
    let mut witness =
        Witness { acknowledged: keys.len() as u64, lost: Vec::new(), unread: keys.len() as u64 };
    if !is_serving {
        return witness;
    }

    let read = |keys: &[u64]| {
        let keys = keys.to_vec();
        let mut connections = connections.clone();
        let mut session = shared.new_session();
        tokio::spawn(async move {
            let mut found = Vec::new();
            for key in keys {
                session.number += 1;
                let get = Operation::Get { key: key.to_string() };
                let Ok(outcome) = connections.call(session, &get, Instant::now() + TIMEOUT).await else {
                    break;
                };
                found.push((key, outcome == Outcome::Value(Some(key.to_string()))));
            }
            found
        })
    };
    let readers: Vec<_> = keys.chunks(keys.len().div_ceil(READERS).max(1)).map(read).collect();

    for reader in readers {
        for (key, exists) in reader.await.expect("a reader does not panic") {
            witness.unread -= 1;
            if !exists {
                witness.lost.push(key);
            }
        }
    }
    witness
}
