//! The message traces of elections, calls and crashes: traces with a `Producer` span for each packet, and a
//! `Consumer` span for the step that received it.
//!
//! `ToyNode` elects one of three nodes, which replicates the clients' `add` calls in `Store` messages. A
//! trace titled `life` covers a node from boot to crash.
use std::collections::BTreeSet;

use synod_protocol::{Step, StepKind, Time};
use synod_telemetry::{
    Spans,
    attribute::key,
    span::{Event, Kind, Span, Trace},
};

use crate::{
    simulate,
    spans::{has_attribute, message_spans, title},
    spans_of,
    toy::{self, ToyNode},
};

/// The event on a span that caused a message in another trace. Its attributes are the message's kind, and
/// that trace's title and id.
const SENT_IN_OTHER_TRACE: &str = "sent_elsewhere";

/// Returns the message traces whose title has this prefix. Summary traces, which only link to the messages,
/// are skipped.
fn traces_titled<'a>(spans: &'a Spans, prefix: &'a str) -> impl Iterator<Item = &'a Trace> {
    spans.traces.iter().filter(move |trace| !trace.is_summary() && title(trace).starts_with(prefix))
}

fn event_names(span: &Span) -> Vec<&str> {
    span.events.iter().map(|event| &*event.name).collect()
}

fn attribute_values(event: &Event) -> Vec<String> {
    event.attributes.iter().map(|attribute| attribute.value.to_string()).collect()
}

fn parent<'a>(trace: &'a Trace, span: &Span) -> &'a Span {
    let parent = span.parent.expect("it is not the root");
    trace.spans.iter().find(|span| span.id == parent).expect("it is in the trace")
}

/// Returns the spans of two seconds without faults.
fn fault_free_spans() -> Spans {
    let (seed, seconds) = (1, 2);
    spans_of(seed, &toy::run(toy::fault_free(seed, seconds)))
}

#[test]
fn an_election_is_one_trace_that_tells_who_voted_and_who_won() {
    let spans = fault_free_spans();
    let elections: Vec<&Trace> = traces_titled(&spans, "election ").collect();
    let [election] = elections[..] else { panic!("there is one election: {elections:#?}") };
    let root = &election.spans[0];
    assert_eq!(event_names(root)[..2], ["became_candidate", "voted"]);
    assert_eq!(
        BTreeSet::from_iter(event_names(root)),
        BTreeSet::from(["became_candidate", "became_leader", "voted"])
    );
    assert!(has_attribute(root, key::OUTCOME, "won"), "{root:?}");
    assert_eq!(root.kind, Kind::Internal);
    let candidate = root.service;

    let services: BTreeSet<&str> = election.spans.iter().map(|span| &*spans.services[span.service]).collect();
    assert_eq!(services, BTreeSet::from(["toy-n1 messages", "toy-n2 messages", "toy-n3 messages"]));

    let mut voters = BTreeSet::new();
    for voted in election.spans[1..].iter().filter(|span| event_names(span).contains(&"voted")) {
        assert_eq!((&*voted.name, voted.kind), ("RequestVote handle", Kind::Consumer));
        let request = parent(election, voted);
        let asked = (&*request.name, request.kind, request.service);
        assert_eq!(asked, ("RequestVote", Kind::Producer, candidate));
        let voter = spans.services[voted.service].strip_suffix(" messages").expect("it is one of messages");
        assert!(has_attribute(request, key::TO, voter), "{request:?}");
        let timeout_step = parent(election, request);
        assert_eq!(
            (&*timeout_step.name, event_names(timeout_step)),
            ("timer Election", vec!["became_candidate"])
        );
        assert_eq!(parent(election, timeout_step).id, root.id);
        voters.insert(voted.service);
    }
    assert_eq!(voters.len(), 2);

    let winner = election.spans[1..].iter().find(|span| event_names(span) == ["became_leader"]);
    let winner = winner.expect("a vote made it the leader");
    assert_eq!((&*winner.name, winner.service), ("Vote handle", candidate));
    let vote = parent(election, winner);
    assert!(has_attribute(vote, "synod.granted", "true") && voters.contains(&vote.service), "{vote:?}");
    assert_eq!(parent(election, vote).name, "RequestVote handle");
}

#[test]
fn a_call_has_its_tries_its_replication_and_its_answers() {
    let spans = fault_free_spans();
    let calls: Vec<&Trace> = traces_titled(&spans, "add ").collect();
    assert!(calls.len() > 10);
    for call in calls {
        let root = &call.spans[0];
        assert_eq!((&*spans.services[root.service], &*root.name), ("clients messages", "add"));
        let names: BTreeSet<&str> = call.spans.iter().map(|span| &*span.name).collect();
        if has_attribute(root, key::OUTCOME, "done") {
            assert!(names.contains("request handle") && names.contains("answer handle"), "{names:?}");
            let is_in_trace = names.contains("Store handle");
            assert!(
                is_in_trace || call.spans.iter().any(|span| event_names(span).contains(&SENT_IN_OTHER_TRACE)),
                "{names:?}"
            );
            assert!(event_names(root).contains(&"returned"));
        }
    }
    assert!(traces_titled(&spans, "add ").any(|call| event_names(&call.spans[0]).contains(&"redirected")));
}

#[test]
fn what_another_trace_caused_is_linked_to_its_cause() {
    let spans = spans_of(1, &simulate(1));
    let calls =
        spans.traces.iter().filter(|trace| spans.services[trace.spans[0].service] == "clients messages");
    // A packet has the attribute `CAUSE` if a step of another trace sent it. The value is the title of that
    // trace.
    let caused_elsewhere: Vec<(&Trace, &Span)> = calls
        .flat_map(|trace| trace.spans.iter().map(move |span| (trace, span)))
        .filter(|(_, span)| span.attributes.iter().any(|attribute| attribute.key == key::CAUSE))
        .collect();
    assert!(caused_elsewhere.len() > 5, "heartbeats carry the sums of calls again");
    for (call, span) in
        caused_elsewhere.into_iter().filter(|(_, span)| !has_attribute(span, key::DUPLICATE, "true"))
    {
        assert_eq!(parent(call, span).id, call.spans[0].id);
        let cause = span.links.first().expect("it is linked to its cause");
        let cause_trace =
            spans.traces.iter().find(|trace| trace.id == cause.trace).expect("the trace exists");
        assert!(has_attribute(span, key::CAUSE, &title(cause_trace)), "{span:?}");
        let step = cause_trace.spans.iter().find(|step| step.id == cause.span).expect("it is in its trace");
        assert_ne!(step.kind, Kind::Producer);
        assert!(step.events.iter().any(|event| event.name == SENT_IN_OTHER_TRACE
            && attribute_values(event) == [&*span.name, &*title(call), &*call.id.to_string()]));
    }
}

#[test]
fn a_message_for_two_calls_is_in_one_trace_and_noted_in_the_other() {
    let spans = spans_of(1, &simulate(1));
    let calls = || traces_titled(&spans, "add ");
    let mut shared = 0;
    for event in
        calls().flat_map(|call| &call.spans[0].events).filter(|event| event.name == SENT_IN_OTHER_TRACE)
    {
        let [message, carrier_title, trace] = &attribute_values(event)[..] else { panic!("{event:?}") };
        let carrier = calls().find(|call| call.id.to_string() == *trace).expect("it is a call");
        assert_eq!(title(carrier), *carrier_title);
        assert!(carrier.spans.iter().any(|span| span.name == *message && span.links.len() > 1));
        shared += 1;
    }
    assert!(shared > 0);
}

#[test]
fn a_drop_is_an_error_that_says_why() {
    let spans = spans_of(1, &simulate(1));
    let errors: BTreeSet<&str> = message_spans(&spans)
        .filter(|span| span.kind == Kind::Producer)
        .filter_map(|span| span.error.as_deref())
        .collect();
    assert_eq!(
        errors,
        BTreeSet::from(["dropped: lost by the link", "dropped: partitioned", "dropped: receiver down"])
    );
}

#[test]
#[ignore = "slow"]
fn a_crash_ends_what_the_node_was_doing() {
    let mut cut_short = 0;
    for seed in 1..=5 {
        let steps = simulate(seed);
        let spans = spans_of(seed, &steps);
        let incarnations: Vec<&Span> = traces_titled(&spans, "incarnation ")
            .map(|trace| &trace.spans[0])
            .filter(|root| root.error.as_deref() == Some("crashed"))
            .collect();
        let crashes: Vec<Time> = steps.iter().filter(|step| is_crash(step)).map(|step| step.at).collect();
        assert_eq!(
            incarnations.iter().map(|root| root.end).collect::<BTreeSet<_>>(),
            crashes.iter().copied().collect()
        );
        assert!(incarnations.iter().all(|root| event_names(root) == ["crashed"]));

        for step in message_spans(&spans).filter(|span| span.kind != Kind::Producer && span.parent.is_some())
        {
            if let Some(error) = &step.error {
                assert_eq!(error, "crashed before its outputs were sent");
                let crash =
                    step.events.iter().find(|event| event.name == "crashed").expect("it has the crash").at;
                // A span lasts at least a microsecond, and outputs that leave just before the crash start a
                // microsecond apart.
                let sent =
                    message_spans(&spans).filter(|span| span.parent == Some(step.id)).map(|span| span.start);
                let end = sent.fold(crash.max(Time(step.start.0 + 1_000)), Time::max);
                assert!(crashes.contains(&crash) && step.end == end, "{step:?}");
                cut_short += 1;
            }
        }
        let leaders = traces_titled(&spans, "heartbeats ").map(|trace| &trace.spans[0]);
        for leader in leaders.filter(|root| root.error.is_some()) {
            assert!(has_attribute(leader, key::OUTCOME, "crashed"), "{leader:?}");
        }
    }
    assert!(cut_short > 0, "no crash hit a step that waited for the disk");
}

fn is_crash(step: &Step<'static, ToyNode>) -> bool {
    matches!(step.what, StepKind::Crashed { .. })
}

#[test]
fn a_call_that_was_given_up_is_an_error_of_unknown_outcome() {
    let steps = simulate(1);
    let given_up = steps.iter().filter(|step| matches!(step.what, StepKind::GaveUp { .. })).count();
    let spans = spans_of(1, &steps);
    let unknown = traces_titled(&spans, "add ").map(|trace| &trace.spans[0]);
    let unknown: Vec<&Span> = unknown.filter(|root| has_attribute(root, key::OUTCOME, "unknown")).collect();
    assert!(given_up > 0);
    assert_eq!(unknown.len(), given_up);
    assert!(unknown.iter().all(|root| root.error.is_some() && event_names(root).contains(&"gave_up")));
}

#[test]
fn faults_are_listed_in_order() {
    let steps = simulate(1);
    let spans = spans_of(1, &steps);
    let faults: Vec<String> = steps
        .iter()
        .filter_map(|step| match &step.what {
            StepKind::Fault { what, .. } => Some(format!("{} {what}", step.at.0)),
            _ => None,
        })
        .collect();
    let trace = traces_titled(&spans, "faults").next().expect("there were faults");
    let lines: Vec<String> = trace.spans[0]
        .events
        .iter()
        .map(|event| format!("{} {}", event.at.0, event.attributes[0].value))
        .collect();
    assert!(!faults.is_empty());
    assert_eq!(lines, faults);
}
