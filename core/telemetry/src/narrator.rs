//! The [`Narrator`] trait, with which an algorithm groups its steps into traces and names their spans.
//!
//! The span builder calls a narrator for each step, which is one input that a node handles. For an election
//! in Raft, a narrator returns:
//!
//! * a [`TraceKey`] for the trace that the step belongs to: `election term=3 n2`;
//! * a `LeadershipChange` for each change of role: n2 asks for votes, and later leads;
//! * a name for the span of each request: `vote`;
//! * a `Verdict`, the reply that this span shows: `no: voted for n1`.
//!
//! By default, leadership changes and verdicts come from the `Note` with which the algorithm describes an
//! event.
use std::{
    borrow::Cow,
    fmt::{self, Write},
};

use synod_protocol::{
    ClientId, Effect, Message as _, Node, NodeId, Note, Step, Time,
    note::{Reply, RoleChange, Term},
};

use crate::{NodeSummary, Summary, span::Link};

/// Identifies one trace, which holds all steps and messages that follow from one cause, such as an election.
///
/// The trace begins when its key is first used.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TraceKey {
    pub(crate) id: TraceName,
    /// `None`: the key is the title.
    title: Option<String>,
    pub(crate) owner: RootOwner,
    pub(crate) trace_kind: TraceKind,
}

/// The identifying part of a [`TraceKey`]. For a call it is not a string, because a real node looks each call
/// up several times.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum TraceName {
    Text(String),
    Call(ClientId, u64),
}

impl fmt::Display for TraceName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            TraceName::Text(text) => f.write_str(text),
            TraceName::Call(client, number) => write!(f, "{client}#{number}"),
        }
    }
}

/// Decides which service the root span of a trace belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum RootOwner {
    Node(NodeId),
    Clients,
    Network,
}

/// Decides where the outcome on the root span of a trace comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TraceKind {
    /// The narrator reports the outcome. If the node crashes first, the crash is the outcome.
    Attempt,
    /// Like `Attempt`, but [`Spans::without_background`](crate::Spans::without_background) omits it.
    Background,
    /// The outcome is the response that the client receives.
    Call,
    /// Has no outcome.
    Plain,
}

impl TraceKey {
    /// Creates the key for an operation that can succeed or fail, such as `election term=3 n2`. The title
    /// identifies the trace. The root span takes its name from the words before the first number
    /// (`election`), because a tracing backend lists every distinct name.
    pub fn attempt(owner: NodeId, title: impl Into<String>) -> TraceKey {
        TraceKey::new(RootOwner::Node(owner), title.into(), TraceKind::Attempt)
    }

    /// Creates the key for a node's periodic work, such as `heartbeats term=3 n2`.
    pub fn background(owner: NodeId, title: impl Into<String>) -> TraceKey {
        TraceKey::new(RootOwner::Node(owner), title.into(), TraceKind::Background)
    }

    /// Creates the key for a node's heartbeats in one term, ballot or epoch. The trace of the leader's
    /// election links to it.
    pub fn heartbeats(node: NodeId, unit: &str, number: &dyn fmt::Display) -> TraceKey {
        TraceKey::background(node, format!("heartbeats {unit}={number} {node}"))
    }

    /// Returns the key for a client's call, including its retries. Its trace begins with the first request.
    pub fn call(client: ClientId, number: u64) -> TraceKey {
        TraceKey {
            id: TraceName::Call(client, number),
            title: None,
            owner: RootOwner::Clients,
            trace_kind: TraceKind::Call,
        }
    }

    pub(crate) fn plain(owner: RootOwner, title: impl Into<String>) -> TraceKey {
        TraceKey::new(owner, title.into(), TraceKind::Plain)
    }

    fn new(owner: RootOwner, title: String, trace_kind: TraceKind) -> TraceKey {
        TraceKey { id: TraceName::Text(title), title: None, owner, trace_kind }
    }

    pub(crate) fn titled(self, title: String) -> TraceKey {
        TraceKey { title: Some(title), ..self }
    }

    pub(crate) fn key(&self) -> Cow<'_, str> {
        match &self.id {
            TraceName::Text(text) => text.into(),
            call @ TraceName::Call(..) => call.to_string().into(),
        }
    }

    pub(crate) fn title(&self) -> Cow<'_, str> {
        self.title.as_deref().map_or_else(|| self.key(), Cow::from)
    }
}

/// Returns the generic prefix of a title. It ends before the first colon, bracket, or word that contains a
/// number or a value.
pub(crate) fn title_without_values(title: &str) -> &str {
    let begins_value = |c: char| c.is_ascii_digit() || ":=\"'([{".contains(c);
    let Some(value_start) = title.find(begins_value) else { return title };
    if title[value_start..].starts_with([':', '(', '[', '{']) {
        title[..value_start].trim_end()
    } else {
        title[..value_start].rfind(' ').map_or("", |space| &title[..space])
    }
}

/// Returns the first word of a value's `Display` text: `put` for `put k v`. The rest of the value is not
/// formatted.
pub fn first_word(value: &dyn fmt::Display) -> String {
    struct Word(String);
    impl Write for Word {
        fn write_str(&mut self, text: &str) -> fmt::Result {
            let end = text.find(|c: char| !c.is_alphabetic() && c != '-' && c != '_');
            self.0 += &text[..end.unwrap_or(text.len())];
            end.map_or(Ok(()), |_| Err(fmt::Error))
        }
    }
    let mut word = Word(String::new());
    let _ = write!(word, "{value}");
    word.0
}

/// A node's reply to a request, as the request's span shows it: `yes`, or `no: voted for n2`. Viewers show
/// about 30 characters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    pub(crate) text: Cow<'static, str>,
    /// `None` if the reply neither grants nor refuses the request.
    pub(crate) yes: Option<bool>,
    pub(crate) cause: Option<TraceKey>,
    pub(crate) origin: Origin,
}

/// Where a verdict's text comes from.
#[derive(Clone, Copy, Debug, Eq)]
pub(crate) enum Origin {
    Constant,
    /// The text was formatted at run time, and so may quote a key or a value.
    Formatted,
}

/// Verdicts that say the same are equal, however their texts were made.
impl PartialEq for Origin {
    fn eq(&self, _: &Origin) -> bool {
        true
    }
}

impl Origin {
    #[allow(clippy::ptr_arg, reason = "the variant is what matters")]
    fn of(text: &Cow<'static, str>) -> Origin {
        match text {
            Cow::Borrowed(_) => Origin::Constant,
            Cow::Owned(_) => Origin::Formatted,
        }
    }
}

impl Verdict {
    /// Creates a consent, such as a granted vote. Its span says `yes`.
    pub fn yes() -> Verdict {
        Verdict { text: "yes".into(), yes: Some(true), cause: None, origin: Origin::Constant }
    }

    /// Creates a refusal, with the refusing node's reason: `voted for n3`.
    pub fn no(why: impl std::fmt::Display) -> Verdict {
        Verdict {
            text: format!("no: {why}").into(),
            yes: Some(false),
            cause: None,
            origin: Origin::Formatted,
        }
    }

    /// Creates a reply that is neither yes nor no: `passes it on`.
    pub fn says(what: impl Into<Cow<'static, str>>) -> Verdict {
        let text = what.into();
        Verdict { origin: Origin::of(&text), text, yes: None, cause: None }
    }

    /// Returns the reply in a note, if there is one. A reason loses its leading "it", to keep the span's name
    /// short.
    pub fn of(note: Note) -> Option<Verdict> {
        Some(match note.reply? {
            Reply::Yes => Verdict::yes(),
            Reply::No(why) => {
                Verdict { origin: Origin::of(&why), ..Verdict::no(why.strip_prefix("it ").unwrap_or(&why)) }
            }
            Reply::Other(what) => Verdict::says(what),
        })
    }

    /// Links the span to the trace that caused this reply, such as the call that holds a lock.
    pub fn because_of(self, trace_key: TraceKey) -> Verdict {
        Verdict { cause: Some(trace_key), ..self }
    }

    /// Returns the text if it is a constant of the program, and otherwise only the yes or no.
    #[cfg(feature = "real")]
    pub(crate) fn text_without_values(&self) -> &str {
        match (self.origin, self.yes) {
            (Origin::Constant, _) => &self.text,
            (Origin::Formatted, Some(false)) => "no",
            (Origin::Formatted, _) => "answers",
        }
    }
}

/// A change in a node's leadership role. These changes make up the trace from the loss of one leader to the
/// election of the next.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LeadershipChange {
    /// The messages of this step request votes.
    Asks {
        /// The phase of the campaign, such as `pre-vote` or `vote`.
        question: &'static str,
        /// The name of the term, such as `term 4`, or `None` during a pre-vote.
        election: Option<String>,
    },
    /// The node becomes leader.
    Leads {
        /// The start of the trace's title, such as `term 04`.
        term: String,
        /// The trace of the node's work as leader, if it has one.
        reign: Option<TraceKey>,
    },
    /// The node has stopped hearing from the leader.
    Misses {
        /// The leader that the node has followed, which may still be up.
        leader: NodeId,
    },
    /// The node steps down as leader or candidate.
    Resigns {
        /// A phrase whose subject is the node, such as `hears no majority`.
        why: &'static str,
    },
    /// The node went down. Narrators need not report this.
    GoesDown {
        /// A phrase whose subject is the node, such as `crashed`.
        how: &'static str,
    },
}

impl LeadershipChange {
    /// Returns the change that a note of this node reports, if any.
    #[doc(hidden)]
    pub fn of(node: NodeId, note: Note) -> Option<LeadershipChange> {
        Some(match note.role? {
            RoleChange::Asks { question, term } => {
                LeadershipChange::Asks { question, election: term.map(|it| it.to_string()) }
            }
            // The leading zero makes a list of traces sort by term.
            RoleChange::Leads(Term { unit, number }) => LeadershipChange::Leads {
                term: format!("{unit} {number:0>2}"),
                reign: Some(TraceKey::heartbeats(node, unit, &number)),
            },
            RoleChange::Misses(leader) => LeadershipChange::Misses { leader },
            RoleChange::Resigns { why } => LeadershipChange::Resigns { why },
            _ => return None,
        })
    }
}

/// Work that outlasts one request and its reply, such as an attempt at a map task, or a server that joins. A
/// task has its own span, and the requests that it sends are that span's children.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Task {
    /// `node` starts the task. If `part_of` is a call, the span goes into the call's trace, and a title such
    /// as `map 3` gives it the name `map`. Otherwise the task gets its own trace, named by the whole title:
    /// `n5 joins`.
    Begins {
        /// [`Task::Ends`] finds the task by this text.
        title: String,
        /// The node that does the work.
        node: NodeId,
        /// The activity that the task serves.
        part_of: TraceKey,
    },
    /// Ends the most recent task with this title.
    Ends {
        /// The same text as in [`Task::Begins`].
        title: String,
        /// The outcome, such as `done`.
        how: &'static str,
        /// Whether the span is marked as an error.
        is_failure: bool,
    },
}

/// A round in which one node waits for a quorum, without sending a request, as in PBFT, where each replica
/// broadcasts its vote.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Round {
    /// The name of the phase, such as `prepare`.
    pub(crate) phase: &'static str,
    pub(crate) began: Time,
    pub(crate) votes: Vec<(NodeId, Option<Time>)>,
    pub(crate) calls: Vec<TraceKey>,
    pub(crate) is_announcement: bool,
    pub(crate) own_vote_at: Time,
}

impl Round {
    /// Creates a round. `votes` has the arrival time of each other voter's vote, if it was counted. A round
    /// without voters only sends its step's messages. The round gets a span in each of `calls`, or else in
    /// the leader change that its step completes.
    pub fn new(
        phase: &'static str,
        began: Time,
        votes: Vec<(NodeId, Option<Time>)>,
        calls: Vec<TraceKey>,
    ) -> Round {
        Round { phase, began, votes, calls, is_announcement: false, own_vote_at: began }
    }

    /// Creates the round in which a new leader announces itself, with the messages whose question is `phase`.
    /// It belongs to the step that wins the election.
    #[doc(hidden)]
    pub fn announcement(phase: &'static str, at: Time) -> Round {
        Round { is_announcement: true, ..Round::new(phase, at, Vec::new(), Vec::new()) }
    }

    /// Says when the node itself voted, if that was after the round began.
    #[doc(hidden)]
    #[must_use]
    pub fn with_own_vote_at(self, own_vote_at: Time) -> Round {
        Round { own_vote_at, ..self }
    }

    /// Names the span of the round. The node's own vote counts.
    pub(crate) fn name(&self) -> String {
        let counted_votes = 1 + self.votes.iter().filter_map(|&(_, arrived_at)| arrived_at).count();
        let voters = 1 + self.votes.len();
        if voters == 1 {
            self.phase.to_owned()
        } else {
            format!("{}: {counted_votes} of {voters} votes", self.phase)
        }
    }

    /// Lists the voter, the name and the end of the span of each vote.
    pub(crate) fn vote_rows(&self, end: Time) -> impl Iterator<Item = (NodeId, &'static str, Time)> {
        let describe = |at: Option<Time>| if at.is_some() { "yes" } else { "no vote in time" };
        self.votes.iter().map(move |&(voter, at)| (voter, describe(at), at.unwrap_or(end)))
    }
}

/// An event that is also recorded on the root span of a trace.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Milestone {
    pub(crate) trace_key: TraceKey,
    pub(crate) outcome: Option<Cow<'static, str>>,
}

impl Milestone {
    /// Adds the event to a trace, and begins that trace if necessary.
    pub fn of(trace_key: TraceKey) -> Milestone {
        Milestone { trace_key, outcome: None }
    }

    /// Ends a trace with an outcome, such as `won`. Has no effect if the trace has not begun, or already has
    /// an outcome.
    pub fn end(trace_key: TraceKey, outcome: impl Into<Cow<'static, str>>) -> Milestone {
        Milestone { trace_key, outcome: Some(outcome.into()) }
    }
}

/// Groups an algorithm's steps into OpenTelemetry traces, and names their spans. Only
/// [`service`](Narrator::service) is required. The defaults give one trace for each client call, each timer
/// that fires, and each incarnation of a node.
///
/// By default, a step and the messages that it sends join the trace of the packet that caused the step.
/// Override [`timer_trace`](Narrator::timer_trace) and [`message_traces`](Narrator::message_traces) to
/// group them differently.
///
/// Each call and each leader change also gets a summary trace, with one span for each request and its reply.
/// [`request_span_name`](Narrator::request_span_name) and [`describe`](Narrator::describe) supply the names
/// of those spans.
pub trait Narrator<N: Node> {
    /// Returns a node's service name, such as `raft-n1`. Jaeger colours spans by service.
    fn service(&self, node: NodeId) -> String;

    /// Observes each step before the other methods are called for it, so that a narrator can keep state.
    fn watch(&mut self, step: &Step<'_, N>) {
        let _ = step;
    }

    /// Returns the trace that a timer's step belongs to. `None` gives the step its own trace. `view` is the
    /// node's view after the step.
    fn timer_trace(
        &mut self,
        node: NodeId,
        timer: N::Timer,
        effects: &[Effect<N>],
        view: &N::View,
    ) -> Option<TraceKey> {
        let _ = (node, timer, effects, view);
        None
    }

    /// Returns the traces of a message that `from` sends. Its span goes into the first, and links to the
    /// others. If the list is empty, the message stays in the trace of the step that sent it.
    fn message_traces(&mut self, from: NodeId, to: NodeId, message: &N::Message) -> Vec<TraceKey> {
        let _ = (from, to, message);
        Vec::new()
    }

    /// Returns the traces whose root spans should record this event. The span of the step always records it.
    fn milestones(&mut self, node: NodeId, event: &N::Event) -> Vec<Milestone> {
        let _ = (node, event);
        Vec::new()
    }

    /// Names what a message requests, such as `vote`, for its span in a summary trace. `None` omits that
    /// span. A reply is shown as part of its request's span, whatever this returns.
    fn request_span_name(&self, message: &N::Message) -> Option<&'static str> {
        Some(message.kind())
    }

    /// Describes an event. By default, [`verdict`](Narrator::verdict) and [`turn`](Narrator::turn) follow
    /// from this note.
    fn describe(&self, event: &N::Event) -> Note {
        let _ = event;
        Note::default()
    }

    /// Returns a better note for an event, if its whole step shows more than the event itself. A reply in
    /// this note overrides the [`verdict`](Narrator::verdict).
    fn describe_in_step(&self, step: &Step<'_, N>, event: &N::Event) -> Option<Note> {
        let _ = (step, event);
        None
    }

    /// Returns the reply that this event gives to the request being handled. In a timer's step, it returns
    /// the action that the node takes on its own, such as `takes over`.
    fn verdict(&mut self, node: NodeId, event: &N::Event) -> Option<Verdict> {
        let _ = node;
        Verdict::of(self.describe(event))
    }

    /// Returns the change of leadership role that this event reports.
    fn turn(&mut self, node: NodeId, event: &N::Event) -> Option<LeadershipChange> {
        LeadershipChange::of(node, self.describe(event))
    }

    /// Returns the leader according to this view. An election's trace begins when that leader was last heard.
    fn leader(&self, view: &N::View) -> Option<NodeId> {
        let _ = view;
        None
    }

    /// Returns the group of a node that has just booted, if each of several groups elects its own leader.
    #[doc(hidden)]
    fn group(&self, view: &N::View) -> u64 {
        let _ = view;
        0
    }

    /// Observes a step for [`summaries`](Narrator::summaries). Only a simulated run calls this, also for the
    /// steps that get no span.
    #[doc(hidden)]
    fn watch_run(&mut self, step: &Step<'_, N>, has_span: bool) {
        let _ = (step, has_span);
    }

    /// Returns the algorithm's own summary traces, when a simulated run has ended.
    #[doc(hidden)]
    fn summaries(&mut self, end: Time) -> Vec<Summary> {
        let _ = end;
        Vec::new()
    }

    /// Observes a step of a real node, and returns the summary spans that it completes. `span` is the step's
    /// own span, if it has one.
    #[doc(hidden)]
    fn summarize_step(&mut self, step: &Step<'_, N>, span: Option<Link>) -> Vec<NodeSummary> {
        let _ = (step, span);
        Vec::new()
    }

    /// Returns the reply that this message carries. It overrides the [`verdict`](Narrator::verdict) of the
    /// same step's events.
    fn answer(&self, message: &N::Message) -> Option<Verdict> {
        let _ = message;
        None
    }

    /// Returns the tasks that begin or end with this event.
    fn tasks(&mut self, node: NodeId, event: &N::Event) -> Vec<Task> {
        let _ = (node, event);
        Vec::new()
    }

    /// Returns the rounds that end with the step which [`watch`](Narrator::watch) saw last.
    fn rounds(&mut self) -> Vec<Round> {
        Vec::new()
    }

    /// Returns the call that this message forwards. A real node exports a call's rounds only if it received
    /// the call in such a message, or from the client.
    fn carried_call(&self, message: &N::Message) -> Option<TraceKey> {
        let _ = message;
        None
    }

    /// Names the outcome of a call with this response, such as `done` or `aborted`.
    fn outcome(&self, response: &N::Response) -> &'static str {
        let _ = response;
        "done"
    }

    /// Returns a short title for a request, such as `put k=3`.
    fn request_title(&self, request: &N::Request) -> String {
        let _ = request;
        "call".to_owned()
    }

    /// Names a call's span on a real node, such as `put`. The name must not contain a key or a value, which
    /// may be secret.
    fn request_name(&self, request: &N::Request) -> String {
        first_word(&title_without_values(&self.request_title(request)))
    }

    /// Returns a timer's name. The default is its `Debug` text.
    fn timer_title(&self, timer: N::Timer) -> String {
        format!("{timer:?}")
    }
}

/// Returns the reply that an event of this step gives.
pub(crate) fn verdict_in_step<N: Node>(
    narrator: &mut dyn Narrator<N>,
    node: NodeId,
    step: &Step<'_, N>,
    event: &N::Event,
) -> Option<Verdict> {
    narrator.describe_in_step(step, event).and_then(Verdict::of).or_else(|| narrator.verdict(node, event))
}
