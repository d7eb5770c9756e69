//! The events that traces show. They also mark where each action of the spec begins.
use alloc::string::String;

use serde::{Deserialize, Serialize};
use synod_protocol::{NodeId, link::LinkEvent, macros::Event};

use super::{Attempt, Checkpoint};

/// Something that happened inside a node. It never influences behaviour. The actions are those of
/// `Stream.tla`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
pub enum StreamEvent {
    /// The source adds a client's entry to the end of its log.
    #[event(action = "AppendEntry")]
    Appended {
        /// The entry's position in the log, from 1.
        offset: u64,
    },
    /// The source sends an entry to a mapper.
    #[event(action = "Emit")]
    Emitted {
        /// The entry's position in the log, from 1.
        offset: u64,
        /// The mappers take turns by offset, so a replayed entry goes to the same one.
        to: NodeId,
    },
    /// An item is put into a queue. It `is_stored` with an unaligned copy, or it `is_held` behind a barrier
    /// that blocks its input.
    #[event(action = "Arrive")]
    Arrived {
        /// The upstream node, which identifies the input.
        from: NodeId,
        /// The log position of the entry that the item comes from.
        offset: u64,
        /// Whether the item came after the state was copied, and before this input's barrier.
        is_stored: bool,
        /// Whether the item must wait for the barriers of the other inputs.
        is_held: bool,
    },
    /// An operator takes the first item of a queue, updates its state, and passes the result on.
    #[event(action = "Process")]
    Processed {
        /// The upstream node, which identifies the input.
        from: NodeId,
        /// The log position of the entry that the item comes from.
        offset: u64,
    },
    /// The source begins a checkpoint of the entries up to this offset.
    #[event(action = "Trigger")]
    Triggered {
        /// One above the number of the last complete checkpoint.
        epoch: u64,
        /// The last entry that the source has sent. The log may be longer.
        offset: u64,
    },
    /// An aligned barrier is put into a queue, behind this many items.
    #[event(action = "QueueBarrier")]
    BarrierQueued {
        /// The number of the checkpoint that the barrier belongs to.
        epoch: u64,
        /// The upstream node, which identifies the input.
        from: NodeId,
        /// The operator processes these items before the barrier takes effect.
        behind: u64,
    },
    /// This input has to wait for the barriers of the others.
    Blocked {
        /// The number of the checkpoint that the barrier belongs to.
        epoch: u64,
        /// The upstream node, which identifies the input.
        from: NodeId,
    },
    /// Each input has had its barrier, and the operator writes a copy of its state, which has this many
    /// items.
    #[event(action = "Align")]
    Aligned {
        /// The number of the checkpoint that the copy belongs to.
        epoch: u64,
        /// How many items the operator had processed when its state was copied.
        items: u64,
    },
    /// An unaligned barrier passes this many queued items. With the first one of its epoch, the operator
    /// copies its state.
    #[event(name = "barrier_overtook", action = "Overtake")]
    Overtook {
        /// The number of the checkpoint that the barrier belongs to.
        epoch: u64,
        /// The upstream node, which identifies the input.
        from: NodeId,
        /// Whether no other input has had this barrier yet. Only then is it passed on.
        is_first: bool,
        /// The total over all of the operator's inputs.
        queued: u64,
    },
    /// The operator writes its unaligned copy. The fields count the items in the state and those in flight.
    #[event(action = "Store")]
    Stored {
        /// The number of the checkpoint that the copy belongs to.
        epoch: u64,
        /// How many items the operator had processed when its state was copied.
        items: u64,
        /// How many unprocessed items are saved with the copy.
        in_flight: u64,
    },
    /// The source hears that an operator's copy is written.
    #[event(action = "Collect")]
    Collected {
        /// The number of the checkpoint that the copy belongs to.
        epoch: u64,
        /// The operator, for which the checkpoint no longer waits.
        from: NodeId,
    },
    /// All copies are durable, so this checkpoint becomes the one that recovery starts from.
    #[event(action = "Complete")]
    Complete(Checkpoint),
    /// The node has started with only its durable state, and runs no attempt yet.
    #[event(action = "Restart")]
    Booted,
    /// The source begins an attempt, and reads its log again after this offset. It `gives_up` a checkpoint
    /// that was under way.
    #[event(action = "Begin")]
    Began {
        /// The new attempt, whose base is the last complete checkpoint.
        attempt: Attempt,
        /// The last entry in that checkpoint, or 0 if there is none.
        offset: u64,
        /// If so, a later checkpoint uses the abandoned epoch again.
        gives_up: bool,
    },
    /// An operator rolls back to a copy.
    #[event(action = "Restore")]
    Restored {
        /// The attempt that the operator joins. Its base is the epoch of the copy.
        attempt: Attempt,
        /// How many items the operator had processed when its state was copied.
        items: u64,
        /// How many saved items go back into the queues.
        in_flight: u64,
    },
    /// A packet was dropped, because the node does not run its attempt.
    Outdated {
        /// The sender, which may not have heard of a crash yet.
        from: NodeId,
        /// The attempt number that the packet carries.
        attempt: u64,
    },
    /// A message was ignored, because no member can have sent it.
    Refused {
        /// The node that the message came from.
        from: NodeId,
        /// The reason, as text for people to read.
        why: String,
    },
    /// An event of the reliable link under the channels.
    Link(#[event(nested)] LinkEvent),
}
