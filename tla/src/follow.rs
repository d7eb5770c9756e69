//! Trace validation: is a recorded run a behaviour of the spec?
//!
//! A trace spec takes one event of the trace in each step. The states that fit the events so far are stepped
//! event by event, and the trace is accepted if a state is left at its end. No earlier state is kept. TLC
//! comes to the same verdict by negated reachability: the invariant `TraceNotAccepted` is violated exactly if
//! the trace is accepted.
//!
//! An event is a JSON object with an `action` and a `node`, and optionally the message `m` that it handles
//! and the node's recorded state `post`. The pseudo-action `Receive` only checks that `m` was sent.
//!
//! If you write a trace by hand, note that a trace spec ignores unknown fields of a record, so a misspelt
//! `post` is not compared. A message `m` must have exactly the spec's fields; `RaftReads.tla` adds `round` to
//! `AppendEntries` and its reply. An exported audit failure is an action `Breach`, which no spec allows.
//!
//! # What Synod's trace specs leave out
//!
//! - Unhandled messages, redirects, refusals, Raft's responses to membership changes and transfers, and the
//!   bytes of a snapshot are not compared.
//! - A chain's transfer in pieces is only in the trace specs, so no model checks it. The state that it leaves
//!   is compared with the committed updates.
//! - The specs model reads of one key, so a recording in which a client lists keys is refused.
//! - The coordinator's runs are validated as a log of its calls to the databases, with `Decide` unlogged.
//!   They evict no entry, and copy no folder within a transaction.
//! - Atomic commit is validated one call at a time, and only with the default settings. CRDTs are not
//!   validated with `node.replication=op`.
//! - The results of `basic-raft` and PBFT, and the requests in PBFT's batches, are left to the
//!   linearizability check.
//! - Raft is not validated while a replaced disk runs beside its replacement. The spec lets a late reply of a
//!   lost disk count or be dropped, and an admission be a no-op, so only sweeps check fencing. If no earlier
//!   entry names the members, an admission's voters are checked only in the node's view.
//! - Multi-Paxos's pings and leases, the contents of Dynamo's hash trees, a stream's acknowledgements, and a
//!   supervisor's mailboxes and replies are not compared.
//! - If a follower of Multi-Paxos executes slots in several steps, only its next snapshot is compared.
//! - `ChandyLamportTrace` models only money, so a token counts as 1.
use std::{collections::HashMap, sync::mpsc::channel, thread};

use serde_json::{Value as Json, json};

use crate::{
    SpecDir, TlaError,
    eval::{EvalResult, State},
    explain::shortened,
    store::{Codec, Store},
    translate::{TranslatedModel, with_a_deep_stack},
};
use details::{MAX_EVENT_CHARS, details};
use stepper::{StepOutcome, Stepper};
use trace_spec::{TraceSpec, to_tla_error};

mod trace_spec;
mod stepper;
mod narrow;
mod values;
mod details;
mod export;
pub use export::export_for_tlc;

/// The result of trace validation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Followed {
    /// Some behaviour of the spec matches every event.
    Accepted {
        /// How many states the engine looked at: the initial one and one per event, if the trace leaves the
        /// spec no choice.
        states: u64,
    },
    /// No behaviour matches one of the events, or a property fails at it.
    Rejected(Box<Rejected>),
}

/// Where a run leaves the spec, or breaks one of its properties.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rejected {
    /// How many events were matched; the next one was not.
    pub matched: usize,
    /// A sentence on why that event does not fit.
    pub why: String,
    /// The first false conjunct of the action, the observed state, or the property.
    pub conjunct: Option<String>,
    /// The state of the spec before that event: variable and value.
    pub state: Vec<(String, String)>,
    /// The lines that a report prints below `why`. They fit on a screen.
    pub details: Vec<String>,
}

/// Validates events against a spec such as `raft/Raft`, using its trace spec, `raft/RaftTrace`. Each event is
/// a JSON object with at least `action` and `node`; arrays are sequences. Arrays of constants are sets.
///
/// An event with a string in `breach` reports a violation itself, and is rejected with that message.
///
/// `on_progress` is called periodically with the number of events matched so far.
///
/// # Errors
/// There is no verdict.
pub fn follow(
    specs: &SpecDir,
    spec: &str,
    constants: &[(&str, Json)],
    events: &[Json],
    on_progress: &mut dyn FnMut(usize),
) -> Result<Followed, TlaError> {
    let spec = &TraceSpec::new(specs, spec, constants);
    // The callback stays in the caller's thread, and the evaluator needs one with a deep stack.
    let (progress, reports) = channel();
    thread::scope(|scope| {
        let report = move |matched| progress.send(matched).unwrap_or(());
        let validation = scope.spawn(move || on_evaluator_thread(spec, || validate(spec, events, &report)));
        for matched in reports {
            on_progress(matched);
        }
        validation.join().expect("a panic of the evaluator becomes an error")
    })
}

fn on_evaluator_thread<T: Send>(
    spec: &TraceSpec<'_>,
    work: impl FnOnce() -> Result<T, TlaError> + Send,
) -> Result<T, TlaError> {
    with_a_deep_stack(&spec.tla, || Ok(work())).map_err(to_tla_error)?
}

/// The `Stepper` advances the set of possible states by one event at a time, and may drop from them the
/// messages that no later event handles.
fn validate(
    spec: &TraceSpec<'_>,
    events: &[Json],
    on_progress: &dyn Fn(usize),
) -> Result<Followed, TlaError> {
    let keeps_source_text = false;
    let model = spec.translate(keeps_source_text)?;
    let mut stepper = Stepper::new(spec, &model, events)?;
    let initial_states = stepper.initial_states()?;

    let from_event = 0;
    let mut on_states = |matched: usize, _: &[State]| {
        if matched.is_multiple_of(PROGRESS_EVERY) {
            on_progress(matched);
        }
    };

    Ok(match stepper.run(initial_states, from_event, &mut on_states)? {
        ValidationEnd::Reached { states } => Followed::Accepted { states },
        ValidationEnd::Stuck { matched, before } => {
            Followed::Rejected(Box::new(diagnose(spec, &mut stepper, &before, matched, &events[matched])?))
        }
    })
}

/// A `Codec`, which encodes states for a `Store`, sizes its cache by this limit in bytes.
const NO_MEMORY_LIMIT: usize = usize::MAX;

const PROGRESS_EVERY: usize = 250;

/// A trace that the spec accepts. Corrupted copies of it are checked quickly, because validation starts where
/// a copy first differs. Anything that the trace spec derives from the whole trace at the start must
/// therefore be equal in both.
pub struct Original<'a> {
    spec: TraceSpec<'a>,
    model: TranslatedModel,
    events: &'a [Json],
    store: Store,
    /// The possible states before each event, and after the last one. Each is encoded as a row of numbers of
    /// values in `store`.
    states: Vec<Vec<Vec<u32>>>,
    /// The index of the last event that handles each message, by the number of the message in the store.
    last_handled: HashMap<u32, usize>,
}

impl<'a> Original<'a> {
    /// Validates a trace. Returns `None` if the spec rejects it.
    ///
    /// # Errors
    /// There is no verdict.
    pub fn follow(
        specs: &'a SpecDir,
        spec: &str,
        constants: &'a [(&'a str, Json)],
        events: &'a [Json],
    ) -> Result<Option<Self>, TlaError> {
        let spec = TraceSpec::new(specs, spec, constants);
        let keeps_source_text = false;
        let model = spec.translate(keeps_source_text)?;

        let store = Store::new();
        let accepted = on_evaluator_thread(&spec, || {
            let mut stepper = Stepper::new(&spec, &model, events)?;
            let mut codec = Codec::new(&store, &stepper.evaluator.compiler.literals, NO_MEMORY_LIMIT);

            let initial_states = stepper.initial_states()?;
            let from_event = 0;
            let mut states: Vec<EvalResult<Vec<Vec<u32>>>> = Vec::new();
            let end = stepper.run(initial_states, from_event, &mut |_, fitting| {
                states.push(fitting.iter().map(|state| codec.encode_row(state)).collect());
            })?;

            let handled =
                stepper.last_handled.iter().map(|(message, last)| Ok((codec.encode(message)?, *last)));
            match (states.into_iter().collect(), handled.collect::<EvalResult<_>>()) {
                (Ok(states), Ok(handled)) => {
                    Ok(matches!(end, ValidationEnd::Reached { .. }).then_some((states, handled)))
                }
                _ => Err(spec.spec_error("the trace has too many values to keep")),
            }
        })?;

        Ok(accepted.map(|(states, last_handled)| Self { spec, model, events, store, states, last_handled }))
    }

    /// Returns whether the spec also accepts this modified copy.
    ///
    /// # Errors
    /// There is no verdict.
    pub fn accepts_copy(&self, copy: &[Json]) -> Result<bool, TlaError> {
        let common_prefix =
            self.events.iter().zip(copy).take_while(|(event, copied)| event == copied).count();
        on_evaluator_thread(&self.spec, || {
            let mut stepper = Stepper::new(&self.spec, &self.model, copy)?;
            let mut codec = Codec::new(&self.store, &stepper.evaluator.compiler.literals, NO_MEMORY_LIMIT);
            // A saved state may lack each message that the original had handled for the last time. If the
            // copy handles such a message later, it must resume from before that last use.
            let needed = stepper.last_handled.iter().filter(|(_, last)| **last >= common_prefix);
            let last_uses =
                needed.map(|(message, _)| self.last_handled.get(&codec.encode(message).ok()?).copied());
            let from = last_uses.map(|last| last.unwrap_or(0)).fold(common_prefix, usize::min);
            let states = self.states[from].iter().map(|row| codec.decode_row(row)).collect();
            Ok(matches!(stepper.run(states, from, &mut |_, _| ())?, ValidationEnd::Reached { .. }))
        })
    }
}

/// How the validation ended.
enum ValidationEnd {
    /// Every event was matched, after looking at this many states.
    Reached { states: u64 },
    /// None of the states `before` the next event allows it.
    Stuck { matched: usize, before: Vec<State> },
}

/// Says why the spec does not allow this event, which comes after `matched` others.
fn diagnose(
    spec: &TraceSpec<'_>,
    stepper: &mut Stepper<'_>,
    before: &[State],
    matched: usize,
    event: &Json,
) -> Result<Rejected, TlaError> {
    let action = event["action"].as_str().unwrap_or("?");
    let (why, conjunct) = if let Some(breach) = event["breach"].as_str() {
        (breach.to_owned(), None)
    } else if let StepOutcome::Breaks { property, state } = stepper.step(before, matched)? {
        let conjunct = stepper.failing_in_property(&property, &state);
        (format!("{action} is enabled, but then the property {property} is violated"), conjunct)
    } else if action == "Look" && spec.lacks_action(action) {
        (
            "Look is not enabled: the node's recorded state changes in a step without an action".to_owned(),
            None,
        )
    } else if spec.lacks_action(action) {
        (format!("{action} is not enabled: {}.tla has no action of this name", spec.module), None)
    } else {
        // Two weaker events locate the cause. If the action fits without the recorded state, that state is
        // wrong. If not even `Receive` fits, the message was never sent. `try_instead` returns the states
        // before and after a step that fits the weaker event.
        let mut without_post = event.clone();
        if let Some(fields) = without_post.as_object_mut() {
            fields.remove("post");
        }
        let receive = json!({"action": "Receive", "node": event["node"], "m": event["m"]});
        let step_without_post: Option<(&State, State)> =
            stepper.try_instead(before, matched, &without_post)?;
        let why = if step_without_post.is_some() {
            let post = shortened(event["post"].to_string(), MAX_EVENT_CHARS);
            format!("{action} is enabled, but does not lead to the node's recorded state: {post}")
        } else if !event["m"].is_null() && stepper.try_instead(before, matched, &receive)?.is_none() {
            format!("{action} handles a message that was never sent")
        } else {
            format!("{action} is not enabled")
        };
        let (state, next) =
            step_without_post.map_or((before.first(), None), |(state, next)| (Some(state), Some(next)));
        let false_conjunct = state.and_then(|state| stepper.failing_in_step(state, next.as_ref()));
        (why, false_conjunct)
    };

    let values = before.first().into_iter().flatten();
    let state =
        stepper.variables().iter().zip(values).map(|(name, value)| (name.to_string(), value.to_string()));
    let first = before.first().map_or(&[][..], Vec::as_slice);
    let details = details(conjunct.as_deref(), event, stepper.variables(), first, stepper.drops_messages());
    Ok(Rejected { matched, why, conjunct, state: state.collect(), details })
}
