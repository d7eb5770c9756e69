//! A small cluster that a test drives action by action. If a claim fails, the feedback shows those actions.
//!
//! Correct solutions differ in how many messages they send. A script for students' code therefore moves all
//! messages of a kind ([`Script::deliver_all`], [`Script::lose_all`]) and claims outcomes
//! ([`Script::run_until`]). It picks a single message only where the claim is about that one, such as the
//! first that leaves before a crash.
//!
//! To check that a record is written before a message, call `hold_answers`, `deliver` and then `crash`.
//! Without the first, a later copy or an answer would make the record durable.
use std::{cell::RefCell, collections::BTreeMap};

use synod_lab::{
    Answer, Caller, ClientId, ConfigOf, Counterexample, Effect, Input, Message, Node, NodeId, Nodes,
    Observer, Place, Simulated, Step, StepKind, Violation,
    counterexample::{Schedule, actions::Line, no_violation, replay::Until},
    protocol::Time,
    simulator::{
        DynObserver,
        untimed::{Action, Address, UntimedCluster},
    },
};

use crate::{CLAIM, Story, Verdict, flood::FLOOD, trial::subject};

/// The result of an action of a script. The error says what was expected.
pub type Done<T = ()> = Result<T, String>;

/// Runs a script on a cluster of `nodes` nodes. The invariants are checked after each action, and the
/// consistency guarantee at the end.
///
/// # Errors
/// Feedback that shows all actions, up to the first violation or the first error of `direct`.
pub fn script<A: Simulated>(
    nodes: u32,
    config: ConfigOf<A>,
    direct: impl FnOnce(&mut Script<'_, A::Node>) -> Done,
) -> Verdict {
    let node = serde_json::to_value(&config).map_err(|error| error.to_string())?;
    let outputs = RefCell::new(Outputs {
        messages: Vec::new(),
        answers: Vec::new(),
        effects: BTreeMap::new(),
        timers: BTreeMap::new(),
        received: Vec::new(),
    });
    let observers = RefCell::new((&outputs, A::invariants()));
    let world = UntimedCluster::new(nodes, config, &observers as DynObserver<'_, A::Node>);
    let mut script =
        Script { world, outputs: &outputs, lines: Vec::new(), is_flooded: false, holds_answers: false };
    let failure = direct(&mut script).err();
    let expected = failure.map(|why| Violation::new(if script.is_flooded { FLOOD } else { CLAIM }, why));
    // Replay the actions to check the consistency guarantee.
    let schedule = Schedule::Actions(script.lines);
    let played =
        Counterexample { seed: None, nodes, node, violation: no_violation("a script"), course: schedule };
    let replayed = (subject::<A>().replay)(&played, Until::default()).map_err(|error| error.to_string())?;
    match replayed.violation.or(expected) {
        Some(violation) => Err(Story::of(subject::<A>(), Counterexample { violation, ..played })),
        None => Ok(()),
    }
}

/// A cluster in which nothing happens unless the script says so. Nodes are named by their numbers, and
/// clients by theirs, from 1 on in the order of their first calls. An answer reaches its client at once,
/// unless the script has called [`Script::hold_answers`].
pub struct Script<'a, N: Node> {
    world: UntimedCluster<N, DynObserver<'a, N>>,
    outputs: &'a RefCell<Outputs<N>>,
    /// The actions so far, for the replay and the feedback.
    lines: Vec<Line>,
    /// Whether [`Script::settle_if`] has given up.
    is_flooded: bool,
    /// Whether answers to clients stay in flight.
    holds_answers: bool,
}

/// The outputs of nodes that are still in flight, oldest first.
struct Outputs<N: Node> {
    /// Each has its sender and its receiver.
    messages: Vec<(u32, u32, N::Message)>,
    answers: Vec<(NodeId, Caller)>,
    /// The effects of each node's latest step.
    effects: BTreeMap<u32, Vec<Effect<N>>>,
    /// The timers that are set, by their nodes, with the earliest time at which each may fire.
    timers: BTreeMap<(u32, N::Timer), Time>,
    /// The messages that have arrived, each with its receiver.
    received: Vec<(u32, N::Message)>,
}

impl<N: Node> Observer<N> for Outputs<N> {
    fn observe(&mut self, step: &Step<'_, N>, _: Nodes<'_, N>) -> Result<(), Violation> {
        let Place::Node(from) = step.place else { return Ok(()) };
        match &step.what {
            StepKind::Handled { input, effects, .. } => {
                self.effects.insert(from.0, effects.to_vec());
                if let Input::Timer(timer) = **input {
                    self.timers.remove(&(from.0, timer));
                }
                if let Input::Message(_, message) = &**input {
                    self.received.push((from.0, message.clone()));
                }
            }
            StepKind::Crashed { .. } => self.timers.retain(|(node, _), _| *node != from.0),
            _ => {}
        }
        for effect in step.what.effects() {
            match effect {
                Effect::Send(to, message) => self.messages.push((from.0, to.0, message.clone())),
                Effect::Reply(caller, Answer::Done(_)) => self.answers.push((from, *caller)),
                Effect::SetTimer(timer, after) => {
                    self.timers.insert((from.0, *timer), step.at.after(after.start));
                }
                Effect::CancelTimer(timer) => {
                    self.timers.remove(&(from.0, *timer));
                }
                _ => {}
            }
        }
        Ok(())
    }
}

/// [`Script::settle_if`] gives up after this many messages.
const MAX_DELIVERIES: usize = 1_000;

/// [`Script::settle_twice`] copies at most this many messages.
const MAX_COPIES: usize = 100;

/// [`Script::run_until`] gives up after this many timers.
const MAX_TIMEOUTS: usize = 300;

/// Actions.
impl<N: Node> Script<'_, N> {
    /// Fires a timer of this node. The timer must be set.
    pub fn fire(&mut self, node: u32, timer: N::Timer) -> Done {
        let action = Action::Fire { node: NodeId(node), timer };
        self.must(&action, format!("the timer {timer:?} of n{node} should fire next, and it is not set"))
    }

    /// Starts a client's next call, and delivers the request.
    pub fn call(&mut self, client: u32, via: u32, request: N::Request) -> Done {
        let action = Action::Request { client: ClientId(client), via: NodeId(via), request, arrives: true };
        self.must(&action, format!("there is no n{via}"))
    }

    /// Retries a client's open call.
    pub fn retry(&mut self, client: u32, via: u32) -> Done {
        let action = Action::Retry { client: ClientId(client), via: NodeId(via), arrives: true };
        self.must(&action, format!("c{client} should still wait for its answer"))
    }

    /// Delivers the oldest message of this kind. It is lost if its receiver is down.
    pub fn deliver(&mut self, from: u32, to: u32, kind: &'static str) -> Done {
        let address = self.oldest(from, to, kind, false)?;
        self.arrive(to, address)
    }

    /// Delivers all messages of this kind that are in flight on a link, the oldest first. There must be at
    /// least one.
    pub fn deliver_all(&mut self, from: u32, to: u32, kind: &'static str) -> Done {
        let count = self.positions(from, to, kind).len();
        (0..count.max(1)).try_for_each(|_| self.deliver(from, to, kind))
    }

    /// Does the same where a correct solution may also send no such message.
    pub fn deliver_any(&mut self, from: u32, to: u32, kind: &'static str) -> Done {
        let count = self.positions(from, to, kind).len();
        (0..count).try_for_each(|_| self.deliver(from, to, kind))
    }

    /// Delivers the oldest message of this kind, and then each equal one that was in flight with it. The
    /// others stay in flight.
    pub fn deliver_with_repeats(&mut self, from: u32, to: u32, kind: &'static str) -> Done {
        let mut of_kind = self.on_the_way(from, to);
        of_kind.retain(|message| message.kind() == kind);
        self.deliver(from, to, kind)?;
        let mut skipped = 0;
        for message in &of_kind[1..] {
            if *message == of_kind[0] {
                let address = self.nth_oldest(from, to, kind, skipped, false)?;
                self.arrive(to, address)?;
            } else {
                skipped += 1;
            }
        }
        Ok(())
    }

    /// Delivers the oldest message of this kind, and keeps a copy in flight.
    pub fn deliver_a_copy(&mut self, from: u32, to: u32, kind: &'static str) -> Done {
        let address = self.oldest(from, to, kind, true)?;
        self.must(&Action::Deliver(address), format!("n{to} is down"))
    }

    /// Delivers the newest message of this kind, ahead of the others.
    pub fn deliver_newest(&mut self, from: u32, to: u32, kind: &'static str) -> Done {
        let newest = self.positions(from, to, kind).len().saturating_sub(1);
        let address = self.nth_oldest(from, to, kind, newest, false)?;
        self.must(&Action::Deliver(address), format!("n{to} is down"))
    }

    /// Drops the oldest message of this kind.
    pub fn lose(&mut self, from: u32, to: u32, kind: &'static str) -> Done {
        let address = self.oldest(from, to, kind, false)?;
        self.act(&Action::Drop(address)).map(drop)
    }

    /// Drops all messages of this kind that are in flight on a link, if there are any.
    pub fn lose_all(&mut self, from: u32, to: u32, kind: &'static str) -> Done {
        let count = self.positions(from, to, kind).len();
        (0..count).try_for_each(|_| self.lose(from, to, kind))
    }

    /// Drops all messages in flight. The feedback has no rows for them.
    pub fn forget_messages(&mut self) {
        self.outputs.borrow_mut().messages.clear();
    }

    /// Keeps all later answers to clients in flight. An answer that arrives makes the records before it
    /// durable, which would hide a message that was sent before those records.
    pub fn hold_answers(&mut self) {
        self.holds_answers = true;
    }

    /// Delivers messages in the order in which they were sent, until none is in flight.
    pub fn settle(&mut self) -> Done {
        self.settle_if(|_, _| true)
    }

    /// Does the same for messages between these nodes. The others stay in flight.
    pub fn settle_among(&mut self, nodes: &[u32]) -> Done {
        self.settle_if(|from, to| nodes.contains(&from) && nodes.contains(&to))
    }

    /// Does the same for messages whose sender and receiver `arrives` accepts.
    pub fn settle_if(&mut self, arrives: impl Fn(u32, u32) -> bool) -> Done {
        for _ in 0..MAX_DELIVERIES {
            let next = self.outputs.borrow().messages.iter().find(|it| arrives(it.0, it.1)).cloned();
            let Some((from, to, message)) = next else { return Ok(()) };
            self.deliver(from, to, message.kind())?;
        }
        self.is_flooded = true;
        Err(format!("the nodes should stop sending, but still do after {MAX_DELIVERIES} deliveries"))
    }

    /// Settles, and then delivers a late copy of each message that has arrived, and whatever those cause. All
    /// nodes must be up.
    pub fn settle_twice(&mut self) -> Done {
        let mut arrived = Vec::new();
        while arrived.len() < MAX_COPIES {
            let messages = self.outputs.borrow().messages.clone();
            let Some(next) = messages.iter().position(|it| !arrived.contains(it)) else { break };
            arrived.push(messages[next].clone());
            let (from, to, ref message) = messages[next];
            let nth = self.positions(from, to, message.kind()).partition_point(|position| *position < next);
            let address = self.nth_oldest(from, to, message.kind(), nth, true)?;
            self.must(&Action::Deliver(address), format!("n{to} is down"))?;
        }
        self.settle()
    }

    /// Runs the cluster without faults until `condition` is true, and fails with `claim` if that does not
    /// happen. All messages arrive, and whenever none is in flight, the timer that is due first fires.
    pub fn run_until(&mut self, condition: impl Fn(&Self) -> bool, claim: &str) -> Done {
        self.settle()?;
        for _ in 0..MAX_TIMEOUTS {
            let due = self.outputs.borrow().timers.iter().min_by_key(|(_, at)| **at).map(|(timer, _)| *timer);
            let Some((node, timer)) = due.filter(|_| !condition(self)) else { break };
            self.fire(node, timer)?;
            self.settle()?;
        }
        self.expect(condition(self), claim)
    }

    /// Runs the cluster without faults until this client has the answer to its call.
    pub fn await_answer(&mut self, client: u32) -> Done {
        let claim = format!("nothing fails in this run, so c{client} should be answered");
        self.run_until(|cluster| cluster.answer(client).is_some(), &claim)
    }

    /// Crashes a node, and restarts it with all its records.
    pub fn restart(&mut self, node: u32) -> Done {
        self.crash(node, 0)?;
        self.boot(node)
    }

    /// Crashes a node. It loses its last `lose` records, unless a message that has arrived relied on them.
    pub fn crash(&mut self, node: u32, lose: u64) -> Done {
        self.must(&Action::Crash { node: NodeId(node), lose }, format!("n{node} is down already"))
    }

    /// Restarts a node that is down.
    pub fn boot(&mut self, node: u32) -> Done {
        self.must(&Action::Boot { node: NodeId(node) }, format!("n{node} is up already"))
    }

    /// Returns where the messages of this kind on a link are among all that are in flight.
    fn positions(&self, from: u32, to: u32, kind: &str) -> Vec<usize> {
        let messages = &self.outputs.borrow().messages;
        let of_kind =
            messages.iter().enumerate().filter(|(_, it)| (it.0, it.1, it.2.kind()) == (from, to, kind));
        of_kind.map(|(position, _)| position).collect()
    }

    fn oldest(&mut self, from: u32, to: u32, kind: &'static str, again: bool) -> Done<Address> {
        self.nth_oldest(from, to, kind, 0, again)
    }

    /// Takes a message of this kind off a link, and returns its address. `nth` counts from the oldest such
    /// message, and the address counts back from the newest. With `again`, the message also stays in flight.
    fn nth_oldest(
        &mut self,
        from: u32,
        to: u32,
        kind: &'static str,
        nth: usize,
        again: bool,
    ) -> Done<Address> {
        let positions = self.positions(from, to, kind);
        let position = positions
            .get(nth)
            .ok_or_else(|| format!("n{from} should have sent n{to} a message of the kind {kind}"))?;
        let messages = &mut self.outputs.borrow_mut().messages;
        let message = messages.remove(*position);
        if again {
            // The world puts a copy behind the other messages of its link, and addresses count in that order.
            messages.insert(positions[positions.len() - 1], message);
        }
        let older = (positions.len() - 1 - nth) as u32;
        Ok(Address { older, again, ..Address::new(Place::Node(NodeId(from)), Place::Node(NodeId(to)), kind) })
    }

    /// Delivers a message, or loses it if its receiver is down.
    fn arrive(&mut self, to: u32, address: Address) -> Done {
        let is_up = self.world.nodes().get(NodeId(to)).is_some();
        self.act(&if is_up { Action::Deliver(address) } else { Action::Drop(address) }).map(drop)
    }

    fn must(&mut self, action: &Action<N>, otherwise: String) -> Done {
        if self.act(action)? { Ok(()) } else { Err(otherwise) }
    }

    /// Returns whether the action could happen.
    fn act(&mut self, action: &Action<N>) -> Done<bool> {
        let could = self.world.act(action);
        if could {
            let json = serde_json::to_string(action).map_err(|error| error.to_string())?;
            self.lines.push(Line { json, text: action.to_string() });
        }
        if let Some(violation) = self.world.violation() {
            return Err(violation.to_string());
        }
        if self.holds_answers {
            return Ok(could);
        }

        let answers = std::mem::take(&mut self.outputs.borrow_mut().answers);
        for (from, caller) in answers {
            let address = Address::new(Place::Node(from), Place::Client(caller.client), Address::ANSWER);
            self.act(&Action::Deliver(address))?;
        }
        Ok(could)
    }
}

/// Observations.
impl<N: Node> Script<'_, N> {
    /// Fails with `claim` unless it holds.
    pub fn expect(&self, condition: bool, claim: &str) -> Done {
        if condition { Ok(()) } else { Err(claim.to_owned()) }
    }

    /// Returns the state of a node.
    ///
    /// # Panics
    /// The node is down.
    pub fn node(&self, node: u32) -> &N {
        self.world.nodes().get(NodeId(node)).expect("a script looks only at nodes that are up")
    }

    /// Returns the messages that are in flight between two nodes, the oldest first.
    pub fn on_the_way(&self, from: u32, to: u32) -> Vec<N::Message> {
        let messages = &self.outputs.borrow().messages;
        messages.iter().filter(|it| (it.0, it.1) == (from, to)).map(|it| it.2.clone()).collect()
    }

    /// Returns all messages that this node has received, in the order of their arrival. With them, a claim
    /// can tell a fault of the receiver from a fault of the sender.
    pub fn received(&self, node: u32) -> Vec<N::Message> {
        let received = &self.outputs.borrow().received;
        received.iter().filter(|it| it.0 == node).map(|it| it.1.clone()).collect()
    }

    /// Returns the effects of the latest message, timer or call that this node has handled.
    pub fn effects(&self, node: u32) -> Vec<Effect<N>> {
        self.outputs.borrow().effects.get(&node).cloned().unwrap_or_default()
    }

    /// Returns the answer to this client's latest call, if it has one.
    pub fn answer(&self, client: u32) -> Option<&N::Response> {
        let client = self.world.caller(ClientId(client));
        let call = self.world.calls().iter().rev().find(|call| call.client == client)?;
        call.returned.as_ref().map(|(_, response)| response)
    }
}
