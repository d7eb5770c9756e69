//! Takes the states of a trace spec from one event of a trace to the next.
//!
//! A trace spec is a TLA+ module that steps through a recorded run: the constant `Trace` is the sequence of events, and the variable `l`
//! the position in it. An event may leave the spec a choice, so all states that fit the events so far are kept. `msgs` is the spec's set
//! of sent messages. An event's `m` is the message that it handles, and one with a `breach` reports an error that was found when it was
//! recorded.
use std::{
    collections::{BTreeMap, HashMap},
    path::{Path, PathBuf},
    sync::Arc,
};

use serde_json::Value as Json;
use tla_checker::{
    ast::{Env, Expr, Spec, State, Value},
    checker::{format_eval_error, prepare_spec},
    eval::{EvalError, eval, init_states, set_symbolic_integers},
    load::prepare_from_path,
    stdlib::is_stdlib_module,
};

use super::{
    End,
    invariant::Invariant,
    narrow::narrowed,
    successors::Successors,
    values::{constant, field, value},
};
use crate::{
    Engine, Refusal, SpecDir, TlaError,
    explain::failing_conjunct,
    translate::{Purpose, SpecError, Translated, translate},
};

/// A trace spec that was read once, with the modules that it extends, and the trace that it follows.
pub(super) struct Stepper {
    module: String,
    path: Option<PathBuf>,
    /// The module and the cfg of a spec that was translated, and the names of the constants that the caller gave.
    source: Option<(PathBuf, PathBuf, Vec<Arc<str>>)>,
    spec: Spec,
    next: Expr,
    /// The next-state relation for the events of each action.
    next_of: BTreeMap<Arc<str>, Successors>,
    tidy: Option<Successors>,
    invariants: Vec<Invariant>,
    constants: Env,
    trace: Arc<Vec<Value>>,
    /// The index of `msgs` among the variables, if old messages may be forgotten.
    messages: Option<usize>,
    last_handled: LastHandled,
}

/// The index of the last event that handles each message.
pub(super) type LastHandled = HashMap<Value, usize>;

/// The outcome of an event.
pub(super) enum Stepped {
    /// These states fit it. There are none if the spec does not allow it.
    To(Vec<State>),
    /// The spec allows it, and every state that fits it violates a property: this is one of them.
    Breaks { property: Arc<str>, state: State },
}

/// The invariant by which TLC finds the end of a trace.
const NOT_ACCEPTED: &str = "TraceNotAccepted";

/// The constant of every trace spec that holds the events.
pub(super) const TRACE: &str = "Trace";

/// The name that a trace spec defines to say that only `Received` looks into `msgs`. Then old messages may be forgotten.
const ONLY_RECEIVED: &str = "OnlyReceived";

/// An action that a trace spec may define to drop what no later event depends on. It is not part of the spec's behaviours.
const TIDY: &str = "Tidy";

/// After this many events, the state is tidied, and messages that no later event handles are forgotten. An action that adds to a set copies
/// it, so sets have to stay small.
const FORGET_EVERY: usize = 8;

/// The engine gives up after `STATES_PER_EVENT` states for each event of a trace, and `EXTRA_STATES` more.
const STATES_PER_EVENT: usize = 100;
const EXTRA_STATES: usize = 10_000;

/// Up to this many states are compared one by one. That is quicker than sorting, since equal parts are mostly shared.
const FEW_STATES: usize = 16;

impl Stepper {
    pub(super) fn new(specs: &SpecDir, spec: &str, constants: &[(&str, Json)]) -> Result<Self, TlaError> {
        let module = format!("{spec}Trace");
        let bad = |why| bad_spec(&module, why);
        let file = |extension: &str| specs.folder().join(format!("{module}.{extension}"));
        let mut values = vec![(Arc::<str>::from(TRACE), Value::tuple(Vec::new()))];
        for (name, json) in constants {
            values.push((Arc::from(*name), constant(json).ok_or_else(|| bad(format!("a null in {name}")))?));
        }
        let tla = file("tla");
        let cfg = file("follow.cfg");
        let source = (tla.clone(), cfg.clone(), values.iter().map(|(name, _)| name.clone()).collect());
        // The parser of `tla-checker` can differ from TLC's without saying so. It reads only the bundled specs, and any other goes
        // through `translate`.
        let (spec, constants, path) = if specs.is_built_in(&format!("{module}.follow")) {
            read_unvetted(&tla, &cfg, &values)
                .map(|(spec, constants)| (spec, constants, Some(tla)))
                .map_err(bad)?
        } else {
            let given: Vec<&str> = values.iter().map(|(name, _)| &**name).collect();
            let translated = translate(
                &tla,
                &cfg,
                Purpose::Trace { given: &given, wanted: &[ONLY_RECEIVED, TIDY], has_quotes: false },
            );
            let refused = |fault: SpecError| {
                let what = format!("trace validation does not support {}", fault.what);
                if fault.is_mistake { fault } else { fault.at.mistake(what) }.error(None)
            };
            let Translated { spec, assumptions, constraints, action_constraints, at, .. } =
                translated.map_err(refused)?;
            if !constraints.is_empty()
                || !action_constraints.is_empty()
                || !spec.safety_properties.is_empty()
                || !spec.liveness_properties.is_empty()
            {
                return Err(refused(
                    at.refuse("a cfg with a CONSTRAINT, or a PROPERTY that is not an invariant"),
                ));
            }
            let mut constants: Env = values.into_iter().collect();
            for (at, assumption) in assumptions {
                if !matches!(eval(&assumption, &mut constants, &spec.definitions), Ok(Value::Bool(true))) {
                    return Err(refused(at.refuse("constants for which this assumption is not true")));
                }
            }
            (spec, constants, None)
        };
        let names = spec.invariant_names.iter().map(|name| name.clone().unwrap_or_else(|| Arc::from("?")));
        let invariants = names.zip(&spec.invariants).filter(|(name, _)| **name != *NOT_ACCEPTED);
        let may_forget = spec.definitions.contains_key(ONLY_RECEIVED);
        Ok(Self {
            next: spec.next.clone().ok_or_else(|| bad("it has no next-state relation".into()))?,
            next_of: BTreeMap::new(),
            tidy: spec.definitions.get(TIDY).map(|(_, tidy)| Successors::of(Expr::clone(tidy), &spec)),
            invariants: invariants.map(|(name, body)| Invariant::new(name, body.clone())).collect(),
            constants,
            trace: Arc::default(),
            messages: spec.vars.iter().position(|name| **name == *"msgs").filter(|_| may_forget),
            last_handled: HashMap::new(),
            source: path.is_none().then_some(source),
            path,
            module,
            spec,
        })
    }

    /// Sets the trace, and returns the initial states.
    pub(super) fn begin(&mut self, events: &[Json]) -> Result<Vec<State>, TlaError> {
        // The engine keeps its settings and the instances of a spec per thread, and another spec may have been there since.
        set_symbolic_integers(true);
        if !self.spec.instances.is_empty() {
            prepare_spec(&self.spec, &self.constants, self.path.as_ref(), true)
                .map_err(|error| self.bad(format!("{error:?}")))?;
        }
        let trace: Option<Vec<_>> = events.iter().map(value).collect();
        let trace = trace.ok_or_else(|| self.bad("a null in the trace".into()))?;
        let handled = trace.iter().zip(0..).filter_map(|(event, at)| Some((field(event, "m")?.clone(), at)));
        self.last_handled = if self.messages.is_some() { handled.collect() } else { HashMap::new() };
        self.set_trace(Arc::new(trace));
        // Clear what the invariants have cached from an earlier trace.
        self.invariants.iter_mut().for_each(Invariant::forget);
        let init = self.spec.init.as_ref().ok_or_else(|| self.bad("it has no initial predicate".into()))?;
        let first = init_states(init, &self.spec.vars, &self.constants, &self.spec.definitions);
        let first = first.map_err(|error| self.failed(&error))?;
        if first.is_empty() { Err(self.bad("it has no initial state".into())) } else { Ok(first) }
    }

    /// Validates the events from this index on. `passed` receives the states before each event, and those after the last one.
    pub(super) fn run(
        &mut self,
        mut fitting: Vec<State>,
        from: usize,
        passed: &mut dyn FnMut(usize, &[State]),
    ) -> Result<End, TlaError> {
        let mut states = fitting.len();
        for at in from..self.trace.len() {
            passed(at, &fitting);
            fitting = match self.step(&fitting, at)? {
                Stepped::To(next) if !next.is_empty() => next,
                _ => return Ok(End::Stuck { matched: at, before: fitting }),
            };
            states += fitting.len();
            if states > STATES_PER_EVENT * self.trace.len() + EXTRA_STATES {
                return Err(TlaError::LimitReached {
                    engine: Engine::TlaChecker,
                    cfg: format!("{}.follow", self.module),
                    limit: "the trace matches over 100 states per action; validate fewer steps",
                    distinct: states as u64,
                });
            }
            if at.is_multiple_of(FORGET_EVERY) {
                for state in &mut fitting {
                    self.forget(state, at);
                    self.tidy(state)?;
                }
            }
        }
        passed(self.trace.len(), &fitting);
        Ok(End::Reached { states: states as u64 })
    }

    /// Applies the event at this index. A state that violates a property does not fit, since the code may be in another one.
    pub(super) fn step(&mut self, before: &[State], at: usize) -> Result<Stepped, TlaError> {
        let mut all = Vec::new();
        for state in before {
            all.append(&mut self.successors(state, at)?);
        }
        if all.len() > FEW_STATES {
            all.sort_by(|one, other| one.values.cmp(&other.values));
            all.dedup();
        }
        let are_few = all.len() <= FEW_STATES;
        let mut fitting = Vec::new();
        let mut broken = None;
        for state in all {
            match self.violated(&state)? {
                Some(property) => broken = broken.or(Some(Stepped::Breaks { property, state })),
                None if are_few && fitting.contains(&state) => {}
                None => fitting.push(state),
            }
        }
        Ok(broken.filter(|_| fitting.is_empty()).unwrap_or(Stepped::To(fitting)))
    }

    /// Finds a step that the spec would take if `event` were at this index, and returns the states before and after it.
    pub(super) fn try_instead<'s>(
        &mut self,
        before: &'s [State],
        at: usize,
        event: &Json,
    ) -> Result<Option<(&'s State, State)>, TlaError> {
        let original = self.trace.clone();
        let mut other = self.trace.to_vec();
        other[at] = value(event).ok_or_else(|| self.bad("a null in the trace".into()))?;
        self.set_trace(Arc::new(other));
        let mut steps =
            before.iter().map(|state| Ok(self.successors(state, at)?.pop().map(|next| (state, next))));
        let step = steps.find_map(Result::transpose).transpose();
        self.set_trace(original);
        step
    }

    pub(super) fn failing_in_step(&self, state: &State, next: Option<&State>) -> Option<String> {
        let quoted = self.with_quotes();
        let spec = quoted.as_ref().unwrap_or(&self.spec);
        failing_conjunct(spec, spec.next.as_ref()?, &self.constants, state, next)
    }

    pub(super) fn failing_in_property(&self, property: &str, state: &State) -> Option<String> {
        let quoted = self.with_quotes();
        let spec = quoted.as_ref().unwrap_or(&self.spec);
        let index = spec.invariant_names.iter().position(|name| name.as_deref() == Some(property))?;
        failing_conjunct(spec, &spec.invariants[index], &self.constants, state, None)
    }

    /// Translates the spec again, with the source text of its conditions. A bundled spec keeps its definitions, and needs no quotes.
    fn with_quotes(&self) -> Option<Spec> {
        let (tla, cfg, given) = self.source.as_ref()?;
        let given: Vec<&str> = given.iter().map(|name| &**name).collect();
        let purpose = Purpose::Trace { given: &given, wanted: &[], has_quotes: true };
        translate(tla, cfg, purpose).ok().map(|translated| translated.spec)
    }

    pub(super) fn variables(&self) -> &[Arc<str>] {
        &self.spec.vars
    }

    pub(super) fn drops_messages(&self) -> bool {
        self.messages.is_some()
    }

    pub(super) fn last_handled(&self) -> &LastHandled {
        &self.last_handled
    }

    fn successors(&mut self, state: &State, at: usize) -> Result<Vec<State>, TlaError> {
        let event = &self.trace[at];
        if field(event, "breach").is_some() {
            return Ok(Vec::new());
        }
        let Some(Value::Str(action)) = field(event, "action") else {
            return Ok(Vec::new());
        };
        if !self.next_of.contains_key(action) {
            let next = narrowed(&self.next, action, &self.spec.definitions);
            self.next_of.insert(action.clone(), Successors::of(next, &self.spec));
        }
        self.states_after(&self.next_of[action], state)
    }

    /// Returns the name of the first property that does not hold in this state.
    fn violated(&mut self, state: &State) -> Result<Option<Arc<str>>, TlaError> {
        for invariant in &mut self.invariants {
            match invariant.holds(&self.spec, &self.constants, state) {
                Ok(true) => {}
                Ok(false) => return Ok(Some(invariant.name.clone())),
                Err(error) => return Err(bad_spec(&self.module, format_eval_error(&error))),
            }
        }
        Ok(None)
    }

    /// Drops the messages that no event after this index handles.
    fn forget(&self, state: &mut State, at: usize) {
        let Some(Value::Set(messages)) = self.messages.map(|index| &mut state.values[index]) else { return };
        let is_needed = |message: &Value| self.last_handled.get(message).is_some_and(|last| *last > at);
        Arc::make_mut(messages).retain(is_needed);
    }

    fn tidy(&self, state: &mut State) -> Result<(), TlaError> {
        let Some(tidy) = &self.tidy else { return Ok(()) };
        *state = self
            .states_after(tidy, state)?
            .pop()
            .ok_or_else(|| self.bad(format!("{TIDY} is not enabled")))?;
        Ok(())
    }

    fn states_after(&self, action: &Successors, state: &State) -> Result<Vec<State>, TlaError> {
        action.after(state, &self.spec, &self.constants).map_err(|error| self.failed(&error))
    }

    fn set_trace(&mut self, trace: Arc<Vec<Value>>) {
        self.constants.insert(Arc::from(TRACE), Value::Tuple(trace.clone()));
        self.trace = trace;
    }

    fn bad(&self, why: String) -> TlaError {
        bad_spec(&self.module, why)
    }

    fn failed(&self, error: &EvalError) -> TlaError {
        self.bad(format_eval_error(error))
    }
}

/// Reads a trace spec of this crate with the engine's own reader, and returns it with the values of its constants.
fn read_unvetted(tla: &Path, cfg: &Path, values: &[(Arc<str>, Value)]) -> Result<(Spec, Env), String> {
    let prepared = prepare_from_path(tla, Some(cfg), values).map_err(|error| error.to_string())?;
    if let Some(warning) = prepared.warnings.first() {
        return Err(format!("it warns: {}", warning.value));
    }
    // Otherwise `Nat` would end at 100.
    set_symbolic_integers(true);
    let mut spec = prepared.spec;
    let (constants, definitions) = prepare_spec(&spec, &prepared.domains, Some(&prepared.spec_path), true)
        .map_err(|error| format!("{error:?}"))?;
    // From here on all definitions are the spec's own, so that the extended modules are not read again.
    spec.definitions = definitions;
    spec.extends.retain(|module| is_stdlib_module(module));
    Ok((spec, constants))
}

pub(super) fn bad_spec(module: &str, why: String) -> TlaError {
    let why = Refusal::in_error(&why).map_or(why, |refusal| refusal.to_string());
    TlaError::BadSpec { engine: Engine::TlaChecker, cfg: format!("{module}.follow"), why }
}
