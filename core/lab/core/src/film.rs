//! Adds an algorithm's annotations to the HTML timeline of a run (`Film`), and builds the timeline of a
//! counterexample.
//!
//! The timeline knows no algorithm, and passes each JSON line of a trace to `TypedInterpreter::step`. That
//! method decodes the line, and returns the node's role and the step's TLA+ actions. The timeline then
//! fetches the step's other annotations, such as its caption, through the remaining methods of `Interpreter`.
use std::{fmt, mem};

use serde_json::Value as Json;
pub use synod_film::{Cell, InSnapshot, Look, MAX_CELLS, Rank, Role, Row, Status};
use synod_film::{Film, Interpretation, Interpreter, Moment, shows_role};
use synod_protocol::{Effect, Node, NodeId, Note, Place, Step, StepKind, verdicts::Verdicts};
use synod_simulator::{Config, from_json};
use synod_telemetry::trace_file::Header;

pub use crate::presentation::{Captions, Described, Roles, StateRenderer};
use crate::{
    byzantine,
    conform::{Conforms, NodeStep},
    counterexample::{Counterexample, replay::Until},
    simulated::{Simulated, new_config},
    subject::Subject,
    summary::Leaders,
    trace_lines::parse_step,
};

mod phrases;
#[doc(hidden)]
pub mod raft;
mod replicas;
use replicas::Replicas;
mod sentences;
#[doc(hidden)]
pub use sentences::{counted, in_sentences};
#[cfg(test)]
mod tests;

/// The maximum number of events in the caption of one step.
const MAX_CAPTIONS: usize = 3;

/// The functions that map a step to the actions of a spec.
struct SpecMapping<N: Node> {
    /// Returns the TLA+ module that defines the action of this name.
    module_of: fn(&str) -> &'static str,
    /// Returns a step's actions as JSON, each with the index of the effect at which it begins.
    actions: fn(&NodeStep<'_, N>) -> Vec<(usize, Json)>,
}

/// Reads the lines of a trace with the types of the algorithm.
struct TypedInterpreter<A: Simulated> {
    /// The algorithm's own way to name a node's role, if it has one.
    roles: Option<Box<dyn Roles<A::Node>>>,
    /// The algorithm's own wording for events, messages and calls, if it has one.
    captions: Option<Box<dyn Captions<A::Node>>>,
    /// This tracker of elections is the fallback for `roles` and `captions`.
    leaders: Leaders,
    /// `None`: there is no spec.
    spec: Option<SpecMapping<A::Node>>,
    /// The state that the trace last recorded for each node.
    views: Vec<Option<<A::Node as Node>::View>>,
    /// Copies of the nodes, rebuilt from the trace to show their contents, such as logs. This is `None` if
    /// the algorithm shows no contents, or the trace lacks the nodes' configuration.
    replicas: Option<Replicas<A::Node>>,
    /// The configuration of the run, as the trace has it.
    config: Json,
    /// The caption of the last step.
    caption: Option<String>,
    /// The last step in whole sentences, which readers see in place of its caption.
    sentences: Option<String>,
    /// The contents of the node after the last step.
    rows: Vec<Row>,
    /// The last step's part in distributed snapshots, such as Chandy and Lamport's.
    snapshots: Vec<InSnapshot>,
    /// Whether the timeline of `synod run --lecture` should open at the last step.
    opens_lecture: bool,
}

impl<A: Simulated> fmt::Debug for TypedInterpreter<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the steps of {}", A::NAME)
    }
}

/// Creates the timeline's interpreter for an algorithm without a spec.
pub(crate) fn interpreter<A: Simulated>(header: &Header) -> Option<Box<dyn Interpreter>> {
    Some(Box::new(TypedInterpreter::<A>::new(header, None)))
}

/// Creates the timeline's interpreter for an algorithm with a spec.
#[inline(never)]
pub(crate) fn interpreter_with_spec<A: Conforms>(header: &Header) -> Option<Box<dyn Interpreter>> {
    Some(Box::new(TypedInterpreter::<A>::new(
        header,
        Some(SpecMapping { module_of: A::module_of, actions: A::actions }),
    )))
}

impl<A: Simulated> Interpreter for TypedInterpreter<A> {
    fn step(&mut self, line: &[u8]) -> Interpretation {
        self.caption = None;
        self.sentences = None;
        self.rows = Vec::new();
        self.snapshots = Vec::new();
        let Ok((_, step)) = parse_step::<A::Node>(line) else { return Interpretation::default() };
        let Place::Node(id) = step.place else { return Interpretation::default() };

        if let Some(replicas) = &mut self.replicas {
            self.rows = replicas.step(id, &step);
        }
        // This step only records the random choices of the node's next step, so it has nothing to show.
        if let synod_protocol::StepKind::Chose { .. } = step.what {
            return Interpretation::default();
        }

        let actions = self.actions(id, &step);
        // The algorithm may relabel the step's events, by pairs of an old name and a new one.
        let event_labels = A::renamed(&step.what);
        if let Some(captions) = &mut self.captions {
            // The captions observe the step first, because their wording may depend on earlier steps.
            captions.note(id, &step);
            self.snapshots = captions.snapshots(&step);
            self.opens_lecture = captions.opens_lecture(&step);
        }

        self.caption_events(id, &step);

        let role = match &mut self.roles {
            Some(roles) => roles.role(id, &step),
            None if has_role_in_view(line) => None,
            None => self.leaders.role(id),
        };
        Interpretation { role, actions, renamed: event_labels }
    }

    fn caption(&mut self) -> Option<String> {
        self.caption.take()
    }

    fn sentences(&mut self) -> Option<String> {
        self.sentences.take()
    }

    fn request(&mut self, json: &str) -> Option<String> {
        self.captions.as_ref()?.request(&from_json(&serde_json::from_slice(json.as_bytes()).ok()?).ok()?)
    }

    fn response(&mut self, json: &str) -> Option<String> {
        self.captions.as_ref()?.response(&from_json(&serde_json::from_slice(json.as_bytes()).ok()?).ok()?)
    }

    fn message(&mut self, json: &str) -> Option<(String, Look)> {
        self.captions.as_ref()?.message(&from_json(&serde_json::from_slice(json.as_bytes()).ok()?).ok()?)
    }

    fn snapshots(&mut self) -> Vec<InSnapshot> {
        mem::take(&mut self.snapshots)
    }

    fn opens_lecture(&mut self) -> bool {
        mem::take(&mut self.opens_lecture)
    }

    /// Returns the node's contents after the last step, as rows of cells.
    fn state_rows(&mut self) -> Option<Vec<Row>> {
        if self.replicas.is_some() { Some(mem::take(&mut self.rows)) } else { None }
    }

    /// Simulates the run again, to find the contents that the trace alone cannot reconstruct. Each `Moment`
    /// names a node and a step.
    fn holds_at(&mut self, moments: &[Moment], found: &mut dyn FnMut(usize, Vec<Row>)) {
        if let (Some(replicas), Ok(mut config)) = (self.replicas.take(), from_json::<Config>(&self.config)) {
            // A trace cannot store the function that mutates Byzantine nodes' messages, so `with_mutator`
            // restores it.
            config.liars.plan = byzantine::with_mutator::<A>(config.liars.plan);
            replicas::rows_by_resimulation::<A>(&config, replicas.config, moments, found);
        }
    }
}

/// Returns whether the view in this step shows a role. Such a role is preferred to one inferred from events,
/// which can be wrong after steps that a trace leaves out.
fn has_role_in_view(line: &[u8]) -> bool {
    let step: Json = serde_json::from_slice(line).unwrap_or_default();
    ["handled", "booted"].into_iter().any(|what| shows_role(&step["what"][what]["view"]))
}

/// Joins the captions of a step's events so that they fit in a line or two.
fn join_captions(mut captions: Vec<String>) -> Option<String> {
    captions.dedup();
    if captions.len() > MAX_CAPTIONS {
        captions.truncate(MAX_CAPTIONS);
        captions.push("…".to_owned());
    }
    // Commas would be ambiguous between captions that have punctuation of their own.
    let separator = if captions.iter().any(|caption| caption.contains([',', ':'])) { "; " } else { ", " };
    (!captions.is_empty()).then(|| captions.join(separator))
}

impl<A: Simulated> TypedInterpreter<A> {
    fn new(header: &Header, spec: Option<SpecMapping<A::Node>>) -> Self {
        let replicas = A::state_renderer().and_then(|state_renderer| {
            let config = from_json(&header.node_config).ok()?;
            let cluster_size = header.members();
            A::validate(&config, cluster_size).ok()?;
            let run = from_json::<Config>(&header.config).ok();
            // In a mixed run, as in a rolling upgrade, some nodes boot with new settings.
            let mixed = run.and_then(|run| Some((new_config::<A>(&run, &config).ok()??, run)));
            Some(Replicas::new(config, mixed, state_renderer, header))
        });
        let config = header.config.clone();
        TypedInterpreter {
            roles: A::roles(),
            captions: A::captions(),
            leaders: Leaders::default(),
            spec,
            views: Vec::new(),
            replicas,
            config,
            caption: None,
            sentences: None,
            rows: Vec::new(),
            snapshots: Vec::new(),
            opens_lecture: false,
        }
    }

    /// Sets the caption and the sentences of a step from its events.
    fn caption_events(&mut self, id: NodeId, step: &Step<'_, A::Node>) {
        self.leaders.watch(step);

        let mut event_captions = Vec::new();
        let mut sentence_parts = Vec::new();
        for effect in step.what.effects() {
            let Effect::Event(event) = effect else { continue };
            // The default note means that the algorithm does not describe the event.
            let description = A::describe(event);
            let is_described = description != Note::default();
            let caption_from_description = self.leaders.caption(step.at, id, description);
            event_captions.extend(match &mut self.captions {
                Some(captions) => {
                    let caption = captions.event(id, step, event);
                    sentence_parts.extend(captions.phrase(step, event, caption.as_deref()));
                    caption
                }
                None if is_described => caption_from_description,
                None => A::caption(event),
            });
        }

        self.caption = join_captions(event_captions);
        self.sentences = sentences::join(id, sentence_parts);
    }

    /// Returns the spec actions of a step, such as `Raft!BecomeLeader`.
    fn actions(&mut self, node: NodeId, step: &Step<'_, A::Node>) -> Vec<String> {
        let Some(spec) = &self.spec else { return Vec::new() };
        let index = node.0 as usize;
        if self.views.len() <= index {
            self.views.resize(index + 1, None);
        }

        let (input, effects, view) = match &step.what {
            StepKind::Booted { effects, view, .. } => (None, effects, view),
            StepKind::Handled { input, effects, view, .. } => (Some(&**input), effects, view),
            _ => {
                self.views[index] = None;
                return Vec::new();
            }
        };

        // A boot has no input, and no earlier state to compare with.
        let view_before = if input.is_some() { self.views[index].as_ref() } else { None };
        let finished_step = NodeStep { node, input, effects, before: view_before };
        let mapped = (spec.actions)(&finished_step);
        let actions = qualified_names(spec.module_of, input.is_none(), &mapped);
        self.views[index] = Some(view.clone());
        actions
    }
}

/// Returns the qualified names of a step's actions.
fn qualified_names(
    module_of: fn(&str) -> &'static str,
    is_restart: bool,
    mapped: &[(usize, Json)],
) -> Vec<String> {
    let restart = is_restart.then_some("Restart");
    let names = restart.into_iter().chain(mapped.iter().filter_map(|(_, action)| action["action"].as_str()));
    let mut actions: Vec<String> = names.map(|name| format!("{}!{name}", module_of(name))).collect();
    // Sending the same request to several nodes counts as one action.
    actions.dedup();
    actions
}

impl Counterexample {
    /// Returns the timeline as a self-contained HTML page, which opens at the violation.
    pub fn film(&self, subject: &Subject) -> String {
        to_html(self.timeline(subject))
    }

    /// Returns the timeline of a violation that a replay does not detect, such as one that a course
    /// exercise's tests found.
    pub fn film_as_violated(&self, subject: &Subject) -> String {
        to_html(self.timeline(subject).map(|film| film.violated(self.violation.clone())))
    }

    /// Returns the whole run as an SVG picture, for slides or documentation.
    pub fn picture(&self, subject: &Subject) -> String {
        let film = self.timeline(subject);
        film.and_then(|film| film.svg(Some((0, u64::MAX))).ok()).unwrap_or_default()
    }

    /// Returns the verdicts for the property indicators of the timeline or of the debugger.
    pub(crate) fn lights(&self, subject: &Subject) -> Verdicts {
        let end_of_run = Until::default();
        (subject.replay)(self, end_of_run).map(|replayed| replayed.verdicts).unwrap_or_default()
    }

    /// Replays the run into a trace, and builds its timeline. `None` would mean that this fresh trace cannot
    /// be read.
    fn timeline(&self, subject: &Subject) -> Option<Film> {
        let mut trace = Vec::new();
        let end_of_replay = subject.write_trace(self, &mut trace);
        let film = Film::interpreted(trace.as_slice(), subject.interpreter).ok()?;
        let verdicts = self.lights(subject);
        let replay_file = self.recording(subject);
        // The page embeds the replay file, so that the debugger can continue from any step.
        let mut film = film.with_verdicts(&verdicts).with_origin(replay_file);
        if self.is_without_times() && end_of_replay.violation.is_some() {
            film = film.with_hidden_faults(subject.faults);
        }
        let film = film.tolerating(subject.faults);

        // A run from the debugger may violate nothing. A timed run is not checked again, and keeps its
        // original violation.
        let violation =
            if self.needs_timing() { Some(self.violation.clone()) } else { end_of_replay.violation };
        Some(match violation {
            Some(violation) => film.violated(violation),
            None => film,
        })
    }
}

fn to_html(film: Option<Film>) -> String {
    let mut page = Vec::new();
    if let Some(film) = film {
        // Writing to memory cannot fail.
        let _ = film.write(&mut page);
    }
    String::from_utf8(page).unwrap_or_default()
}
