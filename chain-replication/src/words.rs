//! Messages, events and configurations in a few words, as diagrams of runs show them.
use alloc::{
    format,
    string::{String, ToString},
    vec::Vec,
};
use core::fmt;

use synod_protocol::{NodeId, StateMachine};

use crate::{Body, ChainEvent, ChainMessage, Configuration, RoleName};

/// `update 5: put 1 7 e2`, in epoch 2
impl<S: StateMachine<Command: fmt::Display>> fmt::Display for ChainMessage<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let epoch = self.epoch;
        match &self.body {
            Body::Update { first, entries } => match &**entries {
                [] => write!(f, "how far? e{epoch}"),
                [entry] => write!(f, "update {first}: {} e{epoch}", *entry.command),
                entries => {
                    let last = first.plus(entries.len()).previous();
                    write!(f, "updates {first} to {last} e{epoch}")
                }
            },
            Body::Ack { acked, has } if acked == has => write!(f, "tail has {acked} e{epoch}"),
            Body::Ack { acked, has } => write!(f, "tail has {acked}, I {has} e{epoch}"),
            Body::State { index, entries, .. } => {
                write!(f, "state after {} e{epoch}", index.plus(entries.len()))
            }
            Body::Piece(piece) => write!(f, "state after {}, piece {} e{epoch}", piece.index, piece.number),
            Body::Received { pieces, .. } => write!(f, "has {pieces} pieces e{epoch}"),
            Body::VersionQuery { .. } => write!(f, "which version? e{epoch}"),
            Body::Version { acked, .. } => write!(f, "version {acked} e{epoch}"),
            Body::Call { command, .. } => write!(f, "call {}", **command),
            Body::Heartbeat { .. } => write!(f, "alive e{epoch}"),
            Body::Unnamed { .. } => f.write_str("a disk without a name"),
            Body::Named { disk, .. } => write!(f, "its name is {}", disk.0),
            Body::Hello { .. } => f.write_str("a new disk"),
            Body::Welcome { configuration, .. } => write!(f, "welcome, {configuration}"),
            Body::Confirm { .. } => write!(f, "still e{epoch}?"),
            Body::Confirmed { .. } => write!(f, "still e{epoch}"),
            Body::Joined => write!(f, "it has everything e{epoch}"),
            Body::Configured(configuration) => configuration.fmt(f),
        }
    }
}

/// `e3 = n1 → n2, n4 joins`
impl fmt::Display for Configuration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "e{} = {}", self.epoch, in_order(&self.chain))?;
        match self.joining {
            Some(server) => write!(f, ", {server} joins"),
            None => Ok(()),
        }
    }
}

fn in_order(chain: &[NodeId]) -> String {
    chain.iter().map(ToString::to_string).collect::<Vec<_>>().join(" → ")
}

impl fmt::Display for RoleName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            RoleName::Head => "head",
            RoleName::Middle => "middle",
            RoleName::Tail => "tail",
            RoleName::Alone => "head and tail",
            RoleName::Joining => "joining",
            RoleName::Outside => "outside",
        })
    }
}

impl ChainEvent {
    /// What the node did, in a few words. `None` if the messages of the same step say it already.
    pub fn caption(&self) -> Option<String> {
        Some(match self {
            ChainEvent::Appended { index, .. } => format!("gives place {index}"),
            ChainEvent::Committed { index, .. } => format!("ANSWERS up to {index}"),
            ChainEvent::SawCallAgain { client, .. } => format!("knows this call of {client}"),
            ChainEvent::Configured { epoch, role, .. } => format!("is {role} in e{epoch}"),
            ChainEvent::SentState { to, .. } => format!("gives {to} the state"),
            ChainEvent::Restored { index, .. } => format!("has the state after {index}"),
            ChainEvent::HandedOver { to, .. } => format!("HANDS OVER to {to}"),
            ChainEvent::AnsweredReads { clean, dirty: 0, .. } => format!("answers {clean} reads"),
            ChainEvent::AnsweredReads { clean, dirty, .. } => {
                format!("answers {} reads, {dirty} by the tail's word", clean + dirty)
            }
            ChainEvent::AnsweredAnyhow { .. } => "answers what it has".into(),
            ChainEvent::Excluded { epoch, chain, .. } => format!("E{epoch} IS {}", in_order(chain)),
            ChainEvent::Admitted { epoch, server } => format!("E{epoch}: {server} MAY JOIN"),
            ChainEvent::Named { server, was_known: false, .. } => format!("hears of {server}"),
            ChainEvent::Named { epoch, server, was_known: true } => {
                format!("E{epoch} IS WITHOUT {server}, WHICH LOST ITS DISK")
            }
            ChainEvent::SaidHello { .. } => "is nobody yet".into(),
            ChainEvent::Promoted { epoch, chain } => format!("E{epoch} IS {}", in_order(chain)),
            ChainEvent::IgnoredOldEpoch { epoch, .. } => format!("ignores e{epoch}"),
            ChainEvent::FellBehind { epoch, .. } => format!("has not heard of e{epoch}"),
            ChainEvent::IgnoredNonsense { .. } => "ignores it".into(),
            ChainEvent::Booted { .. }
            | ChainEvent::Updated { .. }
            | ChainEvent::Acknowledged { .. }
            | ChainEvent::AskedMaster { .. }
            | ChainEvent::AskedTail { .. }
            | ChainEvent::ToldVersion { .. }
            | ChainEvent::TookRead { .. }
            | ChainEvent::Confirmed { .. } => return None,
        })
    }
}
