//! Messages, events and calls in a few words, as diagrams of runs show them.
use alloc::{
    borrow::ToOwned,
    format,
    string::{String, ToString},
    vec::Vec,
};
use core::fmt;

use synod_protocol::StateMachine;

use super::{
    Accept, Accepted, MultiPaxosEvent, MultiPaxosMessage, Objection, Promise, Request, Response, Value,
};

/// `Prepare 2.1 after 5`, `Accept 2.1: 6 = command, no-op`. The commands themselves would be too long.
impl<S: StateMachine> fmt::Display for MultiPaxosMessage<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            MultiPaxosMessage::Prepare { ballot, chosen } => write!(f, "Prepare {ballot} after {chosen}"),
            MultiPaxosMessage::Promise(promise) => promised(promise, f),
            MultiPaxosMessage::Accept(Accept { ballot, values, chosen, .. }) if values.is_empty() => {
                write!(f, "alive in {ballot}, chosen {chosen}")
            }
            MultiPaxosMessage::Accept(Accept { ballot, first, values, .. }) => {
                let values = first_three(values.iter().map(|value| kind(value).to_owned()));
                write!(f, "Accept {ballot}: {first} = {values}")
            }
            MultiPaxosMessage::Accepted(Accepted { ballot, first, count, missing, .. }) => {
                match (count, missing) {
                    (0, None) => write!(f, "takes part in {ballot}"),
                    (0, Some(missing)) => write!(f, "takes part in {ballot}, lacks {missing}"),
                    (1, _) => write!(f, "voted for {first} in {ballot}"),
                    (count, _) => write!(f, "voted for {count} from {first} in {ballot}"),
                }
            }
            MultiPaxosMessage::Ping { ballot } => write!(f, "Ping {ballot}"),
            MultiPaxosMessage::Pong { ballot } => write!(f, "Pong {ballot}"),
            MultiPaxosMessage::Nack { promised, .. } => write!(f, "promised {promised}"),
            MultiPaxosMessage::Install { snapshot, .. } => write!(f, "snapshot of {}", snapshot.through),
        }
    }
}

fn promised<S: StateMachine>(promise: &Promise<S>, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    let Promise { ballot, votes, snapshot } = promise;
    let told = votes.iter().map(|(slot, vote)| format!("{slot} = {} in {}", kind(&vote.value), vote.ballot));
    let told = if votes.is_empty() { "no votes".to_owned() } else { first_three(told) };
    write!(f, "Promise {ballot}: {told}")?;
    match snapshot {
        Some(snapshot) => write!(f, " with a snapshot of {}", snapshot.through),
        None => Ok(()),
    }
}

fn first_three(items: impl ExactSizeIterator<Item = String>) -> String {
    let more = if items.len() > 3 { ", …" } else { "" };
    items.take(3).collect::<Vec<_>>().join(", ") + more
}

fn kind<C>(value: &Value<C>) -> &'static str {
    match value {
        Value::NoOp => "no-op",
        Value::Command { command, .. } => match **command {
            Request::Command(_) => "command",
            Request::Reconfigure(_) => "members",
        },
    }
}

/// The command as it displays itself, or `members n1 n2 n3`.
impl<C: fmt::Display> fmt::Display for Request<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Request::Command(command) => command.fmt(f),
            Request::Reconfigure(wish) => {
                let members: Vec<String> = wish.members.iter().map(ToString::to_string).collect();
                write!(f, "members {}", members.join(" "))
            }
        }
    }
}

/// Outputs of a state machine can always be debugged, and few can be displayed.
impl<O: fmt::Debug> fmt::Display for Response<O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Response::Output(output) => write!(f, "{output:?}"),
            Response::Reconfigured { epoch, from } => write!(f, "epoch {epoch} from slot {from}"),
            Response::Refused(refusal) => write!(f, "refused: {refusal}"),
        }
    }
}

impl fmt::Display for Objection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Objection::Promised(_) => f.write_str("promised a later ballot"),
            Objection::Again => f.write_str("has answered it before"),
            Objection::Follows(leader) => write!(f, "follows {leader}"),
            Objection::Leased(leader) => write!(f, "{leader} has a lease"),
        }
    }
}

impl MultiPaxosEvent {
    /// What the server did, in a few words. `None` if the messages of the same step say it already.
    pub fn caption(&self) -> Option<String> {
        Some(match self {
            MultiPaxosEvent::Prepared { ballot, .. } => format!("begins ballot {ballot}"),
            MultiPaxosEvent::Promised { ballot, .. } => format!("promises {ballot}"),
            MultiPaxosEvent::BecameLeader { ballot, .. } => format!("LEADS BALLOT {ballot}"),
            MultiPaxosEvent::Proposed { first, last, .. } if first == last => {
                format!("proposes for slot {first}")
            }
            MultiPaxosEvent::Proposed { first, last, .. } => format!("proposes for slots {first} to {last}"),
            MultiPaxosEvent::Accepted { first, last, ballot } if last.0 > 0 => {
                let slots = if first == last { format!("{first}") } else { format!("{first} to {last}") };
                format!("votes for {slots} in {ballot}")
            }
            MultiPaxosEvent::Chose { through, .. } => format!("CHOSEN up to {through}"),
            MultiPaxosEvent::Learned { through, .. } => format!("learns up to {through}"),
            MultiPaxosEvent::SteppedDown { ballot } => format!("gives up {ballot}"),
            MultiPaxosEvent::LostLeader { leader } => format!("forgets {leader}"),
            MultiPaxosEvent::LostQuorum { .. } => "hears no quorum".into(),
            MultiPaxosEvent::Stalled { .. } => "has waited too long for disks".into(),
            MultiPaxosEvent::Deferred { executed } => format!("executes the slots after {executed} later"),
            MultiPaxosEvent::Refused { ballot, .. } => format!("refuses {ballot}"),
            MultiPaxosEvent::AnsweredReads { reads, .. } => format!("answers {reads} reads"),
            MultiPaxosEvent::SawCallAgain { client, .. } => format!("knows this call of {client}"),
            MultiPaxosEvent::TookSnapshot { through, .. } => format!("snapshot of {through}"),
            MultiPaxosEvent::Installed { through } => format!("INSTALLS SNAPSHOT of {through}"),
            MultiPaxosEvent::Reconfigured { from, .. } => format!("OTHERS DECIDE from {from}"),
            MultiPaxosEvent::OutOfBallots => "has no later ballot".into(),
            MultiPaxosEvent::IgnoredVotes { after } => format!("leaves out votes after slot {after}"),
            MultiPaxosEvent::IgnoredNonsense { .. } => "ignores it".into(),
            MultiPaxosEvent::Accepted { .. }
            | MultiPaxosEvent::GotPromise { .. }
            | MultiPaxosEvent::WasRefused { .. }
            | MultiPaxosEvent::SentHeartbeat { .. }
            | MultiPaxosEvent::StartedRound { .. } => return None,
        })
    }
}
