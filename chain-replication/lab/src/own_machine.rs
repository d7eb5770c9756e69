//! Chain replication of a user's state machine. The settings and faults are those of the built-in store.
use std::marker::PhantomData;

use synod_chain_replication::{ChainEvent, ChainMessage, Config, Watch, invariants::PROPERTIES};
use synod_model_check::{Opening, Scope};
use synod_protocol::{Algorithm, deployment::Deployment};
use synod_simulator::{Draws, Fault, Tolerance};

use crate::{
    Simulated,
    chain::{self, Chain as BuiltIn, state_view},
    explore::Explored,
    machine::{self, ApplicationInvariants, MachineChecks, Name, PropertyNames, Replication, Workload},
    readable,
};

/// Replicates the state machine `M` along a chain. The last node is the master, which holds no data and must
/// stay up.
#[derive(Debug)]
#[non_exhaustive]
pub struct Chain<M>(PhantomData<M>);

impl<M: Workload> Algorithm for Chain<M> {
    type Node = synod_chain_replication::Chain<M>;

    const NAME: &'static str = const { &Name::of::<M>("-chain") }.as_str();

    fn config(nodes: u32) -> Config {
        BuiltIn::config(nodes)
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        BuiltIn::resized(config, nodes)
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        BuiltIn::validate(config, nodes)
    }
}

impl<M: Workload> Simulated for Chain<M> {
    crate::forward! {
        request: machine::request::<Self::Node>,
        parse_request: machine::parse_request::<Self::Node>,
        promise: machine::linearizable(),
        invariants: (MachineChecks::<M>::new(machine::check_state), (Watch::<M>::default(), ApplicationInvariants::default())),
        properties: const { &PropertyNames::of::<M>(PROPERTIES) }.as_slice(),
        describe: ChainEvent::describe,
        label: |message: &ChainMessage<M>| format!("{} in epoch {}", readable(&message.body), message.epoch),
        state_renderer: |node: &Self::Node| state_view::updates(node, |command| readable(command)),
    }

    fn format_request(request: &M::Command) -> String {
        machine::format_request::<Self::Node>(request)
    }

    fn format_response(response: &M::Output) -> String {
        machine::format_response::<Self::Node>(response)
    }

    const FAULTS: &'static [Fault] = BuiltIn::FAULTS;
    const LECTURE: &'static str = BuiltIn::LECTURE;

    fn tolerance(nodes: u32) -> Tolerance {
        BuiltIn::tolerance(nodes)
    }

    fn needed(config: &Config) -> Option<u32> {
        BuiltIn::needed(config)
    }

    fn is_fault_target(node: &Self::Node) -> bool {
        chain::is_at_an_end(node.role())
    }

    fn has_rejoined(node: &Self::Node) -> bool {
        node.is_whole()
    }

    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        BuiltIn::random_config(nodes, draws)
    }

    fn losing_disks(config: Config) -> Config {
        BuiltIn::losing_disks(config)
    }

    fn deployment() -> Deployment<Self::Node> {
        machine::deployment()
    }
}

impl<M: Workload> Explored for Chain<M> {
    type Memory = ();

    fn scopes() -> Vec<Scope<Self::Node>> {
        machine::scopes::<Self>()
    }
}

impl<M: Workload> Replication for Chain<M> {
    const ABOUT: &'static str = "the state machine, replicated along a chain";

    #[cfg(feature = "nodes")]
    const RESTORABLE: Option<synod_lab_core::restore::Restorable> = Some(crate::restore::of_machine::<M>());

    fn opening() -> Vec<Opening<Self::Node>> {
        vec![Opening::Settle]
    }
}
