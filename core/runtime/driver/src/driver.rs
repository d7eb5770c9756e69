//! The driver of one real node: it feeds the node its inputs, and sends the outputs. It implements `Machine`
//! for the server, and sees the algorithm's node only as the type-erased `Hosted`.
//!
//! An output leaves only when the records written before it are durable, unless the node has marked it as
//! *early*.
use std::{borrow::Cow, collections::VecDeque, io, ops::Range, time::Duration};

use rand::{RngExt, SeedableRng, rngs::Xoshiro256PlusPlus};
use synod_protocol::{
    Caller, DiskId, Loss, NodeId, PacketId, Place, Time, deployment::Report, flow::Limits, served::RpcEvent,
};
use synod_runtime_log::frame;

use crate::{
    Boot, Context, DecodedRequest, EncodeParts, Machine, Parcel, ReplicaMachine, Status, Wire,
    fragments::{self, DueParcel, Fragments, KeepAlive},
    hosted::{AnyAnswer, AnyMessage, BootInputs, DriverStep, Effects, Hosted, Input, StepLog},
    packet,
};

/// A node that keeps itself busy lets the server read its sockets after this many steps.
const STEPS_PER_TICK: usize = 64;
/// An output that waits counts for this many bytes beside its content.
const OUTPUT_BYTES: usize = 1 << 10;

pub(crate) struct Driver {
    /// The incarnation number, which differs between any two boots.
    life: u64,
    /// The reading of the node's clock at its boot.
    clock_at_boot: Time,
    node: Box<dyn Hosted>,
    /// Whether the node was leader after its last step.
    was_leader: bool,
    elections_won: u64,
    /// The effects that the node's steps have asked for.
    effects: CollectedEffects,
    /// The transfers of messages that are too long for one parcel. The receiver acknowledges their fragments
    /// with receipts.
    fragments: Fragments,
    /// The last output, if it was a keep-alive, with its receiver and the number of its step.
    keep_alive: Option<((NodeId, u64), KeepAlive)>,
    /// How many records are durable.
    synced: u64,
    /// Outputs that wait, oldest first.
    waiting: VecDeque<Output>,
    /// The bytes of those outputs and of `to_itself`, and the part of them that is in long answers.
    held_bytes: usize,
    held_answer_bytes: usize,
    /// The node's messages to itself, with their trace contexts. `tick` delivers them.
    to_itself: VecDeque<(PacketId, Option<Context>, Box<dyn AnyMessage>)>,
    /// Seeds the random choices of each step.
    choice_rng: Xoshiro256PlusPlus,
    /// The number of packets created since the boot.
    sequence: u64,
    /// The node's id, the current time, the number of the next step, and the recorder.
    steps: StepLog,
}

/// Collects the effects of the node's steps: outputs, encoded records and counts of events.
struct CollectedEffects {
    /// The number of the last step.
    cause: u64,
    /// The outputs of that step.
    outputs: VecDeque<Output>,
    /// The records that the server has not taken yet.
    frames: Vec<u8>,
    /// How many records the node has ever written, durable or not.
    written: u64,
    /// Why a record could not be encoded. The next flush fails, and so nothing that depends on the record
    /// leaves.
    encoding_error: Option<String>,
    events: Vec<(&'static str, u64)>,
    /// Draws the delays of timers.
    rng: Xoshiro256PlusPlus,
}

/// A message or response, with the step that produced it and its index among that step's effects.
struct Output {
    cause: u64,
    index: u32,
    /// The output is sent once this number of records is durable.
    after_records: u64,
    is_early: bool,
    content: OutputContent,
}

enum OutputContent {
    Message(NodeId, Box<dyn AnyMessage>),
    Answer(Caller, AnyAnswer),
}

impl OutputContent {
    fn bytes(&self) -> usize {
        match self {
            OutputContent::Message(_, message) => message.bytes(),
            OutputContent::Answer(_, answer) => answer.bytes,
        }
    }

    fn long_answer_bytes(&self) -> usize {
        match self {
            OutputContent::Answer(_, answer) if answer.bytes > Limits::SHORT_ANSWER_BYTES => answer.bytes,
            _ => 0,
        }
    }
}

impl Effects for CollectedEffects {
    fn send(&mut self, index: u32, to: NodeId, message: Box<dyn AnyMessage>, is_early: bool) {
        let after_records = if is_early { 0 } else { self.written };
        let content = OutputContent::Message(to, message);
        self.outputs.push_back(Output { cause: self.cause, index, after_records, is_early, content });
    }

    fn reply(&mut self, index: u32, caller: Caller, answer: AnyAnswer) {
        let content = OutputContent::Answer(caller, answer);
        self.outputs.push_back(Output {
            cause: self.cause,
            index,
            after_records: self.written,
            is_early: false,
            content,
        });
    }

    fn persist(&mut self, encode: &dyn Fn(&mut Vec<u8>) -> Result<(), String>) -> usize {
        let before = self.frames.len();
        frame::append(&mut self.frames, self.written, |bytes| {
            if let Err(why) = encode(bytes) {
                self.encoding_error = Some(why);
            }
        });
        self.written += 1;
        self.frames.len() - before
    }

    fn delay(&mut self, range: Range<Duration>) -> Duration {
        if range.is_empty() { range.start } else { self.rng.random_range(range) }
    }

    fn count_event(&mut self, event: &'static str) {
        match self.events.iter_mut().find(|(name, _)| *name == event) {
            Some((_, count)) => *count += 1,
            None => self.events.push((event, 1)),
        }
    }
}

impl Driver {
    /// Boots a node by calling `host`, and carries out its first effects.
    pub(crate) fn boot(
        Boot { id, life, disk, records, seed, recorder }: Boot,
        clock_at_boot: Time,
        wire: &mut dyn Wire,
        host: &mut dyn FnMut(BootInputs, &mut StepLog) -> Box<dyn Hosted>,
    ) -> Box<dyn Machine> {
        // The seed is inverted, so that choices and timer delays come from different streams.
        let mut choice_rng = Xoshiro256PlusPlus::seed_from_u64(!seed);
        let mut steps = StepLog { id, next: 0, now: Time::ZERO, recorder };
        let node = host(BootInputs { disk, records, choices: choice_rng.random() }, &mut steps);

        let effects = CollectedEffects {
            cause: 0,
            outputs: VecDeque::new(),
            frames: Vec::new(),
            written: records,
            encoding_error: None,
            events: Vec::new(),
            rng: Xoshiro256PlusPlus::seed_from_u64(seed),
        };
        let mut driver = Driver {
            life,
            clock_at_boot,
            node,
            was_leader: false,
            elections_won: 0,
            effects,
            fragments: Fragments::default(),
            keep_alive: None,
            synced: records,
            waiting: VecDeque::new(),
            held_bytes: 0,
            held_answer_bytes: 0,
            to_itself: VecDeque::new(),
            choice_rng,
            sequence: 0,
            steps,
        };

        driver.execute_effects(wire);
        Box::new(driver)
    }

    fn handle(&mut self, input: Input, parent: Option<Context>, wire: &mut dyn Wire) {
        let clock = self.clock_at_boot.after(self.steps.now - Time::ZERO);
        self.node.set_answer_room(wire.answer_room().saturating_sub(self.held_answer_bytes));
        self.node.step(&mut self.steps, clock, self.choice_rng.random(), input, parent);
        self.execute_effects(wire);
    }

    /// Carries out the effects of the step that was emitted last.
    fn execute_effects(&mut self, wire: &mut dyn Wire) {
        let leads = self.node.leads();
        self.elections_won += u64::from(leads && !self.was_leader);
        self.was_leader = leads;
        self.effects.cause = self.steps.next - 1;
        self.node.take_effects(self.steps.now, &mut self.effects);
        while let Some(output) = self.effects.outputs.pop_front() {
            if self.synced < output.after_records {
                self.held_bytes += output.content.bytes();
                self.held_answer_bytes += output.content.long_answer_bytes();
                self.waiting.push_back(output);
            } else {
                self.send_output(output, wire);
            }
        }
    }

    fn next_packet(&mut self) -> PacketId {
        self.sequence += 1;
        packet(self.steps.id, self.life, self.sequence)
    }

    fn emit_dropped(&mut self, packet: PacketId, why: Loss) {
        self.node.emit(&mut self.steps, DriverStep::Dropped { packet, why });
    }

    fn send_output(&mut self, Output { cause, index, is_early, content, .. }: Output, wire: &mut dyn Wire) {
        let to = match &content {
            OutputContent::Message(to, _) => Place::Node(*to),
            OutputContent::Answer(caller, _) => Place::Client(caller.client),
        };
        let packet = self.next_packet();
        let context = self.node.emit(&mut self.steps, DriverStep::Sent { packet, to, cause, effect: index });
        let parcel = |kind: &'static str, payload| Parcel {
            life: self.life,
            sequence: self.sequence,
            kind: kind.into(),
            context,
            payload,
        };

        let sent = match content {
            OutputContent::Message(to, message) if to == self.steps.id => {
                self.held_bytes += message.bytes();
                return self.to_itself.push_back((packet, context, message));
            }
            OutputContent::Message(to, _) if !is_early && self.fragments.blocks(to) => Err(Loss::Lost),
            OutputContent::Message(to, message) => {
                let empty = parcel(message.kind(), Vec::new());
                self.send_message(to, cause, message, empty, wire)
            }
            // If the client is connected to another node, that node relays the answer.
            OutputContent::Answer(caller, answer) if caller.via == self.steps.id => {
                return self.answer(packet, caller, &answer, wire);
            }
            OutputContent::Answer(caller, answer) => {
                let payload = self.node.encode_answer(caller, &answer);
                wire.send(caller.via, parcel(Parcel::ANSWER, payload))
            }
        };
        if let Err(why) = sent {
            self.emit_dropped(packet, why);
        }
    }

    /// Encodes a message of the step `cause` into the empty parcel, and sends that whole or in fragments.
    fn send_message(
        &mut self,
        to: NodeId,
        cause: u64,
        message: Box<dyn AnyMessage>,
        empty: Parcel,
        wire: &mut dyn Wire,
    ) -> Result<(), Loss> {
        let now = self.steps.now;
        // A transfer with a keep-alive holds back later messages, so none begins to a peer that is down.
        let keep_alive = match self.keep_alive.take() {
            Some((of, keep_alive)) if of == (to, cause) && wire.is_connected(to) => Some(keep_alive),
            _ => None,
        };

        if message.is_long() {
            let encode = Box::new(move || Parcel { payload: message.encode(), ..empty });
            return self.fragments.send(now, to, || fragments::Message::encode(encode), keep_alive);
        }

        let parcel = Parcel { payload: message.encode(), ..empty };
        let is_one_piece = parcel.payload.len() <= Limits::PIECE_BYTES;
        if keep_alive.is_some() && !is_one_piece {
            self.fragments.send(now, to, || Ok(fragments::Message::Encoded(parcel)), keep_alive)?;
            self.send_fragments(wire);
            return Ok(());
        }

        let kind = message.kind();
        if is_one_piece && self.node.keep_alives().contains(&kind) {
            let packet = packet(self.steps.id, self.life, parcel.sequence);
            self.keep_alive =
                Some(((to, cause), KeepAlive { packet, kind, payload: parcel.payload.clone() }));
        }
        wire.send(to, parcel)
    }

    /// Answers a client that is connected to this node. If the client has gone, the answer counts as dropped.
    /// A typed client decodes the answer to the algorithm's Rust type, and so needs an encoding that
    /// preserves the exact value.
    fn answer(&mut self, packet: PacketId, caller: Caller, answer: &AnyAnswer, wire: &mut dyn Wire) {
        if answer.lacks_room || answer.bytes > Limits::SHORT_ANSWER_BYTES && wire.answer_room() == 0 {
            wire.refuse_for_lack_of_room(caller);
            self.emit_dropped(packet, Loss::Lost);
        } else if wire.answer(caller, self.node.answer_in_json(answer, wire.is_typed(caller))) {
            self.node.emit(&mut self.steps, DriverStep::Returned { packet, caller, answer });
        } else {
            self.emit_dropped(packet, Loss::Down);
        }
    }

    /// Decodes a peer's message or relayed answer, and hands it on.
    fn deliver_whole(
        &mut self,
        from: NodeId,
        disk: DiskId,
        parcel: Cow<'_, Parcel>,
        wire: &mut dyn Wire,
    ) -> Result<(), String> {
        let packet = packet(from, parcel.life, parcel.sequence);
        if parcel.kind == Parcel::ANSWER {
            let (caller, answer) = self
                .node
                .decode_answer(&parcel.payload)
                .map_err(|why| format!("it is not an answer: {why}"))?;
            self.answer(packet, caller, &answer, wire);
            return Ok(());
        }

        let message = self.node.decode_message(&parcel.payload)?;
        if message.kind() != parcel.kind {
            return Err(format!("it is a {}, but its envelope names another kind", message.kind()));
        }
        // A whole state is freed before the node encodes it again for its log.
        let context = parcel.context;
        drop(parcel);

        // The node fences off a sender that runs on another disk than the cluster has admitted for it, such
        // as one that was replaced.
        if self.node.fences(from, disk, &*message) {
            self.emit_dropped(packet, Loss::Lost);
        } else {
            self.handle(Input::Message(packet, from, message), context, wire);
        }
        Ok(())
    }

    /// Sends the fragments, receipts and copies of keep-alives that are due. They are not steps of the node,
    /// but they use sequence numbers, which must ascend.
    fn send_fragments(&mut self, wire: &mut dyn Wire) {
        for DueParcel { to, kind, payload, copy_of } in self.fragments.due(self.steps.now) {
            let twin = self.next_packet();
            if let Some(packet) = copy_of {
                self.node.emit(&mut self.steps, DriverStep::Duplicated { packet, twin });
            }

            let parcel = Parcel {
                life: self.life,
                sequence: self.sequence,
                kind: kind.into(),
                context: None,
                payload,
            };
            // A later probe finds a fragment that is lost here.
            let _ = wire.send(to, parcel);
        }
    }
}

impl Machine for Driver {
    fn deliver(
        &mut self,
        now: Time,
        from: NodeId,
        disk: DiskId,
        parcel: &Parcel,
        wire: &mut dyn Wire,
    ) -> Result<(), String> {
        self.steps.now = now;
        if !fragments::KINDS.contains(&&*parcel.kind) {
            return self.deliver_whole(from, disk, Cow::Borrowed(parcel), wire);
        }
        match self.fragments.receive(now, from, parcel)? {
            Some(whole) => self.deliver_whole(from, disk, Cow::Owned(whole), wire),
            None => Ok(()),
        }
    }

    fn decode(&self, request: &str) -> Result<DecodedRequest, String> {
        let request = self.node.decode_request(request)?;
        Ok(DecodedRequest { request, is_read: false, asks_for_read_index: false })
    }

    fn is_for_operators(&self, decoded: &DecodedRequest) -> bool {
        self.node.is_for_operators(&decoded.request)
    }

    fn replica(&mut self) -> Option<&mut dyn ReplicaMachine> {
        self.node.replica()
    }

    fn submit(
        &mut self,
        now: Time,
        caller: Caller,
        DecodedRequest { request, asks_for_read_index, .. }: DecodedRequest,
        parent: Option<Context>,
        wire: &mut dyn Wire,
    ) {
        self.steps.now = now;
        let packet = self.next_packet();
        let call =
            self.node.emit(&mut self.steps, DriverStep::Called { packet, caller, request: &request, parent });
        let input = if asks_for_read_index { Input::ReadIndex } else { Input::Request };
        self.handle(input(packet, caller, request), call, wire);
    }

    fn request_compaction(&mut self, now: Time) {
        self.node.request_compaction(now);
    }

    fn trace_rpc(&mut self, now: Time, event: RpcEvent, parent: Option<Context>) -> Option<Context> {
        self.node.trace_rpc(now, event, parent)
    }

    fn synced(&mut self, now: Time, records: u64, wire: &mut dyn Wire) {
        self.steps.now = now;
        self.synced = records;
        self.node.emit(&mut self.steps, DriverStep::Synced { records });
        while let Some(output) = self.waiting.pop_front_if(|output| output.after_records <= records) {
            self.held_bytes -= output.content.bytes();
            self.held_answer_bytes -= output.content.long_answer_bytes();
            self.send_output(output, wire);
        }
    }

    fn tick(&mut self, now: Time, wire: &mut dyn Wire) -> Option<Time> {
        self.steps.now = now;
        // Each timer fires at most once after `begin_tick`. A node may do long work in steps, with a timer
        // that sets itself for the same moment, and the server must get a turn between two of them.
        self.node.begin_tick();
        for _ in 0..STEPS_PER_TICK {
            let own_message = self.to_itself.pop_front();
            let is_due = self.node.take_due_timer(now);
            if own_message.is_none() && !is_due {
                break;
            }
            // `Input::Timer` fires the timer that `take_due_timer` has just disarmed.
            if is_due {
                self.handle(Input::Timer, None, wire);
            }
            if let Some((packet, parent, message)) = own_message {
                self.held_bytes -= message.bytes();
                self.handle(Input::Message(packet, self.steps.id, message), parent, wire);
            }
        }
        self.send_fragments(wire);
        let own_message_due = (!self.to_itself.is_empty()).then_some(now);
        let times = [self.node.next_timer(), own_message_due, self.fragments.next_poll(now)];
        times.into_iter().flatten().min().map(|due| due.max(now))
    }

    fn flush(&mut self, now: Time) -> io::Result<(Vec<u8>, u64)> {
        if let Some(why) = &self.effects.encoding_error {
            let why = format!("a record cannot be encoded, so the node stops before it acts on it: {why}");
            return Err(io::Error::new(io::ErrorKind::InvalidData, why));
        }
        self.node.flush_spans(now);
        let unrecorded = |error: io::Error| {
            io::Error::new(error.kind(), format!("the recording cannot be written: {error}"))
        };
        self.steps.recorder.as_mut().map_or(Ok(()), crate::Recorder::flush).map_err(unrecorded)?;
        Ok((std::mem::take(&mut self.effects.frames), self.effects.written))
    }

    fn snapshot(&self) -> EncodeParts {
        self.node.snapshot()
    }

    fn status(&self) -> Status {
        Status {
            view: self.node.view().and_then(|json| serde_json::from_slice(&json)).unwrap_or_default(),
            leads: self.was_leader,
            elections_won: self.elections_won,
            steps: self.steps.next,
            events: self.effects.events.clone(),
        }
    }

    fn report(&self) -> Option<Report> {
        self.node.report()
    }

    fn waiting(&self) -> usize {
        self.waiting.len()
    }

    fn held_bytes(&self) -> usize {
        let outputs = self.waiting.len() + self.to_itself.len();
        self.held_bytes + outputs * OUTPUT_BYTES + self.node.unapplied_bytes()
    }
}
