------------------------- MODULE MCDeltaSetElements --------------------------
(* A model in which updates add and remove any subsets of Element, and in  *)
(* which each element is checked.                                          *)
EXTENDS MCDeltaSet

\* r1 adds some elements, and r2 removes some. Only r1 sends, so r2 is where the two updates meet.
Changes(r) == \E some \in SUBSET Element \ {{}} :
    /\ Of(updates[r], r) = 0
    /\ IF r = r1 THEN Change(r, some, {}) ELSE Change(r, {}, some)
    /\ history' = history \cup {[by |-> r, number |-> 1, elements |-> some, seen |-> updates[r]]}
    /\ UNCHANGED restarts

ElementsNext == Changes(r1) \/ Changes(r2) \/ MCSendInterval(r1, r2) \/ MCHandleInterval(r2) \/ MCRestart(r1)

ElementsSpec == MCInit /\ [][ElementsNext]_mcvars

\* This is AddWins for every element: a replica has what r1 added, less what r2 removed after it had seen that.
EachAddWins == \A r \in Replica :
    Elements(state[r]) = (UNION {h.elements : h \in {a \in Known(r) : a.by = r1}})
                         \ (UNION {h.elements : h \in {d \in Known(r) : d.by = r2 /\ Of(d.seen, r1) > 0}})
==============================================================================
