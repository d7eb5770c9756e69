//! The events of groups and controllers, for observers and for the spec.
use alloc::{string::ToString, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, Note, macros::Event, note};

use super::{Change, Denial, GroupId, ShardId};

/// Beside a client, `number` is that of its call. Elsewhere it is that of a configuration.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
pub enum ShardEvent {
    /// Group 0 has accepted a change, whose shards have yet to move.
    #[event(action = "Propose")]
    Proposed {
        /// One above the number of the configuration that the change applies to.
        number: u64,
        /// The join, leave or move that a client has asked for.
        change: Change,
        /// The group of each shard after the change.
        owners: Vec<GroupId>,
    },
    /// Group 0 has rejected a change, and its configurations stay as they are.
    Denied {
        /// The join, leave or move that a client has asked for.
        change: Change,
        /// The reason that the client is told.
        why: Denial,
    },
    /// All moves of a change are over, so group 0 can accept another.
    #[event(action = "Finish")]
    Finished {
        /// The configuration that becomes the current one.
        number: u64,
    },
    /// The controller sends [`Order::Freeze`](super::Order::Freeze). Retransmissions have no event.
    #[event(action = "OrderFreeze")]
    OrderedFreeze {
        /// The shard that changes its owner.
        shard: ShardId,
        /// The configuration that the move leads to.
        number: u64,
        /// The receiver, which is the shard's old owner.
        group: GroupId,
    },
    /// The controller sends [`Order::Install`](super::Order::Install). Retransmissions have no event.
    #[event(action = "OrderInstall")]
    OrderedInstall {
        /// The shard that changes its owner.
        shard: ShardId,
        /// The configuration that the move leads to.
        number: u64,
        /// The receiver, which is the shard's new owner.
        group: GroupId,
    },
    /// The controller sends [`Order::Delete`](super::Order::Delete). Retransmissions have no event.
    #[event(action = "OrderDelete")]
    OrderedDelete {
        /// The shard that changes its owner.
        shard: ShardId,
        /// The configuration that the move leads to.
        number: u64,
        /// The receiver, which is the shard's old owner.
        group: GroupId,
    },
    /// The old owner has stopped serving a shard, and reports its content.
    #[event(action = "Freeze")]
    Froze {
        /// The shard that changes its owner.
        shard: ShardId,
        /// The configuration that the move leads to.
        number: u64,
    },
    /// The new owner has stored a shard, and serves it.
    #[event(name = "installed_shard", action = "Install")]
    Installed {
        /// The shard that changes its owner.
        shard: ShardId,
        /// The configuration that the move leads to.
        number: u64,
    },
    /// The old owner has dropped its copy of a shard.
    #[event(action = "Delete")]
    Deleted {
        /// The shard that changes its owner.
        shard: ShardId,
        /// The configuration that the move leads to.
        number: u64,
    },
    /// An order changed nothing, and the group reports how far the move has come.
    ReportedAgain {
        /// The shard that the order names.
        shard: ShardId,
        /// The configuration that the order belongs to.
        number: u64,
    },
    /// An outdated order changed nothing, and gets no report.
    IgnoredOldOrder {
        /// The shard that the order names.
        shard: ShardId,
        /// The configuration that the order belongs to.
        number: u64,
    },
    /// A command that is not read-only takes effect.
    #[event(action = "Execute")]
    Executed {
        /// The shard of the command's key.
        shard: ShardId,
        /// The client that sent the command.
        client: ClientId,
        /// The number of the client's call, and not of a configuration.
        number: u64,
    },
    /// The group answers a read-only command.
    Read {
        /// The shard of the command's key.
        shard: ShardId,
        /// The client that sent the command.
        client: ClientId,
        /// The number of the client's call, and not of a configuration.
        number: u64,
    },
    /// The call is a duplicate, and is not executed again.
    Recognised {
        /// The shard of the command's key.
        shard: ShardId,
        /// The client that sent the command.
        client: ClientId,
        /// The number of the client's call, and not of a configuration.
        number: u64,
    },
    /// The group does not serve the shard, so the client must try again.
    TurnedAway {
        /// The shard of the command's key.
        shard: ShardId,
        /// The client that sent the command.
        client: ClientId,
        /// The number of the client's call, and not of a configuration.
        number: u64,
    },
}

impl ShardEvent {
    /// Describes the event, as text that follows the name of a server.
    pub fn describe(&self) -> Note {
        match self {
            Self::Proposed { number, change, .. } => {
                note!("accepts {change} as configuration {number}").major()
            }
            Self::Denied { change, why } => note!("denies {change}").refuses(why.to_string()).detail(),
            Self::Finished { number } => note!("FINISHES configuration {number}").major(),
            Self::OrderedFreeze { shard, group, .. } => note!("orders {group} to freeze s{shard}").detail(),
            Self::OrderedInstall { shard, group, .. } => note!("orders {group} to install s{shard}").detail(),
            Self::OrderedDelete { shard, group, .. } => note!("orders {group} to delete s{shard}").detail(),
            Self::Froze { shard, .. } => note!("FREEZES s{shard}").detail(),
            Self::Installed { shard, .. } => note!("INSTALLS s{shard} and serves it").detail(),
            Self::Deleted { shard, .. } => note!("deletes s{shard}").detail(),
            Self::ReportedAgain { shard, .. } => note!("repeats its reply to an order for s{shard}"),
            Self::IgnoredOldOrder { shard, number } => {
                note!("ignores an order for s{shard} of configuration {number}").detail()
            }
            Self::Executed { shard, client, number } => note!("executes {client}#{number} in s{shard}"),
            Self::Read { shard, client, number } => note!("reads s{shard} for {client}#{number}"),
            Self::Recognised { shard, client, number } => {
                let call = alloc::format!("{client}#{number}");
                note!("finds {call} in the duplicate table of s{shard}, and does not execute it again")
                    .detail()
            }
            Self::TurnedAway { shard, client, number } => {
                note!("turns {client}#{number} away").because(alloc::format!("it does not serve s{shard}"))
            }
        }
    }
}
