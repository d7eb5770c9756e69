------------------------------ MODULE MCCounter ------------------------------
(* The counter for the model checkers: bounds, witnesses, seeded bugs.     *)
EXTENDS Counter, FiniteSets

CONSTANT MaxUpdates

UpOrDown == {2, -1}

Made == UNION {known[r] : r \in Replica}

MCAdd(r, amount) == Cardinality(Made) < MaxUpdates /\ Add(r, amount)

MCNext == \E r \in Replica : \/ \E amount \in Amount : MCAdd(r, amount)
                             \/ \E s \in Replica : Merge(r, s)

MCSpec == Init /\ [][MCNext]_vars

------------------------------------------------------------------------------
\* This witness must fail: a replica counts an increment and a concurrent decrement.
WitUpAndDown == ~\E r \in Replica : \E a, b \in known[r] : a.amount > 0 /\ b.amount < 0 /\ a.after = b.after

\* A replica adds to the sum of all totals, and not to its own. The replicas still converge.
BugFromSum(totals, r, by) == [totals EXCEPT ![r] = Sum(totals) + by]
==============================================================================
