//! A large state goes to the joining server in pieces, so that neither server is busy for so long that it
//! misses heartbeats and is considered dead.
//!
//! The tail freezes a copy of its state, and sends one piece for each receipt. The joining server overwrites
//! its own state with the pieces. It does so only if no later chain can need the old state:
//!
//! 1. If the chain of this epoch serves, it is also the master's fallback, so the master never falls back to
//!    this server (`Configurations::base`).
//! 2. Otherwise the master may fall back to this server, but only if the server has every update that was
//!    answered, and so can compute the state of the pieces itself. The server therefore first compares the
//!    pieces with its own state. If all match, it keeps that state, and one record replaces the updates after
//!    it. If one differs, the server lacks an answered update, and the transfer begins again.
//! 3. The server has received no complete state (no *copy*) in this epoch, or one that ends before the state
//!    of the pieces. So its acknowledgements cover fewer updates than the tail has committed, and the tail
//!    has not sent `Joined` because of them, and never will.
use alloc::{boxed::Box, sync::Arc, vec, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, Effects, NodeId, Replicated, StateMachine, fill_piece, weight};

use crate::{Body, Chain, ChainEvent, Entry, Index, Record};

/// A state of more bytes than one piece goes in pieces, whose receipts show the transfer's progress.
const PIECE_BYTES: usize = 1 << 20;

/// A part of the state after the update `index`. Splitting that state is deterministic: every transfer of it
/// has the same pieces, except for the last.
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
    /// The updates that follow `index`. Only the last piece has them, and it carries no commands or sessions.
    pub entries: Option<Arc<[Entry<S::Command>]>>,
}

impl<S: StateMachine> StatePiece<S> {
    fn weight(&self) -> usize {
        let entries = self.entries.iter().flat_map(|entries| entries.iter());
        weight(&self.commands) + weight(&self.sessions) + entries.map(Entry::weight).sum::<usize>()
    }
}

/// The state that a tail is sending.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Transfer<S: StateMachine> {
    frozen: Replicated<S>,
    entries: Arc<[Entry<S::Command>]>,
    /// The piece that awaits its receipt.
    piece: Arc<StatePiece<S>>,
    /// The cursor at which each piece starts: the last command and the last client before it. There is one
    /// for each piece that was built so far, and one for the next, unless the last piece was built.
    starts: Vec<(Option<S::Command>, Option<ClientId>)>,
}

impl<S: StateMachine> Transfer<S> {
    /// Returns whether a later piece than the current one was sent before.
    pub(crate) fn is_repeating(&self) -> bool {
        self.piece.number + 2 < self.starts.len() as u64
    }

    /// Builds piece `number` from the frozen state, and makes it the current piece. `starts` must have an
    /// entry for it.
    fn cut(&mut self, number: u64, out: &Effects<Chain<S>>) {
        let bytes = out.threshold("piece_bytes", PIECE_BYTES);
        let (command, client) = self.starts[number as usize].clone();
        let (commands, _) = fill_piece(self.frozen.state_machine().commands_after(command.as_ref()), bytes);
        let sessions =
            self.frozen.sessions_after(client).map(|(client, call, output)| (client, call, output.clone()));
        let (sessions, _) = fill_piece(sessions, bytes);

        // The next piece starts after these. A list that is exhausted keeps its previous position.
        let last_command = commands.last().cloned().or(command);
        let last_client = sessions.last().map(|(client, ..)| *client).or(client);
        // When the state is exhausted, a final piece carries the uncommitted updates.
        let entries = (commands.is_empty() && sessions.is_empty()).then(|| self.entries.clone());
        // Pieces may be cut repeatedly, so the start of the next one is recorded only the first time.
        if entries.is_none() && number + 1 == self.starts.len() as u64 {
            self.starts.push((last_command, last_client));
        }
        self.piece = Arc::new(StatePiece { index: self.piece.index, number, commands, sessions, entries });
    }
}

/// The tail's side.
impl<S: StateMachine> Chain<S> {
    /// Returns whether the state is too large for one message.
    pub(crate) fn sends_pieces(&self, out: &Effects<Self>) -> bool {
        self.replicated().size_in_pieces() > Some(out.threshold("large_bytes", PIECE_BYTES))
    }

    /// Returns whether a transfer is in progress whose state is newer than the joining server's history,
    /// which ends at `has`.
    pub(crate) fn replaces_copy(&self, has: Index) -> bool {
        self.transfer.as_ref().is_some_and(|transfer| has < transfer.piece.index)
    }

    /// Begins a transfer, or sends its present piece again.
    pub(crate) fn send_piece(&mut self, joining: NodeId, out: &mut Effects<Self>) {
        let mut transfer = self.transfer.take().unwrap_or_else(|| self.begin_transfer(joining, out));
        // A new transfer holds only a placeholder as its piece 0, so the real piece is built here.
        if transfer.piece.number == 0 {
            transfer.cut(0, out);
        }
        self.send_data(joining, Body::Piece(transfer.piece.clone()), transfer.piece.weight(), out);
        self.transfer = Some(transfer);
    }

    /// Freezes a copy of the state for the joining server.
    fn begin_transfer(&mut self, joining: NodeId, out: &mut Effects<Self>) -> Box<Transfer<S>> {
        self.link.has = None;
        self.begin_to_catch_up(joining, out);

        // The placeholder only carries the index. `cut` replaces it with the first piece.
        let placeholder = StatePiece {
            index: self.acked(),
            number: 0,
            commands: Vec::new(),
            sessions: Vec::new(),
            entries: None,
        };
        let frozen = self.replicated().clone();
        let entries = self.sent().cloned().collect();
        Box::new(Transfer { frozen, entries, piece: Arc::new(placeholder), starts: vec![(None, None)] })
    }

    /// Sends the piece that the receipt asks for. That may be any earlier piece, because a server that
    /// restarts begins again, and late pieces may advance it. If the receipt itself was late, the next one
    /// corrects it.
    pub(crate) fn on_received(&mut self, from: NodeId, index: Index, pieces: u64, out: &mut Effects<Self>) {
        if self.configuration.is_joining(from) {
            self.link.in_flight.note_answer();
            self.link.has_answered = true;
        }
        let Some(transfer) = &mut self.transfer else { return };
        if !self.configuration.is_joining(from) || transfer.piece.index != index {
            return;
        }
        // The receipt counts the pieces that have arrived, which is also the number of the next one.
        let wanted = pieces.min(transfer.starts.len() as u64 - 1);
        if wanted == transfer.piece.number {
            return;
        }

        // Only the first arrival of a piece makes room for further updates.
        if wanted + 1 == transfer.starts.len() as u64 {
            self.kept.earn(transfer.piece.weight());
        }
        transfer.cut(wanted, out);
        let piece = transfer.piece.clone();
        let bytes = piece.weight();
        // This counts as progress, so the next resend timer does not repeat the piece.
        self.link.moved = true;
        self.send_data(from, Body::Piece(piece), bytes, out);
    }

    pub(crate) fn end_transfer(&mut self, out: &mut Effects<Self>) {
        if let Some(transfer) = self.transfer.take() {
            out.discard(Arc::new(transfer));
        }
    }
}

/// The state that a joining server is receiving.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Reception<S: StateMachine> {
    index: Index,
    /// How many pieces have arrived in this epoch since the boot.
    pieces: u64,
    own_state: OwnState<S>,
}

/// A joining server's knowledge of the state that it had before the transfer.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum OwnState<S: StateMachine> {
    /// No chain will need it, so the pieces overwrite it.
    Dispensable,
    /// The server knows that the updates of the pieces are committed, and has applied them.
    Committed,
    /// The server's uncommitted updates lead to `state`, which has matched the pieces up to this command and
    /// this client.
    Matching { state: Replicated<S>, command: Option<S::Command>, client: Option<ClientId> },
}

impl<S: StateMachine> OwnState<S> {
    /// Compares the next piece with this state, if that is needed, and returns whether they differ.
    fn is_refuted_by(&mut self, piece: &StatePiece<S>) -> bool {
        let OwnState::Matching { state, command, client } = self else { return false };
        // An empty list means that nothing follows, so at least one item is compared.
        let commands =
            state.state_machine().commands_after(command.as_ref()).take(piece.commands.len().max(1));
        let sessions = state.sessions_after(*client).take(piece.sessions.len().max(1));
        let matches = commands.eq(piece.commands.iter().cloned())
            && sessions.eq(piece.sessions.iter().map(|(client, call, output)| (*client, *call, output)));

        *command = piece.commands.last().cloned().or(command.take());
        *client = piece.sessions.last().map(|(client, ..)| *client).or(*client);
        !matches
    }
}

/// The side of the joining server.
impl<S: StateMachine> Chain<S> {
    /// Handles a piece at the joining server. A tail that has restarted may send a later state, which
    /// replaces the pieces so far, or a complete copy that ends before it.
    ///
    /// Spec: ChainReplication!HandleState · §3.5
    pub(crate) fn on_piece(&mut self, from: NodeId, piece: &Arc<StatePiece<S>>, out: &mut Effects<Self>) {
        let index = piece.index;
        let updates = piece.entries.as_ref().map_or(0, |entries| entries.len());
        let is_for_me = self.configuration.is_joining(self.id) && self.configuration.is_tail(from);
        if !is_for_me || index.0.checked_add(updates as u64).is_none() {
            return out.note(ChainEvent::IgnoredNonsense { from });
        }
        let has_state = |server: &Self| server.has_copy() && server.last() >= index;
        if has_state(self) {
            return self.acknowledge(out);
        }

        // A piece of an older state is ignored, and a newer state starts from 0.
        let mut reception = match self.reception.take() {
            Some(newer) if newer.index > index => {
                self.reception = Some(newer);
                return;
            }
            Some(same) if same.index == index => same,
            _ => Box::new(Reception { index, pieces: 0, own_state: self.own_state(index) }),
        };
        // Pieces are accepted only in order. For any other, the receipt below names the one that is due.
        if piece.number == reception.pieces {
            self.take_piece(&mut reception, piece, out);
        }

        if has_state(self) {
            return self.acknowledge(out);
        }
        self.send(from, Body::Received { index, pieces: reception.pieces }, out);
        self.reception = Some(reception);
    }

    /// Decides whether a new transfer of the state after `index` may overwrite this server's own state.
    /// Points 1 and 2 at the top of this file give the reasons.
    fn own_state(&self, index: Index) -> OwnState<S> {
        // No chain can fall back to this state if the current chain serves, or if it lacks a committed
        // update. An empty state has nothing to lose.
        if self.configuration.serves || self.last() < index || self.last() == Index::ZERO {
            return OwnState::Dispensable;
        }
        if self.acked() >= index {
            return OwnState::Committed;
        }

        let mut state = self.replicated().clone();
        for Entry { caller, command } in self.sent().take(index.since(self.acked())) {
            state.apply(caller.client, caller.number, command);
        }
        OwnState::Matching { state, command: None, client: None }
    }

    /// Takes the piece that is due. A server that keeps its state writes only the last one.
    ///
    /// Spec: ChainReplication!HandleState · §3.5
    fn take_piece(
        &mut self,
        reception: &mut Reception<S>,
        piece: &Arc<StatePiece<S>>,
        out: &mut Effects<Self>,
    ) {
        // This server's state has diverged. The pieces so far were only compared, so the transfer starts
        // over.
        if reception.own_state.is_refuted_by(piece) {
            reception.own_state = OwnState::Dispensable;
            reception.pieces = 0;
            return;
        }

        reception.pieces += 1;
        if let Some(entries) = &piece.entries {
            out.note(ChainEvent::Restored { epoch: self.epoch(), index: piece.index.plus(entries.len()) });
            self.early.clear();
        }
        if piece.entries.is_some() || matches!(reception.own_state, OwnState::Dispensable) {
            self.persistent.write(Record::Piece(piece.clone()), out);
        }
    }
}
