------------------------------- MODULE MCRetry -------------------------------
(* Retry for the model checkers. Only executions need a bound.             *)
EXTENDS Retry, TLC

CONSTANTS n1, n2, n3

TwoServers == (n1 :> 1) @@ (n2 :> 2) @@ (n3 :> 2)
TwoCallers == (n1 :> 1) @@ (n2 :> 2) @@ (n3 :> 3)
OneServer  == (n1 :> 1) @@ (n2 :> 2)

MCNext == \E n \in Node : CallerNext(n) \/ (Cardinality(Receipts) < 2 /\ ServerNext(n)) \/ Restart(n)

MCSpec == Init /\ [][MCNext]_vars
==============================================================================
