//! A slab of the messages, requests and answers that are in flight or wait for a disk. The non-generic engine
//! holds only a [`Payload`], which is an index into it.
use serde::Serialize;
use synod_protocol::{Answer, Input, Node};
use synod_runtime_log::codec;

use crate::cluster::Payload;

#[derive(Clone)]
pub(crate) struct Payloads<N: Node> {
    slots: Vec<Content<N>>,
    free: Vec<Payload>,
}

#[derive(Clone)]
pub(super) enum Content<N: Node> {
    Input(Input<N>),
    Answer(Answer<N::Response>),
    Free,
}

impl<N: Node> Default for Payloads<N> {
    fn default() -> Self {
        Payloads { slots: Vec::new(), free: Vec::new() }
    }
}

impl<N: Node> Payloads<N> {
    #[inline]
    pub(super) fn insert(&mut self, content: Content<N>) -> Payload {
        let payload = self.free.pop().unwrap_or_else(|| self.grow());
        // The slot is free, so there is nothing to drop. Checking that at run time would take time for each
        // message.
        std::mem::forget(std::mem::replace(&mut self.slots[payload.0 as usize], content));
        payload
    }

    #[cold]
    fn grow(&mut self) -> Payload {
        self.slots.push(Content::Free);
        Payload(self.slots.len() as u32 - 1)
    }

    #[inline]
    pub(super) fn free(&mut self, payload: Payload) {
        let slot = &mut self.slots[payload.0 as usize];
        debug_assert!(!matches!(slot, Content::Free), "a payload is freed once");
        *slot = Content::Free;
        self.free.push(payload);
    }

    /// Returns how many payloads are kept.
    pub(crate) fn count(&self) -> usize {
        self.slots.len() - self.free.len()
    }

    #[inline]
    pub(super) fn get(&self, payload: Payload) -> &Content<N> {
        &self.slots[payload.0 as usize]
    }

    #[inline]
    pub(super) fn input(&self, payload: Payload) -> &Input<N> {
        let Content::Input(input) = self.get(payload) else { unreachable!("the payload is for a node") };
        input
    }

    #[inline]
    pub(super) fn message(&self, payload: Payload) -> &N::Message {
        let Input::Message(_, message) = self.input(payload) else {
            unreachable!("the payload is a message")
        };
        message
    }

    #[inline]
    pub(super) fn answer(&self, payload: Payload) -> &Answer<N::Response> {
        let Content::Answer(answer) = self.get(payload) else { unreachable!("the payload is for a client") };
        answer
    }
}

pub(super) fn compact_length(value: &impl Serialize) -> u64 {
    let mut bytes = Vec::new();
    codec::write_compact(&mut bytes, value);
    bytes.len() as u64
}
