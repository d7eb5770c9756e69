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
