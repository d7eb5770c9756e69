//! The trace of a violated property: a red root with the explanation, and a child that links to each step and
//! call that is involved.
use std::collections::BTreeSet;

use synod_protocol::{Time, Violation};

use crate::{
    attribute::{Attribute, Value, key},
    ids::{hash, mix},
    span::{Kind, Link, Span, SpanId, Spans, Trace, TraceId},
    span_builder::CLIENTS,
};

/// A violation links to at most this many steps, and to as many calls.
const MAX_LINKS: usize = 16;

impl Spans {
    /// Adds the trace of a violation before all others, and returns its id.
    ///
    /// If the violation `is_at_last_step`, the trace shows the last step, and the earlier steps with events
    /// in the same activity. `calls` has the start of each call that is involved.
    #[doc(hidden)]
    pub fn add_violation(&mut self, violation: &Violation, is_at_last_step: bool, calls: &[Time]) -> TraceId {
        let mut children = if is_at_last_step { self.last_steps() } else { Vec::new() };
        children.extend(self.calls_from(calls));
        children.sort_by_key(|child| child.start);
        for child in &mut children {
            child.service = self.summary_service(child.service);
        }

        // The ids depend on those of the run, so that equal runs give equal bytes.
        let run = self.traces.first().map_or(self.seed, |trace| trace.id.0 as u64);
        let id = |nth: usize| mix(hash(run.wrapping_add(nth as u64), "violation")).max(1);
        let service = self.service_named(self.algorithm.clone());
        let start = children.first().map_or(self.end, |child| child.start);
        let mut root = Span::new(SpanId(id(0)), violation.heading(), service, Kind::Internal, start);
        root.end = children.iter().map(|child| child.end).fold(start, Time::max);
        root.error = Some(violation.message().to_owned());
        root.links = children.iter().flat_map(|child| child.links.clone()).collect();
        root.attributes = vec![
            Attribute::new(key::VIOLATION, violation.property.to_string()),
            Attribute::new(key::WHY, violation.message().to_owned()),
        ];

        let mut spans = vec![root];
        for child in children {
            spans.push(Span { id: SpanId(id(spans.len())), parent: Some(spans[0].id), ..child });
        }
        for span in &mut spans {
            span.attributes.push(Attribute::new(key::TIME, span.start.to_string()));
        }
        let trace_id = TraceId(u128::from(id(0)) << 64 | u128::from(id(1)));
        let mut trace = Trace { id: trace_id, background: false, spans };
        trace.spread();
        self.end = self.end.max(trace.spans[0].end);
        self.traces.insert(0, trace);
        trace_id
    }

    fn last_steps(&self) -> Vec<Span> {
        let with_number = |span: &Span| match attribute(span, key::STEP) {
            Some(Value::Number(number)) => Some(*number),
            _ => None,
        };
        let last_of = |trace: &Trace| trace.spans.iter().filter_map(with_number).max();
        let Some(trace) = self.traces.iter().max_by_key(|trace| last_of(trace)) else { return Vec::new() };
        let Some(last) = last_of(trace) else { return Vec::new() };

        let mut steps = Vec::new();
        for step in &trace.spans {
            let Some(number) = with_number(step) else { continue };
            let events =
                step.events.iter().map(|event| &*event.name).filter(|name| *name != "sent_elsewhere");
            let events = Vec::from_iter(events).join(", ");
            if events.is_empty() && number != last {
                continue;
            }

            let what =
                if events.is_empty() { step.name.clone() } else { format!("{events} ({})", step.name) };
            let name = if number == last { format!("last step: {what}") } else { what };
            steps.push(Span { events: step.events.clone(), ..pointer_to(trace, step, name) });
        }
        steps.split_off(steps.len().saturating_sub(MAX_LINKS))
    }

    fn calls_from(&mut self, starts: &[Time]) -> Vec<Span> {
        let clients = self.service_named(CLIENTS.to_owned());
        let mut calls = Vec::new();
        for start in BTreeSet::from_iter(starts.iter().take(MAX_LINKS).copied()) {
            let earlier = calls.len();
            for trace in self.traces.iter().filter(|trace| trace.is_summary() && trace.is_call()) {
                let root = &trace.spans[0];
                if root.start == start {
                    let title =
                        attribute(root, key::STORY).map_or_else(|| root.name.clone(), Value::to_string);
                    calls.push(pointer_to(trace, root, title));
                }
            }
            if calls.len() == earlier {
                let name = "a call that was left out of this long run; --whole keeps it".to_owned();
                calls.push(Span::new(SpanId(0), name, clients, Kind::Internal, start));
            }
        }
        calls
    }

    /// Returns the service that summary traces use in place of this one.
    fn summary_service(&mut self, service: usize) -> usize {
        let name = &self.services[service];
        self.service_named(name.strip_suffix(crate::rows::MESSAGES).unwrap_or(name).to_owned())
    }

    fn service_named(&mut self, name: String) -> usize {
        self.services.iter().position(|service| *service == name).unwrap_or_else(|| {
            self.services.push(name);
            self.services.len() - 1
        })
    }
}

/// Returns a span with the service and the times of `target`, and with a link to it.
fn pointer_to(trace: &Trace, target: &Span, name: String) -> Span {
    let links = vec![Link { trace: trace.id, span: target.id }];
    Span {
        end: target.end,
        links,
        ..Span::new(target.id, name, target.service, Kind::Internal, target.start)
    }
}

fn attribute<'a>(span: &'a Span, key: &str) -> Option<&'a Value> {
    span.attributes.iter().find(|attribute| attribute.key == key).map(|attribute| &attribute.value)
}
