-------------------------------- MODULE Retry --------------------------------
(***************************************************************************)
(* Calls that are retried on several layers, and the three semantics of a  *)
(* call. The code is in subjects/rpc.                                      *)
(*                                                                         *)
(* Each caller calls the layer below it, and the last layer has the        *)
(* servers. A message is never taken from the network, so it may arrive    *)
(* late, often or never. Timeouts, deadlines, queues and budgets only      *)
(* choose among these behaviours: a caller may retry or give up any time.  *)
(***************************************************************************)
EXTENDS Naturals, FiniteSets

CONSTANTS
    Layer,         \* Layer[n]: the layer of each node; clients call layer 1
    Call,          \* the idempotency keys
    Serial,        \* the numbers that a node gives its calls and jobs
    MaxAttempts,
    Workers,
    Semantics      \* "at-least-once", "at-most-once" or "exactly-once"

Node == DOMAIN Layer
Below(n) == {m \in Node : Layer[m] = Layer[n] + 1}
IsServer(n) == Below(n) = {}

VARIABLES
    calls,      \* calls[n]: the open calls of a caller, with the attempts made
    running,    \* running[s]: the jobs that a server works on
    seen,       \* seen[s]: the calls that a server has written down; durable
    effects,    \* effects[s]: its executions, as <<call, number>>; durable
    tries,      \* tries[n]: the calls of which an attempt was sent to n
    answers     \* answers[n]: the <<call, receipt>> that n has answered

vars == <<calls, running, seen, effects, tries, answers>>

Nothing == [n \in Node |-> {}]
Init == /\ calls = Nothing /\ running = Nothing /\ seen = Nothing
        /\ effects = Nothing /\ tries = Nothing /\ answers = Nothing

Receipt(s, number) == [server |-> s, number |-> number]

------------------------------------------------------------------------------
(* Each attempt that arrives from above may become a call of its own.      *)
Open(n, serial, c) ==
    /\ ~IsServer(n)
    /\ Layer[n] > 1 => c \in tries[n]
    /\ \A k \in calls[n] : k.serial # serial
    /\ calls' = [calls EXCEPT ![n] = @ \cup {[serial |-> serial, call |-> c, made |-> 0]}]
    /\ UNCHANGED <<running, seen, effects, tries, answers>>

(* A server recognises only its own duplicates, so a call stays with one.  *)
Stays(n, c, to) == \A other \in Below(n) \ {to} : c \notin tries[other]

Attempt(n, k, to) ==
    /\ to \in Below(n)
    /\ k.made < MaxAttempts
    /\ Semantics # "at-least-once" => Stays(n, k.call, to)
    /\ calls' = [calls EXCEPT ![n] = (@ \ {k}) \cup {[k EXCEPT !.made = @ + 1]}]
    /\ tries' = [tries EXCEPT ![to] = @ \cup {k.call}]
    /\ UNCHANGED <<running, seen, effects, answers>>

(* A call ends with one receipt from below, or with none if it fails.      *)
End(n, k, receipts) ==
    /\ \A r \in receipts : k.made > 0 /\ \E m \in Below(n) : <<k.call, r>> \in answers[m]
    /\ calls' = [calls EXCEPT ![n] = @ \ {k}]
    /\ answers' = [answers EXCEPT ![n] = @ \cup {<<k.call, r>> : r \in receipts}]
    /\ UNCHANGED <<running, seen, effects, tries>>

------------------------------------------------------------------------------
IsRunning(s, c) == \E j \in running[s] : j.call = c

Begin(s, serial, c) ==
    /\ IsServer(s) /\ c \in tries[s]
    /\ Cardinality(running[s]) < Workers
    /\ \A j \in running[s] : j.serial # serial
    /\ Semantics # "at-least-once" => c \notin seen[s] /\ ~IsRunning(s, c)
    /\ running' = [running EXCEPT ![s] = @ \cup {[serial |-> serial, call |-> c]}]
    /\ seen' = IF Semantics = "at-most-once" THEN [seen EXCEPT ![s] = @ \cup {c}] ELSE seen
    /\ UNCHANGED <<calls, effects, tries, answers>>

Execute(s, j) ==
    LET number == Cardinality(effects[s]) + 1
    IN  /\ running' = [running EXCEPT ![s] = @ \ {j}]
        /\ effects' = [effects EXCEPT ![s] = @ \cup {<<j.call, number>>}]
        /\ seen' = IF Semantics = "exactly-once" THEN [seen EXCEPT ![s] = @ \cup {j.call}] ELSE seen
        /\ answers' = [answers EXCEPT ![s] = @ \cup {<<j.call, Receipt(s, number)>>}]
        /\ UNCHANGED <<calls, tries>>

(* A duplicate gets the first answer again, which the network still has.   *)
Replay(s, c, r) ==
    /\ c \in seen[s] /\ r.server = s /\ <<c, r.number>> \in effects[s]
    /\ UNCHANGED vars

Restart(n) ==
    /\ calls' = [calls EXCEPT ![n] = {}]
    /\ running' = [running EXCEPT ![n] = {}]
    /\ UNCHANGED <<seen, effects, tries, answers>>

Receipts == UNION {{Receipt(s, e[2]) : e \in effects[s]} : s \in Node}

CallerNext(n) ==
    \/ \E serial \in Serial, c \in Call : Open(n, serial, c)
    \/ \E k \in calls[n], to \in Below(n) : Attempt(n, k, to)
    \/ \E k \in calls[n], receipts \in {{}} \cup {{r} : r \in Receipts} : End(n, k, receipts)

ServerNext(s) ==
    \/ \E serial \in Serial, c \in Call : Begin(s, serial, c)
    \/ \E j \in running[s] : Execute(s, j)
    \/ \E c \in Call, r \in Receipts : Replay(s, c, r)

Next == \E n \in Node : CallerNext(n) \/ ServerNext(n) \/ Restart(n)

Spec == Init /\ [][Next]_vars

------------------------------------------------------------------------------
Executions(c) == {r \in Receipts : <<c, r.number>> \in effects[r.server]}

BoundedAttempts == \A n \in Node : \A k \in calls[n] : k.made <= MaxAttempts

\* A call that got a receipt was executed.
AtLeastOnce == \A n \in Node : \A a \in answers[n] : a[2] \in Executions(a[1])

AtMostOnce == \A c \in Call : Cardinality(Executions(c)) <= 1

\* A server refuses to begin a call only if it is executing it, or has done so.
NoCallIsLost == \A s \in Node : \A c \in seen[s] : IsRunning(s, c) \/ Executions(c) # {}

\* Only callers have calls, a server has no more jobs than workers, and no two of either have one serial number.
WorkIsBounded ==
    \A n \in Node : /\ IsServer(n) => calls[n] = {}
                    /\ Cardinality(running[n]) <= Workers
                    /\ \A j, k \in calls[n] : j.serial = k.serial => j = k
                    /\ \A j, k \in running[n] : j.serial = k.serial => j = k

\* Calls go down and answers go up, one layer at a time.
NoLayerIsSkipped ==
    \A n \in Node : /\ Layer[n] > 1 => \A k \in calls[n] : k.call \in tries[n]
                    /\ ~IsServer(n) => \A a \in answers[n] : \E m \in Below(n) : a \in answers[m]

\* Each attempt counts towards the limit of its call.
AttemptsAreCounted == [][tries' # tries => calls' # calls]_vars
==============================================================================
