//! Describes the steps of an algorithm to people: which steps and messages belong together, and what they mean.
use std::{
    borrow::Cow,
    fmt::{self, Write},
};

use synod_protocol::{
    ClientId, Effect, Message as _, Node, NodeId, Note, Step, Time,
    note::{Reply, RoleChange, Term},
};

/// One trace: all that follows from one cause.
///
/// Two stories are the same if their keys are. A story begins when something is first told of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Story {
    pub(crate) id: StoryId,
    /// `None`: the key is the title.
    title: Option<String>,
    pub(crate) home: Home,
    pub(crate) sort: Sort,
}

/// A real node names each call several times, so the id of a call is no text.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum StoryId {
    Text(String),
    Call(ClientId, u64),
}

impl fmt::Display for StoryId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            StoryId::Text(text) => f.write_str(text),
            StoryId::Call(client, number) => write!(f, "{client}#{number}"),
        }
    }
}

/// Decides which service the root span of a story belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Home {
    Node(NodeId),
    Clients,
    Network,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sort {
    /// Has an outcome, which the narrator tells; if its node crashes first, that is its outcome.
    Attempt,
    /// As an attempt, and [`Spans::without_background`](crate::Spans::without_background) leaves it out.
    Background,
    /// Its outcome is what the client is told.
    Call,
    /// Has no outcome.
    Plain,
}

impl Story {
    /// Something that a node tries, and that ends well or not: `election term=3 n2`. The title is the
    /// story's key; its root span is named by the words before the first number, `election`, because a tracing backend lists all
    /// names that there are.
    pub fn attempt(home: NodeId, title: impl Into<String>) -> Story {
        Story::new(Home::Node(home), title.into(), Sort::Attempt)
    }

    /// What a node does all the time: `heartbeats term=3 n2`.
    pub fn background(home: NodeId, title: impl Into<String>) -> Story {
        Story::new(Home::Node(home), title.into(), Sort::Background)
    }

    /// The heartbeats of a node in one term, ballot or epoch. The story of a leader's election links to them.
    pub fn heartbeats(node: NodeId, unit: &str, number: &dyn fmt::Display) -> Story {
        Story::background(node, format!("heartbeats {unit}={number} {node}"))
    }

    /// All tries of a client's call. It begins when the client asks.
    pub fn call(client: ClientId, number: u64) -> Story {
        Story { id: StoryId::Call(client, number), title: None, home: Home::Clients, sort: Sort::Call }
    }

    pub(crate) fn plain(home: Home, title: impl Into<String>) -> Story {
        Story::new(home, title.into(), Sort::Plain)
    }

    fn new(home: Home, title: String, sort: Sort) -> Story {
        Story { id: StoryId::Text(title), title: None, home, sort }
    }

    pub(crate) fn titled(self, title: String) -> Story {
        Story { title: Some(title), ..self }
    }

    pub(crate) fn key(&self) -> Cow<'_, str> {
        match &self.id {
            StoryId::Text(text) => text.into(),
            call @ StoryId::Call(..) => call.to_string().into(),
        }
    }

    /// Says in full what the story is about.
    pub(crate) fn title(&self) -> Cow<'_, str> {
        self.title.as_deref().map_or_else(|| self.key(), Cow::from)
    }
}

/// What many titles have in common: the words before the first one with a number or a value in it, before a colon or a bracket.
pub(crate) fn class_of(title: &str) -> &str {
    let is_particular = |c: char| c.is_ascii_digit() || ":=\"'([{".contains(c);
    let Some(particular) = title.find(is_particular) else { return title };
    match title[particular..].starts_with([':', '(', '[', '{']) {
        true => title[..particular].trim_end(),
        false => title[..particular].rfind(' ').map_or("", |space| &title[..space]),
    }
}

/// Returns the letters with which a value is displayed first: `put` of `put k v`. The rest of the value is not formatted.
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

/// What somebody who was asked says, for the row of the question: `yes`, or `no: voted for n2`. A viewer has room for some thirty characters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    pub(crate) text: Cow<'static, str>,
    pub(crate) yes: Option<bool>,
    pub(crate) about: Option<Story>,
}

impl Verdict {
    pub fn yes() -> Verdict {
        Verdict { text: "yes".into(), yes: Some(true), about: None }
    }

    /// With the reason as the one who refuses would say it: `its log is older`.
    pub fn no(why: impl std::fmt::Display) -> Verdict {
        Verdict { text: format!("no: {why}").into(), yes: Some(false), about: None }
    }

    /// Neither yes nor no: `passes it on`.
    pub fn says(what: impl Into<Cow<'static, str>>) -> Verdict {
        Verdict { text: what.into(), yes: None, about: None }
    }

    /// Returns the answer that a note gives. A row has little room, so a reason loses its leading "it".
    pub fn of(note: Note) -> Option<Verdict> {
        Some(match note.reply? {
            Reply::Yes => Verdict::yes(),
            Reply::No(why) => Verdict::no(why.strip_prefix("it ").unwrap_or(&why)),
            Reply::Other(what) => Verdict::says(what),
        })
    }

    /// The reason is another story, to which the row is linked: the call that holds a lock.
    pub fn because_of(self, story: Story) -> Verdict {
        Verdict { about: Some(story), ..self }
    }
}

/// What an event means for who leads. A story goes from the loss of a leader to the next one, and is made of these.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Turn {
    /// The node asks others for their votes, by the messages of this step. Once it stands for election, it says for what: `term 4`.
    /// Before, it may ask whether that would be of use.
    Asks { question: &'static str, election: Option<String> },
    /// It leads from now on: in `term 04`. What it does while it leads may have a story.
    Leads { term: String, reign: Option<Story> },
    /// It ceased to hear the leader.
    Misses { leader: NodeId },
    /// It leads no more, or stands no more for election, because it `hears no majority`.
    Resigns { why: &'static str },
    /// It went down. Narrators need not tell this.
    GoesDown { how: &'static str },
}

impl Turn {
    fn of(node: NodeId, note: Note) -> Option<Turn> {
        Some(match note.role? {
            RoleChange::Asks { question, term } => {
                Turn::Asks { question, election: term.map(|it| it.to_string()) }
            }
            // The leading zero makes a list of traces sort by term.
            RoleChange::Leads(Term { unit, number }) => Turn::Leads {
                term: format!("{unit} {number:0>2}"),
                reign: Some(Story::heartbeats(node, unit, &number)),
            },
            RoleChange::Misses(leader) => Turn::Misses { leader },
            RoleChange::Resigns { why } => Turn::Resigns { why },
            _ => return None,
        })
    }
}

/// Something that takes longer than a question and its answer, and so has a row of its own: an attempt at a part of a job, a server
/// that joins. What was asked for its sake stands below it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Task {
    /// The node is busy with it from now on. If it is part of a call, the call has the row, named by the words before the first number
    /// of the title: `map 3`. Else it is a story itself, under its whole title: `n5 joins`.
    Begins { title: String, node: NodeId, part_of: Story },
    /// It is over, and `how` says how: `done`. The one that began last under this title is meant.
    Ends { title: String, how: &'static str, is_failure: bool },
}

/// A round in which one node waits for a quorum, without sending a request, as in PBFT, where each replica broadcasts its vote.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Round {
    pub(crate) what: &'static str,
    pub(crate) began: Time,
    pub(crate) votes: Vec<(NodeId, Option<Time>)>,
    pub(crate) calls: Vec<Story>,
}

impl Round {
    /// `votes` says when the vote of each other voter came, if it was counted. A round without voters only sends the messages of its
    /// step. The round has a row in each of its calls, or else in the change of leader that its step completes.
    pub fn new(
        what: &'static str,
        began: Time,
        votes: Vec<(NodeId, Option<Time>)>,
        calls: Vec<Story>,
    ) -> Round {
        Round { what, began, votes, calls }
    }

    /// Names the row of the round. The node's own vote counts.
    pub(crate) fn name(&self) -> String {
        let (yes, all) = (1 + self.votes.iter().filter_map(|vote| vote.1).count(), 1 + self.votes.len());
        match (all, &self.calls[..]) {
            (1, _) => self.what.to_owned(),
            (_, []) => format!("election: won, {yes} of {all} votes"),
            _ => format!("{}: {yes} of {all} votes", self.what),
        }
    }

    /// Lists the voter, the name and the end of the row of each vote.
    pub(crate) fn rows(&self, end: Time) -> impl Iterator<Item = (NodeId, &'static str, Time)> {
        let said = |at: Option<Time>| if at.is_some() { "yes" } else { "no vote in time" };
        self.votes.iter().map(move |&(voter, at)| (voter, said(at), at.unwrap_or(end)))
    }
}

/// An event that is worth a mark on the root of a story.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Milestone {
    pub(crate) story: Story,
    pub(crate) outcome: Option<Cow<'static, str>>,
}

impl Milestone {
    /// The event belongs to that story, which begins with it if it has not begun.
    pub fn of(story: Story) -> Milestone {
        Milestone { story, outcome: None }
    }

    /// The event ends that story with this outcome: `won`. If the story has not begun, or has an outcome already, nothing happens.
    pub fn end(story: Story, outcome: impl Into<Cow<'static, str>>) -> Milestone {
        Milestone { story, outcome: Some(outcome.into()) }
    }
}

/// Groups the steps of an algorithm into stories. A narrator that has only [`service`](Narrator::service) gives a trace
/// for each call, each firing of a timer, and each life of a node.
///
/// By default a step belongs to the story of the packet that caused it, and so does what it sends. A narrator may begin
/// a story at a timer, and may put a message into another story.
pub trait Narrator<N: Node> {
    /// The name of a node's service, by which Jaeger colours: `raft-n1`.
    fn service(&self, node: NodeId) -> String;

    /// Sees each step before it is asked about it, for narrators that remember.
    fn watch(&mut self, step: &Step<'_, N>) {
        let _ = step;
    }

    /// The story that the firing of a timer belongs to; with `None`, it has one of its own. The view is the
    /// node's after the step.
    fn timer_story(
        &mut self,
        node: NodeId,
        timer: N::Timer,
        effects: &[Effect<N>],
        view: &N::View,
    ) -> Option<Story> {
        let _ = (node, timer, effects, view);
        None
    }

    /// The stories that a message belongs to, when `from` asks for it to be sent: the trace of the first
    /// one has it, and it is linked to the others. With none, it goes on with the story of its cause.
    fn message_stories(&mut self, from: NodeId, to: NodeId, message: &N::Message) -> Vec<Story> {
        let _ = (from, to, message);
        Vec::new()
    }

    /// The stories for which this event of a node is a milestone. The event stands on the node's step in
    /// any case.
    fn milestones(&mut self, node: NodeId, event: &N::Event) -> Vec<Milestone> {
        let _ = (node, event);
        Vec::new()
    }

    /// What a message asks of its receiver, as the rows of a story call it: `vote`. A reply counts as an answer,
    /// whatever this returns. If it returns `None`, the message has no row.
    fn question(&self, message: &N::Message) -> Option<&'static str> {
        Some(message.kind())
    }

    /// Describes an event. By default, [`verdict`](Narrator::verdict) and [`turn`](Narrator::turn) follow from this note.
    fn describe(&self, event: &N::Event) -> Note {
        let _ = event;
        Note::default()
    }

    /// What this event of a node says to the question that it is handling. If a timer brought it about, this is what the node does
    /// of its own accord: `takes over`.
    fn verdict(&mut self, node: NodeId, event: &N::Event) -> Option<Verdict> {
        let _ = node;
        Verdict::of(self.describe(event))
    }

    /// What this event means for who leads.
    fn turn(&mut self, node: NodeId, event: &N::Event) -> Option<Turn> {
        Turn::of(node, self.describe(event))
    }

    /// The leader that a node with this view follows or is. The election of a real node begins when that leader was last heard.
    fn leader(&self, view: &N::View) -> Option<NodeId> {
        let _ = view;
        None
    }

    /// What this message says to the question that it answers. It counts more than what the events of the same step say.
    fn answer(&self, message: &N::Message) -> Option<Verdict> {
        let _ = message;
        None
    }

    /// The tasks that begin or end with this event.
    fn tasks(&mut self, node: NodeId, event: &N::Event) -> Vec<Task> {
        let _ = (node, event);
        Vec::new()
    }

    /// The rounds that end with the step which [`watch`](Narrator::watch) saw last.
    fn rounds(&mut self) -> Vec<Round> {
        Vec::new()
    }

    /// The call that this message hands to its receiver. A real node writes the rounds of a call only if it got the call so, or from its client.
    fn carried_call(&self, message: &N::Message) -> Option<Story> {
        let _ = message;
        None
    }

    /// How a call ended that was answered so: `done`, or `aborted`.
    fn outcome(&self, response: &N::Response) -> &'static str {
        let _ = response;
        "done"
    }

    /// What a client asks for, in a few words: `put k=3`.
    fn request_title(&self, request: &N::Request) -> String {
        let _ = request;
        "call".to_owned()
    }

    /// The name of a call's span at a real node: `put`. The name must not contain a key or a value, which may be secret.
    fn request_name(&self, request: &N::Request) -> String {
        first_word(&class_of(&self.request_title(request)))
    }

    /// A timer's name.
    fn timer_title(&self, timer: N::Timer) -> String {
        format!("{timer:?}")
    }
}

impl<N: Node, R: Narrator<N> + ?Sized> Narrator<N> for Box<R> {
    fn service(&self, node: NodeId) -> String {
        (**self).service(node)
    }
    fn watch(&mut self, step: &Step<'_, N>) {
        (**self).watch(step);
    }
    fn timer_story(
        &mut self,
        node: NodeId,
        timer: N::Timer,
        effects: &[Effect<N>],
        view: &N::View,
    ) -> Option<Story> {
        (**self).timer_story(node, timer, effects, view)
    }
    fn message_stories(&mut self, from: NodeId, to: NodeId, message: &N::Message) -> Vec<Story> {
        (**self).message_stories(from, to, message)
    }
    fn milestones(&mut self, node: NodeId, event: &N::Event) -> Vec<Milestone> {
        (**self).milestones(node, event)
    }
    fn question(&self, message: &N::Message) -> Option<&'static str> {
        (**self).question(message)
    }
    fn describe(&self, event: &N::Event) -> Note {
        (**self).describe(event)
    }
    fn verdict(&mut self, node: NodeId, event: &N::Event) -> Option<Verdict> {
        (**self).verdict(node, event)
    }
    fn turn(&mut self, node: NodeId, event: &N::Event) -> Option<Turn> {
        (**self).turn(node, event)
    }
    fn leader(&self, view: &N::View) -> Option<NodeId> {
        (**self).leader(view)
    }
    fn request_name(&self, request: &N::Request) -> String {
        (**self).request_name(request)
    }
    fn answer(&self, message: &N::Message) -> Option<Verdict> {
        (**self).answer(message)
    }
    fn tasks(&mut self, node: NodeId, event: &N::Event) -> Vec<Task> {
        (**self).tasks(node, event)
    }
    fn rounds(&mut self) -> Vec<Round> {
        (**self).rounds()
    }
    fn carried_call(&self, message: &N::Message) -> Option<Story> {
        (**self).carried_call(message)
    }
    fn outcome(&self, response: &N::Response) -> &'static str {
        (**self).outcome(response)
    }
    fn request_title(&self, request: &N::Request) -> String {
        (**self).request_title(request)
    }
    fn timer_title(&self, timer: N::Timer) -> String {
        (**self).timer_title(timer)
    }
}
