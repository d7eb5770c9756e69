//! Compiles `CHOOSE`, and the TLA+ operators whose value is a Boolean. The latter become a `Predicate`, a
//! closure over the `Machine` `m`.
//!
//! A check must fail wherever TLC does. So `StrictOr` and `StrictQuantifier` may evaluate operands beyond the
//! deciding one, and comparisons go through `Machine::order`, which rejects values that TLC cannot compare.
//! That check is needed only if type inference has found that values of different types may meet
//! (`mixes_types`).
use super::{
    collections::Elements,
    compile::{Code, Compiler, Predicate},
    machine::{EvalResult, Machine, Stop, fail, mismatch},
    memo::is_loop,
    values::{self, elements},
};
use crate::{
    expr::{Choice, Expr, Literal, Shape, Visits},
    value::View,
};

impl Compiler {
    /// Compiles an expression that must have a Boolean value.
    pub(crate) fn compile_predicate(&mut self, expr: &Expr) -> Predicate {
        // These wrappers only annotate an expression, and do not change its value.
        if let Expr::ValueOnly(inner) | Expr::Action(_, inner) | Expr::Quoted(_, inner) = expr {
            return self.compile_predicate(inner);
        }
        // An expression that iterates over a set, such as a quantifier, goes through `compile_value`, which
        // gives it a cache.
        if !is_loop(expr)
            && let Some(predicate) = self.connective(expr)
        {
            return predicate;
        }
        let code = self.compile_value(expr);
        Box::new(move |m| {
            let value = code.run(m)?;
            if let View::Bool(truth) = value.view() { Ok(truth) } else { mismatch("a Boolean", &value) }
        })
    }

    /// Compiles an operator whose value is a Boolean. `None`: the expression is of another form.
    pub(super) fn connective(&mut self, expr: &Expr) -> Option<Predicate> {
        Some(match expr {
            Expr::Lt(a, b) => self.comparison(a, b, i64::lt),
            Expr::Le(a, b) => self.comparison(a, b, i64::le),
            Expr::Gt(a, b) => self.comparison(a, b, i64::gt),
            Expr::Ge(a, b) => self.comparison(a, b, i64::ge),
            Expr::And(a, b) | Expr::Or(a, b) | Expr::Implies(a, b) | Expr::Equiv(a, b) => {
                let a = self.compile_predicate(a);
                let b = self.compile_predicate(b);
                match expr {
                    Expr::And(..) => Box::new(move |m| Ok(a(m)? && b(m)?)),
                    Expr::Or(..) => Box::new(move |m| Ok(a(m)? || b(m)?)),
                    Expr::Implies(..) => Box::new(move |m| Ok(!a(m)? || b(m)?)),
                    _ => Box::new(move |m| Ok(a(m)? == b(m)?)),
                }
            }
            // TLC stops at a true disjunct only once every variable has its next value.
            Expr::StrictOr(parts) => {
                let parts: Vec<_> = parts.iter().map(|it| self.compile_predicate(it)).collect();
                Box::new(move |m| {
                    parts
                        .iter()
                        .try_fold(false, |any, part| Ok(any && m.has_assigned_all() || any | part(m)?))
                })
            }
            Expr::Not(a) => {
                let a = self.compile_predicate(a);
                Box::new(move |m| Ok(!a(m)?))
            }
            // This expression is true unless the evaluation of a part fails.
            Expr::Defined(parts) => {
                let parts = self.compile_all(parts);
                Box::new(move |m| parts.iter().try_fold(true, |_, part| part.run(m).map(|_| true)))
            }
            Expr::Eq(a, b) | Expr::Neq(a, b) => self.equality(a, b, matches!(expr, Expr::Eq(..))),
            Expr::In(element, set) => self.membership(element, set),
            // The third part of `x' \in S` is its plain test of membership.
            Expr::AssignFromSet(parts) => self.compile_predicate(&parts[2]),
            Expr::HasShape(value, shape) => self.shape(value, shape),
            Expr::Subset(part, whole) => {
                let part = self.compile_value(part);
                let whole = self.compile_value(whole);
                Box::new(move |m| {
                    let part = part.run(m)?;
                    let whole = whole.run(m)?;
                    // The meter counts work, so that a long evaluation still notices the limits of the check.
                    m.meter.spend(part.items().len())?;
                    elements(&part)?.iter().try_fold(true, |all, it| Ok(m.order.contains(&whole, it)? && all))
                })
            }
            Expr::Exists(..) | Expr::Forall(..) => self.quantifier(expr, None),
            Expr::StrictQuantifier(visits, quantifier) => self.quantifier(quantifier, Some(*visits)),
            Expr::Enabled(action) => self.in_uncertain_order(|it| it.enabled(action)),
            Expr::BoxAction(parts) | Expr::DiamondAction(parts) => {
                let may_stutter = matches!(expr, Expr::BoxAction(..));
                self.subscripted(parts, may_stutter)
            }
            _ => return None,
        })
    }

    fn comparison(
        &mut self,
        a: &Expr,
        b: &Expr,
        compare: impl Fn(&i64, &i64) -> bool + 'static,
    ) -> Predicate {
        let a = self.compile_value(a);
        let b = self.compile_value(b);
        Box::new(move |m| Ok(compare(&a.number(m)?, &b.number(m)?)))
    }

    /// Compiles `a = b` if `expects_equal`, and otherwise `a # b`.
    fn equality(&mut self, a: &Expr, b: &Expr, expects_equal: bool) -> Predicate {
        let is_atom = |it: &Expr| matches!(it, Expr::Lit(_) | Expr::Var(_) | Expr::Prime(_));
        // Most guards have the form `pc[self] = "label"` or `m.type = "1a"`, which needs no copy of any
        // value.
        if let Expr::FnApp(function, key) = a
            && [function, key, b].into_iter().all(is_atom)
        {
            let [function, key, b] = [function, key, b].map(|it| self.compile_value(it));
            return Box::new(move |m| {
                Ok(m.order.equal(values::apply(function.read(m)?, key.read(m)?)?, b.read(m)?)?
                    == expects_equal)
            });
        }
        let a = self.compile_value(a);
        let b = self.compile_value(b);
        Box::new(move |m| {
            let a = a.run(m)?;
            let b = b.run(m)?;
            Ok(m.order.equal(&a, &b)? == expects_equal)
        })
    }

    fn membership(&mut self, element: &Expr, set: &Expr) -> Predicate {
        let element = self.compile_value(element);
        // `x \in DOMAIN f` is a lookup, unless `f` without its wrappers is a constructor `[y \in S |-> e]`,
        // which a lookup would have to evaluate. After a miss, the domain is built only to detect a type
        // error.
        if let Expr::Domain(function) = set
            && !matches!(function.unshared(), Expr::FnDef(..))
        {
            let function = self.compile_value(function);
            return Box::new(move |m| match (element.run(m)?, function.run(m)?) {
                (key, function) if function.get(&key).is_some() => Ok(true),
                (_, function) if function.is_function() && !m.order.mixes_types => Ok(false),
                (key, function) => m.order.contains(&values::domain(&function)?, &key),
            });
        }
        let set = self.compile_value(set);
        Box::new(move |m| {
            let element = element.run(m)?;
            let set = set.run(m)?;
            m.order.contains(&set, &element)
        })
    }

    /// Compiles a test of the outermost form of a value, such as whether it is a natural number or a record
    /// with certain fields.
    fn shape(&mut self, value: &Expr, shape: &Shape) -> Predicate {
        let value = self.compile_value(value);
        let keys = match shape {
            Shape::Function(keys) => self.compile_value(keys),
            Shape::Record(names) => Code::Constant(self.field_names(names.iter())),
            _ => Code::Constant(self.literal(&Literal::Set([].into()))),
        };
        let shape = shape.clone();

        Box::new(move |m| {
            let value = value.run(m)?;
            let expected_type = match (&shape, value.view()) {
                (Shape::Nat, View::Int(number)) => return Ok(number >= 0),
                (Shape::Int, View::Int(_)) | (Shape::String, View::Str(_)) => return Ok(true),
                (Shape::Nat | Shape::Int | Shape::String, _) => "the elements of a set of numbers or strings",
                (Shape::Model, view) => return Ok(matches!(view, View::Model(_))),
                (Shape::Set, view) => return Ok(matches!(view, View::Set(_))),
                (Shape::Sequence, view) => return Ok(matches!(view, View::Tuple(_))),
                (Shape::Tuple(length), View::Tuple(items)) => return Ok(items.len() == *length),
                (Shape::Tuple(_), _) => "a tuple",
                (Shape::Function(_), View::Function(..) | View::Tuple(_)) => {
                    let keys = keys.run(m)?;
                    return Ok(values::has_domain(&value, elements(&keys)?)
                        || m.order.equal(&values::domain(&value)?, &keys)?);
                }
                (Shape::Function(_), _) => "a function",
                (Shape::AnyRecord, view) => return Ok(value.is_record() || matches!(view, View::Tuple([]))),
                (Shape::Record(_), View::Function(own, _)) => return Ok(own == keys.read(m)?),
                (Shape::Record(_), _) => return Ok(false),
            };
            // The value has another type. The result is false, or an error where TLC would refuse the
            // comparison.
            m.order.check_comparable_with_type(&value, expected_type).map(|()| false)
        })
    }

    /// Compiles `[A]_v` if the step may stutter, and otherwise `<<A>>_v`.
    fn subscripted(&mut self, [action, before, after]: &[Expr; 3], may_stutter: bool) -> Predicate {
        let action = self.compile_predicate(action);
        let before = self.compile_value(before);
        let after = self.compile_value(after);
        Box::new(move |m| {
            let before = before.run(m)?;
            let after = after.run(m)?;
            if before == after {
                return Ok(may_stutter);
            }
            // TLC evaluates the action first, and does not look at the subscript of a true `[A]_v`.
            let holds = action(m)?;
            if !(holds && may_stutter) {
                // The values differ, so this comparison only raises TLC's error if they are incomparable.
                m.order.equal(&before, &after)?;
            }
            Ok(holds)
        })
    }

    /// Compiles `\E` or `\A`. A strict quantifier has `visits`, which says at which elements TLC evaluates
    /// the body.
    fn quantifier(&mut self, expr: &Expr, visits: Option<Visits>) -> Predicate {
        let (Expr::Exists(name, set, body) | Expr::Forall(name, set, body)) = expr else {
            unreachable!("only a quantifier is thorough")
        };

        // Only elements that satisfy this condition can decide the quantifier, so `candidates` may filter the
        // set in advance.
        let condition = match (expr, &**body) {
            (Expr::Exists(..), _) => Some(body),
            (_, Expr::Implies(premise, _)) => Some(premise),
            _ => None,
        };
        let set = match condition {
            Some(condition) => self.candidates(name, set, condition),
            None => self.elements(set),
        };

        // The body becomes a predicate. TLC may skip elements that a strict quantifier visits, so a failed
        // `Assert` there is no verdict.
        let (slot, body) = self.with_bound_name(name, |it| match visits {
            Some(_) => it.in_uncertain_order(|it| it.quantifier_body(body)),
            None => it.quantifier_body(body),
        });
        let search = ElementSearch { slot, body, deciding_value: matches!(expr, Expr::Exists(..)) };

        Box::new(move |m| {
            let set = set.run(m)?;
            // While a variable has no next value, TLC branches at each element of an `\E` in a guard, so an
            // error at any of them counts.
            let is_found = if visits == Some(Visits::AllBranches) && !m.has_assigned_all() {
                search.any_from(0, &set, m)?
            } else if visits.is_some() || m.order.mixes_types {
                search.any_as_in_tlc(&set, m)?
            } else {
                search.first(&set, m)?.is_some()
            };
            Ok(is_found == search.deciding_value)
        })
    }

    /// Compiles `CHOOSE`. TLC takes the first candidate in its order, and does not look at the later ones.
    pub(super) fn choice(&mut self, choice: &Choice) -> Code {
        let set = self.elements(&choice.set);
        let (slot, body) = self.with_bound_name(&choice.name, |it| {
            it.in_uncertain_order(|it| it.compile_predicate(&choice.condition))
        });
        let search = ElementSearch { slot, body, deciding_value: true };
        let at = choice.at.clone();
        let may_take_any = choice.is_free;

        Code::new(move |m| {
            let set = set.run(m)?;
            let chosen = match if may_take_any { Some(set.clone()) } else { m.order.sorted(&set) } {
                Some(sorted) => search.first(&sorted, m)?.map(|index| sorted.get(index)),
                // TLC's order of the set is unknown, so all elements are tested. An error counts as
                // unsupported, since TLC may not reach it.
                None => {
                    match &set.filtered(slot, &search.body, m).map_err(|stop| stop.into_unsupported())?[..] {
                        [] => None,
                        // TLC takes the least candidate, which may be certain although the order of the whole
                        // set is not.
                        all => Some(
                            m.order.least(all).map_or_else(|| fail(at.unsupported(UNCERTAIN_CHOICE)), Ok)?,
                        ),
                    }
                }
            };
            m.note_order(&set, |m| matches!(set.filtered(slot, &search.body, m).as_deref(), Ok([_])));
            chosen.map_or_else(|| fail(at.invalid(NO_CHOICE)), Ok)
        })
    }
}

const UNCERTAIN_CHOICE: &str =
    "a CHOOSE among values whose order in TLC is uncertain, such as computed strings";
const NO_CHOICE: &str = r"no value satisfies this CHOOSE; guard it with an `\E` of the same condition";

/// Looks for an element for which the body has the value `deciding_value`: true for `\E` and `CHOOSE`, and
/// false for `\A`.
struct ElementSearch {
    /// The machine's slot for the bound name.
    slot: usize,
    body: Predicate,
    deciding_value: bool,
}

impl ElementSearch {
    fn first(&self, set: &Elements, m: &mut Machine) -> EvalResult<Option<usize>> {
        for index in 0..set.len() {
            if m.with_binding(self.slot, set.get(index), &self.body)? == self.deciding_value {
                return Ok(Some(index));
            }
        }
        Ok(None)
    }

    /// Evaluates the body for all elements from this index on.
    fn any_from(&self, first: usize, set: &Elements, m: &mut Machine) -> EvalResult<bool> {
        let mut is_found = false;
        for index in first..set.len() {
            is_found |= m.with_binding(self.slot, set.get(index), &self.body)? == self.deciding_value;
        }
        Ok(is_found)
    }

    /// Fails only if TLC meets an error before the deciding element. Sorting is slow, so TLC's order is used
    /// only after an error.
    fn any_as_in_tlc(&self, set: &Elements, m: &mut Machine) -> EvalResult<bool> {
        // Unless the set is known to be in TLC's order (`is_sorted`), the later elements are evaluated too,
        // to find their errors.
        let result = self.first(set, m).and_then(|found| match found {
            Some(index) if !m.order.is_sorted(set) => self.any_from(index + 1, set, m).map(|_| true),
            _ => Ok(found.is_some()),
        });
        match result {
            Err(stop) if !matches!(*stop, Stop::Limit(_)) && !m.order.is_sorted(set) => {
                // Within a recursive call (`depth` > 0), a second try at each level would take exponential
                // time.
                let sorted =
                    m.order.sorted(set).filter(|_| m.depth == 0).ok_or_else(|| stop.into_unsupported())?;
                Ok(self.first(&sorted, m)?.is_some())
            }
            other => other,
        }
    }
}
