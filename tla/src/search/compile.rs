//! Compiles the expressions of the translation into closures.
//!
//! Each name becomes the number of a slot, and an expression without free names is computed once.
//!
//! `Code` is a compiled expression: a closure over the `Machine` (`m`), which keeps each variable and bound name in a numbered slot. The
//! translation is the earlier pass from TLA+ source to `Expr`. It inserts guards: `Assert`s whose message is an encoded error (a
//! refusal), for cases in which TLC might behave differently. A site is one occurrence of an action in `Next`, and `mixes_kinds` means
//! that the spec may compare values of different types.
use std::{
    cell::OnceCell,
    collections::BTreeMap,
    mem,
    rc::{Rc, Weak},
    sync::Arc,
};

use tla_checker::{
    ast::{Expr, Value},
    checker::format_value,
};

use super::{
    actions::Site,
    machine::{Code, EvalResult, Machine, Stop, mismatch, mistake, undefined},
    values,
};
use crate::translate::{SpecError, in_32_bits};

pub(super) struct Compiler {
    pub(super) variables: Vec<Arc<str>>,
    pub(super) sites: Vec<Site>,
    /// The innermost site around the current expression.
    pub(super) site: Option<usize>,
    /// The slots of all primed names.
    pub(super) primed: Vec<usize>,
    slots: BTreeMap<Arc<str>, usize>,
    /// The slots that the expressions so far read, and that no binder within them sets.
    free: Vec<usize>,
    /// The recursive operators, and the `LET` definitions that are computed at their first use.
    operators: BTreeMap<Arc<str>, Weak<OnceCell<Operator>>>,
    /// Whether TLC evaluates the current expression whenever this engine does. Only then is a failed `Assert` a verdict.
    is_exact: bool,
    /// Whether the current expression is only shown to the user.
    is_message: bool,
}

struct Operator {
    parameters: Vec<usize>,
    body: Code,
}

impl Compiler {
    pub(super) fn new(variables: &[Arc<str>]) -> Compiler {
        let (sites, site, primed, slots, free, operators) = Default::default();
        let variables = variables.to_vec();
        let is_exact = true;
        let is_message = false;
        let mut compiler =
            Compiler { variables, sites, site, primed, slots, free, operators, is_exact, is_message };
        for name in compiler.variables.clone() {
            compiler.slot(&name);
        }
        for name in compiler.variables.clone() {
            compiler.next_slot(&name);
        }
        compiler
    }

    /// Gives the machine the slots that all code so far needs.
    pub(super) fn prepare(&self, machine: &mut Machine) {
        machine.slots.resize(self.slots.len(), None);
    }

    pub(super) fn slot(&mut self, name: &str) -> usize {
        let next = self.slots.len();
        *self.slots.entry(name.into()).or_insert(next)
    }

    pub(super) fn next_slot(&mut self, name: &str) -> usize {
        let slot = self.slot(&format!("{name}'"));
        if !self.primed.contains(&slot) {
            self.primed.push(slot);
        }
        slot
    }

    /// Compiles what is in the scope of a bound name, and returns the slot of the name too.
    pub(super) fn binding<T>(&mut self, name: &str, body: impl FnOnce(&mut Self) -> T) -> (usize, T) {
        let slot = self.slot(name);
        let first = self.free.len();
        let code = body(self);
        let mut within = self.free.split_off(first);
        within.sort_unstable();
        within.dedup();
        self.free.extend(within.into_iter().filter(|other| *other != slot));
        (slot, code)
    }

    /// Compiles what TLC may evaluate in another order, or not at all.
    pub(super) fn inexact<T>(&mut self, body: impl FnOnce(&mut Self) -> T) -> T {
        let outer = mem::replace(&mut self.is_exact, false);
        let code = body(self);
        self.is_exact = outer;
        code
    }

    pub(super) fn value(&mut self, expr: &Expr) -> Code {
        match expr {
            Expr::Lit(value) => {
                let value = value.clone();
                return Box::new(move |_| Ok(value.clone()));
            }
            Expr::TLCEval(inner) | Expr::LabeledAction(_, inner) => return self.value(inner),
            _ => {}
        }
        let first = self.free.len();
        let code = self.connective(expr).map_or_else(
            || self.computed(expr),
            |test| -> Code { Box::new(move |m| test(m).map(Value::Bool)) },
        );
        if self.free.len() > first {
            return code;
        }
        // The expression reads no free name, so it is constant and its first value is cached.
        let known = OnceCell::<Value>::new();
        Box::new(move |m| match known.get() {
            Some(value) => Ok(value.clone()),
            None => code(m).map(|value| known.get_or_init(|| value).clone()),
        })
    }

    pub(super) fn test(&mut self, expr: &Expr) -> Code<bool> {
        if let Expr::TLCEval(inner) | Expr::LabeledAction(_, inner) = expr {
            return self.test(inner);
        }
        self.connective(expr).unwrap_or_else(|| {
            let code = self.value(expr);
            Box::new(move |m| match code(m)? {
                Value::Bool(truth) => Ok(truth),
                other => mismatch("a Boolean", &other),
            })
        })
    }

    pub(super) fn number(&mut self, expr: &Expr) -> Code<i64> {
        if let Expr::Lit(Value::Int(number)) = *expr {
            return Box::new(move |_| Ok(number));
        }
        let code = self.value(expr);
        Box::new(move |m| match code(m)? {
            Value::Int(number) => Ok(number),
            other => mismatch("a number", &other),
        })
    }

    /// Compiles an operator whose value is a Boolean. `None`: the expression is of another form.
    fn connective(&mut self, expr: &Expr) -> Option<Code<bool>> {
        let mut compare = |a, b, holds: fn(&i64, &i64) -> bool| -> Option<Code<bool>> {
            let a = self.number(a);
            let b = self.number(b);
            Some(Box::new(move |m| Ok(holds(&a(m)?, &b(m)?))))
        };
        Some(match expr {
            Expr::Lt(a, b) => return compare(a, b, i64::lt),
            Expr::Le(a, b) => return compare(a, b, i64::le),
            Expr::Gt(a, b) => return compare(a, b, i64::gt),
            Expr::Ge(a, b) => return compare(a, b, i64::ge),
            Expr::And(a, b) | Expr::Or(a, b) | Expr::Implies(a, b) | Expr::Equiv(a, b) => {
                let a = self.test(a);
                let b = self.test(b);
                match expr {
                    Expr::And(..) => Box::new(move |m| Ok(a(m)? && b(m)?)),
                    Expr::Or(..) => Box::new(move |m| Ok(a(m)? || b(m)?)),
                    Expr::Implies(..) => Box::new(move |m| Ok(!a(m)? || b(m)?)),
                    _ => Box::new(move |m| Ok(a(m)? == b(m)?)),
                }
            }
            Expr::Not(a) => {
                let a = self.test(a);
                Box::new(move |m| Ok(!a(m)?))
            }
            Expr::Eq(a, b) | Expr::Neq(a, b) => {
                let a = self.value(a);
                let b = self.value(b);
                let is_equal = matches!(expr, Expr::Eq(..));
                Box::new(move |m| {
                    let a = a(m)?;
                    let b = b(m)?;
                    Ok(m.equal(&a, &b)? == is_equal)
                })
            }
            Expr::In(element, set) => self.membership(element, set),
            Expr::Subset(part, whole) => {
                let part = self.set(part);
                let whole = self.value(whole);
                Box::new(move |m| {
                    let part = part(m)?;
                    let whole = whole(m)?;
                    part.iter().try_fold(true, |all, it| Ok(m.contains(&whole, it)? && all))
                })
            }
            Expr::Exists(name, set, body) | Expr::Forall(name, set, body) => {
                let set = self.set(set);
                let decisive = matches!(expr, Expr::Exists(..));
                let (slot, body) = self.binding(name, |it| it.test(body));
                Box::new(move |m| {
                    let set = set(m)?;
                    let mut is_decided = false;
                    for element in set.iter() {
                        is_decided |= m.with(slot, element.clone(), &body)? == decisive;
                        // In its own order, TLC may meet a value of the wrong kind before the deciding element.
                        if is_decided && (!m.mixes_kinds || values::is_ordered(&set)) {
                            break;
                        }
                    }
                    Ok(is_decided == decisive)
                })
            }
            Expr::EnabledOp(action) => {
                // An action that assigns variables is not constant, even if it reads none. This dummy slot keeps its value from being
                // cached.
                self.free.push(usize::MAX);
                self.inexact(|it| it.enabled(action))
            }
            Expr::BoxAction(action, subscript) | Expr::DiamondAction(action, subscript) => {
                let action = self.test(action);
                let subscript = self.value(subscript);
                let may_stutter = matches!(expr, Expr::BoxAction(..));
                Box::new(move |m| {
                    let before = subscript(m)?;
                    let after = m.in_next_state(&subscript)?;
                    if before == after {
                        return Ok(may_stutter);
                    }
                    // TLC evaluates the action first, and does not look at the subscript of a true `[A]_v`.
                    let holds = action(m)?;
                    if !(holds && may_stutter) {
                        m.comparable([&before, &after])?;
                    }
                    Ok(holds)
                })
            }
            _ => return None,
        })
    }

    /// Compiles an expression that is not a Boolean connective.
    fn computed(&mut self, expr: &Expr) -> Code {
        // TLC's integers have 32 bits, so the translation marks the results that must fit.
        if let Some(number) = in_32_bits(expr) {
            let number = self.number(number);
            return Box::new(move |m| match number(m)? {
                number if i32::try_from(number).is_ok() => Ok(Value::Int(number)),
                number => undefined(format!("a 32-bit overflow: {number}")),
            });
        }
        match expr {
            Expr::Var(name) => {
                let slot = self.slot(name);
                self.read(slot, name.to_string())
            }
            Expr::Prime(name) => {
                let slot = self.next_slot(name);
                self.read(slot, format!("{}'", name.split('$').next().unwrap_or(name)))
            }
            Expr::OldValue => self.computed(&Expr::Var("@".into())),
            Expr::Add(a, b) => self.arithmetic(a, "+", b, i64::checked_add),
            Expr::Sub(a, b) => self.arithmetic(a, "-", b, i64::checked_sub),
            Expr::Mul(a, b) => self.arithmetic(a, "*", b, i64::checked_mul),
            Expr::Div(a, b) => self.arithmetic(a, r"\div", b, values::quotient),
            Expr::Mod(a, b) => self.arithmetic(a, "%", b, i64::checked_rem_euclid),
            Expr::Exp(a, b) => self.arithmetic(a, "^", b, |a, b| a.checked_pow(b.try_into().ok()?)),
            Expr::Neg(a) => self.arithmetic(&Expr::Lit(Value::Int(0)), "-", a, i64::checked_sub),
            Expr::If(condition, then, otherwise) => {
                let condition = self.test(condition);
                let then = self.value(then);
                let otherwise = self.value(otherwise);
                Box::new(move |m| if condition(m)? { then(m) } else { otherwise(m) })
            }
            Expr::Case(arms) => {
                let arms: Vec<_> =
                    arms.iter().map(|(guard, it)| (self.test(guard), self.value(it))).collect();
                Box::new(move |m| first_true(&arms, m)?(m))
            }
            Expr::Let(name, value, body) => self.local(name, value, body),
            Expr::FnCall(name, arguments) => self.call(name, arguments),
            Expr::FnApp(function, _) if matches!(&**function, Expr::Var(it) if self.operators.contains_key(it)) => {
                self.memoised(function)
            }
            Expr::Assert(condition, message) => self.assertion(condition, message),
            Expr::Print(shown, result) => {
                let shown = self.message(shown);
                let result = self.value(result);
                Box::new(move |m| {
                    let shown = shown(m)?;
                    let result = result(m)?;
                    m.print(&shown);
                    Ok(result)
                })
            }
            Expr::TLCToString(value) => {
                let value = self.value(value);
                let is_message = self.is_message;
                Box::new(move |m| match value(m)? {
                    it if is_message || matches!(it, Value::Int(_) | Value::Model(_)) => {
                        Ok(Value::Str(format_value(&it).into()))
                    }
                    other => mismatch("a number or a model value, as ToString needs here", &other),
                })
            }
            _ => self.collection(expr),
        }
    }

    fn read(&mut self, slot: usize, name: String) -> Code {
        self.free.push(slot);
        Box::new(move |m| match &m.slots[slot] {
            Some(value) => Ok(value.clone()),
            None => mistake(format!(
                "{name} is read before it has a value; an earlier conjunct must have `{name} = …`"
            )),
        })
    }

    fn arithmetic(
        &mut self,
        a: &Expr,
        sign: &'static str,
        b: &Expr,
        of: fn(i64, i64) -> Option<i64>,
    ) -> Code {
        let a = self.number(a);
        let b = self.number(b);
        Box::new(move |m| {
            let a = a(m)?;
            let b = b(m)?;
            of(a, b).map_or_else(
                || match (sign, b) {
                    (r"\div", 0) => mistake(format!(r"{a} \div 0 is undefined; guard it with `… # 0`")),
                    _ => undefined(format!("{a} {sign} {b} is undefined or an overflow")),
                },
                |it| Ok(Value::Int(it)),
            )
        })
    }

    /// Compiles the three forms of `LET` that the translation has: an operator, a value that is computed at its first use, and one that
    /// is computed at once.
    fn local(&mut self, name: &Arc<str>, value: &Expr, body: &Expr) -> Code {
        // `Expr` has one form of `LET`. The translation encodes an operator as an inner `LET` named `_params`, and a lazy value as a
        // function.
        let (formals, definition) = match value {
            Expr::Let(marker, formals, definition) if **marker == *"_params" => match &**formals {
                Expr::TupleLit(formals) => (&formals[..], definition),
                _ => (&[][..], definition),
            },
            Expr::FnDef(_, _, definition) => (&[][..], definition),
            _ => {
                let value = self.value(value);
                let (slot, body) = self.binding(name, |it| it.value(body));
                return Box::new(move |m| {
                    let value = value(m)?;
                    m.with(slot, value, &body)
                });
            }
        };
        let operator = Rc::new(OnceCell::new());
        self.operators.insert(name.clone(), Rc::downgrade(&operator));
        let (slot, body) = self.binding(name, |it| {
            let defined = it.inexact(|it| it.operator(formals, definition));
            operator.get_or_init(|| defined);
            it.inexact(|it| it.value(body))
        });
        Box::new(move |m| {
            // The calls hold the operator weakly, since it may call itself.
            let _keeps_alive = &operator;
            let outer = m.slots[slot].take();
            let result = body(m);
            m.slots[slot] = outer;
            result
        })
    }

    fn operator(&mut self, formals: &[Expr], body: &Expr) -> Operator {
        let [Expr::Var(first), others @ ..] = formals else {
            return Operator { parameters: Vec::new(), body: self.value(body) };
        };
        let (slot, mut operator) = self.binding(first, |it| it.operator(others, body));
        operator.parameters.insert(0, slot);
        operator
    }

    fn call(&mut self, name: &Arc<str>, arguments: &[Expr]) -> Code {
        let slot = self.slot(name);
        let operator = self.operators[name].clone();
        self.free.push(slot);
        let arguments: Vec<_> = arguments.iter().map(|it| self.value(it)).collect();
        Box::new(move |m| {
            let operator = operator.upgrade().expect("a call is within its LET");
            let Operator { parameters, body } = operator.get().expect("it is compiled");
            let values = arguments.iter().map(|it| it(m)).collect::<EvalResult<Vec<_>>>()?;
            with_all(m, parameters, &values, body)
        })
    }

    /// Compiles a use of a lazy `LET` value. The first use computes it and keeps it in its slot.
    fn memoised(&mut self, function: &Expr) -> Code {
        let Expr::Var(name) = function else { unreachable!("the caller has matched the name") };
        let slot = self.slot(name);
        let compute = self.call(name, &[]);
        Box::new(move |m| match &m.slots[slot] {
            Some(value) => Ok(value.clone()),
            None => compute(m).map(|value| m.slots[slot].insert(value).clone()),
        })
    }

    /// The message of a guard is its refusal. An `Assert` of the spec has a pair: such a refusal, and the user's message.
    fn assertion(&mut self, condition: &Expr, message: &Expr) -> Code {
        let (guard, message) = match message {
            Expr::TupleLit(pair) => (&pair[0], self.is_exact.then(|| self.message(&pair[1]))),
            _ => (message, None),
        };
        let Expr::Lit(Value::Str(guard)) = guard else { unreachable!("a guard has a string") };
        let condition = self.test(condition);
        let guard = guard.clone();
        Box::new(move |m| match &message {
            _ if condition(m)? => Ok(Value::Bool(true)),
            Some(message) => Err(Stop::Assertion(format_value(&message(m)?)).into()),
            None => {
                Err(Stop::Refused(SpecError::decoded(&guard).expect("the translation encoded it")).into())
            }
        })
    }

    fn message(&mut self, expr: &Expr) -> Code {
        let outer = mem::replace(&mut self.is_message, true);
        let code = self.value(expr);
        self.is_message = outer;
        code
    }
}

fn with_all(machine: &mut Machine, slots: &[usize], values: &[Value], body: &Code) -> EvalResult<Value> {
    match (slots, values) {
        ([slot, slots @ ..], [value, values @ ..]) => {
            machine.with(*slot, value.clone(), |m| with_all(m, slots, values, body))
        }
        _ => body(machine),
    }
}

/// The translation ends each `CASE` with an arm whose guard is true.
pub(super) fn first_true<'a, T>(arms: &'a [(Code<bool>, T)], machine: &mut Machine) -> EvalResult<&'a T> {
    for (guard, arm) in arms {
        if guard(machine)? {
            return Ok(arm);
        }
    }
    undefined("a CASE with no true arm".into())
}
