//! Describes a `Counterexample` for people: the headline of its report, its diagram, and a regression test.
//! The submodules shrink, store and replay it.
//!
//! The schedule that leads to a violation is a list of actions without times if that reproduces it. Otherwise
//! it is a timed simulation with its deviations: the faults, calls and unusual delays that the violation
//! needs. A timed run ends with a liveness phase, which heals only as many nodes as the algorithm needs and
//! cuts off the others.
use synod_protocol::{Cause, NodeId, Violation, majority};
use synod_simulator::{Config, deviations::Deviation};

pub use crate::data::{Counterexample, Schedule, stored::no_violation};
use crate::{
    diagram::Rows,
    styles::{BAD, count},
    subject::Subject,
};

pub mod actions;
pub mod file;
pub mod limit;
mod lies;
mod lost_records;
mod mixed;
mod old_disk;
pub mod recording;
pub mod replay;
mod rust_test;
pub mod search;

/// The maximum number of deviations that a headline lists.
const MAX_DEVIATIONS: usize = 40;

/// How many rows of a long diagram are shown: the last ones.
pub const MAX_ROWS: usize = 60;

/// The lines above the diagram of a counterexample.
#[doc(hidden)]
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Headline {
    /// The violated property and its message.
    pub violation: String,
    /// The size of the cluster and the length of the run.
    pub run: String,
    /// The faults and delays that the violation needs.
    pub causes: Vec<String>,
    /// Hints for the author of the algorithm or of its invariants.
    pub notes: Vec<String>,
}

impl Headline {
    fn lines(self) -> Vec<String> {
        [vec![self.violation, self.run], self.causes, self.notes].concat()
    }
}

impl Counterexample {
    /// Describes the timed run of this configuration.
    pub(crate) fn timed(config: Config, node: serde_json::Value, violation: Violation) -> Counterexample {
        let seed = Some(config.seed);
        let nodes = config.nodes;
        Counterexample { seed, nodes, node, violation, course: Schedule::Timed(Box::new(config)) }
    }

    /// Returns the schedule that reproduces the violation.
    pub fn schedule(&self) -> &Schedule {
        &self.course
    }

    /// Returns the actions of the run. A run that depends on timing has none.
    pub fn actions(&self) -> &[actions::Line] {
        match self.schedule() {
            Schedule::Actions(actions) => actions,
            Schedule::Timed(_) => &[],
        }
    }

    /// Returns the faults and unusual delays of a timed run. Returns `None` for a list of actions, or if the
    /// seed draws everything.
    pub fn deviations(&self) -> Option<&[Deviation]> {
        match self.schedule() {
            Schedule::Actions(_) => None,
            Schedule::Timed(config) => config.deviations.as_deref(),
        }
    }

    /// Returns whether the violation depends on timing, so that a list of actions cannot reproduce it.
    pub fn needs_timing(&self) -> bool {
        matches!(self.schedule(), Schedule::Timed(_))
    }

    /// Returns whether this is a list of actions that have no times, as a search finds them. A simulated run
    /// and a session of the debugger have times.
    pub fn is_without_times(&self) -> bool {
        let has_time = |line: &actions::Line| {
            serde_json::from_str(&line.json)
                .is_ok_and(|action| matches!(actions::time_of(&action), Ok(Some(_))))
        };
        !self.needs_timing() && !self.actions().iter().any(has_time)
    }

    /// Returns the number of actions, or the number of deviations of a timed run.
    pub fn len(&self) -> usize {
        self.actions().len() + self.deviations().map_or(0, <[_]>::len)
    }

    /// Returns whether there are neither actions nor deviations.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the first lines of a report: the violation, the length of the run, and its faults.
    pub fn headline(&self, unshrunk_len: Option<usize>) -> Vec<String> {
        self.headline_parts(unshrunk_len).lines()
    }

    /// Returns the [headline](Counterexample::headline) with the notes that need a replay. They name the
    /// messages that arrived although a crash lost a disk write that they relied on.
    #[doc(hidden)]
    pub fn replayed_headline(&self, subject: &Subject, unshrunk_len: Option<usize>) -> Vec<String> {
        let end_of_run = replay::Until::default();
        let replayed = (subject.replay)(self, end_of_run).ok();
        // The replay of code that has changed says nothing about the recorded violation.
        let rows = replayed.filter(|replay| replay.violation.is_some()).map(|replay| replay.rows);
        self.describe(unshrunk_len, rows.as_ref()).lines()
    }

    /// Returns the [headline](Counterexample::headline) in parts, for a report that shows only some of them.
    #[doc(hidden)]
    pub fn headline_parts(&self, unshrunk_len: Option<usize>) -> Headline {
        self.describe(unshrunk_len, None)
    }

    /// Builds the headline. `unshrunk_len` is the length before shrinking, and `rows` is the diagram of a
    /// replay, if one was made.
    fn describe(&self, unshrunk_len: Option<usize>, rows: Option<&Rows>) -> Headline {
        let seed = self.seed.map(|seed| format!("seed {seed}: ")).unwrap_or_default();
        let message = self.violation.message();
        // A run that violates nothing is stored in this type too. Only such a run has an origin, such as
        // "directed by hand".
        let violation = match self.origin() {
            // The alternate form of a style ends it.
            None => format!("{BAD}✗ {seed}{}{BAD:#}: {message}", self.violation.heading()),
            Some(origin) => format!("  {origin}; nothing was violated"),
        };

        let nodes = self.nodes;
        let deviations = self.deviations().unwrap_or_default();
        let run = match self.schedule() {
            Schedule::Actions(actions) => {
                let unshrunk_len = unshrunk_len.filter(|len| *len > actions.len());
                let shrunk_from = unshrunk_len.map(|len| format!(", shrunk from {len}")).unwrap_or_default();
                let actions = count(actions.len() as u64, "action");
                format!(
                    "  {actions}{shrunk_from}, in a cluster of {nodes}; messages that are not shown never arrive"
                )
            }
            Schedule::Timed(config) => {
                let nodes = count(nodes.into(), "node");
                format!("  fails in a timed run of {nodes}, with {}", self.conditions(config, unshrunk_len))
            }
        };

        let listed = deviations.iter().take(MAX_DEVIATIONS).map(|deviation| format!("    · {deviation}"));
        let left_out = deviations.len().saturating_sub(MAX_DEVIATIONS);
        let rest = (left_out > 0).then(|| format!("    · … and {left_out} more"));
        let byzantine_faults =
            self.liars().sentences().into_iter().map(|sentence| format!("    · {sentence}"));
        let causes = self
            .open_loop_cause()
            .into_iter()
            .chain(self.mixed_settings())
            .chain(self.old_disk_cause())
            .chain(byzantine_faults)
            .chain(listed)
            .chain(rest);

        let notes = [
            // These notes point out disk writes that a crash lost.
            self.lost_record_notes(rows),
            self.cut_off_note(),
            self.liveness_note(),
            // These two notes say how an algorithm declares that it need not survive mixed settings or an old
            // disk.
            self.mixed_note(),
            self.old_disk_note(),
        ]
        .concat();
        Headline { violation, run, causes: causes.collect(), notes }
    }

    /// Describes the faults of a timed run, as a phrase that follows "with".
    fn conditions(&self, config: &Config, unshrunk_len: Option<usize>) -> String {
        let shrunk_from = unshrunk_len.map(|len| format!(" (shrunk from {len})")).unwrap_or_default();
        let mut parts = Vec::new();
        match config.deviations.as_ref().map(Vec::len) {
            // Without a list of deviations, the seed draws the faults, so only their kinds can be named.
            None => {
                parts.extend(config.faults().iter().map(|fault| fault.name().to_owned()));
                if config.scenario.is_some() {
                    parts.push("the faults of its scenario".to_owned());
                }
            }
            Some(0) => {}
            Some(1) => parts.push(format!("1 fault or timing change{shrunk_from}")),
            Some(many) => parts.push(format!("{many} faults or timing changes{shrunk_from}")),
        }

        if !self.liars().is_empty() {
            parts.push("Byzantine faults".to_owned());
        }
        if config.mixed.is_on() {
            parts.push("mixed settings".to_owned());
        }
        if let Some(nodes) = self.cut_off_nodes() {
            parts.push(format!("{nodes} cut off"));
        }

        if parts.is_empty() {
            // Any property may fail during the liveness phase, whose partition is a fault too.
            let healed_count = config.tolerance.needed.unwrap_or(majority(self.nodes as usize) as u32);
            let may_cut_off = config.liveness.operations > 0 && healed_count < self.nodes;
            let text = if may_cut_off {
                "no faults until the liveness phase, which may cut off nodes"
            } else {
                "no injected faults"
            };
            parts.push(text.to_owned());
        }

        if config.deviations.is_none() && !config.is_open_loop() {
            // A scenario ends by time, and does not limit the calls.
            let calls = (config.operations < u64::MAX).then(|| format!(", {} calls", config.operations));
            parts.insert(0, count(config.clients.into(), "client") + &calls.unwrap_or_default());
        }
        parts.join(", ")
    }

    /// Names the correct nodes that the liveness phase cut off, if the others then failed to make progress.
    fn cut_off_nodes(&self) -> Option<String> {
        let Cause::Stalled { healed } = self.violation.cause() else { return None };
        let byzantine_nodes = self.liars();
        let correct = (1..=self.nodes).map(NodeId).filter(|id| !byzantine_nodes.is_liar(*id));
        let others: Vec<String> =
            correct.filter(|id| !healed.contains(id)).map(|id| id.to_string()).collect();
        (self.needs_timing() && !others.is_empty()).then(|| others.join(" "))
    }

    /// Explains why nodes are cut off, and how to prevent it.
    fn cut_off_note(&self) -> Vec<String> {
        let Some(nodes) = self.cut_off_nodes() else { return Vec::new() };
        vec![
            format!("  note: the liveness phase cuts off {nodes} to check that the other nodes make progress alone."),
            "        If the algorithm needs more nodes, or specific ones, declare that in `Simulated::tolerance`.".to_owned(),
        ]
    }

    /// Says how to declare that an algorithm need not answer every call.
    fn liveness_note(&self) -> Vec<String> {
        if self.violation.property != Violation::LIVENESS {
            return Vec::new();
        }
        let mut notes = vec![
            "  note: if a call may rightly wait for ever, declare that in `Simulated::liveness` or `Cluster::liveness`.".to_owned(),
        ];
        if self.needs_timing() {
            notes.push(
                "        If a backlog may take longer to drain, raise the setting liveness.overtime."
                    .to_owned(),
            );
        }
        notes
    }

    /// Names the rate of calls, if they arrive without waiting for answers (an open loop). This load alone
    /// may cause the violation, and is not among the deviations.
    fn open_loop_cause(&self) -> Option<String> {
        let Schedule::Timed(config) = self.schedule() else { return None };
        Some(format!(
            "    · calls arrive at client.rate = {} for {:?}",
            config.client.rate.as_ref()?,
            config.fault_phase()
        ))
    }

    /// Replays the run with the algorithm `subject`. Returns the last `max` rows of the diagram, and its
    /// total number of steps.
    pub fn diagram(&self, subject: &Subject, max: usize) -> (Vec<String>, usize) {
        let (lines, steps, _) = self.diagram_with_last_node(subject, max);
        (lines, steps)
    }

    /// Returns the diagram, its number of steps, and the node that took the last step.
    pub(crate) fn diagram_with_last_node(
        &self,
        subject: &Subject,
        max: usize,
    ) -> (Vec<String>, usize, Option<NodeId>) {
        let end_of_run = replay::Until::default();
        match (subject.replay)(self, end_of_run) {
            Ok(replay::Replayed { rows, .. }) => {
                // A timed run is full of heartbeats, so only its significant rows are shown.
                let lines =
                    if self.needs_timing() { rows.significant_lines(max) } else { rows.last_lines(max) };
                (lines, rows.len(), rows.last_node())
            }
            Err(error) => (vec![format!("  the run cannot be replayed: {error}")], 0, None),
        }
    }

    /// Returns the source of a `#[test]` that fails as long as the counterexample ends in its violation.
    /// `found_by` is the command that found it.
    pub fn rust_test(&self, subject: &Subject, found_by: Option<&str>) -> String {
        rust_test::text(self, subject, found_by)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_liveness_report_names_the_nodes_that_are_cut_off_and_the_remedy() {
        let headline = |needed: u32| {
            let mut config = Config { nodes: 3, deviations: Some(Vec::new()), ..Config::new(0) };
            config.tolerance.needed = Some(needed);
            let healed = Vec::from_iter((1..=needed).map(NodeId));
            let violation = Violation::stalled(Violation::LIVENESS, &healed, "idle");
            let course = Schedule::Timed(Box::new(config));
            Counterexample { seed: None, nodes: 3, node: ().into(), violation, course }.headline(None)
        };
        assert_eq!(headline(3)[1], "  fails in a timed run of 3 nodes, with no injected faults");
        assert!(!headline(3).concat().contains("`Simulated::tolerance`"));
        assert_eq!(headline(2)[1], "  fails in a timed run of 3 nodes, with n3 cut off");
        assert!(headline(2)[3].contains("`Simulated::tolerance`"));
    }
}
