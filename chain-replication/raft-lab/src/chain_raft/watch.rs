//! Checks the chain's own invariants, Raft's pairwise invariants and Election Safety among the masters, and
//! that the masters decided every configuration that a server adopts.
use std::collections::BTreeMap;

use synod_chain_replication::{
    self as chain, ChainEvent, Configuration, Epoch, Record as ChainRecord, invariants as of_chain,
};
use synod_kv::Store;
use synod_protocol::{Effect, NodeId, Nodes, Observer, Place, Step, StepKind, Violation};
use synod_raft::{RaftEvent, Term, invariants as of_raft};

use super::node::{ChainRaftNode, Event, Record};

/// Remembers who led each term, and what the masters decided.
#[derive(Clone, Debug, Default)]
pub struct Watch {
    leaders: BTreeMap<Term, NodeId>,
    /// The configuration of each epoch as a master applied it, and whether a server has adopted it.
    decided: BTreeMap<Epoch, (Configuration, bool)>,
    /// The current epoch of each server.
    epochs: BTreeMap<NodeId, Epoch>,
    /// The invariants of the chain's own crate.
    chain: chain::Watch<Store>,
    steps: u64,
}

/// The masters are compared with each other after each of the first steps, so that nothing is missed in a
/// short run.
const FULLY_CHECKED_STEPS: u64 = 64;
/// After that they are compared at this interval of steps, which is cheaper.
const CHECK_INTERVAL: u64 = 256;

const EPOCHS_GROW: &str = "Epochs Only Grow";
const ARE_DECIDED: &str = "Configurations are Decided";

impl Watch {
    /// The names of the checked properties, as they appear in violations.
    pub(super) const PROPERTIES: &[&str] = &[
        of_raft::name::ELECTION_SAFETY,
        of_raft::name::LOG_MATCHING,
        of_raft::name::LEADER_COMPLETENESS,
        of_raft::name::STATE_MACHINE_SAFETY,
        ARE_DECIDED,
        EPOCHS_GROW,
        of_chain::name::ONE_CONFIGURATION,
        of_chain::name::UPDATE_PROPAGATION,
        of_chain::name::IN_PROCESS,
        of_chain::name::ALL_HAVE_IT,
        of_chain::name::SAME_STATE,
    ];
}

impl Observer<ChainRaftNode> for Watch {
    fn observe(
        &mut self,
        step: &Step<'_, ChainRaftNode>,
        nodes: Nodes<'_, ChainRaftNode>,
    ) -> Result<(), Violation> {
        let Place::Node(id) = step.place else { return Ok(()) };
        match step.what {
            StepKind::Booted { .. } | StepKind::Handled { .. } => {}
            // Records that survive a crash are durable, even without an fsync. The chain's watch knows of no
            // masters, and ignores their records.
            StepKind::Synced { records } | StepKind::Crashed { records } => {
                return self.chain.synced(id, records);
            }
            StepKind::Wiped => {
                self.chain.wiped(id);
                return Ok(());
            }
            _ => return Ok(()),
        }

        match nodes.get(id) {
            Some(ChainRaftNode::Master(master)) => self.decided(&master.latest(), master.is_alone())?,
            Some(server) => check_servers(id, server, nodes)?,
            None => return Ok(()),
        }

        let chain_server = |id| nodes.get(id).and_then(ChainRaftNode::chain);
        if let (StepKind::Booted { durable, records, .. }, Some(chain)) = (&step.what, chain_server(id)) {
            // The server may have adopted an epoch that had not reached its disk before the crash.
            self.epochs.insert(id, chain.epoch());
            self.chain.booted(chain, durable.map_or(chain.persistent(), |disk| &disk.chain), *records);
        }

        // Only a tail emits `Committed`, right before the record of its commit.
        let mut is_tail = false;
        for effect in step.what.effects() {
            match effect {
                Effect::Event(Event::Raft(RaftEvent::BecameLeader { term, .. })) => {
                    self.check_one_leader_per_term(id, *term)?
                }
                Effect::Event(Event::Raft(event)) => of_raft::check_event(id, event)?,
                Effect::Event(event) => is_tail = matches!(event, Event::Chain(ChainEvent::Committed { .. })),
                Effect::Persist(Record::Chain(record)) => {
                    if let ChainRecord::Configured(configuration) = record {
                        self.check_adoption(id, configuration)?;
                    }
                    if let Some(chain) = chain_server(id) {
                        self.chain.wrote(chain, record, is_tail, chain_server)?;
                    }
                }
                _ => {}
            }
        }

        self.steps += 1;
        if self.steps < FULLY_CHECKED_STEPS || self.steps.is_multiple_of(CHECK_INTERVAL) {
            check_masters(nodes)?;
        }
        Ok(())
    }
}

impl Watch {
    fn check_one_leader_per_term(&mut self, id: NodeId, term: Term) -> Result<(), Violation> {
        let first = *self.leaders.entry(term).or_insert(id);
        if first == id {
            return Ok(());
        }
        Err(Violation::new(
            of_raft::name::ELECTION_SAFETY,
            format!("{first} and {id} both led term {term} of the masters"),
        ))
    }

    /// Masters never decide two configurations for one epoch.
    ///
    /// A single master commits before its record is durable, because its outputs wait for the fsync. So it
    /// may decide differently after a crash, as long as no server has adopted the configuration.
    fn decided(&mut self, latest: &Configuration, is_only_master: bool) -> Result<(), Violation> {
        let (first, was_adopted) =
            self.decided.entry(latest.epoch).or_insert_with(|| (latest.clone(), false));
        if first == latest {
            return Ok(());
        }
        if is_only_master && !*was_adopted {
            first.clone_from(latest);
            return Ok(());
        }
        let message = format!(
            "epoch {} has two configurations: one master decided {first}, and another {latest}",
            latest.epoch
        );
        Err(Violation::new(of_chain::name::ONE_CONFIGURATION, message))
    }

    /// A server adopts only configurations that a master has applied, and only later ones than its own.
    fn check_adoption(&mut self, id: NodeId, configuration: &Configuration) -> Result<(), Violation> {
        let before = self.epochs.insert(id, configuration.epoch).unwrap_or_default();
        if configuration.epoch <= before {
            let message = format!("{id} goes from epoch {before} to epoch {}", configuration.epoch);
            return Err(Violation::new(EPOCHS_GROW, message));
        }

        if let Some((decided, was_adopted)) = self.decided.get_mut(&configuration.epoch)
            && decided == configuration
        {
            *was_adopted = true;
            return Ok(());
        }
        let message = format!("{id} adopted {configuration}, which no master has decided");
        Err(Violation::new(ARE_DECIDED, message))
    }
}

/// Checks the chain's pairwise invariants between this server and all others in its epoch.
fn check_servers(
    id: NodeId,
    server: &ChainRaftNode,
    nodes: Nodes<'_, ChainRaftNode>,
) -> Result<(), Violation> {
    let Some(chain) = server.chain() else { return Ok(()) };
    let others = nodes.iter().filter(|(other, _)| *other != id).filter_map(|(_, other)| other.chain());
    for other in others.filter(|other| other.epoch() == chain.epoch()) {
        of_chain::compare(chain, other)?;
    }
    Ok(())
}

/// Checks Raft's pairwise invariants among the masters.
fn check_masters(nodes: Nodes<'_, ChainRaftNode>) -> Result<(), Violation> {
    let masters: Vec<_> = nodes.iter().filter_map(|(_, node)| node.master()).collect();
    for (position, one) in masters.iter().enumerate() {
        for other in &masters[position + 1..] {
            of_raft::log_matching(one, other)?;
            of_raft::leader_completeness(one, other)?;
            of_raft::leader_completeness(other, one)?;
            of_raft::state_machine_safety(one, other)?;
        }
    }
    Ok(())
}
