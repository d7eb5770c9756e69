//! The accounts of a bank. Jepsen's histories give them arbitrary names and initial balances.
//!
//! An account may be opened later: until then, reads do not have it, and it holds nothing.
//!
//! A first pass over the file calls `meet` for each event, and then `assign_numbers`. Only then is `number`
//! valid.
use std::collections::{BTreeMap, BTreeSet};

use super::{
    edn::{Edn, Reader},
    events::is_json,
    truncate::brief,
};
use crate::{HistoryBuilder, HistoryError, Value, function::Function};

/// The names of all accounts, and the number of each.
#[derive(Default)]
pub(super) struct Accounts {
    numbers: BTreeMap<Name, u32>,
    /// The accounts of the first read, or `None` without a read. The others were opened later.
    at_first: Option<BTreeSet<Name>>,
}

/// Numbers come before texts. In JSON, the keys of a map are texts, also where accounts are numbers or
/// keywords.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Name(Value);

impl Name {
    fn of(form: &Edn) -> Name {
        match form.word().map(Value::from).or_else(|| form.value()).unwrap_or_else(|| "nil".into()) {
            Value::Text(text) => Name(Value::parse(&text)),
            number => Name(number),
        }
    }

    /// Returns the name of an account that stands at this index of a vector.
    fn numbered(index: usize) -> Name {
        Name(Value::Number(index as i64))
    }
}

impl Accounts {
    pub(super) fn is_empty(&self) -> bool {
        self.numbers.is_empty()
    }

    /// Collects the account names in a transfer, or in the result of a read.
    pub(super) fn meet(&mut self, function: Function, value: &Edn) {
        let names: BTreeSet<Name> = match (function, value) {
            (Function::Transfer, Edn::Vector(whole)) if whole.len() == 3 => {
                whole.iter().take(2).map(Name::of).collect()
            }
            (Function::Transfer, value) => {
                ["from", "to"].into_iter().filter_map(|field| value.get(field)).map(Name::of).collect()
            }
            (Function::Read, Edn::Map(balances)) => balances.iter().map(|(name, _)| Name::of(name)).collect(),
            (Function::Read, Edn::Vector(balances)) => (0..balances.len()).map(Name::numbered).collect(),
            _ => return,
        };

        if function == Function::Read {
            self.at_first.get_or_insert_with(|| names.clone());
        }
        self.numbers.extend(names.into_iter().map(|name| (name, 0)));
    }

    /// Numbers the accounts, once all names are known.
    pub(super) fn assign_numbers(&mut self) {
        for (index, number) in (0..).zip(self.numbers.values_mut()) {
            *number = index;
        }
    }

    pub(super) fn number(&self, name: &Edn) -> u32 {
        self.numbers.get(&Name::of(name)).copied().unwrap_or_default()
    }

    /// Returns the names of the accounts, in the order of their numbers; empty if the names are the numbers.
    fn names(&self) -> Vec<String> {
        let is_its_number = |(name, number): (&Name, &u32)| name.0 == Value::Number((*number).into());
        if self.numbers.iter().all(is_its_number) {
            return Vec::new();
        }
        self.numbers.keys().map(|name| name.0.characters()).collect()
    }

    /// Returns the balances of a read in account order, or `None` if one is not an integer.
    pub(super) fn balances(&self, found: &Edn) -> Option<Vec<i64>> {
        let found: Vec<(Name, &Edn)> = match found {
            Edn::Map(entries) => entries.iter().map(|(name, balance)| (Name::of(name), balance)).collect(),
            other => (0..).map(Name::numbered).zip(other.elements()?).collect(),
        };

        let mut balances = vec![0; self.numbers.len()];
        for (name, balance) in found {
            let Edn::Scalar(Value::Number(balance)) = balance else { return None };
            balances[*self.numbers.get(&name)? as usize] = *balance;
        }
        Some(balances)
    }

    /// Returns whether an account was there from the start.
    fn is_first(&self, name: &Name) -> bool {
        self.at_first.as_ref().is_none_or(|first| first.contains(name))
    }
}

/// Returns the balances of numbered accounts in a map such as `{0 100, 1 0}`, if a text is one that has all
/// of them.
pub(crate) fn numbered(text: &str, accounts: usize) -> Option<Vec<i64>> {
    let Edn::Map(entries) = map(text)? else { return None };
    let mut balances = vec![None; accounts];
    for (name, balance) in &entries {
        let (Name(Value::Number(account)), Edn::Scalar(Value::Number(balance))) = (Name::of(name), balance)
        else {
            return None;
        };
        *balances.get_mut(usize::try_from(account).ok()?)? = Some(*balance);
    }
    balances.into_iter().collect()
}

fn map(text: &str) -> Option<Edn> {
    let mut reader = if is_json(text) { Reader::json(text) } else { Reader::new(text) };
    reader.next_form().ok().flatten()
}

/// Sets a bank's initial balances from `--initial`: one balance for all accounts, or a map. Without it, they
/// are inferred from the reads.
pub(super) fn start(accounts: &Accounts, builder: HistoryBuilder) -> Result<HistoryBuilder, HistoryError> {
    let builder = builder.name_accounts(accounts.names());
    let bad = |reason: String| HistoryError::Start { reason };
    match builder.take_initial() {
        (builder, None) => Ok(builder.open_start()),
        (builder, Some(Value::Number(each))) => {
            // An account that only appears later starts empty.
            let balance = |name| if accounts.is_first(name) { each } else { 0 };
            Ok(builder.balances(accounts.numbers.keys().map(balance).collect()))
        }
        (builder, Some(Value::Text(text))) => {
            let Some(given @ Edn::Map(_)) = map(&text) else {
                return Err(bad(format!(
                    "a bank cannot start with {}; give one balance for all accounts, or a map such as \"{{0 100, 1 0}}\"",
                    brief(&text)
                )));
            };

            // The map must give a balance for each account that exists from the start.
            let is_given = |name: &Name| given.entries().iter().any(|(entry, _)| Name::of(entry) == *name);
            let is_complete = accounts.numbers.keys().filter(|name| accounts.is_first(name)).all(is_given);
            if is_complete && let Some(balances) = accounts.balances(&given) {
                return Ok(builder.balances(balances));
            }

            let names = accounts.numbers.keys().take(20).map(|name| name.0.to_string());
            let names = names.collect::<Vec<_>>().join(", ");
            Err(bad(format!("the bank has the accounts {}; give a balance for each", brief(names))))
        }
    }
}
