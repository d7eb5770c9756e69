//! Searches for an order of each register's writes that creates no cycle that a model proscribes.
//!
//! A read orders its writer before its reader. Of two writers of a register, one comes first, and the readers
//! of its value precede the second. So if one of the two orders would close a cycle, the other must hold
//! (Papadimitriou 1979 calls this a polygraph). The remaining pairs are first tried in a topological order of
//! the transactions, and then pair by pair.
//!
//! Snapshot isolation allows a cycle in which two `rw` follow each other (Cerone & Gotsman 2016). To hide
//! such cycles, each transaction has a second node: every `rw` edge ends at a second node, and no `rw` edge
//! leaves one.
//!
//! Estimates of when each transaction took effect break the ties in topological orders.
mod cycle;

use std::{cmp::Reverse, collections::BinaryHeap};

use super::{has_snapshots, reads::Registers};
use crate::{
    Options,
    transactions::{
        Anomaly, AnomalyKind, Level, Model, Order, Status,
        dependencies::{Event, real_time},
        graph::Kinds,
        model::weakest_level,
    },
};

pub(super) enum Found {
    /// Some order has no such cycle.
    Order,
    /// Each order has such a cycle, and this is one of them.
    Cycle(Anomaly),
    /// The search reached its limit.
    Unknown,
}

/// An edge, and the register that it is about.
#[derive(Clone, Copy, Debug)]
struct Arc {
    to: u32,
    kind: Kinds,
    /// The register's index. Session and real-time edges concern no register, and have 0.
    key: u32,
}

/// Two transactions that write to the same register, of which one does so first.
#[derive(Clone, Copy, Debug)]
struct Pair {
    key: u32,
    /// Places among the versions of the register.
    versions: [u32; 2],
}

/// The maximum size of the reachability table, in bits: 128 MiB.
const MAX_REACH_BITS: u64 = 1 << 30;
/// The maximum number of pairs that are examined one by one.
const MAX_PAIRS: usize = 3_000_000;
/// The maximum number of branchings, each of which tries both orders of a pair that no cycle forces.
const MAX_TRIES: usize = 200;
/// The maximum number of pairs that all branchings together examine, so that the search ends within seconds.
const MAX_WORK: usize = 12_000_000;

/// The bounds of a search, and how much of them is left.
struct Budget<'a> {
    tries: usize,
    options: &'a Options,
}

pub(super) fn find(registers: &Registers<'_>, model: Model, options: &Options) -> Found {
    if !options.has_time() {
        return Found::Unknown;
    }

    let graph = Precedence::new(registers, model);
    if graph.sorted_nodes(&registers.moments[0]).is_none() {
        return Found::Cycle(graph.cycle(options));
    }
    if !has_snapshots(model.level) {
        // The level proscribes no cycle with an `rw`, so any order of the writes that the graph allows will
        // do.
        return Found::Order;
    }

    // A stale read needs no table of pairs, and so is found at any size.
    if model.order == Order::RealTime {
        let mut graph = graph.clone();
        for key in 0..registers.keys.len() as u32 {
            graph.add_later_writes(key);
        }
        if graph.sorted_nodes(&registers.moments[0]).is_none() {
            return Found::Cycle(named_for(graph.cycle(options), model));
        }
    }

    let pairs_of = |versions: usize| versions * versions.saturating_sub(1) / 2;
    let count = registers.keys.iter().map(|key| pairs_of(key.versions.len())).sum::<usize>();
    if count > MAX_PAIRS || options.exceeded(count * size_of::<Pair>()).is_some() {
        return Found::Unknown;
    }

    let pairs = (0..).zip(&registers.keys).flat_map(|(key, register)| {
        let versions = register.versions.len() as u32;
        (0..versions)
            .flat_map(move |one| (one + 1..versions).map(move |other| Pair { key, versions: [one, other] }))
    });
    let mut budget = Budget { tries: MAX_TRIES.min(MAX_WORK / count.max(1)), options };
    match graph.decide(pairs.collect(), &mut budget) {
        Found::Cycle(anomaly) => Found::Cycle(named_for(anomaly, model)),
        found => found,
    }
}

/// Names the anomaly when every order of the writes has a cycle. Weaker models hold, so some order has no
/// cycle that they proscribe. The anomaly therefore gets this model's own kind, even if this cycle is worse.
fn named_for(anomaly: Anomaly, model: Model) -> Anomaly {
    let order = model.order;
    let kind = match (model.level, anomaly.kind) {
        (Level::SnapshotIsolation, AnomalyKind::GNonadjacent(_)) => AnomalyKind::GNonadjacent(order),
        (Level::SnapshotIsolation, _) => AnomalyKind::GSingle(order),
        (Level::Serializable, _) => AnomalyKind::G2(order),
        (_, kind) => kind,
    };
    Anomaly { kind, ..anomaly }
}

/// The precedence graph. Nodes are the transactions, then their second nodes if they have one, then
/// junctions: places in time, and one for each register before its first write.
#[derive(Clone)]
struct Precedence<'a> {
    registers: &'a Registers<'a>,
    model: Model,
    transactions: u32,
    arcs: Vec<Vec<Arc>>,
}

impl<'a> Precedence<'a> {
    /// Builds the graph of the edges that the model requires under every order of the writes.
    fn new(registers: &'a Registers<'a>, model: Model) -> Self {
        let transactions = registers.history.len() as u32;
        // Under snapshot isolation, each transaction has a second node.
        let nodes = if model.level == Level::SnapshotIsolation { 2 * transactions } else { transactions };
        let mut graph = Precedence { registers, model, transactions, arcs: vec![Vec::new(); nodes as usize] };

        // Above read uncommitted, a reader comes after the writer of what it read.
        if model.level > Level::ReadUncommitted {
            for (key, register) in (0..).zip(&registers.keys) {
                for version in &register.versions {
                    for &reader in &version.readers {
                        graph.add(version.writer, reader, Kinds::WR, key);
                    }
                }
            }
        }
        if has_snapshots(model.level) {
            for key in 0..registers.keys.len() as u32 {
                graph.add_first_reads(key);
            }
        }
        if model.order >= Order::Session {
            graph.add_sessions();
        }
        if model.order == Order::RealTime {
            graph.add_times();
        }
        graph
    }

    /// Returns where an `rw` to this transaction ends.
    fn second(&self, transaction: u32) -> u32 {
        let has_second = self.model.level == Level::SnapshotIsolation;
        if has_second { self.transactions + transaction } else { transaction }
    }

    fn arc(&mut self, from: u32, to: u32, kind: Kinds, key: u32) {
        self.arcs[from as usize].push(Arc { to, kind, key });
    }

    fn junction(&mut self) -> u32 {
        self.arcs.push(Vec::new());
        self.arcs.len() as u32 - 1
    }

    /// Adds an edge from `from` to `to`, which is a transaction or a junction.
    fn add(&mut self, from: u32, to: u32, kind: Kinds, key: u32) {
        if kind == Kinds::RW {
            self.arc(from, self.second(to), kind, key);
            return;
        }
        self.arc(from, to, kind, key);
        // Any edge other than an `rw` may follow an `rw`, so it also leaves from the second node.
        let second = self.second(from);
        if second != from {
            self.arc(second, to, kind, key);
        }
    }

    /// Orders the readers of a register's initial value before all its writers.
    fn add_first_reads(&mut self, key: u32) {
        let register = &self.registers.keys[key as usize];
        let readers = &register.first_readers;
        let versions = &register.versions;
        let writes = |reader: u32| versions.binary_search_by_key(&reader, |version| version.writer).is_ok();

        let junction = self.junction();
        for version in versions {
            self.arc(junction, self.second(version.writer), Kinds::FREE, key);
        }

        for &reader in readers {
            // Through the junction, a reader that also writes would precede itself, so it gets direct edges.
            if writes(reader) {
                for version in versions.iter().filter(|version| version.writer != reader) {
                    self.add(reader, version.writer, Kinds::RW, key);
                }
            } else {
                self.arc(reader, junction, Kinds::RW, key);
            }
        }
    }

    /// Orders the readers of each version before the writers that were called after its writer had returned.
    fn add_later_writes(&mut self, key: u32) {
        let transactions = self.registers.history.transactions();
        let versions = &self.registers.keys[key as usize].versions;
        let call_of = |transaction: u32| (transactions[transaction as usize].call, transaction);
        let mut writers: Vec<_> = versions.iter().map(|version| call_of(version.writer)).collect();
        writers.sort_unstable();

        // Each junction leads to its own writer, and to all that were called later.
        let junctions: Vec<u32> = writers.iter().map(|_| self.junction()).collect();
        for (&junction, &(_, writer)) in junctions.iter().zip(&writers) {
            self.arc(junction, self.second(writer), Kinds::FREE, key);
        }
        for pair in junctions.windows(2) {
            self.arc(pair[0], pair[1], Kinds::FREE, key);
        }

        for version in versions {
            let writer = &transactions[version.writer as usize];
            let (Status::Committed, Some(returned)) = (writer.status, writer.returned) else { continue };
            let first_later = writers.partition_point(|&(call, _)| call <= returned);
            for &reader in &version.readers {
                // A reader that also writes must not lead to itself, so it gets a direct edge to the first.
                let own = writers.binary_search(&call_of(reader)).ok().filter(|&own| own >= first_later);
                if own.is_some_and(|own| own > first_later) {
                    self.add(reader, writers[first_later].1, Kinds::RW, key);
                }
                if let Some(&junction) = junctions.get(own.map_or(first_later, |own| own + 1)) {
                    self.arc(reader, junction, Kinds::RW, key);
                }
            }
        }
    }

    fn add_sessions(&mut self) {
        let client = |number: u32| self.registers.history.transactions()[number as usize].client;
        let mut by_client = self.registers.history.by_client();
        by_client.retain(|&number| self.registers.is_live[number as usize]);
        for pair in by_client.windows(2).filter(|pair| client(pair[0]) == client(pair[1])) {
            self.add(pair[0], pair[1], Kinds::SESSION, 0);
        }
    }

    /// Adds a chain of junctions, one for each return, and links each call to the last return before it.
    fn add_times(&mut self) {
        let mut latest = None;
        for (_, event, number) in real_time(self.registers.history, self.registers.live()) {
            if event == Event::Return {
                let junction = self.junction();
                self.add(number, junction, Kinds::REAL_TIME, 0);
                if let Some(latest) = latest.replace(junction) {
                    self.arc(latest, junction, Kinds::FREE, 0);
                }
            } else if let Some(latest) = latest {
                self.arc(latest, number, Kinds::FREE, 0);
            }
        }
    }

    /// Sorts the nodes topologically, and breaks ties by `moments`, the estimates of when the transactions
    /// took effect. Returns `None` if there is a cycle.
    fn sorted_nodes(&self, moments: &[u64]) -> Option<Vec<u32>> {
        let mut in_degree = vec![0_u32; self.arcs.len()];
        for arc in self.arcs.iter().flatten() {
            in_degree[arc.to as usize] += 1;
        }

        // Second nodes and junctions are not transactions, and come as early as possible.
        let moment = |node: u32| moments.get(node as usize).copied().unwrap_or(0);
        let mut free: BinaryHeap<Reverse<(u64, u32)>> = BinaryHeap::new();
        let is_free = |&node: &u32| in_degree[node as usize] == 0;
        free.extend((0..self.arcs.len() as u32).filter(is_free).map(|node| Reverse((moment(node), node))));

        let mut sorted_nodes = Vec::with_capacity(self.arcs.len());
        while let Some(Reverse((_, node))) = free.pop() {
            sorted_nodes.push(node);
            for arc in &self.arcs[node as usize] {
                let in_degree = &mut in_degree[arc.to as usize];
                *in_degree -= 1;
                if *in_degree == 0 {
                    free.push(Reverse((moment(arc.to), arc.to)));
                }
            }
        }
        (sorted_nodes.len() == self.arcs.len()).then_some(sorted_nodes)
    }

    /// Puts the first version of a pair before the second, or the other way round.
    fn order_pair(&mut self, Pair { key, versions: [one, other] }: Pair, is_first: bool) {
        let (earlier, later) = if is_first { (one, other) } else { (other, one) };
        let versions = &self.registers.keys[key as usize].versions;
        let earlier = &versions[earlier as usize];
        let later = versions[later as usize].writer;
        self.add(earlier.writer, later, Kinds::WW, key);
        for &reader in earlier.readers.iter().filter(|&&reader| reader != later) {
            self.add(reader, later, Kinds::RW, key);
        }
    }

    /// Orders the `open` pairs: first those that a cycle forces, then all by guessing, and finally by
    /// branching on one pair.
    fn decide(mut self, mut open: Vec<Pair>, budget: &mut Budget<'_>) -> Found {
        let mut has_reach_table = true;
        // Each forced pair adds edges, which may force further pairs.
        loop {
            if !budget.options.has_time() {
                return Found::Unknown;
            }
            let Some(sorted_nodes) = self.sorted_nodes(&self.registers.moments[0]) else {
                return Found::Cycle(self.cycle(budget.options));
            };
            let Some(reach) = Reach::new(&self, &sorted_nodes) else {
                has_reach_table = false;
                break;
            };

            let before = open.len();
            let mut contradiction = None;
            let mut forced = Vec::new();
            open.retain(|&pair| {
                let [first_closes, second_closes] =
                    [true, false].map(|is_first| self.closes_cycle(&reach, pair, is_first));
                if first_closes && second_closes {
                    contradiction = contradiction.or(Some(pair));
                }
                if first_closes || second_closes {
                    // If the reverse order closes a cycle, the pair's first version must come first, and
                    // otherwise last.
                    forced.push((pair, second_closes));
                }
                !first_closes && !second_closes
            });

            // Both orders of this pair close a cycle, so the edges chosen so far allow no solution. Report
            // the milder cycle.
            if let Some(pair) = contradiction {
                let [one, other] = [true, false].map(|is_first| {
                    let mut ordered = self.clone();
                    ordered.order_pair(pair, is_first);
                    ordered.cycle(budget.options)
                });
                return Found::Cycle(milder(one, other));
            }

            for (pair, is_first) in forced {
                self.order_pair(pair, is_first);
            }
            if open.len() == before {
                break;
            }
        }
        if open.is_empty() {
            return Found::Order;
        }

        // An estimate of when the transactions took effect often orders all remaining pairs without a cycle.
        let mut guesses = Vec::new();
        for moments in &self.registers.moments {
            guesses = self.guessed(&open, moments);
            let mut guessed = self.clone();
            for &(pair, is_first) in &guesses {
                guessed.order_pair(pair, is_first);
            }
            if guessed.sorted_nodes(moments).is_some() {
                return Found::Order;
            }
        }

        if budget.tries == 0 || !has_reach_table {
            return Found::Unknown;
        }
        budget.tries -= 1;
        let (pair, is_first) = guesses[0];
        self.branch(pair, is_first, open.split_off(1), budget)
    }

    /// Tries both orders of one pair, beginning with the guessed one, and decides the `rest` for each.
    fn branch(mut self, pair: Pair, is_first: bool, rest: Vec<Pair>, budget: &mut Budget<'_>) -> Found {
        let mut guessed = self.clone();
        guessed.order_pair(pair, is_first);
        let found = match guessed.decide(rest.clone(), budget) {
            Found::Cycle(found) => found,
            found => return found,
        };

        self.order_pair(pair, !is_first);
        match self.decide(rest, budget) {
            Found::Cycle(other) => Found::Cycle(milder(found, other)),
            other => other,
        }
    }

    /// Guesses the order of each pair from a topological order of the graph, with ties broken by `moments`.
    fn guessed(&self, open: &[Pair], moments: &[u64]) -> Vec<(Pair, bool)> {
        let mut ranks = vec![0_u32; self.arcs.len()];
        let sorted_nodes = self.sorted_nodes(moments).unwrap_or_default();
        for (rank, node) in (0..).zip(sorted_nodes) {
            ranks[node as usize] = rank;
        }

        let is_first = |pair: &Pair| {
            let versions = &self.registers.keys[pair.key as usize].versions;
            let [one, other] = pair.versions.map(|version| ranks[versions[version as usize].writer as usize]);
            one < other
        };
        open.iter().map(|pair| (*pair, is_first(pair))).collect()
    }

    /// Returns whether one of the edges that `order_pair` would add closes a cycle.
    fn closes_cycle(&self, reach: &Reach, Pair { key, versions }: Pair, is_first: bool) -> bool {
        let [one, other] = versions;
        let (earlier, later) = if is_first { (one, other) } else { (other, one) };
        let versions = &self.registers.keys[key as usize].versions;
        let earlier = &versions[earlier as usize];
        let later = versions[later as usize].writer;
        let mut readers = earlier.readers.iter().filter(|&&reader| reader != later);
        reach.leads(later, earlier.writer)
            || reach.leads(later, self.second(earlier.writer))
            || readers.any(|&reader| reach.leads(self.second(later), reader))
    }
}

/// Returns the cycle that fewer models proscribe.
fn milder(one: Anomaly, other: Anomaly) -> Anomaly {
    let weight = |anomaly: &Anomaly| (weakest_level(anomaly.kind), anomaly.kind.order());
    if weight(&one) < weight(&other) { other } else { one }
}

/// Which transactions each node leads to, one bit for each.
struct Reach {
    words: usize,
    rows: Vec<u64>,
}

impl Reach {
    /// Returns `None` if the table would be too large.
    fn new(graph: &Precedence<'_>, sorted_nodes: &[u32]) -> Option<Reach> {
        let columns = graph.second(graph.transactions.saturating_sub(1)) as usize + 1;
        let words = columns.div_ceil(64);
        if (words * 64 * graph.arcs.len()) as u64 > MAX_REACH_BITS {
            return None;
        }

        let mut reach = Reach { words, rows: vec![0; words * graph.arcs.len()] };
        for &node in sorted_nodes.iter().rev() {
            let mut row = vec![0; words];
            for arc in &graph.arcs[node as usize] {
                let to = arc.to as usize;
                let theirs = &reach.rows[to * words..(to + 1) * words];
                for (word, theirs) in row.iter_mut().zip(theirs) {
                    *word |= theirs;
                }
                if to < columns {
                    row[to / 64] |= 1 << (to % 64);
                }
            }
            let start = node as usize * words;
            reach.rows[start..start + words].copy_from_slice(&row);
        }
        Some(reach)
    }

    fn leads(&self, from: u32, to: u32) -> bool {
        self.rows[from as usize * self.words + to as usize / 64] >> (to % 64) & 1 == 1
    }
}
