----------------------------- MODULE DeltaSetTrace -----------------------------
(***************************************************************************)
(* Is a recorded run of the code in ../../crdt a behaviour of DeltaSet? As *)
(* in ../raft/RaftTrace.tla: `Trace` is data, one record per action, and   *)
(* the run is accepted if TraceNotAccepted is VIOLATED.                    *)
(*                                                                         *)
(* The set is that of the board's topics with their tags. Changes of other *)
(* parts of the board are updates that do nothing to it. Each delta and    *)
(* each message is recorded with all that is in it, as the spec has it, so *)
(* an action has one successor or none.                                    *)
(***************************************************************************)
EXTENDS DeltaSet

CONSTANT Trace
VARIABLE l         \* the next record

Ev == Trace[l]

TraceInit == Init /\ l = 1

Is(action) == /\ l <= Len(Trace)
              /\ Ev.action = action
              /\ l' = l + 1

\* The one look into msgs, apart from what the spec does with it. So whoever follows a long trace may forget
\* messages that no later record handles.
Received == Ev.m \in msgs
OnlyReceived == TRUE

\* Tags of these topics are removed with them.
Removed(r) == {e \in Elements(state[r]) : e \in Ev.removed \/ e.topic \in Ev.topics}

\* A replica keeps the news of an interval, or all of it. A record without `delta` says that it keeps all.
Kept == IF "delta" \in DOMAIN Ev THEN Ev.delta ELSE Ev.m.part
MayKeep(r) == Ev.m.type = "Interval" /\ (Kept # Ev.m.part => Kept = News(r, Ev.m.part))

Act(r) ==
    \/ Is("Restart") /\ Restart(r)
    \/ Is("Change") /\ Change(r, Ev.added, Removed(r)) /\ deltas'[r][Len(deltas'[r])] = Ev.delta
    \/ Is("SendInterval") /\ SendInterval(r, Ev.to, Ev.part)
    \/ Is("Probe") /\ Probe(r, Ev.to) /\ Ev.upTo = acked[r][Ev.to]
    \/ Is("HandleInterval") /\ Received /\ MayKeep(r) /\ JoinInterval(r, Ev.m, Kept)
    \/ Is("HandleJoined") /\ Received /\ HandleJoined(r, Ev.m)
    \/ Is("Read") /\ Elements(state[r]) = Ev.seen /\ UNCHANGED vars
    \* Nothing was said to happen; it is only looked whether nothing did.
    \/ Is("Look") /\ UNCHANGED vars
    \* For the diagnosis of a trace that was rejected: could this message be received?
    \/ Is("Receive") /\ Received /\ UNCHANGED vars

\* What was seen afterwards is what the spec says.
Post(r) == ("post" \in DOMAIN Ev) => updates'[r] = Ev.post.updates

TraceNext == l <= Len(Trace) /\ Act(Ev.node) /\ Post(Ev.node)

TraceSpec == TraceInit /\ [][TraceNext]_<<vars, l>>

TraceNotAccepted == l <= Len(Trace)
==============================================================================
