//! Compares the summary traces of simulated runs with the events of those runs.
//!
//! The span builder counts votes by following packets. These checks take the count from the candidate's own
//! events instead.
use std::collections::{BTreeMap, BTreeSet, HashMap};

use synod_lab_core::{Fault, Simulated};
use synod_protocol::{
    Effect, Node, NodeId, Note, Place, Recording, Step, StepKind, Time,
    note::{Reply, RoleChange},
};
use synod_telemetry::{
    SpanBuilder, Spans,
    attribute::key,
    build_spans,
    span::{Kind, Span, Trace},
    trace_file::Header,
};

use crate::{config, run, run_size};

mod causes;

/// The steps of a run, and the spans that were built from them.
pub struct TracedRun<N: Node> {
    pub recording: Recording<N>,
    pub spans: Spans,
    header: Header,
}

impl<N: Node> TracedRun<N> {
    /// Returns each event with its node.
    pub fn events(&self) -> Vec<(NodeId, &N::Event)> {
        let mut events = Vec::new();
        for step in self.recording.steps() {
            if let Place::Node(node) = step.place {
                events.extend(events_of(step).map(|event| (node, event)));
            }
        }
        events
    }

    /// Returns the summary traces whose titles begin with this text.
    pub fn summaries(&self, title: &str) -> impl Iterator<Item = &Trace> {
        self.spans
            .traces
            .iter()
            .filter(move |trace| trace.is_summary() && trace.spans[0].name.starts_with(title))
    }

    pub fn node_of(&self, span: &Span) -> NodeId {
        node_of(&self.spans, span)
    }

    pub fn attribute(&self, span: &Span, key: &str) -> Option<String> {
        attribute(span, key)
    }
}

/// Simulates five nodes under the default faults, with each seed from 1 to `seeds`.
pub fn traced_runs<A: Simulated>(seeds: u64, calls: u64) -> impl Iterator<Item = TracedRun<A::Node>> {
    (1..=seeds).map(move |seed| {
        let size = run_size(5, calls, 6);
        let mut recording = Recording::default();
        run::<A>(&config::<A>(seed, &size, &Fault::DEFAULT), &mut recording);

        let header = Header::new(A::NAME, seed, size.nodes, serde_json::Value::Null);
        let spans = build_spans(&header, recording.steps(), A::narrator()).expect("the spans can be built");
        assert_causes_come_first(&spans);
        assert_replies_are_true(&spans, &|number| facts_of::<A>(&recording.steps()[number], |_| Vec::new()));
        causes::assert_all_are_true(&spans, &causes::Facts::of(recording.steps()));
        TracedRun { recording, spans, header }
    })
}

/// Returns the voters whose votes a candidate counts in this step.
type CountedVotes<N> = fn(&Step<'_, N>) -> Vec<NodeId>;

/// Checks each winner, term, vote and count of these seeds, and that the elections stay the same if every
/// step is left out.
pub fn traces_match_the_run<A: Simulated>(seeds: u64, calls: u64, counted_votes: CountedVotes<A::Node>) {
    let mut victories = 0;
    for TracedRun { recording, spans, header } in traced_runs::<A>(seeds, calls) {
        let mut shortened = SpanBuilder::new(&header, A::narrator());
        let mut facts = Vec::new();
        for step in recording.steps() {
            shortened.leave_out(step);
            facts.push(facts_of::<A>(step, counted_votes));
        }

        assert_eq!(shown_candidacies(&spans), true_candidacies(&facts), "seed {}", spans.seed);
        assert_eq!(outline(&shortened.finish()), outline(&spans), "seed {}", spans.seed);
        assert_titles_and_refusals_are_true(&spans);
        victories += spans.leaders().count() as u64;
    }
    assert!(victories > seeds / 2, "{victories} victories show too little");
}

/// Returns the votes that the notes of a step report with `gets_vote`.
pub fn votes_in_notes<A: Simulated>(step: &Step<'_, A::Node>) -> Vec<NodeId> {
    let voter = |event| match A::describe(event).role {
        Some(RoleChange::GetsVote { voter, .. }) => Some(voter),
        _ => None,
    };
    events_of(step).filter_map(voter).collect()
}

fn events_of<'a, N: Node>(step: &'a Step<'_, N>) -> impl Iterator<Item = &'a N::Event> {
    step.what
        .effects()
        .iter()
        .filter_map(|effect| if let Effect::Event(event) = effect { Some(event) } else { None })
}

/// A step without the algorithm's types.
struct Facts {
    at: Time,
    place: Place,
    is_boot: bool,
    notes: Vec<Note>,
    counted_votes: Vec<NodeId>,
}

fn facts_of<A: Simulated>(step: &Step<'_, A::Node>, counted_votes: CountedVotes<A::Node>) -> Facts {
    Facts {
        at: step.at,
        place: step.place,
        is_boot: matches!(step.what, StepKind::Booted { .. }),
        notes: events_of(step).map(A::describe).collect(),
        counted_votes: counted_votes(step),
    }
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Candidacy {
    node: NodeId,
    term: String,
    voters: BTreeSet<NodeId>,
    won_at: Option<Time>,
}

fn true_candidacies(steps: &[Facts]) -> Vec<Candidacy> {
    let mut all = Vec::new();
    let mut open = BTreeMap::<NodeId, Candidacy>::new();
    for step in steps {
        let Place::Node(node) = step.place else { continue };
        if step.is_boot {
            all.extend(open.remove(&node));
        }
        if let Some(candidacy) = open.get_mut(&node) {
            candidacy.voters.extend(&step.counted_votes);
        }

        let new = |term: &dyn ToString| Candidacy {
            node,
            term: term.to_string(),
            voters: BTreeSet::from([node]),
            won_at: None,
        };
        for note in &step.notes {
            match &note.role {
                Some(RoleChange::Asks { term: Some(term), .. }) => all.extend(open.insert(node, new(term))),
                Some(RoleChange::Asks { term: None, .. }) => all.extend(open.remove(&node)),
                Some(RoleChange::Leads(term)) => {
                    // A primary of PBFT wins without asking.
                    let mut won = open.remove(&node).unwrap_or_else(|| new(term));
                    won.voters.extend(&step.counted_votes);
                    all.push(Candidacy { won_at: Some(step.at), ..won });
                }
                _ => {}
            }
        }
    }
    all.extend(open.into_values());
    all.sort();
    all
}

/// Reads the candidacies as a person does, from the names of the spans.
fn shown_candidacies(spans: &Spans) -> Vec<Candidacy> {
    let mut all = Vec::new();
    for trace in spans.traces.iter().filter(|trace| trace.is_summary()) {
        for span in &trace.spans {
            let Some(term) = attribute(span, key::ELECTION) else { continue };
            let node = node_of(spans, span);
            let is_vote = |child: &&Span| {
                child.parent == Some(span.id)
                    && child.name.ends_with(')')
                    && !child.name.ends_with("(pre-vote)")
            };
            let votes: Vec<&Span> = trace.spans.iter().filter(is_vote).collect();
            let counts =
                |vote: &&&Span| vote.name.starts_with("yes (") || vote.name.starts_with("yes, its own (");
            let voters: BTreeSet<NodeId> =
                votes.iter().filter(counts).map(|vote| node_of(spans, vote)).collect();

            let tally = format!(", {} of {} votes", voters.len(), votes.len());
            let outcome =
                span.name.strip_prefix(&format!("{term}: ")).and_then(|name| name.strip_suffix(&tally));
            assert!(
                outcome.is_some(),
                "seed {}: {:?} of {node} has the voters {voters:?}",
                spans.seed,
                span.name
            );
            assert_eq!(span.error.is_some(), outcome == Some("lost"), "{span:?}");

            let mut won_at = None;
            if outcome == Some("won") {
                let title = trace.spans[0].name.replacen(" 0", " ", 1);
                assert!(title.starts_with(&format!("{term}: {node} leads")), "{title} has {span:?}");
                won_at = trace.leads_at();
            }
            all.push(Candidacy { node, term, voters, won_at });
        }
    }
    all.sort();
    all
}

/// Follows each yes and no to the step that handled its request. That step must be the voter's, and must not
/// say the opposite.
fn assert_replies_are_true(spans: &Spans, step: &dyn Fn(usize) -> Facts) {
    let all = || spans.traces.iter().flat_map(|trace| &trace.spans);
    let receivers: HashMap<_, _> =
        all().filter(|span| span.kind == Kind::Consumer).map(|span| (span.parent, span)).collect();
    for span in all().filter(|span| span.name.starts_with("yes") || span.name.starts_with("no: ")) {
        let Some(receiver) = span.links.first().and_then(|packet| receivers.get(&Some(packet.span))) else {
            continue;
        };
        let number = attribute(receiver, key::STEP).and_then(|number| number.parse().ok());
        let step = step(number.expect("a step has its number"));
        assert_eq!(step.place, Place::Node(node_of(spans, span)), "{span:?}");

        let replies: Vec<&Reply> = step.notes.iter().filter_map(|note| note.reply.as_ref()).collect();
        let is_shown = |reply: &&Reply| (**reply == Reply::Yes) == span.name.starts_with("yes");
        assert!(
            replies.is_empty() || replies.iter().any(is_shown),
            "seed {}: {span:?} for {replies:?}",
            spans.seed
        );
    }
}

/// Each title must name the previous winner. A refusal for a log, term or ballot must give the voter's higher
/// number first.
fn assert_titles_and_refusals_are_true(spans: &Spans) {
    let mut previous = None;
    for (_, _, title) in spans.leaders() {
        let winner = title.split(' ').nth(2);
        let named = if title.ends_with("again") { winner } else { title.rsplit(' ').next() };
        assert!(previous.is_none() || named == previous, "seed {}: {title} follows {previous:?}", spans.seed);
        previous = winner;
    }

    let changes = spans.traces.iter().filter(|trace| trace.leads_at().is_some());
    for Span { name, .. } in changes.flat_map(|trace| &trace.spans) {
        let compares = [" log ", " term", " ballot"].iter().any(|word| name.contains(word));
        if name.starts_with("no: ") && compares && !name.ends_with("(append)") {
            let numbers: Vec<u64> =
                name.split([' ', ',', '.']).filter_map(|word| word.parse().ok()).collect();
            let (own, theirs) = numbers.split_at(numbers.len() / 2);
            assert!(own > theirs, "seed {}: {name}", spans.seed);
        }
    }
}

fn assert_causes_come_first(spans: &Spans) {
    for trace in &spans.traces {
        let starts: HashMap<_, _> = trace.spans.iter().map(|span| (span.id, span.start)).collect();
        for span in &trace.spans {
            assert!(
                span.parent.is_none_or(|parent| starts[&parent] <= span.start),
                "seed {}: {span:?}",
                spans.seed
            );
        }
    }
}

/// Returns what a viewer shows of the changes of leader.
fn outline(spans: &Spans) -> Vec<String> {
    let changes = spans.traces.iter().filter(|trace| trace.leads_at().is_some());
    let line =
        |span: &Span| format!("{} {} {:?}", spans.services[span.service], span.name, span.start..span.end);
    changes.flat_map(|trace| &trace.spans).map(line).collect()
}

fn node_of(spans: &Spans, span: &Span) -> NodeId {
    let number = spans.services[span.service].rsplit_once("-n").and_then(|(_, number)| number.parse().ok());
    NodeId(number.expect("the span belongs to a node"))
}

fn attribute(span: &Span, key: &str) -> Option<String> {
    span.attributes.iter().find(|attribute| attribute.key == key).map(|attribute| attribute.value.to_string())
}
