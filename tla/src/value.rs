//! The values of TLA+, in a form that is cheap to compare, hash and share.
//!
//! A value is two words. A number or a Boolean needs no allocation. Any other value is a shared node with its
//! hash beside the pointer, so unequal values are told apart without a look at their nodes. Sets are sorted
//! arrays, and a function is an array with a shared set of keys.
//!
//! Each value has one form: a function on `1..n` is always a tuple, and a record is a function on strings.
//! Values stay in their thread, so cores never contend for a reference count. `store` has the form that
//! threads share.
use std::{
    cell::{Cell, OnceCell},
    cmp::Ordering,
    collections::HashSet,
    fmt,
    hash::{Hash, Hasher},
    iter,
    rc::Rc,
};

#[derive(Clone)]
pub(crate) struct Value {
    /// The hash of the node. Without a node, this is the number, or `FALSE` or `TRUE`.
    word: i64,
    node: Option<Rc<Node>>,
}

/// The two least words stand for the Booleans, so the range of numbers excludes them.
const FALSE: i64 = i64::MIN;
const TRUE: i64 = i64::MIN + 1;

/// Up to this size, a scan of the hashes finds an element sooner than a binary search.
const MAX_SCAN: usize = 64;

struct Node {
    data: Data,
    /// The number of this value in the table in which a search interns values for all its threads, once that
    /// is known.
    stored_as: Cell<Option<u32>>,
    /// The results of [`Value::nested_count`] and [`Value::depth`], or 0 before the first call.
    nested_count: Cell<u32>,
    depth: Cell<u32>,
}

#[derive(PartialEq)]
enum Data {
    Str(Text),
    /// A model value: an opaque name from the cfg, which equals only itself.
    Model(Text),
    Set(Vec<Value>),
    Function(Value, Vec<Value>),
    Tuple(Vec<Value>),
}

struct Text {
    text: Box<str>,
    /// The cached position of this text in TLC's order of strings, if that is known.
    rank: OnceCell<Option<u32>>,
}

impl PartialEq for Text {
    fn eq(&self, other: &Text) -> bool {
        self.text == other.text
    }
}

/// A value taken apart for a `match`.
#[derive(Clone, Copy)]
pub(crate) enum View<'a> {
    Bool(bool),
    Int(i64),
    Str(&'a str),
    Model(&'a str),
    Set(&'a [Value]),
    /// The set of keys, and their values in the same order.
    Function(&'a Value, &'a [Value]),
    Tuple(&'a [Value]),
}

/// Adds a word to a hash, by a multiplication whose two halves are folded.
#[inline(always)]
pub(crate) fn mix(hash: u64, word: u64) -> u64 {
    let product = ((hash.rotate_left(23) ^ word ^ 0x243f_6a88_85a3_08d3) as u128) * 0x9e37_79b9_7f4a_7c15;
    product as u64 ^ (product >> 64) as u64
}

impl Value {
    #[inline(always)]
    pub(crate) fn bool(truth: bool) -> Value {
        Value { word: FALSE + truth as i64, node: None }
    }

    /// The caller knows that the number is in range. Otherwise it uses [`Value::checked_int`].
    #[inline(always)]
    pub(crate) fn int(number: i64) -> Value {
        Value { word: number, node: None }
    }

    pub(crate) fn checked_int(number: i64) -> Option<Value> {
        (number > TRUE).then(|| Value::int(number))
    }

    pub(crate) fn string(text: &str) -> Value {
        Value::new(Data::Str(Text { text: text.into(), rank: OnceCell::new() }))
    }

    pub(crate) fn model(name: &str) -> Value {
        Value::new(Data::Model(Text { text: name.into(), rank: OnceCell::new() }))
    }

    pub(crate) fn set(mut elements: Vec<Value>) -> Value {
        elements.sort();
        elements.dedup();
        Value::sorted_set(elements)
    }

    /// The elements must be in strictly ascending order.
    pub(crate) fn sorted_set(elements: Vec<Value>) -> Value {
        Value::new(Data::Set(elements))
    }

    pub(crate) fn tuple(items: Vec<Value>) -> Value {
        Value::new(Data::Tuple(items))
    }

    /// Makes the function that maps the elements of the set `keys` to these values, in order.
    pub(crate) fn function(keys: &Value, values: Vec<Value>) -> Value {
        let last = values.len();
        let all = keys.items();
        if last == 0 || all[0].as_int() == Some(1) && all[last - 1].as_int() == Some(last as i64) {
            return Value::tuple(values);
        }
        Value::new(Data::Function(keys.clone(), values))
    }

    /// Makes a function from keys and values. Of two pairs with the same key, the first counts.
    pub(crate) fn from_pairs(mut pairs: Vec<(Value, Value)>) -> Value {
        pairs.sort_by(|one, other| one.0.cmp(&other.0));
        pairs.dedup_by(|one, other| one.0 == other.0);
        let (keys, values) = pairs.into_iter().unzip();
        Value::function(&Value::sorted_set(keys), values)
    }

    #[inline]
    fn new(data: Data) -> Value {
        let of_text = |seed, it: &Text| it.text.bytes().fold(seed, |hash, byte| mix(hash, byte.into()));
        let of_items = |seed, all: &[Value]| all.iter().fold(mix(0, seed), |hash, it| mix(hash, it.digest()));
        let hash = match &data {
            Data::Str(text) => of_text(mix(0, 1), text),
            Data::Model(text) => of_text(mix(0, 2), text),
            Data::Set(elements) => of_items(3, elements),
            Data::Tuple(items) => of_items(4, items),
            Data::Function(keys, values) => of_items(keys.digest(), values),
        };
        let node = Node { data, stored_as: Cell::new(None), nested_count: Cell::new(0), depth: Cell::new(0) };
        Value { word: hash as i64, node: Some(Rc::new(node)) }
    }

    #[inline(always)]
    pub(crate) fn view(&self) -> View<'_> {
        match &self.node {
            None if self.word <= TRUE => View::Bool(self.word == TRUE),
            None => View::Int(self.word),
            Some(node) => match &node.data {
                Data::Str(it) => View::Str(&it.text),
                Data::Model(it) => View::Model(&it.text),
                Data::Set(elements) => View::Set(elements),
                Data::Function(keys, values) => View::Function(keys, values),
                Data::Tuple(items) => View::Tuple(items),
            },
        }
    }

    #[inline(always)]
    pub(crate) fn as_int(&self) -> Option<i64> {
        if self.node.is_none() && self.word > TRUE { Some(self.word) } else { None }
    }

    pub(crate) fn as_str(&self) -> Option<&str> {
        if let View::Str(text) = self.view() { Some(text) } else { None }
    }

    /// Returns a word that equal values have in common.
    #[inline(always)]
    pub(crate) fn digest(&self) -> u64 {
        self.word as u64
    }

    /// Returns the elements of a set, or the values of a function or tuple. Other values have none.
    #[inline(always)]
    pub(crate) fn items(&self) -> &[Value] {
        let Some(node) = &self.node else { return &[] };
        match &node.data {
            Data::Set(items) | Data::Function(_, items) | Data::Tuple(items) => items,
            _ => &[],
        }
    }

    pub(crate) fn is_function(&self) -> bool {
        matches!(self.view(), View::Function(..) | View::Tuple(_))
    }

    /// Returns whether this is a function with at least one key, and only strings as keys.
    pub(crate) fn is_record(&self) -> bool {
        let View::Function(keys, values) = self.view() else { return false };
        keys.items()[0].as_str().is_some() && keys.items()[values.len() - 1].as_str().is_some()
    }

    /// Names the type of this value, for an error.
    pub(crate) fn type_name(&self) -> &'static str {
        match self.view() {
            View::Bool(_) => "a Boolean",
            View::Int(_) => "a number",
            View::Str(_) => "a string",
            View::Model(_) => "a model value",
            View::Set(_) => "a set",
            View::Tuple(_) => "a sequence",
            View::Function(..) if self.is_record() => "a record",
            View::Function(..) => "a function",
        }
    }

    /// Returns the keys and values of a function or tuple. Other values have none.
    pub(crate) fn pairs(&self) -> impl Iterator<Item = (Value, &Value)> {
        let values = if self.is_function() { self.items() } else { &[] };
        values.iter().enumerate().map(|(index, value)| match self.view() {
            View::Function(keys, _) => (keys.items()[index].clone(), value),
            _ => (Value::int(index as i64 + 1), value),
        })
    }

    /// Returns the index of this value among the elements of a set.
    #[inline]
    pub(crate) fn position_in(&self, elements: &[Value]) -> Option<usize> {
        if elements.len() > MAX_SCAN {
            return self.search_in(elements);
        }
        elements.iter().position(|it| it == self)
    }

    #[inline(never)]
    fn search_in(&self, elements: &[Value]) -> Option<usize> {
        elements.binary_search(self).ok()
    }

    /// Returns the index of a key's value among the [items](Value::items) of this function.
    #[inline]
    pub(crate) fn index_of(&self, key: &Value) -> Option<usize> {
        match self.view() {
            View::Function(keys, _) => key.position_in(keys.items()),
            View::Tuple(items) => usize::try_from(key.as_int()? - 1).ok().filter(|it| *it < items.len()),
            _ => None,
        }
    }

    #[inline(always)]
    pub(crate) fn get(&self, key: &Value) -> Option<&Value> {
        match &self.node.as_ref()?.data {
            Data::Function(keys, values) => values.get(key.position_in(keys.items())?),
            Data::Tuple(items) => items.get(usize::try_from(key.as_int()? - 1).ok()?),
            _ => None,
        }
    }

    pub(crate) fn field(&self, name: &str) -> Option<&Value> {
        let View::Function(keys, values) = self.view() else { return None };
        Some(&values[keys.items().iter().position(|key| key.as_str() == Some(name))?])
    }

    /// Returns this function with another value at an index of its items.
    pub(crate) fn with_item(&self, index: usize, new: Value) -> Value {
        if self.items()[index] == new {
            return self.clone();
        }
        let mut values = self.items().to_vec();
        values[index] = new;
        match self.view() {
            View::Function(keys, _) => Value::new(Data::Function(keys.clone(), values)),
            _ => Value::tuple(values),
        }
    }

    /// Returns the cell for the number of a node in the store.
    #[inline(always)]
    pub(crate) fn stored_as(&self) -> Option<&Cell<Option<u32>>> {
        Some(&self.node.as_ref()?.stored_as)
    }

    /// Returns the place of a string or model value in TLC's order. Only the first call for a node uses
    /// `look_up`.
    pub(crate) fn rank(&self, look_up: impl FnOnce(&str) -> Option<u32>) -> Option<u32> {
        let (Data::Str(it) | Data::Model(it)) = &self.node.as_ref()?.data else { return None };
        *it.rank.get_or_init(|| look_up(&it.text))
    }

    /// Counts this value and all values nested in it, whether they are shared or not.
    pub(crate) fn nested_count(&self) -> u32 {
        let Some(node) = &self.node else { return 1 };
        if node.nested_count.get() == 0 {
            node.nested_count
                .set(self.items().iter().fold(1, |sum, it| it.nested_count().saturating_add(sum)));
        }
        node.nested_count.get()
    }

    /// Returns the length of the longest chain of nested nodes.
    pub(crate) fn depth(&self) -> u32 {
        let Some(node) = &self.node else { return 0 };
        if node.depth.get() == 0 {
            let of_keys = if let Data::Function(keys, _) = &node.data { keys.depth() } else { 0 };
            node.depth.set(1 + self.items().iter().map(Value::depth).fold(of_keys, u32::max));
        }
        node.depth.get()
    }

    /// Returns the bytes of this value's node, without those of nested nodes.
    pub(crate) fn node_bytes(&self) -> usize {
        size_of::<Node>() + 32 + self.as_str().map_or(size_of_val(self.items()), str::len)
    }

    /// Returns the bytes that this value shares with no other. For a value that was just computed, these are
    /// newly allocated.
    pub(crate) fn own_bytes(&self) -> usize {
        match &self.node {
            Some(node) if Rc::strong_count(node) == 1 => {
                self.node_bytes() + self.items().iter().map(Value::own_bytes).sum::<usize>()
            }
            _ => 0,
        }
    }

    /// Returns the bytes of all nodes in this value, each counted once.
    pub(crate) fn all_bytes(&self) -> usize {
        let mut seen = HashSet::new();
        let mut bytes = 0;
        let mut stack = vec![self];
        while let Some(value) = stack.pop() {
            if value.node.as_ref().is_some_and(|node| seen.insert(Rc::as_ptr(node))) {
                bytes += value.node_bytes();
                if value.depth() > 1 {
                    stack.extend(value.items());
                }
            }
        }
        bytes
    }

    /// Returns whether two values are equal without a look into their nodes.
    #[inline(always)]
    fn is_identical(&self, other: &Value) -> bool {
        match (&self.node, &other.node) {
            (Some(one), Some(other)) => Rc::ptr_eq(one, other),
            (None, None) => self.word == other.word,
            _ => false,
        }
    }

    #[inline(never)]
    fn has_equal_node(&self, other: &Value) -> bool {
        matches!((&self.node, &other.node), (Some(one), Some(other)) if one.data == other.data)
    }

    /// Returns the position of this value's kind in the order of values.
    fn kind(&self) -> u8 {
        match self.view() {
            View::Bool(_) | View::Int(_) => 0,
            View::Str(_) => 1,
            View::Model(_) => 2,
            View::Set(_) => 3,
            View::Function(..) => 4,
            View::Tuple(_) => 5,
        }
    }

    fn compare_nodes(&self, other: &Value) -> Ordering {
        match (self.view(), other.view()) {
            (View::Str(a), View::Str(b)) | (View::Model(a), View::Model(b)) => a.cmp(b),
            (View::Set(a), View::Set(b)) | (View::Tuple(a), View::Tuple(b)) => a.cmp(b),
            (View::Function(keys, a), View::Function(others, b)) if keys.is_identical(others) => a.cmp(b),
            (View::Function(keys, a), View::Function(others, b)) => {
                iter::zip(keys.items(), a).cmp(iter::zip(others.items(), b))
            }
            _ => self.kind().cmp(&other.kind()),
        }
    }
}

impl PartialEq for Value {
    #[inline(always)]
    fn eq(&self, other: &Value) -> bool {
        self.word == other.word && (self.is_identical(other) || self.has_equal_node(other))
    }
}

impl Eq for Value {}

/// This order sorts sets, and is the same in every thread. TLC has another one, which `eval::order`
/// reconstructs.
impl Ord for Value {
    #[inline]
    fn cmp(&self, other: &Value) -> Ordering {
        match (&self.node, &other.node) {
            (None, None) => self.word.cmp(&other.word),
            _ if self.is_identical(other) => Ordering::Equal,
            _ => self.compare_nodes(other),
        }
    }
}

impl PartialOrd for Value {
    fn partial_cmp(&self, other: &Value) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Hash for Value {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.word.hash(state);
    }
}

/// Writes the value as TLA+.
impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let list = |items: &[Value]| items.iter().map(Value::to_string).collect::<Vec<_>>().join(", ");
        match self.view() {
            View::Bool(truth) => f.write_str(if truth { "TRUE" } else { "FALSE" }),
            View::Int(number) => write!(f, "{number}"),
            View::Str(text) => write_string(text, f),
            View::Model(name) => f.write_str(name),
            View::Set(elements) => write!(f, "{{{}}}", list(elements)),
            View::Tuple(items) => write!(f, "<<{}>>", list(items)),
            View::Function(keys, _) if keys.items().iter().all(|it| it.as_str().is_some_and(is_name)) => {
                let field = |(key, value): (Value, _)| format!("{} |-> {value}", key.as_str().unwrap_or(""));
                write!(f, "[{}]", self.pairs().map(field).collect::<Vec<_>>().join(", "))
            }
            View::Function(..) => {
                let pairs: Vec<_> = self.pairs().map(|(key, value)| format!("{key} :> {value}")).collect();
                write!(f, "({})", pairs.join(" @@ "))
            }
        }
    }
}

impl fmt::Debug for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

fn is_name(text: &str) -> bool {
    text.chars().all(|it| it.is_ascii_alphanumeric() || it == '_') && text.contains(char::is_alphabetic)
}

fn write_string(text: &str, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    f.write_str("\"")?;
    for letter in text.chars() {
        match letter {
            '"' | '\\' | '\n' | '\r' | '\t' => write!(f, "{}", letter.escape_default())?,
            _ => write!(f, "{letter}")?,
        }
    }
    f.write_str("\"")
}
