//! Symmetry reduction: maps all states that differ only by a permutation of model values to the same one.
//!
//! Each value gets the hash of its image under each permutation. The permutation with the least hashes,
//! variable by variable, gives the canonical state. The hashes follow from those of a value's parts, so only
//! one image is ever built. Two images with equal hashes could at worst make a state count twice.
//!
//! TLC applies a `VIEW` to the image that is least in its own order. With a view, that order therefore
//! decides among the hashes.
use std::{collections::HashSet, iter, rc::Rc};

use hashbrown::HashTable;

use crate::{
    eval::{EvalResult, Machine, invalid},
    expr::Literal,
    store::Codec,
    value::{Value, View, mix},
};

/// Each new value takes time for every permutation. Eight model values have 40,320.
const MAX_PERMUTATIONS: usize = 50_000;

const IDENTITY: usize = 0;

/// The index of each member's image.
type Permutation = Vec<usize>;

/// The hash of a value's image under each permutation, or `None` if all leave it as it is.
type Hashes = Option<Rc<[u64]>>;

/// The permutations of a search, which all its threads share.
pub(super) struct Group {
    /// The names of the model values that are permuted, in ascending order.
    members: Vec<String>,
    permutations: Vec<Permutation>,
}

/// A group with the caches of one thread.
pub(super) struct Symmetry<'a> {
    members: Vec<Value>,
    group: &'a [Permutation],
    /// The caches refer to values by their numbers in the store.
    hashes: Cache<Hashes>,
    /// The hash of the image that is least in TLC's order, for a value and a list of candidates.
    least_hashes: Cache<u64>,
    images: Cache<u32>,
    /// The permutations that may still give the canonical state.
    candidates: Vec<usize>,
}

impl Group {
    /// Makes the group that a set of functions generates.
    pub(super) fn new(functions: &Value) -> EvalResult<Group> {
        let permutes = |function: &Value| match function.view() {
            View::Function(keys, images) => {
                *keys == Value::set(images.to_vec())
                    && images.iter().all(|it| matches!(it.view(), View::Model(_)))
            }
            other => matches!(other, View::Tuple([])),
        };
        if !matches!(functions.view(), View::Set(all) if all.iter().all(permutes)) {
            return invalid("it is no set of permutations of model values, such as `Permutations(Node)` with `Node = {a, b}` in the cfg".into());
        }

        let members =
            Value::set(functions.items().iter().flat_map(Value::items).cloned().collect()).items().to_vec();
        let as_permutation = |function: &Value| {
            members
                .iter()
                .filter_map(|member| function.get(member).unwrap_or(member).position_in(&members))
                .collect()
        };
        let permutations = generated_group(members.len(), functions.items().iter().map(as_permutation))?;
        Ok(Group { members: members.iter().map(Value::to_string).collect(), permutations })
    }

    /// Returns whether each permutation maps this constant to itself.
    pub(super) fn preserves(&self, literal: &Literal) -> bool {
        self.permutations.iter().all(|permutation| self.image(literal, permutation) == *literal)
    }

    fn image(&self, literal: &Literal, permutation: &Permutation) -> Literal {
        match literal {
            Literal::Model(name) if let Some(member) = self.members.iter().position(|it| **it == **name) => {
                Literal::Model(self.members[permutation[member]].as_str().into())
            }
            Literal::Set(all) => Literal::Set(all.iter().map(|it| self.image(it, permutation)).collect()),
            _ => literal.clone(),
        }
    }
}

impl<'a> Symmetry<'a> {
    /// The caches take a small part of `memory`.
    pub(super) fn new(group: &'a Group, literals: &HashSet<Value>, memory: usize) -> Self {
        // A member that shares its allocation with a literal is quick to compare.
        let members = group.members.iter().map(|name| Value::model(name));
        let members = members.map(|member| literals.get(&member).cloned().unwrap_or(member)).collect();

        let bytes = (memory / 32).min(32 << 20);
        let hash_entries = bytes / (64 + group.permutations.len() * size_of::<u64>());
        Symmetry {
            members,
            group: &group.permutations,
            hashes: Cache::new(hash_entries),
            least_hashes: Cache::new(bytes / 64),
            images: Cache::new(bytes / 64),
            candidates: Vec::new(),
        }
    }

    pub(super) fn permutations(&self) -> usize {
        self.group.len()
    }

    /// Replaces a state by its canonical image. With TLC's order of the variables and of values, that is the
    /// one that TLC takes.
    pub(super) fn canonicalise(
        &mut self,
        state: &mut [u32],
        codec: &mut Codec<'_>,
        tlc_order: Option<(&[usize], &Machine)>,
    ) -> EvalResult<()> {
        self.candidates.clear();
        self.candidates.extend(0..self.group.len());
        for position in 0..state.len() {
            if self.candidates.len() == 1 {
                break;
            }
            let number = state[tlc_order.map_or(position, |(variables, _)| variables[position])];
            let Some(hashes) = self.hashes_of(number, codec)? else { continue };
            let least = match tlc_order {
                Some((_, machine)) => self.least_in_tlc_order(number, &hashes, codec, machine)?,
                None => self.candidates.iter().map(|candidate| hashes[*candidate]).fold(u64::MAX, u64::min),
            };
            self.candidates.retain(|candidate| hashes[*candidate] == least);
        }
        self.permute(state, self.candidates[0], codec)
    }

    pub(super) fn permute(
        &mut self,
        state: &mut [u32],
        permutation: usize,
        codec: &mut Codec<'_>,
    ) -> EvalResult<()> {
        if permutation != IDENTITY {
            for number in state {
                *number = self.image(*number, permutation, codec)?;
            }
        }
        Ok(())
    }

    fn image(&mut self, number: u32, permutation: usize, codec: &mut Codec<'_>) -> EvalResult<u32> {
        let key = (permutation as u64) << 32 | u64::from(number);
        if let Some(image) = self.images.get(key) {
            return Ok(image);
        }

        let value = codec.decode(number);
        let image = match value.view() {
            View::Set(elements) => Value::set(self.images_of(elements, permutation, codec)?),
            View::Tuple(items) => Value::tuple(self.images_of(items, permutation, codec)?),
            View::Function(keys, values) if value.is_record() => {
                Value::function(keys, self.images_of(values, permutation, codec)?)
            }
            View::Function(keys, values) => {
                let keys = self.images_of(keys.items(), permutation, codec)?;
                Value::from_pairs(iter::zip(keys, self.images_of(values, permutation, codec)?).collect())
            }
            _ => self.image_of_scalar(&value, permutation).clone(),
        };
        Ok(self.images.insert(key, codec.encode(&image)?))
    }

    fn images_of(
        &mut self,
        values: &[Value],
        permutation: usize,
        codec: &mut Codec<'_>,
    ) -> EvalResult<Vec<Value>> {
        let mut images = Vec::with_capacity(values.len());
        for value in values {
            if value.items().is_empty() {
                images.push(self.image_of_scalar(value, permutation).clone());
            } else {
                let image = self.image(codec.encode(value)?, permutation, codec)?;
                images.push(codec.decode(image));
            }
        }
        Ok(images)
    }

    fn image_of_scalar<'v>(&'v self, value: &'v Value, permutation: usize) -> &'v Value {
        value
            .position_in(&self.members)
            .map_or(value, |member| &self.members[self.group[permutation][member]])
    }

    fn hashes_of(&mut self, number: u32, codec: &mut Codec<'_>) -> EvalResult<Hashes> {
        if let Some(hashes) = self.hashes.get(number.into()) {
            return Ok(hashes);
        }

        let value = codec.decode(number);
        let hashes = match value.position_in(&self.members) {
            Some(member) => {
                Some(self.group.iter().map(|images| self.members[images[member]].digest()).collect())
            }
            None if value.items().is_empty() => None,
            None => self.hashes_from_parts(&value, codec)?,
        };
        Ok(self.hashes.insert(number.into(), hashes))
    }

    /// A permutation reorders the elements of a set and the pairs of a function, so their hashes are summed.
    fn hashes_from_parts(&mut self, value: &Value, codec: &mut Codec<'_>) -> EvalResult<Hashes> {
        let mut sums = vec![0_u64; self.group.len()];
        let mut has_member = false;
        for (index, item) in value.items().iter().enumerate() {
            let (key_hashes, key_digest) = match value.view() {
                View::Function(keys, _) => {
                    let key = &keys.items()[index];
                    (self.hashes_of(codec.encode(key)?, codec)?, key.digest())
                }
                View::Tuple(_) => (None, index as u64 + 1),
                _ => (None, u64::MAX >> 1),
            };
            let item_hashes = self.hashes_of(codec.encode(item)?, codec)?;
            has_member |= key_hashes.is_some() || item_hashes.is_some();

            for (permutation, sum) in sums.iter_mut().enumerate() {
                let key = key_hashes.as_ref().map_or(key_digest, |hashes| hashes[permutation]);
                let item = item_hashes.as_ref().map_or(item.digest(), |hashes| hashes[permutation]);
                // One round of mixing is nearly linear for small numbers, whose sums would then collide.
                *sum = sum.wrapping_add(mix(mix(mix(0, key), item), 0));
            }
        }
        Ok(has_member.then(|| sums.into()))
    }

    fn least_in_tlc_order(
        &mut self,
        number: u32,
        hashes: &[u64],
        codec: &mut Codec<'_>,
        machine: &Machine,
    ) -> EvalResult<u64> {
        let first = hashes[self.candidates[0]];
        if self.candidates.iter().all(|candidate| hashes[*candidate] == first) {
            return Ok(first);
        }
        let key = self.candidates.iter().map(|candidate| hashes[*candidate]).fold(0, mix);
        if let Some(least) = self.least_hashes.get(key) {
            return Ok(least);
        }

        let mut distinct = self.candidates.clone();
        distinct.sort_by_key(|candidate| hashes[*candidate]);
        distinct.dedup_by_key(|candidate| hashes[*candidate]);
        let mut images = Vec::new();
        for &candidate in &distinct {
            let image = self.image(number, candidate, codec)?;
            images.push(codec.decode(image));
        }
        Ok(self.least_hashes.insert(key, hashes[distinct[machine.position_of_least(&images)]]))
    }
}

/// Returns all compositions of the given permutations, with the identity first.
fn generated_group(members: usize, given: impl Iterator<Item = Permutation>) -> EvalResult<Vec<Permutation>> {
    let mut group: Vec<Permutation> = vec![(0..members).collect()];
    let mut known = HashSet::from([group[IDENTITY].clone()]);
    let mut generators = Vec::new();
    for permutation in given {
        if known.contains(&permutation) {
            continue;
        }
        generators.push(permutation);

        let mut next = 0;
        while next < group.len() {
            for generator in &generators {
                let composed: Permutation = group[next].iter().map(|member| generator[*member]).collect();
                if known.insert(composed.clone()) {
                    group.push(composed);
                }
            }
            if group.len() > MAX_PERMUTATIONS {
                return invalid(format!(
                    "it has more than {MAX_PERMUTATIONS} permutations; permute fewer model values"
                ));
            }
            next += 1;
        }
    }
    Ok(group)
}

/// A table that starts afresh when it is full.
struct Cache<T> {
    entries: HashTable<(u64, T)>,
    max_entries: usize,
}

impl<T: Clone> Cache<T> {
    fn new(max_entries: usize) -> Self {
        Cache { entries: HashTable::new(), max_entries }
    }

    #[inline]
    fn get(&self, key: u64) -> Option<T> {
        self.entries.find(mix(0, key), |(other, _)| *other == key).map(|(_, value)| value.clone())
    }

    fn insert(&mut self, key: u64, value: T) -> T {
        if self.entries.len() >= self.max_entries {
            self.entries.clear();
        }
        self.entries.insert_unique(mix(0, key), (key, value.clone()), |(key, _)| mix(0, *key));
        value
    }
}
