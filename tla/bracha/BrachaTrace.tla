----------------------------- MODULE BrachaTrace -----------------------------
(***************************************************************************)
(* Is a recorded run of subjects/byzantine/src/bracha a behaviour of       *)
(* Bracha? As in ../raft/RaftTrace.tla, `Trace` has one record per action, *)
(* and the run is accepted if TraceNotAccepted is VIOLATED. The trace has  *)
(* only the actions of correct servers.                                    *)
(***************************************************************************)
EXTENDS Bracha, Sequences

CONSTANT Trace
VARIABLE l      \* the next record

Ev == Trace[l]

Is(action) == /\ l <= Len(Trace)
              /\ Ev.action = action
              /\ l' = l + 1

Act(s) ==
    \/ Is("Restart") /\ UNCHANGED vars
    \/ Is("Broadcast") /\ Broadcast(s, Ev.claim)
    \/ Is("Echo") /\ Echo(s, Ev.claim)
    \/ Is("Ready") /\ Ready(s, Ev.claim)
    \/ Is("Deliver") /\ Deliver(s, Ev.claim)
    \* The step has no action, so its view must be unchanged.
    \/ Is("Look") /\ UNCHANGED vars

\* The view after the step is what the spec says.
Post(s) == ("post" \in DOMAIN Ev) =>
               /\ Cardinality(echoed'[s]) = Ev.post.echoed
               /\ Cardinality(ready'[s]) = Ev.post.ready
               /\ Cardinality(delivered'[s]) = Ev.post.delivered

TraceInit == Init /\ l = 1

TraceNext == l <= Len(Trace) /\ Act(Ev.node) /\ Post(Ev.node)

TraceSpec == TraceInit /\ [][TraceNext]_<<vars, l>>

TraceNotAccepted == l <= Len(Trace)
==============================================================================
