---------------------------- MODULE MCVectorClock ----------------------------
(* The vector clock for the model checkers: bounds, witnesses, seeded bugs.*)
EXTENDS VectorClock, FiniteSets

CONSTANT MaxEvents

MCStep(p)       == Cardinality(Events) < MaxEvents /\ Step(p)
MCReceive(p, e) == Cardinality(Events) < MaxEvents /\ Receive(p, e)

MCNext == \E p \in Process : MCStep(p) \/ \E e \in Sent(p) : MCReceive(p, e)

MCSpec == Init /\ [][MCNext]_log

\* For the cfg without a name. A bounded model ends somewhere, and TLC would call that a deadlock.
EndlessSpec == Init /\ [][MCNext \/ UNCHANGED log]_log

------------------------------------------------------------------------------
(* Witnesses: these must fail. *)

\* Two events are concurrent.
WitConcurrent == \A a, b \in Events : a = b \/ HappenedBefore(a, b) \/ HappenedBefore(b, a)

\* An event follows one of a process from which its own has received nothing.
WitRelayed == \A a, b \in Events : a[1] # b[1] /\ HappenedBefore(a, b) =>
                  \E c \in Events : c[1] = b[1] /\ \E sent \in At(c).from : sent[1] = a[1]

------------------------------------------------------------------------------
\* A receipt is not counted as an event.
BugNoTick(p, e) == Join(Now(p), At(e).clock)

\* A receipt takes nothing from the message.
BugNoJoin(p, e) == Tick(Now(p), p)
==============================================================================
