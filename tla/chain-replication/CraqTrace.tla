---------------------------------- MODULE CraqTrace ----------------------------------
(***************************************************************************)
(* Is a recorded run of the code a behaviour of Craq? As in                *)
(* ChainReplicationTrace.tla: `Trace` is data, one record per action, and  *)
(* the run is accepted if TraceNotAccepted is VIOLATED. Calls are records  *)
(* here, with the key of their object.                                     *)
(***************************************************************************)
EXTENDS Craq

CONSTANTS Trace, Count, Shortest, Anyhow
VARIABLE l         \* the next record

Ev == Trace[l]

TraceFirst == SubSeq(<<"n1", "n2", "n3", "n4", "n5", "n6", "n7", "n8">>, 1, Count)
TraceLeast == Shortest
TraceEventual == Anyhow

\* Where disks may be lost, the first is heard of as well.
TraceNobodies ==
    IF \E i \in 1..Len(Trace) : Trace[i].action = "NameFirst"
    THEN {TraceFirst[i] : i \in 1..Len(TraceFirst)} ELSE {}

TraceInit == InitWith(TraceNobodies) /\ l = 1

Is(action) == /\ l <= Len(Trace)
              /\ Ev.action = action
              /\ l' = l + 1

\* What was seen afterwards is what the spec says.
Post(s) ==
    ("post" \in DOMAIN Ev) =>
        /\ epoch'[s] = Ev.post.epoch
        /\ Len(hist'[s]) = Ev.post.last
        /\ acked'[s] = Ev.post.acked
        /\ handed'[s] = Ev.post.handed

Dead == {s \in Server : s \notin Ev.alive}

Waits(id) == \E r \in reads : r.id = id

\* The code had sent it elsewhere when the chain changed, and its client asks here once more.
TakeAnew(s) ==
    /\ reads' = {r \in reads : r.id # Ev.id}
                \cup {[id |-> Ev.id, server |-> s, key |-> Ev.key, stage |-> "waits",
                       floor |-> Floor(Ev.key), told |-> 0]}
    /\ UNCHANGED <<chain, answered, stale, craq>>

\* The record says how many reads go to the tail, and not which.
Batches(s) == {ids \in SUBSET {r.id : r \in Of(s, "confirmed")} : Cardinality(ids) = Ev.reads}

\* Replaces LastOf, which looks at each update of a history.
RECURSIVE QuickLastOf(_, _, _)
QuickLastOf(q, n, key) == IF n = 0 THEN 0 ELSE IF q[n].key = key THEN n ELSE QuickLastOf(q, n - 1, key)

\* This is ClientRequest for a call that no earlier record has appended, so no history has to be searched for it.
FirstRequest(s) ==
    /\ Chain!IsMember(s) /\ Chain!IsHead(s) /\ Chain!Mine(s).serves
    /\ hist' = [hist EXCEPT ![s] = Append(@, Ev.call)]
    /\ UNCHANGED <<configs, base, named, epoch, acked, copied, handed, has, reads, updates, acks, states, joined,
                   answered, stale>>

\* The spec transfers a state in one step. The code sends a large one in pieces, and the first of them erases the
\* server's own state. NothingIsLost checks that no chain needs that.
DiscardState(s) ==
    /\ Chain!IsJoining(s)
    /\ hist' = [hist EXCEPT ![s] = <<>>]
    /\ acked' = [acked EXCEPT ![s] = 0]
    /\ copied' = [copied EXCEPT ![s] = 0]
    /\ UNCHANGED <<configs, base, named, epoch, handed, has, reads, updates, acks, states, joined, answered, stale>>

\* This is HandleState for the last piece. A server that has only compared the pieces with its own state keeps what it
\* has committed, which may be more than the tail had when it began to send.
HandleLastPiece(s) ==
    /\ Chain!IsJoining(s)
    /\ copied[s] # epoch[s] \/ Ev.index > Len(hist[s])
    /\ \E m \in states :
        /\ m.epoch = epoch[s] /\ Ev.index = Len(m.hist) /\ Ev.clean = m.acked
        /\ hist' = [hist EXCEPT ![s] = IF acked[s] > Len(m.hist) THEN SubSeq(@, 1, acked[s]) ELSE m.hist]
    /\ acked' = [acked EXCEPT ![s] = IF @ > Ev.clean THEN @ ELSE Ev.clean]
    /\ copied' = [copied EXCEPT ![s] = epoch[s]]
    /\ UNCHANGED <<configs, base, named, epoch, handed, has, reads, updates, acks, states, joined, answered, stale>>

ActChain(s) ==
    /\ \/ Is("Restart") /\ Chain!Restart(s)
       \/ Is("ClientRequest") /\ IF "first" \in DOMAIN Ev THEN FirstRequest(s) ELSE Chain!ClientRequest(s, Ev.call)
       \/ Is("SendUpdate") /\ Chain!SendUpdate(s, Ev.upTo)
       \/ Is("HandleUpdate") /\ Chain!HandleUpdate(s, Ev.index)
       \/ Is("Commit") /\ Chain!Commit(s, Ev.index)
       \/ Is("SendAck") /\ Chain!SendAck(s)
       \/ Is("LearnHas") /\ Ev.index > has[s] /\ Chain!LearnHas(s, Ev.index)
       \/ Is("Exclude") /\ Chain!Exclude(Dead)
       \/ Is("Admit") /\ Chain!Admit(Ev.server)
       \/ Is("Promote") /\ Chain!Promote
       \/ Is("NameFirst") /\ Chain!NameFirst(Ev.server)
       \/ Is("Name") /\ Chain!Name(Ev.server)
       \/ Is("Wipe") /\ Chain!Wipe(s)
       \/ Is("Configure") /\ Chain!Configure(s, Ev.epoch)
       \/ Is("SendState") /\ Chain!SendState(s)
       \/ Is("DiscardState") /\ DiscardState(s)
       \/ Is("HandleLastPiece") /\ HandleLastPiece(s)
       \/ Is("HandleState") /\ Chain!HandleState(s, Ev.index, Ev.clean)
       \/ Is("HandOver") /\ Chain!HandOver(s)
       \/ Is("SendJoined") /\ Chain!SendJoined(s)
    /\ UNCHANGED craq

Act(s) ==
    \/ ActChain(s)
    \/ Is("LearnHas") /\ Ev.index <= has[s] /\ UNCHANGED vars
    \/ Is("HandleAck") /\ HandleAck(s, Ev.index)
    \/ Is("AskRead") /\ ~Waits(Ev.id) /\ AskRead(s, Ev.id, Ev.key)
    \/ Is("AskRead") /\ Waits(Ev.id) /\ TakeAnew(s)
    \/ Is("AskMaster") /\ AskMaster(s)
    \/ Is("Confirm") /\ Confirm(Ev.server)
    \* The server has lost its disk since it asked, so no read waits for this answer.
    \/ Is("Confirm") /\ epoch[Ev.server] = 0 /\ UNCHANGED vars
    \/ Is("AskTail") /\ \E ids \in Batches(s) : AskTail(s, ids)
    \/ Is("TellVersion") /\ acked[s] = Ev.index /\ TellVersion(s, Ev.server)
    \/ Is("AnswerReads") /\ AnswerReads(s, Ev.ids) /\ \A id \in Ev.ids : Waits(id)
    \/ Is("AnswerAnyhow") /\ AnswerAnyhow(s, Ev.key)
    \* Nothing was said to happen; it is only looked whether nothing did.
    \/ Is("Look") /\ UNCHANGED vars

TraceNext == l <= Len(Trace) /\ Act(Ev.node) /\ Post(Ev.node)

TraceSpec == TraceInit /\ [][TraceNext]_<<vars, l>>

\* What the eventual mode returns is not promised to be fresh.
FreshUnlessEventual == Eventual \/ ReadsAreFresh

TraceNotAccepted == l <= Len(Trace)
==============================================================================
