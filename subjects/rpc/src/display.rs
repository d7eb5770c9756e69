//! Descriptions of messages and events, for diagrams, timelines and spans.
use core::fmt::{self, Display, Formatter};

use synod_protocol::{Note, note};
use synod_rpc_policies::Circuit;

use crate::{CallId, Failure, Message, Receipt, RpcEvent};

/// `c1#4`, or `c1#4/2` for a further part.
impl Display for CallId {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "{}#{}", self.client, self.number)?;
        if self.part > 0 { write!(f, "/{}", self.part) } else { Ok(()) }
    }
}

impl Display for Receipt {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "receipt {} of {}", self.number, self.server)
    }
}

impl Failure {
    /// Returns the reason in a few lower-case words, as diagrams show it.
    pub fn as_str(self) -> &'static str {
        match self {
            Failure::TimedOut => "timed out",
            Failure::Overloaded => "overloaded",
            Failure::Expired => "past its deadline",
            Failure::BreakerOpen => "breaker open",
            Failure::Lost => "lost in a crash",
            Failure::Stale => "stale",
        }
    }
}

impl Display for Message {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Message::Try { call, left: None, .. } => write!(f, "Try {call}"),
            Message::Try { call, left: Some(left), .. } => {
                write!(f, "Try {call}, {} ms left", left.as_millis())
            }
            Message::Answer { call, outcome: Ok(_), .. } => write!(f, "Answer {call}: done"),
            Message::Answer { call, outcome: Err(why), .. } => write!(f, "Answer {call}: {}", why.as_str()),
        }
    }
}

impl RpcEvent {
    /// Returns the text for diagrams and timelines. Routine events, such as a first attempt, have none.
    pub fn describe(&self) -> Note {
        match *self {
            Self::Attempted { call, attempt, .. } if attempt.nth > 1 => {
                note!("retries {call} (attempt {})", attempt.nth)
            }
            Self::Settled { call, failure: Some(Failure::TimedOut), .. } => note!("times out on {call}"),
            Self::Ended { call, outcome: Err(why), .. } => note!("gives up on {call}").because(why.as_str()),
            Self::Ignored { call } => note!("no longer waits for {call}"),
            Self::Reported { to, was, is, .. } | Self::Ticked { to, was, is } if was != is => match is {
                Circuit::Open => note!("OPENS its breaker for {to}").major_if(was == Circuit::Closed),
                Circuit::HalfOpen => note!("lets probes through to {to}").detail(),
                Circuit::Closed => note!("CLOSES its breaker for {to}").major(),
            },
            Self::Began { call, .. } => note!("begins {call}").routine(),
            Self::Executed { call, .. } => note!("executes {call}"),
            Self::Replayed { call, receipt } => note!("repeats receipt {} for {call}", receipt.number),
            Self::Refused { call, why } => note!("refuses {call}").refuses(why.as_str()),
            _ => Note::silent(),
        }
    }
}
