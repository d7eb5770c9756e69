//! Explains why an action is not enabled, or does not lead to the observed state. It reports the first false conjunct, the definitions that
//! enclose it, and the values of its operands.
use std::sync::Arc;

use tla_checker::{
    ast::{Env, Expr, Spec, State, Value},
    checker::{format_eval_error, format_value},
    eval::{Definitions, eval},
    intern::primed_name,
};

use crate::{
    display::{display, shortened},
    translate::quote_in,
};

/// The text of a conjunct is cut after this many characters.
const MAX_CONJUNCT: usize = 300;

/// Returns the conjunct of a formula that is false for a step from `state` to `next`; `None` if none is. Without `next`,
/// conjuncts about primed variables count as true.
pub(crate) fn failing_conjunct(
    spec: &Spec,
    formula: &Expr,
    constants: &Env,
    state: &State,
    next: Option<&State>,
) -> Option<String> {
    let mut env = constants.clone();
    for (variable, value) in spec.vars.iter().zip(&state.values) {
        env.insert(variable.clone(), value.clone());
    }
    for (variable, value) in spec.vars.iter().zip(next.iter().flat_map(|next| &next.values)) {
        env.insert(primed_name(variable), value.clone());
    }
    let mut walk = Walk { definitions: &spec.definitions, within: Vec::new(), quote: None, passed: 0 };
    walk.first_false(formula, &env).map(|failure| failure.text)
}

struct Walk<'a> {
    definitions: &'a Definitions,
    /// The names of the definitions around the current expression, the outermost first.
    within: Vec<Arc<str>>,
    /// The innermost label with source text around the current expression, and the expression that it quotes.
    quote: Option<(&'a str, &'a Expr)>,
    /// How many conjuncts were true until now.
    passed: usize,
}

/// A false conjunct, with the number of true ones before it.
struct Failure {
    text: String,
    passed: usize,
}

impl<'a> Walk<'a> {
    fn first_false(&mut self, expr: &'a Expr, env: &Env) -> Option<Failure> {
        match expr {
            Expr::And(left, right) => self.first_false(left, env).or_else(|| self.first_false(right, env)),
            Expr::TLCEval(body) => self.first_false(body, env),
            Expr::LabeledAction(label, body) if quote_in(label).is_some() => {
                let outer = self.quote.replace((label, body));
                let failure = self.first_false(body, env);
                self.quote = outer;
                failure
            }
            Expr::LabeledAction(name, body) => {
                // A translated spec has no definitions left, only their names as labels.
                let is_inlined = !self.definitions.contains_key(name) && !name.starts_with("Trace");
                self.within.extend(is_inlined.then(|| name.clone()));
                let failure = self.first_false(body, env);
                self.within.truncate(self.within.len() - usize::from(is_inlined));
                failure
            }
            Expr::Or(..) => {
                let failures: Vec<_> =
                    alternatives(expr).into_iter().map(|expr| self.attempt(expr, env)).collect();
                furthest(failures)
            }
            Expr::Implies(when, then) => match self.truth(when, env) {
                Some(false) => None,
                _ => self.first_false(then, env),
            },
            Expr::If(condition, then, otherwise) => {
                let holds = self.truth(condition, env)?;
                self.first_false(if holds { then } else { otherwise }, env)
            }
            Expr::Let(name, value, body) => {
                let mut inner = env.clone();
                match eval(value, &mut inner, self.definitions) {
                    Ok(value) => drop(inner.insert(name.clone(), value)),
                    Err(_) => return self.leaf(expr, env),
                }
                self.first_false(body, &inner)
            }
            Expr::Exists(name, set, body) => {
                let Ok(Value::Set(values)) = eval(set, &mut env.clone(), self.definitions) else {
                    return self.leaf(expr, env);
                };
                // With several candidates, no single one is to blame. So the quantifier is judged as a whole, if it can be evaluated.
                if values.len() != 1 && self.truth(expr, env).is_some() {
                    return self.leaf(expr, env);
                }
                let failures = values.iter().map(|value| {
                    let mut inner = env.clone();
                    inner.insert(name.clone(), value.clone());
                    self.attempt(body, &inner)
                });
                let failures = failures.collect::<Vec<_>>();
                if failures.is_empty() { self.leaf(expr, env) } else { furthest(failures) }
            }
            Expr::FnCall(name, arguments) => self.definition(name, arguments, expr, env),
            Expr::Var(name) => self.definition(name, &[], expr, env),
            _ => self.leaf(expr, env),
        }
    }

    /// Looks for the false conjunct in the body of a definition: the call alone would explain little.
    fn definition(&mut self, name: &Arc<str>, arguments: &[Expr], expr: &Expr, env: &Env) -> Option<Failure> {
        let Some((parameters, body)) = self.definitions.get(name) else { return self.leaf(expr, env) };
        let mut inner = env.clone();
        for (parameter, argument) in parameters.iter().zip(arguments) {
            match eval(argument, &mut env.clone(), self.definitions) {
                Ok(value) => drop(inner.insert(parameter.clone(), value)),
                Err(error) => return Some(self.failure(format!("{}: {}", display(argument), short(&error)))),
            }
        }
        self.within.push(name.clone());
        let failure = self.first_false(body, &inner);
        self.within.pop();
        failure
    }

    /// Searches one alternative, and then restores the counters, so that all alternatives are scored from the same start.
    fn attempt(&mut self, expr: &'a Expr, env: &Env) -> Option<Failure> {
        let within = self.within.len();
        let passed = self.passed;
        let failure = self.first_false(expr, env);
        self.within.truncate(within);
        self.passed = passed;
        failure
    }

    fn truth(&self, expr: &Expr, env: &Env) -> Option<bool> {
        match eval(expr, &mut env.clone(), self.definitions) {
            Ok(Value::Bool(truth)) => Some(truth),
            _ => None,
        }
    }

    /// Evaluates a conjunct as a whole. If that fails, the conjunct refers to a next state that is not given, and counts as true.
    fn leaf(&mut self, expr: &Expr, env: &Env) -> Option<Failure> {
        if self.truth(expr, env) != Some(false) {
            self.passed += 1;
            return None;
        }
        let value =
            |side: &Expr| eval(side, &mut env.clone(), self.definitions).ok().map(|it| format_value(&it));
        let sides = match sides(self.quote.map_or(expr, |(_, quoted)| quoted)) {
            Some((left, sign, right)) => value(left).zip(value(right)).map(|(a, b)| (a, sign, b)),
            None => None,
        };
        let quote = self.quote.and_then(|(label, _)| quote_in(label));
        let text = shortened(quote.map_or_else(|| display(expr), |(text, _)| text.to_owned()), MAX_CONJUNCT);
        let values = sides.map(|(a, sign, b)| format!("{a} {sign} {b}")).filter(|it| *it != text);
        // A long value explains nothing, nor does the set of messages, from which validation drops those that it no longer needs.
        let values = values.filter(|values| values.len() <= 120 && !text.ends_with(" msgs"));
        let values = values.map(|values| format!(", which is {values}")).unwrap_or_default();
        let place = quote.map(|(_, place)| format!(" ({place})")).unwrap_or_default();
        Some(self.failure(format!("{text}{values}{place}")))
    }

    fn failure(&self, text: String) -> Failure {
        // `Act` and `FullAct` belong to our trace specs, and say nothing about the algorithm.
        let within: Vec<&str> = self
            .within
            .iter()
            .map(|name| &**name)
            .filter(|name| !["Act", "FullAct"].contains(name))
            .collect();
        let text = if within.is_empty() { text } else { format!("in {}: {text}", within.join(", ")) };
        Failure { text, passed: self.passed }
    }
}

/// Picks one of the alternatives if all fail: the one with the most true conjuncts is most likely the one that was meant.
fn furthest(failures: Vec<Option<Failure>>) -> Option<Failure> {
    let failures: Option<Vec<Failure>> = failures.into_iter().collect();
    failures?.into_iter().reduce(|best, next| if next.passed > best.passed { next } else { best })
}

fn alternatives(expr: &Expr) -> Vec<&Expr> {
    match expr {
        Expr::Or(left, right) => [alternatives(left), alternatives(right)].concat(),
        _ => vec![expr],
    }
}

fn sides(expr: &Expr) -> Option<(&Expr, &'static str, &Expr)> {
    Some(match expr {
        Expr::TLCEval(inner) => return sides(inner),
        Expr::Eq(left, right) => (left, "=", right),
        Expr::Neq(left, right) => (left, "#", right),
        Expr::Lt(left, right) => (left, "<", right),
        Expr::Le(left, right) => (left, "<=", right),
        Expr::Gt(left, right) => (left, ">", right),
        Expr::Ge(left, right) => (left, ">=", right),
        Expr::In(left, right) => (left, "\\in", right),
        Expr::NotIn(left, right) => (left, "\\notin", right),
        _ => return None,
    })
}

fn short(error: &tla_checker::eval::EvalError) -> String {
    format_eval_error(error).lines().next().unwrap_or_default().to_owned()
}
