//! Says in plain words what a server does as a member of its Raft group.
use synod_raft::RaftEvent;

pub(crate) fn phrase(event: &RaftEvent) -> Option<String> {
    use RaftEvent::*;
    Some(match event {
        BecamePreCandidate { .. } => "asks who would vote for it".to_owned(),
        BecameLeader { term, .. } => format!("becomes its group's leader in term {term}"),
        CommitAdvanced { index, .. } => format!("commits its group's log up to entry {index}"),
        _ => return None,
    })
}
