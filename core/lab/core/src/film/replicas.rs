//! Reconstructs each node's full state in a recorded run, so that the HTML timeline can show its contents,
//! such as its log.
//!
//! A trace has only a summary of the state after each step, the node's `view`. So `Replicas` feeds the
//! recorded inputs to fresh nodes, and the algorithm's `StateRenderer` draws those as rows. This works for a
//! run of any harness.
//!
//! Where the trace has a gap, the inputs are missing, and `rows_by_resimulation` simulates the run again from
//! its configuration.
use std::{
    cell::RefCell,
    collections::VecDeque,
    panic::{AssertUnwindSafe, catch_unwind},
    sync::Arc,
};

use synod_film::{Moment, Row};
use synod_protocol::{
    Durable, Effect, Effects, Keys, Node, NodeId, Nodes, Observer, Place, Step, StepKind, Violation,
    liars::Liars,
};
use synod_simulator::{Config, from_json};
use synod_telemetry::trace_file::Header;

use super::StateRenderer;
use crate::simulated::{Simulated, simulation};

/// The nodes of a trace, as they are after the steps that were read so far.
pub(super) struct Replicas<N: Node> {
    pub(super) config: N::Config,
    /// In a run in which some nodes boot with new settings: those settings, and the run's configuration,
    /// which says which boots use them.
    changed_settings: Option<(N::Config, Config)>,
    renderer: Box<dyn StateRenderer<N>>,
    /// The nodes, indexed by id. Index 0 is unused.
    replicas: Vec<Replica<N>>,
    /// Calls the nodes' handlers. Their outputs are ignored, because the trace has the original ones.
    effects: Effects<N>,
    /// Whether the trace comes from a list of actions without times, such as a shrunk counterexample.
    is_untimed: bool,
    /// The disk that was replaced last, and its node.
    replaced: Option<(NodeId, Replica<N>)>,
}

struct Replica<N: Node> {
    /// `None` if the node is down, or if the current code has diverged from the trace.
    node: Option<N>,
    /// The durable state that the node booted from, and the number of records that were applied to build it.
    disk: N::Durable,
    applied_records: u64,
    /// The records that the node has written since.
    written: VecDeque<N::Record>,
    /// How often the node's disk was replaced.
    wipes: u64,
    boots: u64,
    /// The recorded random choices of the node's next step.
    next_choices: Vec<u32>,
}

/// Accepts every signature, because no trace has the keys of real nodes. If the real node refused a
/// signature, the copy diverges from the recorded view and shows no rows.
#[derive(Debug)]
struct AcceptAllKeys;

impl Keys for AcceptAllKeys {
    fn sign(&self, _: &[u8]) -> [u8; 64] {
        [0; 64]
    }

    fn verifies(&self, _: NodeId, _: &[u8], _: &[u8; 64]) -> bool {
        true
    }
}

impl<N: Node> Replica<N> {
    fn new(wipes: u64) -> Self {
        Replica {
            node: None,
            disk: N::Durable::default(),
            applied_records: 0,
            written: VecDeque::new(),
            wipes,
            boots: 0,
            next_choices: Vec::new(),
        }
    }
}

impl<N: Node> Replicas<N> {
    pub(super) fn new(
        config: N::Config,
        changed_settings: Option<(N::Config, Config)>,
        renderer: Box<dyn StateRenderer<N>>,
        header: &Header,
    ) -> Self {
        let mut effects = Effects::default();
        // The handlers must see the same Byzantine nodes and tunable thresholds as in the recorded run.
        effects.set_liars(&header.liars);
        effects.set_thresholds(
            from_json::<Config>(&header.config).map(|run| Vec::from_iter(run.thresholds)).unwrap_or_default(),
        );
        let is_from_real_nodes = header.config["real"] == true;
        if is_from_real_nodes {
            effects.set_keys(Arc::new(AcceptAllKeys));
        }
        Replicas {
            config,
            changed_settings,
            renderer,
            replicas: Vec::new(),
            effects,
            is_untimed: header.config.is_null(),
            replaced: None,
        }
    }

    /// Takes the step at its node, and returns the node's rows after it. There are no rows if the node does
    /// not reach the recorded view: a wrong log would mislead more than none.
    pub(super) fn step(&mut self, id: NodeId, step: &Step<'_, N>) -> Vec<Row> {
        // All nodes of an asynchronous run boot at its start, so an id that appears later belongs to a
        // replaced disk that boots again. This process runs as a twin: a second copy of its node, with the
        // same identity.
        if self.is_untimed
            && self.replicas.len() == id.0 as usize
            && let Some((node, replica)) = self.replaced.take()
        {
            let cluster_size = id.0 - 1;
            self.effects.set_liars(&Liars::with_twins(cluster_size, &[node]));
            self.replicas.push(replica);
        }
        while self.replicas.len() <= id.0 as usize {
            let wipes = 0;
            self.replicas.push(Replica::new(wipes));
        }

        if let StepKind::Chose { choices } = &step.what {
            self.replicas[id.0 as usize].next_choices = choices.iter().map(|choice| choice.value).collect();
            return Vec::new();
        }

        // The renderer observes the steps, because it may show something that the node does not keep.
        self.renderer.note(id, step);
        let Replicas { config, changed_settings, renderer, replicas, effects, replaced, .. } = self;
        let replica = &mut replicas[id.0 as usize];
        effects.dictate_choices(&std::mem::take(&mut replica.next_choices));

        // An input from an edited trace may make the node panic.
        let node_after_step = catch_unwind(AssertUnwindSafe(|| match &step.what {
            StepKind::Booted { clock, records, view, .. } => {
                let changed_settings =
                    changed_settings.as_ref().filter(|(_, run)| run.mixed.has_new_values(id, replica.boots));
                let config = changed_settings.map_or(&*config, |(new, _)| new);
                replica.boots += 1;
                while replica.applied_records < *records {
                    replica.disk.apply(&replica.written.pop_front()?);
                    replica.applied_records += 1;
                }
                // The node booted without the remaining records, so its crash lost them.
                replica.written.clear();
                // A booting node may ask how often its disk was replaced.
                effects.set_disk(replica.wipes);
                let node = effects.boot(*clock, id, config, replica.disk.clone());
                (node.view() == *view).then_some(node)
            }
            StepKind::Handled { clock, input, view, .. } => {
                let mut node = replica.node.take()?;
                // All nodes share `effects`, which must know whose step this is.
                effects.set_place(id);
                effects.step(*clock, &mut node, input);
                (node.view() == *view).then_some(node)
            }
            StepKind::Wiped => {
                let empty = Replica { boots: replica.boots, ..Replica::new(replica.wipes + 1) };
                *replaced = Some((id, std::mem::replace(replica, empty)));
                None
            }
            _ => None,
        }));
        replica.node = node_after_step.unwrap_or_default();

        for effect in step.what.effects() {
            if let Effect::Persist(record) = effect {
                replica.written.push_back(record.clone());
            }
        }
        replica.node.as_ref().map(|node| renderer.rows(id, node)).unwrap_or_default()
    }
}

/// Simulates a run again, and passes the nodes' rows at these moments to `on_rows`. It stops if the run
/// diverges from the trace.
pub(super) fn rows_by_resimulation<A: Simulated>(
    config: &Config,
    node_config: <A::Node as Node>::Config,
    moments: &[Moment],
    on_rows: &mut dyn FnMut(usize, Vec<Row>),
) {
    let renderer: Option<Box<dyn StateRenderer<A::Node>>> = A::state_renderer();
    let Some(renderer) = renderer else { return };
    let observer = RefCell::new(RowCollector { renderer, moments, next_moment: 0, on_rows });
    if let Ok(run) = simulation::<A>(config, node_config, &observer) {
        run.run();
    }
}

/// Renders a node at each of `moments`, which name a step and a node, and passes the moment's index and the
/// rows to `on_rows`.
struct RowCollector<'a, N: Node> {
    renderer: Box<dyn StateRenderer<N>>,
    moments: &'a [Moment],
    next_moment: usize,
    on_rows: &'a mut dyn FnMut(usize, Vec<Row>),
}

impl<N: Node> Observer<N> for RowCollector<'_, N> {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        if let Place::Node(id) = step.place {
            self.renderer.note(id, step);
        }
        while let Some(moment) = self.moments.get(self.next_moment) {
            if moment.step > step.number {
                return Ok(());
            }
            let id = NodeId(moment.node);
            let has_recorded_time = moment.at.is_none_or(|at| at == step.at.0);
            if !has_recorded_time {
                break;
            }
            let Some(node) = nodes.get(id) else { break };
            (self.on_rows)(self.next_moment, self.renderer.rows(id, node));
            self.next_moment += 1;
        }
        // All moments are rendered, or the run has diverged from the trace. An observer can end a run only by
        // returning a violation.
        Err(Violation::new("Recording", "no further step is needed"))
    }
}
