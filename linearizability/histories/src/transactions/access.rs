//! The accesses of transactions to keys, which are lists or registers.
use super::{Operation, TransactionError};
use crate::{Value, format::edn::Edn};

/// One operation as it is written.
pub(super) enum Access {
    Append { key: Value, value: Value },
    Write { key: Value, value: Value },
    Read { key: Value, found: Found },
}

/// The result of a read.
pub(super) enum Found {
    /// The history does not say.
    Unknown,
    /// An empty list, or a register that was never written.
    Nothing,
    Value(Value),
    List(Vec<Value>),
}

/// The type of a history's keys.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) enum Store {
    #[default]
    Lists,
    Registers,
}

/// Whether the operations so far are about lists or registers, and the first line that shows it.
#[derive(Default)]
pub(super) struct Stores {
    first_seen: Option<(Store, usize)>,
}

impl Access {
    /// Puts the name of the group before the key, since other groups may have keys of the same name.
    pub(super) fn in_group(mut self, group: Option<&Edn>) -> Self {
        let (Access::Append { key, .. } | Access::Write { key, .. } | Access::Read { key, .. }) = &mut self;
        if let Some(group) = group {
            *key = format!("{group}/{}", key.characters()).into();
        }
        self
    }

    fn store(&self) -> Option<Store> {
        match self {
            Access::Append { .. } | Access::Read { found: Found::List(_), .. } => Some(Store::Lists),
            Access::Write { .. } | Access::Read { found: Found::Value(_), .. } => Some(Store::Registers),
            Access::Read { .. } => None,
        }
    }
}

impl Stores {
    /// Returns the type of the keys: lists, unless an operation was one that only registers have.
    pub(super) fn store(&self) -> Store {
        self.first_seen.map_or(Store::Lists, |(store, _)| store)
    }

    /// Returns the same operations as a history keeps them: a register is a list of one value, which each
    /// write replaces.
    pub(super) fn operations(
        &mut self,
        line: usize,
        accesses: Vec<Access>,
    ) -> Result<Vec<Operation>, TransactionError> {
        for store in accesses.iter().filter_map(Access::store) {
            let (known, other) = *self.first_seen.get_or_insert((store, line));
            if known != store {
                return Err(TransactionError::ListsAndRegisters { line, other });
            }
        }

        let operation = |access| match access {
            Access::Append { key, value } | Access::Write { key, value } => Operation::Append { key, value },
            Access::Read { key, found } => {
                let list = match found {
                    Found::Unknown => None,
                    Found::Nothing => Some(Vec::new()),
                    Found::Value(value) => Some(vec![value]),
                    Found::List(list) => Some(list),
                };
                Operation::Read { key, list }
            }
        };
        Ok(accesses.into_iter().map(operation).collect())
    }
}
