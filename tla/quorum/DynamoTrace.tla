------------------------------ MODULE DynamoTrace ------------------------------
(***************************************************************************)
(* Is a recorded run of the code in subjects/quorum/src/dynamo a behaviour *)
(* of Dynamo? As in ../raft/RaftTrace.tla: `Trace` is data, one record per *)
(* action, and the run is accepted if TraceNotAccepted is VIOLATED.        *)
(*                                                                         *)
(* Each action is recorded with what it sent, wrote and answered, and all  *)
(* three must be what the spec does. Of the messages that compare hash     *)
(* trees, only the era is recorded.                                        *)
(***************************************************************************)
EXTENDS Dynamo, Sequences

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

Named(s) == {c \in calls[s] : c.id = Ev.id}
Keys(entries) == {e.key : e \in entries}

Did(s, replies) == /\ msgs' = msgs \cup Ev.sent
                   /\ disk'[s].entries \ disk[s].entries = Ev.kept
                   /\ disk'[s].written \ disk[s].written = Ev.written
                   /\ Keys(disk[s].entries) \ Keys(disk'[s].entries) = Ev.dropped
                   /\ {disk'[s].era} \ {disk[s].era} = Ev.entered
                   /\ Ev.replies = replies

Reply(c) == [id |-> c.id, key |-> c.key, seen |-> Found(c).seen,
             siblings |-> {[by |-> v.by, val |-> v.val] : v \in Values(Found(c))}]

Act(s) ==
    \/ Is("Send") /\ Ev.out \in Offers(s, Ev.out.to) /\ Send(s, Ev.out)
    \/ Is("BeginGet") /\ BeginGet(s, Ev.call) /\ Did(s, {})
    \/ Is("BeginFind") /\ BeginFind(s, Ev.call) /\ Did(s, {})
    \/ Is("Write") /\ Write(s, Ev.call) /\ Did(s, {})
    \/ Is("ResumePut") /\ ResumePut(s, Ev.call) /\ Did(s, {})
    \/ Is("AnswerGet") /\ (\E c \in Named(s) : AnswerGet(s, c)) /\ Did(s, {Reply(c) : c \in Named(s)})
    \/ Is("AnswerPut") /\ (\E c \in Named(s) : AnswerPut(s, c)) /\ Did(s, {[id |-> Ev.id]})
    \/ Is("ReadRepair") /\ (\E c \in Named(s) : ReadRepair(s, c, Ev.home)) /\ Did(s, {})
    \/ Is("Close") /\ (\E c \in Named(s) : Close(s, c)) /\ Did(s, {})
    \/ Is("Redirect") /\ Received /\ Redirect(s, Ev.m) /\ Did(s, {[id |-> Ev.m.id, ask |-> Ev.m.from]})
    \/ Is("HandleGet") /\ Received /\ HandleGet(s, Ev.m) /\ Did(s, {})
    \/ Is("HandleVersions") /\ Received /\ HandleVersions(s, Ev.m) /\ Did(s, {})
    \/ Is("HandleRepair") /\ Received /\ HandleRepair(s, Ev.m) /\ Did(s, {})
    \/ Is("HandlePut") /\ Received /\ HandlePut(s, Ev.m) /\ Did(s, {})
    \/ Is("HandleStored") /\ Received /\ HandleStored(s, Ev.m) /\ Did(s, {})
    \/ Is("HandleHandoff") /\ Received /\ HandleHandoff(s, Ev.m) /\ Did(s, {})
    \/ Is("HandleTaken") /\ Received /\ HandleTaken(s, Ev.m) /\ Did(s, {})
    \/ Is("EnterEra") /\ Received /\ EnterEra(s, Ev.m) /\ Did(s, {})
    \/ Is("HandleCensus") /\ Received /\ HandleCensus(s, Ev.m) /\ Did(s, {})
    \/ Is("HandleDead") /\ Received /\ HandleDead(s, Ev.m) /\ Did(s, {})
    \/ Is("HandleForget") /\ Received /\ HandleForget(s, Ev.m) /\ Did(s, {})
    \/ Is("BeginCensus") /\ BeginCensus(s) /\ Did(s, {})
    \/ Is("EndCensus") /\ EndCensus(s) /\ Did(s, {})
    \/ Is("Restart") /\ Restart(s)
    \/ Is("Wipe") /\ Wipe(s)
    \* Nothing was said to happen; it is only looked whether nothing did.
    \/ Is("Look") /\ UNCHANGED vars
    \* For the diagnosis of a trace that was rejected: could this message be received?
    \/ Is("Receive") /\ Received /\ UNCHANGED vars

\* What was seen afterwards is what the spec says.
Post(s) == ("post" \in DOMAIN Ev) => /\ Cardinality(disk'[s].entries) = Ev.post.keys
                                     /\ Cardinality({e \in disk'[s].entries : e.hintFor # {}}) = Ev.post.hints
                                     /\ Cardinality(calls'[s]) = Ev.post.calls
                                     /\ disk'[s].era = Ev.post.era

TraceNext == l <= Len(Trace) /\ Act(Ev.node) /\ Post(Ev.node)

TraceSpec == TraceInit /\ [][TraceNext]_<<vars, l>>

TraceNotAccepted == l <= Len(Trace)
==============================================================================
