---- MODULE Tokens ----
\* The cfgs of this module cover SYMMETRY, VIEW, Assert, and definitions that the built-in engine does not read.
EXTENDS Naturals, FiniteSets, TLC
CONSTANT Process
VARIABLE phase
Init == phase = [p \in Process |-> "idle"]
Go(p, from, to) == phase[p] = from /\ phase' = [phase EXCEPT ![p] = to]
Next == \E p \in Process : Go(p, "idle", "waits") \/ Go(p, "waits", "holds") \/ Go(p, "holds", "idle")
Twice == Next \cdot Next
Hidden == \EE shadow : [](shadow = phase)
Holders == {p \in Process : phase[p] = "holds"}
Careful == Assert(Cardinality(Holders) < 2, "two holders") /\ Next
Known == \A p \in Process : phase[p] \in {"idle", "waits", "holds"}
THEOREM Starts == Init => Known
<1>1. ASSUME NEW p \in Process, Init
      PROVE phase[p] = "idle"
    BY <1>1 DEF Init
<1> QED BY <1>1 DEF Known
Alike == Permutations(Process)
Counts == [name \in {"idle", "waits"} |-> Cardinality({p \in Process : phase[p] = name})]
====
