----------------------------- MODULE MCRegister ------------------------------
(* The registers for the model checkers: bounds, witnesses, seeded bugs.   *)
EXTENDS Register

CONSTANT MaxWrites

MCWrite(r) == Cardinality(UNION {context[s] : s \in Replica}) < MaxWrites /\ Write(r)

MCNext == \E r \in Replica : MCWrite(r) \/ \E s \in Replica : Merge(r, s)

MCSpec == Init /\ [][MCNext]_vars

------------------------------------------------------------------------------
\* This witness must fail: a register holds two values.
WitTwoValues == \A r \in Replica : Cardinality(values[r]) < 2

\* A write replaces only the values of its own replica.
BugOnlyOwn(r) == {dot \in values[r] : dot[1] = r}

\* A write takes the time of the one that it overwrites.
BugSameTime(r) == IF last[r].time = 0 THEN 1 ELSE last[r].time
==============================================================================
