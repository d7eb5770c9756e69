//! Injects and ends the faults that the fault scheduler (`nemesis`) has planned. Faults occur only in the
//! first phase of a run, `Phase::Safety`.
//!
//! A fault has one of three sources: the schedule of a kind of fault (`Random`), a rule of the user's fault
//! script (`Rule`), or the recorded faults of a run that is being shrunk or replayed (`Deviation`). Each
//! source has one fault at a time.
use synod_protocol::fault::{Fault, FaultEvent};
use synod_protocol::{NodeId, Time, Violation};

use crate::active_faults::ActiveFaults;
use crate::engine::{Engine, Event};
use crate::nemesis::{FaultSource, Injection};
use crate::network::LinkModel;
use crate::phase::Phase;
use crate::scenario::When;

impl Engine<'_> {
    /// Queues the first fault of each source, and the end of all faults if the scenario gives a time for
    /// that.
    pub(crate) fn start_nemesis(&mut self) {
        for fault in Fault::scheduled() {
            self.schedule_next_fault(FaultSource::Random(fault));
        }

        if let Some(scenario) = &self.config.scenario {
            let rules = scenario.rules.len() as u16;
            let heal_at = scenario.heal_at;
            for rule in 0..rules {
                self.schedule_next_fault(FaultSource::Rule(rule));
            }
            if let Some(moment) = heal_at {
                self.queue.push(Time::ZERO.after(moment.of(self.config.fault_phase())), Event::Heal);
            }
        }

        // A replay also injects the faults that its deviations list, at their recorded times.
        let Some(log) = &self.deviation_log else { return };
        let recorded_faults = log.strikes();
        for (fault, number) in recorded_faults.iter().zip(0..) {
            self.queue.push(fault.at, Event::FaultBegins(FaultSource::Deviation(number)));
        }
    }

    /// Queues the source's next fault, if it has a time.
    pub(crate) fn schedule_next_fault(&mut self, source: FaultSource) {
        if let Some(at) = self.nemesis.plan(source, &self.config, self.now) {
            self.queue.push(at, Event::FaultBegins(source));
        }
    }

    /// Chooses the victims of the source's fault that is due now, and injects it, unless `heal` has ended all
    /// faults.
    pub(crate) fn begin_fault_of(&mut self, source: FaultSource) {
        if self.phase != Phase::Safety || self.nemesis.is_over() {
            return;
        }

        let injection = match source {
            FaultSource::Random(fault) => {
                let preferred_targets = self.cluster.preferred_targets();
                // The draw favours these targets, which the algorithm marks as important, such as leaders.
                self.nemesis.draw_for_kind(fault, &preferred_targets, &self.config, self.now)
            }
            FaultSource::Rule(rule) => {
                let matching_node = None;
                return self.begin_fault_of_rule(rule, matching_node);
            }
            FaultSource::Deviation(number) => {
                self.deviation_log.as_ref().and_then(|log| log.injection(number, self.now))
            }
        };
        self.inject(source, injection);
    }

    /// Injects a rule's fault. If the rule waited for a predicate, `matching_node` is the node that satisfies
    /// it.
    fn begin_fault_of_rule(&mut self, rule: u16, matching_node: Option<NodeId>) {
        let preferred_targets = self.cluster.preferred_targets();
        let running: Vec<NodeId> = (1..=self.config.nodes).map(NodeId).filter(|id| self.is_up(*id)).collect();
        let injection = self.nemesis.draw_for_rule(
            rule,
            matching_node,
            &preferred_targets,
            &running,
            &self.config,
            self.now,
        );
        self.inject(FaultSource::Rule(rule), injection);
    }

    /// Injects a fault. The source's next one is planned when this one ends, or when all nodes that it took
    /// down have restarted.
    fn inject(&mut self, source: FaultSource, injection: Option<Injection>) {
        // Victims are spared if more nodes would be down than the algorithm allows.
        let injection = injection.map(|injection| self.within_down_limit(injection));
        if !matches!(injection, None | Some(Injection::NoVictim)) {
            // The first fault ends the time that the cluster has to start up, so the `require.*` settings
            // apply from now on.
            self.activate_requirements();
        }

        match injection {
            None => {}
            Some(Injection::NoVictim) => self.schedule_next_fault(source),
            Some(Injection::Crash { victims, announcement }) => {
                self.nemesis.took_down(source, victims.len());
                if let Some(announcement) = announcement {
                    self.announce(FaultEvent::Began(announcement));
                }
                for (victim, down_for) in victims {
                    self.crash_now(source, victim, down_for);
                }
            }
            // These crashes wait for a vulnerable `point`, such as a step that writes to the disk.
            Some(Injection::CrashSoon { victims, down_for, point }) => {
                self.nemesis.took_down(source, victims.len());
                for victim in victims {
                    self.crash_soon(source, victim, down_for, point);
                }
            }
            Some(Injection::Wipe { victim, down_for }) => self.wipe(source, victim, down_for),
            Some(Injection::Fault { action, victims, until, draws }) => {
                if let Some(log) = &mut self.deviation_log {
                    log.record_fault(self.now, until, &action, &victims, &draws);
                }
                let mut fault = self.begin_fault(action, victims, until, draws);
                if let Some(toggles_at) = fault.next_toggle(&self.config, self.now) {
                    self.queue.push(toggles_at, Event::ToggleFault(source));
                }
                self.nemesis.begin(source, fault);
                self.queue.push(until, Event::FaultEnds(source));
            }
        }
    }

    /// Toggles an intermittent fault: for example, cuts or heals a flapping link.
    pub(crate) fn toggle_fault_of(&mut self, source: FaultSource) {
        let Some(mut fault) = self.nemesis.take_ongoing(source) else { return };
        if self.phase == Phase::Safety {
            self.toggle_fault(&mut fault);
            if let Some(toggles_at) = fault.next_toggle(&self.config, self.now) {
                self.queue.push(toggles_at, Event::ToggleFault(source));
            }
        }
        self.nemesis.resume(source, fault);
    }

    pub(crate) fn end_fault_of(&mut self, source: FaultSource) {
        if self.phase != Phase::Safety {
            return;
        }
        if let Some(fault) = self.nemesis.take_ongoing(source) {
            self.end_fault(fault);
        }
        self.schedule_next_fault(source);
    }

    /// Executes the rules whose predicates hold now.
    #[cold]
    pub(crate) fn check_predicates(&mut self) {
        if self.phase != Phase::Safety || self.stream.has_failed() {
            return;
        }
        let Some(scenario) = &self.config.scenario else { return };

        let mut due = Vec::new();
        for (rule, number) in scenario.rules.iter().zip(0..) {
            let When::Holds { predicate, .. } = &rule.when else { continue };
            // Only a rule that is armed at this time tests its predicate.
            if !self.nemesis.rule_waits(number, self.now) {
                continue;
            }
            // The lookup returns a node that satisfies the predicate, or fails with the valid names if this
            // one is unknown.
            match self.cluster.predicate(predicate) {
                Ok(Some(matching_node)) => due.push((number, matching_node)),
                Ok(None) => {}
                Err(known) => {
                    let known = known.join(", ");
                    let message =
                        format!("rule {} waits for \"{predicate}\"; valid names: {known}", number + 1);
                    return self.stream.fail(Violation::new("A scenario waits for what is known", message));
                }
            }
        }

        for (rule, matching_node) in due {
            self.begin_fault_of_rule(rule, Some(matching_node));
        }
    }

    /// Ends all faults for the rest of the safety phase, at the moment that the scenario names.
    pub(crate) fn heal(&mut self) {
        if self.phase != Phase::Safety {
            return;
        }

        self.announce(FaultEvent::AllEnded);
        // The faults end now, and not at the times that were drawn for their ends.
        for server in &mut self.servers {
            server.active_faults = ActiveFaults::default();
        }
        for fault in self.nemesis.end() {
            self.end_fault(fault);
        }

        // Links stop losing, duplicating and delaying packets, and release the messages that they hold.
        self.links.model = LinkModel::fault_free(&self.config);
        self.end_traffic_shaping();

        for id in (1..=self.config.nodes).map(NodeId) {
            // Ending a node's faults does not boot it.
            self.recover(id);
            let crashed_by = None;
            self.queue.push(self.now, Event::Boot(id, crashed_by));
        }
    }
}
