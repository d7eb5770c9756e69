-------------------------------- MODULE SagaTrace --------------------------------
(***************************************************************************)
(* Checks that a recorded run of subjects/transactions/src/saga is a       *)
(* behaviour of Saga. `Trace` has one record for each action, with the     *)
(* messages and answers that it gave. The run is accepted if               *)
(* TraceNotAccepted is VIOLATED.                                           *)
(***************************************************************************)
EXTENDS Saga

CONSTANTS
    Trace,
    Names          \* the names that the trace has for the servers: [server, node]
VARIABLE l         \* the next record

Ev == Trace[l]

IsHome(id) == [server |-> Home(id), node |-> Ev.node] \in Names

TraceInit == Init /\ l = 1

Is(action) == /\ l <= Len(Trace)
              /\ Ev.action = action
              /\ l' = l + 1

\* The spec looks into msgs only here, so a follower may forget messages that no later record handles.
Received == Ev.m \in msgs
OnlyReceived == TRUE

\* The action has sent what the spec sends, and its answers agree with the log.
Did == /\ Ev.sent \subseteq msgs'
       /\ (msgs' \ msgs) \subseteq Ev.sent
       /\ \A a \in Ev.answers : {e \in log' : e.call.id = a.id /\ e.task.op = a.op} # {}

\* A command stays in the spec's msgs. A follower may have forgotten it, so it is sent again here.
Resend == /\ Ev.sent \subseteq {Command(e.call, e.task) : e \in {x \in log : ~HasEnded(x.task)}}
          /\ msgs' = msgs \cup Ev.sent
          /\ UNCHANGED <<log, barrier, effects, seen>>

Act ==
    \/ Is("Restart") /\ UNCHANGED vars
    \/ Is("Begin") /\ IsHome(Ev.call.id) /\ Begin(Ev.call) /\ Did
    \/ Is("TimeOut") /\ (\E e \in log : e.call.id = Ev.id /\ TimeOut(e)) /\ Did
    \/ Is("Advance") /\ Received /\ Advance(Ev.m) /\ Did
    \/ Is("Finish") /\ Received /\ Finish(Ev.m) /\ Did
    \/ Is("DoStep") /\ Received /\ DoStep(Ev.m) /\ Did
    \/ Is("RefuseStep") /\ Received /\ RefuseStep(Ev.m) /\ Did
    \/ Is("UndoStep") /\ Received /\ UndoStep(Ev.m) /\ Did
    \/ Is("FailUndo") /\ Received /\ FailUndo(Ev.m) /\ Did
    \/ Is("ReleaseMark") /\ Received /\ ReleaseMark(Ev.m) /\ Did
    \/ Is("Repeat") /\ Received /\ Repeat(Ev.m) /\ Did
    \/ Is("Resend") /\ Resend /\ Did
    \* This record only compares the state of a node that did nothing.
    \/ Is("Look") /\ UNCHANGED vars
    \* The diagnosis of a rejected trace asks whether a message could be received.
    \/ Is("Receive") /\ Received /\ UNCHANGED vars

Post == ("post" \in DOMAIN Ev) =>
    Cardinality({e \in log' : ~HasEnded(e.task) /\ IsHome(e.call.id)}) = Ev.post.running

TraceNext == l <= Len(Trace) /\ Act /\ Post

TraceSpec == TraceInit /\ [][TraceNext]_<<vars, l>>

TraceNotAccepted == l <= Len(Trace)
==================================================================================
