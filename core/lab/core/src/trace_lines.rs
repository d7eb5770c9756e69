//! The lines of a trace with the types of an algorithm: reads them, and measures their length.
use synod_protocol::{Node, Nodes, Observer, Step, Violation};
use synod_protocol_codec::from_json_text;
use synod_telemetry::trace_file::append_step;

/// Returns the number of a step, and the step.
#[inline(never)]
pub(crate) fn parse_step<N: Node>(line: &[u8]) -> serde_json::Result<(u64, Step<'static, N>)> {
    let step: Step<'static, N> = from_json_text(line)?;
    Ok((step.number, step))
}

/// Adds up the bytes that the steps of a run would take in a trace, until they exceed a limit.
pub(crate) struct TraceLength {
    pub(crate) bytes: usize,
    limit: usize,
    line: Vec<u8>,
}

impl TraceLength {
    pub(crate) fn up_to(limit: usize) -> TraceLength {
        TraceLength { bytes: 0, limit, line: Vec::new() }
    }
}

impl<N: Node> Observer<N> for TraceLength {
    fn observe(&mut self, step: &Step<'_, N>, _: Nodes<'_, N>) -> Result<(), Violation> {
        if self.bytes < self.limit {
            self.line.clear();
            // Recording the run reports a step that has no JSON form.
            let _ = append_step(&mut self.line, step);
            self.bytes += self.line.len();
        }
        Ok(())
    }
}
