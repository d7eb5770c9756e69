------------------------------- MODULE MCFugue -------------------------------
(* The sequence for the model checkers: bounds, witnesses, seeded bugs.    *)
EXTENDS Fugue, FiniteSets

CONSTANT MaxLetters

MCInsert(r, i) == Cardinality(UNION {letters[s] : s \in Replica}) < MaxLetters /\ Insert(r, i)

MCNext == \E r \in Replica : \/ \E i \in Gaps(r) : MCInsert(r, i)
                             \/ \E s \in Replica : Merge(r, s)

MCSpec == Init /\ [][MCNext]_letters

------------------------------------------------------------------------------
\* This witness must fail: two letters were typed backwards, and a concurrent one at the same place.
WitBackwards ==
    ~\E r \in Replica : \E x, y, z \in letters[r] : Continues(y, x) /\ y.right = x.id /\ z # x /\ z.place = x.place

\* This is the rule of RGA. The replicas still converge, but letters that are typed backwards interleave.
BugRga(r, left, right) == <<left, "right">>
==============================================================================
