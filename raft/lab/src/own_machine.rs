//! Raft, replicating a user's state machine. The settings and faults are those of [`FullRaft`], and the
//! members do not change in a sweep.
use std::marker::PhantomData;

use synod_model_check::{Opening, Scope};
use synod_protocol::{Algorithm, NodeId, deployment::Deployment, replica::Replica};
use synod_raft::{
    Denial, RaftEvent, Request, Response, Server, Settings, Timer, Watch, invariants::PROPERTIES,
};
use synod_simulator::{Draws, Fault};

use crate::{
    Simulated,
    explore::Explored,
    machine::{self, ApplicationInvariants, MachineChecks, Name, PropertyNames, Replication, Workload},
    raft::{FullRaft, state_view},
    readable,
};

/// Replicates the state machine `M` by Raft. A majority of the nodes must be up, and nodes can be added and
/// removed.
#[derive(Debug)]
#[non_exhaustive]
pub struct Raft<M>(PhantomData<M>);

impl<M: Workload> Algorithm for Raft<M> {
    type Node = Server<M>;

    const NAME: &'static str = const { &Name::of::<M>("-raft") }.as_str();

    /// A short run takes several snapshots.
    fn config(nodes: u32) -> Settings {
        let mut settings = FullRaft::config(nodes);
        settings.snapshot_after_bytes = Some(1_000);
        settings
    }

    fn resized(settings: &Settings, nodes: u32) -> Settings {
        FullRaft::resized(settings, nodes)
    }

    fn validate(settings: &Settings, nodes: u32) -> Result<(), String> {
        FullRaft::validate(settings, nodes)
    }
}

impl<M: Workload> Simulated for Raft<M> {
    crate::forward! {
        request: machine::request::<Self::Node>,
        parse_request: machine::parse_request::<Self::Node>,
        promise: machine::linearizable(),
        invariants: (MachineChecks::<M>::new(|_| Ok(())), (Watch::<M>::default(), ApplicationInvariants::default())),
        properties: const { &PropertyNames::of::<M>(PROPERTIES) }.as_slice(),
        describe: RaftEvent::describe,
        label: ToString::to_string,
        state_renderer: |node: &Server<M>| state_view::without_state(node, |command| readable(command)),
    }

    fn is_refusal(response: &Response<M::Output>) -> bool {
        matches!(response, Response::Denied(_))
    }

    fn format_request(request: &Request<M::Command>) -> String {
        machine::format_request::<Self::Node>(request)
    }

    fn format_response(response: &Response<M::Output>) -> String {
        machine::format_response::<Self::Node>(response)
    }

    fn takes_effect(response: &Response<M::Output>) -> bool {
        Server::<M>::output_in(response).is_some()
    }

    fn ends_session(response: &Response<M::Output>) -> bool {
        matches!(response, Response::Denied(Denial::SessionExpired { .. }))
    }

    const FAULTS: &'static [Fault] = FullRaft::FAULTS;
    const HAS_LEADER: bool = true;
    const LECTURE: &'static str = FullRaft::LECTURE;

    fn needed(settings: &Settings) -> Option<u32> {
        FullRaft::needed(settings)
    }

    fn is_fault_target(node: &Server<M>) -> bool {
        node.is_leader()
    }

    fn has_rejoined(node: &Server<M>) -> bool {
        node.has_joined()
    }

    fn real_config(nodes: u32) -> Settings {
        FullRaft::real_config(nodes)
    }

    fn random_config(nodes: u32, draws: &mut Draws) -> Settings {
        FullRaft::random_config(nodes, draws)
    }

    fn with_clock_drift(settings: Settings, off_by_ppm: Option<u32>) -> Settings {
        FullRaft::with_clock_drift(settings, off_by_ppm)
    }

    fn deployment() -> Deployment<Server<M>> {
        machine::deployment()
    }
}

impl<M: Workload> Explored for Raft<M> {
    type Memory = ();

    fn scopes() -> Vec<Scope<Server<M>>> {
        machine::scopes::<Self>()
    }
}

impl<M: Workload> Replication for Raft<M> {
    const ABOUT: &'static str = "the state machine, replicated by Raft";

    #[cfg(feature = "nodes")]
    const RESTORABLE: Option<synod_lab_core::restore::Restorable> = Some(crate::restore::of_machine::<M>());

    fn opening() -> Vec<Opening<Server<M>>> {
        vec![Opening::Fire(NodeId(1), Timer::Election), Opening::Settle]
    }
}
