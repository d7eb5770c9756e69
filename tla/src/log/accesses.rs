//! The accesses of a line to the state, and an index that finds the overlapping accesses of other lines in
//! constant time.
use std::collections::{BTreeMap, HashMap};

use super::{
    footprint::{Kind, Usage},
    line::LogLine,
    pattern::{Pattern, atom, describe_value},
};
use crate::{
    json::read::{Form, hash_of_text},
    value::{Value, mix},
};

/// A lookup visits each group of its variable. Beyond this many, new accesses count as overlapping
/// everything.
const MAX_GROUPS: usize = 200;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Access {
    pub(super) variable: usize,
    pub(super) kind: Kind,
    /// The number of keys.
    pub(super) depth: usize,
    /// The known parts of the keys and the element, sorted by path.
    pattern: Pattern,
    /// The digest of the element, if a step has shown it.
    pub(super) element: Option<u64>,
    /// Whether this is a read in a guard that all steps of the line share. Once the guard holds, another
    /// value here can allow no further step.
    pub(super) is_common_guard: bool,
}

fn key_path(depth: usize) -> u64 {
    mix(1, depth as u64)
}

fn element_path(depth: usize) -> u64 {
    mix(2, depth as u64)
}

impl Access {
    pub(super) fn new(usage: &Usage, line: &LogLine, element: Option<&Value>) -> Access {
        let mut pattern = Pattern::new();
        for (depth, key) in usage.keys.iter().enumerate() {
            key.describe(line, key_path(depth), &mut pattern);
        }
        let depth = usage.keys.len();
        match element {
            Some(value) => describe_value(value, element_path(depth), &mut pattern),
            // The order of a queue matters for any two elements.
            None if matches!(usage.kind, Kind::Push | Kind::Pop) => {}
            None => usage.element.describe(line, element_path(depth), &mut pattern),
        }
        pattern.sort_unstable();
        pattern.dedup_by_key(|(path, _)| *path);

        let is_common_guard =
            usage.guard_for.as_ref().is_some_and(|names| names.iter().all(|name| name.is_fixed_by(line)));
        Access {
            variable: usage.variable,
            kind: usage.kind,
            depth,
            pattern,
            element: element.map(Value::digest),
            is_common_guard,
        }
    }

    /// Returns a push or a pop together with what the line says about its element.
    pub(super) fn with_item(usage: &Usage, line: &LogLine) -> Access {
        let mut access = Access::new(usage, line, None);
        usage.element.describe(line, element_path(access.depth), &mut access.pattern);
        access.pattern.sort_unstable();
        access.pattern.dedup_by_key(|(path, _)| *path);
        access
    }

    /// Keeps only what another access knows too.
    pub(super) fn widen(&mut self, other: &Access) {
        self.pattern.retain(|part| other.pattern.contains(part));
    }

    /// Returns the hashes of the keys, if all are known.
    pub(super) fn keys(&self) -> Option<Vec<u64>> {
        (0..self.depth).map(|depth| self.at(key_path(depth))).collect()
    }

    pub(super) fn may_be_about(&self, element: &Value) -> bool {
        let mut pattern = Pattern::new();
        describe_value(element, element_path(self.depth), &mut pattern);
        self.agrees_with(&pattern)
    }

    fn agrees_with(&self, pattern: &Pattern) -> bool {
        pattern.iter().all(|(path, atom)| self.at(*path).is_none_or(|known| known == *atom))
    }

    /// Returns the reads by which a line's variables are compared.
    pub(super) fn of_logged_state(line: &LogLine) -> Vec<Access> {
        let mut all = Vec::new();
        for (&variable, json) in &line.state {
            let read = |pattern: Pattern| Access {
                variable,
                kind: Kind::Read,
                depth: pattern.len(),
                pattern,
                element: None,
                is_common_guard: false,
            };
            match Form::of(json) {
                Form::Object(members) if !line.is_strict() && !members.is_empty() => {
                    all.extend(members.keys().map(|key| read(vec![(key_path(0), hash_of_text(key))])));
                }
                _ => all.push(read(Pattern::new())),
            }
        }
        all
    }

    pub(super) fn overlaps(&self, other: &Access) -> bool {
        self.variable == other.variable && self.agrees_with(&other.pattern)
    }

    /// Returns the values in a state that this access may be about.
    pub(super) fn targets<'a>(&self, state: &'a [Value]) -> Vec<&'a Value> {
        let mut targets = vec![&state[self.variable]];
        for depth in 0..self.depth {
            let wanted = self.at(key_path(depth));
            let pairs = targets.into_iter().flat_map(Value::pairs);
            targets = pairs
                .filter(|(key, _)| wanted.is_none() || atom(key) == wanted)
                .map(|(_, value)| value)
                .collect();
        }
        targets
    }

    fn at(&self, path: u64) -> Option<u64> {
        self.pattern.iter().find(|(known, _)| *known == path).map(|(_, atom)| *atom)
    }
}

/// The last line of a log with some access.
#[derive(Clone, Copy)]
pub(super) struct Occurrence {
    pub(super) log: usize,
    pub(super) position: usize,
    /// The digest of the element, if all such lines have the same.
    pub(super) element: Option<u64>,
}

/// The groups of each variable.
#[derive(Default)]
pub(super) struct Index(BTreeMap<usize, Vec<Group>>);

/// Accesses whose patterns have the same paths.
struct Group {
    kind: Kind,
    depth: usize,
    paths: Vec<u64>,
    rows: Vec<(Vec<u64>, Occurrence)>,
    /// There is a table for each set of columns that a lookup has known.
    tables: BTreeMap<Vec<usize>, Table>,
}

#[derive(Default)]
struct Table {
    indexed_rows: usize,
    by_hash: HashMap<u64, Vec<Occurrence>>,
}

impl Index {
    pub(super) fn add(&mut self, access: &Access, log: usize, position: usize) {
        let Access { kind, depth, element, .. } = *access;
        let groups = self.0.entry(access.variable).or_default();
        let pattern = if groups.len() < MAX_GROUPS { &access.pattern[..] } else { &[] };
        let (paths, atoms): (Vec<_>, _) = pattern.iter().copied().unzip();

        let row = (atoms, Occurrence { log, position, element });
        match groups
            .iter_mut()
            .find(|group| group.kind == kind && group.depth == depth && group.paths == paths)
        {
            Some(group) => group.rows.push(row),
            None => groups.push(Group { kind, depth, paths, rows: vec![row], tables: BTreeMap::new() }),
        }
    }

    /// Returns the overlapping accesses whose kind and depth are wanted.
    pub(super) fn find(
        &mut self,
        access: &Access,
        is_wanted: impl Fn(Kind, usize) -> bool,
    ) -> Vec<Occurrence> {
        let mut found = Vec::new();
        for group in self.0.entry(access.variable).or_default() {
            if is_wanted(group.kind, group.depth) {
                found.extend(group.find(access));
            }
        }
        found
    }
}

impl Group {
    fn find(&mut self, access: &Access) -> &[Occurrence] {
        let known =
            self.paths.iter().enumerate().filter_map(|(column, path)| Some((column, access.at(*path)?)));
        let (columns, wanted): (Vec<_>, Vec<_>) = known.unzip();
        let table = self.tables.entry(columns.clone()).or_default();

        for (atoms, new) in &self.rows[table.indexed_rows..] {
            let occurrences =
                table.by_hash.entry(columns.iter().map(|column| atoms[*column]).fold(0, mix)).or_default();
            match occurrences.iter_mut().find(|old| old.log == new.log) {
                Some(old) => {
                    old.position = old.position.max(new.position);
                    old.element = old.element.filter(|element| Some(*element) == new.element);
                }
                None => occurrences.push(*new),
            }
        }
        table.indexed_rows = self.rows.len();

        table.by_hash.get(&wanted.into_iter().fold(0, mix)).map_or(&[], Vec::as_slice)
    }
}
