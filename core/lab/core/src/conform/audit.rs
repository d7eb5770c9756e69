//! Checks the parts of a recorded run that trace validation against a TLA+ spec cannot see.
//!
//! The spec sees only events, received messages, and each node's view (the part of its state that traces
//! record). The audit also checks that:
//!
//! - every received message, request or response was really sent;
//! - the records that a node wrote to its disk add up to the state in its view;
//! - the responses to clients are correct, according to the algorithm's [`Judge`].
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    fmt,
    hash::{DefaultHasher, Hash, Hasher},
};

use serde::Serialize;
use synod_protocol::{
    Answer, Caller, ClientId, Durable, Effect, Event, Input, Message, Node, NodeId, Place, Step, StepKind,
    liars::Liars,
};

use super::Conforms;

/// Checks the contents of an algorithm's records and replies. It receives each effect of a run, in order.
pub trait Judge<N: Node> {
    /// # Errors
    /// Describes the wrong effect in a phrase that follows the node's name:
    /// `answers c1#4 before it is committed`.
    fn effect(&mut self, at: &Context<'_, N>, effect: &Effect<N>) -> Result<(), String>;

    /// Handles the end of a step. `at` holds the disk after the step.
    fn stepped(&mut self, at: &Context<'_, N>) {
        let _ = at;
    }

    /// Handles a crash that kept only the node's first `survived` records. Responses that followed a lost
    /// record were never sent.
    fn crashed(&mut self, node: NodeId, survived: u64) {
        let _ = (node, survived);
    }
}

/// The step and the node state in which an effect occurred.
#[derive(Debug)]
#[non_exhaustive]
pub struct Context<'a, N: Node> {
    /// The node that produced the effect.
    pub node: NodeId,
    /// The input of the step, or `None` for a boot.
    pub input: Option<&'a Input<N>>,
    /// The last event of this step that began an action of the spec, up to and including the effect.
    pub action: Option<&'a N::Event>,
    /// The fold of the node's records before the effect, synced or not.
    pub disk: &'a N::Durable,
    /// How many records `disk` contains.
    pub records: u64,
    /// The node's view after the step.
    pub view: &'a N::View,
    requests: &'a Requests<N>,
}

/// The requests that nodes have received, by client and call number.
type Requests<N> = BTreeMap<(ClientId, u64), Vec<<N as Node>::Request>>;

impl<'a, N: Node> Context<'a, N> {
    /// Returns the requests that nodes have received under this call number. A correct client makes only one.
    pub fn asked(&self, client: ClientId, number: u64) -> &'a [N::Request] {
        self.requests.get(&(client, number)).map_or(&[], Vec::as_slice)
    }
}

/// Why a step is wrong.
pub(super) enum Breach {
    /// The step breaks a rule for all nodes and harnesses, such as that only sent messages arrive, or that an
    /// action writes before it sends. No fault excuses this.
    Contract(String),
    /// The step violates a guarantee of the algorithm.
    Guarantee(String),
}

/// Tracks the disks, requests and sent messages of a run of the algorithm `A`.
pub(super) struct Audit<A: Conforms> {
    judge: Option<Box<dyn Judge<A::Node>>>,
    disks: BTreeMap<NodeId, Disk<A::Node>>,
    requests: Requests<A::Node>,
    /// The digests of all messages with their senders and addressees, and of all results with their calls.
    sent_digests: BTreeSet<u64>,
    /// The digests of each call's requests. A trace of real nodes has no steps of clients, and so none.
    called: BTreeMap<(ClientId, u64), Vec<u64>>,
    /// Byzantine nodes may send anything, and the checker does not see their effects.
    pub(super) liars: Liars,
}

struct Disk<N: Node> {
    /// The fold of the synced records, and their number.
    durable: N::Durable,
    synced: u64,
    unsynced: VecDeque<N::Record>,
    /// The fold of all records.
    written: N::Durable,
}

impl<N: Node> Default for Disk<N> {
    fn default() -> Self {
        Disk {
            durable: Default::default(),
            synced: 0,
            unsynced: VecDeque::new(),
            written: Default::default(),
        }
    }
}

impl<N: Node> Disk<N> {
    fn records(&self) -> u64 {
        self.synced + self.unsynced.len() as u64
    }

    fn sync(&mut self, records: u64) -> Result<(), Breach> {
        if records > self.records() {
            let why = format!("has {records} records on its disk, and wrote only {}", self.records());
            return Err(Breach::Contract(why));
        }
        for record in self.unsynced.drain(..records.saturating_sub(self.synced) as usize) {
            self.durable.apply(&record);
            self.synced += 1;
        }
        Ok(())
    }
}

impl<A: Conforms> Default for Audit<A> {
    fn default() -> Self {
        Audit {
            judge: A::judge(),
            disks: BTreeMap::new(),
            requests: BTreeMap::new(),
            sent_digests: BTreeSet::new(),
            called: BTreeMap::new(),
            liars: Liars::default(),
        }
    }
}

impl<A: Conforms> fmt::Debug for Audit<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Audit").finish_non_exhaustive()
    }
}

impl<A: Conforms> Audit<A> {
    /// Audits the next step. The text of a breach follows the name of the step's node or client.
    pub(super) fn add(&mut self, step: &Step<'_, A::Node>) -> Result<(), Breach> {
        // A client may receive only a response that some node has sent for this call.
        if let StepKind::Returned { caller, answer, .. } = &step.what
            && let Answer::Done(response) = &**answer
            && !self.sent_digests.contains(&digest(&(caller.client, caller.number, response)))
        {
            let why = format!(
                "receives {} for {}, which no node answered",
                short_json(response),
                format_call(*caller)
            );
            return Err(Breach::Contract(why));
        }

        if let StepKind::Called { caller, request, .. } = &step.what {
            self.called.entry((caller.client, caller.number)).or_default().push(digest(&**request));
        }

        let Place::Node(id) = step.place else { return Ok(()) };
        match &step.what {
            StepKind::Booted { records, effects, view, .. } => {
                self.crashed(id, *records)?;
                self.check_effects(id, None, effects, view)
            }
            StepKind::Handled { input, effects, view, .. } => {
                self.check_input(id, input)?;
                self.check_effects(id, Some(input), effects, view)
            }
            StepKind::Synced { records } => self.disks.entry(id).or_default().sync(*records),
            StepKind::Crashed { records } => self.crashed(id, *records),
            StepKind::Wiped => {
                self.disks.remove(&id);
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// Rolls the disk back to its first `survived` records. A boot calls this too, because a process that is
    /// killed records no crash.
    fn crashed(&mut self, id: NodeId, survived: u64) -> Result<(), Breach> {
        let disk = self.disks.entry(id).or_default();
        if survived < disk.synced {
            return Err(Breach::Contract(format!("keeps {survived} of {} synced records", disk.synced)));
        }

        disk.sync(survived)?;
        if !disk.unsynced.is_empty() {
            disk.unsynced.clear();
            disk.written = disk.durable.clone();
            if let Some(judge) = &mut self.judge {
                judge.crashed(id, survived);
            }
        }
        Ok(())
    }

    /// Checks that a message was really sent to node `id`, and remembers a request for the check of its
    /// answer.
    fn check_input(&mut self, id: NodeId, input: &Input<A::Node>) -> Result<(), Breach> {
        match input {
            Input::Message(from, _) if self.liars.is_liar(*from) => {}
            Input::Message(from, message) if !self.sent_digests.contains(&digest(&(from, id, message))) => {
                // The notice of a new connection comes from the harness.
                if A::Node::reconnected(&A::config(A::MIN_NODES)).as_ref() == Some(message) {
                    return Ok(());
                }
                let why = format!(
                    "handles a message that {from} did not send it, {}: {}",
                    message.kind(),
                    short_json(message)
                );
                return Err(Breach::Contract(why));
            }
            Input::Request(caller, request) => {
                if let Some(sent) = self.called.get(&(caller.client, caller.number))
                    && !sent.contains(&digest(request))
                {
                    let why = format!(
                        "handles {} for {}, which its client did not send",
                        short_json(request),
                        format_call(*caller)
                    );
                    return Err(Breach::Contract(why));
                }

                let asked = self.requests.entry((caller.client, caller.number)).or_default();
                if !asked.contains(request) {
                    asked.push(request.clone());
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn check_effects(
        &mut self,
        node: NodeId,
        input: Option<&Input<A::Node>>,
        effects: &[Effect<A::Node>],
        view: &<A::Node as Node>::View,
    ) -> Result<(), Breach> {
        let disk = self.disks.entry(node).or_default();
        let requests = &self.requests;
        let mut action = None;
        // An output waits only for the records before it, so an action must not write after it has sent or
        // replied.
        let mut has_output = false;
        for effect in effects {
            match effect {
                Effect::Event(event) if event.action().is_some() => {
                    action = Some(event);
                    has_output = false;
                }
                Effect::Persist(record) if has_output => {
                    let why = format!(
                        "writes {} after an output of the same action; write first, or begin another action by noting an event with \
                         `#[event(action = \"Name\")]`",
                        short_json(record)
                    );
                    return Err(Breach::Contract(why));
                }
                Effect::Send(to, message) => {
                    self.sent_digests.insert(digest(&(node, to, message)));
                }
                Effect::Reply(caller, Answer::Done(response)) => {
                    if !requests.contains_key(&(caller.client, caller.number)) {
                        return Err(Breach::Contract(format!(
                            "answers {}, which no client requested",
                            format_call(*caller)
                        )));
                    }
                    self.sent_digests.insert(digest(&(caller.client, caller.number, response)));
                }
                _ => {}
            }
            has_output |= effect.is_output();

            if let Some(judge) = &mut self.judge
                && !self.liars.is_liar(node)
            {
                let (disk, records) = (&disk.written, disk.records());
                let at = Context { node, input, action, disk, records, view, requests };
                judge.effect(&at, effect).map_err(Breach::Guarantee)?;
            }
            if let Effect::Persist(record) = effect {
                disk.written.apply(record);
                disk.unsynced.push_back(record.clone());
            }
        }

        if let Some(judge) = &mut self.judge
            && !self.liars.is_liar(node)
        {
            let (disk, records) = (&disk.written, disk.records());
            judge.stepped(&Context { node, input, action, disk, records, view, requests });
        }

        let view_as_json = || A::post_state(view);
        let view_fields_from_records = A::on_disk(&disk.written);
        check_disk_matches_view(&view_fields_from_records, view_as_json)
    }
}

/// Compares what the records say with the same fields of the view.
fn check_disk_matches_view(
    on_disk: &serde_json::Value,
    view_as_json: impl Fn() -> serde_json::Value,
) -> Result<(), Breach> {
    let Some(on_disk) = on_disk.as_object() else { return Ok(()) };
    let view = view_as_json();
    match on_disk.iter().find(|(name, value)| view[*name] != **value) {
        Some((name, value)) => {
            Err(Breach::Contract(format!("has {name} = {}, and its records say {value}", view[name])))
        }
        None => Ok(()),
    }
}

fn digest(value: &impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

/// Formats a call as `c1#4`.
pub fn format_call(Caller { client, number, .. }: Caller) -> String {
    format!("{client}#{number}")
}

/// Returns a value as the trace has it. A long one is cut short.
pub fn short_json(value: &impl Serialize) -> String {
    synod_film::text::truncated(&serde_json::to_string(value).unwrap_or_default(), 240)
}

/// Returns an error that describes the difference, unless the response is the expected one.
pub fn check_response<T: Serialize + PartialEq>(
    caller: Caller,
    reported: &T,
    expected: &T,
) -> Result<(), String> {
    if reported == expected {
        return Ok(());
    }
    Err(format!(
        "answers {} with {}, but {} is expected",
        format_call(caller),
        short_json(reported),
        short_json(expected)
    ))
}

/// Works like [`check_response`], but accepts any of several responses: one for each request that was made
/// under the call's number.
pub fn is_among<T: Serialize + PartialEq>(
    caller: Caller,
    reported: &T,
    expected: impl Iterator<Item = T>,
) -> Result<(), String> {
    expected.map(|expected| check_response(caller, reported, &expected)).reduce(Result::or).unwrap_or(Ok(()))
}
