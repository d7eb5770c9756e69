//! Checks a history online.
//!
//! The caller feeds events in the order in which they happen, and the monitor knows no other time. It reports
//! a violation at the response that causes it. It stores only the frontier: for each object, the possible
//! states at the call of its oldest open operation, and the calls since then.
use std::fmt;

use crate::{
    DataType, DataTypes, HistoryError, Op, Output, Value, explain::before_it, function::Function,
    hash::FastMap, model::AnyObject,
};

mod frontier;
mod watch;
use watch::Watch;

/// An online linearizability checker, which takes calls and responses one at a time.
///
/// ```
/// # use synod_linearizability_core as synod_linearizability;
/// use synod_linearizability::{DataType, Monitor, Op, Output};
///
/// let mut monitor = Monitor::new(DataType::Register);
/// monitor.call(1, None, Op::Write(5.into()))?;
/// monitor.call(2, None, Op::Read)?;
/// assert_eq!(monitor.returned(2, Output::Value(5.into()))?, None); // the write is under way
/// monitor.call(2, None, Op::Read)?;
/// let alarm = monitor.returned(2, Output::Null)?.expect("once seen, a value is not lost");
/// assert_eq!(alarm.event, 5);
/// assert_eq!(
///     alarm.to_string(),
///     "event 5: client 2: read returned null, but no valid order gives that result; \
///      possible states include 5"
/// );
/// # Ok::<(), synod_linearizability::HistoryError>(())
/// ```
#[derive(Debug)]
pub struct Monitor {
    data_type: DataType,
    initial: Option<Value>,
    accounts: usize,
    steps: u64,
    average_steps: u64,
    events: u64,
    /// The object and the call number of each client's open operation.
    open: FastMap<u64, (usize, u64)>,
    /// The index into `objects` for each key and, in a set, each element.
    object_indices: FastMap<(Option<Value>, Option<Value>), usize>,
    objects: Vec<Watched>,
    undecided: u64,
}

/// An object may run ahead of its average steps by the allowance of this many responses.
const RESERVE: u64 = 1_000;

/// A monitored object.
#[derive(Debug)]
struct Watched {
    key: Option<Value>,
    /// The object's checker; `None` after an alarm or an undecided response.
    watch: Option<Watch>,
}

/// Whether some order explains all responses so far.
enum Found {
    Order,
    /// No order explains them. The strings describe the object's possible states.
    Nothing(Vec<String>),
    /// The search reached its step limit.
    Undecided,
}

/// A violation: no order explains the responses up to this one, although some order explained those before
/// it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Alarm {
    /// The response's place among all events that were fed, counted from 1.
    pub event: u64,
    /// The client that got the response.
    pub client: u64,
    /// The object, if it has a key.
    pub key: Option<Value>,
    /// The request.
    pub op: Op,
    /// The response.
    pub output: Output,
    /// A few of the states that the object may have had before the operation.
    pub states: Vec<String>,
}

impl Alarm {
    /// Explains what is wrong with the response. `Display` puts the number of the event before this.
    pub fn explanation(&self) -> String {
        let Alarm { client, key, op, output, states, .. } = self;
        let key = key.as_ref().map(|key| format!(" of {key}")).unwrap_or_default();
        // The states are only examples, because the search skips the unanswered writes that no response has
        // shown.
        let examples = match &states[..] {
            [] => String::new(),
            states => format!("; possible states{} include {}", before_it(op), states.join(", ")),
        };
        format!(
            "client {client}: {op}{key} returned {output}, but no valid order gives that result{examples}"
        )
    }
}

impl fmt::Display for Alarm {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "event {}: {}", self.event, self.explanation())
    }
}

impl Monitor {
    /// Creates a monitor for any number of objects of this type.
    pub fn new(data_type: DataType) -> Self {
        Monitor {
            data_type,
            initial: None,
            accounts: 0,
            steps: 200_000,
            average_steps: u64::MAX,
            events: 0,
            open: FastMap::default(),
            object_indices: FastMap::default(),
            objects: Vec::new(),
            undecided: 0,
        }
    }

    /// Sets the initial value of a register or key (default: none), or of each account of a bank (default:
    /// 10).
    #[must_use]
    pub fn initial(mut self, initial: Value) -> Self {
        self.initial = Some(initial);
        self
    }

    /// Sets how many accounts a bank has, because the events do not show it.
    #[must_use]
    pub fn accounts(mut self, accounts: usize) -> Self {
        self.accounts = accounts;
        self
    }

    /// Limits the model steps for each response (default: 200,000). If a response needs more, there is no
    /// alarm. Its object is then no longer monitored, and counts as [undecided](Monitor::undecided).
    #[must_use]
    pub fn steps(mut self, steps: u64) -> Self {
        self.steps = steps;
        self
    }

    /// Limits the average steps for each response (default: no limit), so that the total work is linear in
    /// the length of the history. Each stored operation counts as a step too. Abandoned writes can make every
    /// later response dearer, without one reaching the limit of [`steps`](Self::steps). An object that
    /// exceeds the average by the allowance of 1,000 responses becomes [undecided](Self::undecided).
    #[must_use]
    pub fn average_steps(mut self, steps: u64) -> Self {
        self.average_steps = steps;
        self
    }

    /// Records a call.
    ///
    /// # Errors
    /// Fails if the client has an open operation, or the type has no such operation. Errors give event
    /// numbers as lines.
    pub fn call(&mut self, client: u64, key: Option<Value>, op: Op) -> Result<(), HistoryError> {
        let event = self.events + 1;
        let line = event as usize;
        if let Some(&(_, other)) = self.open.get(&client) {
            return Err(HistoryError::CalledTwice { line, client, other: other as usize });
        }
        self.check_type(&op, None)?;

        self.events = event;
        let element = match &op {
            Op::Add(value) | Op::Remove(value) | Op::Contains(value) => Some(value.clone()),
            _ => None,
        };
        let name = (key, element);
        let index = match self.object_indices.get(&name) {
            Some(&index) => index,
            None => {
                let object = AnyObject::new(self.data_type, self.initial.as_ref(), self.accounts);
                let watch = Some(Watch::new(self.data_type, object));
                self.objects.push(Watched { key: name.0.clone(), watch });
                self.object_indices.insert(name, self.objects.len() - 1);
                self.objects.len() - 1
            }
        };

        self.open.insert(client, (index, event));
        if let Some(watch) = &mut self.objects[index].watch {
            watch.call(event, op);
        }
        Ok(())
    }

    /// Records a response. Returns an alarm if no order explains it, and then stops monitoring its object.
    ///
    /// # Errors
    /// Fails if the client has no open operation, or the operation never returns such a response.
    pub fn returned(&mut self, client: u64, output: Output) -> Result<Option<Alarm>, HistoryError> {
        let event = self.events + 1;
        let Some(&(index, call)) = self.open.get(&client) else {
            return Err(HistoryError::ReturnWithoutCall { line: event as usize, client });
        };
        let op = self.objects[index].watch.as_ref().and_then(|watch| watch.op(call)).cloned();
        if let Some(op) = &op {
            self.check_type(op, Some(&output))?;
        }

        self.events = event;
        self.open.remove(&client);
        let object = &mut self.objects[index];
        let (Some(op), Some(watch)) = (op, &mut object.watch) else { return Ok(None) };
        let found = watch.returned(call, event, output.clone(), self.steps);
        // A leaky bucket: the searches add to `work`, and each response drains the average allowance.
        watch.work = watch.work.saturating_sub(self.average_steps);

        match found {
            Found::Order if watch.work <= self.average_steps.saturating_mul(RESERVE) => Ok(None),
            Found::Order | Found::Undecided => {
                self.undecided += 1;
                object.watch = None;
                Ok(None)
            }
            Found::Nothing(states) => {
                let key = object.key.clone();
                object.watch = None;
                Ok(Some(Alarm { event, client, key, op, output, states }))
            }
        }
    }

    /// Records that a client will get no response. Its operation may take effect at any time from its call
    /// on, or never. The client may call again.
    pub fn gave_up(&mut self, client: u64) {
        self.events += 1;
        if let Some((index, call)) = self.open.remove(&client)
            && let Some(watch) = &mut self.objects[index].watch
        {
            watch.gave_up(call);
        }
    }

    /// Returns how many objects are not watched any longer because they exceeded [`steps`](Self::steps) or
    /// [`average_steps`](Self::average_steps).
    pub fn undecided(&self) -> u64 {
        self.undecided
    }

    /// Returns the number of stored operations: the open ones, the abandoned ones, and those called since the
    /// oldest open one.
    pub fn held(&self) -> usize {
        self.objects.iter().filter_map(|object| object.watch.as_ref()).map(|watch| watch.held()).sum()
    }

    fn check_type(&self, op: &Op, output: Option<&Output>) -> Result<(), HistoryError> {
        let line = self.events as usize + 1;
        let function: Function = op.function();
        if let Some(output) = output {
            function.admits(output).map_err(|expected| HistoryError::WrongOutput {
                line,
                function: function.name(),
                expected,
                found: output.to_string(),
            })?;
        }

        let types: DataTypes = op.types(output);
        // A set is watched element by element.
        let is_whole_set = self.data_type == DataType::Set && function == Function::Read;
        if types.contains(self.data_type) && !is_whole_set {
            return Ok(());
        }
        let operation = match output {
            Some(output) => format!("`{op}` → {output}"),
            None => format!("`{op}`"),
        };
        Err(HistoryError::NotOfType { line, operation, data_type: self.data_type })
    }
}
