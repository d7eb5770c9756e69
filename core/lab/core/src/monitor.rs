//! Checks linearizability during a run. The run ends at the first response that no order of the calls
//! explains.
//!
//! An algorithm's `Promise` is the consistency that it guarantees to clients. Only `Kind::Objects` is
//! monitored, under which each key is a linearizable object, such as a register.
use synod_linearizability::{Monitor, Operation};
use synod_protocol::{Answer, Caller, ClientId, Node, Nodes, Observer, Step, StepKind, Time, Violation};
use synod_simulator::{ClientCall, Config};

use crate::promise::{Interpreter, Kind, Promise};

/// Monitors the calls on objects. Anything that exceeds its search budget is left to the check at the end of
/// the run.
pub(crate) struct LinearizabilityMonitor<N: Node> {
    /// Converts a client's call to an operation of the history checker.
    interpreter: Interpreter<N>,
    monitor: Monitor,
    /// The call that each client has open. (A map would be compiled again for every algorithm, and is no
    /// faster for so few.)
    open: Vec<ClientCall<N>>,
    /// How many calls were given up.
    given_up: u32,
}

/// How many steps the monitor may search after an answer.
const STEPS: u64 = 20_000;

/// An answer usually takes some dozen steps. This limit on the average keeps the monitor from dominating a
/// long run.
const AVERAGE_STEPS: u64 = 200;

/// An abandoned call may take effect after any later response, so each one makes all later responses harder
/// to check. Beyond this many, the monitor leaves the rest to the final check, which sees the whole history
/// and is fast.
const MAX_GIVEN_UP: u32 = 500;

impl<N: Node> LinearizabilityMonitor<N> {
    /// Returns `None` if this promise or run cannot be checked online.
    pub(crate) fn of(promise: Promise<N>, config: &Config) -> Option<Self> {
        // Under open-loop load hundreds of calls overlap, and a search after every answer would take minutes.
        if config.is_open_loop() {
            return None;
        }
        // A promise may leave the data type open. Then only all operations together show the type, and they
        // are checked at the end.
        let Kind::Objects { data_type: Some(data_type), operation } = promise.kind else { return None };
        // An algorithm may declare anomalies that it is known to have. Its run must go on after one, and so
        // gets no monitor.
        if !promise.expected_anomalies.is_empty() {
            return None;
        }

        let monitor = Monitor::new(data_type).steps(STEPS).average_steps(AVERAGE_STEPS);
        Some(LinearizabilityMonitor { interpreter: operation, monitor, open: Vec::new(), given_up: 0 })
    }

    /// Notes the first try of a call.
    fn called(&mut self, at: Time, caller: Caller, request: &N::Request) -> Result<(), Violation> {
        if self.open.iter().any(|call| call.client == caller.client && call.number == caller.number) {
            return Ok(());
        }

        let call = ClientCall {
            client: caller.client,
            number: caller.number,
            request: request.clone(),
            called: at,
            returned: None,
            reached: true,
        };
        let Some(Operation { client, key, op, .. }) = self.interpreter.operation(&call) else {
            return Ok(());
        };
        self.take_open(caller.client);
        self.open.push(call);
        self.monitor.call(client, key, op).map_err(refused)
    }

    /// Removes and returns this client's pending call.
    fn take_open(&mut self, client: ClientId) -> Option<ClientCall<N>> {
        let index = self.open.iter().position(|call| call.client == client)?;
        Some(self.open.swap_remove(index))
    }

    fn gave_up(&mut self, call: &ClientCall<N>) {
        self.given_up += 1;
        if let Some(operation) = self.interpreter.operation(call) {
            self.monitor.gave_up(operation.client);
        }
    }

    fn returned(&mut self, at: Time, caller: Caller, response: &N::Response) -> Result<(), Violation> {
        let Some(mut call) = self.take_open(caller.client) else { return Ok(()) };
        call.returned = Some((at, response.clone()));
        let Some(operation) = self.interpreter.operation(&call) else { return Ok(()) };
        let Some(end) = operation.returned else {
            // The answer leaves open whether the call took effect.
            self.gave_up(&ClientCall { returned: None, ..call });
            return Ok(());
        };

        match self.monitor.returned(operation.client, end.output) {
            Ok(None) => Ok(()),
            Ok(Some(alarm)) => Err(Violation::new("Linearizability", alarm.explanation())),
            Err(error) => Err(refused(error)),
        }
    }
}

/// Returns the violation for a call that the monitor rejects. Simulated clients make one call at a time, so
/// this is a bug in Synod.
fn refused(error: synod_linearizability::HistoryError) -> Violation {
    Violation::new("Clients call one thing at a time", error.to_string())
}

impl<N: Node> Observer<N> for LinearizabilityMonitor<N> {
    fn observe(&mut self, step: &Step<'_, N>, _: Nodes<'_, N>) -> Result<(), Violation> {
        if self.given_up >= MAX_GIVEN_UP {
            return Ok(());
        }
        match &step.what {
            StepKind::Called { caller, request, .. } => self.called(step.at, *caller, request),
            StepKind::Returned { caller, answer, .. } => match &**answer {
                Answer::Done(response) => self.returned(step.at, *caller, response),
                // A redirect to another node leaves the call open.
                Answer::Elsewhere(_) => Ok(()),
            },
            StepKind::GaveUp { caller } => {
                if let Some(call) = self.take_open(caller.client) {
                    self.gave_up(&call);
                }
                Ok(())
            }
            _ => Ok(()),
        }
    }
}
