//! The traces under construction, one for each story.
//!
//! A [`Story`] is one activity, such as a call or an election. The builder refers to it by the index of its trace.
use std::{
    borrow::Cow,
    collections::{BTreeMap, HashMap},
};

use synod_protocol::{NodeId, Time};

use crate::{
    attribute::{Attribute, Value, key},
    ids::Ids,
    narrator::{RootOwner, Story, StoryKind, class_of},
    span::{Event, Kind, Link, Span, SpanId, Trace, TraceId},
};

#[derive(Debug)]
pub(super) struct Stories {
    pub(super) ids: Ids,
    services: Vec<String>,
    traces: Vec<Trace>,
    service_of: BTreeMap<RootOwner, usize>,
    story_of: HashMap<String, usize>,
    /// Stories that will have an outcome and have none yet.
    open: BTreeMap<usize, Story>,
}

/// The position of a span.
#[derive(Clone, Copy, Debug)]
pub(super) struct SpanIndex {
    pub(super) story: usize,
    pub(super) span: usize,
}

impl SpanIndex {
    pub(super) fn root_of(story: usize) -> SpanIndex {
        SpanIndex { story, span: 0 }
    }
}

impl Stories {
    pub(super) fn new(ids: Ids) -> Stories {
        Stories {
            ids,
            services: Vec::new(),
            traces: Vec::new(),
            service_of: BTreeMap::new(),
            story_of: HashMap::new(),
            open: BTreeMap::new(),
        }
    }

    pub(super) fn service(&mut self, home: RootOwner, name: impl FnOnce() -> String) -> usize {
        *self.service_of.entry(home).or_insert_with(|| {
            self.services.push(name());
            self.services.len() - 1
        })
    }

    pub(super) fn find(&self, story: &Story) -> Option<usize> {
        self.story_of.get(&*story.key()).copied()
    }

    /// Begins a story: its root is the first span of a new trace.
    pub(super) fn begin(&mut self, story: Story, service: usize, at: Time) -> usize {
        let number = self.traces.len();
        // A span needs a name even if its title begins with a number, as for a call that began in a gap of the recording.
        let name = match class_of(&story.title()) {
            "" if story.sort == StoryKind::Call => "call".to_owned(),
            "" => "attempt".to_owned(),
            class => class.to_owned(),
        };
        let mut root = Span::new(self.ids.root(number), name, service, Kind::Internal, at);
        root.attributes.push(Attribute::new(key::STORY, story.title().into_owned()));
        let id = self.ids.trace(&story.key());
        let background = story.sort == StoryKind::Background;
        self.traces.push(Trace { id, background, spans: vec![root] });
        self.story_of.insert(story.key().into_owned(), number);
        if story.sort != StoryKind::Plain {
            self.open.insert(number, story);
        }
        number
    }

    pub(super) fn add(&mut self, story: usize, span: Span) -> SpanIndex {
        let end = span.end;
        let spans = &mut self.traces[story].spans;
        spans.push(span);
        let at = SpanIndex { story, span: spans.len() - 1 };
        self.extend(at, end);
        at
    }

    /// Extends a span and its story's root to at least `end`.
    pub(super) fn extend(&mut self, at: SpanIndex, end: Time) {
        for at in [at, SpanIndex::root_of(at.story)] {
            let span = self.span_mut(at);
            span.end = span.end.max(end);
        }
    }

    pub(super) fn span(&self, at: SpanIndex) -> &Span {
        &self.traces[at.story].spans[at.span]
    }

    pub(super) fn span_mut(&mut self, at: SpanIndex) -> &mut Span {
        &mut self.traces[at.story].spans[at.span]
    }

    pub(super) fn title(&self, story: usize) -> String {
        self.span(SpanIndex::root_of(story)).attributes[0].value.to_string()
    }

    pub(super) fn trace(&self, story: usize) -> TraceId {
        self.traces[story].id
    }

    pub(super) fn id(&self, at: SpanIndex) -> SpanId {
        self.span(at).id
    }

    pub(super) fn link(&self, to: SpanIndex) -> Link {
        Link { trace: self.trace(to.story), span: self.id(to) }
    }

    /// Adds an event to the root of a story.
    pub(super) fn add_root_event(&mut self, story: usize, event: Event) {
        let root = SpanIndex::root_of(story);
        self.extend(root, event.at);
        self.span_mut(root).events.push(event);
    }

    pub(super) fn is_open(&self, story: usize) -> bool {
        self.open.contains_key(&story)
    }

    /// Sets a story's outcome, unless it already has one.
    pub(super) fn end(&mut self, story: usize, outcome: impl Into<Cow<'static, str>>) {
        if self.open.remove(&story).is_some() {
            let outcome = Attribute::new(key::OUTCOME, Value::Text(outcome.into()));
            self.span_mut(SpanIndex::root_of(story)).attributes.push(outcome);
        }
    }

    /// Ends a story with an error, unless it has an outcome already.
    pub(super) fn fail(&mut self, story: usize, outcome: &'static str, why: String) {
        if self.is_open(story) {
            self.end(story, outcome);
            self.span_mut(SpanIndex::root_of(story)).error = Some(why);
        }
    }

    /// Returns the stories of this node that have no outcome yet.
    pub(super) fn open_at(&self, node: NodeId) -> Vec<usize> {
        let at_node = |story: &Story| story.home == RootOwner::Node(node);
        self.open.iter().filter(|(_, story)| at_node(story)).map(|(&number, _)| number).collect()
    }

    /// Returns the services and traces of a finished run, and the index of each story's trace.
    pub(super) fn close(mut self) -> (Vec<String>, Vec<Trace>, HashMap<String, usize>) {
        for story in self.open.keys().copied().collect::<Vec<_>>() {
            self.end(story, "open");
        }
        (self.services, self.traces, self.story_of)
    }
}
