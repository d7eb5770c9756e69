---------------------------- MODULE SpannerTrace ----------------------------
(***************************************************************************)
(* Is a recorded run of the code in subjects/transactions/src/spanner a    *)
(* behaviour of Spanner? As in ../raft/RaftTrace.tla: `Trace` is data, one *)
(* record per action, and the run is accepted if TraceNotAccepted is       *)
(* VIOLATED.                                                               *)
(*                                                                         *)
(* The readings of clocks are taken from the run, and the true time stands *)
(* still: whether the clocks keep their bound is no matter of the code.    *)
(***************************************************************************)
EXTENDS Spanner, Sequences

CONSTANT Trace
VARIABLE l         \* the next record

Ev == Trace[l]

TraceInit == Init /\ l = 1

Is(action) == /\ l <= Len(Trace)
              /\ Ev.action = action
              /\ l' = l + 1

Asked == {m \in Msgs("Commit") : m.txn = Ev.txn /\ m.group = Ev.group}
Locked == {p \in prepared[Ev.group] : p.part.txn = Ev.txn}
Served == {key \in Keys({m \in Ev.sent : m.type = "ValuesAt"}) : Home(key) = Ev.group}

\* The server has sent what the spec sends, and may have repeated earlier messages.
Sent == msgs' = msgs \cup Ev.sent

Act ==
    \/ Is("Begin") /\ Begin(Ev.call, Ev.latest) /\ Sent
    \/ Is("Submit") /\ Submit(Ev.txn, {m \in Ev.sent : m.type = "Commit"}) /\ Sent
    \/ Is("Prepare") /\ (\E m \in Asked : Prepare(m, Ev.at)) /\ Sent
    \/ Is("Decide") /\ (\E m \in Asked : Decide(m, Ev.start, Ev.at)) /\ Sent
    \* The driver may be told of another attempt in place of this abort.
    \/ Is("Abort") /\ (\E m \in Asked : Abort(m)) /\ Ev.sent \subseteq msgs'
    \/ Is("Release") /\ (\E p \in Locked : Release(p, Ev.earliest)) /\ Sent
    \/ Is("Apply") /\ (\E p \in Locked : Apply(p, Ev.at)) /\ Sent
    \/ Is("RaiseFloor") /\ RaiseFloor(Ev.group, Ev.at) /\ Sent
    \/ Is("Serve") /\ Served # {} /\ Serve(Served, Ev.at) /\ Sent
    \/ Is("Answer") /\ (\E reply \in Ev.replies : Answer(Ev.request, reply.at, reply.lists)) /\ Sent
    \/ Is("Resend") /\ Ev.sent \subseteq msgs /\ UNCHANGED vars
    \/ Is("Restart") /\ UNCHANGED vars
    \* Nothing was said to happen; it is only looked whether nothing did.
    \/ Is("Look") /\ UNCHANGED vars

\* What was seen afterwards is what the spec says.
Post == ("post" \in DOMAIN Ev) => /\ floor'[Ev.post.group] = Ev.post.floor
                                  /\ Cardinality(prepared'[Ev.post.group]) = Ev.post.prepared
                                  /\ Cardinality(ended'[Ev.post.group]) = Ev.post.ended

TraceNext == l <= Len(Trace) /\ Act /\ Post

TraceSpec == TraceInit /\ [][TraceNext]_<<vars, l>>

TraceNotAccepted == l <= Len(Trace)
=============================================================================
