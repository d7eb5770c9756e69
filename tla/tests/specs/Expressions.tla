---- MODULE Expressions ----
\* Every assumption is true with TLC. They cover the places where an evaluator can depart from it.
EXTENDS Integers, Sequences, FiniteSets, TLC, Library
CONSTANTS A, Some, Limit, Twice(_)
Other == INSTANCE Scaled WITH Factor <- 3, Shift <- LAMBDA k : k + 1
Three == 3
Double(k) == 2 * k
Undefined == CHOOSE k : k \notin Some

\* Precedence and arithmetic.
ASSUME -2^2 = -4 /\ -7 \div 2 = -3 /\ (-7) \div 2 = -4 /\ -7 % 3 = 2 /\ 7 \div (-2) = -4
ASSUME 1 - 2 + 3 = 2 /\ 10 - 2 - 3 = 5 /\ 2 - -1 = 3 /\ 2 + 3 * 4 = 14 /\ 1..2 + 1 = {1, 2, 3}
ASSUME 2147483646 + 1 = 2147483647 /\ -2147483647 - 1 < 0 /\ 2^0 = 1 /\ 0^2 = 0
ASSUME (~ 1 = 2 /\ FALSE) = FALSE /\ (FALSE => FALSE <=> TRUE) /\ (FALSE /\ TRUE => FALSE)
ASSUME SUBSET {1} \ {{}} = {{1}} /\ UNION {{1}} \cup {2} = {1, 2} /\ DOMAIN <<5>> \cup {2} = 1..2
ASSUME {1} \X {2} \X {3} = {<<1, 2, 3>>} /\ ({1} \X {2}) \X {3} = {<< <<1, 2>>, 3>>}
ASSUME (IF TRUE THEN 1 ELSE 2 + 3) = 1 /\ (1 :> 2 @@ 1 :> 3 @@ 2 :> 4) = <<2, 4>>

\* Lists of conjuncts and disjuncts.
ASSUME \/ /\ FALSE
          /\ TRUE
       \/ TRUE
ASSUME /\ FALSE
       /\ TRUE
       => FALSE
ASSUME ~ /\ FALSE => FALSE
         /\ FALSE
ASSUME ~ /\ \A k \in {} : FALSE
         /\ FALSE
ASSUME   /\ FALSE
         /\ FALSE
       \/ TRUE
ASSUME ~
	/\ TRUE \/ TRUE
        /\ FALSE

\* Infinite and large sets.
ASSUME 101 \in Nat /\ -101 \in Int /\ -1 \notin Nat /\ 0 \notin Nat \ {0} /\ "a" \in STRING
ASSUME <<500>> \in Seq(Nat) /\ [a |-> {300}] \in [a : SUBSET Nat] /\ <<200, -1>> \in Nat \X Int
ASSUME <<7, 8>> \in [1..2 -> 1..2000000000] /\ <<7>> \notin [1..2 -> Nat] /\ {200} \subseteq {k \in Nat : k > 100}
ASSUME <<-1>> \notin Seq(Nat) /\ [a |-> 1, b |-> 1] \notin [a : Nat] /\ {-1} \notin SUBSET Nat /\ 3 \notin 1..2
ASSUME {S \in SUBSET (1..3) : Cardinality(S) = 2 /\ 1 \in S} = {{1, 2}, {1, 3}}

\* Model values and replacements.
ASSUME A # 1 /\ A # "A" /\ A \notin Nat /\ A \notin 1..2 /\ A \notin [a : Nat] /\ A \in Nat \cup {A} /\ Cardinality(Some) = 2
ASSUME Limit = 3 /\ Twice(4) = 8 /\ Undefined \notin Some

\* Functions, records, sequences and CHOOSE.
ASSUME [k \in 1..2 |-> k] = <<1, 2>> /\ [k \in {"a"} |-> 1] = [a |-> 1] /\ [k \in {} |-> 1] = <<>>
ASSUME [a, b \in 1..2 |-> a - b][2, 1] = 1 /\ [<<a, b>> \in {<<1, 2>>} |-> b][1, 2] = 2
ASSUME {a + b : a \in 1..2, b \in {10}} = {11, 12} /\ {<<a, b>> \in {<<1, 2>>, <<2, 1>>} : a < b} = {<<1, 2>>}
ASSUME [<<1, 2>> EXCEPT ![1] = @ + 1, ![1] = @ * 5] = <<10, 2>> /\ [[a |-> <<1>>] EXCEPT !.a[1] = @ + 1].a = <<2>>
ASSUME SubSeq(<<1>>, 3, 2) = <<>> /\ SelectSeq(<<1, 2, 3>>, LAMBDA k : k # 2) = <<1, 3>> /\ Tail(<<1>>) \o <<2>> = <<2>>
ASSUME \A word \in {"a"} : word \o "b" = "ab"
ASSUME (CHOOSE k \in {3, -1, 2} : TRUE) = -1 /\ (CHOOSE k \in {"b", "a"} : k # "a") = "b"
ASSUME (CASE FALSE -> 1 [] TRUE -> 2 [] TRUE -> 3) = 2 /\ (CASE FALSE -> 1 [] OTHER -> 4) = 4

\* Scopes, lazy arguments and recursion.
SetFirst(f, value) == [f EXCEPT ![1] = value]
ASSUME [<<5>> EXCEPT ![1] = SetFirst(<<0>>, @)[1]] = <<5>>
ASSUME \A k \in {1} : LET Outer(j) == k + j IN HasSum(Outer, 3)
Either(test, one, other) == IF test THEN one ELSE other
ASSUME Either(TRUE, 1, Head(<<>>)) = 1 /\ LET unused == Head(<<>>) IN TRUE
RECURSIVE Sum(_), IsEven(_), IsOdd(_)
Sum(S) == LET least == CHOOSE k \in S : TRUE
              rest == Sum(S \ {least})
          IN IF S = {} THEN 0 ELSE rest + least + rest - rest
IsEven(k) == k = 0 \/ IsOdd(k - 1)
IsOdd(k) == k # 0 /\ IsEven(k - 1)
factorial[k \in Nat] == IF k = 0 THEN 1 ELSE k * factorial[k - 1]
steps[a \in 0..1, b \in 0..1] == IF a = 0 THEN b ELSE 1 + steps[a - 1, b]
ASSUME Sum(1..6) = 21 /\ IsOdd(7) /\ factorial[5] = 120 /\ {steps[key] : key \in DOMAIN steps} = 0..2
a ++ b == a * 10 + b
Hidden == 2
k^+ == k + 1
a \sqcup b == a \cup b
ASSUME 2^+ * 2 = 6 /\ {1} \sqcup {2} = 1..2
ASSUME ToString(-12) \o ToString(A) = "-12A" /\ "a\"" # "a\\" /\ TLCEval(1) = 1 /\ Print("shown", 2) = 2
ASSUME 1 ++ 2 ++ 3 = 123 /\ Other!Of(2) = 7 /\ Shown = 1 /\ Hidden = 2
====
