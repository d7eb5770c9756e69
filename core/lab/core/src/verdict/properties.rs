//! Decides for each property of a finished run whether it holds, is violated, or was not checked.
//!
//! The properties are the algorithm's invariants, its consistency guarantee, a scenario's requirements,
//! liveness and convergence. A run stops at its first violation, and the invariants that it thereby cuts
//! short are reported as not checked.
use synod_protocol::{
    ConfigOf, Effect, Node, Nodes, Observer, Place, Step, StepKind, Violation,
    verdicts::{Verdict, Verdicts},
};
use synod_simulator::{CONVERGENCE, Config, Liveness, Outcome};

use super::{LIVENESS, TERMINATION, describe_liveness, liveness::too_few_left};
use crate::{
    promise::Judged,
    simulated::{Simulated, invariant_names},
};

/// Asks the observers of a run why they did not check a property.
pub(crate) type WhyNotChecked<'a> = &'a dyn Fn(&str) -> Option<String>;

/// The properties of an algorithm with given settings. Every timed run checks liveness, too.
pub(crate) struct Properties {
    invariants: Vec<&'static str>,
    /// The name of the guarantee to clients, such as `Linearizability`, if the algorithm promises one.
    consistency: Option<&'static str>,
    has_convergence_check: bool,
}

/// The facts about the end of a run, without the types of the algorithm.
pub(crate) struct RunEnd<'a> {
    /// The violation at which the run ended.
    pub(crate) violation: Option<&'a Violation>,
    /// The reason why the run ended early without a violation.
    pub(crate) stopped: Option<String>,
    /// `None`: the run has no clock, and so no liveness phase.
    pub(crate) liveness: Option<&'a Liveness>,
    /// Whether any client's call was answered.
    pub(crate) has_answers: bool,
    /// The simulator's verdicts on what a scenario requires.
    pub(crate) requirements: Option<&'a Verdicts>,
}

impl<'a> RunEnd<'a> {
    pub(crate) fn of<N: Node>(config: &Config, outcome: &'a Outcome<N>) -> RunEnd<'a> {
        let counts = &outcome.counts;
        let end = outcome.end;
        RunEnd {
            violation: outcome.violation.as_ref(),
            stopped: config
                .reached_step_limit(counts, end)
                .then(|| format!("the run reached its limit of steps at {end}")),
            liveness: Some(&outcome.liveness),
            has_answers: counts.ok > 0,
            requirements: Some(&outcome.requirements),
        }
    }

    /// Says why a checker gave up on the run, and what helps.
    pub(crate) fn why_undecided(&self, history: &Judged) -> Option<String> {
        if let Some(stopped) = &self.stopped {
            return Some(format!(
                "{stopped}; look for retries or timers that multiply, or raise the setting max_steps"
            ));
        }
        if let Judged::Undecided(why) = history {
            return Some(format!("{why}; fewer clients or operations make a history easier to check"));
        }
        let Some(Liveness::TooFewLeft { ended }) = self.liveness else { return None };
        Some(format!("{}; damage fewer disks, or correct `Simulated::tolerance`", too_few_left(*ended)))
    }

    /// Says why the run did not go on to its end. Convergence is checked last, so its violation cuts nothing
    /// short.
    fn why_ended_early(&self) -> Option<String> {
        let violation = self.violation.filter(|violation| violation.property != CONVERGENCE);
        violation.map(|violation| ended_by_violation_of(&violation.property)).or_else(|| self.stopped.clone())
    }
}

fn ended_by_violation_of(property: &str) -> String {
    format!("the run ended when {property} was violated")
}

impl Properties {
    pub(crate) fn of<A: Simulated>(config: &ConfigOf<A>) -> Properties {
        let promise = A::promise();
        Properties {
            invariants: invariant_names::<A>(config),
            consistency: (!promise.is_nothing()).then(|| promise.property()),
            has_convergence_check: A::disagreement().is_some(),
        }
    }

    /// Returns the verdict on a whole run. An invariant that its observer reports as not checked does not
    /// apply to the run, and liveness may be turned off, so neither makes it inconclusive.
    pub(crate) fn overall(&self, end: &RunEnd<'_>, history: &Judged, verdicts: &Verdicts) -> Verdict {
        if let Some((property, _)) = verdicts.iter().find(|(_, it)| matches!(it, Verdict::Violated(_))) {
            return Verdict::Violated(format!("{property} is violated"));
        }
        if let Some(why) = end.why_undecided(history) {
            return Verdict::NotChecked(why);
        }
        if let Some(property) = self.consistency
            && !end.has_answers
        {
            let why =
                format!("{property} was not checked, because no call was answered; make the run longer");
            return Verdict::NotChecked(why);
        }

        let unmet = end.requirements.map(Verdicts::not_checked).unwrap_or_default();
        let describe = |(names, why): &(String, &str)| format!("{names} was not checked, because {why}");
        Verdict::holds_unless_unchecked(unmet.first().map(describe))
    }

    /// Returns the verdicts on a run. `history` is the verdict on the clients' history, or `None` if that was
    /// not checked.
    pub(crate) fn verdicts(
        &self,
        end: &RunEnd<'_>,
        history: Option<&Judged>,
        why_not_checked: WhyNotChecked<'_>,
    ) -> Verdicts {
        let mut verdicts = Verdicts::default();
        let why_ended_early = end.why_ended_early();
        for name in &self.invariants {
            verdicts.set(
                name,
                Verdict::holds_unless_unchecked(why_not_checked(name).or_else(|| why_ended_early.clone())),
            );
        }

        if let Some(name) = self.consistency {
            let verdict = match history {
                None => Verdict::NotChecked(ended_by_violation_of(
                    end.violation.map_or("a property", |violation| &violation.property),
                )),
                Some(Judged::Broken(message)) => {
                    Verdict::Violated(message.lines().next().unwrap_or_default().into())
                }
                Some(Judged::Undecided(reason)) => Verdict::NotChecked(reason.clone()),
                // A history without answers is trivially consistent, so it shows nothing.
                Some(Judged::Kept(_)) if !end.has_answers => {
                    Verdict::NotChecked("no call was answered".into())
                }
                Some(Judged::Kept(_)) => {
                    Verdict::holds_unless_unchecked(why_not_checked(name).or_else(|| end.stopped.clone()))
                }
            };
            verdicts.set(name, verdict);
        }

        for (name, verdict) in end.requirements.into_iter().flat_map(Verdicts::iter) {
            verdicts.set(name, why_ended_early.clone().map_or_else(|| verdict.clone(), Verdict::NotChecked));
        }
        if let Some(liveness) = end.liveness {
            self.add_liveness(&mut verdicts, liveness, why_ended_early, why_not_checked);
        }
        // The violation comes last, so that it replaces the verdict that its property got above.
        if let Some(violation) = end.violation {
            verdicts.violate(violation);
        }
        verdicts
    }

    /// Adds the verdicts on the phase after the faults: liveness, termination if it is violated, and
    /// convergence.
    fn add_liveness(
        &self,
        verdicts: &mut Verdicts,
        liveness: &Liveness,
        why_ended_early: Option<String>,
        why_not_checked: WhyNotChecked<'_>,
    ) {
        let (why_unchecked, violated_property) = match liveness {
            Liveness::NotJudged => {
                (why_ended_early.or_else(|| Some("liveness.operations is 0".to_owned())), None)
            }
            Liveness::TooFewLeft { ended: permanently_failed_nodes } => {
                (Some(too_few_left(*permanently_failed_nodes)), None)
            }
            // The cluster has answered calls, but a run that ends early does not show that the nodes finish
            // their pending work.
            Liveness::Live { .. } => (why_ended_early, None),
            Liveness::Stuck { .. } => (None, Some(LIVENESS)),
            // The nodes serve new calls, but one of them has not finished its earlier work.
            Liveness::Unsettled { .. } => (None, Some(TERMINATION)),
        };

        verdicts.set(
            LIVENESS,
            Verdict::holds_unless_unchecked(why_unchecked.clone().or_else(|| why_not_checked(LIVENESS))),
        );
        if let Some(property) = violated_property {
            verdicts.set(property, Verdict::Violated(describe_liveness(liveness)));
        }
        if self.has_convergence_check {
            verdicts.set(
                CONVERGENCE,
                Verdict::holds_unless_unchecked(
                    why_not_checked(CONVERGENCE)
                        .or(why_unchecked)
                        .or(violated_property.map(ended_by_violation_of)),
                ),
            );
        }
    }
}

/// Reports properties as not checked if the settings of a node exempt them, or if the event that they are
/// about never happens.
///
/// Put it beside the algorithm's own [invariants](Simulated::invariants):
/// `Box::new((MyInvariants, Exemption::when(…)))`. It changes the report, and switches no check off.
pub struct Exemption<N: Node> {
    properties: &'static [&'static str],
    reason: &'static str,
    /// Whether the properties are exempt now. A booted node for which `begins` holds sets this, and an event
    /// for which `ends` holds clears it.
    applies: bool,
    begins: fn(&N) -> bool,
    ends: fn(&N::Event) -> bool,
}

impl<N: Node> Exemption<N> {
    /// Exempts the properties if `is_exempt` is true of a node that boots, as best-effort broadcast is exempt
    /// from convergence.
    pub fn when(
        properties: &'static [&'static str],
        reason: &'static str,
        is_exempt: fn(&N) -> bool,
    ) -> Self {
        Exemption { properties, reason, applies: false, begins: is_exempt, ends: |_| false }
    }

    /// Exempts the properties until an event gives them something to check, such as a complete snapshot.
    pub fn until(
        properties: &'static [&'static str],
        reason: &'static str,
        is_relevant: fn(&N::Event) -> bool,
    ) -> Self {
        Exemption { properties, reason, applies: true, begins: |_| false, ends: is_relevant }
    }
}

/// A derive would require `N: Clone`.
impl<N: Node> Clone for Exemption<N> {
    fn clone(&self) -> Self {
        Exemption { ..*self }
    }
}

impl<N: Node> Observer<N> for Exemption<N> {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        if let (StepKind::Booted { .. }, Place::Node(id)) = (&step.what, step.place) {
            self.applies |= nodes.get(id).is_some_and(self.begins);
        }
        let ends = |effect: &Effect<N>| matches!(effect, Effect::Event(event) if (self.ends)(event));
        self.applies = self.applies && !step.what.effects().iter().any(ends);
        Ok(())
    }

    fn not_checked(&self, property: &str) -> Option<String> {
        (self.applies && self.properties.contains(&property)).then(|| self.reason.to_owned())
    }
}
