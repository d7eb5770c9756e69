//! Runs a stateright [`Actor`] as a node, so that it gets sweeps, model checks, diagrams and spans.
//!
//! Implement [`Actors`], and test [`ActorNode`] as an algorithm. `docs/stateright.md` has an example.
//!
//! # What is mapped
//!
//! - The server `Id(0)` is the node n1. A message to an `Id` that is neither a server nor a client fails the
//!   test, so number the servers from 0.
//! - Synod's clients have the ids from `Id(1001)` on. c1 calls n1 first, c2 calls n2, and each moves to the
//!   next server with every call. A model check tries no other servers.
//! - A request is delivered until it has had an effect, and never after that. So a crash may leave a call
//!   unanswered.
//! - A message to a client is the response, if `answers` accepts it for the client's open call. Any other is
//!   dropped.
//! - `set_timer` sets a timer, and `model_timeout()` lasts 50 to 150 ms. `choose_random` sets a timer of that
//!   length, which then chooses. In a model check, it uses one of the budget's `timers`.
//! - `save` is a write to disk, and a crash may fall between two commands.
//! - Timelines, spans and the guided search see only [`Actors::view`] of the state.
//!
//! Exporting spans needs a program of your own, which `synod::main` builds.
use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
    fmt::{self, Debug, Write},
    hash::{Hash, Hasher},
    ops::Range,
    sync::{Mutex, PoisonError},
    time::Duration,
};

use stateright::actor::{Actor, Command, Id, Out, is_no_op};
use synod_lab::{
    __serde::{Deserialize, Serialize},
    Draws, Fault, Invariants, LivenessPromise, Promise, Simulated,
    prelude::Tolerance,
    protocol::{
        Algorithm, Caller, ClientId, Data, Durable, Effects, Message, Never, Node, NodeId, Value,
        deployment::Deployment,
    },
};

pub mod register;

/// Builds the servers of a cluster. Synod's own clients take the place of client actors.
pub trait Actors: Sized + 'static {
    /// The server. Its messages, timers and storage must be serializable, because Synod saves failures.
    type Actor: Actor<Msg: Data, Timer: Data + Ord + Copy, Storage: Data, State: Send + Sync + 'static, Random: Value>;

    /// Names the algorithm in reports and files.
    const NAME: &'static str;

    /// The workload and its promise, such as [`register::clients`], or `None` for actors without clients.
    const CLIENTS: Option<Clients<Self>>;

    /// The faults that the actor survives.
    const FAULTS: &'static [Fault] = &Fault::DEFAULT;

    /// Returns the server with this index among `servers`. As in an `ActorModel`, its `Id` is that index.
    fn actor(index: usize, servers: usize) -> Self::Actor;

    /// Returns the invariants, which read [`ActorNode::state`].
    fn invariants() -> Box<dyn Invariants<ActorNode<Self>>> {
        Box::new(())
    }

    /// Describes a server's state for timelines and spans.
    fn view(state: &StateOf<Self>) -> String {
        let _ = state;
        String::new()
    }
}

/// Says what the clients of some actors ask, and what they are promised.
pub struct Clients<A: Actors> {
    /// Draws a client's nth request.
    pub request: fn(ClientId, u64, &mut Draws) -> MsgOf<A>,
    /// Says whether a message to a client answers this request. A late answer to an earlier one must not.
    pub answers: fn(request: &MsgOf<A>, reply: &MsgOf<A>) -> bool,
    /// Returns the consistency model of the answers.
    pub promise: fn() -> Promise<ActorNode<A>>,
}

/// The messages of the actors.
pub type MsgOf<A> = <<A as Actors>::Actor as Actor>::Msg;
/// The state of one actor.
pub type StateOf<A> = <<A as Actors>::Actor as Actor>::State;
type StorageOf<A> = <<A as Actors>::Actor as Actor>::Storage;

/// An actor as a node, and as an algorithm. Its configuration is the number of servers, and a request of `None`
/// is ignored, for actors without clients.
pub struct ActorNode<A: Actors> {
    id: NodeId,
    servers: u32,
    state: StateOf<A>,
    /// The open choices of `Out::choose_random`, by their keys.
    choices: BTreeMap<String, Vec<<A::Actor as Actor>::Random>>,
    /// The number of each client's latest call that this actor has taken. It is on disk too, because an actor
    /// expects each request at most once.
    taken: BTreeMap<ClientId, u64>,
    calls: BTreeMap<ClientId, Call<MsgOf<A>>>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Call<M> {
    caller: Caller,
    request: M,
    /// The answer is kept for a client that has missed it.
    reply: Option<M>,
}

/// A message between two servers.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(crate = "synod_lab::__serde")]
pub enum Envelope<M> {
    /// The message is for the actor.
    Peer(M),
    /// The message is for a client, whose open call the receiver may have.
    ForClient(ClientId, M),
}

/// A timer of an [`ActorNode`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(crate = "synod_lab::__serde")]
pub enum Timer<T> {
    /// The actor has set this timer.
    Timeout(T),
    /// One of the actor's random choices is due.
    Choice,
}

/// A write to the disk of an [`ActorNode`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(crate = "synod_lab::__serde")]
pub enum Record<S> {
    /// The actor has saved its state.
    Save(S),
    /// The actor has taken the client's call with this number.
    Call(ClientId, u64),
}

/// The disk of an [`ActorNode`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(crate = "synod_lab::__serde")]
pub struct Disk<S> {
    storage: Option<S>,
    taken: BTreeMap<ClientId, u64>,
}

impl<S> Default for Disk<S> {
    fn default() -> Self {
        Disk { storage: None, taken: BTreeMap::new() }
    }
}

impl<S: Data> Durable for Disk<S> {
    type Record = Record<S>;

    fn apply(&mut self, record: &Record<S>) {
        match record {
            Record::Save(storage) => self.storage = Some(storage.clone()),
            Record::Call(client, number) => drop(self.taken.insert(*client, *number)),
        }
    }
}

/// The delay of a random choice, and of a timer without a duration, such as `model_timeout()`.
const DEFAULT_DELAY: Range<Duration> = Duration::from_millis(50)..Duration::from_millis(150);

/// The client c1 has the `Id` after this one. The gap exposes a peer's `Id` that is off by one.
const CLIENT_IDS: usize = 1_000;

impl<A: Actors> Algorithm for ActorNode<A> {
    type Node = Self;
    const NAME: &'static str = A::NAME;

    fn config(servers: u32) -> u32 {
        servers
    }
}

impl<A: Actors> Simulated for ActorNode<A> {
    const FAULTS: &'static [Fault] = A::FAULTS;

    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Option<MsgOf<A>> {
        A::CLIENTS.map(|clients| (clients.request)(client, nth, draws))
    }

    fn promise() -> Promise<Self> {
        A::CLIENTS.map_or_else(Promise::nothing, |clients| (clients.promise)())
    }

    fn invariants() -> Box<dyn Invariants<Self>> {
        A::invariants()
    }

    /// Each call is tied to one server.
    fn tolerance(servers: u32) -> Tolerance {
        Tolerance { needed: Some(servers), ..Tolerance::default() }
    }

    /// An actor gets a request only once, so a crash may leave a call unanswered.
    fn liveness() -> LivenessPromise {
        LivenessPromise::SomeCalls
    }

    /// An actor cannot tell its disks apart.
    fn deployment() -> Deployment<Self> {
        Deployment::new().old_disks_never_return()
    }
}

impl<A: Actors> Node for ActorNode<A> {
    type Config = u32;
    type Message = Envelope<MsgOf<A>>;
    type Timer = Timer<<A::Actor as Actor>::Timer>;
    type Request = Option<MsgOf<A>>;
    type Response = MsgOf<A>;
    type Event = Never;
    type Record = Record<StorageOf<A>>;
    type Durable = Disk<StorageOf<A>>;
    type View = String;

    fn boot(id: NodeId, servers: &u32, disk: Self::Durable, out: &mut Effects<Self>) -> Self {
        let mut commands = Out::new();
        let state =
            A::actor(index(id), *servers as usize).on_start(index(id).into(), &disk.storage, &mut commands);
        let (choices, calls) = (BTreeMap::new(), BTreeMap::new());
        let mut node = ActorNode { id, servers: *servers, state, choices, taken: disk.taken, calls };
        node.carry_out(commands, out);
        node
    }

    fn on_message(&mut self, from: NodeId, envelope: &Self::Message, out: &mut Effects<Self>) {
        match envelope {
            Envelope::Peer(message) => {
                let commands = self.receive(index(from).into(), message).unwrap_or_default();
                self.carry_out(commands, out);
            }
            Envelope::ForClient(client, message) => drop(self.answer(*client, message, out)),
        }
    }

    fn on_timer(&mut self, timer: Self::Timer, out: &mut Effects<Self>) {
        let commands = match timer {
            Timer::Timeout(timer) => {
                self.step(|actor, id, state, commands| actor.on_timeout(id, state, &timer, commands))
            }
            Timer::Choice => {
                let keys: Vec<String> = self.choices.keys().cloned().collect();
                let key = &keys[out.choose(keys.len() as u32) as usize];
                let options = self.choices.remove(key).unwrap_or_default();
                let chosen = &options[out.choose(options.len() as u32) as usize];
                self.arm_choice(out);
                self.step(|actor, id, state, commands| actor.on_random(id, state, chosen, commands))
            }
        };
        self.carry_out(commands.unwrap_or_default(), out);
    }

    fn on_request(&mut self, caller: Caller, request: &Self::Request, out: &mut Effects<Self>) {
        let Some(request) = request else { return };
        let Caller { client, number, .. } = caller;
        // Only one server can know whether an actor has had this request. Like stateright's `RegisterActor`,
        // c1 begins at the first server, c2 at the second, and each moves on with every call.
        let server = NodeId(((u64::from(client.0) + number - 2) % u64::from(self.servers)) as u32 + 1);
        if server != self.id {
            return out.redirect(caller, Some(server));
        }

        if self.taken.get(&client).is_some_and(|taken| *taken >= number) {
            let call = self.calls.get(&client).filter(|call| call.caller.number == number);
            if let Some(reply) = call.and_then(|call| call.reply.clone()) {
                out.reply(caller, reply);
            }
            return;
        }

        // An actor that has ignored a request, perhaps because it was busy, gets the client's next try.
        let sender = CLIENT_IDS + client.0 as usize;
        let Some(commands) = self.receive(sender.into(), request) else { return };
        self.taken.insert(client, number);
        out.persist(Record::Call(client, number));
        self.calls.insert(client, Call { caller, request: request.clone(), reply: None });
        self.carry_out(commands, out);
    }

    fn view(&self) -> String {
        A::view(&self.state)
    }
}

impl<A: Actors> ActorNode<A> {
    /// Returns the actor's state, for invariants.
    pub fn state(&self) -> &StateOf<A> {
        &self.state
    }

    fn receive(&mut self, from: Id, message: &MsgOf<A>) -> Option<Out<A::Actor>> {
        self.step(|actor, id, state, commands| actor.on_msg(id, state, from, message.clone(), commands))
    }

    /// Calls a handler of the actor, and returns its commands. Returns `None` if it has done nothing.
    fn step(
        &mut self,
        handler: impl FnOnce(&A::Actor, Id, &mut Cow<'_, StateOf<A>>, &mut Out<A::Actor>),
    ) -> Option<Out<A::Actor>> {
        let actor = A::actor(index(self.id), self.servers as usize);
        let mut state = Cow::Borrowed(&self.state);
        let mut commands = Out::new();
        handler(&actor, index(self.id).into(), &mut state, &mut commands);
        if is_no_op(&state, &commands) {
            return None;
        }

        if let Cow::Owned(state) = state {
            self.state = state;
        }
        Some(commands)
    }

    fn carry_out(&mut self, commands: Out<A::Actor>, out: &mut Effects<Self>) {
        for command in commands {
            match command {
                Command::Send(to, message) => self.send(to, message, out),
                Command::Save(storage) => out.persist(Record::Save(storage)),
                Command::SetTimer(timer, delay) if delay.end.is_zero() => {
                    out.set_timer(Timer::Timeout(timer), DEFAULT_DELAY);
                }
                Command::SetTimer(timer, delay) => out.set_timer(Timer::Timeout(timer), delay),
                Command::CancelTimer(timer) => out.cancel_timer(Timer::Timeout(timer)),
                Command::ChooseRandom(key, options) => {
                    let had_choices = !self.choices.is_empty();
                    self.choices.insert(key, options);
                    self.choices.retain(|_, options| !options.is_empty());
                    // Setting the timer again would put the choice off for as long as the actor stays busy.
                    if !had_choices || self.choices.is_empty() {
                        self.arm_choice(out);
                    }
                }
            }
        }
    }

    fn arm_choice(&self, out: &mut Effects<Self>) {
        if self.choices.is_empty() {
            out.cancel_timer(Timer::Choice);
        } else {
            out.set_timer(Timer::Choice, DEFAULT_DELAY);
        }
    }

    fn send(&mut self, to: Id, message: MsgOf<A>, out: &mut Effects<Self>) {
        let index = usize::from(to);
        if index < self.servers as usize {
            return out.send(NodeId(index as u32 + 1), Envelope::Peer(message));
        }

        let Ok(client @ 1..) = u32::try_from(index.saturating_sub(CLIENT_IDS)) else {
            panic!(
                "an actor has sent a message to {to:?}, which is neither a server nor a client; let \
                 `Actors::actor` give it peers below Id({}), as `model_peers` does",
                self.servers
            )
        };
        if !self.answer(ClientId(client), &message, out) {
            for peer in (1..=self.servers).map(NodeId).filter(|peer| *peer != self.id) {
                out.send(peer, Envelope::ForClient(ClientId(client), message.clone()));
            }
        }
    }

    /// Returns whether the message answers the client's latest call to this server.
    fn answer(&mut self, client: ClientId, message: &MsgOf<A>, out: &mut Effects<Self>) -> bool {
        let (Some(call), Some(clients)) = (self.calls.get_mut(&client), A::CLIENTS) else { return false };
        let is_answer = (clients.answers)(&call.request, message);
        if is_answer && call.reply.is_none() {
            call.reply = Some(message.clone());
            out.reply(call.caller, message.clone());
        }
        is_answer
    }

    /// Returns the fields that tell two nodes apart. Derives would require their traits of `A` itself.
    fn fields(&self) -> impl Debug + PartialEq + Hash {
        (self.id, self.servers, &self.state, &self.choices, &self.taken, &self.calls)
    }
}

fn index(id: NodeId) -> usize {
    id.0 as usize - 1
}

impl<A: Actors> Clone for ActorNode<A> {
    fn clone(&self) -> Self {
        let ActorNode { state, choices, taken, calls, .. } = self;
        ActorNode {
            state: state.clone(),
            choices: choices.clone(),
            taken: taken.clone(),
            calls: calls.clone(),
            ..*self
        }
    }
}

impl<A: Actors> Debug for ActorNode<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.state.fmt(f)
    }
}

impl<A: Actors> PartialEq for ActorNode<A> {
    fn eq(&self, other: &Self) -> bool {
        self.fields() == other.fields()
    }
}

impl<A: Actors> Eq for ActorNode<A> {}

impl<A: Actors> Hash for ActorNode<A> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.fields().hash(state);
    }
}

impl<M: Data> Message for Envelope<M> {
    /// Returns the name of the message's variant, as `Debug` prints it, without the wrapper `Internal`.
    fn kind(&self) -> &'static str {
        static KINDS: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());

        let (Envelope::Peer(message) | Envelope::ForClient(_, message)) = self;
        let mut name = VariantName::default();
        // The writer fails at the end of the name, so that the fields are not formatted.
        let _ = write!(name, "{message:?}");
        if !name.0.starts_with(char::is_uppercase) {
            return "Message";
        }

        let mut kinds = KINDS.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(kind) = kinds.get(name.0.as_str()) {
            return kind;
        }
        let kind = name.0.leak();
        kinds.insert(kind);
        kind
    }
}

#[derive(Default)]
struct VariantName(String);

impl Write for VariantName {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        for letter in text.chars() {
            match letter {
                '(' if self.0 == "Internal" => self.0.clear(),
                _ if letter.is_alphanumeric() || letter == '_' => self.0.push(letter),
                _ => return Err(fmt::Error),
            }
        }
        Ok(())
    }
}
