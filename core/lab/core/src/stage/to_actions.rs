//! Converts the beginning of a simulated run to a list of actions, so that the debugger can continue it.
//!
//! A simulated run has times, but the debugger executes a plain list of deliveries, timeouts and crashes.
//! This module records that list, adds a `Drop` for each lost message, and replays it in an `UntimedCluster`.
//! It then compares each node's observable state (its view) with the one in the run, and reports the first
//! node that differs.
use std::{cell::RefCell, collections::BTreeMap};

use serde_json::Value as Json;
use synod_protocol::{
    Effect, Input, Message, Node, NodeId, Nodes, Observer, PacketId, Place, Step, StepKind, Violation,
};
use synod_simulator::{
    Config, DynObserver,
    untimed::{Action, ActionExtractor, Address, RandomChoices, UntimedCluster},
};

use super::ConvertedSteps;
use crate::{
    counterexample::actions,
    simulated::{Simulated, simulation},
    subject::node_config_from_json,
};

/// Returns the actions of the first `steps` steps of a run.
pub(crate) fn convert_steps<A: Simulated>(config: &Config, node_config: &Json, steps: u64) -> ConvertedSteps {
    let node_config = node_config_from_json::<A>(node_config);
    let recorder = RefCell::new(PrefixRecorder {
        steps,
        extractor: ActionExtractor::default(),
        losses: Losses::default(),
        // A twin is a second copy of a Byzantine node, and has a view of its own.
        views: vec![None; config.nodes_and_twins() as usize],
    });
    if let Ok(run) = simulation::<A>(config, node_config.clone(), &recorder) {
        run.run();
    }
    let PrefixRecorder { extractor, losses, views, .. } = recorder.into_inner();

    let no_observer = RefCell::new(());
    // The replay boots with the run's random choices, and has the same Byzantine nodes,
    // without the times in their plan.
    let random_choices = RandomChoices::of(extractor.actions());
    let byzantine_plan = config.liars.plan.untimed();
    let mut cluster = UntimedCluster::<_, DynObserver<'_, A::Node>>::with_liars(
        config.nodes,
        node_config,
        &byzantine_plan,
        &no_observer,
        random_choices,
    );

    let mut executed = Vec::new();
    let mut lost = losses.lost.into_iter().peekable();
    let mut execute = |mut action: Action<A::Node>| {
        // The run names a message by a hash of its content, and a replay file names it by the number of newer
        // ones of its kind.
        if let Action::Deliver(address) | Action::Drop(address) = &mut action {
            address.older = cluster.age(address).unwrap_or_default();
            address.digest = None;
        }
        let was_enabled = cluster.act(&action);
        if was_enabled {
            executed.push(action);
        }
    };
    for (index, action) in extractor.into_actions().into_iter().enumerate() {
        execute(action);
        while let Some((_, address)) =
            lost.next_if(|(actions_before_loss, _)| *actions_before_loss <= index + 1)
        {
            execute(Action::Drop(address));
        }
    }

    let mut diverged = None;
    for (id, view) in (1..).map(NodeId).zip(views) {
        if cluster.nodes().get(id).map(Node::view) != view {
            diverged.get_or_insert(id);
        }
    }
    ConvertedSteps { actions: actions::to_lines(&executed), diverged }
}

/// Records the first steps of a run, and then ends it.
struct PrefixRecorder<N: Node> {
    /// The number of steps to record.
    steps: u64,
    /// The observer that converts steps to actions.
    extractor: ActionExtractor<N>,
    losses: Losses,
    /// The view of each node after the last step; `None`: the node is down.
    views: Vec<Option<N::View>>,
}

/// The messages that the network lost. A list of actions need not name them, but the debugger would show them
/// as in flight.
#[derive(Default)]
struct Losses {
    /// Messages that have not left their node yet, by the number of the step and of the effect.
    waiting: BTreeMap<(u64, u32), Address>,
    in_flight: BTreeMap<PacketId, Address>,
    /// Each lost message, with the number of actions before its loss.
    lost: Vec<(usize, Address)>,
}

impl<N: Node> Observer<N> for PrefixRecorder<N> {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        if step.number >= self.steps {
            // The prefix is complete. An observer can end a run only by returning a violation.
            return Err(Violation::new("Recording", "no further step is needed"));
        }
        self.extractor.observe(step, nodes)?;

        let Losses { waiting, in_flight, lost } = &mut self.losses;
        // Only the effect has the content of a message. Its packet id follows in a later `Sent` step, so the
        // address waits until then.
        if let Place::Node(id) = step.place {
            self.views[id.0 as usize - 1] = nodes.get(id).map(Node::view);
            for (effect, number) in step.what.effects().iter().zip(0..) {
                let Effect::Send(to, message) = effect else { continue };
                let address = Address::new(step.place, Place::Node(*to), message.kind());
                waiting.insert(
                    (step.number, number),
                    address.with_content(&Input::<N>::Message(id, message.clone())),
                );
            }
        }

        match &step.what {
            StepKind::Sent { packet, cause, effect, .. } => {
                if let Some(address) = waiting.remove(&(*cause, *effect)) {
                    in_flight.insert(*packet, address);
                }
            }
            // A duplicated packet is no longer tracked, so its loss adds no `Drop`: its copy may still
            // arrive.
            StepKind::Duplicated { packet, .. } => {
                in_flight.remove(packet);
            }
            StepKind::Dropped { packet, .. } => {
                if let Some(address) = in_flight.remove(packet) {
                    lost.push((self.extractor.actions().len(), address));
                }
            }
            _ => {}
        }
        Ok(())
    }
}
