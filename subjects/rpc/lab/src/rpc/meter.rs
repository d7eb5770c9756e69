//! The columns that `synod measure rpc` adds: the share of calls that succeed, attempts per call, repeated
//! executions, calls lost in a crash, tail latency, and the time to recover after the last fault.
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use synod_protocol::{
    Answer, ClientId, Effect, Nodes, Observer, Step, StepKind, Time, Violation, fault::FaultEvent,
};
use synod_rpc::{CallId, Config, Failure, Rpc, RpcEvent, Service, Watch};

use crate::meter::{Meter, Readings};

/// A run has recovered if this many of its last seconds were healthy.
const STAYS_HEALTHY: usize = 5;

pub(super) struct Figures {
    config: Config,
    watch: Watch,
    /// The number of each client's newest call, and the time of its first try.
    newest: BTreeMap<ClientId, (u64, Time)>,
    calls: u64,
    /// The latencies of the calls that succeeded.
    latencies: Vec<Duration>,
    /// For each second, how many calls succeeded in it and how many failed.
    seconds: Vec<[u64; 2]>,
    /// When the latest fault began or ended.
    last_fault: Option<Time>,
    /// The attempts that were sent to servers.
    attempts: u64,
    /// The executions of calls that had been executed before.
    repeated: u64,
    lost: BTreeSet<CallId>,
}

impl Figures {
    pub(super) fn new(config: &Config) -> Figures {
        let (watch, newest, calls, latencies, seconds, last_fault, attempts, repeated, lost) =
            Default::default();
        Figures {
            config: config.clone(),
            watch,
            newest,
            calls,
            latencies,
            seconds,
            last_fault,
            attempts,
            repeated,
            lost,
        }
    }

    /// Returns the 99th percentile of one service time. As a multiple of the mean, it is ln 100 for the
    /// exponential distribution, and 100^(2/3) / 3 for the Pareto distribution with shape 1.5.
    fn slow(&self) -> Duration {
        self.config.service_time.mul_f64(match self.config.service {
            Service::Constant => 1.0,
            Service::Exponential => 4.605,
            Service::HeavyTailed => 7.181,
        })
    }
}

impl Observer<Rpc> for Figures {
    fn observe(&mut self, step: &Step<'_, Rpc>, nodes: Nodes<'_, Rpc>) -> Result<(), Violation> {
        // This monitor only counts each call's executions. Its violations are ignored, because the run's own
        // monitor reports them.
        let _ = self.watch.observe(step, nodes);
        match &step.what {
            StepKind::Called { caller, .. } => {
                let newest = self.newest.entry(caller.client).or_default();
                if newest.0 != caller.number {
                    *newest = (caller.number, step.at);
                    self.calls += 1;
                }
            }
            StepKind::Returned { caller, answer, .. } => {
                let Answer::Done(outcome) = **answer else { return Ok(()) };
                let second = (step.at - Time::ZERO).as_secs() as usize;
                self.seconds.resize(self.seconds.len().max(second + 1), [0; 2]);
                self.seconds[second][usize::from(outcome.is_err())] += 1;
                self.latencies.extend(outcome.ok().map(|_| step.at - self.newest[&caller.client].1));
            }
            // A change of the run's phase is reported as a fault event too, but is not a fault.
            _ if step.what.fault_event().is_some_and(|event| !matches!(*event, FaultEvent::Phase(_))) => {
                self.last_fault = Some(step.at)
            }
            _ => {}
        }
        for effect in step.what.effects() {
            match *effect {
                Effect::Event(RpcEvent::Attempted { to, .. }) => {
                    self.attempts += u64::from(self.config.is_server(to))
                }
                Effect::Event(RpcEvent::Executed { call, .. }) => {
                    self.repeated += u64::from(self.watch.0.times(call) > 1)
                }
                Effect::Event(RpcEvent::Refused { call, why: Failure::Lost }) => drop(self.lost.insert(call)),
                _ => {}
            }
        }
        Ok(())
    }
}

impl Meter<Rpc> for Figures {
    fn report(&mut self, _: Time, readings: &mut Readings) {
        let calls = self.calls as f64;
        let succeeded = self.latencies.len();
        let slow = self.slow();
        readings.ratio("succeeded", succeeded as f64, calls);
        readings.ratio("attempts", self.attempts as f64, calls * f64::from(self.config.fan_out));
        readings.sample("repeated", self.repeated as f64);
        readings.sample("lost", self.lost.len() as f64);
        readings.ratio(
            "slow",
            self.latencies.iter().filter(|wait| **wait > slow).count() as f64,
            succeeded as f64,
        );
        self.latencies.sort_unstable();
        if let Some(wait) = self.latencies.get(succeeded * 999 / 1_000) {
            readings.time("p999_ms", *wait);
        }
        let Some(fault) = self.last_fault else { return };
        // A second is healthy if at most a tenth of the calls that ended in it failed.
        let healthy_from =
            self.seconds.iter().rposition(|[ok, failed]| 9 * failed > *ok).map_or(0, |second| second + 1);
        let has_recovered = healthy_from + STAYS_HEALTHY <= self.seconds.len();
        readings.sample("recovered", f64::from(has_recovered));
        let took = (healthy_from as f64 - (fault - Time::ZERO).as_secs_f64()).max(0.0);
        readings.ratio("recovery_s", if has_recovered { took } else { 0.0 }, f64::from(has_recovered));
    }
}
