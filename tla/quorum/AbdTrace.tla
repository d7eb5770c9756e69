-------------------------------- MODULE AbdTrace --------------------------------
(***************************************************************************)
(* Is a recorded run of the code in subjects/quorum/src/abd a behaviour of *)
(* Abd? As in ../raft/RaftTrace.tla: `Trace` is data, one record per       *)
(* action, and the run is accepted if TraceNotAccepted is VIOLATED.        *)
(*                                                                         *)
(* Each action is recorded with what it sent, wrote and answered, and all  *)
(* three must be what the spec does.                                       *)
(***************************************************************************)
EXTENDS Abd, Sequences

CONSTANT Trace
VARIABLE l         \* the next record

Ev == Trace[l]

TraceInit == Init /\ l = 1

Is(action) == /\ l <= Len(Trace)
              /\ Ev.action = action
              /\ l' = l + 1

\* The one look into msgs, apart from what the spec does with it. So whoever follows a long trace may forget
\* messages that no later record handles.
Received == Ev.m \in msgs /\ Ev.m.to = Ev.node
OnlyReceived == TRUE

Named(s) == {r \in running[s] : r.call.id = Ev.id}

Did(s, replies) == /\ msgs' = msgs \cup Ev.sent
                   /\ copies'[s] \ copies[s] = Ev.stored
                   /\ chosen'[s] \ chosen[s] = Ev.chosen
                   /\ Ev.replies = replies

\* In the spec a question stays for ever. Here it may have been forgotten, and so it is sent anew.
AskAgain(s) == /\ \E r \in running[s] : Ev.sent = Questions(s, r)
               /\ msgs' = msgs \cup Ev.sent
               /\ UNCHANGED <<copies, chosen, running, answered, floors>>

Redirect(s) == /\ Ev.call.val # {}
               /\ s # ServerOf(Ev.call.id.client)
               /\ UNCHANGED vars

Act(s) ==
    \/ Is("Restart") /\ Restart(s)
    \/ Is("Begin") /\ Begin(s, Ev.call) /\ Did(s, {})
    \/ Is("Resume") /\ Resume(s, Ev.call) /\ Did(s, {})
    \/ Is("HandleQuery") /\ Received /\ HandleQuery(s, Ev.m) /\ Did(s, {})
    \/ Is("HandleValue") /\ Received /\ HandleValue(s, Ev.m) /\ Did(s, {})
    \/ Is("HandleStore") /\ Received /\ HandleStore(s, Ev.m) /\ Did(s, {})
    \/ Is("HandleStored") /\ Received /\ HandleStored(s, Ev.m) /\ Did(s, {})
    \/ Is("ChooseTag") /\ (\E r \in Named(s) : ChooseTag(s, r)) /\ Did(s, {})
    \/ Is("WriteBack") /\ (\E r \in Named(s) : WriteBack(s, r)) /\ Did(s, {})
    \/ Is("StoreOwn") /\ (\E r \in Named(s) : StoreOwn(s, r)) /\ Did(s, {})
    \/ Is("Answer") /\ (\E r \in Named(s) : Answer(s, r)) /\ Did(s, {[id |-> r.call.id, val |-> r.copy.val] : r \in Named(s)})
    \/ Is("AskAgain") /\ AskAgain(s) /\ Did(s, {})
    \/ Is("Redirect") /\ Redirect(s) /\ Did(s, {[id |-> Ev.call.id, ask |-> ServerOf(Ev.call.id.client)]})
    \* Nothing was said to happen; it is only looked whether nothing did.
    \/ Is("Look") /\ UNCHANGED vars
    \* For the diagnosis of a trace that was rejected: could this message be received?
    \/ Is("Receive") /\ Received /\ UNCHANGED vars

\* What was seen afterwards is what the spec says.
Post(s) == ("post" \in DOMAIN Ev) => /\ Cardinality(copies'[s]) = Ev.post.registers
                                     /\ Cardinality(running'[s]) = Ev.post.running

TraceNext == l <= Len(Trace) /\ Act(Ev.node) /\ Post(Ev.node)

TraceSpec == TraceInit /\ [][TraceNext]_<<vars, l>>

TraceNotAccepted == l <= Len(Trace)
==============================================================================
