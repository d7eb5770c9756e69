//! Extracts the certain facts from a history of registers: the writer of each value, and the write that each
//! read saw.
use super::order::{Time, in_session_order};
use crate::{
    History,
    function::Function,
    hash::FastMap,
    history::{Answer, Class, Packed},
    symbol::Symbol,
};

/// The operations that took effect and are understood, client by client, each client's in its order.
#[derive(Clone, Debug)]
pub struct Facts {
    pub events: Vec<Event>,
    /// Where each client's events begin; one more than there are clients.
    starts: Vec<u32>,
    /// For each key the events that write it, client by client.
    pub writers: Vec<Vec<Writer>>,
    /// An operation that is not understood, and why.
    pub unclear: Option<(u32, Unclear)>,
    pub(crate) time: Time,
}

/// An operation that took effect.
#[derive(Clone, Copy, Debug)]
pub struct Event {
    /// Its number in the history.
    pub number: u32,
    pub client: u32,
    /// Its place among the events of its client.
    pub place: u32,
    pub key: u32,
    /// The source of the value that it read, if it reads.
    pub source: Option<Source>,
    pub writes: bool,
    /// Whether it is unanswered. Such an operation is an event only if another one read its value.
    pub(crate) is_open: bool,
    pub(crate) call: u64,
    /// `u64::MAX` if it has no response.
    pub(crate) returned: u64,
}

/// Where a value came from.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Source {
    /// The value is the initial one.
    Initial,
    Event(u32),
    /// No other operation wrote the value.
    Nobody,
}

/// The writes of one client to one key.
#[derive(Clone, Debug)]
pub struct Writer {
    pub client: u32,
    /// The places of these writes among the events of the client, ascending.
    pub(crate) places: Vec<u32>,
}

/// Why an operation is left out.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Unclear {
    FailedCas,
    Appended,
    Counted,
    WrittenTwice,
}

impl Unclear {
    /// Returns the end of a sentence that begins with the operation.
    pub(crate) fn reason(self) -> &'static str {
        match self {
            Unclear::FailedCas => "saw a value that the history does not record",
            Unclear::Appended => "accesses a string that several operations wrote",
            Unclear::Counted => "accesses a sum of several increments",
            Unclear::WrittenTwice => {
                "names a value that was written more than once, and may have seen any of those writes"
            }
        }
    }
}

impl Facts {
    pub fn is_empty(&self) -> bool {
        self.events.is_empty()
    }

    pub fn len(&self) -> u32 {
        self.events.len() as u32
    }

    pub fn get(&self, event: u32) -> &Event {
        &self.events[event as usize]
    }

    pub fn clients(&self) -> usize {
        self.starts.len() - 1
    }

    /// Returns the events of a client.
    pub fn of_client(&self, client: u32) -> std::ops::Range<u32> {
        self.starts[client as usize]..self.starts[client as usize + 1]
    }

    pub fn at(&self, client: u32, index: u32) -> u32 {
        self.starts[client as usize] + index
    }

    /// Returns the next event of the same client.
    pub(crate) fn next(&self, event: u32) -> Option<u32> {
        (event + 1 < self.of_client(self.get(event).client).end).then_some(event + 1)
    }

    /// Returns the readers of each event's write.
    pub fn readers(&self) -> Vec<Vec<u32>> {
        let mut readers = vec![Vec::new(); self.events.len()];
        for (event, read) in (0..).zip(&self.events) {
            if let Some(Source::Event(write)) = read.source {
                readers[write as usize].push(event);
            }
        }
        readers
    }

    /// Returns the facts about these events alone, given in ascending order. Reads whose write is missing are
    /// left out, and so are events without a response that no other event shows to have taken effect.
    pub(crate) fn only(&self, kept: &[u32]) -> Facts {
        let has_its_write = self.without_orphans(kept);
        let took_effect = self.shown_by_responses(kept, &has_its_write);
        let kept = kept.iter().copied().filter(|&event| took_effect[event as usize]).collect::<Vec<_>>();

        let renumbered = kept.iter().copied().zip(0..).collect::<FastMap<u32, u32>>();
        let events = kept.into_iter().map(|event| *self.get(event)).map(|event| Event {
            source: event.source.map(|source| match source {
                Source::Event(write) => Source::Event(renumbered[&write]),
                other => other,
            }),
            ..event
        });
        Facts::new(events.collect(), self.time)
    }

    /// Marks these events, except those whose write is missing, directly or through a chain of swaps.
    fn without_orphans(&self, kept: &[u32]) -> Vec<bool> {
        let mut is_kept = vec![false; self.events.len()];
        for &event in kept {
            is_kept[event as usize] = true;
        }

        let readers = self.readers();
        let mut orphans = (0..self.len()).filter(|&event| !is_kept[event as usize]).collect::<Vec<_>>();
        while let Some(gone) = orphans.pop() {
            for &reader in &readers[gone as usize] {
                if std::mem::replace(&mut is_kept[reader as usize], false) {
                    orphans.push(reader);
                }
            }
        }
        is_kept
    }

    /// Marks the answered events among `events` that are kept, and the chain of writes that each of them
    /// read.
    fn shown_by_responses(&self, events: &[u32], is_kept: &[bool]) -> Vec<bool> {
        let mut took_effect = vec![false; self.events.len()];
        for &answered in events.iter().filter(|&&event| is_kept[event as usize] && !self.get(event).is_open) {
            let mut event = answered;
            while !std::mem::replace(&mut took_effect[event as usize], true) {
                let Some(Source::Event(write)) = self.get(event).source else { break };
                event = write;
            }
        }
        took_effect
    }

    /// Returns, for each event, the first event of each other client that was called after it returned,
    /// unless that follows from the next event of its own client. Empty if real time does not count.
    pub(crate) fn later_in_time(&self) -> Vec<Vec<u32>> {
        if self.time == Time::Ignored {
            return Vec::new();
        }

        let mut later = vec![Vec::new(); self.events.len()];
        for client in 0..self.clients() as u32 {
            for other in (0..self.clients() as u32).filter(|&other| other != client) {
                let others = self.of_client(other);
                // Walk the client's events backwards. `first` only moves back too, so one pass over both
                // suffices.
                let mut first = others.end;
                for event in self.of_client(client).rev() {
                    let known = first;
                    while first > others.start && self.get(first - 1).call > self.get(event).returned {
                        first -= 1;
                    }
                    if first < known {
                        later[event as usize].push(first);
                    }
                }
            }
        }
        later
    }

    /// Takes the events client by client, and numbers the clients and the events of each.
    fn new(mut events: Vec<Event>, time: Time) -> Facts {
        let mut starts = vec![0];
        let mut writers: Vec<Vec<Writer>> = Vec::new();
        let mut last = None;
        for (index, event) in events.iter_mut().enumerate() {
            if last.is_some_and(|last| last != event.client) {
                starts.push(index as u32);
            }
            last = Some(event.client);
            event.client = starts.len() as u32 - 1;
            event.place = index as u32 - starts[event.client as usize];

            if writers.len() <= event.key as usize {
                writers.resize(event.key as usize + 1, Vec::new());
            }
            if event.writes {
                let of_key = &mut writers[event.key as usize];
                match of_key.last_mut() {
                    Some(writer) if writer.client == event.client => writer.places.push(event.place),
                    _ => of_key.push(Writer { client: event.client, places: vec![event.place] }),
                }
            }
        }

        starts.push(events.len() as u32);
        starts.dedup();
        Facts { events, starts, writers, unclear: None, time }
    }
}

impl Writer {
    /// Returns the latest write before this place.
    pub fn before(&self, index: u32) -> Option<u32> {
        let later = self.places.partition_point(|&write| write < index);
        later.checked_sub(1).map(|latest| self.places[latest])
    }

    /// Returns the first write at this place or later.
    pub(crate) fn from(&self, index: u32) -> Option<u32> {
        self.places.get(self.places.partition_point(|&write| write < index)).copied()
    }
}

/// Returns the facts of a history of registers or keys, or `None` for other data types.
pub fn of(history: &History, time: Time) -> Option<Facts> {
    history.data_type().is_register().then(|| FactsBuilder::new(history).facts(time))
}

/// The values that an operation reads and writes, if it took effect.
struct Effect {
    reads: Option<Symbol>,
    writes: Option<Symbol>,
}

impl Effect {
    fn of(class: Class) -> Result<Effect, Unclear> {
        let [first, second, _] = class.arguments;
        let (reads, writes) = match (class.function, class.answer) {
            (Function::GetAndSet, Answer::Value(old)) => (Some(old), Some(first)),
            (Function::Write | Function::Put | Function::GetAndSet, _) => (None, Some(first)),
            (Function::Delete, _) if class.reveals_old_value() => return Err(Unclear::FailedCas),
            (Function::Delete, _) => (None, Some(Symbol::NONE)),
            (Function::Cas, Answer::Bool(false)) => return Err(Unclear::FailedCas),
            (Function::Cas, _) => (Some(first), Some(second)),
            (Function::Append, _) => return Err(Unclear::Appended),
            (function, _) if function.counts() => return Err(Unclear::Counted),
            (_, Answer::Value(value)) => (Some(value), None),
            _ => (None, None),
        };
        Ok(Effect { reads, writes })
    }
}

struct FactsBuilder<'a> {
    packed: &'a [Packed],
    order: Vec<u32>,
    /// The writers of each key and value. `None` stands for the initial state.
    writers: FastMap<(u32, u32), Vec<Option<u32>>>,
    /// Keys whose values may combine several operations, or otherwise have no known writer, and the reason.
    joint: FastMap<u32, Unclear>,
    unclear: Option<(u32, Unclear)>,
}

impl<'a> FactsBuilder<'a> {
    fn new(history: &'a History) -> Self {
        let order = in_session_order(history);
        let packed = history.packed();
        let initial = history.initial_symbol();
        let mut writers = FastMap::<(u32, u32), Vec<Option<u32>>>::default();
        let mut joint = FastMap::default();
        for operation in packed {
            writers.entry((operation.key.0, initial.0)).or_insert_with(|| vec![None]);
        }

        for &number in &order {
            let Packed { key, class, .. } = packed[number as usize];
            match Effect::of(class) {
                Ok(Effect { writes: Some(value), .. }) => {
                    writers.entry((key.0, value.0)).or_default().push(Some(number));
                }
                Err(why) if !class.only_reads() => {
                    joint.insert(key.0, why);
                }
                _ => {}
            }
        }
        FactsBuilder { packed, order, writers, joint, unclear: None }
    }

    /// Returns the source of the value that operation `number` read, or why that is unclear. `Source::Event`
    /// holds a number in the history here, which `facts` later replaces with the index of the event.
    fn source(&self, number: u32, value: Symbol) -> Result<Source, Unclear> {
        let key = self.packed[number as usize].key.0;
        if let Some(&why) = self.joint.get(&key) {
            return Err(why);
        }
        let all = self.writers.get(&(key, value.0)).map_or(&[][..], |writers| writers);
        // A compare-and-set that writes the value it expects cannot have read its own write.
        let mut others = all.iter().filter(|writer| **writer != Some(number));
        match (others.next(), others.next()) {
            (Some(only), None) => Ok(only.map_or(Source::Initial, Source::Event)),
            (None, _) => Ok(Source::Nobody),
            _ => Err(Unclear::WrittenTwice),
        }
    }

    fn facts(mut self, time: Time) -> Facts {
        let took_effect = self.took_effect();
        let mut keys = FastMap::<u32, u32>::default();
        let mut indices = FastMap::<u32, u32>::default();
        let mut events = Vec::new();

        for number in std::mem::take(&mut self.order) {
            let packed @ Packed { client, key, class, .. } = self.packed[number as usize];
            if !took_effect[number as usize] {
                continue;
            }

            let effect = Effect::of(class).unwrap_or_else(|why| {
                self.unclear.get_or_insert((number, why));
                Effect { reads: None, writes: None }
            });
            let source = match effect.reads.map(|value| self.source(number, value)) {
                Some(Ok(source)) => Some(source),
                Some(Err(why)) => {
                    self.unclear.get_or_insert((number, why));
                    None
                }
                None => None,
            };
            let writes = effect.writes.is_some();
            if source.is_none() && !writes {
                continue;
            }

            let next = keys.len() as u32;
            let key = *keys.entry(key.0).or_insert(next);
            indices.insert(number, events.len() as u32);
            events.push(Event {
                number,
                client,
                place: 0,
                key,
                source,
                writes,
                is_open: packed.is_open(),
                call: packed.call,
                returned: packed.returned,
            });
        }

        // Each write has its index among the events now, which replaces its number in the history.
        for event in &mut events {
            if let Some(Source::Event(write)) = &mut event.source {
                *write = indices[&*write];
            }
        }
        Facts { unclear: self.unclear, ..Facts::new(events, time) }
    }

    /// Marks the operations with a response, and all whose value a marked operation read.
    fn took_effect(&self) -> Vec<bool> {
        let mut took_effect = self.packed.iter().map(|operation| !operation.is_open()).collect::<Vec<_>>();
        let answered = (0..).zip(&took_effect).filter(|(_, took)| **took).map(|(number, _)| number);
        let mut left = answered.collect::<Vec<u32>>();
        while let Some(number) = left.pop() {
            if let Ok(Effect { reads: Some(value), .. }) = Effect::of(self.packed[number as usize].class)
                && let Ok(Source::Event(write)) = self.source(number, value)
                && !std::mem::replace(&mut took_effect[write as usize], true)
            {
                left.push(write);
            }
        }
        took_effect
    }
}
