//! [`SpanWriter`] adds the spans of summary traces to a real node's batch. Times are nanoseconds since 1970.
use synod_protocol::{NodeId, Time};

use super::{
    Batch, Context,
    encode::{Fields, Head, Kind, Service},
    span_ids::SpanIds,
};
use crate::{
    Summary,
    attribute::{Attribute, key},
    span::{Link, SpanId, TraceId},
};

/// Viewers sort spans by their start in microseconds.
const MICROSECOND: u64 = 1_000;

pub(super) struct SpanWriter<'a> {
    pub(super) node: NodeId,
    pub(super) batch: &'a mut Batch,
    pub(super) ids: &'a mut SpanIds,
    pub(super) now: Time,
}

impl SpanWriter<'_> {
    pub(super) fn new_trace(&mut self) -> Context {
        let trace = u128::from(self.ids.random()) << 64 | u128::from(self.ids.random());
        Context { trace, span: self.ids.random(), is_sampled: true }
    }

    /// Writes a whole trace, whose root has these ids.
    pub(super) fn trace(&mut self, context: Context, mut root: Summary) {
        // A search matches single spans, and users search by the root's service, so the root needs the
        // attribute too.
        if has_lost(&root) {
            root.attributes.push(Attribute::new(key::LOST, true));
        }
        self.summary(context, None, root);
    }

    /// Writes the children of a span, which may be another node's.
    pub(super) fn children(&mut self, parent: Context, start: Time, children: Vec<Summary>) {
        let mut earliest = start;
        for mut child in children {
            child.start = child.start.max(earliest);
            child.end = child.end.max(child.start);
            earliest = Time(child.start.0 + MICROSECOND);
            let context = Context { span: self.ids.random(), ..parent };
            self.summary(context, Some(parent.span), child);
        }
    }

    fn summary(&mut self, context: Context, parent: Option<u64>, summary: Summary) {
        let service = match summary.node {
            Some(node) if node == self.node => Service::Node,
            Some(peer) => Service::Peer(peer),
            None => Service::Algorithm,
        };
        // A vote names its voter, because `OTEL_SERVICE_NAME` gives all nodes one service.
        let name = match summary.node.zip(summary.request_kind) {
            Some((voter, kind)) => format!("{voter}: {} ({kind})", summary.name.replacen(": ", ", ", 1)),
            None => summary.name,
        };

        self.write(context, parent, service, &name, (summary.start.0, summary.end.0), |span| {
            span.attributes(&summary.attributes);
            for event in &summary.events {
                span.event(event.at.0, &event.name, &event.attributes);
            }
            for link in &summary.links {
                span.link(Context { trace: link.trace.0, span: link.span.0, is_sampled: true });
            }
            if let Some(error) = &summary.error {
                span.error(error);
            }
        });
        self.children(context, summary.start, summary.children);
    }

    /// Writes a child span of `parent` with this start and end, and returns its ids.
    pub(super) fn row(
        &mut self,
        parent: Context,
        service: Service,
        name: &str,
        times: (u64, u64),
        add_fields: impl FnOnce(&mut Fields<'_>),
    ) -> Context {
        let row = Context { span: self.ids.random(), ..parent };
        self.write(row, Some(parent.span), service, name, times, add_fields);
        row
    }

    fn write(
        &mut self,
        context: Context,
        parent: Option<u64>,
        service: Service,
        name: &str,
        (start, end): (u64, u64),
        add_fields: impl FnOnce(&mut Fields<'_>),
    ) {
        let head = Head {
            service,
            context,
            tracestate: "",
            parent,
            name: &[name],
            kind: Kind::Internal,
            start,
            end,
        };
        self.batch.add(&head, add_fields);
    }
}

/// Returns a link to a span, if that span is exported.
pub(super) fn link_to(span: Context) -> Option<Link> {
    span.is_sampled.then_some(Link { trace: TraceId(span.trace), span: SpanId(span.span) })
}

fn has_lost(summary: &Summary) -> bool {
    summary.attributes.iter().any(|attribute| attribute.key == key::LOST)
        || summary.children.iter().any(has_lost)
}
