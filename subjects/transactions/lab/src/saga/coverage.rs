//! Coverage goals, and the conditions that a scenario can wait for.
use synod_protocol::{Effect, Nodes, Place, Step, StepKind};
use synod_simulator::{Predicates, Sometimes, Tally};
use synod_transactions::saga::{Progress, SagaEvent, Server, StepId, Task, Token};

/// The first three goals are for the compensations of steps 0, 1 and 2: a test that fails only the first step
/// runs none of them.
const NAMES: &[&str] = &[
    "step_0_was_compensated",
    "step_1_was_compensated",
    "step_2_was_compensated",
    "compensation_came_before_its_step",
    "barrier_stopped_a_late_step",
    "step_came_twice",
    "mark_refused_a_step",
    "home_booted_in_the_middle_of_a_saga",
    "choreography_was_compensated",
];

#[derive(Debug)]
pub(super) struct CoverageGoals;

impl Sometimes<Server> for CoverageGoals {
    fn names(&self) -> &'static [&'static str] {
        NAMES
    }

    fn watch(&mut self, step: &Step<'_, Server>, nodes: Nodes<'_, Server>, tally: &mut Tally) {
        let Place::Node(id) = step.place else { return };
        if matches!(&step.what, StepKind::Booted { view, .. } if view.running > 0) {
            tally.reach("home_booted_in_the_middle_of_a_saga");
        }
        for effect in step.what.effects() {
            let Effect::Event(event) = effect else { continue };
            tally.reach(match *event {
                SagaEvent::Undid { id, done: Some(_) } if id.index < 3 => NAMES[usize::from(id.index)],
                SagaEvent::Undid { done: None, .. } => "compensation_came_before_its_step",
                SagaEvent::Repeated { saga, task: Task::Do(index) } => {
                    match nodes.get(id).and_then(|server| server.state().progress(StepId { saga, index })) {
                        Some(Progress::Undone) => "barrier_stopped_a_late_step",
                        _ => "step_came_twice",
                    }
                }
                SagaEvent::Refused { marked_by: Some(_), .. } => "mark_refused_a_step",
                SagaEvent::Finished { task: Task::Compensated, .. } => "choreography_was_compensated",
                _ => continue,
            });
        }
    }
}

/// `saga_is_half_done` names an orchestrator whose saga has done a step and has not passed its pivot.
pub(super) fn predicates() -> Predicates<Server> {
    Predicates::default().with("saga_is_half_done", |nodes: Nodes<'_, Server>| {
        let is_half_done = |it: &Token| matches!(it.task, Task::Do(index @ 1..) if index <= it.plan.pivot);
        nodes.iter().find(|(_, server)| server.sagas().any(is_half_done)).map(|(id, _)| id)
    })
}
