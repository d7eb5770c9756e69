//! Accessors for the newer results of a simulated [`Run`]: its verdicts, its longest outage, and whether it
//! reached the step limit.
//!
//! A new field in `Run` would be a breaking change. So these [`RunFindings`] are kept in a private field of
//! the run's event summary, `Run::story`.
use synod_protocol::verdicts::Verdicts;
use synod_simulator::LinkUsage;

use super::Run;
use crate::summary::LongestOutage;
pub(super) use crate::summary::compat::RunFindings;

impl Run {
    /// Returns the verdict on each property: the invariants, the clients' consistency guarantee, liveness,
    /// and convergence.
    pub fn verdicts(&self) -> &Verdicts {
        &self.story.run_findings.verdicts
    }

    /// Returns the longest outage while faults were injected, or `None` if no client called in that time.
    pub fn longest_outage(&self) -> Option<&LongestOutage> {
        self.story.run_findings.longest_outage.as_ref()
    }

    /// Returns what the busiest link has carried, or `None` if the run has no slow links.
    pub fn link_usage(&self) -> Option<LinkUsage> {
        self.story.run_findings.link_usage
    }

    pub(crate) fn reached_step_limit(&self) -> bool {
        self.story.run_findings.reached_step_limit
    }

    pub(super) fn with_findings(mut self, findings: RunFindings) -> Run {
        self.story.run_findings = findings;
        self
    }
}
