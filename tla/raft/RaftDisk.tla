------------------------------ MODULE RaftDisk -------------------------------
(***************************************************************************)
(* A disk that lags behind its server.                                     *)
(*                                                                         *)
(* The variables of Raft.tla are the server's memory. Each action that     *)
(* changes their durable part writes one record, which waits in `unsynced` *)
(* with the state before it and the messages sent after it. Those messages *)
(* are in `msgs`, but cannot be received until the record is synced. A     *)
(* crash takes back the records that wait, and their messages. Early       *)
(* messages (D§10.2.1) do not wait, and so outlive a crash.                *)
(***************************************************************************)
EXTENDS RaftState

InMemory(s) == [term |-> currentTerm[s], vote |-> votedFor[s], log |-> log[s],
                snapshot |-> snapshot[s], disk |-> disk[s]]

OnDisk(s) == IF unsynced[s] = <<>> THEN InMemory(s) ELSE unsynced[s][1].before

\* The last conjunct of an action of s: it queues the action's record, and holds back its messages.
Writes(s) ==
    unsynced' =
        IF s \notin SlowDisks THEN unsynced
        ELSE IF InMemory(s) # [term |-> currentTerm'[s], vote |-> votedFor'[s], log |-> log'[s],
                               snapshot |-> snapshot'[s], disk |-> disk'[s]]
        THEN [unsynced EXCEPT ![s] = Append(@, [before |-> InMemory(s), held |-> msgs' \ msgs])]
        ELSE IF unsynced[s] = <<>> THEN unsynced
        ELSE [unsynced EXCEPT ![s][Len(unsynced[s])].held = @ \cup (msgs' \ msgs)]

\* The same for an action that changes only variables of Raft.tla.
NothingBeyond(s) == UNCHANGED beyond /\ Writes(s)

\* The leader appends an entry, and does nothing else.
Appends(s, entry) == /\ role[s] = "leader"
                     /\ log' = [log EXCEPT ![s] = Append(@, entry)]
                     /\ UNCHANGED <<currentTerm, votedFor, volatile, msgs, ghosts>>
                     /\ NothingBeyond(s)

\* The server sends a message, and does nothing else.
Says(s, m) == Send({m}) /\ UNCHANGED <<durable, volatile, ghosts>> /\ NothingBeyond(s)

\* The oldest n records become durable.
Sync(s, n) == /\ n \in 1..Len(unsynced[s])
              /\ unsynced' = [unsynced EXCEPT ![s] = SubSeq(@, n + 1, Len(@))]
              /\ UNCHANGED <<vars, beyond>>

------------------------------------------------------------------------------
\* A leader that lost its term in a crash could lead it again, with other entries.
TermIsDurable(m) == OnDisk(m.from).term >= m.term

IsEarly(m) == /\ "early" \in Features
              /\ \/ m.type = "HeartbeatReply"
                 \/ /\ m.type \in {"AppendEntries", "Heartbeat", "InstallSnapshot", "TimeoutNow", "ReadIndexReply"}
                    /\ TermIsDurable(m)

Held(s) == {m \in UNION {unsynced[s][k].held : k \in 1..Len(unsynced[s])} : ~IsEarly(m)}

HasLeft(m) == (\E k \in 1..Len(unsynced[m.from]) : m \in unsynced[m.from][k].held) => IsEarly(m)

OnTheWay(types) == {m \in msgs : m.type \in types /\ HasLeft(m)}

\* A blank server takes only the messages that RaftRejoin gives it.
Inbox(s, type) == IF IsBlank(s) THEN {} ELSE OnTheWay({type})

------------------------------------------------------------------------------
\* The terms in which the server's vote for itself is not durable yet.
UnsyncedCampaigns(s) ==
    LET states == {InMemory(s)} \cup {unsynced[s][k].before : k \in 1..Len(unsynced[s])}
    IN  {d.term : d \in {e \in states : e.vote = s /\ e.term > OnDisk(s).term}}

\* The server goes down, and comes up with the durable state d. The ghosts forget what nobody else can have seen: an
\* election that an only voter won in a term that it has lost, and the lost entries of a cluster of one server.
BootsFrom(s, d) ==
    /\ Follow(s, Nil)
    /\ currentTerm' = [currentTerm EXCEPT ![s] = d.term]
    /\ votedFor' = [votedFor EXCEPT ![s] = d.vote]
    /\ log' = [log EXCEPT ![s] = d.log]
    /\ snapshot' = [snapshot EXCEPT ![s] = d.snapshot]
    /\ disk' = [disk EXCEPT ![s] = d.disk]
    /\ commitIndex' = [commitIndex EXCEPT ![s] = d.snapshot.index]
    /\ relayed' = [relayed EXCEPT ![s].told = {}]
    /\ unsynced' = [unsynced EXCEPT ![s] = <<>>]
    /\ msgs' = msgs \ Held(s)
    /\ elected' = elected \ {<<t, s>> : t \in UnsyncedCampaigns(s)}
    /\ committed' = IF Server = {s} THEN SubSeq(committed, 1, Min(Len(committed), Len(d.log))) ELSE committed
    /\ UNCHANGED <<fresh, promises>>

FullRestart(s) == BootsFrom(s, OnDisk(s))

DiskNext(s) == Sync(s, 1) \/ FullRestart(s)
==============================================================================
