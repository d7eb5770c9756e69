//! The parts of a [`Node`](crate::Node): its effects, its durable state, and the types of its messages.
pub use synod_lab::protocol::{
    Answer, Caller, ClientId, ConfigOf, Data, DiskId, Durable, Effect, Effects, Event, Input, Interval,
    Message, Never, NodeId, Quorum, Replicated, Signature, Stable, StateMachine, Time, Value, majority,
};

/// Derives the traits of [`Data`]: `Clone`, `Debug`, `PartialEq`, `Eq`, `Hash`, `Serialize` and
/// `Deserialize`. Its arguments are further derives.
///
/// ```
/// use synod::prelude::*;
///
/// #[data]
/// enum Request { Read, Write(i64) }
///
/// #[data(Copy, PartialOrd, Ord)] // A timer needs these three.
/// enum Timer { Election, Heartbeat }
///
/// #[data(Default)] // Durable state needs a default, which is the empty disk.
/// struct Disk { term: u64 }
/// ```
///
/// Your crate needs no dependency on serde, and `#[serde(…)]` attributes work below it. The dependency must
/// be named `synod`.
#[doc(inline)]
pub use synod_protocol_derive::data;

/// Derives [`Message`](trait@Message). The kind of a message is the name of its variant or struct.
///
/// ```
/// use synod::prelude::*;
///
/// #[data(Message)]
/// enum Body {
///     Ping(u64),
///     #[message(kind = "Ack")]
///     Pong,
/// }
///
/// // A `nested` field supplies the kind of its struct or variant.
/// #[data(Message)]
/// struct Envelope { term: u64, #[message(nested)] body: Body }
///
/// assert_eq!(Envelope { term: 1, body: Body::Ping(7) }.kind(), "Ping");
/// assert_eq!(Envelope::KINDS, ["Ping", "Ack"]);
/// ```
///
/// An unknown attribute is an error:
///
/// ```compile_fail
/// # use synod::prelude::*;
/// #[data(Message)]
/// enum Body { #[message(name = "Ack")] Pong }
/// ```
#[doc(inline)]
pub use synod_protocol_derive::Message;

/// Derives [`Event`](trait@Event). The name of an event is that of its variant, in snake case.
///
/// ```
/// use synod::prelude::*;
///
/// #[data(Event)]
/// enum Report {
///     #[event(action = "BecomeLeader")] // Only trace validation needs the TLA+ action.
///     WonElection { term: u64 },
///     #[event(name = "timeout")]
///     TimerFired,
/// }
///
/// let won = Report::WonElection { term: 1 };
/// assert_eq!((won.name(), won.action()), ("won_election", Some("BecomeLeader")));
/// assert_eq!((Report::TimerFired.name(), Report::TimerFired.action()), ("timeout", None));
/// ```
///
/// `#[event(nested)]` on a field takes the name and the action from that field.
#[doc(inline)]
pub use synod_protocol_derive::Event;
