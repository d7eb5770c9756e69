//! A participant carries out each task at most once, however often and in whichever order the tasks arrive.
//!
//! The *barrier* makes that so: the progress of a step is written in one record with the step's effect.
//!
//! No task may make a key's stock negative.
use synod_protocol::Effects;

use super::{Change, Key, Outcome, Progress, SagaEvent, SagaId, Server, Step, StepId, Task};

/// The outcome of a task, and the change that must be durable before the outcome is sent.
type Performed = (Outcome, Option<Change>);

const DONE: Outcome = Outcome::Done(None);

impl Server {
    /// Spec: Saga!Repeat
    pub(super) fn perform(&self, saga: SagaId, task: Task, step: Step, out: &mut Effects<Self>) -> Performed {
        let id = StepId { saga, index: task.index().unwrap_or_default() };
        let outcome = match (task, self.state.progress(id)) {
            (Task::Do(_), None) => return self.run(id, step, out),
            (Task::Do(_), Some(Progress::Done { read, .. })) => Outcome::Done(read.clone()),
            // A refusal is final, because the saga may already be compensating the earlier steps.
            (Task::Do(_), Some(Progress::Refused)) => Outcome::Refused,
            // The step was overtaken by its own compensation.
            (Task::Do(_), Some(Progress::Undone)) => Outcome::Refused,
            (Task::Undo(_), Some(Progress::Done { step, .. })) => {
                return self.compensate(id, Some(*step), out);
            }
            (Task::Undo(_), None) => return self.compensate(id, None, out),
            (Task::Release(_), Some(Progress::Done { is_released: false, .. })) => return release(id, out),
            _ => DONE,
        };
        out.note(SagaEvent::Repeated { saga, task });
        (outcome, None)
    }

    /// Spec: Saga!DoStep, Saga!RefuseStep
    fn run(&self, id: StepId, step: Step, out: &mut Effects<Self>) -> Performed {
        let marked_by = self.marker(id.saga, step);
        if marked_by.is_some() || self.stock(step.key()) < -step.gain() {
            out.note(SagaEvent::Refused { id, step, marked_by });
            return (Outcome::Refused, Some(Change::Refused(id)));
        }
        out.note(SagaEvent::Did { id, step });
        (Outcome::Done(self.state.read(step)), Some(Change::Did(id, step)))
    }

    /// `done` is `None` if the step has not arrived. The compensation then only bars it.
    ///
    /// Spec: Saga!UndoStep, Saga!FailUndo
    fn compensate(&self, id: StepId, done: Option<Step>, out: &mut Effects<Self>) -> Performed {
        if let Some(step) = done.filter(|step| self.stock(step.key()) < step.gain()) {
            out.note(SagaEvent::Stuck { id, step });
            return (Outcome::Refused, None);
        }
        out.note(SagaEvent::Undid { id, done });
        (DONE, Some(Change::Undid(id)))
    }

    /// Returns another saga whose mark refuses this step.
    fn marker(&self, saga: SagaId, step: Step) -> Option<SagaId> {
        let mut marks = self.marks().filter(|(id, _)| id.saga != saga);
        marks.find(|(_, held)| self.config.marks.conflict(*held, step)).map(|(id, _)| id.saga)
    }

    /// Returns the steps that are done and not released. Their marks count only if the settings ask for
    /// marks.
    pub fn marks(&self) -> impl Iterator<Item = (StepId, Step)> {
        self.state.steps().filter_map(|(id, progress)| match progress {
            Progress::Done { step, is_released: false, .. } => Some((id, *step)),
            _ => None,
        })
    }

    /// Returns the initial stock plus the gains of all steps in effect. Only the key's owner knows those.
    pub fn stock(&self, key: Key) -> i64 {
        self.state.gains.get(&key).unwrap_or(&0).saturating_add(self.config.stock.into())
    }
}

/// Spec: Saga!ReleaseMark
fn release(id: StepId, out: &mut Effects<Server>) -> Performed {
    out.note(SagaEvent::Released { id });
    (DONE, Some(Change::Released(id)))
}
