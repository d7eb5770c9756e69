//! Validates a recorded run against a trace spec, one event at a time.
//!
//! The spec reads the events from its constant `Trace`, at the position in its variable `l`. An event may
//! leave the spec a choice, so `Stepper` keeps all states that fit the events so far. The run is rejected
//! when none is left.
use std::collections::{BTreeMap, HashMap, HashSet};

use serde_json::Value as Json;

use super::{
    ValidationEnd,
    narrow::narrowed,
    trace_spec::{ONLY_RECEIVED, TIDY, TRACE, TraceSpec, to_tla_error},
    values::{Reader, value},
};
use crate::{
    Engine, Options, TlaError,
    eval::{Budget, Evaluator, Limit, Limits, Position, Predicate, Relation, State, Stop},
    explain::failing_conjunct,
    expr::{Expr, Name},
    translate::TranslatedModel,
    value::{Value, View},
};

/// A compiled trace spec, and the trace that it follows.
pub(super) struct Stepper<'a> {
    spec: &'a TraceSpec<'a>,
    pub(super) evaluator: Evaluator<'a>,
    next: &'a Expr,
    /// The next-state relation for the events of each action.
    next_by_action: BTreeMap<String, Relation>,
    /// The trace spec's optional action `Tidy`, which drops the data that no later event depends on.
    tidy: Option<Relation>,
    invariants: Vec<(Name, Predicate)>,
    trace: Value,
    /// The index at which the evaluator stores the constant `Trace`.
    trace_slot: usize,
    /// The index of the variable `msgs`, the spec's set of sent messages, if old messages may be forgotten.
    msgs_variable: Option<usize>,
    /// The index of the last event that handles each message.
    pub(super) last_handled: HashMap<Value, usize>,
}

/// The outcome of an event.
pub(super) enum StepOutcome {
    /// These states fit it. There are none if the spec does not allow it.
    To(Vec<State>),
    /// The spec allows it, and every state that fits it violates a property: this is one of them.
    Breaks { property: Name, state: State },
}

/// The invariant by which TLC finds the end of a trace.
const NOT_ACCEPTED: &str = "TraceNotAccepted";

/// After this many events, the state is tidied, and messages that no later event handles are forgotten. An
/// action that adds to a set copies it, so sets have to stay small.
const FORGET_EVERY: usize = 8;

/// The engine gives up after `STATES_PER_EVENT` states for each event of a trace, and `EXTRA_STATES` more.
const STATES_PER_EVENT: usize = 100;
const EXTRA_STATES: usize = 10_000;

impl<'a> Stepper<'a> {
    pub(super) fn new(
        spec: &'a TraceSpec<'a>,
        model: &'a TranslatedModel,
        events: &[Json],
    ) -> Result<Self, TlaError> {
        let mut evaluator = Evaluator::new(model, Budget::new(Limits::of_memory(Options::default().memory)));

        // The reader converts JSON to TLA+ values, which have no null. An array becomes a set in a constant,
        // and a sequence in an event.
        let mut json_reader = Reader::default();
        for (name, json) in spec.constants {
            evaluator.define(
                name,
                json_reader.constant(json).ok_or_else(|| spec.spec_error(format!("a null in {name}")))?,
            );
        }

        let trace =
            Value::tuple(json_reader.values(events).ok_or_else(|| spec.spec_error("a null in the trace"))?);
        let trace_slot = evaluator.define(TRACE, trace.clone());

        for (location, assumption) in &model.assumptions {
            if !matches!(evaluator.holds(assumption), Ok(true)) {
                return Err(to_tla_error(
                    location.unsupported("constants for which this assumption is not true"),
                ));
            }
        }

        let invariants = model.spec.invariants.iter().filter(|(name, _)| **name != *NOT_ACCEPTED);
        // By defining `OnlyReceived`, a spec declares that it reads `msgs` only to receive a message.
        let may_forget = model.extra_definitions.contains_key(ONLY_RECEIVED);
        let msgs_variable =
            if may_forget { model.spec.vars.iter().position(|name| **name == *"msgs") } else { None };
        // An event's field `m` is the message that it handles.
        let handled = trace
            .items()
            .iter()
            .zip(0..)
            .filter_map(|(event, event_index)| Some((event.field("m")?.clone(), event_index)));

        Ok(Stepper {
            spec,
            next: model.spec.next.as_ref().ok_or_else(|| spec.spec_error("it has no next-state relation"))?,
            next_by_action: BTreeMap::new(),
            tidy: model
                .extra_definitions
                .get(TIDY)
                .map(|tidy| evaluator.compile(|it| it.relation(tidy, Position::Top))),
            // A cached predicate is evaluated again only when a variable that it reads has changed.
            invariants: invariants
                .map(|(name, body)| (name.clone(), evaluator.compile(|it| it.cached_predicate(body))))
                .collect(),
            last_handled: if msgs_variable.is_some() { handled.collect() } else { Default::default() },
            evaluator,
            trace,
            trace_slot,
            msgs_variable,
        })
    }

    pub(super) fn initial_states(&mut self) -> Result<Vec<State>, TlaError> {
        let init = self.evaluator.model.spec.init.as_ref();
        let init = init.ok_or_else(|| self.spec.spec_error("it has no initial predicate"))?;
        let init = self.evaluator.compile(|it| it.relation(init, Position::Init));
        let first = self.evaluator.states(&init, None).map_err(|stop| self.evaluation_error(*stop, None))?;
        if first.is_empty() {
            Err(self.spec.spec_error("it has no initial state"))
        } else {
            Ok(distinct(first))
        }
    }

    /// Validates the events from this index on. `on_states` receives the states before each event, and those
    /// after the last one. The result is `Stuck` at the first event that no state fits, or else `Reached`.
    pub(super) fn run(
        &mut self,
        mut fitting: Vec<State>,
        from: usize,
        on_states: &mut dyn FnMut(usize, &[State]),
    ) -> Result<ValidationEnd, TlaError> {
        let mut state_count = fitting.len();
        for event_index in from..self.trace.items().len() {
            on_states(event_index, &fitting);
            fitting = match self.step(&fitting, event_index)? {
                StepOutcome::To(next) if !next.is_empty() => next,
                _ => return Ok(ValidationEnd::Stuck { matched: event_index, before: fitting }),
            };

            state_count += fitting.len();
            if state_count > STATES_PER_EVENT * self.trace.items().len() + EXTRA_STATES {
                return Err(self.limit_error(Limit::Matches, state_count));
            }

            if event_index.is_multiple_of(FORGET_EVERY) {
                for state in &mut fitting {
                    self.forget_old_messages(state, event_index);
                    self.tidy(state)?;
                }
            }
        }

        on_states(self.trace.items().len(), &fitting);
        Ok(ValidationEnd::Reached { states: state_count as u64 })
    }

    /// Applies the event at this index. A state that violates a property does not fit, since the code may be
    /// in another one.
    pub(super) fn step(&mut self, before: &[State], event_index: usize) -> Result<StepOutcome, TlaError> {
        let mut all = Vec::new();
        for state in before {
            all.append(&mut self.successors(state, event_index)?);
        }
        let mut fitting = Vec::new();
        let mut broken = None;
        for state in distinct(all) {
            match self.violated(&state)? {
                Some(property) => broken = broken.or(Some(StepOutcome::Breaks { property, state })),
                None => fitting.push(state),
            }
        }
        if fitting.is_empty()
            && let Some(broken) = broken
        {
            return Ok(broken);
        }
        Ok(StepOutcome::To(fitting))
    }

    /// Finds a step that the spec would take if `event` were at this index, and returns the states before and
    /// after it.
    pub(super) fn try_instead<'s>(
        &mut self,
        before: &'s [State],
        event_index: usize,
        event: &Json,
    ) -> Result<Option<(&'s State, State)>, TlaError> {
        let event = value(event).ok_or_else(|| self.spec.spec_error("a null in the trace"))?;
        let original = self.trace.clone();
        self.set_trace(original.with_item(event_index, event));
        let mut steps = before
            .iter()
            .map(|state| Ok(self.successors(state, event_index)?.pop().map(|next| (state, next))));
        let step = steps.find_map(Result::transpose).transpose();
        self.set_trace(original);
        step
    }

    /// Describes a false conjunct of the next-state relation. That needs a translation which quotes the
    /// source text.
    pub(super) fn failing_in_step(&mut self, state: &State, next: Option<&State>) -> Option<String> {
        let keeps_source_text = true;
        let formula = self.spec.translate(keeps_source_text).ok()?.spec.next?;
        failing_conjunct(&mut self.evaluator, &formula, state, next)
    }

    /// Describes a false conjunct of this invariant.
    pub(super) fn failing_in_property(&mut self, property: &str, state: &State) -> Option<String> {
        let keeps_source_text = true;
        let invariants = self.spec.translate(keeps_source_text).ok()?.spec.invariants;
        let mut parts = invariants.iter().filter(|(name, _)| **name == *property);
        parts.find_map(|(_, formula)| failing_conjunct(&mut self.evaluator, formula, state, None))
    }

    pub(super) fn variables(&self) -> &[Name] {
        &self.evaluator.model.spec.vars
    }

    pub(super) fn drops_messages(&self) -> bool {
        self.msgs_variable.is_some()
    }

    fn successors(&mut self, state: &State, event_index: usize) -> Result<Vec<State>, TlaError> {
        let event = &self.trace.items()[event_index];
        // The field `breach` reports an error that was found while the run was recorded, so no step fits such
        // an event.
        let (Some(action), None) = (event.field("action").and_then(Value::as_str), event.field("breach"))
        else {
            return Ok(Vec::new());
        };
        // The relation is compiled once for each action, without the disjuncts of other actions.
        if !self.next_by_action.contains_key(action) {
            let next = self.evaluator.compile(|it| it.relation(&narrowed(self.next, action), Position::Top));
            self.next_by_action.insert(action.into(), next);
        }
        self.evaluator
            .states(&self.next_by_action[action], Some(state))
            .map_err(|stop| self.evaluation_error(*stop, Some(action)))
    }

    /// Returns the name of the first property that does not hold in this state.
    fn violated(&mut self, state: &State) -> Result<Option<Name>, TlaError> {
        self.evaluator.machine.load(state);
        for (name, test) in &self.invariants {
            if !test(&mut self.evaluator.machine).map_err(|stop| self.evaluation_error(*stop, Some(name)))? {
                return Ok(Some(name.clone()));
            }
        }
        Ok(None)
    }

    /// Drops the messages that no event after this index handles.
    fn forget_old_messages(&self, state: &mut State, event_index: usize) {
        let Some(index) = self.msgs_variable else { return };
        let View::Set(messages) = state[index].view() else { return };
        let is_needed =
            |message: &&Value| self.last_handled.get(message).is_some_and(|last| *last > event_index);
        state[index] = Value::sorted_set(messages.iter().filter(is_needed).cloned().collect());
    }

    fn tidy(&mut self, state: &mut State) -> Result<(), TlaError> {
        let Some(tidy) = &self.tidy else { return Ok(()) };
        let mut tidied = self
            .evaluator
            .states(tidy, Some(state))
            .map_err(|stop| self.evaluation_error(*stop, Some(TIDY)))?;
        *state = tidied.pop().ok_or_else(|| self.spec.spec_error(format!("{TIDY} is not enabled")))?;
        Ok(())
    }

    fn set_trace(&mut self, trace: Value) {
        self.evaluator.machine.slots[self.trace_slot] = Some(trace.clone());
        self.trace = trace;
    }

    /// Converts an evaluation error in the action or invariant of this name.
    fn evaluation_error(&self, stop: Stop, name: Option<&str>) -> TlaError {
        let model = self.evaluator.model;
        let of_action = self.evaluator.failed_action().map(|it| &model.actions[it].at);
        // The error points to the named definition, or else to the action that failed, or else to the model.
        let location = name.and_then(|it| model.places.get(it)).or(of_action).unwrap_or(&model.at);
        // A spec is invalid if TLC would reject it too. Any other spec error may be a limitation of this
        // engine.
        match stop.into_spec_error(name, location) {
            Ok(it) if it.is_invalid => {
                self.spec.spec_error(format!("{}:{}: {}", it.at.file, it.at.line, it.what))
            }
            Ok(it) => {
                // The refusal names the unsupported construct, with its file and line.
                self.spec.spec_error(format!("{}. With --export, TLC can validate the trace", it.refusal()))
            }
            Err(limit) => self.limit_error(limit, 0),
        }
    }

    fn limit_error(&self, limit: Limit, states: usize) -> TlaError {
        let cfg = format!("{}.follow", self.spec.module);
        TlaError::LimitReached { engine: Engine::TlaChecker, cfg, limit, distinct: states as u64 }
    }
}

/// Keeps the first of equal states.
fn distinct(mut states: Vec<State>) -> Vec<State> {
    if states.len() > 1 {
        let mut seen = HashSet::new();
        states.retain(|state| seen.insert(state.clone()));
    }
    states
}
