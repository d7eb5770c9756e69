--------------------------- MODULE MCTwoPhaseRules ---------------------------
(* A witness for the freedom that a participant has before it votes. *)
EXTENDS TwoPhase

\* A participant aborts on its own, while the TM has decided nothing.
WitAbortsAlone == ~(tmState = "init" /\ \E r \in RM : rmState[r] = "aborted")
==============================================================================
