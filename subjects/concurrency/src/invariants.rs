//! The guarantees of a tree. The checks compare a supervisor's events with the processes that really run, and
//! not with its own list.
//!
//! They rely on the numbering of the tree: siblings start in the order of their places, and a child's place
//! is higher than its parent's.
use alloc::{format, string::String, vec::Vec};

use synod_protocol::{Effect, NodeId, Nodes, Observer, Place, Step, Violation};

use crate::{Phase, Pid, Process, ProcessEvent, Restart, Strategy};

const ONE_LIFE: &str = "One Life";
const START_ORDER: &str = "Start Order";
const STOP_ORDER: &str = "Stop Order";
const TEMPORARY_ONCE: &str = "Temporary Once";
const INTENSITY: &str = "Intensity";
const NO_ORPHAN: &str = "No Orphan";

/// Returns what a property requires, because its name does not tell.
fn rule(property: &str) -> &'static str {
    match property {
        ONE_LIFE => "a child must not run twice at the same time",
        START_ORDER => "children must start in the order of their list",
        STOP_ORDER => "children must stop in the reverse order of their list",
        TEMPORARY_ONCE => "a temporary child must never be restarted",
        INTENSITY => "a supervisor must give up exactly when a restart would exceed its limit for the period",
        NO_ORPHAN => "a supervisor must stop its children before it exits",
        _ => unreachable!("{property} is not a property of supervisors"),
    }
}

/// Checks each step. It remembers the life of each place, and its restarts within the period.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Watch(Vec<(u32, u32)>);

impl Watch {
    /// The names under which this observer reports violations.
    pub const PROPERTIES: &[&str] =
        &[ONE_LIFE, START_ORDER, STOP_ORDER, TEMPORARY_ONCE, INTENSITY, NO_ORPHAN];

    /// Checks the effects of one step of `process`. `at` returns the other places.
    ///
    /// # Errors
    /// Returns the first property that the step violates.
    pub fn step<'a>(
        &mut self,
        process: &Process,
        effects: &[Effect<Process>],
        at: &dyn Fn(NodeId) -> Option<&'a Process>,
    ) -> Result<(), Violation> {
        let place = process.pid.place;
        let spec = process.spec;
        self.0.resize(self.0.len().max(place.0 as usize + 1), (0, 0));
        let (incarnation, restarts) = &mut self.0[place.0 as usize];
        for effect in effects {
            let Effect::Event(event) = *effect else { continue };
            let me = Pid { place, life: *incarnation };
            let fail = |property, message: String| {
                Err(Violation::new(property, format!("{me} {message}; {}", rule(property))))
            };
            let find = |wanted: &dyn Fn(&Process) -> bool| {
                process.children.iter().filter_map(|child| at(child.place)).find(|child| wanted(child))
            };
            let running_after = |child| find(&|it| it.pid.place > child && it.is_linked_to(me.life));
            match event {
                ProcessEvent::Starts { child } | ProcessEvent::Restarts { child, .. }
                    if at(child).is_some_and(|it| it.is_linked_to(me.life)) =>
                {
                    return fail(
                        ONE_LIFE,
                        format!("wants to start {child}, which it has started and which still runs"),
                    );
                }
                ProcessEvent::Starts { child } => {
                    if at(child).is_some_and(|it| it.spec.restart == Restart::Temporary && it.link == me.life)
                    {
                        return fail(TEMPORARY_ONCE, format!("starts the temporary child {child} again"));
                    }
                    if let Some(earlier) = find(&|it| it.pid.place < child && it.link != me.life) {
                        return fail(START_ORDER, format!("starts {child} before {}", earlier.pid.place));
                    }
                    if let Some(later) = running_after(child).filter(|_| spec.strategy != Strategy::OneForOne)
                    {
                        return fail(START_ORDER, format!("starts {child} while {} runs", later.pid));
                    }
                }
                ProcessEvent::Stops { child } => {
                    if let Some(later) = running_after(child) {
                        return fail(STOP_ORDER, format!("stops {child} while {} runs", later.pid));
                    }
                }
                ProcessEvent::Exited { .. } => {
                    // Every child has a higher place than its parent, so this finds any running child.
                    if let Some(orphan) = running_after(place) {
                        return fail(
                            NO_ORPHAN,
                            format!("exits without being killed, but {} still runs", orphan.pid),
                        );
                    }
                }
                ProcessEvent::Restarts { .. } if *restarts >= spec.intensity => {
                    return fail(INTENSITY, format!("exceeds its intensity of {}", spec.intensity));
                }
                ProcessEvent::GivesUp { .. } if *restarts < spec.intensity => {
                    return fail(
                        INTENSITY,
                        format!("gives up after {restarts} of {} restarts", spec.intensity),
                    );
                }
                ProcessEvent::Restarts { .. } => *restarts += 1,
                ProcessEvent::Expired => *restarts = restarts.saturating_sub(1),
                ProcessEvent::Spawned { pid, .. } => (*incarnation, *restarts) = (pid.life, 0),
                _ => {}
            }
        }
        Ok(())
    }
}

impl Observer<Process> for Watch {
    fn observe(&mut self, step: &Step<'_, Process>, nodes: Nodes<'_, Process>) -> Result<(), Violation> {
        let Place::Node(id) = step.place else { return Ok(()) };
        nodes.get(id).map_or(Ok(()), |process| self.step(process, step.what.effects(), &|id| nodes.get(id)))
    }
}

/// Checks that a tree is at rest. At rest no process waits, each permanent child of a running supervisor
/// runs, and no orphan is left.
pub fn at_rest(all: &[&Process]) -> Result<(), String> {
    for process in all {
        let pid = process.pid;
        let parent = all.iter().find(|it| Some(it.pid.place) == process.spec.parent);
        match (process.phase, parent.map(|parent| parent.whereis())) {
            _ if process.waits => return Err(format!("{pid} still waits")),
            (Phase::Dead, Some(Some(parent))) if process.spec.restart == Restart::Permanent => {
                return Err(format!("{parent} runs without its permanent child {}", pid.place));
            }
            (Phase::Running, Some(parent)) if parent.is_none_or(|parent| parent.life != process.link) => {
                return Err(format!("{pid} has outlived its supervisor"));
            }
            _ => {}
        }
    }
    Ok(())
}
