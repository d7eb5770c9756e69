//! Values as one word each, so that a million operations fit into a few tens of megabytes.
//!
//! A small natural number stands for itself; everything else is an index into a table. Arrays are nodes of a
//! trie: two arrays are equal if their nodes are, and all prefixes of a log together cost no more than the
//! log.
use crate::{
    Value,
    hash::{FastMap, FastSet},
};

/// A [`Value`], or nothing.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Debug)]
pub struct Symbol(pub u32);

impl Symbol {
    /// No value: an absent key, an empty queue.
    pub const NONE: Symbol = Symbol(u32::MAX);
    /// A value that occurs nowhere.
    pub(crate) const UNSEEN: Symbol = Symbol(u32::MAX - 1);
    const TABLE: u32 = 1 << 31;

    /// Returns whether this is a small number that stands for itself. Such symbols compare as their values
    /// do.
    #[inline]
    pub fn is_small(self) -> bool {
        self.0 < Self::TABLE
    }
}

/// Gives each value its symbol, and the value back.
#[derive(Clone, Debug, Default)]
pub struct Interner {
    table: Vec<Value>,
    index: FastMap<Value, u32>,
    arrays: Arrays,
}

impl Interner {
    pub(crate) fn symbol(&mut self, value: &Value) -> Symbol {
        if let Value::Number(number @ 0..0x8000_0000) = value {
            return Symbol(*number as u32);
        }
        // A text may be long, so it is hashed only once.
        let position = *self.index.entry(value.clone()).or_insert_with(|| {
            self.table.push(value.clone());
            u32::try_from(self.table.len() - 1).expect("fewer than 2^31 distinct values")
        });
        Symbol(Symbol::TABLE + position)
    }

    /// Returns the symbol of a value that may never have been seen.
    pub fn known(&self, value: &Value) -> Option<Symbol> {
        if let Value::Number(number @ 0..0x8000_0000) = value {
            return Some(Symbol(*number as u32));
        }
        self.index.get(value).map(|position| Symbol(Symbol::TABLE + position))
    }

    #[inline]
    pub fn value(&self, symbol: Symbol) -> Option<Value> {
        match symbol {
            Symbol::NONE => None,
            Symbol(small) if small < Symbol::TABLE => Some(Value::Number(small.into())),
            Symbol(position) => Some(self.table[(position - Symbol::TABLE) as usize].clone()),
        }
    }

    /// Returns the value if it is a text.
    #[inline]
    pub fn text(&self, symbol: Symbol) -> Option<&str> {
        match symbol {
            Symbol::NONE | Symbol::UNSEEN => None,
            symbol if symbol.is_small() => None,
            Symbol(position) => match &self.table[(position - Symbol::TABLE) as usize] {
                Value::Text(text) => Some(text),
                Value::Number(_) => None,
            },
        }
    }

    /// Returns all texts that have a symbol.
    pub(crate) fn texts(&self) -> impl Iterator<Item = &str> {
        self.table.iter().filter_map(|value| match value {
            Value::Text(text) => Some(&**text),
            Value::Number(_) => None,
        })
    }

    pub(crate) fn array(&mut self, values: &[Value]) -> u32 {
        let mut node = Arrays::EMPTY;
        for value in values {
            let last = self.symbol(value);
            node = self.arrays.push(node, last);
        }
        node
    }

    pub(crate) fn array_values(&self, node: u32) -> Vec<Value> {
        self.arrays.symbols(node).into_iter().filter_map(|symbol| self.value(symbol)).collect()
    }

    #[inline]
    pub fn arrays(&self) -> &Arrays {
        &self.arrays
    }
}

/// Sequences of symbols that share their prefixes.
#[derive(Clone, Debug, Default)]
pub struct Arrays {
    /// Parent, last element and length of node `i + 1`; node 0 is the empty array.
    nodes: Vec<(u32, Symbol, u32)>,
    /// The node that extends a parent by a symbol, so that equal arrays are the same node.
    children: FastMap<(u32, u32), u32>,
}

impl Arrays {
    pub(crate) const EMPTY: u32 = 0;

    pub fn push(&mut self, parent: u32, last: Symbol) -> u32 {
        let next = self.nodes.len() as u32 + 1;
        let node = *self.children.entry((parent, last.0)).or_insert(next);
        if node == next {
            let length = self.length(parent) as u32 + 1;
            self.nodes.push((parent, last, length));
        }
        node
    }

    /// Returns the array without its last element, and that element.
    #[inline]
    pub fn pop(&self, node: u32) -> Option<(u32, Symbol)> {
        if node == Self::EMPTY {
            return None;
        }
        let (parent, last, _) = self.nodes[node as usize - 1];
        Some((parent, last))
    }

    #[inline]
    pub fn length(&self, node: u32) -> usize {
        if node == Self::EMPTY {
            return 0;
        }
        let (_, _, length) = self.nodes[node as usize - 1];
        length as usize
    }

    /// Returns the symbols that occur in any of these arrays. A prefix that they share is visited once.
    pub fn union(&self, nodes: impl Iterator<Item = u32>) -> FastSet<Symbol> {
        let mut visited = FastSet::default();
        let mut symbols = FastSet::default();
        for mut node in nodes {
            while let Some((parent, last)) = self.pop(node)
                && visited.insert(node)
            {
                symbols.insert(last);
                node = parent;
            }
        }
        symbols
    }

    pub fn symbols(&self, mut node: u32) -> Vec<Symbol> {
        let mut symbols = Vec::new();
        while let Some((parent, last)) = self.pop(node) {
            symbols.push(last);
            node = parent;
        }
        symbols.reverse();
        symbols
    }
}
