//! [`TypedCluster`] is the part of a simulation that knows an algorithm's types. It holds the nodes with
//! their messages, records and timers, and implements [`Cluster`], through which the non-generic engine
//! refers to those by numbers.
//!
//! Each step goes to the observer, and into the trace hash of the `StepStream`, by which two runs are
//! compared for determinism.
use std::borrow::Cow;
use std::collections::VecDeque;
use std::mem::ManuallyDrop;

use synod_protocol::{
    self as protocol, Answer, Caller, ClientCall, ClientId, Effects, Message, Node, NodeId, Nodes, Observer,
    PacketId, Place, Step, StepKind, Time, Violation,
};
use synod_runtime_log::codec;

use crate::assertion::{describe_input, panic_violation};
use crate::cluster::{Cluster, Effect, Input, Packet, Payload, ReadBack, Response, StepContext, TimerId};
use crate::config::Config;
use crate::draw::Draws;
use crate::engine::node_index;
use crate::scenario::Predicates;
use crate::simulation::{Disagreement, Workload};
use crate::store::{ByteStore, Damage};
use crate::stream::{StepStream, UntypedStep};
use synod_protocol_harness::panics::catch_node_panic;

mod payloads;
mod records;
mod timer_ids;

use payloads::{Content, Payloads, compact_length};
use records::Records;
use timer_ids::TimerIds;

#[derive(Clone)]
pub(crate) struct TypedCluster<N: Node, W, O> {
    pub(crate) config: N::Config,
    /// The changed settings, in a run that mixes old and new ones. A boot with `has_new_values` uses these
    /// instead.
    pub(crate) new_config: Option<N::Config>,
    pub(crate) hooks: Hooks<N>,
    pub(crate) observed: Observed<N, O>,
    /// A node between its boot and the step that reports it.
    booted: Option<(N, N::View)>,
    /// The list into which a node writes the effects of its step. It is kept, so that a step allocates none.
    effects: Effects<N>,
    /// The effects of the last step that the engine has not taken yet.
    pending_effects: VecDeque<protocol::Effect<N>>,
    /// The disk of each node.
    records: Vec<Records<N>>,
    /// The messages, requests and answers that are on their way.
    pub(crate) payloads: Payloads<N>,
    timers: TimerIds<N::Timer>,
    /// The message that notifies a node of a new connection, if the nodes ask for links like TCP.
    pub(crate) notice: Option<N::Message>,
    workload: W,
    pub(crate) calls: Vec<ClientCall<N>>,
}

/// Functions by which the caller describes its algorithm.
#[derive(Clone)]
pub(crate) struct Hooks<N: Node> {
    /// Whether faults should prefer this node, as they do a leader.
    pub(crate) is_fault_target: fn(&N) -> bool,
    /// Whether a node with a new disk has joined the cluster.
    pub(crate) has_rejoined: fn(&N) -> bool,
    /// Describes the node's unfinished work, if it has any.
    pub(crate) unfinished_work: fn(&N) -> Option<String>,
    /// The convergence check at the end of the run.
    pub(crate) disagreement: Option<Disagreement<N>>,
    /// Whether a response counts as a success, for the liveness check and for availability.
    pub(crate) takes_effect: fn(&N::Response) -> bool,
    /// Whether the client needs a new session after this response.
    pub(crate) ends_session: fn(&N::Response) -> bool,
    pub(crate) is_write: fn(&ClientCall<N>) -> bool,
    /// The named conditions that a scenario's rules can wait for.
    pub(crate) predicates: Predicates<N>,
}

/// The nodes and their observer.
#[derive(Clone)]
pub(crate) struct Observed<N, O> {
    /// `None`: the node is down.
    pub(crate) nodes: Vec<Option<N>>,
    /// One bit for each Byzantine node. `Nodes::correct` hides these nodes.
    liars: u32,
    pub(crate) observer: O,
}

impl<N: Node, O: Observer<N>> Observed<N, O> {
    pub(crate) fn nodes(&self) -> Nodes<'_, N> {
        Nodes::new(&self.nodes).with_liars(self.liars)
    }

    /// Passes a step to the observer. The caller has already added it to the trace hash. After a violation
    /// this does nothing, because the run ends there.
    #[inline]
    fn notify(&mut self, stream: &mut StepStream, step: &Step<'_, N>) {
        if stream.has_failed() {
            return;
        }
        // The stream counts the step, and now and then picks a node whose state goes into the trace hash.
        if let Some(index) = stream.advance(self.nodes.len()) {
            stream.hash_state(&self.nodes.get(index));
        }
        let nodes = Nodes::new(&self.nodes).with_liars(self.liars);
        if let Err(violation) = self.observer.observe(step, nodes) {
            stream.fail(violation);
        }
    }

    /// Reports the random choices of the step that a node has just taken.
    #[cold]
    fn notify_choices(&mut self, context: &mut StepContext<'_>, effects: &Effects<N>) {
        *context.choice_seed = effects.choice_seed();
        let what = UntypedStep::Chose { choices: effects.choices() };
        context.stream.hash_untyped(context.now, Place::Node(context.id), what);
        self.notify_untyped(context.stream, context.now, Place::Node(context.id), what);
    }

    #[inline]
    fn notify_untyped(&mut self, stream: &mut StepStream, at: Time, place: Place, what: UntypedStep<'_>) {
        // Everything in the step is borrowed, so there is nothing to drop. Checking that at run time would
        // take time in each step.
        let step = ManuallyDrop::new(Step { number: stream.number(), at, place, what: what.to_step_kind() });
        self.notify(stream, &step);
    }
}

impl<N: Node, W, O> TypedCluster<N, W, O> {
    pub(crate) fn new(run: &Config, config: N::Config, workload: W, observer: O) -> Self {
        let mut nodes = Vec::new();
        let mut records = Vec::new();
        for _ in 0..run.nodes {
            nodes.push(None);
            records.push(Records::default());
        }

        let mut effects = Effects::default();
        effects.set_liars(&run.liars.plan);
        // A run may override the algorithm's size thresholds, which nodes read through their effects.
        effects.set_thresholds(run.thresholds.clone().into_iter().collect());

        TypedCluster {
            notice: N::reconnected(&config),
            config,
            new_config: None,
            hooks: Hooks {
                is_fault_target: |_| false,
                has_rejoined: |_| true,
                unfinished_work: |_| None,
                disagreement: None,
                takes_effect: |_| true,
                ends_session: |_| false,
                is_write: |_| false,
                predicates: Predicates::default(),
            },
            observed: Observed { nodes, liars: run.liars.plan.bits(), observer },
            booted: None,
            effects,
            pending_effects: VecDeque::new(),
            records,
            payloads: Payloads::default(),
            timers: TimerIds::default(),
            workload,
            calls: Vec::new(),
        }
    }

    /// Returns the bytes of the requests that were answered.
    pub(crate) fn answered_bytes(&self) -> u64 {
        let answered = self.calls.iter().filter(|call| call.returned.is_some());
        answered.map(|call| compact_length(&call.request)).sum()
    }

    #[inline]
    fn take_effects(&mut self) {
        // Unlike `drain`, this remembers which sends need not wait for an fsync, which the engine asks later
        // with `is_early`.
        for effect in self.effects.drain_with_early().0 {
            self.pending_effects.push_back(effect);
        }
    }
}

impl<N: Node, W: Workload<N>, O: Observer<N>> Cluster for TypedCluster<N, W, O> {
    /// Lets a node handle an input. Returns the number of the step, or `None` if the node panicked.
    fn step(&mut self, mut context: StepContext<'_>, input: Input) -> Option<u64> {
        let id = context.id;
        let at = context.now;
        let clock = context.clock;
        let built_input;
        let (packet, input) = match input {
            Input::Packet(packet) => (Some(packet), self.payloads.input(packet.payload)),
            Input::Timer(timer) => {
                built_input = protocol::Input::Timer(self.timers.timer(timer));
                (None, &built_input)
            }
            Input::Reconnected(peer) => {
                built_input = protocol::Input::Message(peer, self.notice.clone()?);
                (None, &built_input)
            }
        };

        let node = self.observed.nodes[node_index(id)].as_mut()?;
        let effects = &mut self.effects;
        effects.seed_choices(*context.choice_seed);
        // All nodes share this list of effects, so it must be told which node takes the step.
        effects.set_place(id);
        let view = catch_node_panic(|| {
            effects.step(clock, node, input);
            node.view()
        });
        if !effects.choices().is_empty() {
            self.observed.notify_choices(&mut context, effects);
        }

        let view = match view {
            Ok(view) => view,
            Err(panic) => {
                let input = describe_input(&self.observed.observer, input);
                context.stream.fail(panic_violation(id, at, Some(&input), panic));
                return None;
            }
        };

        let number = context.stream.number();
        let effects = effects.as_slice();
        let packet_id = packet.map(|packet| packet.id);
        if let Some(hash) = context.stream.hash_of_step() {
            hash.handled(at, id, clock, packet_id, effects.len());
            if let protocol::Input::Timer(timer) = input {
                hash.add(timer);
            }
        }

        let input = Cow::Borrowed(input);
        let effects = Cow::Borrowed(effects);
        let what = StepKind::Handled { clock, packet: packet_id, input, effects, view };
        self.observed.notify(context.stream, &Step { number, at, place: Place::Node(id), what });

        if let Some(packet) = packet {
            self.payloads.free(packet.payload);
        }
        self.take_effects();
        Some(number)
    }

    /// Boots a node from a disk that was replaced `wipes` times. Returns `false` if the node panicked.
    fn boot(&mut self, mut context: StepContext<'_>, wipes: u64, has_new_values: bool) -> bool {
        let id = context.id;
        let clock = context.clock;
        let effects = &mut self.effects;
        let records = &mut self.records[node_index(id)];
        let config = match &self.new_config {
            Some(new_config) if has_new_values => new_config,
            _ => &self.config,
        };
        // The memory of a crashed node may depend on settings that it no longer has.
        if self.new_config.is_some() {
            records.crashed = None;
        }
        let crashed = records.crashed.take();

        effects.set_disk(wipes);
        effects.seed_choices(*context.choice_seed);
        let booted = catch_node_panic(|| {
            let durable = records.recover();
            // Reusing the crashed node's memory gives the same node as a plain boot, and may save time.
            let node = match crashed {
                Some((node, lost_records)) => {
                    effects.boot_again(clock, (node, &lost_records), id, config, durable)
                }
                None => effects.boot(clock, id, config, durable.clone()),
            };
            let view = node.view();
            (node, view)
        });

        if !effects.choices().is_empty() {
            self.observed.notify_choices(&mut context, effects);
        }
        match booted {
            Ok(booted) => self.booted = Some(booted),
            Err(panic) => {
                context.stream.fail(panic_violation(id, context.now, None, panic));
            }
        }
        self.booted.is_some()
    }

    /// Adds the node that `boot` made to the cluster, reports the boot to the observer, and returns the
    /// number of that step.
    fn finish_boot(&mut self, StepContext { id, now: at, clock, stream, .. }: StepContext<'_>) -> u64 {
        let (node, view) = self.booted.take().expect("the node has booted");
        self.observed.nodes[node_index(id)] = Some(node);
        let number = stream.number();
        let effects = self.effects.as_slice();
        let disk = &mut self.records[node_index(id)];
        let records = disk.written();
        if let Some(hash) = stream.hash_of_step() {
            hash.booted(at, id, clock, records, effects.len());
        }

        let what = StepKind::Booted {
            clock,
            records,
            effects: effects.into(),
            view,
            // The observer gets the state that results from all records on the disk.
            durable: Some(disk.apply_remaining()),
        };
        self.observed.notify(stream, &Step { number, at, place: Place::Node(id), what });
        self.take_effects();
        number
    }

    /// Takes the next effect of the last step, adds it to the trace hash, and returns it with a handle in
    /// place of its typed content.
    fn next_effect(&mut self, id: NodeId, stream: &mut StepStream) -> Option<Effect> {
        let hash = stream.hash();
        Some(match self.pending_effects.pop_front()? {
            protocol::Effect::Send(to, message) => {
                hash.sends(to, &message);
                Effect::Send(to, self.payloads.insert(Content::Input(protocol::Input::Message(id, message))))
            }
            protocol::Effect::Reply(caller, answer) => {
                hash.replies(caller, &answer);
                Effect::Reply(caller, self.payloads.insert(Content::Answer(answer)))
            }
            protocol::Effect::Persist(record) => {
                hash.persists(&record);
                self.records[node_index(id)].write(record);
                Effect::Persist
            }
            protocol::Effect::SetTimer(timer, after) => {
                hash.sets_timer(timer, &after);
                Effect::SetTimer(self.timers.id(timer), after)
            }
            protocol::Effect::CancelTimer(timer) => {
                hash.cancels_timer(timer);
                self.timers.find(timer).map_or(Effect::Nothing, Effect::CancelTimer)
            }
            protocol::Effect::Event(event) => {
                hash.emits(&event);
                Effect::Nothing
            }
        })
    }

    fn is_early(&self, effect: u32) -> bool {
        self.effects.is_early(effect as usize)
    }

    /// Counts the messages and replies of the last step, or returns `None` if that step writes no record.
    fn outputs_if_it_writes(&self) -> Option<u64> {
        let mut outputs = 0;
        let mut writes = false;
        for effect in &self.pending_effects {
            outputs += u64::from(effect.is_output());
            writes |= matches!(effect, protocol::Effect::Persist(_));
        }
        writes.then_some(outputs)
    }

    fn emit(&mut self, stream: &mut StepStream, now: Time, place: Place, what: UntypedStep<'_>) {
        self.observed.notify_untyped(stream, now, place, what);
    }

    fn crash(&mut self, id: NodeId, kept_records: u64) {
        self.records[node_index(id)].crash(self.observed.nodes[node_index(id)].take(), kept_records);
    }

    /// Drops the crashed node's memory, so that its next boot relies on the disk alone.
    fn forget_crashed(&mut self, id: NodeId) {
        self.records[node_index(id)].crashed = None;
    }

    fn wipe(&mut self, id: NodeId) {
        self.records[node_index(id)] = Records::default();
    }

    /// Encodes the node's newest record onto its simulated disk. Synod's own algorithms (`is_built_in`) omit
    /// the field names.
    fn write_newest(&self, id: NodeId, store: &mut ByteStore, is_built_in: bool) -> Result<(), Violation> {
        self.records[node_index(id)].write_newest(id, store, is_built_in)
    }

    fn read_back(
        &mut self,
        id: NodeId,
        store: &mut ByteStore,
        verify_checksums: bool,
    ) -> Result<ReadBack, Damage> {
        self.records[node_index(id)].read_back(id, store, verify_checksums)
    }

    fn copy(&mut self, payload: Payload) -> Payload {
        self.payloads.insert(self.payloads.get(payload).clone())
    }

    fn free(&mut self, payload: Payload) {
        self.payloads.free(payload);
    }

    fn kind(&self, payload: Payload) -> &'static str {
        self.payloads.message(payload).kind()
    }

    fn json_length(&self, payload: Payload) -> u64 {
        codec::json_length(self.payloads.message(payload))
    }

    fn compact_length(&self, payload: Payload) -> u64 {
        compact_length(self.payloads.message(payload))
    }

    fn visit_message(&self, payload: Payload, visit: &mut dyn FnMut(&[u8])) {
        protocol::for_each_field(self.payloads.message(payload), visit);
    }

    fn visit_node(&self, id: NodeId, visit: &mut dyn FnMut(&[u8])) {
        if let Some(node) = self.observed.nodes().correct().get(id) {
            protocol::for_each_field(node, visit);
        }
    }

    /// Returns whether an answer is a response, and not a redirect to another node.
    fn is_result(&self, payload: Payload) -> bool {
        matches!(self.payloads.answer(payload), Answer::Done(_))
    }

    fn describe_timer(&self, timer: TimerId) -> String {
        format!("{:?}", self.timers.timer(timer))
    }

    /// Frees the ids of the timers that are not marked as used.
    fn keep_timers(&mut self, is_used: &[bool]) {
        self.timers.retain(is_used);
    }

    fn begin_call(&mut self, client: ClientId, number: u64, now: Time, draws: &mut Draws) {
        let request = self.workload.next_after(client, number, draws, &self.calls);
        self.calls.push(ClientCall { client, number, request, called: now, returned: None, reached: true });
    }

    fn is_write(&self, call: usize) -> bool {
        (self.hooks.is_write)(&self.calls[call])
    }

    /// Creates the packet for one attempt of the call with this index, and reports the attempt to the
    /// observer.
    fn request_packet(
        &mut self,
        stream: &mut StepStream,
        at: Time,
        call: usize,
        caller: Caller,
        id: PacketId,
    ) -> Packet {
        let request = &self.calls[call].request;
        if let Some(hash) = stream.hash_of_step() {
            hash.called(at, id, caller);
            hash.add(request);
        }
        let what = StepKind::Called { packet: id, caller, request: Cow::Borrowed(request) };
        let step = Step { number: stream.number(), at, place: Place::Client(caller.client), what };
        self.observed.notify(stream, &ManuallyDrop::new(step));

        let payload = self.payloads.insert(Content::Input(protocol::Input::Request(caller, request.clone())));
        Packet { id, payload }
    }

    /// Delivers a response or a redirect to the client of the call with this index.
    fn answer(
        &mut self,
        stream: &mut StepStream,
        at: Time,
        call: usize,
        caller: Caller,
        packet: Packet,
    ) -> Answer<Response> {
        let answer = self.payloads.answer(packet.payload);
        if let Some(hash) = stream.hash_of_step() {
            hash.returned(at, packet.id, caller);
        }
        let what = StepKind::Returned { packet: packet.id, caller, answer: Cow::Borrowed(answer) };
        let step = Step { number: stream.number(), at, place: Place::Client(caller.client), what };
        self.observed.notify(stream, &ManuallyDrop::new(step));

        let answer = match answer {
            Answer::Done(response) => {
                self.calls[call].returned = Some((at, response.clone()));
                let ends_session = (self.hooks.ends_session)(response);
                Answer::Done(Response { ends_session, took_effect: (self.hooks.takes_effect)(response) })
            }
            Answer::Elsewhere(hint) => Answer::Elsewhere(*hint),
        };
        self.payloads.free(packet.payload);
        answer
    }

    /// Records whether an unanswered call may have reached a node.
    fn set_call_reached(&mut self, call: usize, reached: bool) {
        self.calls[call].reached = reached;
    }

    fn preferred_targets(&self) -> Vec<NodeId> {
        let mut preferred_targets = Vec::new();
        for (id, node) in self.observed.nodes().iter() {
            if (self.hooks.is_fault_target)(node) {
                preferred_targets.push(id);
            }
        }
        preferred_targets
    }

    fn has_rejoined(&self, id: NodeId) -> bool {
        self.observed.nodes().get(id).is_some_and(self.hooks.has_rejoined)
    }

    fn unfinished_work(&self, id: NodeId) -> Option<String> {
        (self.hooks.unfinished_work)(self.observed.nodes().correct().get(id)?)
    }

    fn must_converge(&self) -> bool {
        self.hooks.disagreement.is_some()
    }

    fn disagreement(&self) -> Option<String> {
        self.hooks.disagreement?(self.observed.nodes().correct())
    }

    /// Finds a node for which the named predicate holds. For an unknown name, the error lists the known ones.
    fn predicate(&self, name: &str) -> Result<Option<NodeId>, Vec<&'static str>> {
        match self.hooks.predicates.get(name) {
            Some(predicate) => Ok(predicate(self.observed.nodes())),
            None => Err(self.hooks.predicates.names()),
        }
    }
}
