------------------------------- MODULE MCTCommit -------------------------------
(* TCommit for the model checkers. *)
EXTENDS TCommit

WitCommits == \A r \in RM : rmState[r] # "committed"
WitAborts  == \A r \in RM : rmState[r] # "aborted"

\* It looks at itself instead of at all.
BugCommitAlone == TRUE

\* For the cfg without a name. A bounded model ends somewhere, and TLC would call that a deadlock.
EndlessSpec == Init /\ [][Next \/ UNCHANGED rmState]_rmState
==============================================================================
