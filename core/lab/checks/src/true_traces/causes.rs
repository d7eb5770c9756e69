//! Compares the causes that summary traces state with the steps of the run.
//!
//! The check takes the causes from the names of the spans and from `synod.why`.
use std::{collections::HashMap, ops::RangeInclusive};

use synod_protocol::{Input, Loss, Node, NodeId, Place, Step, StepKind, Time};
use synod_telemetry::{
    Spans,
    attribute::key,
    span::{Span, Trace},
};

use super::{attribute, node_of};

/// Spans that begin together are moved some microseconds apart.
const SLACK: u64 = 100_000;

/// The messages and faults of a run, with which each stated cause is compared.
#[derive(Default)]
pub(super) struct Facts {
    /// Each message has its time, its sender and its receiver.
    handled: Vec<(Time, NodeId, NodeId)>,
    partitioned: Vec<(Time, NodeId, NodeId)>,
    crashes: Vec<(Time, NodeId)>,
    /// The text of each fault that begins or ends.
    faults: Vec<(Time, String)>,
}

impl Facts {
    pub(super) fn of<N: Node>(steps: &[Step<'_, N>]) -> Facts {
        let mut facts = Facts::default();
        let mut links = HashMap::new();
        for step in steps {
            match (&step.what, step.place) {
                (StepKind::Handled { input, .. }, Place::Node(to))
                    if let Input::Message(from, _) = **input =>
                {
                    facts.handled.push((step.at, from, to));
                }
                (StepKind::Sent { packet, to: Place::Node(to), .. }, Place::Node(from)) => {
                    links.insert(*packet, (from, *to));
                }
                (StepKind::Dropped { packet, why: Loss::Partitioned }, _) => {
                    facts.partitioned.extend(links.get(packet).map(|(from, to)| (step.at, *from, *to)));
                }
                (StepKind::Crashed { .. }, Place::Node(node)) => facts.crashes.push((step.at, node)),
                (StepKind::Fault { what, .. }, _) => facts.faults.push((step.at, what.to_string())),
                _ => {}
            }
        }
        facts
    }

    fn hears(&self, receiver: NodeId, sender: NodeId, during: RangeInclusive<Time>) -> bool {
        self.handled.iter().any(|(at, from, to)| (*from, *to) == (sender, receiver) && during.contains(at))
    }

    fn has_crashed(&self, node: NodeId, until: Time) -> bool {
        self.crashes.iter().any(|(at, victim)| *victim == node && *at <= until)
    }
}

pub(super) fn assert_all_are_true(spans: &Spans, facts: &Facts) {
    for trace in spans.traces.iter().filter(|trace| trace.is_summary() && !trace.is_call()) {
        let root = &trace.spans[0];
        if let Some(why) = attribute(root, key::WHY) {
            assert!(is_true_why(&why, trace, spans, facts), "seed {}, {}: {why}", spans.seed, root.name);
        }
        for span in &trace.spans[1..] {
            assert!(is_true_span(span, trace, spans, facts), "seed {}, {}: {span:?}", spans.seed, root.name);
        }
    }
}

fn is_true_why(why: &str, trace: &Trace, spans: &Spans, facts: &Facts) -> bool {
    // The last timeout of a node before the victory is the one that led to it.
    let won_at = trace.spans.iter().find(|span| span.name.contains(": won")).map(|span| span.start);
    let timeout_of = |node: &str| {
        let is_its_timeout =
            |span: &&Span| span.name == "election timeout" && node_of(spans, span) == id(node);
        trace.spans.iter().filter(is_its_timeout).rfind(|span| Some(span.start) < won_at)
    };

    match Vec::from_iter(why.split(' '))[..] {
        [node, "hears", "nothing", "from", leader] => {
            // If the trace shows no timeout of the node, the claim is about the whole outage.
            let whole = Time(trace.spans[0].start.0 + SLACK)..=trace.leads_at().unwrap_or(trace.spans[0].end);
            let silence = timeout_of(node).map_or(whole, inside);
            !facts.hears(id(node), id(leader), silence)
        }
        [node, "times", "out,", "although", "it", "hears", leader] | [node, "gets", _, "from", leader] => {
            facts.hears(id(node), id(leader), Time::ZERO..=trace.spans[0].end)
        }
        [node, "crashed"] => facts.has_crashed(id(node), trace.spans[0].end),
        _ => true,
    }
}

fn is_true_span(span: &Span, trace: &Trace, spans: &Spans, facts: &Facts) -> bool {
    let node = || node_of(spans, span);
    let at_its_start = Time(span.start.0.saturating_sub(SLACK))..=span.start;

    match Vec::from_iter(span.name.trim_end_matches(')').split(' '))[..] {
        ["hears", "nothing", "from", sender] => !facts.hears(node(), id(sender), inside(span)),
        ["last", "contact", "with", receiver] => facts.hears(id(receiver), node(), at_its_start),
        ["fault:", "crashed"] => facts.has_crashed(node(), span.start),
        ["fault:", "cut", ..] => {
            facts.faults.iter().any(|(at, text)| *at <= span.start && span.name.ends_with(&**text))
        }
        ["lost:", "partitioned", "(message", "to", receiver] => {
            let is_this = |(at, from, to): &(Time, _, _)| {
                (*from, *to) == (node(), id(receiver)) && at_its_start.contains(at)
            };
            let is_explained = trace.spans.iter().any(|span| {
                span.name.starts_with("fault:") && ["cut", "ring"].iter().any(|kind| span.name.contains(kind))
            });
            facts.partitioned.iter().any(is_this) && is_explained
        }
        _ => true,
    }
}

fn inside(span: &Span) -> RangeInclusive<Time> {
    Time(span.start.0 + SLACK)..=Time(span.end.0.saturating_sub(SLACK))
}

fn id(name: &str) -> NodeId {
    NodeId(name.strip_prefix('n').and_then(|number| number.parse().ok()).expect("it names a node"))
}
