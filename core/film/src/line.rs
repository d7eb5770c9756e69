//! Parses the parts of a trace line that a timeline needs. The algorithm's values stay raw JSON.
use serde::{Deserialize, de::IgnoredAny};
use serde_json::value::RawValue;
use synod_protocol::{Caller, Loss, PacketId, Place, Time};

/// A [`Step`](synod_protocol::Step) without the types of its algorithm.
#[derive(Deserialize)]
pub(crate) struct Line<'a> {
    pub number: u64,
    pub at: Time,
    pub place: Place,
    #[serde(borrow)]
    pub what: What<'a>,
    #[serde(borrow, default)]
    pub fault_event: Option<&'a RawValue>,
}

/// The line that stands for steps which the file of a long run does not have.
#[derive(Deserialize)]
pub(crate) struct LeftOut<'a> {
    pub left_out: u64,
    /// The nodes that are up after these steps, each with its view. `None` if the file does not record them.
    #[serde(borrow, default)]
    pub up: Option<Vec<(u32, &'a RawValue)>>,
    /// The faults that were announced meanwhile.
    #[serde(default)]
    pub faults: Vec<String>,
    /// The event of each of these faults. Older files have none.
    #[serde(borrow, default)]
    pub fault_events: Vec<&'a RawValue>,
}

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum What<'a> {
    Booted {
        #[serde(default)]
        clock: Option<Time>,
        records: u64,
        #[serde(borrow)]
        effects: Vec<Effect<'a>>,
        #[serde(borrow)]
        view: &'a RawValue,
    },
    Handled {
        #[serde(default)]
        clock: Option<Time>,
        packet: Option<PacketId>,
        #[serde(borrow)]
        input: Input<'a>,
        #[serde(borrow)]
        effects: Vec<Effect<'a>>,
        #[serde(borrow)]
        view: &'a RawValue,
    },
    Sent {
        packet: PacketId,
        to: Place,
        cause: u64,
        effect: u32,
    },
    Dropped {
        packet: PacketId,
        why: Loss,
    },
    Duplicated {
        packet: PacketId,
        twin: PacketId,
    },
    Synced {
        records: u64,
    },
    Crashed {
        records: u64,
    },
    Ended {
        why: String,
    },
    Wiped,
    Called {
        packet: PacketId,
        caller: Caller,
        #[serde(borrow)]
        request: &'a RawValue,
    },
    Returned {
        packet: PacketId,
        caller: Caller,
        #[serde(borrow)]
        answer: &'a RawValue,
    },
    GaveUp {
        caller: Caller,
    },
    Fault {
        what: String,
    },
    Chose {
        choices: Vec<synod_protocol::Choice>,
    },
}

#[derive(Deserialize)]
pub(crate) enum Input<'a> {
    Message(u32, #[serde(borrow)] &'a RawValue),
    Timer(#[serde(borrow)] &'a RawValue),
    Request(Caller, #[serde(borrow)] &'a RawValue),
}

#[derive(Deserialize)]
pub(crate) enum Effect<'a> {
    Send(u32, #[serde(borrow)] &'a RawValue),
    Reply(Caller, #[serde(borrow)] &'a RawValue),
    Persist(#[serde(borrow)] &'a RawValue),
    SetTimer(#[serde(borrow)] &'a RawValue, IgnoredAny),
    CancelTimer(#[serde(borrow)] &'a RawValue),
    Event(#[serde(borrow)] &'a RawValue),
}
