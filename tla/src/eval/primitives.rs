//! Compiles the operators of the built-in modules that bind no name. Their results are those of TLC's Java
//! code.
use std::mem;

use super::{
    collections::{Elements, check_allocation, collection_bytes},
    compile::{Code, Compiler, Input},
    machine::{EvalResult, Machine, fail, invalid, mismatch, undefined},
    values::elements,
};
use crate::{
    expr::{Expr, Primitive},
    translate::Location,
    value::{Value, mix},
};

impl Compiler {
    pub(super) fn primitive(&mut self, primitive: &Primitive, at: Location, operands: &[Expr]) -> Code {
        match primitive {
            Primitive::InAnyOrder => {
                self.unary(&operands[0], |set| Ok(Value::tuple(elements(set)?.to_vec())))
            }
            Primitive::InTlcOrder(name) => self.in_tlc_order(name.clone(), at, &operands[0]),
            Primitive::OnlyElement => self.unary(&operands[0], |set| match elements(set)? {
                [only] => Ok(only.clone()),
                _ => invalid(format!("exactly one value must fit, but these do: {set}")),
            }),
            Primitive::Least => self.unary(&operands[0], |set| Ok(extremes(set)?.0.clone())),
            Primitive::Greatest => self.unary(&operands[0], |set| Ok(extremes(set)?.1.clone())),
            Primitive::Arrangements | Primitive::Permutations => {
                let are_functions = *primitive == Primitive::Permutations;
                let set = self.compile_value(&operands[0]);
                Code::new(move |m| arrangements(&at, &set.run(m)?, are_functions, m))
            }
            Primitive::Combinations => {
                let [size, set] = [0, 1].map(|index| self.compile_value(&operands[index]));
                Code::new(move |m| combinations(&at, size.number(m)?, elements(&set.run(m)?)?, m))
            }
            Primitive::BitAnd => self.bitwise(operands, |one, other| one & other),
            Primitive::BitOr => self.bitwise(operands, |one, other| one | other),
            Primitive::BitXor => self.bitwise(operands, |one, other| one ^ other),
            // Only the bits up to the highest one flip.
            Primitive::BitNot => self.bitwise(operands, |number, _| match number.checked_ilog2() {
                Some(highest) => number ^ (i64::MAX >> (62 - highest)),
                None => 0,
            }),
            // TLC shifts the 32 bits of a negative number, and takes the distance modulo 32. Only a log has
            // larger numbers.
            Primitive::ShiftRight => self.bitwise(operands, |number, bits| match i32::try_from(number) {
                Ok(number) => number.cast_unsigned().wrapping_shr(bits as u32).cast_signed().into(),
                Err(_) => number >> bits.clamp(0, 63),
            }),
            Primitive::RandomElement => {
                self.inputs.push(Input::Effect);
                let set = self.elements(&operands[0]);
                Code::new(move |m| random_element(&set.run(m)?, m))
            }
            Primitive::Seeded => self.seeded(&operands[0], &operands[1]),
            Primitive::Level => {
                self.inputs.push(Input::Effect);
                Code::new(move |m| match m.level {
                    Some(level) => Ok(Value::int(level.into())),
                    None => fail(at.unsupported(r#"TLCGet("level") in a check of liveness or of a log"#)),
                })
            }
        }
    }

    fn bitwise(&mut self, operands: &[Expr], operator: fn(i64, i64) -> i64) -> Code {
        let operands = self.compile_all(operands);
        Code::new(move |m| {
            let one = operands[0].number(m)?;
            let other = operands.get(1).map_or(Ok(0), |other| other.number(m))?;
            Value::checked_int(operator(one, other)).map_or_else(|| undefined("a 64-bit overflow".into()), Ok)
        })
    }

    fn seeded(&mut self, seed: &Expr, body: &Expr) -> Code {
        let seed = self.compile_value(seed);
        let (body, inputs) = self.with_inputs(|compiler| compiler.compile_value(body));
        // The draws repeat in each evaluation, so the value may be cached.
        self.inputs.extend(inputs.into_iter().filter(|input| *input != Input::Effect));

        Code::new(move |m| {
            let seed = seed.run(m)?.digest();
            let outer = (m.seed.replace(seed), mem::take(&mut m.draws));
            let value = body.run(m);
            (m.seed, m.draws) = outer;
            value
        })
    }
}

/// In a search, the draws depend only on the state, so every thread finds the same steps, and a
/// counterexample can be generated again.
fn random_element(set: &Elements, m: &mut Machine) -> EvalResult<Value> {
    if set.len() == 0 {
        return invalid("RandomElement is applied to {}; guard it with `… # {}`".into());
    }
    let of_visit = m.walk_seed.map_or(0, |seed| mix(seed, m.level.unwrap_or(0).into()));
    let of_state = || m.slots[..m.variables.len()].iter().flatten().map(Value::digest).fold(of_visit, mix);
    let random = mix(mix(m.seed.unwrap_or_else(of_state), m.draws), 0);
    m.draws += 1;
    Ok(set.get((random % set.len() as u64) as usize))
}

/// Returns the least and the greatest of a set of numbers.
fn extremes(set: &Value) -> EvalResult<(&Value, &Value)> {
    let all = elements(set)?;
    let Some((least, greatest)) = all.first().zip(all.last()) else {
        return invalid(
            "the empty set has no least or greatest element; guard the call with `… # {}`".into(),
        );
    };
    match [least, greatest].into_iter().find(|value| value.as_int().is_none()) {
        Some(other) => mismatch("a number", other),
        None => Ok((least, greatest)),
    }
}

/// Returns all orders of a set's elements, as sequences or as functions on the set.
fn arrangements(at: &Location, set: &Value, are_functions: bool, m: &mut Machine) -> EvalResult<Value> {
    let items = elements(set)?;
    check_allocation(at, (1..=items.len()).fold(1, usize::saturating_mul), collection_bytes(items.len()), m)?;

    let mut orders = vec![Vec::new()];
    for item in items {
        for shorter in mem::take(&mut orders) {
            for position in 0..=shorter.len() {
                orders
                    .push([&shorter[..position], std::slice::from_ref(item), &shorter[position..]].concat());
            }
        }
    }

    let value = |order| if are_functions { Value::function(set, order) } else { Value::tuple(order) };
    Ok(Value::set(orders.into_iter().map(value).collect()))
}

fn combinations(at: &Location, size: i64, items: &[Value], m: &mut Machine) -> EvalResult<Value> {
    let Some(size) = usize::try_from(size).ok().filter(|size| *size <= items.len()) else {
        return Ok(Value::set(Vec::new()));
    };
    let left_out = items.len() - size;
    let count = (0..size.min(left_out))
        .fold(1_usize, |count, taken| count.saturating_mul(items.len() - taken) / (taken + 1));
    check_allocation(at, count, collection_bytes(size), m)?;

    let mut all = Vec::new();
    let mut indices: Vec<_> = (0..size).collect();
    loop {
        all.push(Value::sorted_set(indices.iter().map(|index| items[*index].clone()).collect()));
        // The last index that can still grow does so, and the later ones follow it closely.
        let Some(growing) = (0..size).rfind(|position| indices[*position] < left_out + position) else {
            return Ok(Value::sorted_set(all));
        };
        let next = indices[growing] + 1;
        indices.splice(growing.., next..next + size - growing);
    }
}
