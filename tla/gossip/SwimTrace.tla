------------------------------ MODULE SwimTrace ------------------------------
(***************************************************************************)
(* Is a recorded run of the code in subjects/gossip/src/swim a behaviour   *)
(* of Swim? As in ../raft/RaftTrace.tla: `Trace` is data, one record per   *)
(* action, and the run is accepted if TraceNotAccepted is VIOLATED.        *)
(***************************************************************************)
EXTENDS Swim, Sequences

CONSTANT Trace
VARIABLE l     \* the next record

Ev == Trace[l]

TraceInit == Init /\ l = 1

Is(action) == /\ l <= Len(Trace)
              /\ Ev.action = action
              /\ l' = l + 1

Act(s) ==
    \/ Is("Restart") /\ Restart(s)
    \/ Is("Suspect") /\ Suspect(s, Ev.member) /\ list'[s][Ev.member] = Ev.status
    \/ Is("Confirm") /\ Confirm(s, Ev.member) /\ list'[s][Ev.member] = Ev.status
    \/ Is("Learn") /\ Learn(s, Ev.member, Ev.status)
    \/ Is("Refute") /\ Refute(s, Ev.status)
    \/ Is("Leave") /\ Leave(s)
    \/ Is("Rejoin") /\ Rejoin(s)
    \* The step had no action, so its view must be the one from before.
    \/ Is("Look") /\ UNCHANGED vars

\* The view after the step agrees with the spec.
Post(s) == ("post" \in DOMAIN Ev) =>
    /\ list'[s][s] = Status(Ev.post.incarnation, IF Ev.post.has_left THEN "left" ELSE "alive")
    /\ Cardinality({m \in Server \ {s} : list'[s][m].state \in {"alive", "suspect"}}) = Ev.post.listed
    /\ Cardinality({m \in Server : list'[s][m].state = "suspect"}) = Ev.post.suspects

TraceNext == l <= Len(Trace) /\ Act(Ev.node) /\ Post(Ev.node)

TraceSpec == TraceInit /\ [][TraceNext]_<<vars, l>>

TraceNotAccepted == l <= Len(Trace)
==============================================================================
