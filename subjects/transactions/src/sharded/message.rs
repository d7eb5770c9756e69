//! Requests and responses, and the messages between controllers and groups. Groups never talk to other
//! groups.
use alloc::sync::Arc;

use serde::{Deserialize, Serialize};
use synod_protocol::{Image, StateMachine};

use super::{Change, Configuration, Denial, ShardId};

/// A client's call to a store whose commands are of the type `C`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Request<C> {
    /// A command of the store, for the group that serves its key.
    Command(C),
    /// Asks group 0 for a new configuration.
    Change(Change),
    /// Asks for the configurations.
    Query,
}

impl<C> From<C> for Request<C> {
    fn from(command: C) -> Self {
        Request::Command(command)
    }
}

/// The answer to a [`Request`], in a store whose commands have results of the type `O`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Response<O> {
    /// The result of a command, from the state machine of its shard.
    Output(O),
    /// The change is stored as the configuration with this number, and its shards will move.
    Accepted {
        /// One above the number of the configuration that the change applies to.
        number: u64,
    },
    /// The answer of group 0 to a query.
    Configurations {
        /// The latest configuration whose moves are all finished.
        current: Configuration,
        /// The configuration to which shards are moving, if a change is under way.
        next: Option<Configuration>,
    },
    /// The request has had no effect, for this reason.
    Denied(Denial),
}

/// An order or a report about the move of `shard` in the configuration `number`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Stamped<T> {
    /// An index into [`Configuration::owners`].
    pub shard: ShardId,
    /// The configuration that the move leads to.
    pub number: u64,
    /// An [`Order`] or a [`Report`].
    pub body: T,
}

/// A controller's order to a group.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Order<S: StateMachine> {
    /// Tells the old owner to stop serving the shard.
    Freeze,
    /// Tells the new owner to serve the shard with this content.
    Install(Arc<Image<S>>),
    /// Tells the old owner to drop its copy.
    Delete,
}

/// A group's answer to an order.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Report<S: StateMachine> {
    /// The old owner has stopped serving a shard, and reports its content.
    Frozen(Arc<Image<S>>),
    /// The new owner has stored a shard, and serves it.
    Installed,
    /// The old owner has dropped its copy of a shard.
    Deleted,
}

impl<S: StateMachine> Order<S> {
    /// Returns the name of the variant, as a label for the message.
    pub fn kind(&self) -> &'static str {
        match self {
            Order::Freeze => "Freeze",
            Order::Install(_) => "Install",
            Order::Delete => "Delete",
        }
    }
}

impl<S: StateMachine> Report<S> {
    /// Returns the name of the variant, as a label for the message.
    pub fn kind(&self) -> &'static str {
        match self {
            Report::Frozen(_) => "Frozen",
            Report::Installed => "Installed",
            Report::Deleted => "Deleted",
        }
    }
}
