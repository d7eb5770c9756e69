//! The coverage goals of snapshots. A sweep counts the seeds that reach each goal, and reports unreached
//! goals as untested.
use synod_protocol::{Answer, Effect, Nodes, Place, Step, StepKind, link::LinkEvent};
use synod_simulator::{Predicates, Sometimes, Tally};
use synod_snapshot::Response;

use super::{Event, SnapshotNode};

/// Detects the coverage goals.
#[derive(Debug, Default)]
pub(super) struct SnapshotCoverage {
    /// The highest number of a snapshot that was begun.
    begun: u64,
    /// The highest colour that a process had when its application took a step.
    acted_in: u64,
}

impl Sometimes<SnapshotNode> for SnapshotCoverage {
    fn names(&self) -> &'static [&'static str] {
        &[
            "channel_was_not_empty",
            "crash_while_recording",
            "message_overtook_another",
            "recorded_state_never_was",
            "red_message_came_before_the_marker",
            "snapshot_was_asked_for_twice",
            "two_began_one_snapshot",
            "two_snapshots_under_way",
        ]
    }

    fn watch(&mut self, step: &Step<'_, SnapshotNode>, _: Nodes<'_, SnapshotNode>, tally: &mut Tally) {
        let (
            Place::Node(_),
            StepKind::Booted { view, effects, .. } | StepKind::Handled { view, effects, .. },
        ) = (step.place, &step.what)
        else {
            return;
        };
        if view.open > 0 && matches!(step.what, StepKind::Booted { .. }) {
            tally.reach("crash_while_recording");
        }
        if view.open > 1 {
            tally.reach("two_snapshots_under_way");
        }
        let mut has_just_recorded = false;
        for effect in &**effects {
            let event = match effect {
                Effect::Event(event) => event,
                Effect::Reply(_, Answer::Done(Response::UnderWay(_))) => {
                    tally.reach("snapshot_was_asked_for_twice");
                    continue;
                }
                _ => continue,
            };
            match event {
                Event::Began { snapshot, .. } if *snapshot <= self.begun => {
                    tally.reach("two_began_one_snapshot")
                }
                Event::Began { snapshot, .. } => self.begun = *snapshot,
                Event::Received { .. } if has_just_recorded => {
                    tally.reach("red_message_came_before_the_marker")
                }
                Event::Received { kept_by, .. } if !kept_by.is_empty() => {
                    tally.reach("channel_was_not_empty")
                }
                Event::Link(LinkEvent::Overtook { .. }) => tally.reach("message_overtook_another"),
                _ => {}
            }
            has_just_recorded = matches!(event, Event::Recorded { .. });
            if let Event::Sent { .. } | Event::Received { .. } = event {
                // The cut has this step and lacks an earlier one, so the run never passed through the
                // recorded state.
                if view.recorded < self.acted_in {
                    tally.reach("recorded_state_never_was");
                }
                self.acted_in = self.acted_in.max(view.recorded);
            }
        }
    }
}

/// Returns the conditions that a scenario can wait for.
pub(super) fn predicates() -> Predicates<SnapshotNode> {
    let records = |nodes: Nodes<'_, SnapshotNode>| {
        nodes.iter().find(|(_, node)| !node.recorder().open.is_empty()).map(|(id, _)| id)
    };
    Predicates::default().with("process_records_channels", records)
}
