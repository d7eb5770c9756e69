//! Lowers the operators that TLA+ cannot define well: those of the module `Primitives`, on which the
//! `library` rests, and the rest of the standard module `TLC`.
use std::mem;

use super::{
    SpecError,
    build::int,
    lower::{Context, Level, Lowered, Lowering, Term},
    scope::Meaning,
    types::Type,
};
use crate::{
    expr::{Expr, Fold, Literal, Name, Primitive},
    value::Value,
};

/// The operators of the module `Primitives`, in the notation of `scope::STANDARD`.
pub(super) const PRIMITIVES: &str = "FoldItems/200 FoldElements/200 SortElements/02 InAnyOrder/0 InTlcOrder/0 OnlyElement/0 Least/0 \
    Greatest/0 Arrangements/0 Combinations/00 BitAnd/00 BitOr/00 BitXor/00 BitNot/0 ShiftRight/00 DoesIO/0 NotBuiltIn/0";

impl Lowering<'_> {
    pub(super) fn lower_primitive(&mut self, name: &str, arguments: &[usize], cx: Context) -> Lowered {
        let number = Type::NUMBER;
        let numbers = self.types.set(number);
        let item = self.types.unknown();
        let set = self.types.set(item);
        let sequence = self.types.function(number, item);
        let permutation = self.types.function(item, item);

        let (primitive, parameters, result): (_, &[Type], _) = match name {
            "FoldItems" | "FoldElements" | "SortSeq" | "SortElements" => {
                return self.lower_fold(name, arguments, cx);
            }
            "InAnyOrder" => (Primitive::InAnyOrder, &[set], sequence),
            "InTlcOrder" => (Primitive::InTlcOrder(self.fresh("order")), &[set], sequence),
            "OnlyElement" => (Primitive::OnlyElement, &[set], item),
            "Least" => (Primitive::Least, &[numbers], number),
            "Greatest" => (Primitive::Greatest, &[numbers], number),
            "Arrangements" => (Primitive::Arrangements, &[set], self.types.set(sequence)),
            "Permutations" => (Primitive::Permutations, &[set], self.types.set(permutation)),
            "Combinations" => (Primitive::Combinations, &[number, set], self.types.set(set)),
            "BitAnd" => (Primitive::BitAnd, &[number, number], number),
            "BitOr" => (Primitive::BitOr, &[number, number], number),
            "BitXor" => (Primitive::BitXor, &[number, number], number),
            "BitNot" => (Primitive::BitNot, &[number], number),
            "ShiftRight" => (Primitive::ShiftRight, &[number, number], number),
            // A program need not draw the same element as the engine, so only a model check may draw one.
            "RandomElement" if self.purpose.is_model_check() => {
                self.draws_at = Some(self.at.clone());
                self.has_unseeded_draw = true;
                (Primitive::RandomElement, &[set], item)
            }
            "TLCGet" if !cx.is_primed && &*self.literal_text(arguments[0], cx)? == "level" => {
                self.reads_level = true;
                self.level = self.level.max(Level::State);
                (Primitive::Level, &[], number)
            }
            _ => return Ok((self.refusal(name, arguments, cx)?, item)),
        };

        let mut operands = Vec::new();
        for (argument, parameter) in arguments.iter().zip(parameters) {
            operands.push(self.typed_argument(*argument, *parameter, cx)?);
        }
        Ok((Expr::Primitive(primitive, self.at.clone(), operands), result))
    }

    /// Builds the refusal of an operator. A spec often calls one only after a violation, so the refusal waits
    /// until the call is reached.
    fn refusal(&mut self, name: &str, arguments: &[usize], cx: Context) -> Result<Expr, SpecError> {
        let construct = match name {
            "DoesIO" => format!("the operator {}, which does I/O", self.literal_text(arguments[0], cx)?),
            "NotBuiltIn" => format!("the operator {}", self.literal_text(arguments[0], cx)?),
            "TLCGet" => r#"the operator TLCGet, except for an unprimed TLCGet("level")"#.into(),
            _ => format!("the operator {name}"),
        };
        Ok(Expr::Fail(self.at.unsupported(construct).into()))
    }

    /// Returns the text of an argument that is a string literal, and otherwise an empty one.
    fn literal_text(&mut self, argument: usize, cx: Context) -> Result<Name, SpecError> {
        match self.call(argument, &[], cx)? {
            (Expr::Lit(Literal::Str(text)), _) => Ok(text),
            _ => Ok("".into()),
        }
    }

    fn typed_argument(&mut self, argument: usize, expected: Type, cx: Context) -> Result<Expr, SpecError> {
        let (value, ty) = self.call(argument, &[], cx)?;
        self.unify(ty, expected);
        Ok(value)
    }

    /// Translates a fold, whose arguments are an operator, a start and the items, or a sort, which has the
    /// items and an operator.
    fn lower_fold(&mut self, name: &str, arguments: &[usize], cx: Context) -> Lowered {
        let is_over_set = matches!(name, "FoldElements" | "SortElements");
        let item = self.types.unknown();
        let sequence = self.types.function(Type::NUMBER, item);
        let collection = if is_over_set { self.types.set(item) } else { sequence };

        let sum = self.types.unknown();
        let (operator, start, items) = match *arguments {
            [operator, start, items] => (operator, Some(self.typed_argument(start, sum, cx)?), items),
            _ => (arguments[1], None, arguments[0]),
        };
        let items = self.typed_argument(items, collection, cx)?;

        let (left_type, body_type, result) =
            if start.is_some() { (sum, sum, sum) } else { (item, Type::BOOLEAN, sequence) };
        let (left, left_symbol) = self.bind_parameter(left_type);
        let (right, right_symbol) = self.bind_parameter(item);
        let (body, ty) = self.call(operator, &[left_symbol, right_symbol], cx)?;
        self.unify(ty, body_type);

        let fold = Fold { at: self.at.clone(), items, is_over_set, start, left, right, body };
        Ok((Expr::Fold(fold.into()), result))
    }

    /// Makes a fresh name, and its symbol, to which an operator can be applied. The symbol is a plain value,
    /// so a prime has no effect on it.
    pub(super) fn bind_parameter(&mut self, ty: Type) -> (Name, usize) {
        let name = self.fresh("item");
        let term = Term { expr: Expr::Var(name.clone()), ty, level: Level::Constant };
        (name, self.names.add_symbol(Meaning::Bound(term, None), Vec::new()))
    }

    /// Gives a constant definition that draws random elements a seed of its own, so that all its uses have
    /// the same value.
    pub(super) fn seeded(&mut self, name: &str, body: Expr) -> Expr {
        if !mem::take(&mut self.has_unseeded_draw) {
            return body;
        }
        let seed = int((Value::string(name).digest() >> 2) as i64);
        Expr::Primitive(Primitive::Seeded, self.at.clone(), vec![seed, body])
    }
}
