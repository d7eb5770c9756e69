//! The messages of phase 2 as the handlers see them. `wire` maps them to those that travel, which document
//! the fields.
use alloc::{borrow::Cow, sync::Arc};

use synod_protocol::round::Round;

use crate::Ballot;

use super::{Slot, Value};

/// A leader's proposals for consecutive slots, which travel as an [`Accept`](super::Accept).
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Phase2a<'a, C> {
    pub(crate) ballot: Ballot,
    pub(crate) first: Slot,
    /// A receiver borrows the values from the message, and a sender may move them into it.
    pub(crate) values: Cow<'a, Arc<[Value<C>]>>,
    pub(crate) chosen: Slot,
    /// The leader's broadcast, which may ask for a lease.
    pub(crate) round: Round,
}

/// An acceptor's votes for those slots, which travel as an [`Accepted`](super::Accepted).
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Phase2b {
    pub(crate) ballot: Ballot,
    pub(crate) first: Slot,
    pub(crate) count: u64,
    /// The broadcast that the acceptor answers, with the lease that it grants.
    pub(crate) round: Round,
    pub(crate) missing: Option<Slot>,
}
