//! Carries the messages of a Maelstrom test between the nodes, the clients, and the built-in services such as
//! `lin-kv`.
//!
//! `on_arrival` delivers a packet, and `wake` fires a node's timer. Both run one `step` of the node's
//! program. `on_output` parses the lines that the program prints, `send` records them in the trace, and
//! `post` schedules their arrival. A program that exits, floods the network or prints an invalid line causes
//! the error `Broken`.
use std::{
    hash::Hasher,
    io::{Write, stderr},
    time::Duration,
};

use synod_lab_programs::{
    Stopped,
    stepped::{is_hello, is_snapshot},
};
use synod_protocol::{Answer, Caller, Effect, Input, Loss, NodeId, PacketId, Place, StepKind};

use super::{Broken, Engine, Event, Senders, clients::client_id, node_id};
use crate::{
    Services,
    message::{Message, ReservedFields, truncate_for_report},
    trace::{Body, ExternalNode},
};

/// The most that all nodes together may do within one second of the test's clock.
const MAX_MESSAGES: u64 = 100_000;
const MAX_BYTES: usize = 1 << 30;
const MAX_WAKES: u64 = 200_000;

/// The estimated memory of a packet apart from its body.
const PACKET_OVERHEAD_BYTES: u64 = 250;

/// A sender or a receiver.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Endpoint {
    /// Services are numbered after the nodes.
    Server(usize),
    Client(usize),
}

/// A message in flight. `from` is who sent it, which need not be its `src`: a node may pass on a client's
/// request unchanged.
#[derive(Clone, Debug)]
pub(super) struct Packet {
    pub(super) id: PacketId,
    pub(super) from: Endpoint,
    pub(super) to: Endpoint,
    pub(super) message: Message,
    /// The call that a request or reply belongs to.
    pub(super) caller: Option<Caller>,
}

impl Packet {
    /// Returns about the memory that the packet takes.
    pub(super) fn size(&self) -> u64 {
        self.message.body.len() as u64 + PACKET_OVERHEAD_BYTES
    }
}

/// The nodes' messages and timers in the current second.
#[derive(Default)]
pub(super) struct ActivityInSecond {
    second: u64,
    messages: u64,
    bytes: usize,
    wakes: u64,
}

impl Engine<'_> {
    pub(super) fn next_packet(&mut self) -> PacketId {
        self.packets += 1;
        PacketId(self.packets)
    }

    pub(super) fn on_arrival(&mut self, packet: Packet) -> Result<(), Broken> {
        self.stored_message_bytes -= packet.size();
        let to = match packet.to {
            Endpoint::Client(client) => return self.on_reply(client, &packet),
            Endpoint::Server(to) => to,
        };
        // An index beyond the nodes names a service.
        let Some(process) = self.processes.get(to) else { return self.serve(to, &packet) };
        match packet.from {
            // Faults may overlap, so a process counts those that keep it down (`active_kills`) or paused
            // (`pauses`).
            _ if process.active_kills > 0 => self.drop_packet(&packet, Loss::Down),
            Endpoint::Server(from) if self.network.is_cut(from, to) => {
                self.drop_packet(&packet, Loss::Partitioned)
            }
            // Client `i` sends node `i` its `init` and its topology. Until that setup is done, the node is
            // down for all other clients.
            Endpoint::Client(client) if client != to && !process.is_ready => {
                self.drop_packet(&packet, Loss::Down)
            }
            Endpoint::Client(client) if client != to => {
                self.run.has_asked_restarted_node |= process.boot_count > 1;
                self.deliver_or_hold(to, packet)?;
            }
            _ => self.deliver_or_hold(to, packet)?,
        }
        Ok(())
    }

    pub(super) fn drop_packet(&mut self, packet: &Packet, why: Loss) {
        self.trace(Place::Network, StepKind::Dropped { packet: packet.id, why });
    }

    /// Delivers a packet to a node, or holds it while the node is paused or still handling `init`.
    pub(super) fn deliver_or_hold(&mut self, node: usize, packet: Packet) -> Result<(), Broken> {
        let is_held_for_init = match (packet.from, self.processes[node].held_senders) {
            (Endpoint::Client(_), _) | (_, Senders::None) => false,
            (Endpoint::Server(from), Senders::Peers) => from < self.processes.len(),
            (Endpoint::Server(_), Senders::PeersAndServices) => true,
        };
        if is_held_for_init || self.processes[node].pauses > 0 {
            self.stored_message_bytes += packet.size();
            self.processes[node].held.push(packet);
            return Ok(());
        }
        let line = packet.message.line(packet.id.0);
        self.log_receive(&packet);
        let input = self.trace_input(&packet);
        self.step(node, Some((line, input)))
    }

    /// Fires a node's timer, unless the node has set another time since, or is paused.
    pub(super) fn wake(&mut self, node: usize, wake: Duration) -> Result<(), Broken> {
        let process = &mut self.processes[node];
        if process.wake != Some(wake) || process.pauses > 0 {
            return Ok(());
        }
        process.wake = None;
        self.run.traffic.wakes += 1;
        self.activity().wakes += 1;
        if self.activity.wakes > MAX_WAKES {
            let what = format!("a busy wait (more than {MAX_WAKES} timers in one second)");
            return Err(self.broken(node, Stopped::Unsupported(what)));
        }
        self.step(node, None)
    }

    pub(super) fn schedule_wake(&mut self, node: usize) {
        let process = &self.processes[node];
        if let Some(wake) = process.wake {
            self.schedule(self.now.max(wake.saturating_sub(process.clock_offset)), Event::Wake(node, wake));
        }
    }

    /// Runs one step of a node, and applies its writes, its timer and its messages. `input` has the line for
    /// the program and its form for the trace, and is `None` for a timer.
    fn step(
        &mut self,
        node: usize,
        input: Option<(String, (PacketId, Input<ExternalNode>))>,
    ) -> Result<(), Broken> {
        let (line, input) = input.unzip();
        let process = &mut self.processes[node];
        // The host runs the nodes' programs.
        let output = self.host.step(node, self.now + process.clock_offset, line.as_deref());
        process.last_input = line.or(process.last_input.take());
        let output = output.map_err(|why| self.broken(node, why))?;
        let process = &mut self.processes[node];
        // The records are the node's simulated disk. A snapshot replaces all earlier ones.
        for record in output.records {
            if is_snapshot(&record) {
                process.records.clear();
            }
            process.records.push(record);
        }
        if process.wake != output.wake {
            process.wake = output.wake;
            self.schedule_wake(node);
        }
        self.on_output(node, input, &output.lines)
    }

    /// Sends what a node printed.
    pub(super) fn on_output(
        &mut self,
        node: usize,
        input: Option<(PacketId, Input<ExternalNode>)>,
        lines: &[String],
    ) -> Result<(), Broken> {
        let mut messages = Vec::new();
        let parsed = lines.iter().try_for_each(|line| {
            // This hash of all output and its times shows whether two runs are equal.
            self.digest.write_u64(self.now.as_nanos() as u64);
            self.digest.write(line.as_bytes());
            messages.extend(self.parse_line(node, line)?);
            Ok(())
        });
        if input.is_some() || !messages.is_empty() {
            self.send(node, node_id(node), input, messages);
        }
        parsed.map_err(|why| self.broken(node, why))
    }

    /// Parses a line that a node printed, and resolves its receiver. Returns `None` for a blank line, and for
    /// the hello with which a program offers to report its own timers and steps (the stepped mode).
    fn parse_line(&mut self, node: usize, line: &str) -> Result<Option<(Endpoint, Message)>, Stopped> {
        let bad = |why: String| Stopped::BadLine { line: line.to_owned(), why };
        let activity = self.activity();
        (activity.messages, activity.bytes) = (activity.messages + 1, activity.bytes + line.len());
        if activity.messages > MAX_MESSAGES || activity.bytes > MAX_BYTES {
            let limit = format!("{MAX_MESSAGES} messages or {} MiB", MAX_BYTES >> 20);
            return Err(bad(format!("is part of a flood (all nodes together may send {limit} a second)")));
        }
        if self.stored_message_bytes > self.test.most_kept_bytes {
            let limit = self.test.most_kept_bytes >> 20;
            return Err(bad(format!(
                "is part of a flood (replies and undelivered messages may take {limit} MiB)"
            )));
        }
        let is_hello = is_hello(line);
        self.run.asked_for_stepped_mode |= is_hello;
        if is_hello || line.trim().is_empty() {
            return Ok(None);
        }
        let message = Message::read(line).map_err(bad)?;
        // A node may pass a request on in its client's name, but passing it to itself would never end.
        let name = &self.test.nodes[node];
        if message.dest == *name && message.src != *name && ReservedFields::of(&message.body).kind == "init" {
            return Err(bad("repeats its own input (stdout takes only messages, so log to stderr)".into()));
        }
        let unknown =
            |field| bad(format!("has a `{field}` that is not a node, client or service of this test"));
        self.endpoint(&message.src).ok_or_else(|| unknown("src"))?;
        let to = self.endpoint(&message.dest).ok_or_else(|| unknown("dest"))?;
        // Maelstrom would refuse a reply with further top-level fields. The run notes the first such reply,
        // and still sends it.
        if matches!(to, Endpoint::Client(_))
            && self.run.schema_violation.is_none()
            && !Message::has_plain_envelope(line)
        {
            self.run.schema_violation = Some(format!(
                "more than `src`, `dest`, `body` and an integer `id`: {}",
                truncate_for_report(line)
            ));
        }
        Ok(Some((to, message)))
    }

    /// Finds the node, service or client with this name.
    fn endpoint(&self, name: &str) -> Option<Endpoint> {
        let nodes = self.test.nodes.iter().map(String::as_str);
        let server = nodes.chain(Services::NAMES).position(|known| known == name).map(Endpoint::Server);
        server.or_else(|| self.clients.iter().position(|client| client.name == name).map(Endpoint::Client))
    }

    /// Lets a built-in service answer a node's request.
    fn serve(&mut self, service: usize, packet: &Packet) -> Result<(), Broken> {
        let Endpoint::Server(node) = packet.from else { return Ok(()) };
        self.log_receive(packet);
        let Message { src, dest, body } = &packet.message;
        let request = serde_json::from_str(body).unwrap_or_default();
        let reply = self.services.serve(service - self.test.nodes.len(), node, &request);
        let reply = Message { src: dest.clone(), dest: src.clone(), body: reply.to_string().into() };
        // A service does not answer a service, so a request in the name of one goes unanswered.
        let is_service = |end: &Endpoint| matches!(end, Endpoint::Server(to) if *to >= self.test.nodes.len());
        let replies =
            self.endpoint(src).filter(|to| !is_service(to)).map(|to| (to, reply)).into_iter().collect();
        // The trace shows a service as one more node.
        let service_node_id = self.run.trace.id(self.now, dest);
        let input = self.trace_input(packet);
        self.send(service, service_node_id, Some(input), replies);
        Ok(())
    }

    /// Records a step of a node or service, and sends its messages.
    fn send(
        &mut self,
        from: usize,
        sender_id: NodeId,
        input: Option<(PacketId, Input<ExternalNode>)>,
        messages: Vec<(Endpoint, Message)>,
    ) {
        let mut effects = Vec::new();
        let mut packets = Vec::new();
        for (to, message) in messages {
            let body = Body(message.body.clone());
            let (place, caller) = if let Endpoint::Client(client) = to {
                let in_reply_to = ReservedFields::of(&message.body).in_reply_to;
                if !in_reply_to.is_u64() && !in_reply_to.is_null() {
                    self.note_odd_reply(&message, "`in_reply_to` must be an integer");
                }
                // The trace has no call to attach a stray reply to.
                let Some(number) =
                    in_reply_to.as_u64().filter(|it| (1..=self.clients[client].sent).contains(it))
                else {
                    self.note_stray_reply(&message, "has no `in_reply_to` with the `msg_id` of a request");
                    continue;
                };
                self.compare_with_first_reply(client, number, &message);
                let via = node_id(self.clients[client].node);
                let caller = Caller { client: client_id(client), number, via };
                effects.push(Effect::Reply(caller, Answer::Done(body)));
                (Place::Client(caller.client), Some(caller))
            } else {
                let to = self.run.trace.id(self.now, &message.dest);
                effects.push(Effect::Send(to, body));
                (Place::Node(to), None)
            };
            packets.push((
                place,
                Packet { id: self.next_packet(), from: Endpoint::Server(from), to, message, caller },
            ));
        }
        let step_number = self.run.trace.handled(self.now, sender_id, input, effects);
        for (effect, (to, packet)) in (0..).zip(packets) {
            self.trace(
                Place::Node(sender_id),
                StepKind::Sent { packet: packet.id, to, cause: step_number, effect },
            );
            self.post(packet);
        }
    }

    /// Puts a packet on the network, which may delay, lose or duplicate it unless a client is at one end.
    pub(super) fn post(&mut self, packet: Packet) {
        self.log_send(&packet);
        let traffic = &mut self.run.traffic;
        let (Endpoint::Server(from), Endpoint::Server(to)) = (packet.from, packet.to) else {
            traffic.clients += 1;
            return self.deliver_after(Duration::ZERO, packet);
        };
        traffic.servers += 1;
        traffic.server_bytes += packet.message.body.len() as u64;
        // The matrix covers only nodes, so a message from or to a service is counted separately.
        *traffic.links.get_mut(from).and_then(|row| row.get_mut(to)).unwrap_or(&mut traffic.services) += 1;
        self.allow_replies_during_init(from, to);
        // There is one delay for each copy that arrives: none if the packet is lost, and several if it is
        // duplicated.
        let delays = self.network.delays(from, to);
        let Some((first, others)) = delays.split_first() else {
            self.run.traffic.lost += 1;
            return self.drop_packet(&packet, Loss::Lost);
        };
        for delay in others {
            self.run.traffic.duplicated += 1;
            let copy = self.duplicate(&packet);
            self.deliver_after(*delay, copy);
        }
        self.deliver_after(*first, packet);
    }

    /// Lets replies reach a node that sends a message while it handles `init`, because it may need them for
    /// its `init_ok`. Until then, `held_senders` makes the messages of peers and services wait.
    fn allow_replies_during_init(&mut self, node: usize, receiver: usize) {
        let is_peer = receiver < self.processes.len();
        let Some(process) = self.processes.get_mut(node).filter(|it| it.held_senders != Senders::None) else {
            return;
        };
        if is_peer {
            // This event lets the node receive its peers' messages.
            let event = Event::Listens { node, incarnation: process.boot_count };
            self.schedule(self.now, event);
        } else {
            process.held_senders = Senders::Peers;
        }
    }

    pub(super) fn duplicate(&mut self, packet: &Packet) -> Packet {
        let copy = Packet { id: self.next_packet(), ..packet.clone() };
        self.trace(Place::Network, StepKind::Duplicated { packet: packet.id, twin: copy.id });
        copy
    }

    fn deliver_after(&mut self, delay: Duration, packet: Packet) {
        self.stored_message_bytes += packet.size();
        let sender = match packet.from {
            Endpoint::Server(server) => server,
            Endpoint::Client(client) => self.test.nodes.len() + Services::NAMES.len() + client,
        };
        // The arrival time includes the sender's jitter, which keeps its messages in order.
        let arrival = self.timing.arrival(self.test.seed, sender, self.now, &mut self.last_departure[sender]);
        self.schedule(arrival + delay, Event::Arrives(Box::new(packet)));
    }

    /// Converts a packet to the input that the trace records.
    fn trace_input(&mut self, packet: &Packet) -> (PacketId, Input<ExternalNode>) {
        let body = Body(packet.message.body.clone());
        let input = match (packet.caller, packet.from) {
            (Some(caller), _) => Input::Request(caller, body),
            (None, Endpoint::Server(node)) if node < self.test.nodes.len() => {
                Input::Message(node_id(node), body)
            }
            (None, _) => Input::Message(self.run.trace.id(self.now, &packet.message.src), body),
        };
        (packet.id, input)
    }

    /// Returns the counts of the current second, and resets them if a new one has begun.
    fn activity(&mut self) -> &mut ActivityInSecond {
        if self.activity.second != self.now.as_secs() {
            self.activity = ActivityInSecond { second: self.now.as_secs(), ..ActivityInSecond::default() };
        }
        &mut self.activity
    }

    pub(super) fn log_send(&self, packet: &Packet) {
        let (logs_sends, _) = self.test.logs_network;
        self.log(logs_sends, "send", packet);
    }

    pub(super) fn log_receive(&self, packet: &Packet) {
        let (_, logs_receives) = self.test.logs_network;
        self.log(logs_receives, "recv", packet);
    }

    fn log(&self, is_wanted: bool, what: &str, packet: &Packet) {
        if is_wanted {
            let _ = writeln!(
                stderr(),
                "{:9.4} {what} {}",
                self.now.as_secs_f64(),
                packet.message.line(packet.id.0)
            );
        }
    }
}
