//! A scripted cluster for testing algorithms, in which the test triggers every step.
//!
//! It implements the contract of `Node` as simply as possible. Records become durable at once, or on request
//! with a [slow disk](Cluster::slow_disk). Outputs wait for them, and a crash loses what is not durable.
//! After each step it runs an observer and a check of all nodes, and panics on a violation.
//!
//! The simulator can also run lists of actions. It is not used here, because an algorithm's tests depend on
//! no harness, and need neither clients nor message addresses.
use alloc::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
    vec::Vec,
};
use core::mem;

use crate::{
    Answer, Caller, ClientId, Durable, Effect, Effects, Input, Message, Node, NodeId, Nodes, Observer,
    PacketId, Place, Step, StepKind, Time, Violation,
};

pub mod alone;
mod choices;
pub mod dialogue;
#[doc(hidden)]
pub mod fuzz;

/// A message in flight.
#[derive(Clone, Debug, PartialEq)]
pub struct Envelope<M> {
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// The message itself.
    pub message: M,
}

/// The input and effects of one step, for transcripts.
#[derive(Clone, Debug)]
pub struct Done<N: Node> {
    /// The node that took the step.
    pub node: NodeId,
    /// The input that the node handled; `None` if the node booted.
    pub input: Option<Input<N>>,
    /// The effects of the step, in order.
    pub effects: Vec<Effect<N>>,
}

/// An effect that waits for a sync.
struct Pending<N: Node> {
    /// The number of the step that produced the effect.
    cause: u64,
    /// The position among that step's effects.
    index: u32,
    effect: Effect<N>,
}

struct Disk<N: Node> {
    synced: N::Durable,
    records: u64,
    /// Pending records and outputs in order. Outputs wait for the records before them.
    queue: Vec<Pending<N>>,
    slow: bool,
    /// How many disks the node had before this one.
    wipes: u64,
}

impl<N: Node> Disk<N> {
    fn empty(wipes: u64) -> Self {
        Disk { synced: N::Durable::default(), records: 0, queue: Vec::new(), slow: false, wipes }
    }
}

/// A set of nodes, their disks, and the messages in flight.
pub struct Cluster<N: Node, W> {
    config: N::Config,
    nodes: Vec<Option<N>>,
    disks: Vec<Disk<N>>,
    /// The messages in flight, oldest first.
    pub network: Vec<Envelope<N::Message>>,
    /// The responses to clients, oldest first.
    pub answers: Vec<(Caller, Answer<N::Response>)>,
    /// The reading of every node's clock.
    pub now: Time,
    clock_was_read: bool,
    armed: BTreeMap<NodeId, BTreeSet<N::Timer>>,
    isolated: BTreeSet<NodeId>,
    /// The source of each node's random choices.
    choices: BTreeMap<NodeId, choices::Source>,
    watch: W,
    /// The check of all nodes after each step.
    check_invariants: fn(Nodes<'_, N>) -> Result<(), Violation>,
    /// All steps so far, for trace validation.
    pub steps: Vec<Step<'static, N>>,
    /// The steps that a dialogue has not printed yet.
    pub told: Vec<Done<N>>,
}

impl<N: Node, W: Observer<N> + Default> Cluster<N, W> {
    /// Boots nodes 1 to `nodes`. `check_invariants` checks the invariants after each step.
    ///
    /// # Panics
    /// Like every method that takes a step, this panics if `check_invariants` or the observer finds a
    /// violation, or if the test asks for an impossible step.
    pub fn with(
        config: N::Config,
        nodes: u32,
        check_invariants: fn(Nodes<'_, N>) -> Result<(), Violation>,
    ) -> Self {
        let mut cluster = Cluster {
            nodes: (0..nodes).map(|_| None).collect(),
            disks: (0..nodes).map(|_| Disk::empty(0)).collect(),
            config,
            network: Vec::new(),
            answers: Vec::new(),
            now: Time::ZERO,
            clock_was_read: false,
            armed: BTreeMap::new(),
            isolated: BTreeSet::new(),
            choices: BTreeMap::new(),
            watch: W::default(),
            check_invariants,
            steps: Vec::new(),
            told: Vec::new(),
        };

        for id in 1..=nodes {
            cluster.restart(id);
        }
        cluster.told.clear();
        cluster
    }

    /// Returns a node, which must be up.
    pub fn node(&self, id: u32) -> &N {
        self.nodes[id as usize - 1].as_ref().expect("the node should be up")
    }

    /// Returns whether the node exists and is running.
    pub fn is_up(&self, id: u32) -> bool {
        self.nodes.get((id as usize).wrapping_sub(1)).is_some_and(Option::is_some)
    }

    /// Returns the ids of all nodes, including those that are down.
    pub fn ids(&self) -> impl Iterator<Item = u32> + use<N, W> {
        1..=self.nodes.len() as u32
    }

    /// Returns the node's durable state.
    pub fn disk(&self, id: u32) -> &N::Durable {
        &self.disks[id as usize - 1].synced
    }

    /// Returns whether the node has armed this timer.
    pub fn is_armed(&self, id: u32, timer: N::Timer) -> bool {
        self.armed.get(&NodeId(id)).is_some_and(|armed| armed.contains(&timer))
    }
}

/// The steps that a test can trigger.
impl<N: Node, W: Observer<N> + Default> Cluster<N, W> {
    /// Fires an armed timer.
    pub fn fire(&mut self, id: u32, timer: N::Timer) {
        let was_armed = self.armed.get_mut(&NodeId(id)).is_some_and(|armed| armed.remove(&timer));
        assert!(was_armed, "{timer:?} of n{id} is not armed, so it cannot fire");
        self.step(NodeId(id), Input::Timer(timer));
    }

    /// Sends a client's request to a node, and returns the key for [`answers_to`](Self::answers_to).
    pub fn call(&mut self, via: u32, client: u32, number: u64, request: N::Request) -> Caller {
        let caller = Caller { client: ClientId(client), number, via: NodeId(via) };
        self.step(NodeId(via), Input::Request(caller, request));
        caller
    }

    /// Delivers a message that the test has made up.
    pub fn hand(&mut self, from: u32, to: u32, message: N::Message) {
        self.step(NodeId(to), Input::Message(NodeId(from), message));
    }

    /// Delivers the messages that match `pick`, oldest first and including new ones, until none is left.
    pub fn deliver_if(&mut self, pick: impl Fn(&Envelope<N::Message>) -> bool) -> usize {
        let mut delivered = 0;
        while let Some(position) = self.network.iter().position(&pick) {
            delivered += self.deliver_at(position);
        }
        delivered
    }

    /// Delivers only the oldest message that matches `pick`.
    pub fn deliver_one(&mut self, pick: impl Fn(&Envelope<N::Message>) -> bool) {
        let position = self.network.iter().position(&pick).expect("no such message is in flight");
        self.deliver_at(position);
    }

    /// Returns how many messages arrived: 1, or 0 if the link is cut or the receiver is down.
    fn deliver_at(&mut self, position: usize) -> usize {
        let Envelope { from, to, message } = self.network.remove(position);
        // An isolated node still receives its messages to itself.
        let cut = from != to && (self.isolated.contains(&from) || self.isolated.contains(&to));
        if cut || !self.is_up(to.0) {
            return 0;
        }
        self.step(to, Input::Message(from, message));
        1
    }

    /// Delivers messages until none is in flight.
    pub fn deliver(&mut self) -> usize {
        self.deliver_if(|_| true)
    }

    /// Delivers all messages from one node to another, including new ones on that link.
    pub fn deliver_link(&mut self, from: u32, to: u32) -> usize {
        self.deliver_if(|envelope| envelope.from == NodeId(from) && envelope.to == NodeId(to))
    }

    /// Drops the messages that match `pick`.
    pub fn drop_if(&mut self, pick: impl Fn(&Envelope<N::Message>) -> bool) {
        self.network.retain(|envelope| !pick(envelope));
    }

    /// Returns the sender, receiver and kind of each message in flight.
    pub fn kinds_on_the_way(&self) -> Vec<(u32, u32, &'static str)> {
        self.network.iter().map(|Envelope { from, to, message }| (from.0, to.0, message.kind())).collect()
    }

    /// Drops all future messages between this node and others. Its messages to itself still arrive.
    pub fn isolate(&mut self, id: u32) {
        self.isolated.insert(NodeId(id));
    }

    /// Ends the isolation of all nodes.
    pub fn heal(&mut self) {
        self.isolated.clear();
    }

    /// Crashes the node. Only its durable state survives.
    pub fn crash(&mut self, id: u32) {
        self.nodes[id as usize - 1] = None;
        self.disks[id as usize - 1].queue.clear();
        self.armed.remove(&NodeId(id));
        let records = self.disks[id as usize - 1].records;
        self.watch_step(NodeId(id), StepKind::Crashed { records });
    }

    /// Erases the disk of a node that is down.
    pub fn wipe(&mut self, id: u32) {
        assert!(!self.is_up(id), "n{id} is up");
        let disk = &mut self.disks[id as usize - 1];
        *disk = Disk::empty(disk.wipes + 1);
        self.watch_step(NodeId(id), StepKind::Wiped);
    }

    /// Boots the node from its durable state.
    pub fn restart(&mut self, id: u32) {
        assert!(!self.is_up(id), "n{id} is up");

        let mut out = self.effects_for(NodeId(id));
        out.set_disk(self.disks[id as usize - 1].wipes);
        let node: N = out.boot(self.now, NodeId(id), &self.config, self.disk(id).clone());
        self.chose(NodeId(id), &out);

        let what = StepKind::Booted {
            clock: self.now,
            records: self.disks[id as usize - 1].records,
            effects: out.as_slice().into(),
            view: node.view(),
            durable: None,
        };
        self.nodes[id as usize - 1] = Some(node);
        let number = self.watch_step(NodeId(id), what);
        self.apply_step_effects(number, NodeId(id), None, out);
    }

    /// Crashes the node, and boots it with a changed configuration. Its next boot has the cluster's
    /// configuration again.
    #[doc(hidden)]
    pub fn reboot_with(&mut self, id: u32, change: impl FnOnce(&mut N::Config)) {
        let common = self.config.clone();
        change(&mut self.config);
        self.crash(id);
        self.restart(id);
        self.config = common;
    }

    /// From now on the node's records become durable only by [`Cluster::sync`]. Until then only its early
    /// sends leave.
    pub fn slow_disk(&mut self, id: u32) {
        self.disks[id as usize - 1].slow = true;
    }

    /// Delivers the oldest message, and crashes its receiver in that step. Only the first `records` unsynced
    /// records survive, with the outputs before the next record.
    #[doc(hidden)]
    pub fn crash_during_delivery(&mut self, records: usize) {
        let id = self.network[0].to.0;
        let was_slow = mem::replace(&mut self.disks[id as usize - 1].slow, true);
        self.deliver_one(|_| true);
        self.disks[id as usize - 1].slow = was_slow;

        let queue = &mut self.disks[id as usize - 1].queue;
        let mut writes = (0..queue.len()).filter(|&at| matches!(queue[at].effect, Effect::Persist(_)));
        let first_lost = writes.nth(records).unwrap_or(queue.len());
        queue.truncate(first_lost);
        self.sync(id);
        self.crash(id);
    }

    /// Returns the node's armed timers.
    #[doc(hidden)]
    pub fn armed_timers(&self, id: u32) -> impl Iterator<Item = N::Timer> {
        self.armed.get(&NodeId(id)).into_iter().flatten().copied()
    }

    /// Returns the observer.
    #[doc(hidden)]
    pub fn observer(&mut self) -> &mut W {
        &mut self.watch
    }

    /// Makes all of the node's records durable, and sends the outputs that waited for them.
    pub fn sync(&mut self, id: u32) {
        for pending in mem::take(&mut self.disks[id as usize - 1].queue) {
            self.flush_effect(id, pending);
        }
    }
}

impl<N: Node, W: Observer<N> + Default> Cluster<N, W> {
    fn step(&mut self, id: NodeId, input: Input<N>) {
        let mut out = self.effects_for(id);
        let Some(node) = &mut self.nodes[id.0 as usize - 1] else { panic!("{id} is down") };
        out.set_place(id);
        out.step(self.now, node, &input);
        self.clock_was_read |= out.clock_was_read();

        let what = StepKind::Handled {
            clock: self.now,
            packet: None,
            input: Cow::Borrowed(&input),
            effects: out.as_slice().into(),
            view: node.view(),
        };
        self.chose(id, &out);
        let number = self.watch_step(id, what);
        self.apply_step_effects(number, id, Some(input), out);
    }

    /// Makes a record durable, or sends an output.
    fn flush_effect(&mut self, id: u32, Pending { cause, index, effect }: Pending<N>) {
        let disk = &mut self.disks[id as usize - 1];
        let to = match effect {
            Effect::Persist(record) => {
                disk.synced.apply(&record);
                disk.records += 1;
                let records = disk.records;
                self.watch_step(NodeId(id), StepKind::Synced { records });
                return;
            }
            Effect::Send(to, message) => {
                self.network.push(Envelope { from: NodeId(id), to, message });
                Place::Node(to)
            }
            Effect::Reply(caller, answer) => {
                self.answers.push((caller, answer));
                Place::Client(caller.client)
            }
            _ => return,
        };
        self.watch_step(NodeId(id), StepKind::Sent { packet: PacketId(0), to, cause, effect: index });
    }

    /// Records a step, checks it with the observer and the invariants, and returns its number.
    fn watch_step(&mut self, id: NodeId, what: StepKind<'_, N>) -> u64 {
        let step = Step { number: self.steps.len() as u64, at: self.now, place: Place::Node(id), what };
        let nodes = Nodes::new(&self.nodes);
        let watched = self.watch.observe(&step, nodes).and_then(|()| (self.check_invariants)(nodes));
        watched.unwrap_or_else(|violation| panic!("{violation}"));
        let number = step.number;
        self.steps.push(step.into_owned());
        number
    }

    /// Applies a step's timers at once, and queues its records and outputs until the next sync.
    fn apply_step_effects(&mut self, number: u64, id: NodeId, input: Option<Input<N>>, mut out: Effects<N>) {
        self.told.push(Done { node: id, input, effects: out.as_slice().to_vec() });

        let is_slow = self.disks[id.0 as usize - 1].slow;
        let (effects, is_early) = out.drain_with_early();
        for (effect, index) in effects.zip(0..) {
            let armed = self.armed.entry(id).or_default();
            match effect {
                Effect::SetTimer(timer, _) => {
                    armed.insert(timer);
                }
                Effect::CancelTimer(timer) => {
                    armed.remove(&timer);
                }
                Effect::Event(_) => {}
                effect => {
                    // Records and outputs queue up until the disk syncs. Only an early send overtakes a slow
                    // disk.
                    let pending = Pending { cause: number, index, effect };
                    if is_slow && is_early(index) {
                        self.flush_effect(id.0, pending);
                    } else {
                        self.disks[id.0 as usize - 1].queue.push(pending);
                    }
                }
            }
        }

        if !is_slow {
            self.sync(id.0);
        }
    }

    /// Returns whether any node has read its clock.
    pub fn clock_was_read(&self) -> bool {
        self.clock_was_read
    }

    /// Returns the events, with their nodes, of the steps since the first boots that no dialogue has printed
    /// yet.
    pub fn events(&self) -> Vec<(u32, N::Event)> {
        let mut events = Vec::new();
        for step in &self.told {
            for effect in &step.effects {
                if let Effect::Event(event) = effect {
                    events.push((step.node.0, event.clone()));
                }
            }
        }
        events
    }

    /// Returns the records that the node wrote so far.
    pub fn records(&self, id: u32) -> Vec<N::Record> {
        let effects = self.told.iter().filter(|step| step.node == NodeId(id)).flat_map(|step| &step.effects);
        effects
            .filter_map(|effect| match effect {
                Effect::Persist(record) => Some(record.clone()),
                _ => None,
            })
            .collect()
    }

    /// Returns the responses to this call so far.
    pub fn answers_to(&self, caller: Caller) -> Vec<&Answer<N::Response>> {
        self.answers.iter().filter(|(to, _)| *to == caller).map(|(_, answer)| answer).collect()
    }
}
