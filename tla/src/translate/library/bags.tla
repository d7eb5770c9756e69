---- MODULE Bags ----
\* The operators of the standard module Bags. A bag is a function from its elements to their numbers of copies.
EXTENDS TLC
LOCAL INSTANCE Naturals
LOCAL INSTANCE FiniteSets

\* The sum of the natural numbers Count(k) is the size of a set with so many marks for each k.
LOCAL Total(keys, Count(_)) == Cardinality(UNION {{<<k, mark>> : mark \in 1..Count(k)} : k \in keys})

EmptyBag == <<>>
BagToSet(bag) == DOMAIN bag
SetToBag(set) == [item \in set |-> 1]
BagIn(item, bag) == item \in DOMAIN bag
CopiesIn(item, bag) == IF item \in DOMAIN bag THEN bag[item] ELSE 0
IsABag(bag) == \A item \in DOMAIN bag : bag[item] \in Nat \ {0}
BagCardinality(bag) == Total(DOMAIN bag, LAMBDA item : bag[item])

one (+) other == [item \in DOMAIN one \cup DOMAIN other |-> CopiesIn(item, one) + CopiesIn(item, other)]
one (-) other == [item \in {left \in DOMAIN one : one[left] > CopiesIn(left, other)} |-> one[item] - CopiesIn(item, other)]
one \sqsubseteq other == \A item \in DOMAIN one : one[item] <= CopiesIn(item, other)

BagUnion(bags) == [item \in UNION {DOMAIN bag : bag \in bags} |-> Total(bags, LAMBDA bag : CopiesIn(item, bag))]
BagOfAll(Image(_), bag) ==
    [image \in {Image(item) : item \in DOMAIN bag} |->
        Total({item \in DOMAIN bag : Image(item) = image}, LAMBDA item : bag[item])]
SubBag(bag) ==
    LET counts == UNION {1..bag[item] : item \in DOMAIN bag}
    IN  UNION {{part \in [items -> counts] : part \sqsubseteq bag} : items \in SUBSET DOMAIN bag}
====

---- MODULE BagsExt ----
LOCAL INSTANCE Bags
LOCAL INSTANCE Integers
LOCAL INSTANCE Folds
LOCAL INSTANCE Primitives

BagAdd(bag, item) == (item :> CopiesIn(item, bag) + 1) @@ bag
BagRemoveAll(bag, item) == [kept \in DOMAIN bag \ {item} |-> bag[kept]]
BagRemove(bag, item) ==
    IF item \in DOMAIN bag /\ bag[item] # 1 THEN [bag EXCEPT ![item] = @ - 1] ELSE BagRemoveAll(bag, item)

LOCAL Repeat(Combine(_, _), start, item, times) == FoldElements(LAMBDA sum, round : Combine(sum, item), start, 1..times)

\* Unlike FoldSet, this fold passes the result so far as the first argument.
FoldBag(Combine(_, _), start, bag) ==
    FoldElements(LAMBDA sum, item : Repeat(Combine, sum, item, bag[item]), start, DOMAIN bag)
SumBag(bag) == FoldItems(LAMBDA sum, item : sum + item * bag[item], 0, InAnyOrder(DOMAIN bag))
ProductBag(bag) == FoldItems(LAMBDA product, item : product * item ^ bag[item], 1, InAnyOrder(DOMAIN bag))

\* As in TLC, the copies of each element are folded from `start` by themselves, and Pick has no effect.
MapThenFoldBag(Combine(_, _), start, Image(_), Pick(_), bag) ==
    LET OfCopies(item) == Repeat(Combine, start, Image(item), bag[item])
    IN  MapThenFoldSet(Combine, start, OfCopies, LAMBDA rest : CHOOSE item \in rest : TRUE, DOMAIN bag)
====
