//! Splits a real node's message into fragments if it is too long to send in one piece, and reassembles it at
//! the receiver.
//!
//! Another thread encodes a very long message. One transfer at a time is in progress to a peer, and further
//! ones are lost meanwhile, which algorithms tolerate: they are mostly the same state, sent again.
//!
//! | the message | fragments | ahead of their receipts | other messages meanwhile |
//! |---|---|---|---|
//! | follows a [keep-alive](synod_protocol::Node::KEEP_ALIVES) | 64 KiB, with a copy of that between them | 4 MiB | are lost, so that none overtakes it |
//! | is any other above 48 MiB | 2 MiB | one | pass in between |
//!
//! The sender's incarnation (`life`) and a `sequence` number identify a message, and a receipt is those two
//! with the number of bytes received. After a lost fragment the receiver ignores the later ones, and answers
//! the sender's next probe with a *gap*, from which the sender resumes.
use std::{collections::BTreeMap, ops::Range, sync::mpsc, thread, time::Duration};

use synod_protocol::{Loss, NodeId, PacketId, Time, flow::Limits};
use synod_runtime_log::{codec, frame};

use crate::{Context, Parcel};

/// The kinds of these parcels. They cannot clash with a message's kind, which has no spaces.
const FRAGMENT: &str = "a fragment";
const RECEIPT: &str = "a receipt";
const GAP: &str = "a gap";
pub(crate) const KINDS: [&str; 3] = [FRAGMENT, RECEIPT, GAP];

/// A message is long if its [`codec::rough_length`] exceeds this. A parcel may have 64 MiB.
pub(crate) const MAX_UNFRAGMENTED_BYTES: u64 = 48 << 20;
/// The maximum size of a record. No receiver could store a longer message.
const MAX_BYTES: u64 = u32::MAX as u64;
const FRAGMENT_BYTES: usize = 2 << 20;
/// A message with a keep-alive is sent this far ahead of its receipts. Most are shorter, and so leave at
/// once.
const WINDOW_BYTES: usize = 4 << 20;

/// A transfer without progress for this long has lost its peer. A peer that has restarted ends it sooner.
const TIMEOUT: Duration = Duration::from_secs(60);
/// The probes that waited behind lost fragments report their gap at about the same time. A later report of it
/// means that the fragments were lost again.
const SAME_GAP_TIME: Duration = Duration::from_secs(1);
/// A transfer without progress sends a probe, which is an empty fragment, at this interval.
const PROBE_INTERVAL: Duration = Duration::from_millis(250);
/// The driver asks at this interval whether a message is encoded.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// A fragment's header is framed like a record of the write-ahead log, and such a frame needs a record
/// number.
const HEADER_FRAME_NUMBER: u64 = 0;

/// The message's sequence number, kind, `traceparent` and length, and the fragment's offset in it.
type FragmentHeader = (u64, String, String, u64, usize);

/// The sender's incarnation, the message's sequence, and the number of bytes received.
type Receipt = (u64, u64, usize);

/// The transfers by peer. An incoming one has the time of its last progress.
#[derive(Default)]
pub(crate) struct Fragments {
    outgoing: BTreeMap<NodeId, Outgoing>,
    incoming: BTreeMap<NodeId, (Time, Parcel)>,
    outbox: Vec<DueParcel>,
}

/// A parcel that is ready to leave, but has no sequence number yet.
pub(crate) struct DueParcel {
    pub(crate) to: NodeId,
    pub(crate) kind: &'static str,
    pub(crate) payload: Vec<u8>,
    /// The packet of the keep-alive that this parcel repeats.
    pub(crate) copy_of: Option<PacketId>,
}

/// A keep-alive that the node has sent.
pub(crate) struct KeepAlive {
    pub(crate) packet: PacketId,
    pub(crate) kind: &'static str,
    pub(crate) payload: Vec<u8>,
}

struct Outgoing {
    last_progress: Time,
    last_probe: Time,
    message: Message,
    keep_alive: Option<KeepAlive>,
    /// The bytes of the payload that were sent, and those that the peer has acknowledged.
    sent: usize,
    received: usize,
    /// The offset from which the transfer has last resumed.
    resumed_at: Option<usize>,
}

pub(crate) enum Message {
    Encoding(mpsc::Receiver<Parcel>),
    Encoded(Parcel),
}

impl Message {
    /// Runs `encode` on a new thread.
    pub(crate) fn encode(encode: Box<dyn FnOnce() -> Parcel + Send>) -> Result<Message, Loss> {
        let (done, encoded) = mpsc::channel();
        thread::Builder::new().spawn(move || drop(done.send(encode()))).map_err(|_| Loss::Lost)?;
        Ok(Message::Encoding(encoded))
    }
}

impl Outgoing {
    /// Adds the fragments that the window allows to the outbox. Returns whether the transfer goes on.
    fn advance(&mut self, now: Time, to: NodeId, outbox: &mut Vec<DueParcel>) -> bool {
        if let Message::Encoding(encoded) = &self.message {
            match encoded.try_recv() {
                Ok(parcel) => self.message = Message::Encoded(parcel),
                Err(error) => return error == mpsc::TryRecvError::Empty,
            }
            self.last_progress = now;
        }
        let Message::Encoded(parcel) = &self.message else { return true };

        let (fragment_bytes, window) = match self.keep_alive {
            Some(_) => (Limits::PIECE_BYTES, WINDOW_BYTES),
            None => (FRAGMENT_BYTES, FRAGMENT_BYTES),
        };
        let length = parcel.payload.len();
        while self.sent < length && self.sent - self.received < window {
            let end = length.min(self.sent + fragment_bytes);
            outbox.push(DueParcel {
                to,
                kind: FRAGMENT,
                payload: fragment(parcel, self.sent..end),
                copy_of: None,
            });
            self.sent = end;
            if let Some(KeepAlive { packet, kind, payload }) = &self.keep_alive
                && end < length
            {
                outbox.push(DueParcel { to, kind, payload: payload.clone(), copy_of: Some(*packet) });
            }
        }

        if now >= self.last_progress.max(self.last_probe).after(PROBE_INTERVAL) {
            self.last_probe = now;
            let payload = fragment(parcel, self.sent..self.sent);
            outbox.push(DueParcel { to, kind: FRAGMENT, payload, copy_of: None });
        }

        // A message with a keep-alive that fits into the window needs no receipt, because later messages
        // queue behind it, and its loss costs little.
        let is_over = length <= window && self.keep_alive.is_some();
        !is_over && now < self.last_progress.after(TIMEOUT)
    }
}

impl Fragments {
    /// Starts the transfer of the message that the function makes. The next call of `due` returns the first
    /// fragments, if the message is encoded by then.
    ///
    /// # Errors
    /// Another transfer is in progress to this peer, or no thread can be started.
    pub(crate) fn send(
        &mut self,
        now: Time,
        to: NodeId,
        message: impl FnOnce() -> Result<Message, Loss>,
        keep_alive: Option<KeepAlive>,
    ) -> Result<(), Loss> {
        if self.outgoing.contains_key(&to) {
            return Err(Loss::Lost);
        }
        let outgoing = Outgoing {
            last_progress: now,
            last_probe: now,
            message: message()?,
            keep_alive,
            sent: 0,
            received: 0,
            resumed_at: None,
        };
        self.outgoing.insert(to, outgoing);
        Ok(())
    }

    /// Returns whether a message to this peer would overtake one that must not be overtaken.
    pub(crate) fn blocks(&self, to: NodeId) -> bool {
        self.outgoing.get(&to).is_some_and(|outgoing| outgoing.keep_alive.is_some())
    }

    /// Returns the parcels that are to leave now.
    pub(crate) fn due(&mut self, now: Time) -> Vec<DueParcel> {
        self.incoming.retain(|_, (last_progress, _)| now < last_progress.after(TIMEOUT));
        self.outgoing.retain(|to, outgoing| outgoing.advance(now, *to, &mut self.outbox));
        std::mem::take(&mut self.outbox)
    }

    /// Says when [`due`](Fragments::due) should be called again at the latest.
    pub(crate) fn next_poll(&self, now: Time) -> Option<Time> {
        (!self.outgoing.is_empty()).then(|| now.after(POLL_INTERVAL))
    }

    /// Takes a parcel of one of the [`KINDS`], and returns the message that it completes.
    ///
    /// # Errors
    /// The parcel is malformed.
    pub(crate) fn receive(
        &mut self,
        now: Time,
        from: NodeId,
        parcel: &Parcel,
    ) -> Result<Option<Parcel>, String> {
        if parcel.kind != FRAGMENT {
            self.on_receipt(now, from, codec::read_compact(&parcel.payload)?, parcel.kind == GAP);
            return Ok(None);
        }

        let header_offset = 0;
        let verify_checksum = true;
        let header = frame::read(&parcel.payload, header_offset, HEADER_FRAME_NUMBER, verify_checksum)
            .ok_or("the fragment has no label")?;
        let (sequence, kind, traceparent, length, offset): FragmentHeader =
            codec::read_compact(header.payload)?;
        let data = &parcel.payload[header.end..];
        let end = (offset as u64).saturating_add(data.len() as u64);
        if length > MAX_BYTES || end > length || KINDS.contains(&&*kind) {
            return Err("the fragment is not part of a message".to_owned());
        }
        let incarnation = parcel.life;
        let context = Context::parse(&traceparent);
        let begun =
            self.incoming.remove(&from).filter(|(_, it)| (it.life, it.sequence) == (incarnation, sequence));
        let mut whole = match begun {
            Some((_, begun)) if begun.payload.len() == offset => begun,
            Some((_, begun)) => {
                if data.is_empty() {
                    self.acknowledge(from, GAP, (incarnation, sequence, begun.payload.len()));
                }
                self.incoming.insert(from, (now, begun));
                return Ok(None);
            }
            None if offset == 0 => {
                // A buffer that grows is copied, which would stall the node and double the memory.
                let mut payload = Vec::new();
                payload.try_reserve_exact(length as usize).map_err(|error| error.to_string())?;
                Parcel { life: incarnation, sequence, kind: kind.into(), context, payload }
            }
            // This node has restarted since the first fragment, or has missed that. A receipt for zero bytes
            // ends the transfer.
            None => {
                self.acknowledge(from, RECEIPT, (incarnation, sequence, 0));
                return Ok(None);
            }
        };

        whole.payload.extend_from_slice(data);
        self.acknowledge(from, RECEIPT, (incarnation, sequence, whole.payload.len()));
        if end == length {
            return Ok(Some(whole));
        }
        self.incoming.insert(from, (now, whole));
        Ok(None)
    }

    fn acknowledge(&mut self, to: NodeId, kind: &'static str, receipt: Receipt) {
        let mut payload = Vec::new();
        codec::write_compact(&mut payload, &receipt);
        self.outbox.push(DueParcel { to, kind, payload, copy_of: None });
    }

    fn on_receipt(
        &mut self,
        now: Time,
        from: NodeId,
        (incarnation, sequence, received): Receipt,
        is_gap: bool,
    ) {
        let Some(outgoing) = self.outgoing.get_mut(&from) else { return };
        let Message::Encoded(parcel) = &outgoing.message else { return };
        if (incarnation, sequence) != (parcel.life, parcel.sequence) {
            return;
        }

        // Several probes may report one gap.
        if is_gap {
            let is_reported_again =
                outgoing.resumed_at == Some(received) && now < outgoing.last_progress.after(SAME_GAP_TIME);
            if received <= outgoing.sent && !is_reported_again {
                outgoing.resumed_at = Some(received);
                outgoing.last_progress = now;
                outgoing.sent = received;
                outgoing.received = received;
            }
            return;
        }

        // This answers a probe that has only waited behind the fragments.
        if received > 0 && received == outgoing.received {
            return;
        }

        // The transfer ends if the peer has lost its earlier fragments, or has the whole message.
        let is_progress = outgoing.received < received && received <= outgoing.sent;
        if !is_progress || received == parcel.payload.len() {
            self.outgoing.remove(&from);
            return;
        }
        outgoing.last_progress = now;
        outgoing.received = received;
    }
}

/// Returns the fragment with these bytes of the payload.
fn fragment(parcel: &Parcel, range: Range<usize>) -> Vec<u8> {
    let Parcel { sequence, kind, context, payload, .. } = parcel;
    let traceparent = context.as_ref().map(ToString::to_string).unwrap_or_default();
    let header: FragmentHeader =
        (*sequence, kind.to_string(), traceparent, payload.len() as u64, range.start);
    let mut bytes = Vec::new();
    frame::append(&mut bytes, HEADER_FRAME_NUMBER, |bytes| codec::write_compact(bytes, &header));
    bytes.extend_from_slice(&payload[range]);
    bytes
}
