//! The invariants. They compare each event with the state of the nodes that are up, and remember nothing, so
//! a crash that undoes an event cannot mislead them.
use alloc::{format, string::String};

use synod_protocol::{Effect, NodeId, Nodes, Observer, Place, Violation};

use super::{Progress, SagaEvent, SagaId, Server, Step, StepId, Token};

/// When a saga ends, all of its steps are in effect or none is, and none runs afterwards.
pub(crate) const ALL_OR_COMPENSATED: &str = "All Or Compensated";
/// Steps run in the order of the plan, and are compensated in the reverse order.
pub(crate) const REVERSE_ORDER: &str = "Reverse Order";
/// A step takes effect once, and only its own compensation removes the effect.
pub(crate) const EACH_EFFECT_ONCE: &str = "Each Effect Once";
/// Neither the pivot nor a later step is compensated.
pub(crate) const PIVOT_IS_FINAL: &str = "Pivot Is Final";
/// No step runs against the mark of a saga that may still be compensated.
pub(crate) const MARKS_ISOLATE: &str = "Marks Isolate";

/// The names under which [`Watch`] reports violations.
pub const PROPERTIES: &[&str] =
    &[ALL_OR_COMPENSATED, REVERSE_ORDER, EACH_EFFECT_ONCE, PIVOT_IS_FINAL, MARKS_ISOLATE];

/// Checks the invariants after each step of a run.
#[derive(Clone, Copy, Debug, Default)]
pub struct Watch;

impl Observer<Server> for Watch {
    fn observe(
        &mut self,
        step: &synod_protocol::Step<'_, Server>,
        nodes: Nodes<'_, Server>,
    ) -> Result<(), Violation> {
        let Place::Node(id) = step.place else { return Ok(()) };
        nodes.get(id).map_or(Ok(()), |server| check(server, step.what.effects(), &|id| nodes.get(id)))
    }
}

/// Checks the effects of one step of `server`. `up` returns a node unless it is down.
///
/// # Errors
/// Returns the invariant that the step violates.
pub fn check<'a>(
    server: &'a Server,
    effects: &[Effect<Server>],
    up: &dyn Fn(NodeId) -> Option<&'a Server>,
) -> Result<(), Violation> {
    let cluster = Cluster { server, up };
    for effect in effects {
        let Effect::Event(event) = effect else { continue };
        match *event {
            SagaEvent::Did { id, step } => {
                cluster.may_run(id)?;
                cluster.respects_marks(id, step)?;
                cluster.has_each_effect_once(step)?;
            }
            SagaEvent::Undid { id, done } => {
                cluster.may_undo(id)?;
                done.map_or(Ok(()), |step| cluster.has_each_effect_once(step))?;
            }
            _ => event.ending().map_or(Ok(()), |(saga, is_completed)| cluster.may_end(saga, is_completed))?,
        }
    }
    Ok(())
}

struct Cluster<'a, 'b> {
    server: &'a Server,
    up: &'b dyn Fn(NodeId) -> Option<&'a Server>,
}

fn forbid(property: &'static str, message: Option<String>) -> Result<(), Violation> {
    message.map_or(Ok(()), |message| Err(Violation::new(property, format!("{message}; {}", rule(property)))))
}

/// Returns what a property requires, because its name does not tell.
fn rule(property: &str) -> &'static str {
    match property {
        ALL_OR_COMPENSATED => "after a saga ends, either all of its steps are in effect or none is",
        REVERSE_ORDER => "steps must run in order, and be compensated in the reverse order",
        EACH_EFFECT_ONCE => "a step must take effect once, and only its compensation may undo it",
        PIVOT_IS_FINAL => "the pivot and the steps after it must never be compensated",
        MARKS_ISOLATE => "a step must not use a key that a running saga has marked against it",
        _ => unreachable!("{property} is not a property of sagas"),
    }
}

impl<'a> Cluster<'a, '_> {
    fn home(&self, saga: SagaId) -> Option<&'a Server> {
        (self.up)(self.server.config.home(saga.client))
    }

    /// Returns the saga's plan and next task from its home. `None` means that the home is down, or that its
    /// log does not have this saga.
    fn logged(&self, saga: SagaId) -> Option<&'a Token> {
        self.home(saga)?.state.log.get(&saga.client).filter(|token| token.saga == saga)
    }

    /// Returns the first of these steps that is in effect if `is_done` is true, or the first that is not in
    /// effect if it is false. Steps at nodes that are down are skipped.
    fn find(&self, saga: SagaId, mut indices: impl Iterator<Item = u8>, is_done: bool) -> Option<u8> {
        let plan = &self.logged(saga)?.plan;
        indices.find(|&index| {
            let step = plan.steps.get(usize::from(index));
            let owner = step.and_then(|step| (self.up)(self.server.config.owner(step.key())));
            owner.is_some_and(|it| {
                matches!(it.state.progress(StepId { saga, index }), Some(Progress::Done { .. })) == is_done
            })
        })
    }

    fn may_run(&self, id @ StepId { saga, index }: StepId) -> Result<(), Violation> {
        let is_running = |home: &Server| home.running(saga.client).is_some_and(|token| token.saga == saga);
        let is_late = self.home(saga).is_some_and(|home| !is_running(home));
        forbid(
            ALL_OR_COMPENSATED,
            is_late.then(|| format!("{id} takes effect, but its saga is not running")),
        )?;
        let missing = self.find(saga, 0..index, false);
        forbid(
            REVERSE_ORDER,
            missing.map(|other| format!("{id} takes effect while step {other} is not in effect")),
        )
    }

    fn may_undo(&self, id @ StepId { saga, index }: StepId) -> Result<(), Violation> {
        let Some(Token { plan, .. }) = self.logged(saga) else { return Ok(()) };
        // With marks, any step may be refused, so the last step is the pivot.
        let pivot = plan.pivot_under(self.server.config.marks);
        forbid(
            PIVOT_IS_FINAL,
            (index >= pivot).then(|| format!("{id} is compensated, but the pivot is step {pivot}")),
        )?;
        let later = self.find(saga, index + 1..=plan.last(), true);
        forbid(
            REVERSE_ORDER,
            later.map(|other| format!("{id} is compensated while step {other} is in effect")),
        )
    }

    fn may_end(&self, saga: SagaId, is_completed: bool) -> Result<(), Violation> {
        let Some(Token { plan, task, .. }) = self.logged(saga) else { return Ok(()) };
        let odd = self.find(saga, 0..=plan.last(), !is_completed);
        let how = if is_completed { "not" } else { "still" };
        forbid(
            ALL_OR_COMPENSATED,
            odd.map(|index| format!("{saga} is {task:?}, but step {index} is {how} in effect")),
        )
    }

    /// A saga whose last step is in effect will not be compensated, so it may have dropped its marks.
    fn respects_marks(&self, id: StepId, step: Step) -> Result<(), Violation> {
        let is_open = |saga| {
            let last = self.logged(saga).map(|token| token.plan.last());
            self.find(saga, last.into_iter(), false).is_some()
        };
        let holder = self.server.state.steps().find(|(other, progress)| {
            matches!(progress, Progress::Done { step: held, .. } if self.server.config.marks.conflict(*held, step))
                && other.saga != id.saga
                && is_open(other.saga)
        });
        forbid(
            MARKS_ISOLATE,
            holder.map(|(other, _)| format!("{id} ({step}) runs against the mark of {other}")),
        )
    }

    /// Compares the list of the step's key with the appends that the barriers remember.
    fn has_each_effect_once(&self, step: Step) -> Result<(), Violation> {
        let (state, Step::Append { key, .. }) = (&self.server.state, step) else { return Ok(()) };
        let message = state.steps().find_map(|(id, progress)| {
            let expected = match progress {
                Progress::Done { step: Step::Append { key: to, .. }, .. } if *to == key => 1,
                Progress::Undone => 0,
                _ => return None,
            };
            let found = state.list(key).iter().filter(|(by, _)| *by == id).count();
            (found != expected)
                .then(|| format!("k{key} has {found} elements of {id}, but should have {expected}"))
        });
        forbid(EACH_EFFECT_ONCE, message)
    }
}
