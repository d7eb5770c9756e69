//! Says in plain words what a coordinator or a participant does, where an event's own caption is too terse
//! for a student.
use synod_atomic_commit::CommitEvent;
use synod_protocol::Step;

use super::CommitProtocol;

pub(super) fn phrase<P: CommitProtocol>(_: &Step<'_, P>, event: &CommitEvent) -> Option<String> {
    use CommitEvent::*;
    Some(match event {
        Prepared { txn } => format!("votes yes on {txn}, and holds its locks"),
        GotVote { from, yes, .. } => format!("counts the {} of {from}", if *yes { "yes" } else { "no" }),
        Forgot { txn } => format!("forgets {txn}: all participants know the outcome"),
        InDoubt { txn } if P::MAY_BLOCK => {
            format!("is in doubt about {txn}: it may not decide alone, so it asks")
        }
        InDoubt { txn } => format!("is in doubt about {txn}"),
        Told { txn, to, decision } => format!("tells {to} that {txn} is {}", decision.in_past()),
        StartedPreCommit { txn } => {
            format!("knows that all voted yes on {txn}, and says so before it commits")
        }
        Accepted { txn, ballot, of } if ballot.leader.is_none() => {
            format!("accepts the vote of {of} on {txn} in ballot {ballot}")
        }
        Accepted { txn, ballot, .. } => format!("accepts the votes on {txn} in ballot {ballot}"),
        _ => return None,
    })
}
