//! Checks a register whose writes all write different values (Gibbons & Korach 1997, §4).
//!
//! A write and the reads that saw it are a *cluster*, and follow one another in any linearization. So cluster
//! A must come before B when something in A returns before something in B is called:
//! `A.first_return < B.last_call`. A linearization exists if and only if no two clusters must each come
//! before the other.
//!
//! Call the time between a cluster's first return and last call its zone: *forward* when the return comes
//! first (the value is certainly there throughout), *backward* otherwise. Then the conflicts are two forward
//! zones that overlap, and a backward zone within a forward one.
use super::{Operations, Shortcut};
use crate::{
    distinct,
    function::Function,
    hash::{FastMap, FastSet},
    history::{Answer, Class, Packed},
    symbol::Symbol,
};

struct Cluster {
    /// `None` for the first cluster, which is that of the initial value.
    write: Option<u32>,
    first_return: u64,
    first_to_return: u32,
    /// `None` while the cluster has only the implicit write of the initial value.
    last_call: Option<u64>,
    last_called: u32,
}

pub(super) fn try_decide(operations: Operations<'_>) -> Shortcut {
    let Some(clusters) = Clusters::new(operations) else { return Shortcut::DoesNotApply };
    if let Some(core) = clusters.impossible_read() {
        return Shortcut::Core(core);
    }
    let zones = clusters.zones();
    match clusters.conflict(&zones) {
        Some(core) => Shortcut::Core(core),
        None => Shortcut::Order(clusters.order(&zones)),
    }
}

/// Returns the first operation of a register or a key that found a value that no operation writes: no search
/// is needed for that. Keys with appends or increments are skipped, because these make values that no
/// operation names.
pub(super) fn unwritten(operations: Operations<'_>) -> Option<u32> {
    let mut written = FastSet::from_iter([operations.history.initial_symbol()]);
    for (_, operation) in operations.iter() {
        match operation.class.function {
            Function::Append => return None,
            function if function.counts() => return None,
            Function::Delete => {
                written.insert(Symbol::NONE);
            }
            _ => written.extend(operation.class.put()),
        }
    }

    let found = |class: Class| match (class.function, class.answer) {
        (Function::Read | Function::Get, Answer::Value(found)) => Some(found),
        (Function::Cas, Answer::Bool(true)) => Some(class.arguments[0]),
        _ => None,
    };
    let is_unwritten = |(_, operation): &(u32, &Packed)| {
        found(operation.class).is_some_and(|found| !written.contains(&found))
    };
    operations.iter().find(is_unwritten).map(|(local, _)| local)
}

struct Clusters<'a> {
    operations: Operations<'a>,
    /// The first cluster is that of the initial value.
    clusters: Vec<Cluster>,
    /// The cluster of each operation; `DROPPED` for a write without a response that no operation read.
    of: Vec<u32>,
    /// A read of a value that no operation wrote.
    unwritten: Option<u32>,
}

const DROPPED: u32 = u32::MAX;

impl<'a> Clusters<'a> {
    /// Returns `None` if a value was written twice, or an operation is neither a read nor a write.
    fn new(operations: Operations<'a>) -> Option<Self> {
        let start = operations.history.initial_symbol();
        let first =
            Cluster { write: None, first_return: 0, first_to_return: 0, last_call: None, last_called: 0 };
        let count = operations.numbers.len();
        let mut clusters = Clusters {
            operations,
            clusters: Vec::with_capacity(count / 2 + 1),
            of: vec![DROPPED; count],
            unwritten: None,
        };
        clusters.clusters.push(first);

        let mut numbers = Numbers::with_room_for(count);
        numbers.insert(start, 0);
        for (local, operation) in operations.iter() {
            match operation.class.function {
                Function::Write | Function::Put => {
                    let number = clusters.clusters.len() as u32;
                    if !numbers.insert(operation.class.arguments[0], number) {
                        return None;
                    }
                    clusters.of[local as usize] = number;
                    clusters.clusters.push(Cluster::of(local, operation));
                }
                Function::Read | Function::Get => {}
                _ => return None,
            }
        }

        for (local, operation) in operations.iter() {
            if let (Function::Read | Function::Get, Answer::Value(value)) =
                (operation.class.function, operation.class.answer)
            {
                match numbers.get(value) {
                    Some(number) => {
                        clusters.of[local as usize] = number;
                        clusters.clusters[number as usize].add(local, operation);
                    }
                    None => clusters.unwritten = clusters.unwritten.or(Some(local)),
                }
            }
        }

        clusters.drop_unread();
        Some(clusters)
    }

    /// Drops writes without a response whose value no operation read, as if they had not taken effect.
    fn drop_unread(&mut self) {
        for cluster in &self.clusters {
            if let Some(write) = cluster.write
                && cluster.first_return == u64::MAX
                && self.operations.get(write).is_open()
            {
                self.of[write as usize] = DROPPED;
            }
        }
    }

    /// Finds a read of a value that was never written, or not yet.
    fn impossible_read(&self) -> Option<Vec<u32>> {
        if let Some(read) = self.unwritten {
            return Some(vec![read]);
        }
        let mut reads = self.operations.iter().filter(|(local, _)| self.of[*local as usize] != DROPPED);
        reads.find_map(|(local, read)| {
            let write = self.clusters[self.of[local as usize] as usize].write?;
            (read.returned < self.operations.get(write).call).then(|| vec![write, local])
        })
    }

    /// Finds two clusters that must each come before the other, and returns the operations that show it.
    fn conflict(&self, zones: &[Zone]) -> Option<Vec<u32>> {
        let (initial, rest) = self.clusters.split_first().expect("the initial value has a cluster");
        // The initial value precedes every write. So no operation of another cluster may have returned before
        // a read of the initial value was called.
        if let Some(last_call) = initial.last_call
            && let Some(earlier) = rest.iter().find(|cluster| cluster.first_return < last_call)
        {
            return Some(core([initial, earlier]));
        }

        let mut forward: Option<&Cluster> = None;
        for zone in zones {
            // Zones are sorted, so the latest forward zone must precede this cluster. If this cluster must
            // also precede it, the two conflict.
            let cluster = &self.clusters[zone.cluster as usize];
            if let Some(earlier) = forward.filter(|earlier| cluster.must_precede(earlier)) {
                return Some(core([earlier, cluster]));
            }
            if zone.is_forward {
                forward = Some(cluster);
            }
        }
        None
    }

    /// Returns the sorted zones of all clusters but the first and the dropped ones. A forward zone is sorted
    /// by its start, and a backward zone by its first moment outside all forward zones.
    fn zones(&self) -> Vec<Zone> {
        let mut zones = Vec::with_capacity(self.clusters.len());
        for (number, cluster) in (0..).zip(&self.clusters) {
            if let (Some(write), Some(last_call)) = (cluster.write, cluster.last_call)
                && self.of[write as usize] != DROPPED
            {
                let is_forward = cluster.first_return < last_call;
                zones.push(Zone { moment: cluster.first_return.min(last_call), is_forward, cluster: number });
            }
        }
        let key = |zone: &Zone| (zone.moment, zone.is_forward, zone.cluster);
        sort_nearly_sorted(&mut zones, key);

        let mut end_of_forward = 0;
        let mut moved = false;
        for zone in &mut zones {
            if zone.is_forward {
                end_of_forward =
                    end_of_forward.max(self.clusters[zone.cluster as usize].last_call.unwrap_or(0));
            } else if zone.moment < end_of_forward {
                // The backward zone begins within the forward zone, so it must take effect after it. If it
                // ends too soon, they conflict.
                zone.moment = end_of_forward;
                moved = true;
            }
        }
        if moved {
            sort_nearly_sorted(&mut zones, key);
        }
        zones
    }

    fn order(&self, zones: &[Zone]) -> Vec<u32> {
        // Count first, so that each cluster's operations land in its part of the order.
        let mut offsets = vec![0_usize; self.clusters.len() + 1];
        for &cluster in self.of.iter().filter(|&&cluster| cluster != DROPPED) {
            offsets[cluster as usize] += 1;
        }
        let mut next = std::mem::take(&mut offsets[0]);
        for zone in zones {
            next += std::mem::replace(&mut offsets[zone.cluster as usize], next);
        }

        // Each cluster has its write first, and then its reads in call order.
        let mut order = vec![0; next];
        for cluster in &self.clusters {
            if let Some(write) = cluster.write.filter(|write| self.of[*write as usize] != DROPPED) {
                let index = &mut offsets[self.of[write as usize] as usize];
                order[*index] = write;
                *index += 1;
            }
        }
        for (local, &cluster) in (0..).zip(&self.of) {
            if cluster != DROPPED && self.clusters[cluster as usize].write != Some(local) {
                let index = &mut offsets[cluster as usize];
                order[*index] = local;
                *index += 1;
            }
        }
        order
    }
}

/// Sorts by insertion. Clusters are in the order of their writes' calls, so a zone usually moves at most one
/// position per client. Otherwise this falls back to an ordinary sort.
fn sort_nearly_sorted<K: Ord>(zones: &mut [Zone], key: impl Fn(&Zone) -> K) {
    let mut steps = 16 * zones.len();
    for end in 1..zones.len() {
        let mut index = end;
        while index > 0 && key(&zones[index]) < key(&zones[index - 1]) {
            zones.swap(index, index - 1);
            index -= 1;
            steps -= 1;
            if steps == 0 {
                return zones.sort_unstable_by_key(key);
            }
        }
    }
}

/// The cluster of each value: a table for small numbers, a map for everything else.
struct Numbers {
    table: Vec<u32>,
    map: FastMap<u32, u32>,
}

impl Numbers {
    fn with_room_for(values: usize) -> Self {
        Numbers { table: vec![DROPPED; 2 * values], map: FastMap::default() }
    }

    /// Returns false if the value has a cluster.
    fn insert(&mut self, value: Symbol, cluster: u32) -> bool {
        match self.table.get_mut(value.0 as usize) {
            Some(slot) => std::mem::replace(slot, cluster) == DROPPED,
            None => self.map.insert(value.0, cluster).is_none(),
        }
    }

    fn get(&self, value: Symbol) -> Option<u32> {
        match self.table.get(value.0 as usize) {
            Some(&cluster) => (cluster != DROPPED).then_some(cluster),
            None => self.map.get(&value.0).copied(),
        }
    }
}

struct Zone {
    moment: u64,
    is_forward: bool,
    cluster: u32,
}

impl Cluster {
    fn of(local: u32, write: &Packed) -> Self {
        Cluster {
            write: Some(local),
            first_return: write.returned,
            first_to_return: local,
            last_call: Some(write.call),
            last_called: local,
        }
    }

    fn add(&mut self, local: u32, read: &Packed) {
        if self.write.is_some() && read.returned < self.first_return {
            self.first_return = read.returned;
            self.first_to_return = local;
        }
        if self.last_call.is_none_or(|last| last < read.call) {
            self.last_call = Some(read.call);
            self.last_called = local;
        }
    }

    fn must_precede(&self, other: &Cluster) -> bool {
        other.last_call.is_some_and(|last_call| self.first_return < last_call)
    }
}

/// Returns the operations that make two clusters precede each other, and their writes.
fn core(clusters: [&Cluster; 2]) -> Vec<u32> {
    let mut core = Vec::with_capacity(6);
    for cluster in clusters {
        core.extend(cluster.write);
        if cluster.write.is_some() {
            core.push(cluster.first_to_return);
        }
        core.push(cluster.last_called);
    }
    distinct(core)
}
