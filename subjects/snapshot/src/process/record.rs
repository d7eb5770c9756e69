//! The durable state of a process: the application's state, the snapshots under way, and the ends of the
//! channels.
//!
//! One record has a change of the process together with the messages that it took and sent for it. So a crash
//! never separates a payment from its message, nor a recorded state from its markers.
use alloc::{collections::BTreeMap, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{Durable, NodeId, link};

use crate::{Application, Body, Cut, Part};

/// One atomic change of the [`Disk`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Record<A: Application> {
    /// `None` means that only the link has changed, as after an acknowledgement.
    pub change: Option<Change<A>>,
    /// The link's records of the same step, in their order.
    pub link: Vec<link::Record<Body<A>>>,
}

/// One change of the [`Recorder`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Change<A: Application> {
    /// The application has served a request, and sent a message to each of these processes.
    Sent {
        /// The application's whole state after the step.
        state: A,
        /// One entry for each message, so a receiver may occur more than once.
        to: Vec<NodeId>,
    },
    /// The application has received a message, and sent one to each of these processes.
    Received {
        /// The sender, which identifies the incoming channel.
        from: NodeId,
        /// The payload that the application has handled.
        message: A::Message,
        /// The last snapshot that the sender had recorded; `None` without colours.
        colour: Option<u64>,
        /// The application's whole state after the step.
        state: A,
        /// One entry for each message, so a receiver may occur more than once.
        to: Vec<NodeId>,
    },
    /// The process has recorded this state, and begins to record the channels from these processes.
    Recorded {
        /// The snapshot's number, which becomes the colour of this process.
        snapshot: u64,
        /// The application's state at the cut.
        state: A,
        /// The part is finished when the channels from all of these are closed.
        inputs: Vec<NodeId>,
    },
    /// A marker has come.
    Marked {
        /// The snapshot number that the marker carries.
        snapshot: u64,
        /// The sender, which identifies the incoming channel.
        from: NodeId,
        /// How many application messages the channel carried before the sender's cut; `None` without colours.
        white: Option<u64>,
    },
    /// The process has sent its part to the collector.
    Reported {
        /// The number that is removed from [`Recorder::open`].
        snapshot: u64,
    },
    /// The collector has one more part. `of` is the total number of parts.
    Collected {
        /// The number of the snapshot that the part belongs to.
        snapshot: u64,
        /// The process that recorded the part, which may be the collector itself.
        from: NodeId,
        /// One process's state at the cut, and the messages that were in flight to it.
        part: Part<A>,
        /// The number of members, stored here because a record is applied without the settings.
        of: u32,
    },
}

/// The durable state of a process.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Disk<A: Application> {
    /// The application's state, and the progress of snapshots.
    pub recorder: Recorder<A>,
    /// The durable ends of the channels, so that a crash neither loses nor repeats a message.
    pub link: link::Ends<Body<A>>,
}

/// The state of a process, apart from its link.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Recorder<A: Application> {
    /// The application's state, or `None` if it is still the initial one.
    pub state: Option<A>,
    /// How many of the application's messages were sent to each process.
    pub sent: BTreeMap<NodeId, u64>,
    /// How many of them were received from each process.
    pub received: BTreeMap<NodeId, u64>,
    /// The number of the last snapshot that this process has recorded, which is its colour.
    pub recorded: u64,
    /// The snapshots that it has recorded and not reported, by their numbers.
    pub open: BTreeMap<u64, Open<A>>,
    /// The collector's parts of snapshots that are not complete.
    pub collected: BTreeMap<u64, BTreeMap<NodeId, Part<A>>>,
    /// The collector's complete snapshot with the highest number.
    pub last: Option<Cut<A>>,
}

/// A part that is being recorded.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Open<A: Application> {
    /// The application's state at the cut.
    pub state: A,
    /// What has been recorded so far on each incoming channel, by its sender.
    pub channels: BTreeMap<NodeId, Channel<A::Message>>,
}

/// An incoming channel that is being recorded.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Channel<M> {
    /// The messages that were in flight.
    pub messages: Vec<M>,
    /// How many messages the process had received on it when it recorded its state. All of them are white.
    before: u64,
    /// How many messages the sender sent before it recorded its own state; `None` until its marker has come.
    white: Option<u64>,
}

impl<M> Channel<M> {
    /// Returns whether all messages that were in flight have come.
    pub fn is_closed(&self) -> bool {
        self.white.is_some_and(|white| self.received() >= white)
    }

    fn received(&self) -> u64 {
        self.before + self.messages.len() as u64
    }

    /// Returns whether a message that comes now was in flight. Without a colour, that is so until the marker
    /// comes (§3.2).
    pub(crate) fn keeps(&self, snapshot: u64, colour: Option<u64>) -> bool {
        colour.map_or(self.white.is_none(), |colour| colour < snapshot)
    }
}

impl<A: Application> Recorder<A> {
    pub(crate) fn apply(&mut self, change: &Change<A>) {
        match change {
            Change::Sent { state, to } => self.acted(state, to),
            Change::Received { from, message, colour, state, to } => {
                for (snapshot, open) in &mut self.open {
                    if let Some(channel) =
                        open.channels.get_mut(from).filter(|it| it.keeps(*snapshot, *colour))
                    {
                        channel.messages.push(message.clone());
                    }
                }
                *self.received.entry(*from).or_default() += 1;
                self.acted(state, to);
            }
            Change::Recorded { snapshot, state, inputs } => {
                let channels = inputs.iter().map(|from| {
                    let before = self.received.get(from).copied().unwrap_or(0);
                    (*from, Channel { messages: Vec::new(), before, white: None })
                });
                self.open.insert(*snapshot, Open { state: state.clone(), channels: channels.collect() });
                self.recorded = *snapshot;
            }
            Change::Marked { snapshot, from, white } => {
                if let Some(channel) = self.open.get_mut(snapshot).and_then(|it| it.channels.get_mut(from)) {
                    // In an ordered channel, the white messages are those that came before the marker.
                    channel.white = Some(white.unwrap_or(channel.received()));
                }
            }
            Change::Reported { snapshot } => drop(self.open.remove(snapshot)),
            Change::Collected { snapshot, from, part, of } => {
                let mut parts = self.collected.remove(snapshot).unwrap_or_default();
                parts.insert(*from, part.clone());
                if parts.len() < *of as usize {
                    self.collected.insert(*snapshot, parts);
                } else if self.complete() < *snapshot {
                    self.last = Some(Cut { snapshot: *snapshot, parts });
                }
            }
        }
    }

    fn acted(&mut self, state: &A, to: &[NodeId]) {
        self.state = Some(state.clone());
        for to in to {
            *self.sent.entry(*to).or_default() += 1;
        }
    }

    /// Returns the highest number of a snapshot of which this process has collected all parts, or 0.
    pub fn complete(&self) -> u64 {
        self.last.as_ref().map_or(0, |cut| cut.snapshot)
    }
}

impl<A: Application> Default for Disk<A> {
    fn default() -> Self {
        let recorder = Recorder {
            state: None,
            sent: BTreeMap::new(),
            received: BTreeMap::new(),
            recorded: 0,
            open: BTreeMap::new(),
            collected: BTreeMap::new(),
            last: None,
        };
        Disk { recorder, link: link::Ends::default() }
    }
}

impl<A: Application> Durable for Disk<A> {
    type Record = Record<A>;

    fn apply(&mut self, record: &Record<A>) {
        if let Some(change) = &record.change {
            self.recorder.apply(change);
        }
        for record in &record.link {
            self.link.apply(record);
        }
    }
}
