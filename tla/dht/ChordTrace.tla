------------------------------ MODULE ChordTrace ------------------------------
(***************************************************************************)
(* Is a recorded run of the code in subjects/dht a behaviour of Chord? As  *)
(* in ../raft/RaftTrace.tla: `Trace` is data, one record per action, and   *)
(* the run is accepted if TraceNotAccepted is VIOLATED.                    *)
(***************************************************************************)
EXTENDS Chord

CONSTANT Trace
VARIABLE l      \* the next record

Ev == Trace[l]

TraceInit == Init /\ l = 1

Is(action) == /\ l <= Len(Trace)
              /\ Ev.action = action
              /\ l' = l + 1

\* An action lacks its arguments if the step did not send, write or answer what it should.
Has(field) == field \in DOMAIN Ev

Act(s) ==
    \/ Is("Restart") /\ Restart(s)
    \/ Is("TellState") /\ Has("m") /\ TellState(s) /\ Ev.m = StateOf(s)
    \/ Is("Join") /\ Join(s, Ev.m)
    \/ Is("Leave") /\ Leave(s)
    \/ Is("Return") /\ Return(s)
    \/ Is("StabilizeFromSuccessor") /\ StabilizeFromSuccessor(s, Ev.m)
    \/ Is("StabilizeFromPredecessor") /\ StabilizeFromPredecessor(s, Ev.m)
    \/ Is("DropSuccessor") /\ DropSuccessor(s)
    \/ Is("Rectify") /\ Rectify(s, Ev.from)
    \/ Is("ReplacePredecessor") /\ ReplacePredecessor(s, Ev.from)
    \/ Is("Get") /\ Has("key") /\ Get(s, Ev.key, Ev.val)
    \/ Is("Put") /\ Has("key") /\ Put(s, Ev.key, Ev.val)
    \/ Is("Give") /\ Give(s, Ev.to, Ev.keys)
    \/ Is("Take") /\ Has("number") /\ \E p \in parcels : p.from = Ev.from /\ p.number = Ev.number /\ Take(s, p)
    \/ Is("Forget") /\ Forget(s)
    \* The step took no action, so it must not have changed anything.
    \/ Is("Look") /\ UNCHANGED vars

\* The node's state after the step is what the spec says.
Post(s) == Has("post") =>
    /\ pred'[s] = Ev.post.pred
    /\ succ'[s] = Ev.post.succ
    /\ (s \in left') = Ev.post.left
    /\ Cardinality({item \in store'[s] : item.val # None}) = Ev.post.keys

TraceNext == l <= Len(Trace) /\ Act(Ev.node) /\ Post(Ev.node)

TraceSpec == TraceInit /\ [][TraceNext]_<<vars, l>>

TraceNotAccepted == l <= Len(Trace)
==============================================================================
