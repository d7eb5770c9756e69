--------------------------- MODULE MCTwoPhaseRules ---------------------------
(* The meaning of the TM's record, and a witness for the freedom that a participant has before it votes. *)
EXTENDS TwoPhase

\* AC1 covers the TM too: no participant decides otherwise than the TM has recorded.
TMAgrees == \A r \in RM : {tmState, rmState[r]} # {"committed", "aborted"}

\* A participant aborts on its own, while the TM has decided nothing.
WitAbortsAlone == ~(tmState = "init" /\ \E r \in RM : rmState[r] = "aborted")
==============================================================================
