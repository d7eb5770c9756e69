//! Records the steps of a run as text, for the reports of hangs and of nondeterminism.
use std::{cell::RefCell, marker::PhantomData, sync::Mutex};

use serde_json::Value as Json;
use synod_protocol::{Effect, Input, Nodes, Observer, Place, Step, StepKind, Violation};
use synod_simulator::Config;

use crate::{
    simulated::{Simulated, simulation},
    subject::node_config_from_json,
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct StepText {
    pub(super) input: String,
    pub(super) effects: Vec<String>,
}

/// Runs a configuration with these settings of the nodes, and appends each step when it has finished.
pub(super) type CollectSteps = fn(&Config, &Json, &Mutex<Vec<StepText>>);

/// Simulates a seed, and appends each step to `lines`. The mutex lets another thread read them while a
/// handler hangs.
pub(super) fn collect<A: Simulated>(config: &Config, node_settings: &Json, lines: &Mutex<Vec<StepText>>) {
    let collector = RefCell::new(StepCollector::<A>(lines, PhantomData));
    if let Ok(run) = simulation::<A>(config, node_config_from_json::<A>(node_settings), &collector) {
        run.run();
    }
}

struct StepCollector<'a, A>(&'a Mutex<Vec<StepText>>, PhantomData<fn() -> A>);

impl<A: Simulated> Observer<A::Node> for StepCollector<'_, A> {
    fn observe(&mut self, step: &Step<'_, A::Node>, _: Nodes<'_, A::Node>) -> Result<(), Violation> {
        let at = step.at;
        let what = match (step.place, &step.what) {
            (Place::Node(id), StepKind::Booted { .. }) => format!("At {at}, {id} boots"),
            (Place::Node(id), StepKind::Handled { input, .. }) => match &**input {
                Input::Message(from, message) => {
                    format!("At {at}, {id} receives {} from {from}", A::label(message))
                }
                Input::Timer(timer) => format!("At {at}, {} fires at {id}", crate::readable(timer)),
                Input::Request(caller, request) => {
                    format!(
                        "At {at}, {id} receives a request from {}: {}",
                        caller.client,
                        A::format_request(request)
                    )
                }
            },
            (Place::Client(client), StepKind::Called { caller, request, .. }) => {
                format!("At {at}, {client} asks {}: {}", caller.via, A::format_request(request))
            }
            _ => return Ok(()),
        };

        let format_effect = |effect: &Effect<A::Node>| crate::readable(effect);
        let line = StepText { input: what, effects: step.what.effects().iter().map(format_effect).collect() };
        // No thread panics while it holds the lock.
        if let Ok(mut lines) = self.0.lock() {
            lines.push(line);
        }
        Ok(())
    }
}
