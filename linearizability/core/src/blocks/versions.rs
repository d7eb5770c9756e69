//! Finds the possible writers of each value that an operation saw.
//!
//! A *version* is a state of a key: a written value, or a version with a string appended. A string that was
//! read is split into its appends from the end, as far as the split is unique.
//!
//! A *swap* is a compare-and-set, or an append whose preceding version is known. An ambiguous history is left
//! to the general search.
use super::Impossible;
use crate::{
    Value,
    fast::Operations,
    function::Function,
    hash::FastMap,
    history::{Answer, Packed},
    symbol::Symbol,
};

/// Stands for no version, or for no operation.
pub(super) const NONE: u32 = u32::MAX;
/// The initial version.
pub(super) const INITIAL: u32 = 0;

#[derive(Clone, Copy, Debug)]
pub(super) struct Version {
    /// How many operations can have written it, and the first of them. The initial value counts as written,
    /// by no operation.
    pub(super) writers: u32,
    pub(super) writer: u32,
    /// An operation whose response shows that the key held this version, or may have.
    pub(super) witness: u32,
    /// Whether the key certainly held this version. It is uncertain if only an unanswered swap saw it, which
    /// need not have taken effect.
    pub(super) is_certain: bool,
}

impl Version {
    /// Returns whether the key held this version at most once.
    pub(super) fn is_unique(&self) -> bool {
        self.writers == 1
    }

    pub(super) fn is_seen(&self) -> bool {
        self.witness != NONE
    }

    /// Notes that an operation with a response saw this version.
    fn see(&mut self, witness: u32) {
        if !self.is_seen() {
            self.witness = witness;
        }
        self.is_certain = true;
    }
}

/// The effect of an operation, if it was applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Effect {
    Read(u32),
    /// `NONE` if it left something that no operation saw.
    Write(u32),
    Swap {
        from: u32,
        to: u32,
    },
    /// A failed swap that expected this version, or `NONE` if the key never held the expected value.
    Miss(u32),
}

pub(super) struct Versions {
    pub(super) list: Vec<Version>,
    /// The effect of each operation.
    pub(super) effects: Vec<Effect>,
}

impl Versions {
    pub(super) fn new(operations: Operations<'_>) -> Result<Self, Impossible> {
        let mut builder = VersionsBuilder::new(operations);
        for (local, operation) in operations.iter() {
            builder.note_written(local, operation)?;
        }
        for (local, operation) in operations.iter() {
            builder.note_seen(local, operation)?;
        }
        let mut versions = Versions { list: builder.list, effects: builder.effects };
        versions.note_unanswered(operations)?;
        Ok(versions)
    }

    /// Returns the version that an operation wrote, if any.
    pub(super) fn left_by(&self, operation: u32) -> Option<u32> {
        match self.effects[operation as usize] {
            Effect::Write(to) | Effect::Swap { to, .. } => Some(to),
            Effect::Read(_) | Effect::Miss(_) => None,
        }
    }

    /// Returns these operations and all possible writers of the values that they saw. Without the writers, a
    /// read would have no explanation.
    pub(super) fn with_writers(&self, core: Vec<u32>) -> Vec<u32> {
        let mut is_included = vec![false; self.effects.len()];
        let mut is_needed = vec![false; self.list.len()];
        let mut todo = core;
        let mut ambiguous = false;
        while let Some(operation) = todo.pop() {
            if std::mem::replace(&mut is_included[operation as usize], true) {
                continue;
            }

            let (Effect::Read(seen) | Effect::Swap { from: seen, .. }) = self.effects[operation as usize]
            else {
                continue;
            };
            if seen != NONE && !std::mem::replace(&mut is_needed[seen as usize], true) {
                let Version { writers, writer, .. } = self.list[seen as usize];
                if writer != NONE {
                    todo.push(writer);
                }
                ambiguous |= writers > 1;
            }

            // A version records only its first writer, so one pass over all operations finds the others.
            if todo.is_empty() && std::mem::take(&mut ambiguous) {
                let writes = |&operation: &u32| {
                    self.left_by(operation).is_some_and(|left| left != NONE && is_needed[left as usize])
                };
                todo.extend((0..self.effects.len() as u32).filter(writes));
            }
        }

        (0..self.effects.len() as u32).filter(|&operation| is_included[operation as usize]).collect()
    }

    /// Propagates "seen" and "certain" backwards through unanswered swaps, from the version that a swap
    /// writes to the one that it expects. Such a swap may have taken effect if some operation saw the version
    /// that it writes, and must have taken effect if nothing else can have written that version.
    fn note_unanswered(&mut self, operations: Operations<'_>) -> Result<(), Impossible> {
        let unanswered = (0..).zip(&self.effects).filter_map(|(local, effect)| match *effect {
            Effect::Swap { from, to } if operations.get(local).is_open() => Some((to, from, local)),
            _ => None,
        });
        let mut unanswered = unanswered.collect::<Vec<_>>();
        unanswered.sort_unstable();

        let is_seen = |&version: &u32| self.list[version as usize].is_seen();
        let mut seen = (0..self.list.len() as u32).filter(is_seen).collect::<Vec<_>>();
        while let Some(version) = seen.pop()
            && !unanswered.is_empty()
        {
            let Version { witness, is_certain, .. } = self.list[version as usize];
            let took_place = is_certain && self.list[version as usize].is_unique();
            let first = unanswered.partition_point(|&(to, ..)| to < version);
            for &(_, from, local) in unanswered[first..].iter().take_while(|&&(to, ..)| to == version) {
                if from == NONE {
                    if took_place {
                        return Err(Impossible::core([local, witness]));
                    }
                    continue;
                }
                let found = &mut self.list[from as usize];
                if !found.is_seen() || took_place && !found.is_certain {
                    if !found.is_seen() {
                        found.witness = witness;
                    }
                    found.is_certain |= took_place;
                    seen.push(from);
                }
            }
        }
        Ok(())
    }
}

/// The versions that were found so far, and the tables to find more.
struct VersionsBuilder<'a> {
    operations: Operations<'a>,
    list: Vec<Version>,
    effects: Vec<Effect>,
    /// The version of each value that was written as a whole.
    by_symbol: FastMap<u32, u32>,
    written_texts: FastMap<&'a str, u32>,
    appended: Appended<'a>,
    /// The version of each text that was taken apart.
    of_text: FastMap<u32, u32>,
}

/// The texts that were appended, each by one operation.
#[derive(Default)]
struct Appended<'a> {
    by_text: FastMap<&'a str, u32>,
    lengths: Vec<usize>,
    /// For each append, the version that it found and the version that it left.
    steps: FastMap<u32, (u32, u32)>,
}

impl<'a> VersionsBuilder<'a> {
    fn new(operations: Operations<'a>) -> Self {
        let start = operations.history.initial_symbol();
        let count = operations.len();
        let mut builder = VersionsBuilder {
            operations,
            list: Vec::with_capacity(count / 2 + 1),
            effects: vec![Effect::Write(NONE); count],
            by_symbol: FastMap::with_capacity_and_hasher(count / 2 + 1, Default::default()),
            written_texts: FastMap::default(),
            appended: Appended::default(),
            of_text: FastMap::default(),
        };
        builder.written(start, NONE);
        builder
    }

    /// Notes an operation that can have written this value, and returns the version.
    fn written(&mut self, value: Symbol, writer: u32) -> u32 {
        let next = self.list.len() as u32;
        let version = *self.by_symbol.entry(value.0).or_insert(next);
        if version == next {
            self.list.push(Version { writers: 0, writer, witness: NONE, is_certain: false });
            if let Some(text) = self.operations.history.interner().text(value) {
                self.written_texts.insert(text, version);
            }
        }
        self.list[version as usize].writers += 1;
        version
    }

    fn note_written(&mut self, local: u32, operation: &Packed) -> Result<(), Impossible> {
        let [first, second, _] = operation.class.arguments;
        let effect = match (operation.class.function, operation.class.answer) {
            (Function::Write | Function::Put, _) => Effect::Write(self.written(first, local)),
            (Function::Delete, _) => Effect::Write(self.written(Symbol::NONE, local)),
            (Function::Cas, Answer::Bool(false)) => Effect::Miss(NONE),
            (Function::Cas, _) => Effect::Swap { from: NONE, to: self.written(second, local) },
            (Function::Append, _) => {
                let interner = self.operations.history.interner();
                // An appended number becomes digits, and more than one string may end with them.
                let text = interner.text(first).filter(|text| !text.is_empty()).ok_or(Impossible::Unclear)?;
                self.appended.add(text, local)?;
                Effect::Write(NONE)
            }
            (Function::Read | Function::Get, _) => Effect::Read(NONE),
            _ => return Err(Impossible::Unclear),
        };
        self.effects[local as usize] = effect;
        Ok(())
    }

    fn note_seen(&mut self, local: u32, operation: &Packed) -> Result<(), Impossible> {
        match (self.effects[local as usize], operation.class.answer) {
            (Effect::Read(_), Answer::Value(value)) => {
                self.effects[local as usize] = Effect::Read(self.seen(value, local)?);
            }
            // Only the reads of other operations show which version an append found.
            (Effect::Swap { to, .. }, answer) if operation.class.function == Function::Cas => {
                let from = operation.class.arguments[0];
                let from = match answer {
                    Answer::Open => self.find(from)?.unwrap_or(NONE),
                    _ => self.seen(from, local)?,
                };
                self.effects[local as usize] = Effect::Swap { from, to };
            }
            (Effect::Miss(_), _) => {
                let from = self.find(operation.class.arguments[0])?;
                self.effects[local as usize] = Effect::Miss(from.unwrap_or(NONE));
            }
            _ => {}
        }
        Ok(())
    }

    /// Returns the version that an operation saw.
    fn seen(&mut self, value: Symbol, witness: u32) -> Result<u32, Impossible> {
        let text = self.operations.history.interner().text(value);
        let version = match text {
            Some(text) if !self.appended.lengths.is_empty() => match self.of_text.get(&value.0) {
                Some(&known) => known,
                None => {
                    let version = self.split_into_appends(text, witness)?;
                    self.of_text.insert(value.0, version);
                    version
                }
            },
            _ => *self.by_symbol.get(&value.0).ok_or_else(|| Impossible::core([witness]))?,
        };
        self.list[version as usize].see(witness);
        Ok(version)
    }

    /// Returns the version that a swap looked for, which may not have been there.
    fn find(&self, value: Symbol) -> Result<Option<u32>, Impossible> {
        let is_text = self.operations.history.interner().text(value).is_some();
        if is_text && !self.appended.lengths.is_empty() {
            return Err(Impossible::Unclear);
        }
        Ok(self.by_symbol.get(&value.0).copied())
    }

    /// Strips appends from the end of a text until a written value remains. Gives each append a version, and
    /// returns that of the text.
    fn split_into_appends(&mut self, text: &'a str, witness: u32) -> Result<u32, Impossible> {
        let mut rest = text;
        let mut appends = Vec::new();
        let mut version = loop {
            match (self.written_as(rest, !appends.is_empty())?, self.appended.last_of(rest)?) {
                (Some(_), Some(_)) => return Err(Impossible::Unclear),
                (Some(version), None) => break version,
                (None, Some((append, length))) => {
                    appends.push(append);
                    rest = &rest[..rest.len() - length];
                }
                (None, None) => return Err(Impossible::core([witness])),
            }
        };

        self.list[version as usize].see(witness);
        for &append in appends.iter().rev() {
            let next = self.list.len() as u32;
            let (from, to) = *self.appended.steps.entry(append).or_insert((version, next));
            if from != version {
                return Err(self.appended_twice([version, to], &appends, witness));
            }
            if to == next {
                self.list.push(Version { writers: 1, writer: append, witness, is_certain: true });
                self.effects[append as usize] = Effect::Swap { from, to };
            }
            version = to;
        }
        Ok(version)
    }

    /// Returns the version that was written as this text. If something was appended to the text, it may also
    /// stem from a number with these digits or, if it is empty, from null.
    fn written_as(&self, text: &str, was_appended_to: bool) -> Result<Option<u32>, Impossible> {
        let as_text = self.written_texts.get(text).copied();
        let mut other = None;
        if was_appended_to {
            let number = text.parse::<i64>().ok().filter(|number| number.to_string() == text);
            let interner = self.operations.history.interner();
            let symbol = match number {
                Some(number) => interner.known(&Value::Number(number)),
                None => text.is_empty().then_some(Symbol::NONE),
            };
            other = symbol.and_then(|symbol| self.by_symbol.get(&symbol.0).copied());
        }

        match (as_text, other) {
            (Some(_), Some(_)) => Err(Impossible::Unclear),
            (one, other) => Ok(one.or(other)),
        }
    }

    /// Returns the contradiction of two texts that show one append after different versions.
    fn appended_twice(&self, versions: [u32; 2], appends: &[u32], witness: u32) -> Impossible {
        let mut core = vec![witness, self.list[versions[1] as usize].witness];
        core.extend(appends);
        for mut version in versions {
            while version != NONE {
                let writer = self.list[version as usize].writer;
                if writer != NONE {
                    core.push(writer);
                }
                version = self.appended.steps.get(&writer).map_or(NONE, |&(from, _)| from);
            }
        }
        Impossible::core(core)
    }
}

impl<'a> Appended<'a> {
    /// More lengths than this would make it slow to find the end of a text.
    const LENGTHS: usize = 16;

    fn add(&mut self, text: &'a str, append: u32) -> Result<(), Impossible> {
        if self.by_text.insert(text, append).is_some() {
            return Err(Impossible::Unclear);
        }
        if !self.lengths.contains(&text.len()) {
            self.lengths.push(text.len());
        }
        if self.lengths.len() > Self::LENGTHS { Err(Impossible::Unclear) } else { Ok(()) }
    }

    /// Returns the one operation that can have appended the end of this text, and how long that is.
    fn last_of(&self, text: &str) -> Result<Option<(u32, usize)>, Impossible> {
        let mut found = None;
        for &length in &self.lengths {
            let end = text.len().checked_sub(length).and_then(|start| text.get(start..));
            if let Some(&append) = end.and_then(|end| self.by_text.get(end))
                && found.replace((append, length)).is_some()
            {
                return Err(Impossible::Unclear);
            }
        }
        Ok(found)
    }
}
