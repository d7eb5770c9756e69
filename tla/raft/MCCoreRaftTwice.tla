--------------------------- MODULE MCCoreRaftTwice ---------------------------
(* Models in which calls, reads and setbacks happen twice. Only s1 and s2  *)
(* take steps.                                                             *)
EXTENDS MCCoreRaft

FirstTwo == {s1, s2}

\* s1 leads term 1, and may run for term 2.
ThenOne == <<{}, {s1}>>
==============================================================================
