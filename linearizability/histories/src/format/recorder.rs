//! Pairs a list of calls and returns into operations. Their places in the list are their times, unless events
//! have their own.
use super::{
    edn::Edn,
    events::Event,
    json::Who,
    outcomes::{Ending, Evidence},
    truncate::brief,
};
use crate::{
    History, HistoryBuilder, HistoryError, Op, Operation, Output, Return, Value, hash::FastMap, sort,
};

/// Pairs calls with returns, process by process. Only open calls are kept as raw events, and even a long
/// history has few.
#[derive(Default)]
pub(super) struct Recorder {
    pub(super) builder: HistoryBuilder,
    clock: Clock,
    clients: Clients,
    /// The open call of each client: when it was called, and its event.
    open: FastMap<u64, (u64, Event)>,
    /// Whether some response to an increment is certainly a sum. If so, all such responses are read as sums.
    has_sums: bool,
}

/// The outcome of an operation.
pub(super) enum End {
    /// It took effect.
    Answered { key: Option<Value>, op: Op, output: Output },
    /// It added to a number and returned this sum, unless the response repeats the amount.
    Counted { key: Option<Value>, op: Op, sum: i64, is_repeated: bool },
    /// It took these values out of a queue, one after the other.
    Drained { key: Option<Value>, taken: Vec<Value> },
    /// It read nil from a set, a counter or a bank. Clients write that for an empty object, and also for a
    /// read that found out nothing.
    ReadNil { key: Option<Value> },
    /// It may have taken effect at any time since its call.
    Unknown { key: Option<Value>, op: Op },
    /// It did not take effect, or it makes no difference, as for a read that failed. The operation still
    /// shows the data type.
    DidNotTakePlace { key: Option<Value>, op: Option<Op> },
}

impl Recorder {
    pub(super) fn new(builder: HistoryBuilder) -> Self {
        Recorder { builder, ..Recorder::default() }
    }

    pub(super) fn call(&mut self, event: Event) -> Result<(), HistoryError> {
        let now = self.clock.tick(event.at);
        let client = self.clients.of(&event.process);
        if let Some((_, open)) = self.open.get(&client) {
            let error = |client| HistoryError::CalledTwice { line: event.line, client, other: open.line };
            return Err(HistoryError::of_client(brief(&event.process), error));
        }
        self.open.insert(client, (now, event));
        Ok(())
    }

    /// Returns the call that this event ends, or none if its process has called nothing.
    pub(super) fn called(&mut self, event: &Event) -> Option<Call> {
        let now = self.clock.tick(event.at);
        let client = self.clients.of(&event.process);
        let (call, event) = self.open.remove(&client)?;
        Some(Call { client, call, returned: now, event })
    }

    pub(super) fn end(&mut self, call: Call, end: End, evidence: Evidence<'_>) -> Result<(), HistoryError> {
        let Call { client, call, returned, event } = call;
        let ending = match end {
            End::Unknown { .. } | End::ReadNil { .. } => Ending::Unknown,
            End::DidNotTakePlace { .. } => Ending::Failed,
            End::Answered { .. } | End::Counted { .. } | End::Drained { .. } => Ending::Succeeded,
        };
        self.builder.count(event.line, ending, evidence);

        let (key, op, output) = match end {
            End::Answered { key, op, output } => (key, op, Some(output)),
            End::Counted { key, op, sum, is_repeated } => {
                self.has_sums |= !is_repeated;
                (key, op, Some(Output::Value(sum.into())))
            }
            End::Drained { key, taken } => {
                // If no other event happened during the drain, it is treated as instantaneous, which keeps
                // its dequeues in order.
                let is_alone = event.at.is_none() && returned == call + 1;
                let returned =
                    Some(Return { at: if is_alone { call } else { returned }, output: Output::Null });
                let drain = Operation { client, key, op: Op::Deq, call, returned };
                return self.builder.push_drain(event.line, &drain, taken, &mut self.clients);
            }
            End::Unknown { key, op } => (key, op, None),
            End::ReadNil { .. } => return Ok(()),
            End::DidNotTakePlace { key, op } => {
                if let Some(op) = op {
                    self.builder.fail(event.line, key.as_ref(), &op);
                }
                return Ok(());
            }
        };

        if output.is_none() {
            // The operation is open forever, so its process continues as another client.
            self.clients.replace(&event.process);
        }
        let returned = output.map(|output| Return { at: returned, output });
        let operation = Operation { client, key, op, call, returned };
        self.builder.push_of(event.line, operation, &self.clients)
    }

    /// Returns the calls that never completed.
    pub(super) fn still_open(&mut self) -> Vec<Call> {
        let open = std::mem::take(&mut self.open);
        let call = |(client, (call, event))| Call { client, call, returned: call, event };
        let mut calls: Vec<Call> = open.into_iter().map(call).collect();
        sort::by_key(&mut calls, |call| (call.call, call.event.line));
        calls
    }

    /// Returns the operations in call order.
    pub(super) fn finish(mut self) -> Result<History, HistoryError> {
        if !self.has_sums {
            // Every increment was answered with its own amount, so the responses count as bare
            // acknowledgements.
            self.builder.forget_sums();
        }
        self.builder.name_clients(&self.clients);
        self.builder.sort_by_call();
        self.builder.finish()
    }
}

/// A call, and when it ended.
pub(super) struct Call {
    client: u64,
    call: u64,
    returned: u64,
    pub(super) event: Event,
}

/// Numbers the events, unless they have times.
#[derive(Default)]
pub(crate) struct Clock {
    now: u64,
}

impl Clock {
    pub(crate) fn tick(&mut self, at: Option<u64>) -> u64 {
        self.now = at.unwrap_or(self.now + 1);
        self.now
    }
}

/// Maps processes to clients. A process continues as a new client after an unanswered operation. Processes
/// that are not natural numbers are assigned numbers.
#[derive(Default)]
pub(crate) struct Clients {
    /// The client of each process name.
    by_name: FastMap<String, u64>,
    /// The current client of each numbered process that has left an operation unanswered.
    replaced: FastMap<u64, u64>,
    /// The names of the processes that were given numbers, which count from `FIRST` on.
    names: Vec<String>,
    /// The greatest process number in the file so far.
    greatest: u64,
}

impl Clients {
    /// The first assigned number. No process of a file has one this large: Jepsen's fit an `i64`, and no
    /// other tool has that many processes.
    const FIRST: u64 = 1 << 63;

    pub(crate) fn of(&mut self, process: &Edn) -> u64 {
        match process {
            Edn::Scalar(Value::Number(number @ 0..)) => {
                let number = *number as u64;
                self.greatest = self.greatest.max(number);
                self.replaced.get(&number).copied().unwrap_or(number)
            }
            name => {
                let name = name.to_string();
                if let Some(known) = self.by_name.get(&name) {
                    return *known;
                }
                let new = self.new_client(process);
                self.by_name.insert(name, new);
                new
            }
        }
    }

    /// Makes this process a new client from now on.
    pub(crate) fn replace(&mut self, process: &Edn) {
        let new = self.new_client(process);
        match process {
            Edn::Scalar(Value::Number(number @ 0..)) => self.replaced.insert(*number as u64, new),
            name => self.by_name.insert(name.to_string(), new),
        };
    }

    fn new_client(&mut self, process: &Edn) -> u64 {
        self.names.push(process.word().map_or_else(|| process.to_string(), str::to_owned));
        Self::FIRST + self.names.len() as u64 - 1
    }

    /// Returns a new client with the name of this one.
    pub(super) fn beside(&mut self, client: u64) -> u64 {
        self.new_client(&Edn::Keyword(self.name(client)))
    }

    /// Returns a client for one operation that never got a response. The operation stays open forever, and
    /// its process may continue as another client.
    pub(crate) fn of_unanswered(&mut self, process: &Edn) -> u64 {
        // Reserve the process's number, so that no assigned number collides with it.
        self.of(process);
        self.new_client(process)
    }

    /// Returns a client of our own formats, which has a number or a name.
    pub(crate) fn who(&mut self, who: Who<'_>) -> u64 {
        match who {
            Who::Number(number) => {
                if number < Self::FIRST {
                    self.greatest = self.greatest.max(number);
                }
                number
            }
            Who::Name(name) => self.of(&Edn::Keyword(name.into_owned())),
        }
    }

    /// Returns the final number of a client. Clients that were assigned a number are renumbered to follow the
    /// greatest number in the file.
    pub(crate) fn number(&self, client: u64) -> u64 {
        match client.checked_sub(Self::FIRST) {
            Some(index) if index < self.names.len() as u64 => self.greatest + 1 + index,
            _ => client,
        }
    }

    /// Returns the name in the file of a client whose final number is not known yet.
    pub(crate) fn name(&self, client: u64) -> String {
        let index = client.checked_sub(Self::FIRST).and_then(|index| usize::try_from(index).ok());
        index.and_then(|index| self.names.get(index)).map_or_else(|| client.to_string(), brief)
    }

    /// Returns the names of the clients that were assigned numbers.
    pub(crate) fn names(&self) -> FastMap<u64, String> {
        (self.greatest + 1..).zip(self.names.iter().cloned()).collect()
    }
}

/// Returns a client's name in the file, or else its number.
pub(crate) fn name_of(client: u64, names: &FastMap<u64, String>) -> String {
    names.get(&client).map_or_else(|| client.to_string(), brief)
}
