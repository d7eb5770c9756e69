//! The reasons why a server refuses a vote or entries. Its event lacks the numbers, so the debugger and the
//! traces take them from the rest of the step.
use synod_protocol::{Effect, Input, Note, Step, StepKind, note};
use synod_raft::{Body, Outcome, RaftEvent, RaftMessage, Refusal};

use super::EitherNode;
use crate::film::raft::newer_log;

pub(super) fn in_step<N: EitherNode>(step: &Step<'_, N>, event: &RaftEvent) -> Option<Note> {
    if let Some(note) = refused_vote(step, event) {
        return Some(note);
    }
    step.what.effects().iter().find_map(|effect| match effect {
        Effect::Send(_, message) => refused_entries(event, message),
        _ => None,
    })
}

/// Describes the event if it refuses a vote or a pre-vote because of a term or a log.
pub(super) fn refused_vote<N: EitherNode>(step: &Step<'_, N>, event: &RaftEvent) -> Option<Note> {
    let (RaftEvent::Voted { why, .. } | RaftEvent::PreVoted { why, .. }) = event else { return None };
    let StepKind::Handled { input, view, .. } = &step.what else { return None };
    let Input::Message(_, request) = &**input else { return None };
    let (Body::PreVote(last_log)
    | Body::PreVoteAgain { last_log, .. }
    | Body::RequestVote(last_log)
    | Body::RequestVoteAsSuccessor(last_log)
    | Body::RequestVoteWithDisk { last_log, .. }) = &request.body
    else {
        return None;
    };

    let view = N::basic_view(view);
    let own = (view.last_log_term.0, view.last_log_index.0);
    let theirs = (last_log.last_log_term.0, last_log.last_log_index.0);
    let reason = match why.0? {
        Refusal::LaterTerm(term) if term > request.term => {
            format!("it is in a later term, {term} > {}", request.term)
        }
        Refusal::NewerLog if own > theirs => newer_log(own, theirs),
        Refusal::NewerLog => "its lost disk may have had a newer log".to_owned(),
        _ => return None,
    };
    Some(event.describe().refuses(reason))
}

/// Describes the event if it is a refusal of entries, and this message is the reply to them.
pub fn refused_entries<C>(event: &RaftEvent, reply: &RaftMessage<C>) -> Option<Note> {
    let RaftEvent::HandledAppendEntries { term, leader, matched: false } = event else { return None };
    let Body::AppendEntriesReply { outcome, .. } = reply.body else { return None };
    Some(note!("refuses the entries of {leader}").because(match outcome {
        Outcome::Conflict { prev_log_index, term: None, .. } => {
            format!("it lacks entry {prev_log_index}, which comes before them")
        }
        Outcome::Conflict { prev_log_index, term: Some(own), .. } => {
            format!("its entry {prev_log_index} is of term {own}, unlike that of {leader}")
        }
        _ => format!("it is in term {term} already"),
    }))
}
