//! Splits a real node's message into fragments if it is too long to send in one piece, and reassembles it at
//! the receiver.
//!
//! Another thread encodes the message. Each fragment waits for the receipt of the one before, so that other
//! messages pass in between. One long message at a time is in flight to a peer, and further ones are lost
//! meanwhile, which algorithms tolerate: they are mostly the same state, sent again.
//!
//! The sender's incarnation (`life`) and a `sequence` number identify a message, and a receipt is those two
//! with the number of bytes received.
use std::{collections::BTreeMap, sync::mpsc, thread, time::Duration};

use synod_protocol::{Loss, NodeId, Time};
use synod_runtime_log::{codec, frame};

use crate::{Context, Parcel};

/// The kinds of these parcels. They cannot clash with a message's kind, which has no spaces.
pub(crate) const FRAGMENT: &str = "a fragment";
pub(crate) const RECEIPT: &str = "a receipt";

/// A message is long if its [`codec::rough_length`] exceeds this. A parcel may have 64 MiB.
pub(crate) const MAX_UNFRAGMENTED_BYTES: u64 = 48 << 20;
/// The maximum size of a record. No receiver could store a longer message.
const MAX_BYTES: u64 = u32::MAX as u64;
const FRAGMENT_BYTES: usize = 2 << 20;

/// A transfer without progress for this long has lost a parcel, or its peer.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The driver asks at this interval whether a message is encoded.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// A fragment's header is framed like a record of the write-ahead log, and such a frame needs a record
/// number.
const HEADER_FRAME_NUMBER: u64 = 0;

/// The message's sequence number, kind, `traceparent` and length, and the fragment's offset in it.
type FragmentHeader = (u64, String, String, u64, usize);

/// The sender's incarnation, the message's sequence, and the number of bytes received.
type Receipt = (u64, u64, usize);

/// The transfers by peer, each with the time of its last progress.
#[derive(Default)]
pub(crate) struct Fragments {
    outgoing: BTreeMap<NodeId, (Time, Outgoing)>,
    incoming: BTreeMap<NodeId, (Time, Parcel)>,
    /// The receiver, kind and payload of each parcel that is ready to leave.
    outbox: Vec<(NodeId, &'static str, Vec<u8>)>,
}

enum Outgoing {
    Encoding(mpsc::Receiver<Parcel>),
    /// The receipt for the bytes up to `sent` is awaited.
    Sending {
        parcel: Parcel,
        sent: usize,
    },
}

impl Fragments {
    /// Starts a transfer by running `encode` on a new thread. A later call of `due` returns the first
    /// fragment.
    ///
    /// # Errors
    /// Another long message is in flight to this peer, or no thread can be started.
    pub(crate) fn send(
        &mut self,
        now: Time,
        to: NodeId,
        encode: Box<dyn FnOnce() -> Parcel + Send>,
    ) -> Result<(), Loss> {
        if self.outgoing.contains_key(&to) {
            return Err(Loss::Lost);
        }
        let (done, encoded) = mpsc::channel();
        thread::Builder::new().spawn(move || drop(done.send(encode()))).map_err(|_| Loss::Lost)?;
        self.outgoing.insert(to, (now, Outgoing::Encoding(encoded)));
        Ok(())
    }

    pub(crate) fn end_transfer(&mut self, to: NodeId) {
        self.outgoing.remove(&to);
    }

    /// Returns the receiver, the kind and the payload of each parcel that is to leave now.
    pub(crate) fn due(&mut self, now: Time) -> Vec<(NodeId, &'static str, Vec<u8>)> {
        self.incoming.retain(|_, (last_progress, _)| now < last_progress.after(TIMEOUT));
        self.outgoing.retain(|to, (last_progress, outgoing)| match outgoing {
            Outgoing::Encoding(encoded) => match encoded.try_recv() {
                Ok(parcel) => {
                    let (fragment, sent) = fragment(&parcel, 0);
                    self.outbox.push((*to, FRAGMENT, fragment));
                    *last_progress = now;
                    *outgoing = Outgoing::Sending { parcel, sent };
                    true
                }
                Err(error) => error == mpsc::TryRecvError::Empty,
            },
            Outgoing::Sending { .. } => now < last_progress.after(TIMEOUT),
        });
        std::mem::take(&mut self.outbox)
    }

    /// Says when [`due`](Fragments::due) should be called again at the latest.
    pub(crate) fn next_poll(&self, now: Time) -> Option<Time> {
        (!self.outgoing.is_empty()).then(|| now.after(POLL_INTERVAL))
    }

    /// Takes a fragment or a receipt, and returns the message that it completes.
    ///
    /// # Errors
    /// The parcel is neither.
    pub(crate) fn receive(
        &mut self,
        now: Time,
        from: NodeId,
        parcel: &Parcel,
    ) -> Result<Option<Parcel>, String> {
        if parcel.kind == RECEIPT {
            return codec::read_compact(&parcel.payload)
                .map(|receipt| self.on_receipt(now, from, receipt))
                .map(|()| None);
        }
        let header_offset = 0;
        let verify_checksum = true;
        let header = frame::read(&parcel.payload, header_offset, HEADER_FRAME_NUMBER, verify_checksum)
            .ok_or("the fragment has no label")?;
        let (sequence, kind, traceparent, length, offset): FragmentHeader =
            codec::read_compact(header.payload)?;
        let data = &parcel.payload[header.end..];
        let end = (offset as u64).saturating_add(data.len() as u64);
        if length > MAX_BYTES || end > length || [FRAGMENT, RECEIPT].contains(&&*kind) {
            return Err("the fragment is not part of a message".to_owned());
        }
        let incarnation = parcel.life;
        let context = Context::parse(&traceparent);
        let mut whole = match self.incoming.remove(&from) {
            _ if offset == 0 => {
                Parcel { life: incarnation, sequence, kind: kind.into(), context, payload: Vec::new() }
            }
            Some((_, it)) if (it.life, it.sequence, it.payload.len()) == (incarnation, sequence, offset) => {
                it
            }
            // This node has restarted since the first fragment. A receipt for zero bytes ends the transfer.
            _ => {
                self.acknowledge(from, (incarnation, sequence, 0));
                return Ok(None);
            }
        };
        whole.payload.extend_from_slice(data);
        self.acknowledge(from, (incarnation, sequence, whole.payload.len()));
        if end == length {
            return Ok(Some(whole));
        }
        self.incoming.insert(from, (now, whole));
        Ok(None)
    }

    fn acknowledge(&mut self, to: NodeId, receipt: Receipt) {
        let mut payload = Vec::new();
        codec::write_compact(&mut payload, &receipt);
        self.outbox.push((to, RECEIPT, payload));
    }

    fn on_receipt(&mut self, now: Time, from: NodeId, (incarnation, sequence, received): Receipt) {
        let Some((last_progress, Outgoing::Sending { parcel, sent })) = self.outgoing.get_mut(&from) else {
            return;
        };
        if (incarnation, sequence) != (parcel.life, parcel.sequence) {
            return;
        }
        // The transfer ends if the peer has lost its earlier fragments, or has the whole message.
        if received != *sent || received == parcel.payload.len() {
            return self.end_transfer(from);
        }
        let (next, end) = fragment(parcel, received);
        *last_progress = now;
        *sent = end;
        self.outbox.push((from, FRAGMENT, next));
    }
}

/// Returns the fragment at this offset, and where it ends.
fn fragment(parcel: &Parcel, offset: usize) -> (Vec<u8>, usize) {
    let Parcel { sequence, kind, context, payload, .. } = parcel;
    let traceparent = context.as_ref().map(ToString::to_string).unwrap_or_default();
    let header: FragmentHeader = (*sequence, kind.to_string(), traceparent, payload.len() as u64, offset);
    let mut bytes = Vec::new();
    let end = payload.len().min(offset + FRAGMENT_BYTES);
    frame::append(&mut bytes, HEADER_FRAME_NUMBER, |bytes| codec::write_compact(bytes, &header));
    bytes.extend_from_slice(&payload[offset..end]);
    (bytes, end)
}
