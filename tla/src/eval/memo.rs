//! Memoization for the TLA+ evaluator: caches the value of an expression by the values of the names that it
//! reads.
//!
//! For example, a cache for `\A m \in msgs : m.term > 0` has one key, the value in the slot of `msgs`.
//!
//! A model has far more states than any few of its variables have values, and most conjuncts of an invariant
//! or a guard read only a few. A cache never changes a result, since it compares its keys in full. One that
//! costs more work than it saves is bypassed.
//!
//! The validation of a trace gains much less from caches than a model check does.
use std::cell::{Cell, OnceCell, RefCell};

use super::{
    compile::{Code, Compiler, Input, Predicate},
    machine::{EvalResult, Machine},
};
use crate::{
    expr::Expr,
    value::{Value, mix},
};

const MAX_ROWS: usize = 1 << 14;
/// The body of a quantifier is cached only if at least this many of its subexpressions are compiled as
/// values.
const MIN_CACHED_BODY_SIZE: usize = 20;

/// The cost of a lookup and of storing a row, which a cache has to earn back. Work is counted in the units of
/// the machine's meter.
const HIT_WORK: i64 = 1;
const MISS_WORK: i64 = 4;

/// A cache may lose this much work before it is bypassed for `BYPASSED_CALLS`. After those it is tried again.
const MAX_CREDIT: i64 = 8_000;
const BYPASSED_CALLS: u32 = 200_000;

/// Returns whether the time for an expression grows with the size of a set.
/// `Subset` is `\subseteq`, and `Implicit` is a set that is given by a rule, such as `SUBSET S`.
pub(super) fn is_loop(expr: &Expr) -> bool {
    use Expr::*;
    matches!(
        expr,
        Exists(..)
            | Forall(..)
            | StrictQuantifier(..)
            | Subset(..)
            | SetFilter(..)
            | SetMap(..)
            | BigUnion(_)
            | Implicit(..)
            | Choose(_)
            | FnDef(..)
            | SelectSeq(..)
            | Fold(_)
            | Primitive(..)
            | Recursive(..)
            | Enabled(_)
    )
}

/// Returns whether an expression allocates a set, a record or a function.
fn is_constructor(expr: &Expr) -> bool {
    use Expr::*;
    matches!(
        expr,
        SetEnum(_) | RecordLit(_) | Except(..) | Union(..) | Intersect(..) | SetMinus(..) | FnMerge(..)
    )
}

impl Compiler {
    /// Wraps compiled code in a cache if the expression is constant, or costly enough. `inputs` has the slots
    /// that it reads.
    pub(super) fn cached(&self, expr: &Expr, code: Code, inputs: &[Input]) -> Code {
        if inputs.is_empty() && !depends_on_assignments(expr) {
            let constant_value = OnceCell::<Value>::new();
            return Code::new(move |machine| match constant_value.get() {
                Some(value) => Ok(value.clone()),
                None => code.run(machine).map(|value| constant_value.get_or_init(|| value).clone()),
            });
        }
        if is_loop(expr) || self.is_model_check && is_constructor(expr) {
            self.memoize(expr, code, inputs)
        } else {
            code
        }
    }

    /// Compiles a formula that is evaluated again only when a variable that it reads has changed.
    pub(crate) fn cached_predicate(&mut self, formula: &Expr) -> Predicate {
        let (predicate, inputs) = self.with_inputs(|it| it.compile_predicate(formula));
        self.memoize_predicate(formula, predicate, &inputs)
    }

    /// Compiles the body of a quantifier. A large one that reads no variable, such as the type check of one
    /// message, is cached for each element, since sets that differ still share most of their elements.
    pub(super) fn quantifier_body(&mut self, formula: &Expr) -> Predicate {
        // The compiler's `size` counts the subexpressions that it has compiled as values so far.
        let size_before = self.size;
        let (predicate, inputs) = self.with_inputs(|it| it.compile_predicate(formula));
        // `with_inputs` took what the body reads out of `self.inputs`, but the enclosing expression depends
        // on that too.
        self.inputs.extend(&inputs);
        let size = self.size - size_before;
        // The first slots hold the variables and their next values. Bound names follow.
        let reads_variable = inputs.iter().any(|it| *it < Input::Slot(2 * self.variables.len()));
        if !self.is_model_check || reads_variable || size < MIN_CACHED_BODY_SIZE || is_loop(formula) {
            return predicate;
        }
        // The body is charged work in proportion to its size, so that the cache is credited for each hit.
        self.memoize_predicate(
            formula,
            Box::new(move |machine| machine.meter.spend(size / 4).and_then(|()| predicate(machine))),
            &inputs,
        )
    }

    fn memoize_predicate(&self, formula: &Expr, predicate: Predicate, inputs: &[Input]) -> Predicate {
        let code =
            self.memoize(formula, Code::new(move |machine| predicate(machine).map(Value::bool)), inputs);
        Box::new(move |machine| Ok(code.run(machine)? == Value::bool(true)))
    }

    /// Wraps code in a cache that is keyed by the slots that it reads. Code with any other input, such as a
    /// side effect, stays uncached.
    fn memoize(&self, expr: &Expr, code: Code, inputs: &[Input]) -> Code {
        let slot = |input: &Input| if let Input::Slot(slot) = input { Some(*slot) } else { None };
        let Some(slots) = inputs.iter().map(slot).collect::<Option<Vec<_>>>() else {
            return code;
        };
        let memo = Memo {
            code,
            slots,
            // A trace never returns to an old state, so only the last value is worth keeping.
            max_rows: if self.is_model_check { MAX_ROWS } else { 1 },
            depends_on_assignments: depends_on_assignments(expr) || !(is_loop(expr) || is_constructor(expr)),
            table: RefCell::default(),
            credit: Cell::new(MAX_CREDIT),
            calls_to_bypass: Cell::new(0),
        };
        Code::new(move |machine| memo.run(machine))
    }
}

/// Returns whether the result depends on whether all variables have their next values. As in TLC, a strict
/// quantifier or disjunction short-circuits only after that, and so may skip an operand that would fail.
fn depends_on_assignments(expr: &Expr) -> bool {
    matches!(expr, Expr::StrictQuantifier(..) | Expr::StrictOr(_))
}

/// The compiled code of one expression, with its cache.
struct Memo {
    code: Code,
    /// The evaluator's slots that the code reads. Their values are the key of a row.
    slots: Vec<usize>,
    max_rows: usize,
    /// Whether the hash of a row also says if all variables have their next values.
    depends_on_assignments: bool,
    table: RefCell<Table>,
    /// The work that the cache may still lose before it is bypassed.
    credit: Cell<i64>,
    /// The number of calls that still bypass the cache.
    calls_to_bypass: Cell<u32>,
}

/// A direct-mapped cache: the hash of the keys selects one row.
#[derive(Default)]
struct Table {
    rows: Vec<Option<Row>>,
    /// The keys of all rows, one after another.
    keys: Vec<Value>,
    misses: usize,
}

#[derive(Clone)]
struct Row {
    hash: u64,
    value: Value,
    /// The work that the value took, and that each hit saves.
    work: u32,
    /// An upper estimate of the memory that the row keeps alive.
    bytes: u32,
}

impl Memo {
    #[inline]
    fn run(&self, machine: &mut Machine) -> EvalResult<Value> {
        if self.calls_to_bypass.get() > 0 {
            self.calls_to_bypass.set(self.calls_to_bypass.get() - 1);
            return self.code.run(machine);
        }
        let mut hash = u64::from(self.depends_on_assignments && machine.has_assigned_all());
        for slot in &self.slots {
            let Some(value) = &machine.slots[*slot] else { return self.code.run(machine) };
            hash = mix(hash, value.digest());
        }
        self.look_up(hash, machine).map_or_else(|| self.compute(hash, machine), Ok)
    }

    #[inline]
    fn look_up(&self, hash: u64, machine: &mut Machine) -> Option<Value> {
        let table = self.table.borrow();
        let index = hash as usize & table.rows.len().checked_sub(1)?;
        let row = table.rows[index].as_ref().filter(|row| row.hash == hash)?;
        let keys = &table.keys[index * self.slots.len()..];
        if !self.slots.iter().zip(keys).all(|(slot, key)| machine.slots[*slot].as_ref() == Some(key)) {
            return None;
        }
        machine.meter.work += HIT_WORK as u64;
        self.credit.set(MAX_CREDIT.min(self.credit.get() + i64::from(row.work) - HIT_WORK));
        Some(row.value.clone())
    }

    /// Handles a miss: runs the code, and stores its value. The table grows after many misses, and is emptied
    /// if the credit runs out.
    #[inline(never)]
    fn compute(&self, hash: u64, machine: &mut Machine) -> EvalResult<Value> {
        let work_before = machine.meter.work;
        let value = self.code.run(machine)?;
        // A value that was built has cost an allocation, and a step for each few items.
        let build_work = if value.items().is_empty() { 1 } else { 5 + value.items().len() / 4 };
        let work = u32::try_from(machine.meter.work - work_before + build_work as u64).unwrap_or(u32::MAX);
        let mut table = self.table.borrow_mut();
        self.credit.set(self.credit.get() - MISS_WORK);
        if self.credit.get() < 0 && self.max_rows > 1 {
            self.credit.set(MAX_CREDIT);
            self.calls_to_bypass.set(BYPASSED_CALLS);
            self.resize(&mut table, 1, machine);
            return Ok(value);
        }
        table.misses += 1;
        if table.misses > table.rows.len() && table.rows.len() < self.max_rows {
            let rows = (4 * table.rows.len()).max(1);
            self.resize(&mut table, rows, machine);
        }
        self.store(&mut table, Row { hash, value: value.clone(), work, bytes: 0 }, machine);
        Ok(value)
    }

    /// Replaces the row with this hash's index, unless the new one exceeds `cache_room`, the bytes that all
    /// caches may still take.
    fn store(&self, table: &mut Table, mut row: Row, machine: &mut Machine) {
        let index = row.hash as usize & (table.rows.len() - 1);
        let keys = || self.slots.iter().filter_map(|slot| machine.slots[*slot].as_ref());
        if self.max_rows > 1 {
            let nested_values =
                keys().map(Value::nested_count).fold(row.value.nested_count(), u32::saturating_add);
            row.bytes = nested_values.saturating_mul(size_of::<Value>() as u32);
        }
        let freed = table.rows[index].as_ref().map_or(0, |old| old.bytes as usize);
        let Some(room) = (machine.cache_room + freed).checked_sub(row.bytes as usize) else { return };
        table.keys[index * self.slots.len()..].iter_mut().zip(keys()).for_each(|(key, it)| *key = it.clone());
        table.rows[index] = Some(row);
        machine.cache_room = room;
    }

    /// Replaces the table with an empty one of this size, if there is room. A single row is always allowed.
    fn resize(&self, table: &mut Table, rows: usize, machine: &mut Machine) {
        let row_bytes = size_of::<Option<Row>>() + self.slots.len() * size_of::<Value>();
        let kept: usize = table.rows.iter().flatten().map(|row| row.bytes as usize).sum();
        let freed = kept + table.rows.len().saturating_sub(1) * row_bytes;
        table.misses = 0;
        if let Some(room) = (machine.cache_room + freed).checked_sub((rows - 1) * row_bytes) {
            machine.cache_room = room;
            table.rows = vec![None; rows];
            table.keys = vec![Value::int(0); rows * self.slots.len()];
        }
    }
}
