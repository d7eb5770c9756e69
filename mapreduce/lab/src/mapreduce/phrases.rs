//! Says in plain words what the coordinator or a worker does, where an event's own caption is too terse for a
//! student.
use synod_mapreduce::MapReduceEvent;
use synod_protocol::Step;

use super::MapReduceNode;
use crate::film::counted;

pub(super) fn phrase(_: &Step<'_, MapReduceNode>, event: &MapReduceEvent) -> Option<String> {
    use MapReduceEvent::*;
    Some(match event {
        Accepted { job, maps, reduces, .. } => format!(
            "takes {job}, with {} and {}",
            counted(*maps, "map task"),
            counted(*reduces, "reduce task")
        ),
        Committed { task, attempt } => format!("commits {task}, as done by attempt {}", attempt.0),
        Finished { job } => format!("has finished {job}"),
        Killed { task, record, .. } => format!("learns that record {} makes {task} crash", record.0),
        GaveWay { task, .. } => format!("takes back {task}, because its input counts as lost"),
        LostWorker { worker, maps: 0, .. } => format!("declares {worker} dead"),
        LostWorker { worker, maps, .. } => {
            format!("declares {worker} dead, so its {} must run again", counted(*maps, "completed map task"))
        }
        FencedOff { attempt, worker } => {
            format!("ignores the result from {worker}: attempt {} is stale", attempt.0)
        }
        Forgot { attempts } => format!("deletes the regions of {}", counted(*attempts, "attempt")),
        _ => return None,
    })
}
