//! Builds the graph of Adya's dependencies, sessions, and real time.
//!
//! Only transactions that are known to have taken effect get edges, and a list with contradictory reads gives
//! none.
use std::fmt;

use super::{
    List as Shown, Name, Operation, Status, TransactionHistory,
    graph::{Graph, GraphBuilder, Kinds},
    versions::{List, Versions},
};
use crate::Value;

/// A dependency between two transactions, and why it is there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Edge {
    /// The number of the earlier transaction.
    pub from: usize,
    /// The number of the later one.
    pub to: usize,
    /// The reason for the edge.
    pub dependency: Dependency,
}

/// The reason why one transaction must follow another.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Dependency {
    /// `ww`: it appended next, or later, to the same list.
    WriteWrite {
        /// The list.
        key: Value,
        /// What the earlier one appended.
        before: Value,
        /// What the later one appended.
        after: Value,
    },
    /// `wr`: it read what the earlier one appended.
    WriteRead {
        /// The list.
        key: Value,
        /// The element.
        value: Value,
    },
    /// `rw`: it appended what the earlier one did not see yet.
    ReadWrite {
        /// The list.
        key: Value,
        /// What the earlier one saw.
        read: Vec<Value>,
        /// What the later one appended.
        value: Value,
    },
    /// Its client called it later.
    Session {
        /// The client of both transactions.
        client: u64,
    },
    /// It was called after the earlier one had returned.
    RealTime {
        /// When the earlier one returned.
        returned: u64,
        /// When the later one was called.
        called: u64,
    },
}

impl Dependency {
    /// `ww`, `wr`, `rw`, `process` or `realtime`.
    pub fn name(&self) -> &'static str {
        match self {
            Dependency::WriteWrite { .. } => "ww",
            Dependency::WriteRead { .. } => "wr",
            Dependency::ReadWrite { .. } => "rw",
            Dependency::Session { .. } => "process",
            Dependency::RealTime { .. } => "realtime",
        }
    }
}

impl fmt::Display for Edge {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Edge { from, to, dependency } = self;
        match dependency {
            Dependency::WriteWrite { key, before, after } => {
                write!(f, "T{from} appended {before} to {}, and T{to} appended {after} next", Name(key))
            }
            Dependency::WriteRead { key, value } => {
                write!(f, "T{from} appended {value} to {}, and T{to} read it", Name(key))
            }
            Dependency::ReadWrite { key, read, value } => {
                write!(f, "T{from} read {} as {} before T{to} appended {value}", Name(key), Shown(read))
            }
            Dependency::Session { client } => write!(f, "client {client} called T{to} after T{from}"),
            Dependency::RealTime { returned, called } => {
                write!(f, "T{from} had returned at {returned} before T{to} was called at {called}")
            }
        }
    }
}

impl Versions<'_> {
    /// Returns all dependencies between transactions that took effect.
    pub(super) fn dependencies(&self) -> Graph {
        let mut graph = GraphBuilder::new(self.history.len() as u32);
        // For each list, the junction that leads to its unread appends, if it has any.
        let ends: Vec<Option<u32>> =
            self.lists.iter().map(|list| self.order_appends(list, &mut graph)).collect();
        for reader in self.live() {
            for (number, operation) in self.operations(reader) {
                let list = &self.lists[number as usize];
                if !list.is_broken
                    && let Operation::Read { list: Some(read), .. } = operation
                {
                    self.place_read(list, reader, read.len(), ends[number as usize], &mut graph);
                }
            }
        }

        self.order_sessions(&mut graph);
        self.order_times(&mut graph);
        graph.finish()
    }

    /// Orders the appends to a list: first those that were read, then those that no transaction read. The
    /// longest list that was read begins the whole list, so the unread ones came later. Returns the junction
    /// before these.
    fn order_appends(&self, list: &List<'_>, graph: &mut GraphBuilder) -> Option<u32> {
        if list.is_broken {
            return None;
        }

        // Chain the writers of the appends that were read, in the order of the list.
        let mut last = None;
        for &writer in list.writers.iter().filter(|&&writer| self.is_live[writer as usize]) {
            if let Some(last) = last.filter(|&last| last != writer) {
                graph.arc(last, writer, Kinds::WW);
            }
            last = Some(writer);
        }

        // Unread appends follow that chain, in an unknown order among themselves.
        if let Some(last) = last {
            for &later in list.unread.iter().filter(|&&later| later != last) {
                graph.arc(last, later, Kinds::WW);
            }
        }
        if list.unread.is_empty() {
            return None;
        }

        // A reader of the whole list precedes all unread appends. With a junction, that takes one arc per
        // reader.
        let end = graph.junction();
        for &later in &list.unread {
            graph.arc(end, later, Kinds::FREE);
        }
        Some(end)
    }

    /// Puts a reader after the append that it saw last, and before the next one. A reader that saw its own
    /// append last is placed by that append.
    fn place_read(
        &self,
        list: &List<'_>,
        reader: u32,
        length: usize,
        end: Option<u32>,
        graph: &mut GraphBuilder,
    ) {
        if let Some(&writer) = length.checked_sub(1).and_then(|last| list.writers.get(last)) {
            if writer == reader {
                return;
            }
            if self.is_live[writer as usize] {
                graph.arc(writer, reader, Kinds::WR);
            }
        }

        // The reader missed the next append, which is an anti-dependency. If it saw the whole known order, it
        // missed the unread appends. Its own appends do not count.
        let later = list.writers[length..].iter().find(|&&writer| self.is_live[writer as usize]);
        match (later, end) {
            (Some(&next), _) if next != reader => graph.arc(reader, next, Kinds::RW),
            (None, Some(end)) if list.unread != [reader] => graph.arc(reader, end, Kinds::RW),
            _ => {}
        }
    }

    /// Links each transaction to all later ones of its client, through a chain of junctions.
    fn order_sessions(&self, graph: &mut GraphBuilder) {
        let client = |number: u32| self.history.transactions()[number as usize].client;
        let mut in_turn = self.history.by_client();
        in_turn.retain(|&number| self.is_live[number as usize]);

        let mut junction = None;
        for pair in in_turn.windows(2) {
            if client(pair[0]) != client(pair[1]) {
                junction = None;
                continue;
            }
            let next = graph.junction();
            graph.arc(pair[0], next, Kinds::SESSION);
            graph.arc(next, pair[1], Kinds::FREE);
            if let Some(junction) = junction.replace(next) {
                graph.arc(junction, next, Kinds::FREE);
            }
        }
    }

    /// Adds a chain of junctions, one for each return, and links each call to the last return before it.
    fn order_times(&self, graph: &mut GraphBuilder) {
        let mut latest = None;
        for (_, event, number) in real_time(self.history, self.live()) {
            if event == Event::Return {
                let junction = graph.junction();
                graph.arc(number, junction, Kinds::REAL_TIME);
                if let Some(latest) = latest.replace(junction) {
                    graph.arc(latest, junction, Kinds::FREE);
                }
            } else if let Some(latest) = latest {
                graph.arc(latest, number, Kinds::FREE);
            }
        }
    }

    /// Returns a dependency of this kind, with its reason. The graph does not store reasons, since only the
    /// few edges of reported cycles need one.
    pub(super) fn edge(&self, from: u32, to: u32, kind: Kinds) -> Edge {
        let [earlier, later] = [from, to].map(|number| &self.history.transactions()[number as usize]);
        let dependency = match kind {
            Kinds::WW => self.appends(to).find_map(|(list, value)| self.append_before(list, from, value)),
            Kinds::WR => self.reads(to).find_map(|(list, read)| {
                let value = read.last()?;
                let append = list.append_of(value)?;
                (append.transaction == from)
                    .then(|| Dependency::WriteRead { key: list.key.clone(), value: value.clone() })
            }),
            Kinds::RW => self.reads(from).find_map(|(list, read)| self.append_after(list, to, read)),
            Kinds::SESSION => Some(Dependency::Session { client: later.client }),
            _ => None,
        };

        let real_time =
            Dependency::RealTime { returned: earlier.returned.unwrap_or(u64::MAX), called: later.call };
        Edge { from: from as usize, to: to as usize, dependency: dependency.unwrap_or(real_time) }
    }

    fn appends(&self, transaction: u32) -> impl Iterator<Item = (&List<'_>, &Value)> {
        self.operations(transaction).filter_map(|(list, operation)| match operation {
            Operation::Append { value, .. } => Some((&self.lists[list as usize], value)),
            Operation::Read { .. } => None,
        })
    }

    fn reads(&self, transaction: u32) -> impl Iterator<Item = (&List<'_>, &[Value])> {
        self.operations(transaction).filter_map(|(list, operation)| match operation {
            Operation::Read { list: Some(read), .. } => Some((&self.lists[list as usize], &read[..])),
            _ => None,
        })
    }

    /// Returns the live append before this one, if that transaction made it.
    fn append_before(&self, list: &List<'_>, from: u32, after: &Value) -> Option<Dependency> {
        let position = list.append_of(after)?.position.map_or(list.writers.len(), |at| at as usize);
        let is_live = |index: &usize| self.is_live[list.writers[*index] as usize];
        let index = (0..position).rev().find(is_live).filter(|&index| list.writers[index] == from)?;
        let before = list.order[index].clone();
        Some(Dependency::WriteWrite { key: list.key.clone(), before, after: after.clone() })
    }

    /// Returns the live append that comes after what was read, if that transaction made it.
    fn append_after(&self, list: &List<'_>, to: u32, read: &[Value]) -> Option<Dependency> {
        let is_live = |index: &usize| self.is_live[list.writers[*index] as usize];
        let value = match (read.len()..list.writers.len()).find(is_live) {
            Some(index) if list.writers[index] == to => &list.order[index],
            Some(_) => return None,
            None => self.appends(to).find_map(|(other, value)| {
                let is_unread = list.append_of(value)?.position.is_none();
                (std::ptr::eq(other, list) && is_unread).then_some(value)
            })?,
        };
        Some(Dependency::ReadWrite { key: list.key.clone(), read: read.to_vec(), value: value.clone() })
    }
}

/// Calls sort before returns, so that equal times count as concurrent.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Event {
    Call,
    Return,
}

/// Returns the calls of these transactions, and the returns of the committed ones, in time order.
pub(super) fn real_time(
    history: &TransactionHistory,
    live: impl Iterator<Item = u32>,
) -> Vec<(u64, Event, u32)> {
    let mut events = Vec::new();
    for number in live {
        let transaction = &history.transactions()[number as usize];
        events.push((transaction.call, Event::Call, number));
        if transaction.status == Status::Committed
            && let Some(time) = transaction.returned
        {
            events.push((time, Event::Return, number));
        }
    }
    events.sort_unstable();
    events
}
