//! The breaker under all orders of calls, outcomes, lost calls and timers.
//!
//! An outcome must count only if the breaker has not changed its state since it admitted the call.
use proptest::{collection::vec, prelude::*};
use synod_rpc_policies::{Breaker, BreakerSettings, Circuit, Ticket, Time};

use crate::{MS, SECOND, seeded};

pub(crate) const SETTINGS: BreakerSettings =
    BreakerSettings { failures: 2, window: 3, open_for: SECOND, probes: 2, probe_timeout: SECOND };

#[derive(Clone, Copy, Debug)]
enum Step {
    Call,
    /// One of the open calls succeeds, fails, or is lost.
    End(usize, Option<bool>),
    Timer,
}

/// A caller with one timer.
#[derive(Clone)]
struct Caller {
    breaker: Breaker,
    is_armed: bool,
    /// The open calls, each with the number of changes of the circuit before it left.
    open: Vec<(Ticket, u32)>,
    changes: u32,
    /// The calls that left since the last change, and the outcomes of those.
    admitted: u32,
    outcomes: Vec<bool>,
}

impl Caller {
    /// Takes the step, and returns the circuit before it and the outcome that counted, if any.
    fn take(&mut self, step: Step) -> (Circuit, Option<bool>) {
        let before = self.breaker.circuit();
        let mut counted = None;
        match step {
            Step::Call => {
                let ticket = self.breaker.admit();
                self.admitted += u32::from(ticket.is_some());
                self.open.extend(ticket.map(|ticket| (ticket, self.changes)));
            }
            Step::End(which, outcome) if !self.open.is_empty() => {
                let (ticket, changes) = self.open.remove(which % self.open.len());
                outcome.into_iter().for_each(|succeeded| self.breaker.record(ticket, succeeded));
                counted = outcome.filter(|_| changes == self.changes);
                self.outcomes.extend(counted);
            }
            Step::Timer if std::mem::take(&mut self.is_armed) => self.breaker.on_timer(),
            Step::End(..) | Step::Timer => {}
        }
        self.is_armed |= self.breaker.take_timer().is_some();
        (before, counted)
    }
}

/// Checks a law after each step of random histories. The law gets the settings, the caller after the step,
/// the step, the circuit before it, and the outcome that counted, if any.
fn check(law: impl Fn(BreakerSettings, &Caller, Step, Circuit, Option<bool>) -> bool) {
    let settings = (1..4u32, 0..3u32, 1..4u32).prop_map(|(failures, more, probes)| BreakerSettings {
        failures,
        window: failures + more,
        probes,
        ..SETTINGS
    });
    let step = prop_oneof![
        4 => Just(Step::Call),
        4 => (0..8usize, proptest::option::weighted(0.9, any::<bool>())).prop_map(|(which, how)| Step::End(which, how)),
        1 => Just(Step::Timer),
    ];
    proptest!(seeded(), |(settings in settings, steps in vec(step, 0..120))| {
        let breaker = Breaker::new(settings).unwrap();
        let mut caller = Caller { breaker, is_armed: false, open: vec![], changes: 0, admitted: 0, outcomes: vec![] };
        for step in steps {
            let (before, counted) = caller.take(step);
            prop_assert!(law(settings, &caller, step, before, counted), "{step:?} from {before:?}: {:?}", caller.breaker);
            if caller.breaker.circuit() != before {
                (caller.changes, caller.admitted, caller.outcomes) = (caller.changes + 1, 0, vec![]);
            }
        }
    });
}

#[test]
fn an_open_breaker_admits_nothing_and_a_half_open_one_only_its_probes() {
    check(|settings, caller, _, before, _| match before {
        Circuit::Closed => true,
        Circuit::Open => caller.admitted == 0,
        Circuit::HalfOpen => caller.admitted <= settings.probes,
    });
}

#[test]
fn the_circuit_follows_the_outcomes_of_its_own_period() {
    check(|settings, caller, step, before, counted| {
        let failures = caller.outcomes.iter().rev().take(settings.window as usize).filter(|it| !**it).count();
        let expected = match (before, counted) {
            (Circuit::Closed, _) if failures >= settings.failures as usize => Circuit::Open,
            (Circuit::HalfOpen, Some(false)) => Circuit::Open,
            (Circuit::HalfOpen, Some(true)) if caller.outcomes.len() == settings.probes as usize => {
                Circuit::Closed
            }
            (Circuit::Open | Circuit::HalfOpen, _) if matches!(step, Step::Timer) => return true,
            _ => before,
        };
        caller.breaker.circuit() == expected
    });
}

/// All open calls are lost, and from then on the server answers.
#[test]
fn a_breaker_closes_again_from_every_state() {
    check(|settings, caller, _, _, _| {
        let mut caller = Caller { open: vec![], ..caller.clone() };
        let calls = [Step::Call, Step::End(0, Some(true))].repeat(settings.probes as usize);
        // The worst case takes two timers: one gives up on a lost probe, and the next makes the breaker half
        // open again.
        for step in [Step::Timer, Step::Timer].into_iter().chain(calls) {
            caller.take(step);
        }
        caller.breaker.circuit() == Circuit::Closed
    });
}

#[test]
fn a_clock_drives_a_breaker_as_its_timer_would() {
    let at = |millis: u32| Time::ZERO.after(millis * MS);
    let mut breaker = Breaker::new(BreakerSettings { failures: 1, probes: 1, ..SETTINGS }).unwrap();
    let first = breaker.admit_at(at(0)).unwrap();
    breaker.record_at(first, false, at(500));
    assert_eq!([0, 1_499].map(|millis| breaker.admit_at(at(millis))), [None, None]);
    let lost = breaker.admit_at(at(1_500)).unwrap();
    // The probe times out after a second, and the breaker is open for another.
    assert_eq!(breaker.clone().admit_at(at(3_499)), None);
    let probe = breaker.admit_at(at(3_500)).unwrap();
    breaker.record_at(lost, true, at(3_500));
    assert_eq!(breaker.circuit(), Circuit::HalfOpen);
    breaker.record_at(probe, true, at(3_600));
    assert!(breaker.admit_at(Time(u64::MAX)).is_some() && breaker.circuit() == Circuit::Closed);
}
