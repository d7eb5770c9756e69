//! The events that traces show. They also mark where each action of the spec begins.
use serde::{Deserialize, Serialize};
use synod_protocol::{NodeId, macros::Event};

use super::Tag;
use crate::CallId;

/// Something that happened inside a server. It never influences behaviour.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
pub enum AbdEvent {
    /// The server begins to query a read quorum.
    #[event(action = "Begin")]
    Began {
        /// The read or write that this server runs.
        call: CallId,
    },
    /// A write that already has its tag was retried, and resumes with its second phase.
    #[event(action = "Resume")]
    Resumed {
        /// The write that its client has sent again.
        call: CallId,
        /// The tag that an earlier run of the write put on the disk.
        tag: Tag,
    },
    /// The server answered a query.
    #[event(action = "HandleQuery")]
    Told {
        /// The call that the asking server runs.
        call: CallId,
        /// The tag of the copy in the answer.
        tag: Tag,
    },
    /// An answer to the query arrived during the first phase.
    #[event(action = "HandleValue")]
    HeardValue {
        /// The read or write that this server runs.
        call: CallId,
        /// The server that now counts towards the read quorum.
        from: NodeId,
    },
    /// A write has heard a read quorum, and persists its tag.
    #[event(action = "ChooseTag")]
    ChoseTag {
        /// The write whose query has ended.
        call: CallId,
        /// The tag's number is one above the greatest that the query found.
        tag: Tag,
    },
    /// A read has found its value, and stores it before it answers.
    #[event(action = "WriteBack")]
    WritesBack {
        /// The read whose query has ended.
        call: CallId,
        /// The greatest tag that the query found.
        tag: Tag,
    },
    /// The server that runs the call keeps the greater of `tag` and the one that it `had`.
    #[event(action = "StoreOwn")]
    StoredOwn {
        /// The read or write that this server runs.
        call: CallId,
        /// The tag of the copy that the call stores.
        tag: Tag,
        /// The tag of this server's copy before the step.
        had: Tag,
    },
    /// Another server keeps the greater of the two tags.
    #[event(action = "HandleStore")]
    Stored {
        /// The call that the asking server runs.
        call: CallId,
        /// The tag of the copy that the call stores.
        tag: Tag,
        /// The tag of this server's copy before the step.
        had: Tag,
    },
    /// An acknowledgement of the call's tag arrived during the second phase.
    #[event(action = "HandleStored")]
    HeardStored {
        /// The read or write that this server runs.
        call: CallId,
        /// The server that now counts towards the write quorum.
        from: NodeId,
    },
    /// A write quorum has acknowledged, so the client gets its answer.
    #[event(action = "Answer")]
    Answered {
        /// The read or write that this server runs.
        call: CallId,
        /// The tag of the value in the answer.
        tag: Tag,
    },
    /// The call is running already, or its client has made a later one.
    SawCallAgain {
        /// The call of the request that is dropped.
        call: CallId,
    },
    /// There is no greater tag, so the write is dropped.
    OutOfTags {
        /// The write whose query has ended.
        call: CallId,
    },
    /// The sender of a message was not one of the other members.
    IgnoredNonsense {
        /// The sender, which gets no answer.
        from: NodeId,
    },
}

/// The part of a server's state that is shown in traces.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct View {
    /// The number of registers of which the server has a copy.
    pub registers: usize,
    /// The number of calls that the server runs.
    pub running: usize,
}
