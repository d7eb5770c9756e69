//! The operations of a counter or a bank, as changes of balances and reads of them.
//!
//! An account *covers* an amount if its balance is at least that. Unanswered entries with the same `Change`
//! form a *kind*.
use std::{collections::BTreeMap, sync::Arc};

use crate::{
    Value,
    fast::Operations,
    function::Function,
    history::{Answer, Packed},
    model::AnyObject,
    search::window::Event,
    symbol::Symbol,
};

pub(super) type Balances = Arc<[i64]>;

/// A transfer, or an increment, which comes from no account.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Change {
    pub(super) from: Option<usize>,
    pub(super) to: usize,
    pub(super) amount: i64,
    /// Whether `from` must hold the amount.
    pub(super) needs_cover: bool,
}

impl Change {
    fn increment(amount: i64) -> Self {
        Change { from: None, to: 0, amount, needs_cover: false }
    }

    /// Returns the accounts that change, and by how much.
    pub(super) fn parts(self) -> impl Iterator<Item = (usize, i64)> {
        self.from.map(|from| (from, -self.amount)).into_iter().chain([(self.to, self.amount)])
    }

    pub(super) fn apply(self, balances: &mut [i64], times: i64) {
        for (account, amount) in self.parts() {
            balances[account] += times * amount;
        }
    }
}

#[derive(Clone, Debug)]
pub(super) enum Effect {
    Change(Change),
    /// A transfer that moved nothing, and says whether the account covered the amount.
    Test {
        account: usize,
        amount: i64,
        is_covered: bool,
    },
    /// A read, or an increment that returned the sum. The increment `adds` to the value that it found.
    Read {
        found: Balances,
        adds: i64,
    },
}

#[derive(Clone, Debug)]
pub(super) struct Entry {
    /// The number of the operation within its object.
    pub(super) local: u32,
    pub(super) call: u64,
    /// [`NEVER`] if it has no response.
    pub(super) returned: u64,
    pub(super) effect: Effect,
}

pub(super) const NEVER: u64 = u64::MAX;

/// The operations of one counter or bank, as its entries.
pub(super) struct Ledger {
    /// Sorted by call.
    pub(super) entries: Vec<Entry>,
    /// `None`: the accounts start with whatever explains the first read.
    pub(super) start: Option<Balances>,
    /// The entries without a response, by their kinds.
    pub(super) unanswered: Vec<(Change, Vec<u32>)>,
    /// `due_read[n]` is the read that returns first among the entries from `n` on.
    pub(super) due_read: Vec<Option<u32>>,
    pub(super) is_counter: bool,
    /// Whether it is a counter that no operation decrements.
    pub(super) only_grows: bool,
}

/// With numbers below these, no sum of a history that fits into memory overflows.
const MAX_AMOUNT: u64 = 1 << 32;
const MAX_BALANCE: u64 = 1 << 60;

impl Ledger {
    /// Returns `None` if an operation is not understood, or a number is too large.
    pub(super) fn of(operations: Operations<'_>) -> Option<Self> {
        let model = AnyObject::of(operations.history);
        let (start, accounts) = match (&model, operations.history.initial()) {
            (AnyObject::Bank(bank), _) => (Some(vec![bank.initial; bank.accounts]), bank.accounts),
            (AnyObject::Accounts(bank), _) => (bank.balances.clone(), bank.accounts),
            (AnyObject::Counter(_), _) => (Some(vec![0]), 1),
            // A counter with an initial value is modelled as a key.
            (_, Some(Value::Number(initial))) => (Some(vec![*initial]), 1),
            _ => return None,
        };
        if start.iter().flatten().any(|balance| balance.unsigned_abs() >= MAX_BALANCE) {
            return None;
        }

        let entry = |(local, packed): (u32, &Packed)| {
            let effect = effect(operations, packed, accounts, matches!(model, AnyObject::Bank(_)))?;
            (packed.is_open() == (packed.returned == NEVER)).then_some(Entry {
                local,
                call: packed.call,
                returned: packed.returned,
                effect,
            })
        };
        Some(Ledger::new(operations.iter().map(entry).collect::<Option<_>>()?, start.map(Into::into)))
    }

    fn new(entries: Vec<Entry>, start: Option<Balances>) -> Self {
        // Group the unanswered changes into kinds, and find out whether this is a counter that only grows.
        let mut kinds = BTreeMap::<Change, Vec<u32>>::new();
        let mut is_counter = start.as_ref().is_some_and(|start| start.len() == 1);
        let mut only_grows = true;
        for (number, entry) in (0..).zip(&entries) {
            match entry.effect {
                Effect::Change(change) => {
                    only_grows &= change.amount >= 0;
                    if entry.returned == NEVER {
                        kinds.entry(change).or_default().push(number);
                    }
                }
                Effect::Read { adds, .. } => only_grows &= adds >= 0,
                Effect::Test { .. } => is_counter = false,
            }
        }

        // Going backwards, each entry competes with the earliest-returning read after it.
        let mut due_read = vec![None; entries.len() + 1];
        for (index, entry) in entries.iter().enumerate().rev() {
            let own = matches!(entry.effect, Effect::Read { .. }).then_some(index as u32);
            due_read[index] = own
                .into_iter()
                .chain(due_read[index + 1])
                .min_by_key(|&read| entries[read as usize].returned);
        }

        let unanswered = kinds.into_iter().collect();
        Ledger { entries, start, unanswered, due_read, is_counter, only_grows: is_counter && only_grows }
    }

    pub(super) fn get(&self, number: u32) -> &Entry {
        &self.entries[number as usize]
    }

    /// Returns the balances that an entry found, if it is a read.
    pub(super) fn found(&self, number: u32) -> Option<&Balances> {
        if let Effect::Read { found, .. } = &self.get(number).effect { Some(found) } else { None }
    }

    /// Returns the amount of an increment that returned the sum, and 0 for other entries.
    pub(super) fn adds(&self, number: u32) -> i64 {
        if let Effect::Read { adds, .. } = self.get(number).effect { adds } else { 0 }
    }

    /// Returns the balances after an entry, if it is a read.
    pub(super) fn after(&self, number: u32) -> Option<Balances> {
        match &self.get(number).effect {
            Effect::Read { found, adds: 0 } => Some(found.clone()),
            Effect::Read { found, adds } => Some([found[0] + adds].into()),
            _ => None,
        }
    }

    /// Returns the first read of a growing counter that found more than all increments so far, or less than
    /// an earlier read; and that earlier read.
    pub(super) fn out_of_range(&self, events: &[Event]) -> Option<(u32, Option<u32>)> {
        if !self.only_grows {
            return None;
        }

        // `max` is the sum if every increment called so far took effect. `greatest` is the greatest sum that
        // a returned read has shown, with that read.
        let mut max = self.start.as_ref()?[0];
        let mut greatest: Option<(i64, u32)> = None;
        let mut too_low = BTreeMap::new();
        for &event in events {
            let (Event::Call(number) | Event::Return(number)) = event;
            match (event, &self.get(number).effect) {
                (Event::Call(_), Effect::Change(change)) => max += change.amount,
                (Event::Call(_), Effect::Read { found, adds }) => {
                    max += adds;
                    // This read starts after `earlier` returned, so it must not find less.
                    if let Some((sum, earlier)) = greatest
                        && sum > found[0]
                    {
                        too_low.insert(number, earlier);
                    }
                }
                // A read is judged at its return, when all increments that it may have seen were called.
                (_, Effect::Read { found, .. }) if found[0] > max || too_low.contains_key(&number) => {
                    return Some((number, too_low.get(&number).copied()));
                }
                (_, Effect::Read { found, adds }) => greatest = greatest.max(Some((found[0] + adds, number))),
                _ => {}
            }
        }
        None
    }

    /// Returns the latest read that had returned when the last `length` entries up to `last` were called.
    pub(super) fn read_before(&self, last: u32, length: u32) -> Option<u32> {
        let first = (last + 1).checked_sub(length)?;
        (0..first).rfind(|&read| self.found(read).is_some() && self.get(read).returned < self.get(first).call)
    }

    /// Returns the part from [`read_before`](Self::read_before) until `last` returns. Changes that overlap
    /// either end lose their responses, so the excerpt has an order if the whole has one.
    pub(super) fn excerpt(&self, last: u32, length: u32) -> Option<Ledger> {
        let read = self.read_before(last, length)?;
        let first = self.get(read);
        let end = self.get(last).returned;

        let called = self.entries.iter().take_while(|entry| entry.call <= end);
        let entries = called
            .filter(|entry| entry.returned >= first.call && entry.local != first.local)
            .filter_map(|entry| {
                let change = match entry.effect {
                    // An entry that lies wholly inside is kept as it is. Of the others only the changes
                    // remain.
                    _ if entry.call > first.returned && entry.returned <= end => return Some(entry.clone()),
                    Effect::Change(change) => change,
                    Effect::Read { adds, .. } if adds != 0 => Change::increment(adds),
                    _ => return None,
                };
                Some(Entry { returned: NEVER, effect: Effect::Change(change), ..*entry })
            });
        Some(Ledger::new(entries.collect(), self.after(read)))
    }
}

/// Returns the effect of an operation, if it is understood. With `is_strict`, no account is ever overdrawn,
/// whether or not a transfer says that it was covered.
fn effect(operations: Operations<'_>, packed: &Packed, accounts: usize, is_strict: bool) -> Option<Effect> {
    let interner = operations.history.interner();
    let number = |symbol: Symbol, max: u64| match interner.value(symbol) {
        Some(Value::Number(number)) if number.unsigned_abs() < max => Some(number),
        _ => None,
    };
    let [first, second, third] = packed.class.arguments;
    let read = |found: Balances, adds| (found.len() == accounts).then_some(Effect::Read { found, adds });

    match (packed.class.function, packed.class.answer) {
        (Function::Read, Answer::Value(sum)) => read([number(sum, MAX_BALANCE)?].into(), 0),
        (Function::Read, Answer::Array(node)) => {
            let found =
                interner.arrays().symbols(node).into_iter().map(|balance| number(balance, MAX_BALANCE));
            read(found.collect::<Option<_>>()?, 0)
        }
        (Function::Inc | Function::FetchAdd, Answer::Open | Answer::Value(Symbol::NONE)) => {
            Some(Effect::Change(Change::increment(number(first, MAX_AMOUNT)?)))
        }
        (function @ (Function::Inc | Function::FetchAdd), Answer::Value(reported)) => {
            let adds = number(first, MAX_AMOUNT)?;
            let reported = number(reported, MAX_BALANCE)?;
            // `inc` reports the sum after the increment, and `fetch-add` the sum before it.
            read([if function == Function::Inc { reported - adds } else { reported }].into(), adds)
        }
        (Function::Transfer, answer @ (Answer::Open | Answer::Bool(_) | Answer::Value(Symbol::NONE))) => {
            let account = |symbol| usize::try_from(number(symbol, accounts as u64)?).ok();
            let from = account(first)?;
            let to = account(second)?;
            let amount = number(third, MAX_AMOUNT)?;

            let needs_cover = is_strict || answer == Answer::Bool(true);
            Some(if answer == Answer::Bool(false) {
                Effect::Test { account: from, amount, is_covered: false }
            } else if from == to || amount == 0 {
                // This transfer moves nothing, so it only tests the balance. If it may overdraw the account,
                // it tests against `i64::MIN`, which every balance covers.
                let amount = if needs_cover { amount } else { i64::MIN };
                Effect::Test { account: from, amount, is_covered: true }
            } else {
                Effect::Change(Change { from: Some(from), to, amount, needs_cover })
            })
        }
        _ => None,
    }
}
