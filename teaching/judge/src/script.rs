//! A small cluster that a test drives action by action. If a claim fails, the feedback shows those actions.
use std::{cell::RefCell, collections::BTreeMap};

use synod_lab::{
    Answer, Caller, ClientId, ConfigOf, Counterexample, Effect, Message, Node, NodeId, Nodes, Observer,
    Place, Simulated, Step, StepKind, Violation,
    counterexample::{Course, actions::Line, nothing, replay::Until},
    simulator::{
        DynObserver,
        untimed::{Action, Address, World},
    },
};

use crate::{CLAIM, Story, Verdict, trial::subject};

/// The result of an action of a script. The error says what was expected.
pub type Done<T = ()> = Result<T, String>;

/// Runs a script on a cluster of `nodes` nodes. The invariants are checked after each action, and the consistency guarantee at the end.
///
/// # Errors
/// Feedback that shows all actions, up to the first violation or the first error of `direct`.
pub fn script<A: Simulated>(
    nodes: u32,
    config: ConfigOf<A>,
    direct: impl FnOnce(&mut Script<'_, A::Node>) -> Done,
) -> Verdict {
    let node = serde_json::to_value(&config).map_err(|error| error.to_string())?;
    let outputs =
        RefCell::new(Outputs { messages: Vec::new(), answers: Vec::new(), effects: BTreeMap::new() });
    let observers = RefCell::new((&outputs, A::invariants()));
    let world = World::new(nodes, config, &observers as DynObserver<'_, A::Node>);
    let mut script = Script { world, outputs: &outputs, lines: Vec::new() };
    let expected = direct(&mut script).err().map(|why| Violation::new(CLAIM, why));
    // Replay the actions to check the consistency guarantee. `nothing` is a placeholder for the violation.
    let course = Course::Actions(script.lines);
    let played = Counterexample { seed: None, nodes, node, violation: nothing("a script"), course };
    let replayed = (subject::<A>().replay)(&played, Until::default()).map_err(|error| error.to_string())?;
    match replayed.violation.or(expected) {
        Some(violation) => Err(Story::of(subject::<A>(), Counterexample { violation, ..played })),
        None => Ok(()),
    }
}

/// A cluster in which nothing happens unless the script says so. Nodes are named by their numbers, and clients by theirs, from 1 on in the
/// order of their first calls. An answer reaches its client at once.
pub struct Script<'a, N: Node> {
    world: World<N, DynObserver<'a, N>>,
    outputs: &'a RefCell<Outputs<N>>,
    /// The actions so far, for the replay and the feedback.
    lines: Vec<Line>,
}

/// The outputs of nodes that are still in flight, oldest first.
struct Outputs<N: Node> {
    /// Each has its sender and its receiver.
    messages: Vec<(u32, u32, N::Message)>,
    answers: Vec<(NodeId, Caller)>,
    /// The effects of each node's latest step.
    effects: BTreeMap<u32, Vec<Effect<N>>>,
}

impl<N: Node> Observer<N> for Outputs<N> {
    fn observe(&mut self, step: &Step<'_, N>, _: Nodes<'_, N>) -> Result<(), Violation> {
        let Place::Node(from) = step.place else { return Ok(()) };
        if let StepKind::Handled { effects, .. } = &step.what {
            self.effects.insert(from.0, effects.to_vec());
        }
        for effect in step.what.effects() {
            match effect {
                Effect::Send(to, message) => self.messages.push((from.0, to.0, message.clone())),
                Effect::Reply(caller, Answer::Done(_)) => self.answers.push((from, *caller)),
                _ => {}
            }
        }
        Ok(())
    }
}

/// [`Script::settle_if`] gives up after this many messages.
const MAX_DELIVERIES: usize = 300;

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
        let is_up = self.world.nodes().get(NodeId(to)).is_some();
        self.act(&if is_up { Action::Deliver(address) } else { Action::Drop(address) }).map(drop)
    }

    /// Delivers the oldest message of this kind, and keeps a copy in flight.
    pub fn deliver_a_copy(&mut self, from: u32, to: u32, kind: &'static str) -> Done {
        let address = self.oldest(from, to, kind, true)?;
        self.must(&Action::Deliver(address), format!("n{to} is down"))
    }

    /// Delivers the newest message of this kind, ahead of the others.
    pub fn deliver_newest(&mut self, from: u32, to: u32, kind: &'static str) -> Done {
        // `oldest` only checks that such a message exists, and leaves it in flight. `older: 0` then addresses the newest.
        let address = Address { older: 0, again: false, ..self.oldest(from, to, kind, true)? };
        let is_match = |it: &(u32, u32, N::Message)| (it.0, it.1, it.2.kind()) == (from, to, kind);
        let newest = self.outputs.borrow().messages.iter().rposition(is_match);
        if let Some(index) = newest {
            self.outputs.borrow_mut().messages.remove(index);
        }
        self.must(&Action::Deliver(address), format!("n{to} is down"))
    }

    /// Drops the oldest message of this kind.
    pub fn lose(&mut self, from: u32, to: u32, kind: &'static str) -> Done {
        let address = self.oldest(from, to, kind, false)?;
        self.act(&Action::Drop(address)).map(drop)
    }

    /// Drops all messages in flight. The feedback has no rows for them.
    pub fn forget_messages(&mut self) {
        self.outputs.borrow_mut().messages.clear();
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
            let messages = &self.outputs.borrow().messages.clone();
            let Some((from, to, message)) = messages.iter().find(|(from, to, _)| arrives(*from, *to)) else {
                return Ok(());
            };
            self.deliver(*from, *to, message.kind())?;
        }
        Err(format!("the nodes should stop sending, but still do after {MAX_DELIVERIES} deliveries"))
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

    /// Returns the address of the oldest message of this kind on a link. `older` counts back from the newest such message. With `again`,
    /// the message also stays in flight.
    fn oldest(&mut self, from: u32, to: u32, kind: &'static str, again: bool) -> Done<Address> {
        let messages = &mut self.outputs.borrow_mut().messages;
        let is_match = |it: &(u32, u32, N::Message)| (it.0, it.1, it.2.kind()) == (from, to, kind);
        let index = messages.iter().position(is_match);
        let index =
            index.ok_or_else(|| format!("n{from} should have sent n{to} a message of the kind {kind}"))?;
        let older = messages.iter().filter(|it| is_match(it)).count() as u32 - 1;
        if !again {
            messages.remove(index);
        }
        Ok(Address { older, again, ..Address::new(Place::Node(NodeId(from)), Place::Node(NodeId(to)), kind) })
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
    pub fn expect(&self, holds: bool, claim: &str) -> Done {
        if holds { Ok(()) } else { Err(claim.to_owned()) }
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
