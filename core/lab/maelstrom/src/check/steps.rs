//! A stepped program as a pure function from a state and an input to a new state and effects.
//!
//! One process serves all nodes, and takes each step once. Every JSON text gets a number, so a state of the
//! cluster is a few words.
//!
//! A second process repeats the steps to check that they are deterministic.
use std::{collections::HashMap, rc::Rc};

use serde_json::{Value, json};
use synod_lab_programs::{Stopped, stepped::Step};

use crate::{Services, Verdict, call::summarise_body, message::Message};

/// The number of a text. Equal JSON values have equal numbers.
pub(super) type TextId = u32;

/// A running program, called like [`Session::exchange`](synod_lab_programs::stepped::Session::exchange).
/// The arguments are a message, and the JSON fields that give the step its time and state.
pub type Exchange = Box<dyn FnMut(&str, &str) -> Result<Step, Stopped>>;

/// All that a step depends on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Input {
    pub(super) node: usize,
    pub(super) state: TextId,
    /// The message's `src` and `body`, as a JSON object.
    pub(super) message: TextId,
    /// The node's clock and its durable records, if the message is the `init` that boots it.
    pub(super) boot: Option<(u64, TextId)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Sent {
    /// A message, with `src` and `body`, for the node at this index.
    Message { to: usize, message: TextId },
    /// The body of a reply to a client's call.
    Reply { client: u32, call: u64, body: TextId },
}

/// The outcome of a step.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct StepOutcome {
    pub(super) state: TextId,
    pub(super) sent: Vec<Sent>,
    /// The names of timers, and whether each is set or cancelled.
    pub(super) timers: Vec<(TextId, bool)>,
    /// The step's records, one on each line.
    pub(super) records: Option<TextId>,
    /// A message to a node has a `msg_id`.
    pub(super) sends_request: bool,
}

/// Why a step has no outcome.
#[derive(Clone, Debug)]
pub(super) struct Failure {
    pub(super) input: Input,
    /// The verdict is `Unknown` if the program may be right, and `Broken` if it has stopped or violated the
    /// protocol.
    pub(super) verdict: Verdict,
    pub(super) sentence: String,
}

pub(super) struct StepCache {
    program: Exchange,
    /// The names of the nodes, by index.
    pub(super) names: Vec<String>,
    texts: Vec<Rc<str>>,
    ids: HashMap<Rc<str>, TextId>,
    outcomes: HashMap<Input, Rc<StepOutcome>>,
    /// The inputs that the program has handled, in order.
    pub(super) executed: Vec<Input>,
    /// The program takes no step after its first failure.
    pub(super) failure: Option<Failure>,
}

impl StepCache {
    pub(super) fn new(program: Exchange, nodes: &[String]) -> StepCache {
        StepCache {
            program,
            names: nodes.to_vec(),
            texts: Vec::new(),
            ids: HashMap::new(),
            outcomes: HashMap::new(),
            executed: Vec::new(),
            failure: None,
        }
    }

    pub(super) fn intern_text(&mut self, text: &str) -> TextId {
        if let Some(id) = self.ids.get(text) {
            return *id;
        }
        let text = Rc::<str>::from(text);
        let id = self.texts.len() as TextId;
        self.texts.push(text.clone());
        self.ids.insert(text, id);
        id
    }

    pub(super) fn intern(&mut self, mut value: Value) -> TextId {
        value.sort_all_objects();
        self.intern_text(&value.to_string())
    }

    pub(super) fn text(&self, id: TextId) -> &str {
        &self.texts[id as usize]
    }

    pub(super) fn value(&self, id: TextId) -> Value {
        serde_json::from_str(self.text(id)).unwrap_or_default()
    }

    pub(super) fn message(&mut self, src: &str, body: &Value) -> TextId {
        self.intern(json!({"src": src, "body": body}))
    }

    /// Prints a body for people.
    pub(super) fn summarise(&self, body: TextId) -> String {
        summarise_body(&self.value(body))
    }

    /// Returns `None` if this step fails, or if it is new and an earlier step has failed.
    pub(super) fn take_step(&mut self, input: Input) -> Option<Rc<StepOutcome>> {
        if let Some(outcome) = self.outcomes.get(&input) {
            return Some(outcome.clone());
        }
        if self.failure.is_some() {
            return None;
        }
        match self.execute(input) {
            Ok(outcome) => {
                let outcome = Rc::new(outcome);
                self.outcomes.insert(input, outcome.clone());
                self.executed.push(input);
                Some(outcome)
            }
            Err((verdict, what_it_did)) => {
                self.failure =
                    Some(Failure { input, verdict, sentence: self.describe_step(input, &what_it_did) });
                None
            }
        }
    }

    /// Repeats the steps in a fresh process, and describes the first one that ends differently. The order is
    /// reversed, because state outside `state` would develop in the same way in the same order.
    pub(super) fn repeat(&mut self, fresh: Exchange) -> Option<String> {
        self.program = fresh;
        for index in (0..self.executed.len()).rev() {
            let input = self.executed[index];
            let first = self.outcomes[&input].clone();
            let difference = match self.execute(input) {
                Ok(second) if second == *first => continue,
                Ok(second) if second.state != first.state => {
                    let [first, second] = [first.state, second.state].map(|state| self.text(state));
                    format!("ended in the state {first:.300} in one process and in {second:.300} in another")
                }
                Ok(_) => "had other messages, timers or records in a second process".into(),
                Err((_, what_it_did)) => format!("worked in one process, and in another it {what_it_did}"),
            };
            return Some(self.describe_step(input, &difference));
        }
        None
    }

    fn describe_step(&self, input: Input, what_it_did: &str) -> String {
        let node = &self.names[input.node];
        let message = self.value(input.message);
        let body = summarise_body(&message["body"]);
        let src = message["src"].as_str().unwrap_or_default();
        format!("when it handled {body} from {src}, {node} {what_it_did}")
    }

    /// An error has the verdict of a [`Failure`], and the end of its sentence, which says what the node did.
    fn execute(&mut self, input: Input) -> Result<StepOutcome, (Verdict, String)> {
        let name = self.names[input.node].clone();
        let mut message = self.value(input.message);
        message["dest"] = name.as_str().into();
        let environment = match input.boot {
            Some((now, records)) => format!("\"now\":{now},\"seed\":0,\"records\":{}", self.text(records)),
            None => "\"now\":0".into(),
        };
        let extra = format!("{environment},\"state\":{}", self.text(input.state));
        let mut step = (self.program)(&message.to_string(), &extra).map_err(|stopped| {
            let has_timed_out = matches!(stopped, Stopped::Spins(_));
            let verdict = if has_timed_out { Verdict::Unknown } else { Verdict::Broken };
            (verdict, stopped.to_string())
        })?;
        // The program may state in its `done` message why it cannot be model-checked.
        if let Some(reason) = step.done["uncheckable"].as_str() {
            return Err((Verdict::Unknown, format!("reported that it {reason:.200}")));
        }
        let state = step.done.get_mut("state").map(Value::take);
        let state =
            self.intern(state.ok_or((Verdict::Unknown, "returned no `state` with its `done`".into()))?);
        let mut outcome = StepOutcome { state, ..StepOutcome::default() };
        let mut sent = Vec::new();
        // Each line that the program printed in this step is a message.
        for line in step.lines.iter().filter(|line| !line.trim().is_empty()) {
            let bad = |why| (Verdict::Broken, Stopped::BadLine { line: line.clone(), why }.to_string());
            let Message { dest, body, .. } = Message::read(line).map_err(bad)?;
            let mut body = serde_json::from_str::<Value>(&body).map_err(|_| bad("is not JSON".into()))?;
            body.sort_all_objects();
            // The network keeps no order, so the order of a step's messages must not count as a difference.
            // Replies to one request keep theirs, because a client takes the first.
            let is_reply = dest.starts_with('c');
            let key = format!("{dest} {}", if is_reply { &body["in_reply_to"] } else { &body });
            sent.insert(sent.partition_point(|(other, _, _)| *other <= key), (key, dest, body));
        }
        for (_, dest, body) in sent {
            self.route(&name, &dest, body, &mut outcome)?;
        }
        outcome.timers =
            step.timers.iter().map(|timer| (self.intern_text(&timer.name), timer.delay.is_some())).collect();
        outcome.records = (!step.records.is_empty()).then(|| self.intern_text(&step.records.join("\n")));
        Ok(outcome)
    }

    /// Adds a printed message to the outcome, as a message to a node or as a reply to a client. Any other
    /// receiver is an error.
    fn route(
        &mut self,
        src: &str,
        dest: &str,
        mut body: Value,
        outcome: &mut StepOutcome,
    ) -> Result<(), (Verdict, String)> {
        if let Some(to) = self.names.iter().position(|name| name == dest) {
            outcome.sends_request |= !body["msg_id"].is_null();
            outcome.sent.push(Sent::Message { to, message: self.message(src, &body) });
        } else if let Some(client) = dest.strip_prefix('c').and_then(|number| number.parse().ok()) {
            let call = body["in_reply_to"].as_u64().unwrap_or_default();
            // The ids say nothing more, and would only tell equal histories apart.
            if let Some(fields) = body.as_object_mut() {
                fields.retain(|field, _| field != "msg_id" && field != "in_reply_to");
            }
            outcome.sent.push(Sent::Reply { client, call, body: self.intern(body) });
        } else if Services::NAMES.contains(&dest) {
            // These are Maelstrom's built-in services, such as `lin-kv`, which a correct program may use.
            return Err((
                Verdict::Unknown,
                format!("sent a message to {dest}, and the model checker has no services"),
            ));
        } else {
            return Err((Verdict::Broken, format!("sent a message to `{dest:.50}`, which does not exist")));
        }
        Ok(())
    }
}
