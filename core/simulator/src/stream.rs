//! [`StepStream`] numbers and hashes the steps of a timed run, and keeps its first violation. [`UntypedStep`]
//! is a step that the non-generic engine can build, because it holds no message, record or other type of an
//! algorithm.
use std::hash::Hash;

use std::borrow::Cow;

use synod_protocol::{
    Caller, Choice, Loss, Node, PacketId, Place, StepKind, Time, Violation, fault::FaultEvent,
};

use crate::hash::TraceHash;

#[derive(Clone)]
pub(crate) struct StepStream {
    hash: TraceHash,
    next: u64,
    /// At which step the state of a node is hashed next, and how often one was.
    next_state_hash_at: u64,
    states_hashed: usize,
    failure: Option<Violation>,
}

/// The minimum number of steps between two hashed states. The interval grows with the state, so that hashing
/// does not dominate a long run.
const STATE_HASHED_EVERY: u64 = 1_024;
/// Each 64-bit word of a hashed state delays the next one by this many steps.
const STEPS_PER_WORD: u64 = 4;

/// The variants of [`StepKind`] that contain no type of an algorithm.
#[derive(Clone, Copy)]
pub(crate) enum UntypedStep<'a> {
    /// A node sent the output with index `effect` of the step with number `cause`.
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
    /// The network made a copy, `twin`, of a packet.
    Duplicated {
        packet: PacketId,
        twin: PacketId,
    },
    /// This many records of the node are durable in total.
    Synced {
        records: u64,
    },
    /// A node went down, and this many of its records survived.
    Crashed {
        records: u64,
    },
    /// A node's disk failed, so the node never restarts.
    Ended {
        why: &'a str,
    },
    Wiped,
    GaveUp {
        caller: Caller,
    },
    Fault {
        event: &'a FaultEvent,
        text: &'a str,
    },
    /// A node makes these random choices in its next step.
    Chose {
        choices: &'a [Choice],
    },
}

impl<'a> UntypedStep<'a> {
    #[inline]
    pub(crate) fn to_step_kind<N: Node>(self) -> StepKind<'a, N> {
        match self {
            UntypedStep::Sent { packet, to, cause, effect } => StepKind::Sent { packet, to, cause, effect },
            UntypedStep::Dropped { packet, why } => StepKind::Dropped { packet, why },
            UntypedStep::Duplicated { packet, twin } => StepKind::Duplicated { packet, twin },
            UntypedStep::Synced { records } => StepKind::Synced { records },
            UntypedStep::Crashed { records } => StepKind::Crashed { records },
            UntypedStep::Ended { why } => StepKind::Ended { why: why.into() },
            UntypedStep::Wiped => StepKind::Wiped,
            UntypedStep::GaveUp { caller } => StepKind::GaveUp { caller },
            UntypedStep::Fault { event, text } => {
                StepKind::Fault { what: text.into(), event: Cow::Borrowed(event) }
            }
            UntypedStep::Chose { choices } => StepKind::Chose { choices: choices.into() },
        }
    }
}

impl StepStream {
    pub(crate) fn new(seed: u64) -> Self {
        StepStream {
            hash: TraceHash::new(seed),
            next: 0,
            next_state_hash_at: STATE_HASHED_EVERY,
            states_hashed: 0,
            failure: None,
        }
    }

    /// Returns the hash, to which the caller adds the effects of the last step.
    #[inline]
    pub(crate) fn hash(&mut self) -> &mut TraceHash {
        &mut self.hash
    }

    /// Returns the hash, to which the caller adds the next step. After a violation there is no next step.
    #[inline]
    pub(crate) fn hash_of_step(&mut self) -> Option<&mut TraceHash> {
        if self.has_failed() { None } else { Some(&mut self.hash) }
    }

    #[inline]
    pub(crate) fn hash_untyped(&mut self, at: Time, place: Place, what: UntypedStep<'_>) {
        if let Some(hash) = self.hash_of_step() {
            hash.untyped(at, place, what);
        }
    }

    /// Returns the number of the next step.
    #[inline]
    pub(crate) fn number(&self) -> u64 {
        self.next
    }

    /// Counts a step. Occasionally returns the index of a node whose state is to be hashed. The nodes take
    /// turns, because hashing all of them would cost more than the run.
    #[inline]
    pub(crate) fn advance(&mut self, nodes: usize) -> Option<usize> {
        self.next += 1;
        if self.next == self.next_state_hash_at { Some(self.states_hashed % nodes.max(1)) } else { None }
    }

    #[cold]
    pub(crate) fn hash_state(&mut self, node: &impl Hash) {
        let words = self.hash.add_counted(node);
        self.next_state_hash_at = self.next + STATE_HASHED_EVERY.max(words * STEPS_PER_WORD);
        self.states_hashed += 1;
    }

    /// Ends the run in this violation, unless it already has one.
    #[cold]
    pub(crate) fn fail(&mut self, failure: Violation) {
        self.failure.get_or_insert(failure);
    }

    #[inline]
    pub(crate) fn has_failed(&self) -> bool {
        self.failure.is_some()
    }

    pub(crate) fn take_failure(&mut self) -> Option<Violation> {
        self.failure.take()
    }

    pub(crate) fn hash_so_far(&self) -> u64 {
        self.hash.finish()
    }
}
