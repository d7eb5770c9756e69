---- MODULE Multisets ----
\* Every assumption is true with TLC, which computes the operators of Bags in Java.
EXTENDS Naturals, FiniteSets, Bags
Few == "a" :> 2 @@ "b" :> 1
One == SetToBag({"a"})
ASSUME IsABag(Few) /\ IsABag(EmptyBag) /\ ~IsABag("a" :> 0) /\ BagToSet(Few) = {"a", "b"}
ASSUME BagIn("a", Few) /\ ~BagIn("c", Few) /\ CopiesIn("a", Few) = 2 /\ CopiesIn("c", Few) = 0
ASSUME BagCardinality(Few) = 3 /\ BagCardinality(EmptyBag) = 0 /\ SetToBag({}) = EmptyBag
ASSUME Few (+) One = ("a" :> 3 @@ "b" :> 1) /\ Few (-) One = SetToBag({"a", "b"}) /\ One (-) Few = EmptyBag
ASSUME One \sqsubseteq Few /\ ~(Few \sqsubseteq One) /\ EmptyBag \sqsubseteq One
ASSUME BagUnion({Few, One}) = Few (+) One /\ BagUnion({}) = EmptyBag
ASSUME BagOfAll(LAMBDA item : item # "c", Few) = TRUE :> 3 /\ SetToBag({1, 2}) (+) SetToBag({2}) = <<1, 2>>
ASSUME Cardinality(SubBag(Few)) = 6 /\ One \in SubBag(Few) /\ EmptyBag \in SubBag(Few)
====
