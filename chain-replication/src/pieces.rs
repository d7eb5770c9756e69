//! A large state goes to the joining server in pieces, so that neither server falls silent and is considered dead.
//!
//! The tail freezes a copy of its state, and sends one piece for each receipt. The joining server builds the state in place of its own. Its
//! old state is no longer needed:
//!
//! 1. The chain of this epoch answers. So the master can go back to no chain that has this server (`Configurations::base`).
//! 2. The server has no copy of this epoch, or one that ends before the state of the pieces. So all that it has acknowledged is less
//!    than the tail has answered, and the tail neither has reported it as joined nor will for those acknowledgements.
//!
//! The state goes in one message if the chain does not answer, or if the server has fallen behind while it was catching up.
//!
//! A chain "answers" if it is long enough to serve clients. A "copy" is a complete state that the joining server received in this epoch,
//! and `link.has` the last update that this server has acknowledged.
use alloc::{boxed::Box, sync::Arc, vec, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, Effects, NodeId, Replicated, StateMachine, fill_piece};

use crate::{Body, Chain, ChainEvent, Entry, Index, Record};

/// A state of more bytes than this goes in pieces.
const LARGE: usize = 8 << 20;
const PIECE_BYTES: usize = 1 << 20;

/// A part of the state after the update `index`. All pieces but the last are the same whenever that state is cut.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct StatePiece<S: StateMachine> {
    /// The last update that the state includes.
    pub index: Index,
    /// The first piece has the number 0.
    pub number: u64,
    /// The next commands from [`StateMachine::commands_after`].
    pub commands: Vec<S::Command>,
    /// The next sessions: a client, and the number and the result of its latest call.
    pub sessions: Vec<(ClientId, u64, S::Output)>,
    /// Only the last piece has this, and nothing else: the updates that follow `index`.
    pub entries: Option<Arc<[Entry<S::Command>]>>,
}

/// The state that a tail is sending.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Transfer<S: StateMachine> {
    frozen: Replicated<S>,
    entries: Arc<[Entry<S::Command>]>,
    /// The piece that awaits its receipt.
    piece: Arc<StatePiece<S>>,
    /// The last command and client before each piece, up to the piece after the furthest one that was cut.
    starts: Vec<(Option<S::Command>, Option<ClientId>)>,
}

impl<S: StateMachine> Transfer<S> {
    /// Builds piece `number` from the frozen state, and makes it the current piece. `starts` must have an entry for it.
    fn cut(&mut self, number: u64, out: &Effects<Chain<S>>) {
        let bytes = out.threshold("piece_bytes", PIECE_BYTES);
        let (command, client) = self.starts[number as usize].clone();
        let (commands, _) = fill_piece(self.frozen.state_machine().commands_after(command.as_ref()), bytes);
        let sessions =
            self.frozen.sessions_after(client).map(|(client, call, output)| (client, call, output.clone()));
        let (sessions, _) = fill_piece(sessions, bytes);
        let end = (commands.last().cloned().or(command), sessions.last().map(|it| it.0).or(client));
        let entries = (commands.is_empty() && sessions.is_empty()).then(|| self.entries.clone());
        if entries.is_none() && number + 1 == self.starts.len() as u64 {
            self.starts.push(end);
        }
        self.piece = Arc::new(StatePiece { index: self.piece.index, number, commands, sessions, entries });
    }
}

/// The tail's side.
impl<S: StateMachine> Chain<S> {
    /// Returns whether the state should go in pieces: it is large, the chain serves, and no catch-up is in progress.
    pub(crate) fn sends_pieces(&self, out: &Effects<Self>) -> bool {
        // No catch-up is in progress if the joining server has acknowledged nothing, or if this tail has restarted and so lost the
        // updates that it kept for that server.
        let begins = self.link.has.is_none() || self.link.catch_up.is_none();
        self.configuration.serves
            && begins
            && self.state_machine().size() > Some(out.threshold("large_bytes", LARGE))
    }

    /// Returns whether the pieces in flight replace a copy that ends here.
    pub(crate) fn replaces_copy(&self, has: Index) -> bool {
        self.transfer.as_ref().is_some_and(|transfer| has < transfer.piece.index)
    }

    /// Begins a transfer, or sends its present piece again.
    pub(crate) fn send_piece(&mut self, joining: NodeId, out: &mut Effects<Self>) {
        let mut transfer = self.transfer.take().unwrap_or_else(|| {
            self.link.has = None;
            self.begin_to_catch_up(joining, out);
            // This placeholder only carries the index. `cut` replaces it with the first piece.
            let none = StatePiece {
                index: self.acked(),
                number: 0,
                commands: Vec::new(),
                sessions: Vec::new(),
                entries: None,
            };
            let frozen = self.replicated().clone();
            let entries = self.sent().cloned().collect();
            Box::new(Transfer { frozen, entries, piece: Arc::new(none), starts: vec![(None, None)] })
        });
        if transfer.piece.number == 0 {
            transfer.cut(0, out);
        }
        self.send(joining, Body::Piece(transfer.piece.clone()), out);
        self.transfer = Some(transfer);
    }

    /// Sends the piece that the receipt asks for. That may be any earlier piece, because a server that restarts begins again, and late
    /// pieces may advance it. If the receipt itself was late, the next one corrects it.
    pub(crate) fn on_received(&mut self, from: NodeId, index: Index, pieces: u64, out: &mut Effects<Self>) {
        let is_joining = self.configuration.is_joining(from);
        let Some(transfer) = self.transfer.as_mut().filter(|it| is_joining && it.piece.index == index) else {
            return;
        };
        let wanted = pieces.min(transfer.starts.len() as u64 - 1);
        if wanted == transfer.piece.number {
            return;
        }
        transfer.cut(wanted, out);
        let piece = transfer.piece.clone();
        // This counts as progress, so the next resend timer does not repeat the piece.
        self.link.moved = true;
        self.send(from, Body::Piece(piece), out);
    }

    pub(crate) fn end_transfer(&mut self, out: &mut Effects<Self>) {
        if let Some(transfer) = self.transfer.take() {
            out.discard(Arc::new(transfer));
        }
    }
}

/// The side of the joining server.
impl<S: StateMachine> Chain<S> {
    /// A tail that has restarted sends a later state, which takes the place of the pieces so far, or of a copy that ends before it.
    ///
    /// Spec: ChainReplication!HandleState · §3.5
    pub(crate) fn on_piece(&mut self, from: NodeId, piece: &Arc<StatePiece<S>>, out: &mut Effects<Self>) {
        let index = piece.index;
        let updates = piece.entries.as_ref().map_or(0, |entries| entries.len());
        let is_for_me = self.configuration.is_joining(self.id) && self.configuration.is_tail(from);
        if !is_for_me || !self.configuration.serves || index.0.checked_add(updates as u64).is_none() {
            return out.note(ChainEvent::IgnoredNonsense { from });
        }
        let has_state = |server: &Self| server.has_copy() && server.last() >= index;
        if has_state(self) {
            return self.acknowledge(out);
        }
        // Find how many pieces of this state have arrived. A piece of an older state is ignored, and a newer state starts from 0.
        let mut pieces = match self.received.filter(|_| !self.has_copy()) {
            Some((of, _)) if of > index => return,
            Some((of, pieces)) if of == index => pieces,
            _ => 0,
        };
        if piece.number == pieces {
            pieces += 1;
            self.received = Some((index, pieces));
            if piece.entries.is_some() {
                out.note(ChainEvent::Restored { epoch: self.epoch(), index: index.plus(updates) });
            }
            self.persistent.write(Record::Piece(piece.clone()), out);
        }
        if has_state(self) {
            self.acknowledge(out)
        } else {
            self.send(from, Body::Received { index, pieces }, out)
        }
    }
}
