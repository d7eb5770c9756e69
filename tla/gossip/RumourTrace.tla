----------------------------- MODULE RumourTrace -----------------------------
(***************************************************************************)
(* Is a recorded run of the code in subjects/gossip/src/rumour a behaviour *)
(* of Rumour? As in ../raft/RaftTrace.tla: `Trace` is data, one record per *)
(* action, and the run is accepted if TraceNotAccepted is VIOLATED.        *)
(***************************************************************************)
EXTENDS Rumour, Sequences

CONSTANT Trace
VARIABLE l     \* the next record

Ev == Trace[l]

TraceInit == Init /\ l = 1

Is(action) == /\ l <= Len(Trace)
              /\ Ev.action = action
              /\ l' = l + 1

Act(s) ==
    \/ Is("Restart") /\ Restart(s)
    \/ Is("Write") /\ \E u \in Ev.updates : Write(s, u.key, u.value) /\ u \in database'[s]
    \/ Is("Tell") /\ Tell(s, Ev.updates)
    \/ Is("Hear") /\ \E u \in Ev.updates : Hear(s, u)
    \/ Is("LoseInterest") /\ \E u \in Ev.updates : LoseInterest(s, u)
    \/ Is("Supply") /\ Supply(s, Ev.updates)
    \/ Is("Repair") /\ \E u \in Ev.updates : Repair(s, u)
    \* The step had no action, so its view must be the one from before.
    \/ Is("Look") /\ UNCHANGED vars

\* The view after the step agrees with the spec.
Post(s) == ("post" \in DOMAIN Ev) => /\ Cardinality(database'[s]) = Ev.post.items
                                     /\ Cardinality(hot'[s]) = Ev.post.hot

TraceNext == l <= Len(Trace) /\ Act(Ev.node) /\ Post(Ev.node)

TraceSpec == TraceInit /\ [][TraceNext]_<<vars, l>>

TraceNotAccepted == l <= Len(Trace)
==============================================================================
