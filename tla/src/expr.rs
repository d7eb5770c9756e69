//! The intermediate representation of the built-in TLA+ checker: `translate` turns a module into an `Expr`,
//! and `eval` compiles that.
//!
//! Definitions are inlined, except recursive ones. Each bound name is unique, and a prime applies only to a
//! variable. Most variants are TLA+ operators. The others cache values, label parts for reports, or make an
//! evaluation fail wherever TLC's would.
use std::{collections::BTreeSet, sync::Arc};

use crate::translate::{Location, SpecError};

pub(crate) type Name = Arc<str>;

/// A value as a module or a cfg writes it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Literal {
    Bool(bool),
    Int(i64),
    Str(Name),
    /// A model value: an opaque constant that the cfg introduces, and that equals only itself.
    Model(Name),
    Set(BTreeSet<Literal>),
}

/// A variant with a name and two expressions binds that name: it has the set or value first, and then the
/// body.
#[derive(Clone, PartialEq)]
pub(crate) enum Expr {
    Lit(Literal),
    Var(Name),
    Prime(Name),

    Not(Box<Expr>),
    And(Box<Expr>, Box<Expr>),
    Or(Box<Expr>, Box<Expr>),
    /// A disjunction in an action's enabling condition. TLC does not short-circuit it while a variable has no
    /// next value, so an error in any part counts.
    StrictOr(Vec<Expr>),
    Implies(Box<Expr>, Box<Expr>),
    Equiv(Box<Expr>, Box<Expr>),
    Exists(Name, Box<Expr>, Box<Expr>),
    Forall(Name, Box<Expr>, Box<Expr>),
    /// An `Exists` or `Forall` that may go on after its result is known, because TLC may visit another
    /// element and fail there.
    StrictQuantifier(Visits, Box<Expr>),
    If(Box<Expr>, Box<Expr>, Box<Expr>),
    /// Guards with their values. The last guard is true.
    Case(Vec<(Expr, Expr)>),

    Eq(Box<Expr>, Box<Expr>),
    Neq(Box<Expr>, Box<Expr>),
    Lt(Box<Expr>, Box<Expr>),
    Le(Box<Expr>, Box<Expr>),
    Gt(Box<Expr>, Box<Expr>),
    Ge(Box<Expr>, Box<Expr>),
    Add(Box<Expr>, Box<Expr>),
    Sub(Box<Expr>, Box<Expr>),
    Mul(Box<Expr>, Box<Expr>),
    Div(Box<Expr>, Box<Expr>),
    Mod(Box<Expr>, Box<Expr>),
    Exp(Box<Expr>, Box<Expr>),

    In(Box<Expr>, Box<Expr>),
    /// An `x' \in S` that may assign `x'`, with `x'`, `S`, and the test of membership for the case that it
    /// does not.
    AssignFromSet(Box<[Expr; 3]>),
    HasShape(Box<Expr>, Shape),
    Subset(Box<Expr>, Box<Expr>),
    SetEnum(Vec<Expr>),
    SetFilter(Name, Box<Expr>, Box<Expr>),
    SetMap(Name, Box<Expr>, Box<Expr>),
    Union(Box<Expr>, Box<Expr>),
    Intersect(Box<Expr>, Box<Expr>),
    SetMinus(Box<Expr>, Box<Expr>),
    BigUnion(Box<Expr>),
    /// A set that may be too large to build, such as `SUBSET S`, with its source location for the error in
    /// that case.
    Implicit(Location, Box<ImplicitSet>),
    Cardinality(Box<Expr>),
    IsFiniteSet(Box<Expr>),
    Choose(Box<Choice>),

    FnDef(Name, Box<Expr>, Box<Expr>),
    FnApp(Box<Expr>, Box<Expr>),
    Domain(Box<Expr>),
    Except(Box<Expr>, Vec<Update>),
    RecordLit(Vec<(Name, Expr)>),
    /// `key :> value`
    SingleFn(Box<Expr>, Box<Expr>),
    /// `f @@ g`
    FnMerge(Box<Expr>, Box<Expr>),

    TupleLit(Vec<Expr>),
    Len(Box<Expr>),
    Head(Box<Expr>),
    Tail(Box<Expr>),
    Append(Box<Expr>, Box<Expr>),
    Concat(Box<Expr>, Box<Expr>),
    SubSeq(Box<Expr>, Box<Expr>, Box<Expr>),
    SelectSeq(Name, Box<Expr>, Box<Expr>),
    Fold(Box<Fold>),
    Primitive(Primitive, Location, Vec<Expr>),

    /// A name for a value that is computed at once.
    Let(Name, Box<Expr>, Box<Expr>),
    /// A use of an argument or a `LET` definition. All its uses have the same number, under which the value
    /// is cached.
    Shared(usize, Arc<Expr>),
    /// Within this body, the [`Expr::Shared`] of these numbers are each computed at most once. Without the
    /// scope, they have the same values.
    Scope(Vec<usize>, Box<Expr>),
    /// The outermost call of a recursive operator, which defines it.
    Recursive(Arc<Operator>, Vec<Expr>),
    /// A call of an enclosing [`Expr::Recursive`].
    Call(Name, Vec<Expr>),

    /// An expression that is only evaluated: within it, `x' = e` compares instead of assigning, and a
    /// disjunction does not branch.
    ValueOnly(Box<Expr>),
    /// True if all these can be evaluated.
    Defined(Vec<Expr>),
    /// Ends the check with this error.
    Fail(Box<SpecError>),
    /// An `Assert` with its condition and message.
    Assert(Location, Box<Expr>, Box<Expr>),
    Print(Box<Expr>, Box<Expr>),
    ToString(Box<Expr>),
    /// A part of the next-state relation, with the label by which reports name its steps.
    Action(Label, Box<Expr>),
    /// A condition with its source text, which explains a rejected trace.
    Quoted(Arc<Quote>, Box<Expr>),
    /// An expression with its source, which explains an error in it. Only the diagnosis of an error has
    /// these.
    Located(Box<Source>, Box<Expr>),
    /// A callback, with its number and operands, by which a formula reads the current line of the log that is
    /// being validated.
    HostQuery(usize, Vec<Expr>),

    Enabled(Box<Expr>),
    Always(Box<Expr>),
    Eventually(Box<Expr>),
    LeadsTo(Box<Expr>, Box<Expr>),
    /// `[][A]_v`, with `A`, `v` and `v'`. On a single step, it has the value of `[A]_v`.
    BoxAction(Box<[Expr; 3]>),
    /// `<<A>>_v`, with `A`, `v` and `v'`.
    DiamondAction(Box<[Expr; 3]>),
    /// `WF_v(A)`, with `ENABLED <<A>>_v` and `<<A>>_v`.
    WeakFairness(Box<Expr>, Box<Expr>),
    StrongFairness(Box<Expr>, Box<Expr>),
}

/// The elements at which TLC evaluates the body of a quantifier.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Visits {
    /// The elements up to the deciding one, in TLC's own order.
    InTlcOrder,
    /// All elements while a variable has no next value, as for an `\E` in a guard.
    AllBranches,
}

/// A set whose members can be recognised without building it.
#[derive(Clone, PartialEq)]
pub(crate) enum ImplicitSet {
    /// `Nat`, `Int` or `STRING`.
    All(Shape),
    Range(Expr, Expr),
    Subsets(Expr),
    Sequences(Expr),
    Functions(Expr, Expr),
    Tuples(Vec<Expr>),
    Records(Vec<(Name, Expr)>),
}

/// The outermost form of a value.
#[derive(Clone, PartialEq)]
pub(crate) enum Shape {
    Nat,
    Int,
    String,
    Model,
    Set,
    Sequence,
    Tuple(usize),
    /// A function with this domain.
    Function(Box<Expr>),
    AnyRecord,
    Record(Vec<Name>),
}

/// `CHOOSE name \in set : condition`.
#[derive(Clone, PartialEq)]
pub(crate) struct Choice {
    pub(crate) at: Location,
    pub(crate) name: Name,
    pub(crate) set: Expr,
    pub(crate) condition: Expr,
    /// Whether any candidate will do. Otherwise it must be the one that TLC takes.
    pub(crate) is_free: bool,
}

/// A loop that applies an operator of two arguments: a fold, or a sort.
#[derive(Clone, PartialEq)]
pub(crate) struct Fold {
    pub(crate) at: Location,
    /// A sequence, or with `is_over_set` a set, which is taken in TLC's order.
    pub(crate) items: Expr,
    pub(crate) is_over_set: bool,
    /// The result for no items. A sort has none.
    pub(crate) start: Option<Expr>,
    /// In a fold, `body` combines the result so far, `left`, with the item `right`. In a sort, it says
    /// whether `left` precedes `right`.
    pub(crate) left: Name,
    pub(crate) right: Name,
    pub(crate) body: Expr,
}

/// An operator of the built-in modules that binds no name.
#[derive(Clone, PartialEq)]
pub(crate) enum Primitive {
    /// The elements of a set as a sequence, for a result that does not depend on their order. Numbers ascend.
    InAnyOrder,
    /// The elements of a set as a sequence. TLA+ leaves their order open, and the name identifies that
    /// choice.
    InTlcOrder(Name),
    OnlyElement,
    Least,
    Greatest,
    /// All sequences that have each element of a set once.
    Arrangements,
    Permutations,
    /// All subsets of one size.
    Combinations,
    BitAnd,
    BitOr,
    BitXor,
    BitNot,
    ShiftRight,
    RandomElement,
    /// The second operand, whose random elements depend only on the first.
    Seeded,
    /// `TLCGet("level")`
    Level,
}

/// The place and text of an expression, and the names in it.
#[derive(Clone, PartialEq)]
pub(crate) struct Source {
    pub(crate) at: Location,
    pub(crate) text: String,
    pub(crate) names: Vec<(String, Expr)>,
}

/// One `!path = new` of an `EXCEPT`.
#[derive(Clone, PartialEq)]
pub(crate) struct Update {
    pub(crate) path: Vec<Expr>,
    /// The name that stands for `@`.
    pub(crate) old: Name,
    pub(crate) new: Expr,
}

/// The definition of a recursive operator or function.
#[derive(PartialEq)]
pub(crate) struct Operator {
    pub(crate) at: Location,
    pub(crate) name: Name,
    pub(crate) parameters: Vec<Name>,
    /// Whether this is `f[x \in S] == …`, whose one parameter is the key.
    pub(crate) is_function: bool,
    pub(crate) body: Expr,
}

/// Marks a definition or an unnamed disjunct in the next-state relation.
#[derive(Clone, PartialEq)]
pub(crate) struct Label {
    /// The index in the translation's list of actions.
    pub(crate) action: usize,
    /// Whether the action is the call of a definition, and not an unnamed disjunct.
    pub(crate) is_named: bool,
    /// The arguments of the call, or `None` if one of them is an operator or has no translation.
    pub(crate) arguments: Option<Vec<Expr>>,
}

/// The source text of a condition.
#[derive(PartialEq)]
pub(crate) struct Quote {
    pub(crate) text: String,
    pub(crate) place: String,
    /// The name of the definition, if the condition is a call of one.
    pub(crate) definition: Option<String>,
}

impl Expr {
    /// Returns the expression without its `Shared` and `Scope` wrappers.
    pub(crate) fn unshared(&self) -> &Expr {
        match self {
            Expr::Shared(_, inner) => inner.unshared(),
            Expr::Scope(_, inner) => inner.unshared(),
            _ => self,
        }
    }
}
