//! The spans of clients. A call and all its retries are one story, and so share a trace.
use synod_protocol::{Answer, Caller, Node, PacketId};

use super::{SpanBuilder, SpanIndex, TellError};
use crate::{
    attribute::{Attribute, key},
    narrator::{Narrator, RootOwner, Story},
};

impl<N: Node, R: Narrator<N>> SpanBuilder<N, R> {
    pub(super) fn called(&mut self, packet: PacketId, caller: Caller, request: &N::Request) {
        let call = Story::call(caller.client, caller.number);
        let mut request_attributes = Attribute::fields_under("request", request);
        let story = self.stories.find(&call).unwrap_or_else(|| {
            let title = format!("{} {}", self.narrator.request_title(request), call.key());
            let story = self.story(call.clone().titled(title));
            let root = self.stories.span_mut(SpanIndex::root_of(story));
            root.attributes.push(Attribute::new(key::CLIENT, caller.client.to_string()));
            root.attributes.extend(request_attributes.iter().cloned());
            self.summary_input.calls.push((call.key().into_owned(), story));
            story
        });
        let root = self.stories.id(SpanIndex::root_of(story));
        request_attributes.push(self.receiver_attribute(caller.via));
        self.begin_packet_span(
            packet,
            story,
            RootOwner::Clients,
            "request".to_owned(),
            root,
            request_attributes,
        );
    }

    pub(super) fn returned(
        &mut self,
        packet: PacketId,
        caller: Caller,
        answer: &Answer<N::Response>,
    ) -> Result<(), TellError> {
        self.arrived(packet, RootOwner::Clients, "answer")?;
        let story = self.story(Story::call(caller.client, caller.number));
        self.record_response(story, answer);
        Ok(())
    }

    /// Records that the client received a response.
    pub(super) fn record_response(&mut self, story: usize, answer: &Answer<N::Response>) {
        match answer {
            Answer::Done(response) => {
                self.add_root_event(story, "returned", Attribute::fields_under("response", response));
                self.stories.end(story, self.narrator.outcome(response));
            }
            Answer::Elsewhere(hint) => {
                self.add_root_event(story, "redirected", Attribute::fields_under("hint", hint));
            }
        }
    }

    pub(super) fn gave_up(&mut self, caller: Caller) {
        let story = self.story(Story::call(caller.client, caller.number));
        self.add_root_event(story, "gave_up", Vec::new());
        let why = "the client gave up: whether the call took effect is not known";
        self.stories.fail(story, "unknown", why.to_owned());
    }
}
