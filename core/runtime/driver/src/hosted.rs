//! The part of a real node that has the types of its algorithm: it decodes, calls the handlers, and encodes.
//!
//! The driver is compiled once for all algorithms, so it sees a `TypedNode` only through the type-erased
//! trait `Hosted`.
use std::{any::Any, borrow::Cow, marker::PhantomData, ops::Range, time::Duration};

use synod_protocol::{
    self as protocol, Answer, Caller, DiskId, Effect, Event, Loss, Node, NodeId, PacketId, Place, Step,
    StepKind, Time,
    deployment::{Deployment, Report},
    served::RpcEvent,
    weight,
};
use synod_runtime_log::codec;

use crate::{
    Context, EncodeParts, Recorder, ReplicaMachine, Tracer,
    encoding::{Encoding, rough_length},
    setup::{Replaying, Setup},
    snapshot_worker::SnapshotWorker,
};

mod message;
pub(crate) use message::AnyMessage;
use message::TypedMessage;
mod replica;

/// A node as the driver sees it.
pub(crate) trait Hosted {
    /// Runs the node's handler for an input, and emits the step.
    fn step(
        &mut self,
        steps: &mut StepLog,
        clock: Time,
        choice_seed: u64,
        input: Input,
        parent: Option<Context>,
    );
    /// Limits the bytes of the long answers that the next step builds.
    fn set_answer_room(&mut self, bytes: usize);
    /// Passes the effects of the last step to `to`, in order.
    fn take_effects(&mut self, now: Time, to: &mut dyn Effects);
    /// Emits a step that the node has not taken itself. Returns the trace context to attach to the step's
    /// packet, if any.
    fn emit(&mut self, steps: &mut StepLog, what: DriverStep<'_>) -> Option<Context>;
    fn flush_spans(&mut self, now: Time);
    fn trace_rpc(&mut self, now: Time, event: RpcEvent, parent: Option<Context>) -> Option<Context>;

    /// Begins a round of the driver's loop, in which each timer may fire once.
    fn begin_tick(&mut self);
    /// Disarms the timer that is due first, for [`Input::Timer`]. No timer is taken twice in a tick.
    fn take_due_timer(&mut self, now: Time) -> bool;
    fn next_timer(&self) -> Option<Time>;
    /// Arms the timer by which the node compacts its log, if it has one.
    fn request_compaction(&mut self, now: Time);
    fn keep_alives(&self) -> &'static [&'static str];

    fn decode_message(&self, bytes: &[u8]) -> Result<Box<dyn AnyMessage>, String>;
    /// Parses a client's request, and refuses one that the log could not store.
    fn decode_request(&self, json: &str) -> Result<AnyRequest, String>;
    /// Encodes an answer that another node relays to the client. The format is JSON, because some responses
    /// rely on field names.
    fn encode_answer(&self, caller: Caller, answer: &AnyAnswer) -> Vec<u8>;
    fn decode_answer(&self, json: &[u8]) -> Result<(Caller, AnyAnswer), String>;
    /// Encodes an answer for its client. With `needs_exact_value`, the text must decode to the same Rust
    /// value. A response that cannot be encoded becomes the empty string.
    fn answer_in_json(&self, answer: &AnyAnswer, needs_exact_value: bool) -> Answer<String>;

    /// Says whether the node ignores this message, because its sender runs on another disk than the one that
    /// the cluster has admitted.
    fn fences(&self, from: NodeId, disk: DiskId, message: &dyn AnyMessage) -> bool;
    fn leads(&self) -> bool;
    /// Returns the algorithm's status for operators, such as its leader and members, if it offers one.
    fn report(&self) -> Option<Report>;
    /// Returns the node's view, the summary of its state that traces show, as JSON.
    fn view(&self) -> serde_json::Result<Vec<u8>>;
    /// Returns a function that encodes the durable state.
    fn snapshot(&self) -> EncodeParts;
    /// Returns the bytes of the records that the copy for snapshots still lacks.
    fn unapplied_bytes(&self) -> usize;
    fn is_for_operators(&self, request: &AnyRequest) -> bool;

    fn replica(&mut self) -> Option<&mut dyn ReplicaMachine>;
}

/// Takes the effects of a step. `index` is an effect's position in the step. An early send does not wait for
/// the disk.
pub(crate) trait Effects {
    fn send(&mut self, index: u32, to: NodeId, message: Box<dyn AnyMessage>, is_early: bool);
    fn reply(&mut self, index: u32, caller: Caller, answer: AnyAnswer);
    /// Returns the length of the record's frame.
    fn persist(&mut self, encode: &dyn Fn(&mut Vec<u8>) -> Result<(), String>) -> usize;
    /// Draws the delay of a timer. An empty range gives its start.
    fn delay(&mut self, range: Range<Duration>) -> Duration;
    fn count_event(&mut self, event: &'static str);
}

pub(crate) struct AnyRequest(Box<dyn Any>);

pub(crate) struct AnyAnswer {
    value: Box<dyn Any>,
    /// Whether another node has relayed the answer as JSON that loses information. Only a client that wants
    /// JSON may get such an answer.
    is_inexact: bool,
    pub(crate) bytes: usize,
    /// Whether this redirect stands for an answer that the node had no room to build.
    pub(crate) lacks_room: bool,
}

/// Marks a relayed answer as inexact. No valid JSON begins with this byte.
const INEXACT_PREFIX: &[u8] = b"~";

/// The reason why no downcast in this file can fail.
const DOWNCAST_CANNOT_FAIL: &str = "the driver hands back what this node has made";

pub(crate) enum Input {
    Message(PacketId, NodeId, Box<dyn AnyMessage>),
    Request(PacketId, Caller, AnyRequest),
    /// The request is a placeholder.
    ReadIndex(PacketId, Caller, AnyRequest),
    /// The timer that `take_due_timer` disarmed last.
    Timer,
}

/// The steps that the driver emits. `cause` is the number of the step that produced a packet, and `effect`
/// its index there.
pub(crate) enum DriverStep<'a> {
    Sent { packet: PacketId, to: Place, cause: u64, effect: u32 },
    Dropped { packet: PacketId, why: Loss },
    Duplicated { packet: PacketId, twin: PacketId },
    Synced { records: u64 },
    Called { packet: PacketId, caller: Caller, request: &'a AnyRequest, parent: Option<Context> },
    Returned { packet: PacketId, caller: Caller, answer: &'a AnyAnswer },
}

/// Numbers the steps of a node, and records them.
pub(crate) struct StepLog {
    pub(crate) id: NodeId,
    /// The number of the next step.
    pub(crate) next: u64,
    pub(crate) now: Time,
    pub(crate) recorder: Option<Recorder>,
}

pub(crate) struct BootInputs {
    /// How often the node's disk was replaced.
    pub(crate) disk: u64,
    pub(crate) records: u64,
    /// Seeds the random choices of the boot.
    pub(crate) choices: u64,
}

/// An algorithm's node with its timers. `E` is the encoding of its messages and records.
pub(crate) struct TypedNode<N: Node, E> {
    node: N,
    config: N::Config,
    /// The hooks and settings that the algorithm declares for real nodes.
    deployment: Deployment<N>,
    leads: fn(&N) -> bool,
    /// The hooks that the node's type brings (`Node::default_deployment`), whatever the algorithm declares.
    default_deployment: Deployment<N>,
    /// The buffer that the node's handlers fill. Its methods `boot` and `step` call those handlers.
    effects: protocol::Effects<N>,
    /// A thread that keeps a second copy of the durable state for snapshots, and frees what the node
    /// discards.
    snapshot_worker: SnapshotWorker<N::Durable>,
    /// The armed timers in ascending order, each with the time at which it is due.
    timers: Vec<(N::Timer, Time)>,
    /// The timers that were taken in this tick.
    fired: Vec<N::Timer>,
    /// The request that stands for each read index, once one was asked for.
    placeholder: Option<N::Request>,
    emitter: StepEmitter<N>,
    encoding: PhantomData<E>,
}

struct StepEmitter<N: Node> {
    tracer: Option<Box<dyn Tracer<N>>>,
}

impl<N: Node> StepEmitter<N> {
    /// Counts a step, and builds it only if it is recorded or traced.
    fn emit<'a>(
        &mut self,
        steps: &mut StepLog,
        place: Place,
        parent: Option<Context>,
        what: &mut dyn FnMut() -> StepKind<'a, N>,
    ) -> Option<Context> {
        steps.next += 1;
        if steps.recorder.is_none() && self.tracer.is_none() {
            return None;
        }
        let step = Step { number: steps.next - 1, at: steps.now, place, what: what() };
        if let Some(recorder) = &mut steps.recorder {
            recorder.step(&step);
        }
        self.tracer.as_mut()?.step(&step, parent)
    }
}

impl<N: Node, E: Encoding> TypedNode<N, E> {
    /// Boots the node from the durable state that `replaying` has rebuilt from the log, and emits the step of
    /// the boot.
    pub(crate) fn boot(
        replaying: Replaying<N, E>,
        BootInputs { disk, records, choices }: BootInputs,
        steps: &mut StepLog,
    ) -> Self {
        let Replaying {
            setup: Setup { config, leads, tracer },
            deployment,
            durable,
            clock_at_boot: clock,
            keys: signing_keys,
            disk_nonce,
            host,
            ..
        } = replaying;

        let mut effects = protocol::Effects::default();
        // The nonce tells apart two disks that were given the same number.
        effects.set_disk_id(DiskId::new(disk).with_nonce(disk_nonce));
        if let Some(keys) = signing_keys {
            effects.set_keys(keys);
        }
        if let Some(host) = host {
            effects.set_host(host);
        }
        effects.seed_choices(choices);
        let node = effects.boot(clock, steps.id, &config, durable.clone());

        let snapshot_worker = SnapshotWorker::start(durable);
        let emitter = StepEmitter { tracer };
        let mut hosted = TypedNode {
            node,
            config,
            deployment,
            leads,
            default_deployment: N::default_deployment(),
            effects,
            snapshot_worker,
            timers: Vec::new(),
            fired: Vec::new(),
            placeholder: None,
            emitter,
            encoding: PhantomData,
        };

        hosted.report_choices(steps);
        hosted.emitter.emit(steps, Place::Node(steps.id), None, &mut || {
            let effects = hosted.effects.as_slice().into();
            StepKind::Booted { clock, records, effects, view: hosted.node.view(), durable: None }
        });
        hosted
    }

    /// Emits the random choices of the last handler, if it made any, as a step of their own.
    fn report_choices(&mut self, steps: &mut StepLog) {
        let choices = self.effects.choices();
        if !choices.is_empty() {
            self.emitter.emit(steps, Place::Node(steps.id), None, &mut || StepKind::Chose {
                choices: choices.into(),
            });
        }
    }

    fn downcast_answer(answer: &AnyAnswer) -> &Answer<N::Response> {
        answer.value.downcast_ref().expect(DOWNCAST_CANNOT_FAIL)
    }
}

/// Arms a timer, or disarms it if it is not `due` at any time.
fn set_timer<T: Ord>(timers: &mut Vec<(T, Time)>, timer: T, due: Option<Time>) {
    match (timers.binary_search_by(|(other, _)| other.cmp(&timer)), due) {
        (Ok(index), Some(due)) => timers[index].1 = due,
        (Ok(index), None) => drop(timers.remove(index)),
        (Err(index), Some(due)) => timers.insert(index, (timer, due)),
        (Err(_), None) => {}
    }
}

impl<N: Node, E: Encoding> Hosted for TypedNode<N, E> {
    fn step(
        &mut self,
        steps: &mut StepLog,
        clock: Time,
        choice_seed: u64,
        input: Input,
        parent: Option<Context>,
    ) {
        let asks_for_read_index = matches!(input, Input::ReadIndex(..));
        let (packet, input) = match input {
            Input::Message(packet, from, message) => {
                let decoded: Box<TypedMessage<N::Message, E>> =
                    (message as Box<dyn Any>).downcast().expect(DOWNCAST_CANNOT_FAIL);
                (Some(packet), protocol::Input::Message(from, decoded.message))
            }
            Input::Request(packet, caller, request) | Input::ReadIndex(packet, caller, request) => (
                Some(packet),
                protocol::Input::Request(caller, *request.0.downcast().expect(DOWNCAST_CANNOT_FAIL)),
            ),
            Input::Timer => (None, protocol::Input::Timer(*self.fired.last().expect("a timer was taken"))),
        };

        self.effects.seed_choices(choice_seed);
        if asks_for_read_index && let protocol::Input::Request(caller, placeholder) = &input {
            self.effects.begin(clock);
            (self.functions().ask_read_index)(&mut self.node, *caller, placeholder, &mut self.effects);
        } else {
            self.effects.step(clock, &mut self.node, &input);
        }

        self.report_choices(steps);
        self.emitter.emit(steps, Place::Node(steps.id), parent, &mut || {
            let input = Cow::Borrowed(&input);
            let effects = self.effects.as_slice().into();
            StepKind::Handled { clock, packet, input, effects, view: self.node.view() }
        });
    }

    fn set_answer_room(&mut self, bytes: usize) {
        self.effects.set_answer_room(bytes);
    }

    fn take_effects(&mut self, now: Time, to: &mut dyn Effects) {
        let mut stand_in = self.effects.take_stand_in();
        let is_out_of_room = self.effects.is_out_of_answer_room();
        let (list, is_early) = self.effects.drain_with_early();
        for (effect, index) in list.zip(0..) {
            match effect {
                Effect::Send(node, message) => {
                    let message = TypedMessage::<_, E>::boxed(rough_length(&message), message);
                    to.send(index, node, message, is_early(index))
                }
                Effect::Reply(caller, answer) => {
                    let bytes = weight(&answer);
                    let lacks_room = is_out_of_room && answer == Answer::Elsewhere(Some(caller.via));
                    let value = Box::new(answer);
                    to.reply(index, caller, AnyAnswer { value, is_inexact: false, bytes, lacks_room })
                }
                Effect::Persist(record) => {
                    // The algorithm may offer a shorter form of the record for the log.
                    let short = stand_in.take().or_else(|| N::shortened(&record));
                    let length = to.persist(&|bytes| E::write(bytes, short.as_ref().unwrap_or(&record)));
                    self.snapshot_worker.apply(record, length);
                }
                Effect::SetTimer(timer, after) => {
                    set_timer(&mut self.timers, timer, Some(now.after(to.delay(after))))
                }
                Effect::CancelTimer(timer) => set_timer(&mut self.timers, timer, None),
                Effect::Event(event) => to.count_event(event.name()),
            }
        }
        drop(is_early);

        // The worker frees the values that the handler has discarded.
        self.snapshot_worker.end_step(self.effects.take_garbage());
    }

    fn emit(&mut self, steps: &mut StepLog, what: DriverStep<'_>) -> Option<Context> {
        let (place, parent) = match what {
            DriverStep::Sent { .. } | DriverStep::Synced { .. } => (Place::Node(steps.id), None),
            DriverStep::Dropped { .. } | DriverStep::Duplicated { .. } => (Place::Network, None),
            DriverStep::Called { caller, parent, .. } => (Place::Client(caller.client), parent),
            DriverStep::Returned { caller, .. } => (Place::Client(caller.client), None),
        };
        self.emitter.emit(steps, place, parent, &mut || match what {
            DriverStep::Sent { packet, to, cause, effect } => StepKind::Sent { packet, to, cause, effect },
            DriverStep::Dropped { packet, why } => StepKind::Dropped { packet, why },
            DriverStep::Duplicated { packet, twin } => StepKind::Duplicated { packet, twin },
            DriverStep::Synced { records } => StepKind::Synced { records },
            DriverStep::Called { packet, caller, request, .. } => StepKind::Called {
                packet,
                caller,
                request: Cow::Borrowed(request.0.downcast_ref().expect(DOWNCAST_CANNOT_FAIL)),
            },
            DriverStep::Returned { packet, caller, answer } => {
                StepKind::Returned { packet, caller, answer: Cow::Borrowed(Self::downcast_answer(answer)) }
            }
        })
    }

    fn flush_spans(&mut self, now: Time) {
        if let Some(tracer) = &mut self.emitter.tracer {
            tracer.flush(now);
        }
    }

    fn trace_rpc(&mut self, now: Time, event: RpcEvent, parent: Option<Context>) -> Option<Context> {
        self.emitter.tracer.as_mut()?.trace_rpc(now, event, parent)
    }

    fn begin_tick(&mut self) {
        self.fired.clear();
    }

    fn take_due_timer(&mut self, now: Time) -> bool {
        let mut first: Option<(N::Timer, Time)> = None;
        for &(timer, due) in &self.timers {
            if due <= now && first.is_none_or(|(_, other)| due < other) && !self.fired.contains(&timer) {
                first = Some((timer, due));
            }
        }
        let Some((timer, _)) = first else { return false };
        set_timer(&mut self.timers, timer, None);
        self.fired.push(timer);
        true
    }

    fn next_timer(&self) -> Option<Time> {
        self.timers.iter().map(|(_, due)| *due).min()
    }

    fn request_compaction(&mut self, now: Time) {
        if let Some(request) = self.default_deployment.request_compaction {
            set_timer(&mut self.timers, request(&mut self.node), Some(now));
        }
    }

    fn keep_alives(&self) -> &'static [&'static str] {
        N::KEEP_ALIVES
    }

    fn decode_message(&self, bytes: &[u8]) -> Result<Box<dyn AnyMessage>, String> {
        Ok(TypedMessage::<N::Message, E>::boxed(0, E::read(bytes)?))
    }

    fn decode_request(&self, json: &str) -> Result<AnyRequest, String> {
        // A misspelt field could turn a conditional write into a plain one.
        let request: N::Request = codec::from_text_strictly(json)?;
        // A user's algorithm is encoded with field names. The built-in ones use a compact encoding, and skip
        // this check.
        if E::HAS_NAMES {
            self.default_deployment.check_request.unwrap_or(codec::check_json)(&request)?;
        }
        Ok(AnyRequest(Box::new(request)))
    }

    fn encode_answer(&self, caller: Caller, answer: &AnyAnswer) -> Vec<u8> {
        let answer = Self::downcast_answer(answer);
        let json = || serde_json::to_vec(&(caller, answer)).unwrap_or_default();
        if !E::HAS_NAMES {
            return json();
        }
        E::to_text(&(caller, answer.clone()))
            .map_or_else(|| [INEXACT_PREFIX, &json()].concat(), String::into_bytes)
    }

    fn decode_answer(&self, json: &[u8]) -> Result<(Caller, AnyAnswer), String> {
        let inexact = json.strip_prefix(INEXACT_PREFIX);
        let text = String::from_utf8_lossy(inexact.unwrap_or(json));
        let (caller, answer): (Caller, Answer<N::Response>) = E::from_text(&text)?;
        let value = Box::new(answer);
        Ok((caller, AnyAnswer { value, is_inexact: inexact.is_some(), bytes: json.len(), lacks_room: false }))
    }

    fn answer_in_json(&self, answer: &AnyAnswer, needs_exact_value: bool) -> Answer<String> {
        match Self::downcast_answer(answer) {
            Answer::Done(_) if needs_exact_value && answer.is_inexact => Answer::Done(String::new()),
            Answer::Done(response) if needs_exact_value => {
                Answer::Done(E::to_text(response).unwrap_or_default())
            }
            Answer::Done(response) => Answer::Done(serde_json::to_string(response).unwrap_or_default()),
            Answer::Elsewhere(redirect_to) => Answer::Elsewhere(*redirect_to),
        }
    }

    fn fences(&self, from: NodeId, disk: DiskId, message: &dyn AnyMessage) -> bool {
        let decoded: &TypedMessage<N::Message, E> =
            (message as &dyn Any).downcast_ref().expect(DOWNCAST_CANNOT_FAIL);
        self.node.fences(from, disk, &decoded.message)
    }

    fn leads(&self) -> bool {
        let declared = self.deployment.leads.or(self.default_deployment.leads);
        declared.unwrap_or(self.leads)(&self.node)
    }

    fn report(&self) -> Option<Report> {
        self.deployment.report.map(|report| report(&self.node, &self.config))
    }

    fn view(&self) -> serde_json::Result<Vec<u8>> {
        serde_json::to_vec(&self.node.view())
    }

    fn snapshot(&self) -> EncodeParts {
        self.snapshot_worker.encode_in_parts::<E>()
    }

    fn unapplied_bytes(&self) -> usize {
        self.snapshot_worker.queued.bytes()
    }

    fn is_for_operators(&self, request: &AnyRequest) -> bool {
        let request = request.0.downcast_ref().expect(DOWNCAST_CANNOT_FAIL);
        (self.deployment.is_for_operators)(request) || (self.default_deployment.is_for_operators)(request)
    }

    fn replica(&mut self) -> Option<&mut dyn ReplicaMachine> {
        // The constant spares the built-in algorithms the code.
        if E::HAS_NAMES && self.deployment.replica.is_some() { Some(self) } else { None }
    }
}
