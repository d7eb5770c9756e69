//! A Jepsen-style test: real clients call real processes under fault injection. The caller checks the
//! history.
//!
//! After the faults, the whole cluster is killed at once and started again, so that only its disks can have
//! kept anything. Then every node must be back, calls must be answered, and every put of the *witness* must
//! be there: that client puts each of its keys once, so no later write can hide a loss.
//!
//! The nodes have log segments of 64 KiB, so they take and send snapshots constantly. Replicas that must
//! converge get a minute for it. A Byzantine twin talks to a third of the other nodes that may lie, and no
//! fault kills it. It rules out `--record`, and the faults of `changes`, `mistakes` and `machine`. With Raft,
//! the mistake `old-disk` includes a partition, which `--record` leaves out.
//!
//! Faults hit mostly the leader. A crash loses or tears unsynced writes, as a power failure does. No
//! acknowledged change of members may be lost either.
use std::{
    collections::BTreeMap,
    ops::Range,
    path::PathBuf,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
    time::Duration,
};

use synod_protocol::{ClientId, NodeId, Time, deployment::Settings};
use tokio::{
    task::spawn_blocking,
    time::{Instant, sleep},
};

use crate::{Config, Error, Launch, Local, client::Connections};

mod clients;
mod nemesis;
mod mistakes;
mod added_nodes;
mod old_disk;
mod changes;
mod machine_faults;
mod proxy;
mod convergence;

pub use convergence::Convergence;
pub use nemesis::Fault;
pub use proxy::Proxies;

/// After the faults, the cluster has this long to be back and to serve.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(60);

/// The cluster, workload and faults of one test.
pub struct Plan {
    /// The cluster must be unused, because its history is checked against an empty state.
    pub config: Config,
    /// `None` if the cluster and its faults are managed externally, and this test runs only the clients.
    pub own: Option<(Launch, Proxies)>,
    /// Each kind is drawn once, and a crash twice, before any repeats. An external cluster gets none.
    pub faults: Vec<Fault>,
    /// How long faults are injected. The recovery and the final reads come on top.
    pub duration: Duration,
    /// The number of regular clients, each with one open call at a time.
    pub clients: u32,
    /// All clients together begin no more calls than this in a second.
    pub rate: u32,
    /// The seed decides the requests and the order of the faults. The timing is the machine's.
    pub seed: u64,
    /// The nodes record their steps in this folder, and the faults are noted there.
    pub record: Option<PathBuf>,
    /// Returns a request in JSON for a seed, a client and the number of its call.
    pub request: fn(u64, ClientId, u64) -> String,
    /// Says whether a client needs a new session after this response.
    pub ends_session: fn(&str) -> bool,
    /// The faults end early when this is set.
    pub interrupted: Arc<AtomicBool>,
    /// The ports for the extra processes that some mistakes start.
    pub spare_ports: Option<Range<u16>>,
    /// The alternative settings through which [`Fault::Settings`] cycles.
    pub settings: Vec<Vec<(String, String)>>,
    /// What the algorithm declares for real nodes, such as whether its replicas converge.
    pub declared: Settings,
}

/// A call with all its tries. Requests and responses are JSON.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call {
    /// A client that gives a call up continues under a new id.
    pub client: ClientId,
    /// The position among that client's calls, from 1.
    pub number: u64,
    /// The text that [`Plan::request`] returned.
    pub request: String,
    /// The time of the first try, counted from the start of the clients.
    pub called: Time,
    /// `None`: the client gave up.
    pub returned: Option<(Time, String)>,
}

/// The observations of a test. The caller still has to check `calls` for consistency.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    /// The calls, in the order in which they began.
    pub calls: Vec<Call>,
    /// How often each fault happened. One that a node refused, or that had no victim, does not count.
    pub faults: BTreeMap<Fault, u64>,
    /// How many processes were killed.
    pub kills: u64,
    /// How many boots were seen to cut off a torn record.
    pub torn: u64,
    /// The highest term, ballot or epoch after the faults, if the algorithm reports one.
    pub highest_term: Option<u64>,
    /// `None`: the algorithm has no key-value store, and so no witness.
    pub witness: Option<Witness>,
    /// One message for each node that exited unexpectedly, did not recover, or kept running after an
    /// operator's mistake.
    pub missing: Vec<String>,
    /// The time from the last fault until every client had a response. `None` if some client got none.
    pub serves_after: Option<Duration>,
    /// `None`: the algorithm does not declare that its replicas converge.
    pub convergence: Option<Convergence>,
}

/// The result of reading back the keys that one client has put once each.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Witness {
    /// The number of puts that succeeded, which must all have survived.
    pub acknowledged: u64,
    /// These keys were acknowledged, and hold something else now.
    pub lost: Vec<u64>,
    /// The number of keys that could not be read.
    pub unread: u64,
}

/// Runs the plan. `log` is called for each fault, with its time and the number of calls that were answered
/// until then.
///
/// # Errors
/// The cluster cannot be started or reached.
pub fn run(mut plan: Plan, log: &mut dyn FnMut(Duration, u64, &str)) -> Result<Report, Error> {
    crate::runtime()?.block_on(async {
        let mut own_cluster = None;
        if let Some((launch, proxies)) = plan.own.take() {
            // Each link between two nodes goes through a proxy, where the nemesis injects network faults.
            // New nodes wait for each other, so the proxies have to forward while another thread waits for
            // the nodes.
            let links = proxies.start();
            let thread_launch = launch.clone();
            let config = plan.config.clone();
            let local = spawn_blocking(move || Local::start(thread_launch, &config)).await;
            own_cluster = Some((launch, local.expect("starting nodes does not panic")?, links));
        }

        let connections = Connections::new(&plan.config)?;
        check_unused(&connections).await?;
        let clients = clients::Clients::start(&plan, &connections);
        let mut log = |what: &str| log(clients.elapsed(), clients.answered(), what);
        let ends = Instant::now() + plan.duration;

        let mut report = Report::default();
        let mut nemesis = own_cluster
            .map(|(launch, local, links)| nemesis::Nemesis::new(&plan, launch, local, links, &connections));
        match &mut nemesis {
            Some(nemesis) => nemesis.inject_until(ends, &mut report, &mut log).await?,
            None => wait_until(ends, &plan.interrupted).await,
        }
        for ended in &report.missing {
            log(ended);
        }
        log("the faults are over");

        // If a node exited unexpectedly, the test has already failed, so do not wait long for the others.
        let time_limit = if report.missing.is_empty() { RECOVERY_TIMEOUT } else { RECOVERY_TIMEOUT / 30 };
        let healed = Instant::now();
        let deadline = Instant::now() + time_limit;
        let (calls, is_serving) = clients.finish(deadline).await;
        report.calls = calls.calls;
        report.serves_after = is_serving.then(|| healed.elapsed());
        report.missing.extend(
            wait_for_recovery(
                &connections,
                deadline.max(Instant::now() + time_limit / 6),
                &mut report.highest_term,
            )
            .await,
        );

        // Read back each key that the witness has put.
        if let Some(puts) = calls.witness_puts {
            report.witness = Some(clients::read_back(&connections, puts, is_serving).await);
        }
        if let Some(read) = plan.declared.converging_read() {
            let deadline = Instant::now() + time_limit;
            report.convergence = Some(convergence::check(&plan.config, read, deadline).await?);
        }
        if let Some(nemesis) = &mut nemesis {
            // A last look at the nodes adds unexpected exits and torn records to the report.
            nemesis.observe(&mut report).await;
        }
        Ok(report)
    })
}

/// Checks that the cluster is unused, because the clients overwrite keys, and their history is checked
/// against an empty initial state.
async fn check_unused(connections: &Connections) -> Result<(), Error> {
    for (status, id) in connections.statuses().await.into_iter().zip(1..) {
        let status = status
            .map_err(|why| Error::Machine(format!("n{id} does not answer: {why}; is the cluster up?")))?;
        if status.boots > 1 || status.calls_answered > 0 {
            return Err(Error::Setup(format!(
                "n{id} has been used before; start the cluster with empty data folders"
            )));
        }
    }
    Ok(())
}

async fn wait_until(moment: Instant, interrupted: &AtomicBool) {
    while let Some(left) = moment.checked_duration_since(Instant::now())
        && !interrupted.load(Relaxed)
    {
        sleep(left.min(Duration::from_millis(100))).await;
    }
}

/// Waits until every node answers, and has committed as much as any had when the wait began. Returns a
/// sentence for each that does not.
async fn wait_for_recovery(
    connections: &Connections,
    deadline: Instant,
    highest_term: &mut Option<u64>,
) -> Vec<String> {
    let mut expected = None;
    loop {
        let statuses = connections.statuses().await;
        let up = || statuses.iter().flatten();
        *highest_term = up().filter_map(|status| status.term).max().max(*highest_term);
        expected = expected.or(up().filter_map(|status| status.commit_index).max());

        let failures = statuses.iter().zip(1..).filter_map(|(status, id)| match status {
            Err(why) => Some(format!("{} is not back: {why}", NodeId(id))),
            // A node that is not a member gets no entries.
            Ok(it) if !it.voters.contains(&id) && !it.learners.contains(&id) => None,
            Ok(it) => it.commit_index.zip(expected).filter(|(has, expected)| has < expected).map(
                |(has, expected)| {
                    format!("{} has committed {has} of {expected} entries, and does not catch up", NodeId(id))
                },
            ),
        });
        let failures: Vec<_> = failures.collect();

        if failures.is_empty() || Instant::now() > deadline {
            return failures;
        }
        sleep(Duration::from_millis(100)).await;
    }
}
