//! An algorithm's message, as the driver holds it without its type.
use std::{any::Any, marker::PhantomData};

use synod_protocol::Message;
use synod_runtime_log::codec;

use crate::{encoding::Encoding, fragments::MAX_UNFRAGMENTED_BYTES};

/// A message stays unencoded until it leaves, because a long one is encoded by another thread.
pub(crate) trait AnyMessage: Any + Send {
    fn kind(&self) -> &'static str;
    /// Estimates the length. A very long message counts as one that is just too long for one parcel.
    fn bytes(&self) -> usize;
    /// Says whether the message must be sent in fragments.
    fn is_long(&self) -> bool;
    /// Encodes the message. If encoding fails, the payload holds the error, which the receiver reports.
    fn encode(&self) -> Vec<u8>;
}

pub(super) struct TypedMessage<M, E> {
    pub(super) message: M,
    /// This is 0 for a message that has arrived.
    rough_length: u64,
    encoding: PhantomData<E>,
}

impl<M: Message, E: Encoding> TypedMessage<M, E> {
    pub(super) fn boxed(rough_length: u64, message: M) -> Box<dyn AnyMessage> {
        Box::new(TypedMessage::<M, E> { message, rough_length, encoding: PhantomData })
    }
}

impl<M: Message, E: Encoding> AnyMessage for TypedMessage<M, E> {
    fn kind(&self) -> &'static str {
        self.message.kind()
    }

    fn bytes(&self) -> usize {
        self.rough_length.min(MAX_UNFRAGMENTED_BYTES) as usize
    }

    fn is_long(&self) -> bool {
        E::is_long(&self.message, self.rough_length)
    }

    fn encode(&self) -> Vec<u8> {
        // A buffer that grows is copied, and a whole state would then be in memory twice.
        let mut length = self.rough_length;
        if length > MAX_UNFRAGMENTED_BYTES {
            length = codec::rough_length(&self.message, u64::MAX);
        }

        let mut payload = Vec::with_capacity((length as usize).max(256));
        if let Err(why) = E::write(&mut payload, &self.message) {
            payload.clear();
            codec::write_unwritable(&mut payload, &why);
        }
        payload
    }
}
