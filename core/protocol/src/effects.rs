//! The input of a step, and the ordered list of effects that the step produces.
use alloc::{boxed::Box, string::String, sync::Arc, vec::Vec};
use core::{
    ops::Range,
    panic::{RefUnwindSafe, UnwindSafe},
    time::Duration,
};

use serde::{Deserialize, Serialize};

use crate::{
    Answer, Caller, Choice, DiskId, Event, Garbage, Keys, Node, NodeId, Time, choice::Chooser, host::Host,
};

mod byzantine;
mod hosted;

/// One input to a node.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Input<N: Node> {
    /// A message, with its sender.
    Message(NodeId, N::Message),
    /// A timer that has fired.
    Timer(N::Timer),
    /// A client's request.
    Request(Caller, N::Request),
}

/// An action that a node requests. The harness performs it after the handler has returned.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Effect<N: Node> {
    /// Sends a message to the given node.
    Send(NodeId, N::Message),
    /// Answers a client's call.
    Reply(Caller, Answer<N::Response>),
    /// Appends a record to the write-ahead log. Later outputs wait until the record is durable.
    Persist(N::Record),
    /// Arms a timer, with a delay that the harness draws from the range.
    SetTimer(N::Timer, Range<Duration>),
    /// Disarms a timer.
    CancelTimer(N::Timer),
    /// Reports an event to observers, such as invariants and traces.
    Event(N::Event),
}

impl<N: Node> Effect<N> {
    /// Returns whether this is a message or a reply. Only these effects wait until earlier records are
    /// durable.
    pub fn is_output(&self) -> bool {
        matches!(self, Effect::Send(..) | Effect::Reply(..))
    }
}

/// Collects the effects of one step of a [`Node`], in order.
///
/// A node does no I/O. Each handler receives an `Effects`, by convention named `out`, and records in it what
/// should happen. The simulator, the model checker or the runtime performs the effects after the handler
/// returns, and reuses the value for the next step.
///
/// | to | call |
/// |---|---|
/// | send a message | [`send`](Self::send) |
/// | respond to a client | [`reply`](Self::reply), [`redirect`](Self::redirect) |
/// | change durable state | [`Stable::write`](crate::Stable::write), [`persist`](Self::persist) |
/// | start or stop a timer | [`set_timer`](Self::set_timer), [`cancel_timer`](Self::cancel_timer) |
/// | report an event to invariants and traces | [`note`](Self::note) |
/// | read the clock, or make a random choice | [`now`](Self::now), [`choose`](Self::choose) |
/// | run another node inside this one | [`nest`](Self::nest) |
///
/// **Order matters.** A message or reply waits for the fsync of all records before it, but not for those
/// after it. So persist first, and then acknowledge. Otherwise a crash can lose an acknowledged write.
///
/// # Examples
/// A counter persists each increment before it replies. A unit test drives it with [`boot`](Self::boot) and
/// [`step`](Self::step).
///
/// ```
/// # use serde::{Deserialize, Serialize};
/// # use synod_protocol::*;
/// # #[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
/// # struct Total(u64);
/// # impl Durable for Total { type Record = u64; fn apply(&mut self, amount: &u64) { self.0 += amount } }
/// #[derive(Clone, Debug, PartialEq, Eq, Hash)]
/// struct Counter { total: Stable<Total> }
///
/// impl Node for Counter {
///     fn on_request(&mut self, from: Caller, amount: &u64, out: &mut Effects<Self>) {
///         self.total.write(*amount, out);
///         out.reply(from, self.total.0);
///     }
///     // ...
/// #   type Config = (); type Message = Never; type Timer = Never; type Event = Never; type View = ();
/// #   type Request = u64; type Response = u64; type Record = u64; type Durable = Total;
/// #   fn boot(_: NodeId, _: &(), total: Total, _: &mut Effects<Self>) -> Self {
/// #       Counter { total: Stable::recovered(total) }
/// #   }
/// #   fn on_message(&mut self, _: NodeId, _: &Never, _: &mut Effects<Self>) {}
/// #   fn on_timer(&mut self, _: Never, _: &mut Effects<Self>) {}
/// #   fn view(&self) {}
/// }
///
/// let mut out = Effects::<Counter>::default();
/// let mut node = out.boot(Time::ZERO, NodeId(1), &(), Total(2));
/// let caller = Caller { client: ClientId(1), number: 1, via: NodeId(1) };
/// out.step(Time::ZERO, &mut node, &Input::Request(caller, 5));
/// assert_eq!(out.as_slice(), [Effect::Persist(5), Effect::Reply(caller, Answer::Done(7))]);
/// ```
#[derive(Clone, Debug)]
pub struct Effects<N: Node> {
    list: Vec<Effect<N>>,
    /// The indices of the sends that wait for no record, in ascending order.
    early: Vec<usize>,
    garbage: Discarded,
    /// The harness's id of the node that takes the step. It differs from the node's identity only for the
    /// second copy of a Byzantine node.
    place: NodeId,
    /// `None`: signatures are simulated.
    keys: Option<Arc<dyn Keys>>,
    /// The plan of Byzantine faults, by which `follow_plan` rewrites the sends of each step.
    lying: Option<Box<byzantine::Lying<N::Message>>>,
    thresholds: Option<Arc<[(String, usize)]>>,
    host: Option<Arc<dyn Host>>,
    /// The host's log takes this in place of the step's only record.
    stand_in: Option<Box<N::Record>>,
    /// The bytes of long answers to reads that the node may still build. `None` is no limit.
    answer_room: Option<usize>,
    disk: DiskId,
    now: Time,
    clock_was_read: bool,
    chooser: Chooser,
}

/// Garbage is never read, so it must not prevent a harness from catching a panic.
#[derive(Clone, Debug, Default)]
struct Discarded(Vec<Garbage>);

impl UnwindSafe for Discarded {}
impl RefUnwindSafe for Discarded {}

impl<N: Node> Default for Effects<N> {
    fn default() -> Self {
        Effects {
            list: Vec::new(),
            early: Vec::new(),
            garbage: Discarded::default(),
            place: NodeId(0),
            keys: None,
            lying: None,
            thresholds: None,
            host: None,
            stand_in: None,
            answer_room: None,
            disk: DiskId::new(0),
            now: Time::ZERO,
            clock_was_read: false,
            chooser: Chooser::default(),
        }
    }
}

/// Methods that a node calls in its handlers.
impl<N: Node> Effects<N> {
    /// Sends a message, which leaves once all earlier records are durable. The network may lose, delay or
    /// duplicate it.
    #[inline]
    pub fn send(&mut self, to: NodeId, message: N::Message) {
        self.push(|| Effect::Send(to, message));
    }

    /// Sends a message that does not depend on this node's durable state, such as a heartbeat. The message
    /// need not wait for an fsync, so it may overtake other outputs. It may be sent even if a crash loses the
    /// records before it.
    ///
    /// The list holds it as an [`Effect::Send`]. A harness that ignores [`is_early`](Effects::is_early)
    /// delays it like any other message, which is slower but equally safe.
    #[inline]
    pub fn send_early(&mut self, to: NodeId, message: N::Message) {
        self.early.push(self.list.len());
        self.send(to, message);
    }

    /// Responds to a call that took effect. The response is sent once all earlier records are durable. A node
    /// may store the [`Caller`] and respond in a later step.
    #[inline]
    pub fn reply(&mut self, to: Caller, response: N::Response) {
        self.push(|| Effect::Reply(to, Answer::Done(response)));
    }

    /// Tells the client to retry, at the node `hint` if there is one. An earlier attempt of the same call may
    /// still take effect ([`Answer::Elsewhere`]).
    #[inline]
    pub fn redirect(&mut self, to: Caller, hint: Option<NodeId>) {
        self.push(|| Effect::Reply(to, Answer::Elsewhere(hint)));
    }

    /// Appends a record to the write-ahead log. Later messages and replies wait for its fsync. Prefer
    /// [`Stable::write`](crate::Stable::write), which also updates the state in memory.
    #[inline]
    pub fn persist(&mut self, record: N::Record) {
        self.push(|| Effect::Persist(record));
    }

    /// Arms a timer, which fires once after a delay that the harness draws from the range. If the timer is
    /// already armed, this replaces its deadline. For a periodic timer, call this again in
    /// [`Node::on_timer`].
    #[inline]
    pub fn set_timer(&mut self, timer: N::Timer, after: Range<Duration>) {
        self.push(|| Effect::SetTimer(timer, after));
    }

    /// Disarms a timer. Nothing happens if the timer is not armed.
    #[inline]
    pub fn cancel_timer(&mut self, timer: N::Timer) {
        self.push(|| Effect::CancelTimer(timer));
    }

    /// Reports an event to observers, such as invariants and traces. No other node sees the event.
    #[inline]
    pub fn note(&mut self, event: N::Event) {
        self.push(|| Effect::Event(event));
    }

    /// Lets the harness free a large value, because dropping it here would delay the step. This is not an
    /// effect, and cannot be observed.
    pub fn discard(&mut self, garbage: Garbage) {
        self.garbage.0.push(garbage);
    }

    /// Constructs the effect in place. Building it field by field elsewhere and then moving it would stall
    /// the processor on those stores.
    #[inline(always)]
    fn push(&mut self, effect: impl FnOnce() -> Effect<N>) {
        if self.list.len() == self.list.capacity() {
            self.make_room();
        }
        self.list.extend(core::iter::once_with(effect));
    }

    /// Grows the list up to a limit, because a handler that loops would otherwise exhaust the machine's
    /// memory.
    #[cold]
    #[inline(never)]
    fn make_room(&mut self) {
        const MAX_EFFECTS: usize = 1 << 20;
        assert!(
            self.list.len() < MAX_EFFECTS,
            "one step asks for more than a million effects: does it loop?"
        );
        self.list.reserve(1);
    }

    /// Returns the time on the node's own clock, which may be wrong. Use it only for leases and similar
    /// mechanisms, and use timers for timeouts. A harness that has no clock rejects the step.
    pub fn now(&mut self) -> Time {
        self.clock_was_read = true;
        self.now
    }

    /// Returns a random number below `among`, such as the index of a peer. If `among` is below 2, it returns
    /// 0 and records no choice.
    ///
    /// The simulator draws the number from its seed, a real node from `rand`, and a trace records it. The
    /// model checker tries every combination of the choices of a step, up to 1,024. So choose among the
    /// candidates, and do not draw until one fits.
    pub fn choose(&mut self, among: u32) -> u32 {
        self.chooser.choose(among)
    }

    /// Returns how often this node's disk has been replaced by an empty one. The value is valid only in
    /// [`Node::boot`].
    ///
    /// A node cannot distinguish a replaced disk from its first boot, so the harness or the operator must
    /// report the replacement.
    pub fn disk(&self) -> u64 {
        self.disk.number
    }

    /// Returns the full id of this node's [disk](Effects::disk), as its peers get it in [`Node::fences`].
    pub fn disk_id(&self) -> DiskId {
        self.disk
    }

    /// Returns the size at which the node takes another path, such as sending its state in pieces. That is
    /// `default`, unless a simulated run sets `threshold.NAME` so that small inputs take the path too. List
    /// the name in [`Node::THRESHOLDS`].
    #[inline]
    pub fn threshold(&self, name: &str, default: usize) -> usize {
        let Some(thresholds) = &self.thresholds else { return default };
        thresholds.iter().find(|(known, _)| known == name).map_or(default, |(_, size)| *size)
    }

    /// Runs a node inside this node and translates its effects, one by one and in order. The translation
    /// decides which messages are early: only the outer node knows what they promise about its own records.
    pub fn nest<M: Node, T>(
        &mut self,
        run: impl FnOnce(&mut Effects<M>) -> T,
        mut translate: impl FnMut(Effect<M>, &mut Effects<N>),
    ) -> T {
        // The inner node borrows this node's generator, so that its choices count among those of this step.
        let mut inner = Effects { disk: self.disk, now: self.now, ..Effects::default() };
        core::mem::swap(&mut self.chooser, &mut inner.chooser);
        inner.place = self.identity(self.place);
        inner.keys = self.keys.clone();
        inner.thresholds.clone_from(&self.thresholds);
        inner.answer_room = self.answer_room;

        let result = run(&mut inner);

        core::mem::swap(&mut self.chooser, &mut inner.chooser);
        self.clock_was_read |= inner.clock_was_read;
        self.answer_room = inner.answer_room;
        self.garbage.0.append(&mut inner.garbage.0);
        for effect in inner.list {
            translate(effect, self);
        }
        result
    }

    /// Adds an effect of a [nested](Effects::nest) node, converted to this node's types. A reply is returned
    /// instead of added.
    #[doc(hidden)]
    #[inline]
    pub fn push_mapped<M: Node>(
        &mut self,
        effect: Effect<M>,
        message: impl FnOnce(M::Message) -> N::Message,
        timer: impl FnOnce(M::Timer) -> N::Timer,
        record: impl FnOnce(M::Record) -> N::Record,
        event: impl FnOnce(M::Event) -> N::Event,
    ) -> Option<(Caller, Answer<M::Response>)> {
        match effect {
            Effect::Reply(caller, answer) => return Some((caller, answer)),
            Effect::Send(to, inner) => self.send(to, message(inner)),
            Effect::Persist(inner) => self.persist(record(inner)),
            Effect::SetTimer(inner, after) => self.set_timer(timer(inner), after),
            Effect::CancelTimer(inner) => self.cancel_timer(timer(inner)),
            Effect::Event(inner) => self.note(event(inner)),
        }
        None
    }

    /// Adds the reply that [`push_mapped`](Effects::push_mapped) returned, if any.
    #[doc(hidden)]
    #[inline]
    pub fn push_reply(&mut self, reply: Option<(Caller, Answer<N::Response>)>) {
        if let Some((caller, answer)) = reply {
            self.push(|| Effect::Reply(caller, answer));
        }
    }
}

/// Methods for harnesses, and for tests that drive a node directly.
impl<N: Node> Effects<N> {
    /// Empties the list for the next step, in which the node's clock reads `now`.
    pub fn begin(&mut self, now: Time) {
        self.list.clear();
        self.early.clear();
        self.chooser.begin();
        if !self.garbage.0.is_empty() {
            self.garbage.0.clear();
        }
        self.now = now;
        self.clock_was_read = false;
    }

    /// Passes one input to the node. Afterwards, the list holds the effects of that step.
    pub fn step(&mut self, now: Time, node: &mut N, input: &Input<N>) {
        self.begin(now);
        match input {
            Input::Message(from, message) => node.on_message(self.identity(*from), message, self),
            Input::Timer(timer) => node.on_timer(*timer, self),
            Input::Request(from, request) => {
                node.on_request(Caller { via: self.identity(from.via), ..*from }, request, self);
            }
        }
        self.follow_plan(Some(input));
    }

    /// Boots a node. Afterwards, the list holds the effects of the boot.
    pub fn boot(&mut self, now: Time, id: NodeId, config: &N::Config, durable: N::Durable) -> N {
        self.begin(now);
        self.place = id;
        let node = N::boot(self.identity(id), config, durable, self);
        self.follow_plan(None);
        node
    }

    /// Boots a node like [`Effects::boot`], after a crash that lost the given records.
    pub fn boot_again(
        &mut self,
        now: Time,
        (crashed, lost): (N, &[N::Record]),
        id: NodeId,
        config: &N::Config,
        durable: &N::Durable,
    ) -> N {
        self.begin(now);
        self.place = id;
        let node = N::boot_again(crashed, lost, self.identity(id), config, durable, self);
        self.follow_plan(None);
        node
    }

    /// Returns the effects of the current step, in order.
    pub fn as_slice(&self) -> &[Effect<N>] {
        &self.list
    }

    /// Removes the effects of the current step and returns them in order.
    pub fn drain(&mut self) -> impl Iterator<Item = Effect<N>> + '_ {
        self.early.clear();
        self.list.drain(..)
    }

    /// Drains the list like [`drain`](Effects::drain), and also returns [`is_early`](Effects::is_early) as a
    /// closure to use meanwhile. Call [`begin`](Effects::begin) before the next step.
    #[inline]
    pub fn drain_with_early(&mut self) -> (impl Iterator<Item = Effect<N>> + '_, impl Fn(u32) -> bool + '_) {
        (self.list.drain(..), |index| self.early.binary_search(&(index as usize)).is_ok())
    }

    /// Returns whether the effect at this index is a send that need not wait for records.
    pub fn is_early(&self, index: usize) -> bool {
        self.early.binary_search(&index).is_ok()
    }

    /// Takes what the step has [discarded](Effects::discard). Otherwise the next step frees it.
    pub fn take_garbage(&mut self) -> Vec<Garbage> {
        core::mem::take(&mut self.garbage.0)
    }

    /// Sets the value that [`disk`](Effects::disk) returns to the node that boots next.
    pub fn set_disk(&mut self, replaced: u64) {
        self.disk = DiskId::new(replaced);
    }

    /// Sets the value that [`disk_id`](Effects::disk_id) returns to the node that boots next.
    pub fn set_disk_id(&mut self, disk: DiskId) {
        self.disk = disk;
    }

    /// Overrides the defaults of these [thresholds](Effects::threshold) in the following steps.
    pub fn set_thresholds(&mut self, thresholds: Vec<(String, usize)>) {
        self.thresholds = (!thresholds.is_empty()).then(|| thresholds.into());
    }

    /// Seeds the random choices of the following steps.
    pub fn seed_choices(&mut self, seed: u64) {
        self.chooser.seed = seed;
    }

    /// Returns the current seed of the random choices.
    pub fn choice_seed(&self) -> u64 {
        self.chooser.seed
    }

    /// Makes the next choices return these values, each modulo its `among`, in place of what was dictated
    /// before. Further choices are random.
    pub fn dictate_choices(&mut self, values: &[u32]) {
        self.chooser.dictate(values);
    }

    /// Returns the choices of the current step, in order. A harness reports them as
    /// [`StepKind::Chose`](crate::StepKind::Chose).
    pub fn choices(&self) -> &[Choice] {
        self.chooser.made()
    }

    /// Returns whether the node read its clock in the current step.
    pub fn clock_was_read(&self) -> bool {
        self.clock_was_read
    }

    /// Returns whether every spec action writes at most one record, and writes it before its outputs (rule 8
    /// of [`Node`]).
    pub fn is_cut_clean(&self) -> bool {
        let mut records = 0;
        let mut outputs = 0;
        for effect in &self.list {
            match effect {
                // The event of an action marks where that action begins.
                Effect::Event(event) if event.action().is_some() => {
                    records = 0;
                    outputs = 0;
                }
                Effect::Persist(_) if records > 0 || outputs > 0 => return false,
                Effect::Persist(_) => records += 1,
                effect if effect.is_output() => outputs += 1,
                _ => {}
            }
        }
        true
    }
}
