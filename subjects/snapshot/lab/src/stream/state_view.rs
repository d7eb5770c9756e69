//! A node of a stream in the timeline: its band, and the rows of its queues and counts.
use synod_protocol::NodeId;
use synod_snapshot::stream::{Role as Operator, View};

use super::{StreamNode, display};
use crate::film::{MAX_CELLS, Rank, Role, Row};

/// The band changes its colour at each barrier, and is framed while an input is blocked.
pub(super) fn role(_: NodeId, view: &View) -> Role {
    let name = match view.role {
        Operator::Source => "source",
        Operator::Mapper => "mapper",
        Operator::Join => "join",
        Operator::Sink => "sink",
    };
    let role = match view {
        View { is_running: false, .. } => return Role::new(format!("{name} without state"), Rank::Tries),
        View { blocked: 1.., .. } => Role::new(format!("{name}, blocks an input"), Rank::Waits),
        _ => Role::new(name, Rank::Plain),
    };
    role.of(format_args!("epoch {}", view.epoch))
}

pub(super) fn rows(node: &StreamNode) -> Vec<Row> {
    let disk = node.disk();
    let state = node.state();
    let queues = node.queues().map(|(from, queue, barrier)| {
        let mut cells: Vec<String> =
            queue.iter().take(MAX_CELLS - 1).map(|item| item.offset.to_string()).collect();
        if let Some(index) = barrier.filter(|index| *index <= cells.len()) {
            cells.insert(index, "barrier".to_owned());
        }
        Row::list(&format!("from {from}"), cells).out_of(queue.len() + usize::from(barrier.is_some()))
    });
    let own = match node.role() {
        Operator::Source => vec![
            Row::list("entries", [disk.log.len()]),
            Row::list(&format!("checkpoint {}", disk.complete.epoch), display::counts(&disk.complete.pairs)),
        ],
        Operator::Mapper => vec![Row::list("mapped", [state.items])],
        Operator::Join => vec![
            Row::list("left", display::counts(&state.left)),
            Row::list("right", display::counts(&state.right)),
        ],
        Operator::Sink => vec![Row::list("pairs", display::counts(&state.pairs))],
    };
    own.into_iter().chain(queues).collect()
}
