//! Spanner's columns of `synod measure`: what writers and readers pay for the uncertainty of the clocks.
use std::collections::BTreeMap;

use synod_protocol::{Nodes, Observer, Step, StepKind, Time, Violation};
use synod_transactions::spanner::{CallId, Request, SpannerEvent};

use super::{SpannerNode, node::events};
use crate::meter::{Meter, Readings};

#[derive(Debug, Default)]
pub(super) struct Costs {
    /// When each open transaction was called, and whether it writes.
    open: BTreeMap<CallId, (Time, bool)>,
    writes: Sums,
    reads: Sums,
}

#[derive(Debug, Default)]
struct Sums {
    calls: f64,
    millis: f64,
    /// The aborted attempts of writes, or the restarts of reads.
    repeats: f64,
}

impl Observer<SpannerNode> for Costs {
    fn observe(&mut self, step: &Step<'_, SpannerNode>, _: Nodes<'_, SpannerNode>) -> Result<(), Violation> {
        match &step.what {
            StepKind::Called { caller, request, .. } => {
                if let Request::Transaction { appends, .. } = &**request {
                    self.open.entry((*caller).into()).or_insert((step.at, !appends.is_empty()));
                }
            }
            StepKind::Returned { caller, .. } => {
                if let Some((called, writes)) = self.open.remove(&(*caller).into()) {
                    let sums = if writes { &mut self.writes } else { &mut self.reads };
                    sums.calls += 1.0;
                    sums.millis += (step.at - called).as_secs_f64() * 1e3;
                }
            }
            what => events(what.effects()).for_each(|event| match event {
                SpannerEvent::Aborted { .. } => self.writes.repeats += 1.0,
                SpannerEvent::Restarted { .. } => self.reads.repeats += 1.0,
                _ => {}
            }),
        }
        Ok(())
    }
}

impl Meter<SpannerNode> for Costs {
    fn report(&mut self, _: Time, readings: &mut Readings) {
        readings.ratio("write_ms", self.writes.millis, self.writes.calls);
        readings.ratio("read_ms", self.reads.millis, self.reads.calls);
        readings.ratio("aborts_per_write", self.writes.repeats, self.writes.calls);
        readings.ratio("restarts_per_read", self.reads.repeats, self.reads.calls);
    }
}
