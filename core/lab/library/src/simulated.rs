//! `AnyLibrary` presents a third-party library to the lab as an algorithm, with its workloads, checks and
//! labels. `Hosted` is the simulated node that wraps the library.
//!
//! The members of [`Simulated`] take no `self`, so they ask for the [`cluster_under_test`]. Its kind of
//! library selects the workload and the checks.
use std::sync::LazyLock;

use synod_kv::{Skew, Values, Workload, operation};
use synod_lab_core::{
    ConfirmedReads, DataType, Disagreement, Draws, Fault, Invariants, LivenessPromise, Promise, Simulated,
    film::{Captions, Described, Look},
    key_value,
    load::{Load, WorkloadParams},
    promise::Judged,
    protocol::{Algorithm, ClientId, Message as _, NodeId, Note, Quorum, StateMachine, note},
    simulator::KnobError,
};
use synod_telemetry::Narrator;

use crate::{
    checks::{self, Agreement, LiveMembers},
    cluster::cluster_under_test,
    data::{Event, Message, Request, Response, Timer},
    edits::{self, AcknowledgedEdits},
    library::LibraryKind,
    node::Hosted,
    settings::{NODES, SEED, Settings},
};

pub(crate) struct AnyLibrary;

/// An asynchronous run has only a dozen calls, so a stale read shows only if they share their key. Timed runs
/// draw their workload.
static ONE_KEY: LazyLock<Workload> = LazyLock::new(|| {
    let keys = 1;
    let reads_percent = 50;
    Workload::new(keys, Skew::Uniform, reads_percent, Values::Unique)
});

/// Returns the settings for a cluster of this size, with the value that `pick` chooses among each setting's
/// candidates.
fn settings(nodes: u32, seed: u64, mut pick: impl FnMut(&[u64]) -> u64) -> Settings {
    let cluster = cluster_under_test();
    let picked = cluster.settings.iter().map(|(name, values)| (*name, pick(values)));
    let all = picked.chain([(NODES, nodes.into()), (SEED, seed)]);
    Settings::new(all.map(|(name, value)| (name.to_owned(), value)).collect())
}

impl Algorithm for AnyLibrary {
    type Node = Hosted;
    const NAME: &'static str = "library";
    const MIN_NODES: u32 = 3;

    fn config(nodes: u32) -> Settings {
        let seed = 0;
        settings(nodes, seed, |values| values[0])
    }

    fn resized(settings: &Settings, nodes: u32) -> Settings {
        let mut resized = settings.clone();
        resized.values.insert(NODES.to_owned(), nodes.into());
        resized
    }

    fn validate(settings: &Settings, nodes: u32) -> Result<(), String> {
        let defaults = Self::config(nodes);
        if let Some(name) = defaults.values.keys().find(|name| !settings.values.contains_key(*name)) {
            return Err(format!(
                "{} has a setting {name:?}, which is missing here",
                cluster_under_test().name
            ));
        }
        match settings.get(NODES) {
            named if named == u64::from(nodes) => Ok(()),
            named => Err(format!("the settings are for {named} nodes, and the cluster has {nodes}")),
        }
    }
}

impl Simulated for AnyLibrary {
    const FAULTS: &'static [Fault] = &Fault::WITH_DISCONNECT;
    /// A library counts ticks and processes its inputs in batches, so asynchronous runs must fire these two
    /// timers as often as it needs.
    const TICK_AND_FLUSH: Option<[Timer; 2]> = Some([Timer::Tick, Timer::Flush]);
    /// A clone of a hosted node cannot take steps.
    const CAN_BE_CLONED: bool = false;

    /// Chooses random node settings for one seed of a sweep.
    fn random_config(nodes: u32, draws: &mut Draws) -> Settings {
        settings(nodes, draws.below(1_000_000), |values| values[draws.below(values.len() as u64) as usize])
    }

    /// Chooses random workload parameters for one seed, and one of the cluster sizes that the test lists, if
    /// it lists any.
    fn random_workload(_: u32, draws: &mut Draws) -> WorkloadParams {
        let cluster = cluster_under_test();
        let mut params =
            if cluster.kind == LibraryKind::Log { key_value::drawn(draws) } else { WorkloadParams::new() };
        params.extend(draws.pick(&cluster.sizes).map(|size| ("cluster.nodes".to_owned(), size.to_string())));
        params
    }

    /// Builds the clients' workload. Only the key–value workload of a replicated log takes parameters.
    fn load(params: &WorkloadParams) -> Result<Load<Hosted>, KnobError> {
        let mut load = match (cluster_under_test().kind, params.keys().next()) {
            (LibraryKind::Log, _) => key_value::load(key_value::read(params)?),
            (_, None) => Load::new(Self::request),
            (_, Some(name)) => return Err(KnobError::Load { name: name.clone(), known: "none" }),
        };
        // Calls must succeed within this time after the faults end.
        load.serves_within = Some(cluster_under_test().serves_within());
        Ok(load)
    }

    /// If the voters can change, any node may become one, so no node may fail permanently.
    fn must_restart(_: NodeId) -> bool {
        cluster_under_test().voters.is_some()
    }

    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Request {
        let cluster = cluster_under_test();
        match cluster.kind {
            // A service brings its own workload and model (`clients`), and its requests travel as JSON.
            LibraryKind::Service => Request::Own(cluster.clients().request(draws.bits())),
            LibraryKind::Log => Request::Store(ONE_KEY.command(client, nth, || draws.bits())),
            LibraryKind::Membership => Request::Members,
            LibraryKind::DataType => Request::Edit(draws.below(1_000_000)),
        }
    }

    fn liveness() -> LivenessPromise {
        cluster_under_test().liveness
    }

    /// An edit that changes nothing does not count as progress in the liveness check.
    fn takes_effect(response: &Response) -> bool {
        *response != Response::Unchanged
    }

    /// Logs and services must be linearizable. The other kinds have no check of the clients' history.
    fn promise() -> Promise<Hosted> {
        match cluster_under_test().kind {
            LibraryKind::Log => {}
            LibraryKind::Service => {
                let name_in_verdicts = "linearizability";
                let violated_property = "Linearizability";
                // The first closure checks the history, and the second formats a call for the history's file.
                return Promise::own(
                    name_in_verdicts,
                    violated_property,
                    |calls| cluster_under_test().clients().judge(calls).unwrap_or_else(Judged::Broken),
                    |call| serde_json::json!({ "client": call.client, "call": call.called, "request": call.request, "returned": call.returned }),
                );
            }
            LibraryKind::Membership | LibraryKind::DataType => return Promise::nothing(),
        }
        // Each key must be linearizable. The closure turns a call into an operation of the history checker.
        Promise::<Hosted>::objects(DataType::KeyValue, |call| {
            let Request::Store(command) = &call.request else { return None };
            let returned = match &call.returned {
                Some((at, Response::Store(output))) => Some((*at, output)),
                _ => None,
            };
            Some(operation(call.client, command, call.called, returned))
        })
    }

    /// Pairs the test's own invariants with the built-in checks for this kind of library.
    fn invariants() -> Box<dyn Invariants<Hosted>> {
        let cluster = cluster_under_test();
        let own = cluster.invariants.clone();
        match cluster.kind {
            // Nodes that have applied equally many entries must have executed the same calls, and no term may
            // have two leaders.
            LibraryKind::Log | LibraryKind::Service => Box::new((Agreement::default(), own)),
            // This observer collects the edits that `find_lost_edit` looks for at the end.
            LibraryKind::DataType => Box::new((AcknowledgedEdits::default(), own)),
            // After the faults, each healed node must come to list exactly the healed nodes as members.
            LibraryKind::Membership => Box::new((LiveMembers::new(cluster.tick), own)),
        }
    }

    fn properties(_: &Settings) -> &'static [&'static str] {
        cluster_under_test().properties
    }

    /// Requires that a majority of the voters confirms each read that a leader answers without the log.
    fn confirmed_reads() -> Option<ConfirmedReads<Hosted>> {
        let is_read = |request: &Request| matches!(request, Request::Store(command) if synod_kv::Store::is_read_only(command));
        // `observed` is the simulator's knowledge of the library. A quorum is needed only if the node's
        // latest step answered such a read.
        let majority = |node: &Hosted| {
            let all = || node.observed.voters.iter().map(|id| NodeId(*id as u32)).collect::<Vec<_>>();
            node.observed.answered_as_leader.then(|| Quorum::majority_of(&all()))
        };
        let cluster = cluster_under_test();
        (cluster.kind == LibraryKind::Log && cluster.confirms_reads)
            .then(|| ConfirmedReads::new(is_read, majority))
    }

    /// Returns the check of convergence after the faults.
    fn disagreement() -> Option<Disagreement<Hosted>> {
        match cluster_under_test().kind {
            LibraryKind::Log | LibraryKind::Service => None,
            LibraryKind::Membership => Some(checks::wrong_members),
            LibraryKind::DataType => {
                Some(|nodes| checks::different_values(nodes).or_else(|| edits::find_lost_edit(nodes)))
            }
        }
    }

    /// Keeps a run going until its membership has been checked.
    fn pending_work(node: &Hosted) -> Option<String> {
        LiveMembers::reason_to_wait(node)
    }

    const HAS_LEADER: bool = true;

    /// Faults prefer the leader.
    fn is_fault_target(node: &Hosted) -> bool {
        node.observed.leads()
    }

    /// Describes an event for diagrams. `routine`, `detail` and `major` set the importance of the note.
    fn describe(event: &Event) -> Note {
        match event {
            Event::Applied { index, call: Some((client, number)), .. } => {
                note!("applies {index}: {client}.{number}").routine()
            }
            Event::Applied { index, call: None, .. } => note!("applies {index}").routine(),
            Event::Restored { index, .. } => note!("restores a snapshot up to {index}").detail(),
            Event::Leads => note!("LEADS").major(),
            Event::LeadsTerm(term) => note!("LEADS TERM {term}").major(),
            Event::Resigns => note!("no longer leads").detail(),
            Event::Shows(text) => note!("has {text}"),
            Event::Violated(violation) => Note::fact(violation.message().to_owned()).major(),
        }
    }

    /// Labels the arrows of the HTML timeline.
    fn captions() -> Option<Box<dyn Captions<Hosted>>> {
        Some(Box::new(Described::<Hosted> {
            request: |request| Some(format!("{request:?}")),
            response: |response| Some(format!("{response:?}")),
            message: |message| {
                // `Synced` is no message of the library: a node sends it to itself, to learn when a sync is
                // complete.
                let look = if matches!(message, Message::Synced { .. }) { Look::Faint } else { Look::Plain };
                Some((message.kind().to_owned(), look))
            },
            ..Described::by(Self::describe)
        }))
    }

    fn narrator() -> Box<dyn Narrator<Hosted>> {
        Box::new(LibraryNarrator(cluster_under_test().name))
    }
}

/// Names the services in Jaeger after the library.
struct LibraryNarrator(&'static str);

impl Narrator<Hosted> for LibraryNarrator {
    fn service(&self, node: NodeId) -> String {
        format!("{}-{node}", self.0)
    }

    fn describe(&self, event: &Event) -> Note {
        AnyLibrary::describe(event)
    }
}
