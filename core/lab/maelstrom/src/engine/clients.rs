//! The simulated clients of a Maelstrom test. Each has one request at a time, and never sends it again.
//!
//! With n nodes, client i < n only sends `init` and the workload's setup to node i, so its index is also that
//! of its node. The other clients make the requests of the plan, and then the final reads. As in Jepsen, a
//! client takes a new `process` number after a call with an unknown outcome.
use std::{borrow::Cow, collections::BTreeMap, sync::Arc, time::Duration};

use serde_json::{Value, json};
use synod_lab_programs::Stopped;
use synod_protocol::{Answer, Caller, ClientId, Loss, Place, StepKind};

use super::{
    Broken, Engine, Event, Senders, node_id,
    routing::{Endpoint, Packet},
};
use crate::{
    Action, Call, Outcome, Planned, Test, Timing,
    call::can_both_be_true,
    message::{Message, ReservedFields, truncate_for_report},
    trace::Body,
    verdict::schema_violation,
    workloads::Session,
};

/// The time that a node has for `init`, and for the workload's setup. On macOS the first start of a new
/// program can take over 10 s.
const SETUP_TIMEOUT: Duration = Duration::from_secs(20);

/// Maelstrom's clients go on with their final polls for 10 s.
const RETRY_FOR: Duration = Duration::from_secs(10);
const RETRY_EVERY: Duration = Duration::from_millis(250);

pub(super) struct Client {
    pub(super) name: String,
    pub(super) node: usize,
    /// The number of requests so far, which is the `msg_id` of the latest one.
    pub(super) sent: u64,
    /// The first reply that a node has sent to each request, by the request's `msg_id`.
    answered: BTreeMap<u64, Arc<str>>,
    pending: Option<Pending>,
    /// Jepsen's process number in the history. It is unrelated to the engine's `processes`, which run the
    /// nodes.
    process: u64,
    /// The workload's state for this client, which turns planned operations into requests and may add
    /// follow-up requests.
    session: Box<dyn Session>,
}

enum Pending {
    /// The client waits for the reply to a request of this type until this time.
    Setup(String, Duration),
    /// The client waits for the reply to the call with this index.
    Call(usize),
}

impl Client {
    pub(super) fn new(index: usize, test: &Test) -> Client {
        let nodes = test.nodes.len();
        let name = client_id(index).to_string();
        let process = index.saturating_sub(nodes) as u64;
        let answered = BTreeMap::new();
        let session = test.workload.session();
        Client { name, node: index % nodes, sent: 0, answered, pending: None, process, session }
    }

    pub(super) fn is_free(&self) -> bool {
        self.pending.is_none()
    }
}

pub(super) fn client_id(index: usize) -> ClientId {
    ClientId(index as u32 + 1)
}

impl Engine<'_> {
    /// Delivers `init` to a node at once, because no other message may come first.
    pub(super) fn initialise(&mut self, node: usize) -> Result<(), Broken> {
        let names = &self.test.nodes;
        let packet =
            self.setup_packet(node, &json!({"type": "init", "node_id": names[node], "node_ids": names}));
        // This packet bypasses `post`, which puts other packets on the network, so it is counted and logged
        // here.
        self.run.traffic.clients += 1;
        self.log_send(&packet);
        self.deliver_or_hold(node, packet)
    }

    /// Builds the packet of a setup request (`init`, or the workload's, such as `topology`), and starts its
    /// timeout.
    fn setup_packet(&mut self, node: usize, request: &Value) -> Packet {
        let kind = request["type"].as_str().unwrap_or_default().to_owned();
        self.clients[node].pending = Some(Pending::Setup(kind, Duration::ZERO));
        let packet = self.request_packet(node, request);
        self.restart_setup_timeout(node);
        packet
    }

    /// Restarts the timeout of a node's setup, because a pause does not count.
    pub(super) fn restart_setup_timeout(&mut self, node: usize) {
        let client = &mut self.clients[node];
        if let Some(Pending::Setup(_, until)) = &mut client.pending {
            *until = self.now + SETUP_TIMEOUT;
            let timeout = Event::Timeout(node, client.sent);
            self.schedule(self.now + SETUP_TIMEOUT, timeout);
        }
    }

    pub(super) fn abandon_setup(&mut self, node: usize) {
        if self.clients[node].pending.take().is_some() {
            self.trace_gave_up(node);
        }
    }

    /// Has the preferred client, or the next free one, make a request of the plan. If all are busy, the
    /// request is skipped.
    pub(super) fn request(&mut self, at: u64, preferred: usize, operation: &Value) {
        let nodes = self.test.nodes.len();
        let clients = self.test.clients;
        let mut candidates = (0..clients).map(|step| (preferred + step) % clients);
        let Some(client) = candidates.find(|client| self.clients[nodes + client].is_free()) else { return };
        // The run records the items of the plan that were carried out, so that shrinking can find those
        // behind a violation.
        let (plan_item, first_call) = (self.run.played.len(), self.run.calls.len());
        self.run.first_call_of_request.push((plan_item, first_call));
        self.run.played.push(Planned { at, action: Action::Request(client, operation.clone()) });
        let request = self.clients[nodes + client].session.request(operation);
        self.call(nodes + client, request);
    }

    /// Ends the plan, and has each free client send the workload's final read, if there is one.
    pub(super) fn final_reads(&mut self) {
        self.has_plan_ended = true;
        let nodes = self.test.nodes.len();
        let clients = self.test.clients;
        let reads: Vec<_> = (0..clients)
            .map(|client| self.test.workload.final_read(client, clients, &self.run.calls))
            .collect();
        for (client, operation) in (nodes..).zip(reads) {
            if let Some(operation) = operation.filter(|_| self.clients[client].is_free()) {
                let request = self.clients[client].session.request(&operation);
                self.call(client, request);
            }
        }
        // Plans in the format `synod.plan/1` have fixed timing, and must replay without retries.
        self.will_retry = self.test.timing != Timing::Fixed;
        if self.will_retry {
            let retry_until = self.now + RETRY_FOR;
            self.schedule(self.now + RETRY_EVERY, Event::Retries(retry_until));
        }
    }

    /// Lets each free client repeat its final read, if the workload asks for that.
    pub(super) fn retry_final_reads(&mut self, until: Duration) {
        for index in self.test.nodes.len()..self.clients.len() {
            let client = &mut self.clients[index];
            if let Some(request) = client.is_free().then(|| client.session.retry()).flatten() {
                self.call(index, request);
            }
        }
        self.will_retry = self.now < until && !self.clients.iter().all(Client::is_free);
        if self.will_retry {
            self.schedule(self.now + RETRY_EVERY, Event::Retries(until));
        }
    }

    /// Sends a request of the client with this index, adds the call to the history, and starts its timeout.
    pub(super) fn call(&mut self, index: usize, request: Value) {
        let packet = self.request_packet(index, &request);
        let began = self.next_timestamp();
        let client = &mut self.clients[index];
        client.pending = Some(Pending::Call(self.run.calls.len()));
        self.run.calls.push(Call {
            process: client.process,
            node: client.node,
            node_name: self.test.nodes[client.node].clone(),
            request,
            reply: None,
            outcome: Outcome::Unknown,
            began,
            ended: began,
            is_final: self.has_plan_ended && self.test.workload.has_final_reads(),
        });
        let timeout = Event::Timeout(index, client.sent);
        self.schedule(self.now + self.test.workload.timeout(self.test), timeout);
        self.post(packet);
    }

    /// Gives a request the client's next `msg_id`, records it in the trace, and returns the packet without
    /// sending it.
    fn request_packet(&mut self, index: usize, request: &Value) -> Packet {
        let id = self.next_packet();
        let client = &mut self.clients[index];
        client.sent += 1;
        let mut body = request.clone();
        body["msg_id"] = client.sent.into();
        let src = client.name.clone();
        let dest = self.test.nodes[client.node].clone();
        let message = Message { src, dest, body: body.to_string().into() };
        let to = Endpoint::Server(client.node);
        let caller = self.caller(index);
        let request = Cow::Owned(Body(message.body.clone()));
        self.trace(Place::Client(caller.client), StepKind::Called { packet: id, caller, request });
        Packet { id, from: Endpoint::Client(index), to, message, caller: Some(caller) }
    }

    /// Handles a reply that reaches a client. It completes a call of the workload, or advances the setup of a
    /// node.
    pub(super) fn on_reply(&mut self, index: usize, packet: &Packet) -> Result<(), Broken> {
        self.log_receive(packet);
        let caller = self.caller(index);
        let body = &packet.message.body;
        let Some(pending) = self.clients[index].pending.take_if(|_| packet.caller == Some(caller)) else {
            self.drop_packet(packet, Loss::Down);
            self.note_stray_reply(&packet.message, "came after the timeout, or after another reply");
            return Ok(());
        };
        let answer = Cow::Owned(Answer::Done(Body(body.clone())));
        let returned = StepKind::Returned { packet: packet.id, caller, answer };
        self.trace(Place::Client(caller.client), returned);
        match pending {
            Pending::Call(call) => {
                // The history keeps the reply, so it counts towards the run's memory limit.
                self.stored_message_bytes += packet.size();
                let stamp = self.next_timestamp();
                let call = &mut self.run.calls[call];
                call.reply = Some(body.clone());
                call.outcome = Outcome::of(body);
                call.ended = stamp;
                let client = &mut self.clients[index];
                if call.outcome == Outcome::Unknown {
                    client.process += self.test.clients as u64;
                }
                if let Some(next) = client.session.follow_up(call) {
                    self.call(index, next);
                }
            }
            Pending::Setup(kind, _) if ReservedFields::of(body).kind != format!("{kind}_ok") => {
                let why = format!("answers `{kind}` with something other than `{kind}_ok`");
                return Err(self.broken(index, Stopped::BadLine { line: body.to_string(), why }));
            }
            Pending::Setup(kind, _) => {
                match self.test.workload.setup(self.test).filter(|_| kind == "init") {
                    Some(setup) => {
                        let packet = self.setup_packet(index, &setup);
                        self.post(packet);
                    }
                    None => {
                        self.processes[index].is_ready = true;
                        // Maelstrom's schema for the reply to `topology` allows no fields besides the
                        // standard ones, hence the empty list. A breach becomes a warning. The reply to
                        // `init` has no schema.
                        if kind != "init"
                            && let Some((_, why)) =
                                schema_violation(&serde_json::from_str(body).unwrap_or_default(), &[])
                        {
                            self.run.schema_violation.get_or_insert(format!("{why} in a reply to `{kind}`"));
                        }
                    }
                }
            }
        }
        // If this reply ends a node's `init`, the messages that waited for it can now be delivered.
        if self.processes.get(index).is_some_and(|process| process.held_senders != Senders::None) {
            self.release_held_messages(index)?;
        }
        if !self.has_plan_begun && self.processes.iter().all(|process| process.is_ready) {
            self.begin_plan();
        }
        Ok(())
    }

    /// Handles the timeout of request `id`, if the client still waits for it. A call's outcome stays unknown,
    /// and an unanswered setup ends the run.
    pub(super) fn on_timeout(&mut self, index: usize, id: u64) -> Result<(), Broken> {
        let client = &mut self.clients[index];
        match client.pending.as_ref().filter(|_| client.sent == id) {
            Some(&Pending::Call(call)) => {
                client.pending = None;
                client.process += self.test.clients as u64;
                self.run.calls[call].ended = self.next_timestamp();
                self.trace_gave_up(index);
            }
            Some(Pending::Setup(kind, until)) if *until <= self.now && self.processes[index].pauses == 0 => {
                let held = if self.processes[index].held.is_empty() {
                    ""
                } else {
                    "; other messages wait until then"
                };
                let why = format!(
                    "did not answer `{kind}` within {SETUP_TIMEOUT:?} (reply with `{kind}_ok` and `in_reply_to`, end the line, and flush stdout{held})"
                );
                return Err(self.broken(index, Stopped::Exited(why)));
            }
            _ => {}
        }
        Ok(())
    }

    fn trace_gave_up(&mut self, index: usize) {
        let caller = self.caller(index);
        self.trace(Place::Client(caller.client), StepKind::GaveUp { caller });
    }

    /// Remembers the first reply to a request, and notes what is wrong with a later one.
    pub(super) fn compare_with_first_reply(&mut self, client: usize, request: u64, reply: &Message) {
        let Message { dest, body, .. } = reply;
        let Some(first) = self.clients[client].answered.get(&request) else {
            self.clients[client].answered.insert(request, body.clone());
            return;
        };

        // A fault can make a forwarded request arrive twice, and each copy may get its own answer.
        let has_faults = !self.run.faults.is_empty();
        let may_be_duplicated = has_faults && self.run.traffic.servers > 0;
        if !may_be_duplicated && !can_both_be_true(first, body) {
            let [first, second] = [first, body].map(|body| truncate_for_report(body));
            self.run
                .contradiction
                .get_or_insert(format!("a request of {dest} got {first}, and then {second}"));
        } else if !has_faults {
            self.note_odd_reply(reply, "a request got a second reply");
        }
    }

    /// Maelstrom's clients would only ignore such a reply, so the run notes the first one and goes on.
    pub(super) fn note_odd_reply(&mut self, reply: &Message, why: &str) {
        self.run.ignored_reply.get_or_insert_with(|| format!("{why}: {}", truncate_for_report(&reply.body)));
    }

    /// Counts a reply that no client waits for, and keeps a description of the first.
    pub(super) fn note_stray_reply(&mut self, message: &Message, why: &str) {
        let Message { src, dest, body } = message;
        let first = || (format!("a reply of {src} to {dest} {why}: {}", truncate_for_report(body)), 0);
        let (_, count) = self.run.stray_replies.get_or_insert_with(first);
        *count += 1;
    }

    fn caller(&self, index: usize) -> Caller {
        let client = &self.clients[index];
        Caller { client: client_id(index), number: client.sent, via: node_id(client.node) }
    }

    /// Returns the time, or a nanosecond after the previous stamp. Checkers would take equal times for
    /// concurrent events.
    fn next_timestamp(&mut self) -> Duration {
        self.latest_timestamp = self.now.max(self.latest_timestamp + Duration::from_nanos(1));
        self.latest_timestamp
    }
}
