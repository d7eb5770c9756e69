------------------------- MODULE MCObservedRemoveMap -------------------------
(* The map for the model checkers: bounds, witnesses, seeded bugs.         *)
EXTENDS ObservedRemoveMap

CONSTANTS MaxAdditions, MaxRemovals

MCAdd(r, k)    == Cardinality(additions) < MaxAdditions /\ Add(r, k)
MCRemove(r, k) == /\ Cardinality(UNION {removals[s] : s \in Replica}) < MaxRemovals
                  /\ store[r][k] # {}
                  /\ Remove(r, k)

MCNext == \E r \in Replica : \/ \E k \in Key : MCAdd(r, k) \/ MCRemove(r, k)
                             \/ \E s \in Replica : Merge(r, s)

MCSpec == Init /\ [][MCNext]_vars

------------------------------------------------------------------------------
\* This witness must fail: a key outlives its removal, because of a dot from another replica.
WitKeySurvives == ~\E r \in Replica : \E x \in removals[r] : \E dot \in store[r][x.key] : dot[1] # r

\* The removal of a key names only one of its dots.
BugOneDot(r, k) == {CHOOSE dot \in store[r][k] : TRUE}
==============================================================================
