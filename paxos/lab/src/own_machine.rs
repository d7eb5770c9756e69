//! Multi-Paxos, replicating a user's state machine. The settings and faults are those of the built-in store,
//! and the acceptors do not change in a sweep.
use std::marker::PhantomData;

use synod_model_check::{Opening, Scope};
use synod_paxos::multi::{
    self, Config, MultiPaxosEvent, Request, Response, Timer, Watch, invariants::PROPERTIES,
};
use synod_protocol::{Algorithm, NodeId, deployment::Deployment};
use synod_simulator::Draws;

use crate::{
    Simulated,
    explore::Explored,
    machine::{self, ApplicationInvariants, MachineChecks, Name, PropertyNames, Replication, Workload},
    multi_paxos::{MultiPaxos as BuiltIn, state_view},
    readable,
};

/// Replicates the state machine `M` by Multi-Paxos. A majority of the nodes must be up, and a node cannot
/// rejoin with a new disk.
#[derive(Debug)]
#[non_exhaustive]
pub struct MultiPaxos<M>(PhantomData<M>);

impl<M: Workload> Algorithm for MultiPaxos<M> {
    type Node = multi::MultiPaxos<M>;

    const NAME: &'static str = const { &Name::of::<M>("-paxos") }.as_str();

    /// A short run takes several snapshots.
    fn config(nodes: u32) -> Config {
        Config { snapshot_every: 16, kept_behind_snapshot: 4, ..BuiltIn::config(nodes) }
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        BuiltIn::resized(config, nodes)
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        BuiltIn::validate(config, nodes)
    }
}

impl<M: Workload> Simulated for MultiPaxos<M> {
    crate::forward! {
        request: machine::request::<Self::Node>,
        parse_request: machine::parse_request::<Self::Node>,
        promise: machine::linearizable(),
        invariants: (MachineChecks::<M>::new(machine::check_snapshot), (Watch::<M>::default(), ApplicationInvariants::default())),
        properties: const { &PropertyNames::of::<M>(PROPERTIES) }.as_slice(),
        describe: MultiPaxosEvent::describe,
        label: ToString::to_string,
        state_renderer: |node: &Self::Node| state_view::votes(node, |command| readable(command)),
    }

    fn is_refusal(response: &Response<M::Output>) -> bool {
        matches!(response, Response::Refused(_))
    }

    fn format_request(request: &Request<M::Command>) -> String {
        machine::format_request::<Self::Node>(request)
    }

    fn format_response(response: &Response<M::Output>) -> String {
        machine::format_response::<Self::Node>(response)
    }

    const HAS_LEADER: bool = true;
    const LECTURE: &'static str = BuiltIn::LECTURE;

    fn needed(config: &Config) -> Option<u32> {
        BuiltIn::needed(config)
    }

    fn is_fault_target(node: &Self::Node) -> bool {
        node.is_leader()
    }

    fn real_config(nodes: u32) -> Config {
        BuiltIn::real_config(nodes)
    }

    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        BuiltIn::random_config(nodes, draws)
    }

    fn with_clock_drift(config: Config, off_by_ppm: Option<u32>) -> Config {
        BuiltIn::with_clock_drift(config, off_by_ppm)
    }

    fn deployment() -> Deployment<Self::Node> {
        machine::deployment()
    }
}

impl<M: Workload> Explored for MultiPaxos<M> {
    type Memory = ();

    fn scopes() -> Vec<Scope<Self::Node>> {
        machine::scopes::<Self>()
    }
}

impl<M: Workload> Replication for MultiPaxos<M> {
    const ABOUT: &'static str = "the state machine, replicated by Multi-Paxos";

    #[cfg(feature = "nodes")]
    const RESTORABLE: Option<synod_lab_core::restore::Restorable> = Some(crate::restore::of_machine::<M>());

    fn opening() -> Vec<Opening<Self::Node>> {
        vec![Opening::Fire(NodeId(1), Timer::Election), Opening::Settle]
    }
}
