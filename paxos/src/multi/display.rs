//! Short labels of messages, events and calls, for diagrams.
use alloc::{
    borrow::ToOwned,
    format,
    string::{String, ToString},
    vec::Vec,
};
use core::fmt;

use synod_protocol::{Note, note};

use synod_protocol::StateMachine;

use super::{
    Accept, Accepted, MultiPaxosEvent, MultiPaxosMessage, Objection, Promise, Request, Response, Slot, Value,
};

/// `Prepare 2.1 after 5`, `Accept 2.1: 6 = command, no-op`. The commands themselves would be too long.
impl<S: StateMachine> fmt::Display for MultiPaxosMessage<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            MultiPaxosMessage::Prepare { ballot, chosen } => write!(f, "Prepare {ballot} after {chosen}"),
            MultiPaxosMessage::Promise(promise) => promised(promise, f),
            MultiPaxosMessage::Accept(Accept { ballot, values, chosen, .. }) if values.is_empty() => {
                write!(f, "heartbeat {ballot}: chosen up to slot {chosen}")
            }
            MultiPaxosMessage::Accept(Accept { ballot, first, values, .. }) => {
                let values = first_three(values.iter().map(|value| kind(value).to_owned()));
                write!(f, "Accept {ballot}: {first} = {values}")
            }
            MultiPaxosMessage::Accepted(Accepted { ballot, first, count, missing, .. }) => {
                match (count, missing) {
                    (0, None) => write!(f, "Accepted {ballot}: no slots"),
                    (0, Some(missing)) => write!(f, "Accepted {ballot}: no slots, lacks slot {missing}"),
                    (1, _) => write!(f, "Accepted {ballot}: slot {first}"),
                    (count, _) => write!(f, "Accepted {ballot}: {count} slots from {first}"),
                }
            }
            MultiPaxosMessage::Ping { ballot } => write!(f, "Ping {ballot}"),
            MultiPaxosMessage::Pong { ballot } => write!(f, "Pong {ballot}"),
            MultiPaxosMessage::Nack { promised, .. } => write!(f, "Nack: promised {promised}"),
            MultiPaxosMessage::Install { snapshot, .. } => {
                write!(f, "snapshot up to slot {}", snapshot.through)
            }
        }
    }
}

fn promised<S: StateMachine>(promise: &Promise<S>, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    let Promise { ballot, votes, snapshot } = promise;
    let votes_text =
        votes.iter().map(|(slot, vote)| format!("{slot} = {} in {}", kind(&vote.value), vote.ballot));
    let votes_text = if votes.is_empty() { "no votes".to_owned() } else { first_three(votes_text) };
    write!(f, "Promise {ballot}: {votes_text}")?;
    match snapshot {
        Some(snapshot) => write!(f, " with a snapshot up to slot {}", snapshot.through),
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
        _ if value.introduces().is_some() => "introduction",
        Value::Command { command, .. } => match **command {
            Request::Command(_) => "command",
            Request::Reconfigure(_) => "members",
        },
    }
}

impl<C> Value<C> {
    /// Formats the value for a violation: `call 3 of c1`.
    pub(crate) fn label(&self) -> String {
        if let Some(server) = self.introduces() {
            return format!("the introduction of {server}");
        }
        match self {
            Value::NoOp => "a no-op".to_owned(),
            Value::Command { client, number, .. } => format!("call {number} of {client}"),
        }
    }
}

/// The command as it displays itself, or `members n1 n2 n3`.
impl<C: fmt::Display> fmt::Display for Request<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Request::Command(command) => command.fmt(f),
            Request::Reconfigure(change) => {
                let members: Vec<String> = change.members.iter().map(ToString::to_string).collect();
                write!(f, "members {}", members.join(" "))
            }
        }
    }
}

/// Uses `Debug`, because few outputs of state machines implement `Display`.
impl<O: fmt::Debug> fmt::Display for Response<O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Response::Output(output) => f.write_str(&synod_protocol::readable(output)),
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
    /// Describes the event for diagrams, timelines, run summaries and traces.
    pub fn describe(&self) -> Note {
        use MultiPaxosEvent::*;
        match self {
            Prepared { ballot, .. } => {
                note!("begins ballot {ballot}").detail().stands("promise", "ballot", ballot)
            }
            Promised { ballot, .. } => note!("promises ballot {ballot}").agrees(),
            GotPromise { ballot, acceptor } => Note::silent().gets_vote(*acceptor, ballot),
            BecameLeader { ballot, recovered: Slot(0) } => note!("LEADS BALLOT {ballot}")
                .because("it has no slot to recover")
                .major()
                .leads("ballot", ballot),
            BecameLeader { ballot, recovered } => note!("LEADS BALLOT {ballot}")
                .because(format!("it recovers the slots up to {recovered}"))
                .major()
                .leads("ballot", ballot),
            Proposed { first, last, no_ops, .. } => {
                let note = if first == last {
                    note!("proposes for slot {first}")
                } else {
                    note!("proposes for slots {first} to {last}")
                };
                if *no_ops > 0 { note.because("it fills holes with no-ops").detail() } else { note }
            }
            Accepted { last, .. } if last.0 == 0 => Note::silent().agrees(),
            Accepted { first, last, ballot } => {
                let slots =
                    if first == last { format!("slot {first}") } else { format!("slots {first} to {last}") };
                note!("votes for {slots} in ballot {ballot}").agrees()
            }
            Chose { through, .. } => note!("sees that the log is CHOSEN up to slot {through}").commits(),
            Learned { through, .. } => note!("learns the log up to slot {through}"),
            SteppedDown { ballot } => note!("gives up ballot {ballot}")
                .because("it is a follower from now on")
                .detail()
                .resigns("hears of a later ballot"),
            LostLeader { leader } => note!("loses contact with leader {leader}").detail().misses(*leader),
            LostQuorum { .. } => resignation("hears no quorum"),
            Stalled { .. } => resignation("has waited too long for disks"),
            Deferred { executed } => note!("executes the slots after {executed} later"),
            Refused { ballot, why, .. } => {
                let note = note!("refuses ballot {ballot}");
                match why.0 {
                    Some(why @ Objection::Leased(_)) => note.refuses(why.to_string()),
                    Some(why @ Objection::Promised(later)) => {
                        note.refuses(format!("it {why}, {later} > {ballot}"))
                    }
                    Some(why) => note.refuses(format!("it {why}")),
                    None => note.answers("no"),
                }
            }
            WasRefused { ballot, promised } => {
                note!("hears that {promised} overrules its ballot {ballot}").implied().detail()
            }
            AnsweredReads { reads, .. } => note!("answers {reads} reads"),
            SawCallAgain { client, .. } => note!("sees a repeated call of {client}"),
            TookSnapshot { through, .. } => note!("takes a snapshot up to slot {through}"),
            Installed { through } => note!("INSTALLS a snapshot up to slot {through}").detail(),
            Reconfigured { from, .. } => Note::fact(format!("NEW ACCEPTORS from slot {from}"))
                .because("the acceptors change at that slot")
                .major(),
            OutOfBallots => note!("runs out of ballots"),
            IgnoredVotes { after } => note!("leaves out votes after slot {after}"),
            IgnoredNonsense { .. } => note!("ignores an invalid message"),
            SentHeartbeat { .. } | StartedRound { .. } => Note::silent(),
        }
    }

    /// Returns the caption for a diagram, or `None` if the messages of the same step say it already.
    pub fn caption(&self) -> Option<String> {
        self.describe().caption()
    }
}

fn resignation(why: &'static str) -> Note {
    Note::new(why).major().resigns(why)
}
