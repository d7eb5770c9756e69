--------------------------- MODULE MCChordPointers ---------------------------
(* What the pointers of members and of other servers promise.              *)
EXTENDS MCChord

\* Timeouts and notifications also reach a server that is no member.
Stray == \E s \in Server \ Members : DropSuccessor(s) \/ \E t \in Members : Rectify(s, t) \/ ReplacePredecessor(s, t)
StraySpec == Init /\ [][MCRing \/ Stray]_vars

\* A member has a full list, and any other server has none.
OnlyMembersHaveLists == \A s \in Server : Len(succ[s]) = IF s \in Members THEN R ELSE 0

\* No predecessor pointer skips a member of the base.
PredecessorsSkipNoPrincipal == \A s \in Members, b \in Base : ~Between(pred[s], b, s)

\* While nobody fails or leaves, a member changes its predecessor only for a closer one.
PredecessorsGetCloser == [][\A s \in Members : pred'[s] = pred[s] \/ Between(pred[s], pred'[s], s)]_vars
==============================================================================
