//! Tests the summary traces, which show each leader change with its elections and votes, and how long each
//! client call took.
//!
//! The summaries of leader changes belong to the service `toy`, and those of calls to `clients`. The service
//! of n1 is `toy-n1`, and that of its packets `toy-n1 messages`.
use std::collections::{BTreeMap, BTreeSet, HashMap};

use synod_protocol::{Caller, Effect, Place, Step, StepKind, Time};
use synod_telemetry::{
    Detail, Spans,
    attribute::key,
    span::{Kind, Link, Span, SpanId, Trace},
};

use crate::{
    simulate,
    spans::{all_spans, attribute_value, has_attribute, message_spans, title},
    spans_of,
    toy::{ToyNode, node::Event},
};

/// Simultaneous spans are moved apart, so times are compared within this tolerance.
const TOLERANCE_NANOS: u64 = 100_000;

fn root_of(trace: &Trace) -> &Span {
    &trace.spans[0]
}

fn summaries<'a>(spans: &'a Spans, service: &'a str) -> impl Iterator<Item = &'a Trace> {
    let is_of_service = move |trace: &&Trace| spans.services[root_of(trace).service] == service;
    spans.traces.iter().filter(|trace| trace.is_summary()).filter(is_of_service)
}

fn children_of<'a>(trace: &'a Trace, parent: &Span) -> impl Iterator<Item = &'a Span> {
    let parent = parent.id;
    trace.spans.iter().filter(move |span| span.parent == Some(parent))
}

/// The spans of messages and steps by their ids, with what each caused.
struct Messages<'a> {
    by_id: HashMap<SpanId, &'a Span>,
    children: HashMap<SpanId, Vec<&'a Span>>,
}

impl<'a> Messages<'a> {
    fn of(spans: &'a Spans) -> Messages<'a> {
        let mut children = HashMap::<SpanId, Vec<&Span>>::new();
        for span in message_spans(spans) {
            span.parent.iter().for_each(|parent| children.entry(*parent).or_default().push(span));
        }
        Messages { by_id: message_spans(spans).map(|span| (span.id, span)).collect(), children }
    }

    /// Returns the message that a row is about, and the events of the step that took it.
    fn request_of(&self, row: &Span) -> (&'a Span, Vec<&'a str>) {
        let message = self.by_id[&row.links[0].span];
        let steps = self.children.get(&message.id).into_iter().flatten();
        (message, steps.flat_map(|step| &step.events).map(|event| &*event.name).collect())
    }
}

/// Returns the time, the term and the new leader of each leader change in the steps.
fn leaders(steps: &[Step<'static, ToyNode>]) -> Vec<(Time, String)> {
    let mut leaders = Vec::new();
    for step in steps {
        for effect in step.what.effects() {
            if let (Effect::Event(Event::BecameLeader { term }), Place::Node(node)) = (effect, step.place) {
                leaders.push((step.at, format!("term {term:02}: {node} leads")));
            }
        }
    }
    leaders
}

#[test]
#[ignore = "slow"]
fn each_change_of_leader_is_a_summary_that_ends_with_the_new_leader() {
    for seed in 1..=5 {
        let steps = simulate(seed);
        let spans = spans_of(seed, &steps);
        let leaders = leaders(&steps);
        let changes = spans.leaders().collect::<Vec<_>>();
        assert!(leaders.len() > 3, "seed {seed} has too few to show anything");
        assert_eq!(changes.len(), leaders.len());
        for ((at, leads), (trace, ended, title)) in leaders.iter().zip(&changes) {
            assert!(ended == at && title.starts_with(leads), "{title} at {ended}, and {leads} at {at}");
            let summary = spans.traces.iter().find(|it| it.id == *trace).expect("it is there");
            let is_over =
                |span: &Span| span.start.0 <= at.0 + TOLERANCE_NANOS && span.end.0 <= at.0 + TOLERANCE_NANOS;
            assert!(summary.spans.iter().all(is_over), "what comes later is not in it: {summary:#?}");
            assert!(root_of(summary).end.0 + TOLERANCE_NANOS > at.0, "it lasts until {at}: {summary:#?}");
        }
        // Each is linked to the one before.
        for pair in changes.windows(2) {
            let ((previous, ..), (current, ..)) = (pair[0], pair[1]);
            let summary = spans.traces.iter().find(|it| it.id == current).expect("it is there");
            assert!(root_of(summary).links.iter().any(|link| link.trace == previous), "{summary:#?}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn an_election_shows_its_result_and_each_vote() {
    let mut seen = BTreeSet::new();
    for seed in 1..=5 {
        let spans = spans_of(seed, &simulate(seed));
        let messages = Messages::of(&spans);
        // Only the summary of a completed leader change has the time at which the new leader took over,
        // `leads_at`.
        for summary in summaries(&spans, "toy").filter(|summary| summary.leads_at().is_some()) {
            let elections: Vec<&Span> =
                children_of(summary, root_of(summary)).filter(|row| row.name.starts_with("term ")).collect();
            let won: Vec<&&Span> = elections.iter().filter(|row| row.name.contains(": won, ")).collect();
            assert_eq!(won.len(), 1, "{summary:#?}");
            assert!(won[0].error.is_none(), "{won:?}");
            let winner = spans.services[won[0].service].strip_prefix("toy-").expect("it is a node");
            assert!(root_of(summary).name.contains(&format!(": {winner} leads")), "{summary:#?}");
            for election in elections {
                let votes: Vec<&Span> =
                    children_of(summary, election).filter(|row| !row.links.is_empty()).collect();
                let yes = votes.iter().filter(|vote| vote.name == "yes (vote)").count();
                assert!(
                    election.name.ends_with(&format!(", {} of 3 votes", yes + 1)),
                    "{election:?} {votes:#?}"
                );
                // With three nodes, one yes and the candidate's own vote are a majority.
                assert_eq!(election.error.is_some(), yes == 0, "a majority wins: {election:?}");
                let service_of = |span: &Span| &*spans.services[span.service];
                for vote in votes {
                    let (message, events) = messages.request_of(vote);
                    assert!(
                        has_attribute(message, key::TO, service_of(vote)) && message.name == "RequestVote",
                        "{message:?}"
                    );
                    assert_eq!(service_of(message), format!("{} messages", service_of(election)));
                    let why = vote.name.strip_suffix(" (vote)").expect("it is a vote");
                    let matches_events = match why {
                        _ if why.starts_with("yes") => events.contains(&"voted"),
                        _ if why.starts_with("no: ") => events.contains(&"refused"),
                        _ => vote.error.is_some() || why == "on its way when the run ended",
                    };
                    assert!(matches_events, "{why}: {events:?}");
                    seen.insert(why.to_owned());
                }
            }
        }
    }
    for why in ["yes", "no: voted for n1", "lost: receiver down", "lost: partitioned", "lost by the link"] {
        assert!(seen.contains(why), "nobody said {why:?}: {seen:?}");
    }
}

#[test]
fn a_vote_leads_to_its_request_and_gives_the_reason_of_the_algorithm() {
    let steps = simulate(1);
    let spans = spans_of(1, &steps);
    let messages = Messages::of(&spans);
    let service_of = |span: &Span| &*spans.services[span.service];
    let mut votes = 0;
    let mut refusals = 0;
    for vote in all_spans(&spans).filter(|span| span.name.ends_with(" (vote)") && !span.links.is_empty()) {
        votes += 1;
        let (message, _) = messages.request_of(vote);
        let election =
            all_spans(&spans).find(|span| Some(span.id) == vote.parent).expect("it is in an election");
        assert!(
            has_attribute(message, key::TO, service_of(vote)) && message.name == "RequestVote",
            "{message:?}"
        );
        assert_eq!(service_of(message), format!("{} messages", service_of(election)));
        let Some(why) = vote.name.strip_prefix("no: ") else { continue };
        refusals += 1;
        let step = messages.children[&message.id].iter().find_map(|step| attribute_value(step, key::STEP));
        let step = &steps[step.expect("a node handled it").parse::<usize>().expect("a number")];
        let refusal = step.what.effects().iter().find_map(|effect| match effect {
            Effect::Event(Event::Refused { voted_for: Some(it), .. }) => Some(format!("voted for {it}")),
            Effect::Event(Event::Refused { .. }) => Some("its term is later".to_owned()),
            _ => None,
        });
        assert_eq!(why.split([',', '(']).next().map(str::trim_end), refusal.as_deref(), "{step:?}");
    }
    assert!(votes > 10 && refusals > 0, "{votes} votes, {refusals} refusals");
}

#[test]
fn a_call_lasts_as_long_as_its_client_waited() {
    let steps = simulate(1);
    let spans = spans_of(1, &steps);
    let mut waits = BTreeMap::<Caller, (Time, Option<Time>)>::new();
    // A retry at another node is the same call, so `via` is blanked out.
    let key = |caller: &Caller| Caller { via: synod_protocol::NodeId(0), ..*caller };
    for step in &steps {
        match &step.what {
            StepKind::Called { caller, .. } => drop(waits.entry(key(caller)).or_insert((step.at, None))),
            StepKind::Returned { caller, answer, .. }
                if matches!(**answer, synod_protocol::Answer::Done(_)) =>
            {
                let (_, ended_at) = waits.get_mut(&key(caller)).expect("it was asked");
                ended_at.get_or_insert(step.at);
            }
            StepKind::GaveUp { caller } => {
                let (_, ended_at) = waits.get_mut(&key(caller)).expect("it was asked");
                ended_at.get_or_insert(step.at);
            }
            _ => {}
        }
    }
    let calls: Vec<&Trace> = summaries(&spans, "clients").collect();
    assert_eq!(calls.len(), waits.len());
    let mut intervals: Vec<(Time, Time)> =
        calls.iter().map(|call| (root_of(call).start, root_of(call).end)).collect();
    let mut waits: Vec<(Time, Time)> =
        waits.into_values().map(|(from, to)| (from, to.unwrap_or(spans.end))).collect();
    intervals.sort();
    waits.sort();
    for (interval, waited) in intervals.iter().zip(&waits) {
        let (start, end) = interval;
        let (called, returned) = waited;
        let off = start.0.abs_diff(called.0).max(end.0.abs_diff(returned.0));
        assert!(off < TOLERANCE_NANOS, "{interval:?} is told of {waited:?}");
    }
    for call in &calls {
        let link_to_messages = root_of(call).links[0];
        let trace =
            spans.traces.iter().find(|trace| trace.id == link_to_messages.trace).expect("it is there");
        assert!(!trace.is_summary() && has_attribute(root_of(call), key::STORY, &title(trace)));
    }
    let names: BTreeSet<&str> = calls.iter().map(|call| &*root_of(call).name).collect();
    // The toy's only request is `add`. A call is `open` if the run ended first, and `unknown` if its client
    // gave up.
    assert_eq!(names, BTreeSet::from(["add", "add: open", "add: unknown"]));
}

/// Jaeger's search looks for a tag of a span of the service that was chosen.
#[test]
fn a_tag_finds_every_message_that_was_lost_and_what_suffered_from_it() {
    let steps = simulate(1);
    let spans = spans_of(1, &steps);
    let is_lost = |span: &Span| has_attribute(span, key::LOST, "true");
    let dropped = steps.iter().filter(|step| matches!(step.what, StepKind::Dropped { .. })).count();
    assert_eq!(message_spans(&spans).filter(|span| is_lost(span)).count(), dropped);
    let mut found = BTreeMap::new();
    for summary in spans.traces.iter().filter(|trace| trace.is_summary()) {
        let (root, rows) = summary.spans.split_first().expect("it has a root");
        assert_eq!(is_lost(root), rows.iter().any(is_lost), "{root:?}");
        for row in rows.iter().filter(|row| is_lost(row)) {
            assert!(row.error.is_some() && row.name.contains("lost"), "{row:?}");
        }
        *found.entry((&*spans.services[root.service], is_lost(root))).or_insert(0) += 1;
    }
    found.retain(|(service, _), _| ["toy", "clients"].contains(service));
    assert_eq!(found.len(), 4, "some elections and calls lost messages, and some did not: {found:?}");
}

#[test]
fn the_longest_wait_is_that_of_a_client() {
    let steps = simulate(1);
    let spans = spans_of(1, &steps);
    let wait = spans.longest_wait().expect("there were calls");
    let waited = |call: &Trace| root_of(call).end.0 - root_of(call).start.0;
    let longest = summaries(&spans, "clients").map(waited).max().expect("there were calls");
    let summary = spans.traces.iter().find(|trace| trace.id == wait.trace).expect("it is there");
    assert_eq!((wait.lasted.as_nanos(), waited(summary)), (longest.into(), longest));
    assert_eq!(wait.began, root_of(summary).start);
    assert!(has_attribute(root_of(summary), key::STORY, wait.title), "{wait:?}");
    assert_eq!(spans_of(1, &[]).longest_wait(), None);
}

/// The row of each election and each call links to its messages.
#[test]
fn messages_are_one_link_away() {
    let spans = spans_of(1, &simulate(1));
    let rows = spans.traces.iter().filter(|trace| trace.is_summary()).flat_map(|trace| &trace.spans);
    let linked: BTreeSet<u128> = rows.flat_map(|row| &row.links).map(|link: &Link| link.trace.0).collect();
    for trace in spans.traces.iter().filter(|trace| !trace.is_summary()) {
        let messages = trace.spans.iter().filter(|span| span.kind == Kind::Producer);
        for message in messages.filter(|message| ["RequestVote", "Vote", "request"].contains(&&*message.name))
        {
            assert!(linked.contains(&trace.id.0), "{message:?} of {:?}", root_of(trace));
        }
    }
}

/// Jaeger sorts siblings by their start in microseconds, draws no bar without length, and lists all names of
/// a service.
#[test]
fn spans_have_a_length_distinct_starts_and_few_names() {
    let spans = spans_of(1, &simulate(1));
    let mut names = BTreeMap::<&str, BTreeSet<String>>::new();
    for trace in &spans.traces {
        let mut latest = HashMap::<Option<SpanId>, Time>::new();
        for span in &trace.spans {
            assert!(span.end.0 >= span.start.0 + 1_000, "{span:?}");
            if let Some(before) = latest.insert(span.parent, span.start) {
                assert!(span.start.0 >= before.0 + 1_000, "{span:?} begins with its elder");
            }
            names
                .entry(&spans.services[span.service])
                .or_default()
                .insert(span.name.replace(char::is_numeric, ""));
        }
    }
    for (service, names) in names {
        assert!(names.len() <= 50, "{service}: {names:?}");
    }
}

/// A step's messages must appear in the order in which it sent them.
#[test]
fn siblings_keep_their_order() {
    let spans = spans_of(1, &simulate(1));
    let messages = Messages::of(&spans);
    let mut longest = 0;
    for step in message_spans(&spans).filter(|span| span.kind == Kind::Consumer) {
        let Some(children) = messages.children.get(&step.id) else { continue };
        let originals = children.iter().filter(|span| attribute_value(span, key::DUPLICATE).is_none());
        let sent = originals.filter_map(|span| attribute_value(span, key::PACKET));
        let sent: Vec<u64> = sent.map(|packet| packet.parse().expect("a number")).collect();
        assert!(sent.is_sorted(), "{children:#?}");
        longest = longest.max(sent.len());
    }
    assert!(longest > 1, "no step sent two messages");
}

#[test]
fn each_level_of_detail_keeps_only_its_traces() {
    let all = spans_of(1, &simulate(1));
    // `Stories` keeps only the summaries. `Messages` adds their messages, but no `background` traces, such as
    // heartbeats.
    let [summaries, messages] =
        [Detail::Stories, Detail::Messages].map(|detail| all.clone().with_detail(detail));
    assert!(summaries.traces.iter().all(Trace::is_summary));
    assert_eq!(summaries.leaders().count(), all.leaders().count());
    assert!(messages.traces.iter().all(|trace| !trace.background));
    assert!(summaries.count() < messages.count() && messages.count() < all.count());
    assert_eq!(all.clone().with_detail(Detail::Everything), all);
}
