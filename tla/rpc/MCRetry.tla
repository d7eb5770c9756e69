------------------------------- MODULE MCRetry -------------------------------
(* Retry for the model checkers. Only executions need a bound.             *)
EXTENDS Retry, TLC

CONSTANTS n1, n2, n3

TwoServers == (n1 :> 1) @@ (n2 :> 2) @@ (n3 :> 2)
TwoCallers == (n1 :> 1) @@ (n2 :> 2) @@ (n3 :> 3)
OneServer  == (n1 :> 1) @@ (n2 :> 2)

MCNext == \E n \in Node : CallerNext(n) \/ (Cardinality(Receipts) < 2 /\ ServerNext(n)) \/ Restart(n)

MCSpec == Init /\ [][MCNext]_vars

(* Liveness: nobody restarts or gives up, and a caller opens a call once.  *)
IsAnswered(n, c) == \E a \in answers[n] : a[1] = c
IsOpen(n, c) == \E k \in calls[n] : k.call = c

PatientNext == \E n \in Node :
    \/ \E serial \in Serial, c \in Call : ~IsAnswered(n, c) /\ ~IsOpen(n, c) /\ Open(n, serial, c)
    \/ \E k \in calls[n], to \in Below(n) : Attempt(n, k, to)
    \/ \E k \in calls[n], r \in Receipts : End(n, k, {r})
    \/ ServerNext(n)

LiveSpec == Init /\ [][PatientNext]_vars /\ WF_vars(PatientNext)

CallsAreAnswered == <>[](calls = Nothing /\ \A c \in Call : IsAnswered(n1, c))
==============================================================================
