//! Events for traces. They also mark where each action of the spec begins.
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, ClientId, NodeId, Time, macros::Event};

use crate::{Epoch, Index, RoleName};

/// Something that happened inside a node. It never influences behaviour.
///
/// Epochs are the node's own at that moment, except where the event is about another.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
pub enum ChainEvent {
    /// The server booted.
    #[event(action = "Restart")]
    Booted {
        /// The server's incarnation number, which counts its boots.
        life: u64,
    },
    /// The server has an empty disk, and asks the master when it may take part. If the disk has no name yet,
    /// the server asks for one, and `disk` is the reading of its clock.
    SaidHello {
        /// The disk's name, or the clock reading if it has none.
        disk: Time,
    },
    /// The head assigned an index to a client's update.
    #[event(action = "ClientRequest")]
    Appended {
        /// The epoch that the node is in.
        epoch: Epoch,
        /// The update's position in the history.
        index: Index,
        /// The client that made the call.
        client: ClientId,
        /// The call's sequence number in the client's session.
        number: u64,
    },
    /// Updates came down the chain.
    #[event(action = "HandleUpdate")]
    Updated {
        /// The epoch that the node is in.
        epoch: Epoch,
        /// The last update that the server now has.
        index: Index,
    },
    /// The tail has all updates up to here, and answers and acknowledges them.
    #[event(action = "Commit")]
    Committed {
        /// The epoch that the node is in.
        epoch: Epoch,
        /// The last committed update.
        index: Index,
    },
    /// An acknowledgement came up the chain that the tail has everything up to here.
    #[event(action = "HandleAck")]
    Acknowledged {
        /// The epoch that the node is in.
        epoch: Epoch,
        /// The last committed update.
        index: Index,
    },
    /// The server deduplicated a call. It repeated the result if that was the client's latest committed call,
    /// and otherwise dropped the duplicate. A call that is still under way gets its answer later.
    SawCallAgain {
        /// The client that made the call.
        client: ClientId,
        /// The call's sequence number in the client's session.
        number: u64,
    },

    /// The node learned of a later configuration.
    #[event(action = "Configure")]
    Configured {
        /// The epoch of the new configuration.
        epoch: Epoch,
        /// The node's place in the chain of that epoch.
        role: RoleName,
        /// Whether the chain is long enough to answer.
        serves: bool,
    },
    /// The tail sends its state to the joining server.
    #[event(action = "SendState")]
    SentState {
        /// The epoch that the node is in.
        epoch: Epoch,
        /// The joining server.
        to: NodeId,
        /// The last update that the transfer covers.
        index: Index,
    },
    /// The joining server installed the state.
    #[event(action = "HandleState")]
    Restored {
        /// The epoch that the node is in.
        epoch: Epoch,
        /// The last update that the transfer covers.
        index: Index,
    },
    /// From now on the tail answers only what the joining server has as well.
    #[event(action = "HandOver")]
    HandedOver {
        /// The epoch that the node is in.
        epoch: Epoch,
        /// The joining server.
        to: NodeId,
        /// The tail's last update at the handover.
        index: Index,
    },

    /// A read waits to be confirmed.
    #[event(action = "AskRead")]
    TookRead {
        /// The call to answer.
        caller: Caller,
    },
    /// Reads wait for the master's confirmation.
    #[event(action = "AskMaster")]
    AskedMaster {
        /// The epoch that the node is in.
        epoch: Epoch,
        /// How many reads wait.
        reads: u64,
    },
    /// Reads of dirty objects wait for the tail's version (CRAQ).
    #[event(action = "AskTail")]
    AskedTail {
        /// The epoch that the node is in.
        epoch: Epoch,
        /// How many reads wait.
        reads: u64,
    },
    /// The tail was asked for its last version (CRAQ).
    #[event(action = "TellVersion")]
    ToldVersion {
        /// The epoch that the node is in.
        epoch: Epoch,
        /// The last committed update.
        index: Index,
        /// The server that had asked.
        to: NodeId,
    },
    /// Reads that had waited were answered.
    #[event(action = "AnswerReads")]
    AnsweredReads {
        /// The epoch that the node is in.
        epoch: Epoch,
        /// How many needed no version query to the tail.
        clean: u64,
        /// How many were answered with the version that the tail named (CRAQ).
        dirty: u64,
    },
    /// A read was answered with this server's newest version, committed or not (CRAQ's eventual mode).
    #[event(action = "AnswerAnyhow")]
    AnsweredAnyhow {
        /// The epoch that the node is in.
        epoch: Epoch,
    },

    /// The master considers some servers dead. This is the chain without them.
    #[event(action = "Exclude")]
    Excluded {
        /// The epoch of the new configuration.
        epoch: Epoch,
        /// The servers of the new chain, the head first.
        chain: Vec<NodeId>,
        /// The server that is still being given the state, if any.
        joining: Option<NodeId>,
        /// Whether the chain is long enough to answer.
        serves: bool,
    },
    /// The master heard of a disk for the first time. If it knew another disk of that server, the data on
    /// that one is lost.
    #[event(action = "Name")]
    Named {
        /// The epoch that the node is in.
        epoch: Epoch,
        /// The server that has the disk.
        server: NodeId,
        /// Whether the master knew an earlier disk of that server.
        was_known: bool,
    },
    /// The master lets a server join.
    #[event(action = "Admit")]
    Admitted {
        /// The epoch of the new configuration.
        epoch: Epoch,
        /// The server that is to become the tail.
        server: NodeId,
    },
    /// The master made the joining server the tail.
    #[event(action = "Promote")]
    Promoted {
        /// The epoch of the new configuration.
        epoch: Epoch,
        /// The servers of the new chain, the head first.
        chain: Vec<NodeId>,
    },
    /// The master confirmed the latest epoch.
    #[event(action = "Confirm")]
    Confirmed {
        /// The epoch that the node is in.
        epoch: Epoch,
        /// The server that had asked.
        server: NodeId,
    },

    /// A message of an epoch that is over.
    IgnoredOldEpoch {
        /// The sender of the message.
        from: NodeId,
        /// The epoch of the message.
        epoch: Epoch,
    },
    /// A message of an epoch that this node has not heard of: it asks the master.
    FellBehind {
        /// The sender of the message.
        from: NodeId,
        /// The epoch of the message.
        epoch: Epoch,
    },
    /// A message that no correct node would have sent to this one.
    IgnoredNonsense {
        /// The sender of the message.
        from: NodeId,
    },
}

/// The part of a node's state that is shown in traces and to observers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct View {
    /// The node's place in the chain of that epoch.
    pub role: RoleName,
    /// The epoch that the node is in.
    pub epoch: Epoch,
    /// The last update in the server's history.
    pub last: Index,
    /// The last update that the server knows the tail to have.
    pub acked: Index,
    /// Whether this tail answers only updates that the joining server has as well.
    pub handed_over: bool,
}
