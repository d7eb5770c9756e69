---- MODULE Language ----
\* Instances with parameters, several modules in a file, overrides, proofs and Unicode. Checking it with TLC needs a build from 2026.
EXTENDS Integers, FiniteSets, TLC, TLCExt, TLAPS, FiniteSetTheorems, Left, Right
CONSTANTS Node, Floor
VARIABLE counts

Of(node) ≜ INSTANCE Counter WITH count ← counts[node]
Init ≜ counts = [node ∈ Node ↦ 0]
Step(node) ≜ ∃ next ∈ 0‥5 : counts' = [counts EXCEPT ![node] = next] ∧ Of(node)!Next
Spec ≜ Init ∧ □[∃ node ∈ Node : Step(node)]_counts ∧ ∀ node ∈ Node : WF_⟨counts⟩(Step(node))
Refines ≜ ∀ node ∈ Node : Of(node)!Spec

Parts == /\ FALSE
         /\ \A node \in Node : LET Own == INSTANCE Counter WITH count <- counts[node] IN Own!IsSmall
Second == Parts!2
Cached == TLCCache(counts, counts) = counts
Two == 2

THEOREM Obvious == Floor > 0
<1>a. ASSUME NEW n \in Nat
PROVE n >= 0
<2> DEFINE
Local == n
<2> QED BY DEF Local
<1> QED
BY <1>a, SMT DEF Two
ASSUME Obvious!: /\ Floor = 1
AXIOM FALSE

ASSUME Side = "left"
ASSUME LET down == {1} IN {1, 2}\down = {2} /\ \hFF = \b11111111
ASSUME Cardinality([1..19 -> 1..3]) = 3^19
====

---- MODULE Counter ----
EXTENDS Naturals
VARIABLE count
Limit == 5
Start == 7
Next == count < Limit /\ count' = count + 1
Spec == count = Start /\ [][Next]_count /\ WF_count(Next)
IsSmall == count < 3
====

---- MODULE Left ----
Side == "left"
====

---- MODULE Right ----
Side == "right"
====
