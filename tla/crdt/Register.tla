------------------------------- MODULE Register -------------------------------
(* Two registers, which get the same writes: the multi-value register and  *)
(* the last-writer-wins register (Shapiro, Preguica, Baquero and Zawirski, *)
(* 2011). The code is `crdt/src/register.rs`.                              *)
(*                                                                         *)
(* Every write has another value, so its unique name, a dot, stands for it.*)
EXTENDS Naturals, FiniteSets

CONSTANT Replica    \* a set of numbers, whose order breaks ties

VARIABLES
    values,         \* values[r]: the writes in r's multi-value register
    context,        \* context[r]: all writes that have reached r
    last,           \* last[r]: the write in r's last-writer-wins register, with its Lamport time
    overwrites      \* <<v, w>> is in it if the author of v had seen w. Only the promises read it

vars == <<values, context, last, overwrites>>

NoWrite == <<0, 0>>

Init == /\ values = [r \in Replica |-> {}]
        /\ context = [r \in Replica |-> {}]
        /\ last = [r \in Replica |-> [time |-> 0, dot |-> NoWrite]]
        /\ overwrites = {}

NextDot(r) == <<r, Cardinality({dot \in context[r] : dot[1] = r}) + 1>>
Replaced(r) == values[r]
NextTime(r) == last[r].time + 1

Write(r) ==
    /\ values' = [values EXCEPT ![r] = (@ \ Replaced(r)) \cup {NextDot(r)}]
    /\ context' = [context EXCEPT ![r] = @ \cup {NextDot(r)}]
    /\ last' = [last EXCEPT ![r] = [time |-> NextTime(r), dot |-> NextDot(r)]]
    /\ overwrites' = overwrites \cup ({NextDot(r)} \X context[r])

\* A replica has replaced each write that it has seen and does not hold.
Gone(r) == context[r] \ values[r]

Later(a, b) == IF a.time > b.time \/ (a.time = b.time /\ a.dot[1] > b.dot[1]) THEN a ELSE b

\* r receives the state of s, at any time and any number of times.
Merge(r, s) ==
    /\ values' = [values EXCEPT ![r] = (@ \cup values[s]) \ (Gone(r) \cup Gone(s))]
    /\ context' = [context EXCEPT ![r] = @ \cup context[s]]
    /\ last' = [last EXCEPT ![r] = Later(@, last[s])]
    /\ UNCHANGED overwrites

Next == \E r \in Replica : Write(r) \/ \E s \in Replica : Merge(r, s)

Spec == Init /\ [][Next]_vars

------------------------------------------------------------------------------
(* These writes have reached r, and none that overwrites them has.         *)
Latest(r) == {w \in context[r] : \A v \in context[r] : <<v, w>> \notin overwrites}

(* The multi-value register holds all of them, and nothing else.           *)
KeepsLatestWrites == \A r \in Replica : values[r] = Latest(r)

(* The other register holds one of them, and replicas agree on which.      *)
OneLatestWriteWins ==
    \A r \in Replica : /\ context[r] # {} => last[r].dot \in Latest(r)
                       /\ \A s \in Replica : context[s] = context[r] => last[s] = last[r]
==============================================================================
