//! Short descriptions of messages and events, for diagrams and timelines.
use alloc::format;
use core::fmt;

use synod_protocol::{Message as _, Note, StateMachine, note};

use super::{Event, Invalid, Message, Phase, Signed, Vote};

/// `v1 #7 3fa2c01b`
impl fmt::Display for Vote {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Vote { phase, view, seq, digest } = self;
        match phase {
            Phase::Checkpoint => write!(f, "#{seq} {digest:?}"),
            Phase::Prepare | Phase::Commit => write!(f, "v{view} #{seq} {digest:?}"),
        }
    }
}

impl<S: StateMachine> fmt::Display for Message<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ", self.kind())?;
        match self {
            Message::Request(Signed { body, .. }) => write!(f, "{}.{}", body.client, body.number),
            Message::PrePrepare(vote, _) | Message::Vote(vote) => vote.body.fmt(f),
            Message::Reply(Signed { body, .. }) => match &body.outcomes[..] {
                [only] => write!(f, "to {}.{}", only.client, only.number),
                all => write!(f, "to {} calls", all.len()),
            },
            Message::ViewChange(it) => write!(f, "v{}, {} prepared", it.body.view, it.body.prepared.len()),
            Message::NewView(it) => write!(f, "v{}, {} carried", it.body.view, it.body.pre_prepares.len()),
            Message::Status(status) => write!(f, "v{} #{}", status.view, status.executed),
            Message::Decided(decided) => decided.certificate.vote.fmt(f),
            Message::Stable(certificate) => certificate.vote.fmt(f),
            Message::Fetch { seq, index } => write!(f, "piece {index} of #{seq}"),
            Message::Piece(piece) => write!(f, "{} of #{}", piece.index, piece.seq),
        }
    }
}

impl fmt::Display for Invalid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Invalid::Signature => "a signature is wrong",
            Invalid::Signer => "the signer may not send it",
            Invalid::RepeatedSigner => "a signer counts twice",
            Invalid::NoQuorum => "it lacks a quorum",
            Invalid::Digest => "it does not match its digest",
            Invalid::OutsideWindow => "its number is above the high water mark",
            Invalid::Equivocation => "the signer has signed a conflicting message",
            Invalid::FutureView => "its view has not begun here",
            Invalid::WrongNewView => "it does not follow from its view changes",
            Invalid::Malformed => "no correct node sends that",
        })
    }
}

impl Event {
    /// Describes the event for diagrams, timelines, summaries and traces.
    pub fn describe(&self) -> Note {
        match self {
            Event::Proposed { seq, digest, .. } => note!("proposes {digest:?} for #{seq}").detail(),
            Event::Accepted { seq, digest, .. } => note!("accepts {digest:?} for #{seq}").agrees(),
            Event::Prepared { seq, digest, .. } => note!("prepares {digest:?} for #{seq}"),
            Event::Committed { seq, digest, .. } => note!("COMMITS {digest:?} for #{seq}").commits(),
            Event::Executed { seq, .. } => note!("executes #{seq}").implied(),
            Event::Checkpointed { seq, .. } => note!("takes checkpoint #{seq}").routine(),
            Event::Stabilized { seq, .. } => note!("discards its log up to #{seq}").routine(),
            Event::Installed { seq, pieces, .. } => note!("installs checkpoint #{seq}")
                .because(format!("all {pieces} pieces are verified"))
                .detail(),
            Event::LeftFor { view, timed_out } => {
                let why = if *timed_out { "it has waited too long" } else { "f + 1 others are ahead" };
                note!("asks for view {view}").because(why).detail()
            }
            Event::Entered { view, as_primary: true, .. } => {
                note!("LEADS VIEW {view}").leads("view", view).major()
            }
            Event::Entered { view, .. } => note!("enters view {view}").agrees(),
            Event::Believed { client, number } => note!("has f + 1 equal replies to {client}.{number}"),
            Event::Ignored { from, why } => note!("ignores {from}").refuses(format!("{why}")),
        }
    }
}
