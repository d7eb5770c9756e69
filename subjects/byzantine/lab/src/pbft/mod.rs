//! PBFT, replicating the key–value store. The algorithm is the module `pbft` of the crate `synod-byzantine`.
//!
//! A cluster of n nodes has n − 1 replicas, and the last node is the clients' gateway.
//!
//! The gateway is trusted: it signs requests, and counts the replicas' replies.
use std::time::Duration;

use synod_byzantine::pbft::{self, Config, Event, Message, Watch};
use synod_kv::Store;
use synod_protocol::{
    Algorithm, NodeId, Nodes, Shared, Signature,
    deployment::{Deployment, Report},
};
use synod_simulator::{Disagreement, Draws, Tolerance};

use crate::{
    Byzantine, Compose, RunDefaults, Simulated,
    comparison::{Replicates, Victim},
    film::{Captions, in_sentences},
    key_value,
};

mod liar;
mod coverage;
mod phrases;
mod state_view;
mod spans;
mod scopes;
mod conform;

/// PBFT, for use in tests and in the algorithm registry.
#[derive(Debug)]
pub struct Pbft;

/// A replica of the key–value store, or the gateway.
pub type PbftNode = pbft::Pbft<Store>;

impl Algorithm for Pbft {
    type Node = PbftNode;

    const NAME: &'static str = "pbft";
    const IS_BUILT_IN: bool = true;
    const MIN_NODES: u32 = 5;
    const SIGNS: bool = true;

    fn config(nodes: u32) -> Config {
        Config::new(nodes.saturating_sub(1))
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        Config { replicas: nodes.saturating_sub(1), ..*config }
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        config.validate()?;
        match nodes.checked_sub(1) == Some(config.replicas) {
            true => Ok(()),
            false => Err(format!(
                "{} replicas and the gateway are not {nodes} nodes; set only nodes",
                config.replicas
            )),
        }
    }
}

impl Simulated for Pbft {
    crate::forward! {
        request: key_value::command,
        is_refusal: key_value::is_refusal,
        load: key_value::read_load,
        parse_request: key_value::short::parse_request,
        renumber: key_value::renumber,
        promise: key_value::promise(),
        invariants: Watch::<Store>::default(),
        properties: pbft::PROPERTIES,
        coverage_goals: coverage::PbftCoverage,
        label: ToString::to_string,
        describe: Event::describe,
        format_request: ToString::to_string,
        state_renderer: state_view::rows,
        narrator: spans::PbftNarrator::default(),
    }

    /// Checks convergence once faults and requests have ended.
    fn disagreement() -> Option<Disagreement<PbftNode>> {
        Some(unequal_progress)
    }

    /// Up to f views in a row can fail, each with twice the timeout of the last.
    const SERVES_WITHIN: Duration = Duration::from_secs(40);

    fn byzantine(nodes: u32) -> Byzantine {
        Byzantine { tolerated: Self::config(nodes).f() as u32, never_lie: vec![NodeId(nodes)] }
    }

    /// Progress needs a quorum of replicas and the gateway, which never fails.
    fn tolerance(nodes: u32) -> Tolerance {
        let needed = Some(Self::config(nodes).quorum() as u32 + 1);
        Tolerance { needed, spared: [NodeId(nodes)].into(), ..Tolerance::default() }
    }

    /// Repairs the Byzantine node's own signatures after the simulator has mutated its message.
    fn re_sign(message: &mut Message<Store>, liar: NodeId, sign: &dyn Fn(&[u8]) -> Signature) {
        match message {
            Message::PrePrepare(vote, batch) => {
                vote.body.digest = pbft::digest(batch);
                vote.sign_again(liar, sign);
            }
            Message::Vote(vote) => vote.sign_again(liar, sign),
            Message::Reply(reply) => reply.sign_again(liar, sign),
            Message::ViewChange(shared) => {
                let mut change = (**shared).clone();
                change.sign_again(liar, sign);
                *shared = Shared::new(change);
            }
            Message::NewView(shared) => {
                let mut new_view = (**shared).clone();
                new_view.body.pre_prepares.iter_mut().for_each(|vote| vote.sign_again(liar, sign));
                new_view.sign_again(liar, sign);
                *shared = Shared::new(new_view);
            }
            _ => {}
        }
    }

    const COMPOSE: Option<Compose<Message<Store>>> = Some(liar::composed);

    const HAS_LEADER: bool = true;

    /// Fault injection prefers the primary.
    fn is_fault_target(node: &PbftNode) -> bool {
        node.replica().is_some_and(pbft::Replica::is_primary)
    }

    /// Clients that give up soon and call again must not keep a faulty primary in office, so their load goes
    /// on after the faults.
    fn random_workload(_: u32, draws: &mut Draws) -> crate::load::WorkloadParams {
        let mut params = key_value::drawn_with_deadlines(draws);
        if params.contains_key("client.keeps_id") {
            crate::load::require_progress_under_load(&mut params);
        }
        params
    }

    /// Small windows and frequent checkpoints make replicas fall behind, and small pieces make state transfer
    /// long.
    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        let mut pick = |among: [u64; 3]| among[draws.below(3) as usize];
        let checkpoint_every = pick([2, 5, 16]);
        Config {
            checkpoint_every,
            window: checkpoint_every * pick([2, 3, 4]),
            batch: pick([1, 4, 16]) as u32,
            in_flight: pick([1, 2, 8]),
            piece_bytes: pick([40, 200, 1 << 16]) as u32,
            view_timeout: Duration::from_millis(pick([200, 500, 500])),
            ..Self::config(nodes)
        }
    }

    fn real_config(nodes: u32) -> Config {
        Config {
            batch: 64,
            // Signatures cost the same for a batch of any size, so fewer and larger batches serve more calls.
            in_flight: 1,
            checkpoint_every: 128,
            window: 384,
            piece_bytes: 1 << 18,
            view_timeout: Duration::from_secs(2),
            retransmit: Duration::from_millis(400),
            ..Self::config(nodes)
        }
    }

    const KINDS: &'static [&'static str] = &[
        "Submit",
        "PrePrepare",
        "Prepare",
        "Commit",
        "Reply",
        "Checkpoint",
        "ViewChange",
        "NewView",
        "Status",
        "Decided",
        "Stable",
        "Fetch",
        "Piece",
    ];

    fn captions() -> Option<Box<dyn Captions<PbftNode>>> {
        let captions = state_view::ByRequests::default();
        Some(in_sentences(captions, phrases::phrase))
    }

    /// The demonstration scenario of `--lecture`.
    const LECTURE: &'static str = include_str!("lecture.toml");

    /// The default size of `synod run`. Each batch takes two rounds of messages from all to all, so a minute
    /// of them makes a large trace.
    fn run_defaults() -> RunDefaults {
        RunDefaults { operations: 400, sim_time: Duration::from_secs(15), ..RunDefaults::default() }
    }

    /// For real nodes: `fixed` settings must never change, and `free` ones may change at a restart.
    fn deployment() -> Deployment<Self::Node> {
        Deployment::<Self::Node>::new()
            .fixed("replicas checkpoint_every window piece_bytes")
            .free("batch in_flight view_timeout doublings retransmit")
            .report(|node, config| {
                let view = synod_protocol::Node::view(node);
                let replicas = Vec::from_iter(config.replica_ids());
                let report = Report::new()
                    .needs(config.quorum(), &replicas, "replicas")
                    .detail("view", view.view)
                    .detail("primary", config.primary(view.view));
                if node.replica().is_none() {
                    return report.role("gateway");
                }
                report
                    .role(if Self::is_fault_target(node) { "primary" } else { "backup" })
                    .detail("executed", view.executed)
                    .unready_if(view.is_changing, "it is changing views")
            })
    }
}

/// PBFT needs four servers, and all calls pass its gateway, so only the cost of one decision is compared.
impl Replicates for Pbft {
    const VICTIMS: &'static [(&'static str, Victim)] = &[];
}

/// Checks that all correct replicas eventually execute the same batches.
fn unequal_progress(nodes: Nodes<'_, PbftNode>) -> Option<String> {
    let executed = || nodes.iter().filter_map(|(id, node)| Some((node.replica()?.status().executed, id)));
    let (min, behind) = executed().min()?;
    let (max, ahead) = executed().max()?;
    (min < max).then(|| format!("{behind} has executed #{min}, and {ahead} #{max}"))
}
