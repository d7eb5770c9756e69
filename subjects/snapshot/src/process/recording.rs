//! The snapshot itself: a process records its state and its channels (§3.2 of Chandy and Lamport), and the
//! parts are collected (§3.3).
use synod_protocol::{Caller, Effects, NodeId};

use crate::{Application, Body, Change, Channel, Cut, Marks, Part, Response, Snapshot, SnapshotEvent};

impl<A: Application> Snapshot<A> {
    /// Begins the next snapshot, unless one is under way here. Processes that begin before they have heard of
    /// each other choose the same number, and so take part in one snapshot.
    ///
    /// Spec: ChandyLamport!Begin
    pub(super) fn begin(&mut self, caller: Caller, out: &mut Effects<Self>) {
        if !self.recorder.open.is_empty() {
            return out.reply(caller, Response::UnderWay(self.recorder.recorded));
        }
        let snapshot = self.recorder.recorded + 1;
        out.note(SnapshotEvent::Began { snapshot, state: self.state() });
        self.record(snapshot, out);
        out.reply(caller, Response::Begun(snapshot));
        // A process that is alone has no channel to wait for.
        self.report(out);
    }

    /// Records the state for each snapshot up to `last` that this process has not recorded yet. A message has
    /// revealed them.
    ///
    /// Spec: ChandyLamport!Record
    pub(super) fn record_up_to(&mut self, last: u64, from: NodeId, out: &mut Effects<Self>) {
        for snapshot in self.recorder.recorded + 1..=last {
            out.note(SnapshotEvent::Recorded { snapshot, state: self.state(), from });
            self.record(snapshot, out);
        }
    }

    /// The marker-sending rule: a marker goes into each channel after the state is recorded, and before
    /// anything else.
    fn record(&mut self, snapshot: u64, out: &mut Effects<Self>) {
        let (outputs, inputs) = (self.config.outputs(self.id), self.config.inputs(self.id));
        let counts = (self.config.marks == Marks::Colours).then(|| self.recorder.sent.clone());
        // One record persists the change together with the closure's step of the link, so no crash separates
        // the state from its markers.
        self.write(Some(Change::Recorded { snapshot, state: self.state(), inputs }), out, |link, inner| {
            for to in outputs {
                let white = counts.as_ref().map(|sent| sent.get(&to).copied().unwrap_or(0));
                link.send(to, Body::Marker { snapshot, white }, inner);
            }
        });
    }

    /// The marker-receiving rule: the channel had the messages that came between the recording and the
    /// marker. For the marker that made the process record, that is none.
    ///
    /// Spec: ChandyLamport!TakeMarker
    pub(super) fn take_marker(
        &mut self,
        from: NodeId,
        number: u64,
        snapshot: u64,
        white: Option<u64>,
        out: &mut Effects<Self>,
    ) {
        out.note(SnapshotEvent::Marked { snapshot, from });
        let change = Change::Marked { snapshot, from, white };
        self.write(Some(change), out, |link, inner| drop(link.take(from, number, inner)));
    }

    /// Sends the collector each part whose channels are all closed, in the order of their numbers.
    ///
    /// Spec: ChandyLamport!Report
    pub(super) fn report(&mut self, out: &mut Effects<Self>) {
        while let Some((&snapshot, open)) = self.recorder.open.first_key_value()
            && open.channels.values().all(Channel::is_closed)
            && let Some(collector) = self.config.collector()
        {
            let channels = open.channels.iter().map(|(from, channel)| (*from, channel.messages.clone()));
            let part = Part { state: open.state.clone(), channels: channels.collect() };
            out.note(SnapshotEvent::Reported { snapshot, part: part.clone() });
            // The collector sends its own part to itself, so that all parts take the same path.
            let body = Body::Part { snapshot, part };
            self.write(Some(Change::Reported { snapshot }), out, |link, inner| {
                link.send(collector, body, inner)
            });
        }
    }

    /// Keeps a part. With the last one, the snapshot is complete.
    ///
    /// Spec: ChandyLamport!Collect
    pub(super) fn collect(
        &mut self,
        from: NodeId,
        number: u64,
        snapshot: u64,
        part: Part<A>,
        out: &mut Effects<Self>,
    ) {
        out.note(SnapshotEvent::Collected { snapshot, from });
        let mut parts = self.recorder.collected.get(&snapshot).cloned().unwrap_or_default();
        parts.insert(from, part.clone());
        let change = Change::Collected { snapshot, from, part, of: self.config.members.len() as u32 };
        self.write(Some(change), out, |link, inner| drop(link.take(from, number, inner)));
        if parts.len() == self.config.members.len() {
            out.note(SnapshotEvent::Complete { cut: Cut { snapshot, parts } });
        }
    }
}
