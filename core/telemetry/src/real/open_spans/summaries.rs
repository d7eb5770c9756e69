//! Writes the summary spans that a narrator makes on a real node, such as those of a failover.
use super::{Context, OpenSpans, Service};
use crate::{NodeSummary, real::span_writer::link_to, span::Link};

impl OpenSpans {
    /// Traces of their own are as rare as elections, and so are all kept unless the sampling ratio is 0.
    pub(in crate::real) fn write_summary(&mut self, summary: NodeSummary) {
        if self.settings.ratio <= 0.0 && !matches!(summary, NodeSummary::PartOfCall(..)) {
            return;
        }

        let epoch = self.epoch;
        let (elections, mut out) = self.elections();
        match summary {
            NodeSummary::Outage(mut root) => {
                root.shift(epoch);
                elections.outages.announce(root, &mut out);
            }
            NodeSummary::PartOfOutage(term, mut span) => {
                span.shift(epoch);
                elections.outages.add_span(&term, span, &mut out);
            }
            NodeSummary::PartOfCall(parent, mut span) => {
                span.shift(epoch);
                out.children(context_of(parent), span.start, vec![span]);
            }
            NodeSummary::Trace(mut root, span_of_call) => {
                root.shift(epoch);
                let trace = out.new_trace();
                if let Some(link) = span_of_call {
                    let times = (root.start.0, root.end.0);
                    let pointer =
                        out.row(context_of(link), Service::Node, &root.name, times, |span| span.link(trace));
                    root.links.extend(link_to(pointer));
                }
                out.trace(trace, root);
            }
        }
    }
}

fn context_of(link: Link) -> Context {
    Context { trace: link.trace.0, span: link.span.0, is_sampled: true }
}
