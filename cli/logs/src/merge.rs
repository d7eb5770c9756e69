//! Puts the events of all logs into one causal order, and finds the clocks that cannot be right.
//!
//! Any events may be missing, so these are the only rules, and no missing event can break them:
//!
//! 1. A clock counts its own event, and no two events of a process have the same counter.
//! 2. A clock has all that the earlier events of its process had.
//! 3. A clock that counts an event of another process has all that this event had.
//! 4. Two events do not count each other.
use std::cmp::Reverse;

use synod_lab_core::causality::Order;

use crate::logs::{Entry, Event, Logs, Process, counter_of};

/// The events of [`Logs`] are in causal order here, and their indexes are the numbers of steps.
pub struct Merged {
    pub logs: Logs,
    /// The steps of each process, by their counters.
    pub steps_of: Vec<Vec<usize>>,
    /// The messages that the clocks show, sorted by their arrival.
    pub messages: Vec<Message>,
    /// The steps with wrong clocks, each with the reason.
    pub wrong: Vec<(usize, Wrong)>,
    /// The highest counter of each process in any clock.
    pub highest: Vec<u64>,
    /// How many events stood in the logs twice, as they do if files overlap.
    pub repeated: usize,
}

#[derive(Clone, Copy)]
pub struct Message {
    pub from: usize,
    pub to: usize,
    /// The message may have gone through events that no log has.
    pub is_indirect: bool,
}

/// The rule that a clock breaks. Each names the other step that shows it.
#[derive(Clone, Copy)]
pub enum Wrong {
    Uncounted,
    UsedTwice { other: usize },
    Falls { other: usize, entry: Entry },
    Lacks { other: usize, entry: Entry },
    Cycle { other: usize },
}

impl Merged {
    pub fn new(mut logs: Logs) -> Merged {
        let repeated = sort(&mut logs);
        let mut steps_of = vec![Vec::new(); logs.names.len()];
        let mut highest = vec![0; logs.names.len()];
        for (step, event) in logs.events.iter().enumerate() {
            if event.counter > 0 {
                steps_of[event.process].push(step);
            }
            for (process, counter) in logs.clock(event) {
                highest[*process] = highest[*process].max(*counter);
            }
        }

        let mut merged =
            Merged { logs, steps_of, messages: Vec::new(), wrong: Vec::new(), highest, repeated };
        let mut latest = vec![None; merged.logs.names.len()];
        for step in 0..merged.logs.events.len() {
            let Event { process, counter, .. } = merged.logs.events[step];
            if counter == 0 {
                merged.wrong.push((step, Wrong::Uncounted));
                continue;
            }
            match merged.check(step, latest[process].replace(step)) {
                Ok(messages) => merged.messages.extend(messages),
                Err(wrong) => merged.wrong.push((step, wrong)),
            }
        }
        merged
    }

    pub fn event(&self, step: usize) -> &Event {
        &self.logs.events[step]
    }

    pub fn clock(&self, step: usize) -> &[Entry] {
        self.logs.clock(self.event(step))
    }

    /// Returns how many of the events that this entry counts are in the logs.
    pub fn logged(&self, (process, counter): Entry) -> usize {
        self.steps_of[process].partition_point(|step| self.event(*step).counter <= counter)
    }

    /// Checks a clock against the previous one of its process, and against the senders of what is new in it.
    fn check(&self, step: usize, previous: Option<usize>) -> Result<Vec<Message>, Wrong> {
        let event = self.event(step);
        let clock = self.clock(step);
        let before = previous.map_or(&[][..], |previous| self.clock(previous));
        let previous_counter = counter_of(before, event.process);
        if let Some(other) = previous {
            if previous_counter == event.counter {
                return Err(Wrong::UsedTwice { other });
            }
            if let Some(entry) = first_above(before, clock) {
                return Err(Wrong::Falls { other, entry });
            }
        }

        // Each new entry stands for the latest logged event that it counts.
        let mut news = Vec::new();
        for &(process, counter) in clock {
            if process != event.process && counter > counter_of(before, process) {
                let known = &self.steps_of[process][..self.logged((process, counter))];
                news.push((known.last().copied(), (process, counter)));
            }
        }
        // The sender comes first, and accounts for the other entries. So the time is linear in the clock.
        news.sort_unstable_by_key(|(source, _)| Reverse(*source));

        let mut senders: Vec<usize> = Vec::new();
        let mut is_indirect = event.counter - previous_counter > 1;
        for (source, (process, counter)) in news {
            if senders.iter().any(|sender| counter_of(self.clock(*sender), process) >= counter) {
                continue;
            }
            is_indirect |= source.is_none_or(|source| self.event(source).counter < counter);
            let Some(other) = source else { continue };
            if counter_of(self.clock(other), event.process) >= event.counter {
                return Err(Wrong::Cycle { other });
            }
            if let Some(entry) = first_above(self.clock(other), clock) {
                return Err(Wrong::Lacks { other, entry });
            }
            if self.event(other).counter > counter_of(before, process) {
                senders.push(other);
            }
        }
        Ok(senders.into_iter().map(|from| Message { from, to: step, is_indirect }).collect())
    }

    /// Returns the messages that arrive in this step.
    pub fn arrivals(&self, step: usize) -> &[Message] {
        let start = self.messages.partition_point(|message| message.to < step);
        let end = self.messages.partition_point(|message| message.to <= step);
        &self.messages[start..end]
    }

    fn knows(&self, step: usize, earlier: usize) -> bool {
        let Event { process, counter, .. } = *self.event(earlier);
        counter_of(self.clock(step), process) >= counter
    }

    /// Returns the order of two steps, and whether the logs have every message of the path. The clocks must
    /// be right.
    pub fn order(&self, a: usize, b: usize) -> (Order, bool) {
        let first = a.min(b);
        let last = a.max(b);
        if a == b {
            return (Order::Same, true);
        }
        if !self.knows(last, first) {
            return (Order::Concurrent, true);
        }

        // Go back along the messages by which each process has first heard of the earlier step.
        let mut path = vec![last];
        let mut messages = 0;
        let mut is_complete = true;
        let mut process = self.event(last).process;
        while process != self.event(first).process {
            let steps = &self.steps_of[process];
            let arrival = steps[steps.partition_point(|step| !self.knows(*step, first))];
            path.push(arrival);
            messages += 1;
            let Some(message) = self.arrivals(arrival).iter().find(|it| self.knows(it.from, first)) else {
                is_complete = false;
                break;
            };
            path.push(message.from);
            is_complete &= !message.is_indirect;
            process = self.event(message.from).process;
        }
        path.push(first);
        path.dedup();
        path.reverse();
        (if a < b { Order::Before { path, messages } } else { Order::After { path, messages } }, is_complete)
    }

    /// Says which rule a clock breaks, and which other line shows that.
    pub fn explain(&self, step: usize, wrong: Wrong) -> String {
        let name = |process: Process| &self.logs.names[process];
        let place = |step: usize| self.logs.place(self.event(step).line);
        let has = |process: Process| format!("{}:{}", name(process), counter_of(self.clock(step), process));
        let own = self.event(step).process;

        let why = match wrong {
            Wrong::Uncounted => {
                format!("the clock does not count this event of {}; tick before logging", name(own))
            }
            Wrong::UsedTwice { other } => format!(
                "{} is also the counter of {}; a tick is missing, or two processes or runs share the name",
                has(own),
                place(other)
            ),
            Wrong::Falls { other, entry: (process, counter) } => format!(
                "the clock has {}, but the earlier event at {} had {}:{counter}; a counter never falls",
                has(process),
                place(other),
                name(process)
            ),
            Wrong::Lacks { other, entry: (process, counter) } => format!(
                "the clock has {}, but it counts the event at {}, which had {}:{counter}; a receiver takes the \
                 maximum of every entry",
                has(process),
                place(other),
                name(process)
            ),
            Wrong::Cycle { other } => {
                format!(
                    "this event and the one at {} count each other, so each would be the earlier",
                    place(other)
                )
            }
        };
        format!("{}: {why}", place(step))
    }
}

/// Returns an entry of `lower` that `upper` does not reach.
fn first_above(lower: &[Entry], upper: &[Entry]) -> Option<Entry> {
    lower.iter().copied().find(|(process, counter)| counter_of(upper, *process) < *counter)
}

/// Sorts the events so that causes come first, in whatever order the files were named. Returns how many
/// repeated events it has removed.
fn sort(logs: &mut Logs) -> usize {
    let mut events = std::mem::take(&mut logs.events);
    let mut by_name: Vec<Process> = (0..logs.names.len()).collect();
    by_name.sort_by_key(|process| &logs.names[*process]);
    let mut ranks = vec![0; by_name.len()];
    for (rank, process) in by_name.into_iter().enumerate() {
        ranks[process] = rank;
    }

    // Within one file, a repeated line is an event that did not tick.
    let count = events.len();
    events.sort_by_key(|event| (ranks[event.process], event.counter));
    events.dedup_by(|later, earlier| {
        later.line.file != earlier.line.file
            && (later.process, &later.text) == (earlier.process, &earlier.text)
            && logs.clock(later) == logs.clock(earlier)
    });
    let repeated = count - events.len();

    // The sum of a clock is above that of each cause. The maximum keeps a process in order even if it is not.
    let mut sums = vec![0; logs.names.len()];
    let mut weighed = Vec::with_capacity(events.len());
    for event in events {
        let sum: u128 = logs.clock(&event).iter().map(|(_, counter)| u128::from(*counter)).sum();
        sums[event.process] = sum.max(sums[event.process]);
        weighed.push((sums[event.process], event));
    }
    weighed.sort_by_key(|(sum, _)| *sum);
    logs.events = weighed.into_iter().map(|(_, event)| event).collect();
    repeated
}
