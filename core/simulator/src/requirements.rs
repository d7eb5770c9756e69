//! Checks two optional requirements during fault injection (`Phase::Safety`): `require.max_outage` limits how
//! long clients go without a successful call or write, and `require.stable_leader` forbids a change of
//! leader.
//!
//! A cluster needs time to start, so both apply only from the first successful call or the first injected
//! fault, whichever is earlier. If neither happens, the limit on outages applies to the whole phase.
//!
//! The limits on bytes are in `bytes.rs`.
use std::time::Duration;

use synod_protocol::verdicts::{Verdict, Verdicts};
use synod_protocol::{NodeId, Time, Violation};

use crate::bytes::{BOUNDED_MEMORY, TRANSFERS_END};
use crate::config::Require;
use crate::engine::Engine;
use crate::phase::Phase;

/// The property that is violated by an outage longer than the setting `require.max_outage`.
pub const AVAILABILITY: &str = "Availability";

/// The property that is violated if the leader changes in spite of the setting `require.stable_leader`.
pub const STABLE_LEADER: &str = "Stable Leader";

#[derive(Clone)]
pub(crate) struct Requirements {
    max_outage: Option<Duration>,
    stable_leader: bool,
    /// Whether the nodes that the algorithm offers as the preferred targets of faults are its leaders.
    pub(crate) has_leader: bool,
    apply_from: Option<Time>,
    /// The node that must stay the only leader.
    leader: Option<NodeId>,
}

impl Requirements {
    /// Returns `None` if the run requires nothing.
    pub(crate) fn of(require: Require) -> Option<Requirements> {
        let Require { max_outage, stable_leader, .. } = require;
        let requirements =
            Requirements { max_outage, stable_leader, has_leader: true, apply_from: None, leader: None };
        (require != Require::default()).then_some(requirements)
    }
}

impl Engine<'_> {
    /// Ends the grace period after the start, so that the requirements apply from now on. A later call does
    /// not move that time.
    pub(crate) fn activate_requirements(&mut self) {
        if let (Some(requirements), Phase::Safety) = (&mut self.requirements, &self.phase) {
            requirements.apply_from.get_or_insert(self.now);
            self.check_requirements();
        }
    }

    /// Checks for an outage once more when fault injection ends. If the grace period never ended, the limit
    /// applies from time zero.
    pub(crate) fn end_requirements(&mut self) {
        let Some(requirements) = &mut self.requirements else { return };
        requirements.apply_from.get_or_insert(Time::default());
        if let Some(violation) = self.outage_violation()
            && !self.stream.has_failed()
        {
            self.stream.fail(violation);
        }
    }

    /// Fails the run if a requirement is violated now, unless the run has already failed.
    #[cold]
    pub(crate) fn check_requirements(&mut self) {
        if self.phase == Phase::Safety
            && !self.stream.has_failed()
            && let Some(violation) = self
                .outage_violation()
                .or_else(|| self.leader_violation())
                .or_else(|| self.memory_violation())
        {
            self.stream.fail(violation);
        }
    }

    fn outage_violation(&self) -> Option<Violation> {
        let requirements = self.requirements.as_ref()?;
        let max = requirements.max_outage?;
        let apply_from = requirements.apply_from?;
        let outage = self
            .availability
            .current(self.now)
            .find(|outage| outage.to > outage.from.max(apply_from).after(max))?;
        Some(Violation::new(AVAILABILITY, format!("{outage}, and require.max_outage is {max:?}")))
    }

    fn leader_violation(&mut self) -> Option<Violation> {
        let requirements = self.requirements.as_mut()?;
        if !requirements.stable_leader || !requirements.has_leader || requirements.apply_from.is_none() {
            return None;
        }

        // The first node that is seen to lead alone must remain the only leader.
        let leaders = self.cluster.preferred_targets();
        if let [only] = leaders[..] {
            requirements.leader.get_or_insert(only);
        }
        let leader = requirements.leader?;

        let change = match leaders.iter().find(|other| **other != leader) {
            Some(other) => format!("{other} took over from {leader}"),
            None if leaders.is_empty() => format!("{leader} stopped leading"),
            None => return None,
        };
        Some(Violation::new(STABLE_LEADER, format!("{change} at {}", self.now)))
    }

    /// Returns the verdicts on the requirements of a run that has violated none of them.
    pub(crate) fn requirement_verdicts(&self) -> Verdicts {
        let mut verdicts = Verdicts::default();
        let Some(requirements) = &self.requirements else { return verdicts };

        if requirements.max_outage.is_some() {
            let no_calls = self.availability.longest(self.now).is_none().then_some("no client made a call");
            verdicts.set(AVAILABILITY, Verdict::holds_unless_unchecked(no_calls));
        }
        if requirements.stable_leader {
            let no_leader = requirements.leader.is_none().then_some("no node was ever the only leader");
            let undeclared = (!requirements.has_leader).then_some("the algorithm declares no leader");
            verdicts.set(STABLE_LEADER, Verdict::holds_unless_unchecked(undeclared.or(no_leader)));
        }

        if self.config.require.max_memory.is_some() {
            verdicts.set(BOUNDED_MEMORY, Verdict::Holds);
        }
        if self.config.require.max_copies.is_some() {
            let is_counted = self.slow_links.is_some()
                && self.config.client.value_bytes.is_some()
                && self.config.liveness.operations > 0
                && self.cluster.must_converge();
            let why = "the run lacks client.value_bytes, network.slow_links or a phase of convergence";
            verdicts.set(TRANSFERS_END, Verdict::holds_unless_unchecked((!is_counted).then_some(why)));
        }

        verdicts
    }
}
