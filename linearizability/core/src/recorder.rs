//! Records the calls that threads and tasks make, and checks them.
use std::{
    fmt::{self, Debug},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use crate::{
    Call, History, HistoryError, Model, Op, Operation, Options, Output, Return, Value, Verdict, Violation,
    custom::explain::abridged, html, sort,
};

/// Records the calls of threads or async tasks, and checks them for linearizability. Clones share one
/// history.
///
/// Call [`call`](Self::call) before each request, and [`returned`](PendingCall::returned) after its response.
/// After a timeout, drop the [`PendingCall`]: the request may still take effect. At the end, call
/// [`check`](Self::check).
///
/// ```
/// # use synod_linearizability_core as synod_linearizability;
/// use synod_linearizability::{Op, Options, Output, Recorder, Value};
/// use std::{sync::Mutex, thread};
///
/// let register = Mutex::new(None); // the system under test
/// let recorder = Recorder::default();
/// let client = |number: i64| {
///     let write = recorder.call(Op::Write(number.into()));
///     *register.lock().unwrap() = Some(number);
///     write.returned(Output::Null);
///
///     let read = recorder.call(Op::Read);
///     let found = *register.lock().unwrap();
///     read.returned(found.map(Value::from).into());
/// };
/// thread::scope(|scope| {
///     scope.spawn(|| client(1));
///     scope.spawn(|| client(2));
/// });
/// recorder.check(&Options::default()).unwrap();
///
/// // A read that misses both writes is a violation.
/// recorder.call(Op::Read).returned(Output::Null);
/// let rejection = recorder.check(&Options::default()).unwrap_err();
/// assert!(rejection.explanation.contains("read returned null, but"));
/// ```
///
/// For a store with keys, use [`call_on`](Self::call_on). For a data type of your own, record the `Op` and
/// `Output` of your [`Model`], and use [`check_model`](Self::check_model).
///
/// Calls and responses take their times from one counter under a lock, so the history has their real order
/// without a clock.
#[derive(Clone, Debug)]
pub struct Recorder<O = Op, R = Output>(Arc<Mutex<State<O, R>>>);

#[derive(Debug)]
struct State<O, R> {
    now: u64,
    /// Each call with its key. A refused call leaves `None`.
    calls: Vec<Option<Keyed<O, R>>>,
    /// Client ids without a pending call. A new call reuses one of these, or else gets a new id.
    idle_clients: Vec<u64>,
    clients: u64,
}

type Keyed<O, R> = (Call<O, R>, Option<Value>);

/// A call that waits for its response. If it is dropped, its outcome is unknown: it may take effect at any
/// later time, or never.
#[derive(Debug)]
#[must_use = "without `returned`, the call has an unknown outcome"]
pub struct PendingCall<O = Op, R = Output>(Recorder<O, R>, usize);

/// A history that is not linearizable, or could not be checked. `Debug` prints the explanation, so that
/// `unwrap` shows it well.
#[derive(Clone, thiserror::Error)]
#[error("{explanation}")]
#[non_exhaustive]
pub struct Rejection {
    /// The violation, or the reason why there is no verdict, as plain text. Of a long counterexample, it
    /// lists only the operations nearest to the wrong response.
    pub explanation: String,
    /// The page of [`html::write`]. It is empty if the checker could not take the history.
    pub html: String,
}

impl<O, R> Default for Recorder<O, R> {
    fn default() -> Self {
        Recorder(Arc::new(Mutex::new(State { now: 0, calls: vec![], idle_clients: vec![], clients: 0 })))
    }
}

impl<O, R> Recorder<O, R> {
    /// Records a call. Do this before the request is sent.
    pub fn call(&self, op: O) -> PendingCall<O, R> {
        self.begin(None, op)
    }

    /// Checks the calls so far against a model of your own.
    ///
    /// # Errors
    /// Fails if the calls are not linearizable, none has a response, some have keys, or the search reaches a
    /// bound of `options`.
    pub fn check_model<M>(&self, model: &M, options: &Options) -> Result<(), Rejection>
    where
        M: Model<Op = O, Output = R, State: Send> + Sync,
        O: Clone + Debug + Send + Sync,
        R: Clone + Debug + Send + Sync,
    {
        let (calls, keys): (Vec<_>, Vec<_>) = self.state().calls.iter().flatten().cloned().unzip();
        if keys.iter().any(Option::is_some) {
            return Err(unchecked("a model sees no keys: use `check`, or `call` and `Model::object`"));
        }

        // The page takes only clients and times from this history.
        let times = History::new(calls.iter().map(|call| operation(call, None, Op::Read, |_| Output::Null)));
        let label = |number: usize| match &calls[number] {
            Call { op, returned: Some((_, output)), .. } => (format!("{op:?} → {output:?}"), number),
            Call { op, .. } => (format!("{op:?} → ?"), number),
        };

        let mut verdict = crate::check_model(model, &calls, options).map_err(unchecked)?;
        if let Verdict::NotLinearizable(violation) = &mut verdict {
            let name = format!("operation {}", violation.stuck);
            let (text, _) = label(violation.stuck);
            violation.reason = violation.reason.replacen(&name, &format!("{name} ({})", abridged(&text)), 1);
        }
        verdict_to_result(&times.map_err(unchecked)?, &verdict, &label)
    }

    fn begin(&self, key: Option<Value>, op: O) -> PendingCall<O, R> {
        let state = &mut *self.state();
        let client = state.idle_clients.pop().unwrap_or(state.clients + 1);
        state.now += 1;
        state.clients = state.clients.max(client);
        state.calls.push(Some((Call { client, call: state.now, op, returned: None }, key)));
        PendingCall(Recorder(self.0.clone()), state.calls.len() - 1)
    }

    fn state(&self) -> MutexGuard<'_, State<O, R>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Recorder {
    /// Records a call on the object with this key. Do this before the request is sent.
    pub fn call_on(&self, key: impl Into<Value>, op: Op) -> PendingCall {
        self.begin(Some(key.into()), op)
    }

    /// Returns the calls so far, for other checks or for `History::to_jsonl`.
    ///
    /// # Errors
    /// Fails if the calls and responses fit no built-in data type.
    pub fn history(&self) -> Result<History, HistoryError> {
        let calls = &self.state().calls;
        History::new(
            calls
                .iter()
                .flatten()
                .map(|(call, key)| operation(call, key.clone(), call.op.clone(), Output::clone)),
        )
    }

    /// Checks the calls so far against the built-in data type that they imply.
    ///
    /// # Errors
    /// Fails if the calls are not linearizable, none has a response, they fit no data type, or the search
    /// reaches a bound of `options`.
    pub fn check(&self, options: &Options) -> Result<(), Rejection> {
        let history = self.history().map_err(|error| match error {
            HistoryError::MissingField { function, .. } => {
                unchecked(format!("`{function}` needs a key: use `call_on`"))
            }
            error => unchecked(without_lines(&error)),
        })?;

        let mut verdict = crate::check(&history, options);
        if let Verdict::NotLinearizable(violation) = &mut verdict {
            violation.reason = without_lines(violation);
        }
        verdict_to_result(&history, &verdict, &|number| html::label(&history, number))
    }
}

impl<O, R> PendingCall<O, R> {
    /// Records the response. Do this after it has arrived.
    pub fn returned(self, output: R) {
        let state = &mut *self.0.state();
        let (call, _) = state.calls[self.1].as_mut().expect("a call ends only once");
        state.now += 1;
        call.returned = Some((state.now, output));
        state.idle_clients.push(call.client);
    }

    /// Removes a call that certainly had no effect, and never will. A timeout does not show that.
    pub fn refused(self) {
        let state = &mut *self.0.state();
        if let Some((call, _)) = state.calls[self.1].take() {
            state.idle_clients.push(call.client);
        }
    }
}

fn operation<O, R>(call: &Call<O, R>, key: Option<Value>, op: Op, output: fn(&R) -> Output) -> Operation {
    let returned = call.returned.as_ref().map(|(at, answer)| Return { at: *at, output: output(answer) });
    Operation { client: call.client, key, op, call: call.call, returned }
}

/// Replaces "line N" with "operation N". The checkers name an operation by its line in a file, and a recorder
/// has no file.
fn without_lines(text: &impl ToString) -> String {
    (1..10).fold(text.to_string(), |text, digit| {
        text.replace(&format!("line {digit}"), &format!("operation {digit}"))
    })
}

/// An explanation lists this many operations at most, so that it fits a screen.
const MAX_ROWS: usize = 12;

/// Returns the operations of a counterexample that ended nearest to the wrong response, in call order.
fn nearest(history: &History, violation: &Violation) -> Vec<usize> {
    let last_event = |number: usize| {
        let Operation { call, returned, .. } = history.operation(number);
        returned.map_or(call, |end| end.at)
    };
    let end = last_event(violation.stuck);
    let mut shown = violation.counterexample.clone();
    sort::by_number(&mut shown, |&number| last_event(number).abs_diff(end));
    shown.truncate(MAX_ROWS);
    shown.sort_unstable();
    shown
}

fn verdict_to_result(history: &History, verdict: &Verdict, label: html::Label<'_>) -> Result<(), Rejection> {
    let row = |&number: &usize| {
        let (text, name) = label(number);
        let Operation { call, returned, .. } = history.operation(number);
        let end = returned.map_or("∞)".into(), |end| format!("{}]", end.at));
        format!("\n  operation {name}: {} [{call}, {end}", abridged(&text))
    };

    let explanation = match verdict {
        Verdict::NotLinearizable(violation) => {
            let rows = String::from_iter(nearest(history, violation).iter().map(row));
            let heading = match violation.counterexample.len() {
                ..=MAX_ROWS => String::new(),
                all => format!("\n  the nearest {MAX_ROWS} of the counterexample's {all} operations:"),
            };
            format!("not linearizable: {violation}{heading}{rows}")
        }
        Verdict::Linearizable { .. }
            if history.operations().any(|operation| operation.returned.is_some()) =>
        {
            return Ok(());
        }
        Verdict::Unknown { why, .. } => {
            format!("not decided: {why}; raise that bound, or record fewer calls")
        }
        _ => "not checked: no call has an answer; record each answer with `returned`".into(),
    };

    let mut page = Vec::new();
    html::write_labelled(&mut page, "Recorded calls", history, verdict, label).map_err(unchecked)?;
    Err(Rejection { explanation, html: String::from_utf8_lossy(&page).into() })
}

fn unchecked(why: impl fmt::Display) -> Rejection {
    Rejection { explanation: format!("not checked: {why}"), html: String::new() }
}

impl Debug for Rejection {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.explanation)
    }
}
