-------------------------- MODULE ChainReplicationTrace --------------------------
(***************************************************************************)
(* Is a recorded run of the code a behaviour of ChainReplication?          *)
(*                                                                         *)
(* `Trace` is data: one record per action that the code says it took, in   *)
(* the order of the run, with                                              *)
(*   action, node   which, and whose                                       *)
(*   post           what was seen of the node afterwards, if it was looked *)
(* and what else the action takes. The run is accepted if the end can be   *)
(* reached, that is if the invariant TraceNotAccepted is VIOLATED.         *)
(***************************************************************************)
EXTENDS ChainReplication

CONSTANTS Trace, Count, Shortest
VARIABLE l         \* the next record

Ev == Trace[l]

\* The first so many nodes are the first chain; the last of all is the master, who is in none.
TraceFirst == SubSeq(<<"n1", "n2", "n3", "n4", "n5", "n6", "n7", "n8">>, 1, Count)
TraceLeast == Shortest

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

\* All but these are dead to the master.
Dead == {s \in Server : s \notin Ev.alive}

Waits(id) == \E r \in reads : r.id = id

\* The code had sent this read elsewhere when the chain changed, and its client asks here once more.
TakeAnew(s) ==
    /\ AnswersReads(s)
    /\ reads' = {r \in reads : r.id # Ev.id} \cup {[id |-> Ev.id, server |-> s, stage |-> "waits", floor |-> Len(answered)]}
    /\ UNCHANGED <<master, disks, has, wires, ghosts>>

\* Replaces KnowsCall. If no earlier record has appended the call, no history has to be searched for it.
QuickKnowsCall(s, call) == "first" \notin DOMAIN Ev /\ call \in Range(hist[s])

\* The spec transfers a state in one step. The code sends a large one in pieces, and the first of them erases the
\* server's own state. NothingIsLost checks that no chain needs that.
DiscardState(s) ==
    /\ IsJoining(s)
    /\ hist' = [hist EXCEPT ![s] = <<>>]
    /\ acked' = [acked EXCEPT ![s] = 0]
    /\ copied' = [copied EXCEPT ![s] = 0]
    /\ UNCHANGED <<master, epoch, handed, memory, wires, ghosts>>

\* This is HandleState for the last piece. A server that has only compared the pieces with its own state keeps what it
\* has committed, which may be more than the tail had when it began to send.
HandleLastPiece(s) ==
    /\ IsJoining(s)
    /\ copied[s] # epoch[s] \/ Ev.index > Len(hist[s])
    /\ \E m \in states :
        /\ m.epoch = epoch[s] /\ Ev.index = Len(m.hist) /\ Ev.clean = m.acked
        /\ hist' = [hist EXCEPT ![s] = IF acked[s] > Len(m.hist) THEN SubSeq(@, 1, acked[s]) ELSE m.hist]
    /\ acked' = [acked EXCEPT ![s] = IF @ > Ev.clean THEN @ ELSE Ev.clean]
    /\ copied' = [copied EXCEPT ![s] = epoch[s]]
    /\ UNCHANGED <<master, epoch, handed, memory, wires, ghosts>>

Act(s) ==
    \/ Is("Restart") /\ Restart(s)
    \/ Is("ClientRequest") /\ ClientRequest(s, Ev.call)
    \/ Is("SendUpdate") /\ SendUpdate(s, Ev.upTo)
    \/ Is("HandleUpdate") /\ HandleUpdate(s, Ev.index)
    \/ Is("Commit") /\ Commit(s, Ev.index)
    \/ Is("SendAck") /\ SendAck(s)
    \/ Is("LearnHas") /\ Ev.index > has[s] /\ LearnHas(s, Ev.index)
    \/ Is("LearnHas") /\ Ev.index <= has[s] /\ UNCHANGED vars
    \/ Is("HandleAck") /\ HandleAck(s, Ev.index)
    \/ Is("Exclude") /\ Exclude(Dead)
    \/ Is("Admit") /\ Admit(Ev.server)
    \/ Is("Promote") /\ Promote
    \/ Is("NameFirst") /\ NameFirst(Ev.server)
    \/ Is("Name") /\ Name(Ev.server)
    \/ Is("Wipe") /\ Wipe(s)
    \/ Is("Configure") /\ Configure(s, Ev.epoch)
    \/ Is("SendState") /\ SendState(s)
    \/ Is("DiscardState") /\ DiscardState(s)
    \/ Is("HandleLastPiece") /\ HandleLastPiece(s)
    \/ Is("HandleState") /\ HandleState(s, Ev.index, Ev.clean)
    \/ Is("HandOver") /\ HandOver(s)
    \/ Is("SendJoined") /\ SendJoined(s)
    \/ Is("AskRead") /\ ~Waits(Ev.id) /\ AskRead(s, Ev.id)
    \/ Is("AskRead") /\ Waits(Ev.id) /\ TakeAnew(s)
    \/ Is("AskMaster") /\ AskMaster(s)
    \/ Is("Confirm") /\ Confirm(Ev.server)
    \* The server has lost its disk since it asked, so no read waits for this answer.
    \/ Is("Confirm") /\ epoch[Ev.server] = 0 /\ UNCHANGED vars
    \/ Is("AnswerReads") /\ AnswerReads(s) /\ Ev.ids \subseteq {r.id : r \in Of(s, "confirmed")}
    \* Nothing was said to happen; it is only looked whether nothing did.
    \/ Is("Look") /\ UNCHANGED vars

TraceNext == l <= Len(Trace) /\ Act(Ev.node) /\ Post(Ev.node)

TraceSpec == TraceInit /\ [][TraceNext]_<<vars, l>>

TraceNotAccepted == l <= Len(Trace)
==============================================================================
