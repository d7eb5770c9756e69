---- MODULE Folds ----
LOCAL INSTANCE Sequences
LOCAL INSTANCE Primitives

\* The element that Pick takes first is combined last.
MapThenFoldSet(Combine(_, _), start, Image(_), Pick(_), set) ==
    LET Take(done, round) == LET next == Pick(done.rest) IN [rest |-> done.rest \ {next}, stack |-> <<next>> \o done.stack]
        picked == FoldItems(Take, [rest |-> set, stack |-> <<>>], InAnyOrder(set)).stack
    IN  FoldItems(LAMBDA sum, item : Combine(Image(item), sum), start, picked)
====

---- MODULE Functions ----
EXTENDS Integers, Folds
LOCAL INSTANCE FiniteSets
LOCAL INSTANCE Primitives

Range(map) == {map[key] : key \in DOMAIN map}
Pointwise(one, other, Combine(_, _)) == [key \in DOMAIN one |-> Combine(one[key], other[key])]

Restrict(map, keys) == [key \in keys |-> map[key]]
RestrictDomain(map, Keeps(_)) == [key \in {any \in DOMAIN map : Keeps(any)} |-> map[key]]
RestrictValues(map, Keeps(_)) == RestrictDomain(map, LAMBDA key : Keeps(map[key]))
IsRestriction(part, whole) == \A key \in DOMAIN part : key \in DOMAIN whole /\ part[key] = whole[key]

IsInjective(map) == Cardinality(Range(map)) = Cardinality(DOMAIN map)
Inverse(map, keys, values) == [value \in values |-> CHOOSE key \in keys : value \notin Range(map) \/ map[key] = value]
AntiFunction(map) == [value \in Range(map) |-> OnlyElement({key \in DOMAIN map : map[key] = value})]

Injection(keys, values) == {map \in [keys -> values] : IsInjective(map)}
Surjection(keys, values) == {map \in [keys -> values] : Range(map) = values}
Bijection(keys, values) == {map \in Surjection(keys, values) : IsInjective(map)}
ExistsInjection(keys, values) == Cardinality(keys) <= Cardinality(values)
ExistsSurjection(keys, values) == IF values = {} THEN keys = {} ELSE Cardinality(keys) >= Cardinality(values)
ExistsBijection(keys, values) == Cardinality(keys) = Cardinality(values)

FoldFunctionOnSet(Combine(_, _), start, map, keys) == FoldElements(LAMBDA sum, key : Combine(map[key], sum), start, keys)
FoldFunction(Combine(_, _), start, map) == FoldFunctionOnSet(Combine, start, map, DOMAIN map)
SumFunctionOnSet(map, keys) == FoldItems(LAMBDA sum, key : sum + map[key], 0, InAnyOrder(keys))
SumFunction(map) == SumFunctionOnSet(map, DOMAIN map)
====

---- MODULE FiniteSetsExt ----
EXTENDS Integers, FiniteSets, Folds, Functions
LOCAL INSTANCE Primitives

FoldSet(Combine(_, _), start, set) == FoldElements(LAMBDA sum, item : Combine(item, sum), start, set)
ReduceSet(Combine(_, _), set, start) == FoldSet(Combine, start, set)
MapThenSumSet(Image(_), set) == FoldItems(LAMBDA sum, item : sum + Image(item), 0, InAnyOrder(set))
SumSet(numbers) == FoldItems(+, 0, InAnyOrder(numbers))
ProductSet(numbers) == FoldItems(LAMBDA product, item : product * item, 1, InAnyOrder(numbers))
Max(numbers) == Greatest(numbers)
Min(numbers) == Least(numbers)

FlattenSet(sets) == UNION sets
SymDiff(one, other) == (one \cup other) \ (one \cap other)
Quantify(set, Counts(_)) == Cardinality({item \in set : Counts(item)})
ChooseUnique(set, Fits(_)) == OnlyElement({item \in set : Fits(item)})
kSubset(size, set) == Combinations(size, set)
Choices(sets) == FoldItems(LAMBDA all, set : {some \cup {item} : some \in all, item \in set}, {{}}, InAnyOrder(sets))
====

---- MODULE Bitwise ----
LOCAL INSTANCE Primitives

one & other == BitAnd(one, other)
one | other == BitOr(one, other)
one ^^ other == BitXor(one, other)
Not(number) == BitNot(number)
shiftR(number, bits) == ShiftRight(number, bits)
====
