//! The application's steps, and the order in which a process takes messages from its link (§2 of Chandy and
//! Lamport).
use alloc::{format, string::String, vec::Vec};

use synod_protocol::{Caller, Effects, NodeId};

use crate::{Application, Body, Change, Marks, Response, Sends, Snapshot, SnapshotEvent};

impl<A: Application> Snapshot<A> {
    /// Lets the application serve a client.
    ///
    /// Spec: ChandyLamport!Send
    pub(super) fn serve(&mut self, caller: Caller, request: &A::Request, out: &mut Effects<Self>) {
        let mut state = self.state();
        let sends = match state.on_request(request, &self.config.outputs(self.id)) {
            Ok(sends) => sends,
            Err(why) => return out.reply(caller, Response::Refused(why)),
        };
        out.note(SnapshotEvent::Sent { messages: sends.clone() });
        let (to, bodies) = self.wrap(sends);
        // One record persists the new state together with the queued messages.
        self.write(Some(Change::Sent { state, to }), out, |link, inner| {
            bodies.into_iter().for_each(|(to, body)| link.send(to, body, inner));
        });
        out.reply(caller, Response::Done);
    }

    /// Handles all deliverable messages from this sender.
    pub(super) fn take_all(&mut self, from: NodeId, out: &mut Effects<Self>) {
        while let Some((number, body)) = self.next(from) {
            match body {
                Body::Application { message, colour } => {
                    // A red message comes from beyond the cut, so the state is recorded before the
                    // application sees it (Lai and Yang).
                    self.record_up_to(colour.unwrap_or(0), from, out);
                    self.receive(from, number, message, colour, out);
                }
                Body::Marker { snapshot, white } => {
                    self.record_up_to(snapshot, from, out);
                    self.take_marker(from, number, snapshot, white, out);
                }
                Body::Part { snapshot, part } => self.collect(from, number, snapshot, part, out),
            }
            // Sends the collector any part that this message has completed.
            self.report(out);
        }
    }

    fn next(&self, from: NodeId) -> Option<(u64, Body<A>)> {
        let next = if self.config.ordered { self.link.next(from) } else { self.link.arrived(from).next() };
        next.map(|(number, body)| (number, body.clone()))
    }

    /// Returns why no process with these settings can have sent this message. The link never gets it, so it
    /// is not acknowledged.
    pub(super) fn objection(&self, from: NodeId, body: &Body<A>) -> Option<String> {
        let (snapshot, has_colour) = match body {
            Body::Application { colour, .. } => (colour.unwrap_or(0), colour.is_some()),
            Body::Marker { snapshot, white } => (*snapshot, white.is_some()),
            Body::Part { .. } if !self.is_collector() => {
                return Some("this process collects no parts".into());
            }
            Body::Part { snapshot, .. } => return self.is_too_far(*snapshot),
        };
        if !self.config.inputs(self.id).contains(&from) {
            return Some(format!("there is no channel from {from}"));
        }
        if has_colour != (self.config.marks == Marks::Colours) {
            return Some(format!("{from} has another setting of marks"));
        }
        self.is_too_far(snapshot)
    }

    /// Rejects a snapshot number that no process can have reached. A process begins a snapshot only when the
    /// senders on its incoming channels have recorded the previous one. The lead therefore grows by at most
    /// one for each hop, and no path has more hops than there are members.
    fn is_too_far(&self, snapshot: u64) -> Option<String> {
        let max = self.recorder.recorded + self.config.members.len() as u64;
        (snapshot > max).then(|| format!("snapshot {snapshot} cannot have begun"))
    }

    /// Delivers a message to the application, and keeps a copy for each snapshot whose cut it crosses.
    ///
    /// Spec: ChandyLamport!Receive
    fn receive(
        &mut self,
        from: NodeId,
        number: u64,
        message: A::Message,
        colour: Option<u64>,
        out: &mut Effects<Self>,
    ) {
        let mut state = self.state();
        let sends = state.on_message(&message, &self.config.outputs(self.id));
        let kept_by = self.recorder.open.iter().filter_map(|(snapshot, open)| {
            open.channels.get(&from)?.keeps(*snapshot, colour).then_some(*snapshot)
        });
        let kept_by = kept_by.collect();
        let sent = sends.clone();
        out.note(SnapshotEvent::Received { from, message: message.clone(), kept_by, sent });
        let (to, bodies) = self.wrap(sends);
        self.write(Some(Change::Received { from, message, colour, state, to }), out, |link, inner| {
            link.take(from, number, inner);
            for (to, body) in bodies {
                link.send(to, body, inner);
            }
        });
    }

    /// Gives the application's messages the colour of this process, and lists their receivers.
    fn wrap(&self, sends: Sends<A::Message>) -> (Vec<NodeId>, Sends<Body<A>>) {
        let colour = (self.config.marks == Marks::Colours).then_some(self.recorder.recorded);
        let outputs = self.config.outputs(self.id);
        let wrapped = sends.into_iter().map(|(to, message)| {
            assert!(
                outputs.contains(&to),
                "an application sends only to its neighbours, but {to} is not one"
            );
            (to, (to, Body::Application { message, colour }))
        });
        wrapped.unzip()
    }
}
