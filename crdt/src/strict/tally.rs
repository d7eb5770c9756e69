//! Finds what serde has dropped without skipping it.
//!
//! For a flattened, untagged or internally tagged type, serde buffers the input and then picks what it knows.
//! `#[serde(other)]` replaces a variant. So the names, texts and precise numbers in such places are counted,
//! and the value is written again: each of them must come back.
use alloc::{borrow::Cow, collections::BTreeMap, string::String, vec::Vec};
use core::ptr;

use serde::{
    Deserialize, Deserializer, Serialize,
    de::{Error, IgnoredAny},
};
use synod_protocol_codec as codec;

use super::{
    Request, Strict,
    single::{would_round, written_as},
    would_lose,
};
use crate::marks;

type Counts = BTreeMap<Cow<'static, str>, Count>;

#[derive(Clone, Copy, Default)]
struct Count {
    times: usize,
    /// The name came with data, in a place where serde may have dropped it.
    is_at_risk: bool,
    /// The number of fields that had ended when one of this name last did.
    ended: usize,
}

#[derive(Default)]
pub(super) struct Tally {
    /// The latest string in the input. When a value begins, that is the name of its field.
    pub(super) last_text: String,
    pub(super) is_in_name: bool,
    /// The format is human-readable.
    pub(super) is_text: bool,
    /// The input is the value, written again, and all of it is counted.
    pub(super) is_of_output: bool,
    /// The number of values so far that are data. A field during which it stands still is empty.
    values: usize,
    ended: usize,
    fields: Counts,
    /// The buffered strings, because any of them may be the tag of a variant.
    texts: Counts,
    /// How often each buffered number came that no `f32` holds, by its bits.
    doubles: BTreeMap<u64, usize>,
    /// The fields of each kind of struct that came as a list, and how often it came. The output has these names,
    /// which must not stand in for lost ones.
    unnamed: Vec<(&'static [&'static str], usize)>,
}

/// A field whose value is being read.
pub(super) struct OpenField {
    name: Cow<'static, str>,
    values_before: usize,
}

impl Tally {
    pub(super) fn note_value(&mut self) {
        self.values += usize::from(!self.is_in_name);
    }

    pub(super) fn note_text(&mut self, text: &str, request: Request) {
        self.note_value();
        if self.is_in_name {
            self.last_text.push_str(text);
        } else if request == Request::Any && !is_number(text) {
            count(&mut self.texts, String::from(text).into(), true);
        }
    }

    pub(super) fn note_float(&mut self, number: f64, request: Request) {
        self.note_value();
        if request == Request::Any && written_as(number, self.is_text).is_none() {
            *self.doubles.entry(number.to_bits()).or_default() += 1;
        }
    }

    pub(super) fn note_list(&mut self, request: Request) {
        let Request::Typed(names @ [_, ..]) = request else { return };
        match self.unnamed.iter_mut().find(|(other, _)| ptr::eq(*other, names)) {
            Some((_, times)) => *times += 1,
            None => self.unnamed.push((names, 1)),
        }
    }

    pub(super) fn begin_name(&mut self) {
        // A format may number its fields, and an earlier string must then not pass for the name.
        self.last_text.clear();
        self.is_in_name = true;
    }

    pub(super) fn end_variant(&mut self, request: Request) {
        self.is_in_name = false;
        self.note_value();
        if !self.last_text.is_empty() && self.known_name(request).is_none() {
            count(&mut self.texts, self.last_text.clone().into(), true);
        }
    }

    pub(super) fn begin_field(&self, request: Request) -> OpenField {
        let name = self.known_name(request).map_or_else(|| self.last_text.clone().into(), Cow::Borrowed);
        OpenField { name, values_before: self.values }
    }

    pub(super) fn end_field(&mut self, OpenField { name, values_before }: OpenField, request: Request) {
        if !is_number(&name) && !marks::NAMES.contains(&&*name) {
            let is_at_risk = !matches!(request, Request::Typed(_)) && self.values > values_before;
            self.ended += 1;
            count(&mut self.fields, name, is_at_risk).ended = self.ended;
        }
    }

    fn known_name(&self, request: Request) -> Option<&'static str> {
        let Request::Typed(names) = request else { return None };
        names.iter().copied().find(|name| *name == self.last_text)
    }

    /// Fails if `value` lacks a field, a variant or a number that was read.
    pub(super) fn check_output<E: Error>(&self, value: &impl Serialize) -> Result<(), E> {
        let has_field_at_risk = self.fields.values().any(|count| count.is_at_risk);
        if self.texts.is_empty() && self.doubles.is_empty() && !has_field_at_risk {
            return Ok(());
        }

        let mut bytes = Vec::new();
        codec::write(&mut bytes, value);
        let Ok(Output(mut output)) = codec::read_compact(&bytes) else { return Ok(()) };
        for (names, times) in &self.unnamed {
            for name in *names {
                if let Some(count) = output.fields.get_mut(*name) {
                    count.times = count.times.saturating_sub(*times);
                }
            }
        }

        // The fields inside a lost one are lost too, but end before it.
        let lost_field = lacking(&self.fields, &output.fields).max_by_key(|name| self.fields[*name].ended);
        if let Some(name) = lost_field.or_else(|| lacking(&self.texts, &output.texts).next()) {
            return Err(would_lose(name));
        }
        for (bits, times) in &self.doubles {
            if output.doubles.get(bits).is_none_or(|written| written < times) {
                return Err(would_round(f64::from_bits(*bits)));
            }
        }
        Ok(())
    }
}

/// Formats differ in whether they write a key or a large ID as a string, so such strings are not compared.
fn is_number(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_digit() || byte == b'-')
}

fn count<'a>(counts: &'a mut Counts, name: Cow<'static, str>, is_at_risk: bool) -> &'a mut Count {
    let count = counts.entry(name).or_default();
    count.times += 1;
    count.is_at_risk |= is_at_risk;
    count
}

/// Returns the names at risk that `other` has less often than `one`.
fn lacking<'a>(one: &'a Counts, other: &Counts) -> impl Iterator<Item = &'a str> {
    let times_in_other = |name| other.get(name).map_or(0, |count: &Count| count.times);
    let lacks = move |(name, count): &(_, &Count)| count.is_at_risk && times_in_other(*name) < count.times;
    one.iter().filter(lacks).map(|(name, _)| &**name)
}

/// The tally of any value.
struct Output(Tally);

impl<'de> Deserialize<'de> for Output {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Output, D::Error> {
        let mut tally = Tally { is_of_output: true, ..Tally::default() };
        IgnoredAny::deserialize(Strict::new(deserializer, &mut tally))?;
        Ok(Output(tally))
    }
}
