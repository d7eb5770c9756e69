----------------------------- MODULE MCRetryLoad -----------------------------
(* The load that one call puts on a silent server. The network of Retry    *)
(* keeps no duplicates, so a ghost counts the attempts that enter it.      *)
EXTENDS MCRetry

VARIABLE load

LoadNext == \/ load = 0 /\ (\E serial \in Serial, c \in Call : Open(n1, serial, c)) /\ UNCHANGED load
            \/ (\E k \in calls[n1] : Attempt(n1, k, n2)) /\ load' = load + 1

LoadSpec == Init /\ load = 0 /\ [][LoadNext]_<<vars, load>> /\ WF_<<vars, load>>(LoadNext)

LoadIsBounded == load <= MaxAttempts

\* A caller that does not give up gets all the attempts that its limit allows.
AllAttemptsAreMade == <>(load = MaxAttempts)
==============================================================================
