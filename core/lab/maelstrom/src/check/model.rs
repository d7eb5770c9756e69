//! Wraps an external program as a [`Node`] of the model checker, for `synod maelstrom check`.
//!
//! The program runs in the stepped mode: it takes a state and one input, and returns the new state and its
//! effects. `StepCache` calls it, remembers the results, and interns states, messages and records as
//! `TextId`s. A `Node` is plain data and cannot hold a process, so the search runs on one thread, and finds
//! the cache in [`SEARCH_CONTEXT`].
use std::{cell::RefCell, collections::HashMap, rc::Rc, time::Duration};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use synod_lab_programs::stepped::live_records;
use synod_model_check::{Call, Moment, Seen, Watch};
use synod_protocol::{
    Answer, Caller, ClientId, Durable, Effect, Effects, Message, Never, Node, NodeId, Violation,
};

use super::{
    clients::Clients,
    steps::{Input, Sent, StepCache, StepOutcome, TextId},
};

/// The property that a step breaks if the program fails in it, or cannot be checked.
pub(super) const STEP_FAILS: &str = "Every step ends well";
/// The property that a node breaks if it does not answer its last read, which leaves the verdict open.
pub(super) const NO_LAST_READ: &str = "Every node answers its last read";

/// A pseudo-record that says that a node has sent a request. The node libraries derive `msg_id` from the
/// clock at `init`, so each such record advances the clock of the next boot by a second, and no id is reused
/// after a restart.
const SENT_A_REQUEST: TextId = TextId::MAX;

/// The client that sends `init` and the workload's setup. Its calls are not part of the history.
const SETUP_CLIENT: u32 = 0;

/// The clock in nanoseconds and the surviving records, which a program gets with `init` and with no other
/// message.
type BootInput = (u64, TextId);

thread_local! {
    pub(super) static SEARCH_CONTEXT: RefCell<Option<SearchContext>> = const { RefCell::new(None) };
}

/// Everything that a search needs besides its states.
pub(super) struct SearchContext {
    pub(super) steps: StepCache,
    /// The workload's side of the check, including its setup request and its last read.
    pub(super) clients: Clients,
    /// Caches the results of `judge`, by its arguments.
    pub(super) verdicts: HashMap<(Vec<Operation>, Vec<NodeState>), Result<(), Violation>>,
}

pub(super) fn with_context<T>(work: impl FnOnce(&mut SearchContext) -> T) -> T {
    SEARCH_CONTEXT
        .with_borrow_mut(|context| work(context.as_mut().expect("a search is running on this thread")))
}

/// One call of a client. Its times are positions in the order of all calls and returns.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Operation {
    pub(super) client: u32,
    pub(super) request: TextId,
    pub(super) called: u64,
    pub(super) returned: Option<(u64, TextId)>,
    /// The node, if this is one of the last reads. The checker's history does not keep the nodes of other
    /// calls.
    pub(super) last_read_of: Option<usize>,
}

/// One node of the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct NodeState {
    index: usize,
    /// The JSON state that the program returned from this node's last step.
    state: TextId,
    /// The names of the timers that are set, in the order of their numbers.
    pub(super) timers: Vec<TextId>,
    has_failed: bool,
}

impl NodeState {
    /// Handles a message. A step without an outcome changes nothing, except that the first failure marks its
    /// node.
    pub(super) fn take_step(
        &mut self,
        steps: &mut StepCache,
        message: TextId,
        boot: Option<BootInput>,
    ) -> Option<Rc<StepOutcome>> {
        let input = Input { node: self.index, state: self.state, message, boot };
        let outcome = steps.take_step(input);
        // The cache keeps the first step in which the program failed, with its input.
        self.has_failed |= steps.failure.as_ref().is_some_and(|failure| failure.input == input);
        let outcome = outcome?;
        self.state = outcome.state;
        for &(name, is_set) in &outcome.timers {
            self.timers.retain(|other| *other != name);
            if is_set {
                self.timers.insert(self.timers.partition_point(|other| *other < name), name);
            }
        }
        Some(outcome)
    }

    /// Unsets a timer, and returns the message that says that it expired.
    pub(super) fn expire(&mut self, steps: &mut StepCache, timer: TextId) -> TextId {
        self.timers.retain(|other| *other != timer);
        let body = json!({"type": "timer", "name": steps.text(timer)});
        let sender = "synod";
        steps.message(sender, &body)
    }

    pub(super) fn verdict(&self) -> Result<(), Violation> {
        if self.has_failed { Err(Violation::new(STEP_FAILS, "")) } else { Ok(()) }
    }

    /// Takes a step, and converts its outcome to the model checker's effects.
    fn handle(
        &mut self,
        steps: &mut StepCache,
        message: TextId,
        boot: Option<BootInput>,
        out: &mut Effects<NodeState>,
    ) {
        let Some(outcome) = self.take_step(steps, message, boot) else { return };
        // The records come first and as one, because the stepped mode makes them durable together, before any
        // message leaves.
        for record in outcome.records.into_iter().chain(outcome.sends_request.then_some(SENT_A_REQUEST)) {
            out.persist(record);
        }
        for &(name, is_set) in &outcome.timers {
            if is_set {
                // The model checker may fire a timer at any moment, so this duration is arbitrary.
                out.set_timer(name, Duration::from_millis(1)..Duration::from_millis(2));
            } else {
                out.cancel_timer(name);
            }
        }
        for sent in &outcome.sent {
            match *sent {
                Sent::Message { to, message } => out.send(NodeId(to as u32 + 1), Envelope(message)),
                Sent::Reply { client: SETUP_CLIENT, .. } => {}
                Sent::Reply { client, call, body } => {
                    let via = NodeId(self.index as u32 + 1);
                    out.reply(Caller { client: ClientId(client), number: call, via }, body);
                }
            }
        }
    }
}

/// Returns the message that carries a client's request.
pub(super) fn request_message(steps: &mut StepCache, client: u32, call: u64, mut body: Value) -> TextId {
    body["msg_id"] = call.into();
    steps.message(&format!("c{client}"), &body)
}

/// A message between nodes: the interned JSON of its `src` and `body`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Envelope(pub(super) TextId);

impl Message for Envelope {
    fn kind(&self) -> &'static str {
        "message"
    }
}

/// The records of each step that wrote any.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Disk(Vec<TextId>);

impl Durable for Disk {
    type Record = TextId;
    fn apply(&mut self, record: &TextId) {
        self.0.push(*record);
    }
}

impl Node for NodeState {
    type Config = ();
    type Message = Envelope;
    type Timer = TextId;
    type Request = TextId;
    type Response = TextId;
    type Event = Never;
    type Record = TextId;
    type Durable = Disk;
    type View = ();

    fn boot(id: NodeId, (): &(), disk: Disk, out: &mut Effects<NodeState>) -> NodeState {
        with_context(|SearchContext { steps, clients, .. }| {
            let mut now = 0;
            let mut records = Vec::new();
            for id in disk.0 {
                match id {
                    SENT_A_REQUEST => now += 1_000_000_000,
                    _ => records.extend(steps.text(id).lines().map(str::to_owned)),
                }
            }
            let from_last_snapshot = live_records(&records);
            let mut boot = Some((now, steps.intern_text(&from_last_snapshot)));
            let index = id.0 as usize - 1;
            let mut node =
                NodeState { index, state: steps.intern(Value::Null), timers: Vec::new(), has_failed: false };
            let init = json!({"type": "init", "node_id": steps.names[index], "node_ids": steps.names});
            for (body, call) in [init].into_iter().chain(clients.setup.clone()).zip(1..) {
                let message = request_message(steps, SETUP_CLIENT, call, body);
                node.handle(steps, message, boot.take(), out);
            }
            node
        })
    }

    fn on_message(&mut self, _: NodeId, message: &Envelope, out: &mut Effects<NodeState>) {
        with_context(|context| self.handle(&mut context.steps, message.0, None, out));
    }

    fn on_timer(&mut self, timer: TextId, out: &mut Effects<NodeState>) {
        with_context(|SearchContext { steps, .. }| {
            let message = self.expire(steps, timer);
            self.handle(steps, message, None, out);
        });
    }

    fn on_request(&mut self, from: Caller, body: &TextId, out: &mut Effects<NodeState>) {
        with_context(|SearchContext { steps, clients, .. }| {
            let body = steps.value(*body);
            // The request's type is noted as not yet served, because the search prunes a request that the
            // node ignores, and no history would show it.
            let is_served = false;
            clients.note_request(body["type"].as_str().unwrap_or_default(), is_served);
            let message = request_message(steps, from.client.0, from.number, body);
            self.handle(steps, message, None, out);
        });
    }

    fn view(&self) {}
}

/// Reports a step that failed, and checks the last reads in every quiet state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Invariants;

impl Watch<NodeState> for Invariants {
    // This watch has one invariant (`ALWAYS`), and no coverage goals (`SOMETIMES`).
    const ALWAYS: &'static [&'static str] = &[STEP_FAILS];
    const SOMETIMES: &'static [&'static str] = &[];
    const JUDGES_QUIET_STATES: bool = true;

    fn watch(&mut self, moment: &Moment<'_, NodeState>, _: &mut Seen) -> Result<(), Violation> {
        let node_after_step = &moment.after;
        node_after_step.verdict()?;

        // Later steps may answer a forwarded copy of the request, so only this one must agree with itself.
        let Some(synod_protocol::Input::Request(caller, _)) = moment.input else { return Ok(()) };
        let mut replies = Vec::new();
        for effect in moment.effects {
            if let Effect::Reply(to, Answer::Done(body)) = effect
                && to == caller
            {
                replies.push(*body);
            }
        }
        with_context(|context| context.clients.compare_replies(&context.steps, &replies))
            .map_err(|finding| Violation::named(finding.into(), String::new()))
    }

    fn quiet(
        &self,
        nodes: &mut dyn Iterator<Item = &NodeState>,
        calls: &[Call<'_, NodeState>],
    ) -> Result<(), Violation> {
        // Histories are otherwise checked only when a call returns, which would miss a type of request that
        // never gets a reply.
        let has_last_read = with_context(|context| context.clients.last_read.is_some());
        judge(calls, nodes.filter(|_| has_last_read).cloned().collect())
    }
}

/// Checks a history with the workload's checker. If there are nodes, they first recover and answer the last
/// reads.
pub(super) fn judge(calls: &[Call<'_, NodeState>], nodes: Vec<NodeState>) -> Result<(), Violation> {
    let operation = |call: &Call<'_, NodeState>| Operation {
        client: call.client.0,
        request: *call.request,
        called: call.called,
        returned: call.returned.map(|(at, body)| (at, *body)),
        last_read_of: None,
    };
    let key = (calls.iter().map(operation).collect::<Vec<_>>(), nodes);
    with_context(|context| {
        if let Some(verdict) = context.verdicts.get(&key) {
            return verdict.clone();
        }
        let (history, nodes) = &key;
        let verdict = super::ending::judge(context, history, nodes);
        context.verdicts.insert(key, verdict.clone());
        verdict
    })
}
