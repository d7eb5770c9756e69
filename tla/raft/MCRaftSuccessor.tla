--------------------------- MODULE MCRaftSuccessor ---------------------------
(* The situation in which a leader must do without its lease. *)
EXTENDS MCRaftLeases

\* Witness: s2 votes for the successor while its own promise still runs.
WitVoteDespitePromise == ~(votedFor[s2] = s3 /\ promises[s1].made[s2] > promises[s1].over)
==============================================================================
