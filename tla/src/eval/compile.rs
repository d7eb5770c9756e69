//! Compiles expressions into closures: names, arithmetic and conditionals here, and the other operators in
//! the neighbouring files.
//!
//! The closures run on a `Machine`, which holds the value of each name in a numbered slot. With n variables,
//! the slots `0..n` have the current state, `n..2n` the next state, and later ones the other names. The
//! compiler also finds the slots that each expression reads, so that its value can be cached while those are
//! unchanged.
use std::{
    collections::{BTreeMap, HashMap, HashSet},
    mem,
    rc::Rc,
};

use super::{
    actions::ActionSite,
    calls::Definitions,
    host::Host,
    machine::{
        EvalResult, Machine, Stop, UNCERTAIN_ASSERT, fail, invalid, mismatch, note_printed, undefined,
    },
    values,
};
use crate::{
    expr::{Expr, Literal, Name},
    translate::{Location, TranslatedModel},
    value::{Value, View},
};

pub(super) type Closure<T> = Box<dyn Fn(&mut Machine) -> EvalResult<T>>;

/// A compiled formula.
pub(crate) type Predicate = Closure<bool>;

/// A compiled expression. Most operands are literals or names, and those need no call.
pub(crate) enum Code {
    Constant(Value),
    /// A slot, and its name for an error.
    Slot(usize, Name),
    Computed(Closure<Value>),
}

impl Code {
    pub(super) fn new(compute: impl Fn(&mut Machine) -> EvalResult<Value> + 'static) -> Code {
        Code::Computed(Box::new(compute))
    }

    #[inline]
    pub(crate) fn run(&self, m: &mut Machine) -> EvalResult<Value> {
        match self {
            Code::Computed(compute) => compute(m),
            _ => self.read(m).cloned(),
        }
    }

    pub(super) fn is_computed(&self) -> bool {
        matches!(self, Code::Computed(_))
    }

    /// Borrows the value of code that is not computed.
    #[inline(always)]
    pub(super) fn read<'a>(&'a self, m: &'a Machine) -> EvalResult<&'a Value> {
        match self {
            Code::Constant(value) => Ok(value),
            Code::Slot(slot, name) => match &m.slots[*slot] {
                Some(value) => Ok(value),
                None => Err(empty_slot_error(*slot, name, m)),
            },
            Code::Computed(_) => unreachable!("the caller has asked `is_computed`"),
        }
    }

    #[inline]
    pub(super) fn number(&self, m: &mut Machine) -> EvalResult<i64> {
        let value = self.run(m)?;
        value.as_int().map_or_else(|| mismatch("a number", &value), Ok)
    }
}

/// Returns the error for reading an empty slot. If the slot is a parameter whose argument failed to evaluate,
/// that deferred error is raised now.
#[cold]
fn empty_slot_error(slot: usize, name: &Name, m: &Machine) -> Box<Stop> {
    m.deferred.get(&slot).cloned().unwrap_or_else(|| Stop::Unassigned(name.clone())).into()
}

/// The things that the value of an expression depends on.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Input {
    Slot(usize),
    /// The recursive operator with this index, whose own inputs are not known before its body is compiled.
    Operator(usize),
    /// The expression prints or asks the host, so it must run each time.
    Effect,
}

/// Turns an `Expr` into `Code` for a `Machine`, and allots the machine's slots, which hold the values of
/// names.
pub(crate) struct Compiler {
    pub(super) variables: Vec<Name>,
    /// Each site is one use of a definition or an unnamed disjunct in the next-state relation.
    pub(crate) sites: Vec<ActionSite>,
    /// The innermost site around the current expression.
    pub(super) site: Option<usize>,
    /// The slot of each primed name.
    pub(super) primed: BTreeMap<Name, usize>,
    names: HashMap<Name, usize>,
    /// The number of slots so far.
    pub(super) slots: usize,
    /// The number of values compiled so far, by which the size of an expression is measured.
    pub(super) size: usize,
    /// The inputs of the expressions so far, without the names that they bind themselves.
    pub(super) inputs: Vec<Input>,
    pub(super) definitions: Definitions,
    /// One copy of each literal, so that equal ones are compared by their addresses.
    pub(crate) literals: HashSet<Value>,
    /// Whether this is a model check, whose integers have 32 bits as in TLC. Trace validation allows 64 bits,
    /// and caches less.
    pub(super) is_model_check: bool,
    pub(super) mode: Mode,
    /// Answers each `Expr::HostQuery` with data from outside the spec, such as a log's values.
    pub(crate) host: Option<Rc<dyn Host>>,
}

/// The circumstances of the current expression that bear on its code.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Mode {
    /// Whether TLC evaluates the expression whenever this engine does. Only then is a failed `Assert` a
    /// verdict.
    has_tlc_order: bool,
    /// Whether the value is only shown to the user.
    is_message: bool,
    /// Whether the expression is part of the initial predicate, which assigns unprimed variables.
    pub(super) is_initial: bool,
}

impl Compiler {
    pub(super) fn new(model: &TranslatedModel) -> Compiler {
        let variables = &model.spec.vars;
        Compiler {
            variables: variables.clone(),
            sites: Vec::new(),
            site: None,
            primed: variables.iter().cloned().zip(variables.len()..).collect(),
            names: variables.iter().cloned().zip(0..).collect(),
            slots: 2 * variables.len(),
            size: 0,
            inputs: Vec::new(),
            definitions: Definitions::default(),
            literals: HashSet::new(),
            is_model_check: model.is_model_check,
            mode: Mode { has_tlc_order: true, is_message: false, is_initial: false },
            host: None,
        }
    }

    /// Gives a name a new slot.
    pub(super) fn declare(&mut self, name: &str) -> usize {
        self.names.insert(name.into(), self.slots);
        self.slots += 1;
        self.slots - 1
    }

    /// Returns the slot of a name, and records that the current expression reads it. An unknown name gets a
    /// new slot.
    pub(super) fn slot(&mut self, name: &str) -> usize {
        let slot = self.names.get(name).copied().unwrap_or_else(|| self.declare(name));
        self.inputs.push(Input::Slot(slot));
        slot
    }

    /// Returns the slot of `name'`, its value in the next state, and records that slot as an input.
    pub(super) fn next_slot(&mut self, name: &Name) -> usize {
        let slot = *self.primed.entry(name.clone()).or_insert(self.slots);
        self.slots = self.slots.max(slot + 1);
        self.inputs.push(Input::Slot(slot));
        slot
    }

    pub(super) fn is_primed(&self, input: Input) -> bool {
        self.primed.values().any(|slot| input == Input::Slot(*slot))
    }

    /// Runs `body`, and returns its code with the inputs that it recorded. They are taken out of
    /// `self.inputs`, so the caller must put back those on which the enclosing expression depends.
    pub(super) fn with_inputs<T>(&mut self, body: impl FnOnce(&mut Self) -> T) -> (T, Vec<Input>) {
        let first = self.inputs.len();
        let code = body(self);
        let mut inputs = self.inputs.split_off(first);
        inputs.sort_unstable();
        inputs.dedup();
        (code, inputs)
    }

    /// Compiles what is in the scope of a bound name, and returns the slot of the name too.
    pub(super) fn with_bound_name<T>(
        &mut self,
        name: &Name,
        body: impl FnOnce(&mut Self) -> T,
    ) -> (usize, T) {
        let outer = self.names.get(name).copied();
        let slot = self.declare(name);
        let (code, inputs) = self.with_inputs(body);
        self.inputs.extend(inputs.into_iter().filter(|it| *it != Input::Slot(slot)));
        self.names.extend(outer.map(|slot| (name.clone(), slot)));
        (slot, code)
    }

    pub(super) fn in_mode<T>(&mut self, mode: Mode, body: impl FnOnce(&mut Self) -> T) -> T {
        let outer = mem::replace(&mut self.mode, mode);
        let code = body(self);
        self.mode = outer;
        code
    }

    /// Compiles what TLC may evaluate in another order, or not at all.
    pub(crate) fn in_uncertain_order<T>(&mut self, body: impl FnOnce(&mut Self) -> T) -> T {
        self.in_mode(Mode { has_tlc_order: false, ..self.mode }, body)
    }

    pub(super) fn literal(&mut self, literal: &Literal) -> Value {
        let value = match literal {
            Literal::Bool(truth) => return Value::bool(*truth),
            Literal::Int(number) => return Value::int(*number),
            Literal::Str(text) => Value::string(text),
            Literal::Model(name) => Value::model(name),
            Literal::Set(elements) => Value::set(elements.iter().map(|it| self.literal(it)).collect()),
        };
        self.literals.get(&value).cloned().unwrap_or_else(|| {
            self.literals.insert(value.clone());
            value
        })
    }

    /// Compiles an expression to code that returns a `Value`.
    pub(crate) fn compile_value(&mut self, expr: &Expr) -> Code {
        self.size += 1;
        match expr {
            Expr::Lit(literal) => Code::Constant(self.literal(literal)),
            Expr::Var(name) => Code::Slot(self.slot(name), name.clone()),
            Expr::Prime(name) => {
                // The suffix after `$` only makes the name unique.
                let written = name.split('$').next().unwrap_or(name);
                Code::Slot(self.next_slot(name), format!("{written}'").into())
            }
            // These wrappers only annotate an expression, and do not change its value.
            Expr::ValueOnly(inner) | Expr::Action(_, inner) | Expr::Quoted(_, inner) => {
                self.compile_value(inner)
            }
            Expr::Located(source, inner) => self.located(source, inner),
            // This is a use of an argument or a `LET` definition, whose value is cached under `number`.
            Expr::Shared(number, inner) => self.shared(*number, inner),
            _ => {
                let (code, inputs) = self.with_inputs(|it| match it.connective(expr) {
                    Some(predicate) => Code::new(move |m| Ok(Value::bool(predicate(m)?))),
                    None => it.compile_operator(expr),
                });
                self.inputs.extend(&inputs);
                // The code gets a cache only if the expression is constant or costly.
                self.cached(expr, code, &inputs)
            }
        }
    }

    pub(super) fn compile_all(&mut self, exprs: &[Expr]) -> Vec<Code> {
        exprs.iter().map(|it| self.compile_value(it)).collect()
    }

    /// Compiles an expression that is not a Boolean connective.
    fn compile_operator(&mut self, expr: &Expr) -> Code {
        match expr {
            Expr::Add(a, b) => self.arithmetic(a, "+", b, i64::checked_add),
            Expr::Sub(a, b) => self.arithmetic(a, "-", b, i64::checked_sub),
            Expr::Mul(a, b) => self.arithmetic(a, "*", b, i64::checked_mul),
            Expr::Div(a, b) => self.arithmetic(a, r"\div", b, values::quotient),
            Expr::Mod(a, b) => self.arithmetic(a, "%", b, i64::checked_rem_euclid),
            Expr::Exp(a, b) => self.arithmetic(a, "^", b, |a, b| a.checked_pow(b.try_into().ok()?)),
            Expr::If(condition, then, otherwise) => {
                let condition = self.compile_predicate(condition);
                let then = self.compile_value(then);
                let otherwise = self.compile_value(otherwise);
                Code::new(move |m| if condition(m)? { &then } else { &otherwise }.run(m))
            }
            Expr::Case(arms) => {
                let arms: Vec<_> = arms
                    .iter()
                    .map(|(guard, it)| (self.compile_predicate(guard), self.compile_value(it)))
                    .collect();
                Code::new(move |m| first_true(&arms, m)?.run(m))
            }
            Expr::Let(name, value, body) => {
                let value = self.compile_value(value);
                let (slot, body) = self.with_bound_name(name, |it| it.compile_value(body));
                Code::new(move |m| {
                    let value = value.run(m)?;
                    m.with_binding(slot, value, |m| body.run(m))
                })
            }
            // Each evaluation of the body starts with empty caches for the `Expr::Shared` with these numbers.
            Expr::Scope(numbers, body) => {
                let (slots, body) = self.scope(numbers, |it| it.compile_value(body));
                Code::new(move |m| m.with_empty_slots(slots.clone(), |m| body.run(m)))
            }
            // Only recursive operators remain calls, because all others are inlined.
            Expr::Recursive(..) | Expr::Call(..) => {
                let position_in_action = None;
                let call = self.call(expr, position_in_action);
                Code::new(move |m| call.value(m))
            }
            Expr::Fail(spec_error) => {
                let spec_error = (**spec_error).clone();
                Code::new(move |_| fail(spec_error.clone()))
            }
            Expr::Assert(at, condition, message) => self.assertion(at.clone(), condition, message),
            Expr::Print(shown, result) => {
                self.inputs.push(Input::Effect);
                let shown = self.compile_message(shown);
                let result = self.compile_value(result);
                Code::new(move |m| {
                    let shown = shown.run(m)?;
                    let result = result.run(m)?;
                    note_printed(&mut m.printed, shown.to_string());
                    Ok(result)
                })
            }
            Expr::ToString(value) => {
                let is_message = self.mode.is_message;
                self.unary(value, move |it| {
                    if is_message || matches!(it.view(), View::Bool(_) | View::Int(_) | View::Model(_)) {
                        return Ok(Value::string(&it.to_string()));
                    }
                    undefined(format!("ToString is applied to {it}, which TLC may write in another way"))
                })
            }
            Expr::HostQuery(query, operands) => self.query(*query, operands),
            // The host is told if more than one element may satisfy the `CHOOSE`.
            Expr::Choose(choice) if let Some(host) = self.host.clone() => self.reported_choice(choice, host),
            // The remaining operators work on sets and functions.
            _ => self.collection(expr),
        }
    }

    pub(super) fn unary(
        &mut self,
        a: &Expr,
        operator: impl Fn(&Value) -> EvalResult<Value> + 'static,
    ) -> Code {
        let a = self.compile_value(a);
        Code::new(move |m| operator(&a.run(m)?))
    }

    pub(super) fn binary(
        &mut self,
        a: &Expr,
        b: &Expr,
        operator: impl Fn(Value, Value, &mut Machine) -> EvalResult<Value> + 'static,
    ) -> Code {
        let a = self.compile_value(a);
        let b = self.compile_value(b);
        Code::new(move |m| operator(a.run(m)?, b.run(m)?, m))
    }

    fn arithmetic(
        &mut self,
        a: &Expr,
        sign: &'static str,
        b: &Expr,
        operator: fn(i64, i64) -> Option<i64>,
    ) -> Code {
        let a = self.compile_value(a);
        let b = self.compile_value(b);
        let has_32_bits = self.is_model_check;
        Code::new(move |m| {
            let a = a.number(m)?;
            let b = b.number(m)?;
            match operator(a, b) {
                Some(it) if has_32_bits && i32::try_from(it).is_err() => {
                    undefined(format!("a 32-bit overflow: {it}"))
                }
                None if b == 0 => invalid(format!("{a} {sign} 0 is undefined; guard it with `… # 0`")),
                result => result
                    .and_then(Value::checked_int)
                    .map_or_else(|| undefined(format!("{a} {sign} {b} is undefined or an overflow")), Ok),
            }
        })
    }

    fn assertion(&mut self, at: Location, condition: &Expr, message: &Expr) -> Code {
        let message = self.mode.has_tlc_order.then(|| self.compile_message(message));
        let condition = self.compile_predicate(condition);
        Code::new(move |m| match &message {
            _ if condition(m)? => Ok(Value::bool(true)),
            Some(message) => Err(Stop::Assertion(message.run(m)?.to_string()).into()),
            None => fail(at.unsupported(UNCERTAIN_ASSERT)),
        })
    }

    /// Compiles the text of a `Print` or an `Assert`, in which `ToString` may take any value.
    fn compile_message(&mut self, expr: &Expr) -> Code {
        self.in_mode(Mode { is_message: true, ..self.mode }, |it| it.compile_value(expr))
    }
}

pub(super) fn run_all(codes: &[Code], m: &mut Machine) -> EvalResult<Vec<Value>> {
    let mut values = Vec::with_capacity(codes.len());
    for code in codes {
        values.push(code.run(m)?);
    }
    Ok(values)
}

/// Returns the first arm of a `CASE` whose guard holds.
pub(super) fn first_true<'a, T>(arms: &'a [(Predicate, T)], m: &mut Machine) -> EvalResult<&'a T> {
    for (guard, arm) in arms {
        if guard(m)? {
            return Ok(arm);
        }
    }
    unreachable!("the last guard of a CASE is true")
}
