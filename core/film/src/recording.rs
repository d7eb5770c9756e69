//! A run in memory: its steps, the packets between them, and each value of the algorithm once.
//!
//! Most steps of a run repeat what others say (a heartbeat, the state of an idle follower), so that a hundred
//! thousand of them take little memory.
//!
//! Values and names are interned in pools, and steps refer to them by index.
use std::{
    borrow::Cow,
    collections::{BTreeMap, HashMap},
    fmt::Write,
    ops::Range,
};

use serde_json::{Value, json, value::RawValue};
use synod_protocol::{Loss, NodeId, PacketId, Place, fault::FaultEvent};

use crate::{
    captions::Calls,
    clocks::Clocks,
    holdings::Holdings,
    interpreter::{Interpretation, Rank, Role},
    line::{Effect, Input, Line, What},
    names,
    pool::Pool,
    snapshots::Snapshots,
    untimed::{self, Output},
};

/// The name of an answer that redirects its client to another node.
pub(crate) const NOT_HERE: &str = "not here";

/// The kind of a step. The page knows kinds by these numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// Steps are missing here. `detail` says how many.
    Gap = 0,
    Booted,
    Message,
    Timer,
    Request,
    Sent,
    Synced,
    Crashed,
    Ended,
    Wiped,
    Called,
    Returned,
    GaveUp,
    Dropped,
    Duplicated,
    Fault,
    /// An action of a specification. `detail` is what it is called.
    Action,
    /// The action before this step changed this lane, too.
    Changed,
    /// A pseudo-step that restates a node's state or a fault after a gap. A node without a view is down.
    Restated,
    /// A node makes random choices in its next step. `detail` names them.
    Chose,
}

/// The outcome of a packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Delivery {
    Underway = 0,
    Arrived,
    Lost,
    CutOff,
    Down,
    /// It arrived, but took much longer than most.
    Late,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Step {
    pub number: u64,
    pub at: u64,
    pub kind: Kind,
    /// Where the step happened; `None`: in the network.
    pub lane: Option<u32>,
    pub packet: Option<u32>,
    /// Depends on `kind`: a count, or the index of a name or a value.
    pub detail: u64,
    /// The state of the node after the step, as an index into the views.
    pub view: Option<u32>,
    /// What the node did except sending, as an index into the values.
    pub did: Option<u32>,
    /// The actions of a spec that the step was, as an index into the values.
    pub actions: Option<u32>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Packet {
    /// The lanes of sender and receiver. The sender may be unknown if the packet left in a part of the run
    /// that was left out.
    pub from: Option<u32>,
    pub to: Option<u32>,
    pub value: Option<u32>,
    pub name: u32,
    /// The step in which the packet left, the step that caused it, and the step in which it arrived or was
    /// lost.
    pub sent: Option<u32>,
    pub cause: Option<u32>,
    /// The index of the step in which the packet arrived or was lost.
    pub end: Option<u32>,
    pub delivery: Delivery,
    /// The packet of which this one is a duplicate.
    pub twin_of: Option<u32>,
}

/// The visible part of a node: its state, and the names of its role and its epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct View {
    pub value: u32,
    pub role: Option<u32>,
    pub epoch: Option<u32>,
    pub rank: Rank,
}

/// A run in memory, from which the timeline is made.
#[derive(Clone, Debug, Default)]
pub(crate) struct Recording {
    pub nodes: u32,
    /// Whether the run is a list of actions, which have an order and no times.
    pub is_timeless: bool,
    /// The recording is a behaviour of a specification, and its last lane has the state that belongs to no
    /// node.
    pub is_of_spec: bool,
    /// The nodes, and then the clients in the order in which they come.
    pub lanes: Vec<String>,
    pub steps: Vec<Step>,
    pub packets: Vec<Packet>,
    pub views: Vec<View>,
    /// JSON, as the trace has it.
    pub values: Pool,
    pub names: Pool,
    /// The history of the nodes' logs and other data that is drawn as cells.
    pub holdings: Holdings,
    /// The fault events, by the index of their step.
    pub faults: BTreeMap<usize, FaultEvent>,
    /// One bit for each Byzantine node.
    pub byzantine: u32,
    /// The captions of the notable steps, by index.
    pub captions: BTreeMap<usize, String>,
    /// The whole sentences that readers see in place of a caption, by index. They do not make a step notable.
    pub sentences: BTreeMap<usize, String>,
    /// The index of the first step that shows what a lecture on this algorithm is about.
    pub subject: Option<usize>,
    /// The algorithm's labels for requests and responses.
    pub calls: Calls,
    pub snapshots: Snapshots,
    pub clocks: Clocks,
    /// Caches: the index of each view, what each state of a node shows by itself, and the name of each
    /// message.
    view_indices: HashMap<View, u32>,
    view_of: HashMap<u32, View>,
    pub name_of: HashMap<u32, u32>,
    /// The lane of each client id.
    clients: HashMap<u32, u32>,
    /// The index in `packets` of each packet in flight.
    underway: HashMap<PacketId, u32>,
    /// How many records each node has ever written, durable or not; `None`: unknown, because a part of the
    /// run was left out.
    written: Vec<Option<u64>>,
    /// Messages that a step asked to send and that have not left yet, by the step's number and the index of
    /// the effect.
    outputs: HashMap<(u64, u32), Output>,
}

impl Recording {
    pub(crate) fn new(nodes: u32) -> Recording {
        let lanes = (1..=nodes).map(|node| NodeId(node).to_string()).collect();
        Recording { nodes, lanes, written: vec![None; nodes as usize], ..Recording::default() }
    }

    /// Counts the run's steps in this range. Gaps, and the further lanes that an action changed, do not
    /// count.
    pub(crate) fn count(&self, range: Range<usize>) -> u64 {
        let is_step = |step: &&Step| !matches!(step.kind, Kind::Gap | Kind::Changed | Kind::Restated);
        self.steps[range].iter().filter(is_step).count() as u64
    }

    /// Returns how many steps the run had, with those that were not recorded.
    pub(crate) fn length(&self) -> u64 {
        let gaps = self.steps.iter().filter(|step| step.kind == Kind::Gap);
        gaps.map(|step| step.detail).fold(self.count(0..self.steps.len()), u64::saturating_add)
    }

    /// Adds a gap of `count` unrecorded steps, the first of which has the number `from`.
    pub(crate) fn leave_out(&mut self, from: u64, count: u64) {
        let at = self.steps.last().map_or(0, |step| step.at);
        let gap = Step::new(from, at, Kind::Gap, None);
        self.written.fill(None);
        self.steps.push(Step { detail: count, ..gap });
    }

    /// Adds a fault that was announced in the steps that [`leave_out`](Recording::leave_out) named last.
    pub(crate) fn restate_fault(&mut self, text: &str, event: Option<&RawValue>) {
        let detail = self.add_fault(text, event);
        self.restate(Step { detail, ..Step::new(0, 0, Kind::Restated, None) });
    }

    /// Adds the state of a node after the steps that [`leave_out`](Recording::leave_out) named last. Without
    /// a view, the node is down.
    pub(crate) fn restate_node(&mut self, node: u32, view: Option<&RawValue>, role: Option<Role>) {
        let view = view.map(|view| self.view(view, role));
        self.restate(Step { view, ..Step::new(0, 0, Kind::Restated, Some(node - 1)) });
    }

    fn restate(&mut self, step: Step) {
        let (number, at) = self.steps.last().map_or((0, 0), |last| (last.number, last.at));
        self.steps.push(Step { number, at, ..step });
    }

    /// Adds the next step with its interpretation.
    pub(crate) fn add(&mut self, line: &Line<'_>, interpretation: Interpretation) {
        let step_index = self.steps.len() as u32;
        let lane = self.lane(line.place);
        let step = |kind| Step::new(line.number, line.at.0, kind, lane);
        let step = match &line.what {
            What::Booted { records, effects, view, .. } => {
                if let Some(written) = lane.and_then(|lane| self.written.get_mut(lane as usize)) {
                    *written = Some(*records);
                }
                let step = Step { detail: *records, ..step(Kind::Booted) };
                self.node(step, effects, view, interpretation.role, interpretation.renamed)
            }
            What::Handled { packet, input, effects, view, .. } => {
                let (kind, from, value) = match input {
                    Input::Message(from, message) => {
                        (Kind::Message, self.lane(Place::Node(NodeId(*from))), message)
                    }
                    Input::Timer(timer) => (Kind::Timer, None, timer),
                    Input::Request(caller, request) => {
                        (Kind::Request, self.lane(Place::Client(caller.client)), request)
                    }
                };
                let value = self.values.intern(value.get());
                let packet = match packet {
                    Some(id) => Some(self.end_packet(*id, step_index, Delivery::Arrived)),
                    None => from.map(|_| {
                        self.packets.push(Packet {
                            end: Some(step_index),
                            delivery: Delivery::Arrived,
                            ..Packet::new(from, None)
                        });
                        self.packets.len() as u32 - 1
                    }),
                };
                if let Some(packet) = packet {
                    let arrived = &mut self.packets[packet as usize];
                    arrived.from = arrived.from.or(from);
                    arrived.to = lane;
                    arrived.value = arrived.value.or(Some(value));
                }
                let step = Step { packet, detail: value.into(), ..step(kind) };
                self.node(step, effects, view, interpretation.role, interpretation.renamed)
            }
            What::Sent { packet, to, cause, effect } => {
                let value = self.outputs.remove(&(*cause, *effect)).map(|(_, value)| value);
                let to = self.lane(*to);
                let cause = self.steps.binary_search_by_key(cause, |step| step.number).ok();
                let cause = cause.map(|cause| cause as u32);
                let packet = self.start_packet(
                    *packet,
                    Packet { to, value, cause, ..Packet::new(lane, Some(step_index)) },
                );
                Step { packet: Some(packet), ..step(Kind::Sent) }
            }
            What::Called { packet, caller, request } => {
                let value = Some(self.values.intern(request.get()));
                let to = self.lane(Place::Node(caller.via));
                let packet =
                    self.start_packet(*packet, Packet { to, value, ..Packet::new(lane, Some(step_index)) });
                Step { packet: Some(packet), detail: caller.number, ..step(Kind::Called) }
            }
            What::Returned { packet, caller, answer } => {
                let value = self.values.intern(answer.get());
                let packet = self.end_packet(*packet, step_index, Delivery::Arrived);
                let arrived = &mut self.packets[packet as usize];
                arrived.to = lane;
                arrived.value = Some(value);
                Step { packet: Some(packet), detail: caller.number, ..step(Kind::Returned) }
            }
            What::Dropped { packet, why } => {
                let delivery = match why {
                    Loss::Lost => Delivery::Lost,
                    Loss::Partitioned => Delivery::CutOff,
                    Loss::Down => Delivery::Down,
                };
                Step { packet: Some(self.end_packet(*packet, step_index, delivery)), ..step(Kind::Dropped) }
            }
            What::Duplicated { packet, twin } => {
                let original = self.in_flight(*packet);
                let twin_of = Some(original);
                let copy = Packet {
                    twin_of,
                    end: None,
                    delivery: Delivery::Underway,
                    ..self.packets[original as usize]
                };
                Step { packet: Some(self.start_packet(*twin, copy)), ..step(Kind::Duplicated) }
            }
            What::Synced { records } => Step { detail: *records, ..step(Kind::Synced) },
            What::Crashed { records } => {
                let written = lane.and_then(|lane| *self.written.get(lane as usize)?);
                let lost = written.map_or(0, |written| written.saturating_sub(*records));
                let did = (lost > 0).then(|| self.values.intern(&json!([["loses", lost]]).to_string()));
                Step { detail: *records, did, ..step(Kind::Crashed) }
            }
            What::Ended { why } => Step { detail: self.names.intern(why).into(), ..step(Kind::Ended) },
            What::Wiped => step(Kind::Wiped),
            What::GaveUp { caller } => Step { detail: caller.number, ..step(Kind::GaveUp) },
            What::Fault { what } => {
                Step { detail: self.add_fault(what, line.fault_event), ..step(Kind::Fault) }
            }
            What::Chose { choices } => {
                let choices: Vec<String> = choices.iter().map(ToString::to_string).collect();
                Step { detail: self.names.intern(&choices.join(", ")).into(), ..step(Kind::Chose) }
            }
        };
        let actions = (!interpretation.actions.is_empty())
            .then(|| self.values.intern(&json!(interpretation.actions).to_string()));
        self.steps.push(Step { actions, ..step });
    }

    /// Completes the recording after the last step. Only now is the usual travel time known, and so which
    /// messages were late.
    pub(crate) fn finish(&mut self) {
        self.underway.clear();
        let outputs = std::mem::take(&mut self.outputs);
        untimed::link(self, outputs);
        for index in 0..self.packets.len() {
            self.packets[index].name = self.name_of(self.packets[index]);
        }
        if self.is_timeless {
            return;
        }
        let mut times: Vec<u64> = self.packets.iter().filter_map(|packet| self.travel_time(packet)).collect();
        if times.is_empty() {
            return;
        }
        let middle = times.len() / 2;
        let median = *times.select_nth_unstable(middle).1;
        for index in 0..self.packets.len() {
            let is_late =
                self.travel_time(&self.packets[index]).is_some_and(|time| time > median.saturating_mul(4));
            if is_late {
                self.packets[index].delivery = Delivery::Late;
            }
        }
    }

    /// Returns the delay of a packet that arrived at another node.
    fn travel_time(&self, packet: &Packet) -> Option<u64> {
        let at = |step: Option<u32>| Some(self.steps[step? as usize].at);
        let is_between = packet.delivery == Delivery::Arrived && packet.from != packet.to;
        is_between.then_some(at(packet.end)?.saturating_sub(at(packet.sent)?))
    }

    /// Completes a node's step with its new view and its effects. Sends and replies go to `outputs`, and the
    /// other effects to `did`, as a JSON list of `[verb, value]` pairs. `renamed` has the old and new names
    /// of events.
    fn node(
        &mut self,
        step: Step,
        effects: &[Effect<'_>],
        view: &RawValue,
        role: Option<Role>,
        renamed: &[(&str, &str)],
    ) -> Step {
        let mut did = String::new();
        for (index, effect) in (0..).zip(effects) {
            let (what, value) = match effect {
                Effect::Send(to, message) => {
                    self.add_pending_output((step.number, index), Place::Node(NodeId(*to)), message);
                    continue;
                }
                Effect::Reply(to, answer) => {
                    self.add_pending_output((step.number, index), Place::Client(to.client), answer);
                    continue;
                }
                Effect::Persist(record) => {
                    let written = step.lane.and_then(|lane| self.written.get_mut(lane as usize)?.as_mut());
                    written.into_iter().for_each(|written| *written = written.saturating_add(1));
                    ("writes", record)
                }
                Effect::SetTimer(timer, _) => ("sets", timer),
                Effect::CancelTimer(timer) => ("cancels", timer),
                Effect::Event(event) => ("notes", event),
            };
            let comma = if did.is_empty() { '[' } else { ',' };
            let mut value = Cow::Borrowed(value.get());
            for (old, new) in renamed.iter().filter(|_| what == "notes") {
                value = value.replacen(&format!("\"{old}\""), &format!("\"{new}\""), 1).into();
            }
            write!(did, "{comma}[\"{what}\",{value}]").expect("writing to a string cannot fail");
        }
        let did = (!did.is_empty()).then(|| self.values.intern(&(did + "]")));
        Step { view: Some(self.view(view, role)), did, ..step }
    }

    fn add_pending_output(&mut self, effect: (u64, u32), to: Place, message: &RawValue) {
        let output = (self.lane(to), self.values.intern(message.get()));
        self.outputs.insert(effect, output);
    }

    /// Returns the index of the view of this state. Without a role from an interpreter, the role is read from
    /// the state.
    pub(crate) fn view(&mut self, state: &RawValue, role: Option<Role>) -> u32 {
        let value = self.values.intern(state.get());
        let view = match (role, self.view_of.get(&value)) {
            (Some(Role { name, of, rank }), _) => {
                let epoch = of.map(|of| self.names.intern(&of));
                View { value, role: Some(self.names.intern(&name)), epoch, rank }
            }
            (None, Some(view)) => *view,
            (None, None) => {
                // The default is never used, because the state was read as JSON before.
                let (role, epoch) =
                    names::role_and_epoch(&serde_json::from_str(state.get()).unwrap_or_default());
                let rank = role.as_deref().map(names::rank).unwrap_or_default();
                let mut name = |name: Option<String>| name.map(|name| self.names.intern(&name));
                let view = View { value, role: name(role), epoch: name(epoch), rank };
                self.view_of.insert(value, view);
                view
            }
        };
        let next = self.views.len() as u32;
        let index = *self.view_indices.entry(view).or_insert(next);
        if index == next {
            self.views.push(view);
        }
        index
    }

    fn lane(&mut self, place: Place) -> Option<u32> {
        match place {
            Place::Node(node) => node.0.checked_sub(1).filter(|lane| *lane < self.nodes),
            Place::Client(client) => {
                let next = self.lanes.len() as u32;
                let lane = *self.clients.entry(client.0).or_insert(next);
                if lane == next {
                    self.lanes.push(client.to_string());
                }
                Some(lane)
            }
            Place::Network => None,
        }
    }

    fn start_packet(&mut self, id: PacketId, packet: Packet) -> u32 {
        let index = self.packets.len() as u32;
        self.packets.push(packet);
        self.underway.insert(id, index);
        index
    }

    /// Returns the index of a packet in flight. A packet that was sent during a gap gets an empty entry.
    fn in_flight(&mut self, id: PacketId) -> u32 {
        match self.underway.get(&id) {
            Some(index) => *index,
            None => self.start_packet(id, Packet::new(None, None)),
        }
    }

    fn end_packet(&mut self, id: PacketId, step_index: u32, delivery: Delivery) -> u32 {
        let index = self.in_flight(id);
        self.underway.remove(&id);
        let packet = &mut self.packets[index as usize];
        packet.end = Some(step_index);
        packet.delivery = delivery;
        index
    }

    /// Returns the index of a packet's display name.
    pub(crate) fn name_of(&mut self, packet: Packet) -> u32 {
        let Some(value) = packet.value else { return self.names.intern("a message") };
        if let Some(name) = self.name_of.get(&value) {
            return *name;
        }
        // This cannot fail, because the value was read as JSON before.
        let parsed: Value =
            serde_json::from_str(&self.values.texts[value as usize]).expect("it was read as JSON");
        let is_for_client = packet.to.is_some_and(|lane| lane >= self.nodes);
        let is_of_client = packet.from.is_some_and(|lane| lane >= self.nodes);
        let name = match names::kind(&parsed) {
            Some("Done") if is_for_client => "answer",
            Some("Elsewhere") if is_for_client => NOT_HERE,
            Some(name) => name,
            None if is_of_client => "request",
            None => "a message",
        };
        let name = self.names.intern(name);
        self.name_of.insert(value, name);
        name
    }
}

impl Packet {
    pub(crate) fn new(from: Option<u32>, sent: Option<u32>) -> Packet {
        let to = None;
        let value = None;
        let cause = None;
        let end = None;
        let twin_of = None;
        Packet { from, to, value, name: 0, sent, cause, end, delivery: Delivery::Underway, twin_of }
    }
}

impl Step {
    /// Says whether the node of this lane is down after the step.
    pub(crate) fn is_end(&self) -> bool {
        match self.kind {
            Kind::Crashed | Kind::Ended => true,
            Kind::Restated => self.view.is_none(),
            _ => false,
        }
    }

    pub(crate) fn new(number: u64, at: u64, kind: Kind, lane: Option<u32>) -> Step {
        Step { number, at, kind, lane, packet: None, detail: 0, view: None, did: None, actions: None }
    }
}
