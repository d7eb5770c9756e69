//! The spans of a run are its packets and steps: no more, no fewer, and in one tree per trace.
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use insta::assert_snapshot;
use synod_protocol::{Effect, Input, Message as _, Step, StepKind, Time};
use synod_telemetry::{
    BuildSpansError, SpanBuilder, Spans,
    attribute::key,
    build_spans,
    span::{Kind, Span, SpanId, Trace, TraceId},
};

use crate::{
    header, simulate, spans_of,
    toy::{self, ToyNode},
};

/// How often each thing happened.
type Counts = BTreeMap<&'static str, usize>;

/// Counts the packets and timers in the steps.
fn counts_of_steps(steps: &[Step<'static, ToyNode>]) -> Counts {
    let mut counts = Counts::new();
    for step in steps {
        let what = match &step.what {
            StepKind::Sent { .. } | StepKind::Called { .. } => "sent",
            StepKind::Handled { packet: Some(_), .. } | StepKind::Returned { .. } => "delivered",
            StepKind::Handled { input, .. } if matches!(**input, Input::Timer(_)) => "timer",
            StepKind::Dropped { .. } => "dropped",
            StepKind::Duplicated { .. } => "duplicated",
            _ => continue,
        };
        *counts.entry(what).or_default() += 1;
    }
    counts
}

fn counts_of_spans(spans: &Spans) -> Counts {
    let mut counts = Counts::new();
    for span in all_spans(spans) {
        let what = match span.kind {
            Kind::Producer if has_attribute(span, key::DUPLICATE, "true") => "duplicated",
            Kind::Producer => "sent",
            Kind::Consumer => "delivered",
            Kind::Internal if span.name.starts_with("timer ") => "timer",
            Kind::Internal => continue,
        };
        *counts.entry(what).or_default() += 1;
        if span.kind == Kind::Producer && span.error.is_some() {
            *counts.entry("dropped").or_default() += 1;
        }
    }
    counts
}

/// Programs that export spans of their own name every field. One field more would break them.
#[test]
fn a_trace_has_the_fields_that_it_always_had() {
    let Trace { id, background, spans } = Trace { id: TraceId(1), background: false, spans: Vec::new() };
    let trace = Trace { id, background, spans };
    let new_leader_at = trace.leads_at();
    assert!(!trace.is_summary() && new_leader_at.is_none());
}

pub(crate) fn all_spans(spans: &Spans) -> impl Iterator<Item = &Span> {
    spans.traces.iter().flat_map(|trace| &trace.spans)
}

/// Returns the spans of the message traces, without the summary traces, which only link to messages.
pub(crate) fn message_spans(spans: &Spans) -> impl Iterator<Item = &Span> {
    spans.traces.iter().filter(|trace| !trace.is_summary()).flat_map(|trace| &trace.spans)
}

/// Returns the title of a message trace.
pub(crate) fn title(trace: &Trace) -> String {
    attribute_value(&trace.spans[0], key::STORY).expect("its root says it")
}

pub(crate) fn attribute_value(span: &Span, key: &str) -> Option<String> {
    span.attributes.iter().find(|attribute| attribute.key == key).map(|attribute| attribute.value.to_string())
}

/// Spans with the same start are moved microseconds apart.
const SPREAD: Duration = Duration::from_micros(100);

fn is_at(span_time: Time, at: Time) -> bool {
    span_time - at < SPREAD && at - span_time < SPREAD
}

pub(crate) fn has_attribute(span: &Span, key: &str, value: &str) -> bool {
    span.attributes.iter().any(|attribute| attribute.key == key && attribute.value.to_string() == value)
}

#[test]
#[ignore = "slow"]
fn every_packet_of_the_run_is_there_with_its_fate() {
    for seed in 1..=5 {
        let steps = simulate(seed);
        let in_steps = counts_of_steps(&steps);
        let in_spans = counts_of_spans(&spans_of(seed, &steps));
        assert_eq!(in_spans, in_steps, "seed {seed}");
        for what in ["sent", "delivered", "dropped", "duplicated", "timer"] {
            assert!(in_steps[what] > 10, "seed {seed} has too few to show anything: {what}");
        }
    }
}

#[test]
fn fates_are_exclusive() {
    let spans = spans_of(1, &simulate(1));
    let parents: BTreeSet<Option<SpanId>> =
        all_spans(&spans).filter(|span| span.kind == Kind::Consumer).map(|span| span.parent).collect();
    for span in all_spans(&spans).filter(|span| span.kind == Kind::Producer) {
        let handled = parents.contains(&Some(span.id));
        let fate = |fate| has_attribute(span, key::FATE, fate);
        assert_eq!(handled, fate("delivered"), "{span:?}");
        assert_eq!(span.error.is_some(), fate("dropped"), "{span:?}");
        assert!(handled || fate("dropped") || fate("in_flight") && spans.end - span.end < SPREAD, "{span:?}");
    }
}

#[test]
fn each_trace_is_one_tree_and_all_ids_and_keys_are_unique() {
    let spans = spans_of(2, &simulate(2));
    assert_trees(&spans);
    for span in all_spans(&spans) {
        let keys: BTreeSet<&str> = span.attributes.iter().map(|attribute| &*attribute.key).collect();
        assert_eq!(keys.len(), span.attributes.len(), "{span:?}");
    }
}

/// Skipped steps create no spans, and what began in them does not disturb the ranges that are kept.
#[test]
fn a_run_can_be_exported_in_stretches() {
    let steps = simulate(2);
    let is_kept = |step: &Step<'static, ToyNode>| step.number % 200 < 50;
    let mut builder = SpanBuilder::new(&header(2), Box::<toy::ToyNarrator>::default());
    for step in &steps {
        match is_kept(step) {
            true => builder.step(step).expect("what began before is no error"),
            false => builder.leave_out(step),
        }
    }
    let spans = builder.finish();
    assert_trees(&spans);
    let gets_span = |step: &&Step<'static, ToyNode>| {
        matches!(step.what, StepKind::Handled { .. } | StepKind::Booted { .. } | StepKind::Returned { .. })
    };
    let numbers: Vec<String> = steps
        .iter()
        .filter(|step| is_kept(step))
        .filter(gets_span)
        .map(|step| step.number.to_string())
        .collect();
    let step_spans: Vec<&Span> =
        all_spans(&spans).filter(|span| span.attributes.iter().any(|it| it.key == key::STEP)).collect();
    assert!(numbers.len() > 100);
    assert_eq!(step_spans.len(), numbers.len(), "each step that is kept has its span, and no other");
    for number in &numbers {
        assert!(step_spans.iter().any(|span| has_attribute(span, key::STEP, number)), "step {number}");
    }
    // A trace titled `life …` covers a node from boot to crash.
    let incarnations = |spans: &Spans| {
        let messages = spans.traces.iter().filter(|trace| !trace.is_summary());
        messages.map(title).filter(|title| title.starts_with("incarnation ")).collect::<Vec<_>>()
    };
    let some = incarnations(&spans);
    let every = incarnations(&spans_of(2, &steps));
    assert!(some.iter().all(|incarnation| every.contains(incarnation)), "lives keep their numbers: {some:?}");
}

fn assert_trees(spans: &Spans) {
    let mut ids = BTreeSet::new();
    for trace in &spans.traces {
        let mut before: BTreeMap<SpanId, &Span> = BTreeMap::new();
        for (number, span) in trace.spans.iter().enumerate() {
            assert!(ids.insert(span.id.0) && span.id.0 != 0, "{span:?}");
            assert!(span.start < span.end && span.end <= spans.end, "{span:?}");
            let root = &trace.spans[0];
            assert!(root.start <= span.start && span.end <= root.end, "{span:?} in {root:?}");
            match span.parent {
                None => assert_eq!(number, 0, "only the root has no parent: {span:?}"),
                Some(parent) => {
                    let parent = before.get(&parent).expect("a parent comes before its children");
                    assert!(parent.start <= span.start, "{span:?} before {parent:?}");
                    if span.kind == Kind::Consumer {
                        assert_eq!((parent.kind, parent.end), (Kind::Producer, span.start), "{span:?}");
                    }
                }
            }
            before.insert(span.id, span);
        }
    }
    let traces: BTreeSet<u128> = spans.traces.iter().map(|trace| trace.id.0).collect();
    assert_eq!(traces.len(), spans.traces.len());
}

#[test]
fn times_are_those_of_the_steps() {
    let steps = simulate(3);
    let mut sent = BTreeMap::new();
    let mut ended = BTreeMap::new();
    for step in &steps {
        match &step.what {
            StepKind::Sent { packet, .. }
            | StepKind::Called { packet, .. }
            | StepKind::Duplicated { twin: packet, .. } => {
                sent.insert(packet.0.to_string(), step.at);
            }
            StepKind::Handled { packet: Some(packet), .. }
            | StepKind::Returned { packet, .. }
            | StepKind::Dropped { packet, .. } => {
                ended.insert(packet.0.to_string(), step.at);
            }
            _ => {}
        }
    }
    let spans = spans_of(3, &steps);
    for span in all_spans(&spans).filter(|span| span.kind == Kind::Producer) {
        let packet = attribute_value(span, key::PACKET).expect("it is a packet");
        assert!(is_at(span.start, sent[&packet]), "{span:?}");
        assert!(is_at(span.end, ended.get(&packet).copied().unwrap_or(spans.end)), "{span:?}");
    }
}

#[test]
fn every_message_of_the_run_is_found_by_its_number_at_its_time() {
    let steps = simulate(1);
    let spans = spans_of(1, &steps);
    let mut by_number = BTreeMap::<Option<String>, Vec<&Span>>::new();
    all_spans(&spans)
        .for_each(|span| by_number.entry(attribute_value(span, key::PACKET)).or_default().push(span));
    let mut sent = 0;
    let mut kinds = BTreeSet::new();
    for step in &steps {
        let (packet, kind) = match &step.what {
            StepKind::Called { packet, .. } => (packet, "request"),
            StepKind::Sent { packet, cause, effect, .. } => {
                match &steps[*cause as usize].what.effects()[*effect as usize] {
                    Effect::Send(_, message) => (packet, message.kind()),
                    _ => (packet, "answer"),
                }
            }
            _ => continue,
        };
        let [span] = by_number[&Some(packet.0.to_string())][..] else { panic!("{packet:?} is not one span") };
        assert!(span.name == kind && is_at(span.start, step.at), "{kind} at {}: {span:?}", step.at);
        sent += 1;
        kinds.insert(kind);
    }
    // The six kinds are the toy's four messages, `request` and `answer`.
    assert!(sent > 1_000 && kinds.len() == 6, "{sent} of {kinds:?}");
}

#[test]
fn a_step_lasts_until_its_outputs_are_let_out() {
    let spans = spans_of(1, &simulate(1));
    let mut waited = 0;
    for trace in &spans.traces {
        for step in trace.spans.iter().filter(|span| span.kind == Kind::Consumer && span.error.is_none()) {
            let children = trace.spans.iter().filter(|span| span.parent == Some(step.id));
            let last = children
                .filter(|span| !has_attribute(span, key::DUPLICATE, "true"))
                .map(|span| span.start)
                .max();
            // A step lasts longer if it sent a message in another trace, or has outputs pending at the end of
            // the run.
            assert!(last.is_none_or(|last| last <= step.end), "{step:?}");
            waited += usize::from(last == Some(step.end) && step.start < step.end);
        }
    }
    assert!(waited > 10, "no step waited for the disk: {waited}");
}

#[test]
fn the_same_run_has_the_same_spans_and_another_one_other_ids() {
    let steps = simulate(4);
    assert_eq!(spans_of(4, &steps), spans_of(4, &simulate(4)));
    let mut other = header(4);
    other.config = serde_json::json!({ "faults": "none" });
    let other = build_spans(&other, &steps, Box::<toy::ToyNarrator>::default()).expect("the run is whole");
    let ours: BTreeSet<SpanId> = all_spans(&spans_of(4, &steps)).map(|span| span.id).collect();
    assert!(all_spans(&other).all(|span| !ours.contains(&span.id)));
}

/// Background traces show periodic work, such as heartbeats.
#[test]
fn without_background_the_rest_stays_as_it_was() {
    let whole = spans_of(5, &simulate(5));
    let rest = whole.clone().without_background();
    assert!(whole.traces.iter().any(|trace| trace.background));
    let kept: BTreeSet<u128> = rest.traces.iter().map(|trace| trace.id.0).collect();
    let foreground = whole.traces.iter().filter(|trace| !trace.background);
    for (before, after) in foreground.zip(&rest.traces) {
        assert_eq!((before.id, before.spans.len()), (after.id, after.spans.len()));
    }
    assert!(all_spans(&rest).flat_map(|span| &span.links).all(|link| kept.contains(&link.trace.0)));
    assert!(all_spans(&rest).count() < all_spans(&whole).count());
}

#[test]
fn links_lead_to_spans() {
    for seed in [1, 5] {
        let spans = spans_of(seed, &simulate(seed));
        let ids: BTreeSet<(u128, SpanId)> = spans
            .traces
            .iter()
            .flat_map(|trace| trace.spans.iter().map(|span| (trace.id.0, span.id)))
            .collect();
        let links: Vec<_> = all_spans(&spans).flat_map(|span| &span.links).collect();
        assert!(links.len() > 10);
        assert!(links.iter().all(|link| ids.contains(&(link.trace.0, link.span))));
    }
}

#[test]
fn a_run_without_its_beginning_is_refused() {
    let steps = simulate(1);
    let first_error_from = |from: fn(&StepKind<'_, ToyNode>) -> bool| {
        let mut builder = SpanBuilder::new(&header(1), Box::<toy::ToyNarrator>::default());
        let mut results = steps.iter().skip_while(|step| !from(&step.what)).map(|step| builder.step(step));
        results.find_map(Result::err).expect("its beginning is missing")
    };
    let error = first_error_from(|what| matches!(what, StepKind::Sent { .. }));
    assert!(matches!(error, BuildSpansError::UnknownOutput { .. }), "{error}");
    let error = first_error_from(|what| matches!(what, StepKind::Handled { packet: Some(_), .. }));
    assert!(matches!(error, BuildSpansError::UnknownPacket { .. }), "{error}");
    assert_snapshot!(error, @"step 5 refers to packet 1, which is not in flight: give the whole run, from its beginning");
}

#[test]
fn a_step_that_cannot_be_is_refused() {
    let mut steps = simulate(1);
    let handled = |step: &&mut Step<'static, ToyNode>| matches!(&step.what, StepKind::Handled { input, .. } if matches!(**input, Input::Request(..)));
    let step = steps.iter_mut().find(handled).expect("something is delivered");
    let number = step.number;
    if let StepKind::Handled { packet, .. } = &mut step.what {
        *packet = None;
    }
    let result = build_spans(&header(1), &steps, Box::<toy::ToyNarrator>::default());
    assert_eq!(result, Err(BuildSpansError::NoPacket { step: number }));

    let step = &mut steps[0];
    step.place = synod_protocol::Place::Network;
    let result = build_spans(&header(1), &steps, Box::<toy::ToyNarrator>::default());
    assert!(matches!(result, Err(BuildSpansError::NotANode { step: 0, .. })), "{result:?}");
}
