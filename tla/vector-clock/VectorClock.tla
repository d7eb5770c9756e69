----------------------------- MODULE VectorClock -----------------------------
(* Vector clocks (Fidge, 1988; Mattern, 1989), whose order is exactly      *)
(* Lamport's happened-before. The code is `vector-clock/src/vector.rs`.    *)
(*                                                                         *)
(* Any event may send a message, which carries the event's clock. Another  *)
(* process may receive it at any later time, several times, or never.      *)
EXTENDS Naturals, Sequences

CONSTANT Process

(* log[p] is the sequence of p's events. Each has its `clock`, and `from`: *)
(* the set with the event whose message it received, or the empty set.     *)
VARIABLE log

\* An event is named by its process and its number there.
Events == UNION {{<<p, n>> : n \in DOMAIN log[p]} : p \in Process}
At(e) == log[e[1]][e[2]]

Now(p) == IF log[p] = <<>> THEN [q \in Process |-> 0] ELSE log[p][Len(log[p])].clock

Tick(clock, p) == [clock EXCEPT ![p] = @ + 1]
Join(a, b) == [q \in Process |-> IF a[q] > b[q] THEN a[q] ELSE b[q]]
IsLess(a, b) == a # b /\ \A q \in Process : a[q] <= b[q]

Init == log = [p \in Process |-> <<>>]

\* p sends a message, or does something by itself.
Step(p) == log' = [log EXCEPT ![p] = Append(@, [clock |-> Tick(Now(p), p), from |-> {}])]

Received(p, e) == Tick(Join(Now(p), At(e).clock), p)

Receive(p, e) == log' = [log EXCEPT ![p] = Append(@, [clock |-> Received(p, e), from |-> {e}])]

Sent(p) == {e \in Events : e[1] # p}

Next == \E p \in Process : Step(p) \/ \E e \in Sent(p) : Receive(p, e)

Spec == Init /\ [][Next]_log

------------------------------------------------------------------------------
(* The definition reads no clock: a happened before b if a chain of steps  *)
(* within a process, and of messages, leads from a to b.                   *)
Causes(e) == At(e).from \cup (IF e[2] > 1 THEN {<<e[1], e[2] - 1>>} ELSE {})

RECURSIVE HappenedBefore(_, _)
HappenedBefore(a, b) == \E c \in Causes(b) : a = c \/ HappenedBefore(a, c)

OrderIsHappenedBefore == \A a, b \in Events : IsLess(At(a).clock, At(b).clock) <=> HappenedBefore(a, b)
==============================================================================
