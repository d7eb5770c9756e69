----------------------------- MODULE RaftRejoin ------------------------------
(***************************************************************************)
(* A server that lost its disk joins anew, under its old name.             *)
(*                                                                         *)
(* It has forgotten its votes and acknowledgements, and these may still be *)
(* on their way. So it is blank, and says nothing but Join. The leader     *)
(* appends an entry, commits it without that server, and admits it. From   *)
(* then on the server votes as if that entry, its floor, were in its log.  *)
(* It may stand again in a term in which it stood with the lost disk, so a *)
(* vote counts only for the disk that asked for it.                        *)
(* The argument is in raft/src/rejoin.rs.                                  *)
(*                                                                         *)
(* With "old-disks" in Features, the replaced machine may run beside its   *)
(* replacement. The floor names the new disk, and a server that has this   *)
(* entry fences the earlier ones (raft/src/fencing.rs). Such a cfg has     *)
(*                                                                         *)
(*   Send <- SendWithDisk      Inbox <- FencedInbox                        *)
(*                                                                         *)
(* Without them, a late reply of a lost disk may or may not count.         *)
(***************************************************************************)
EXTENDS RaftMembers, TLC

ReachesFloor(s, term, index) == IF term = disk[s].floor.term THEN index >= disk[s].floor.index
                                                             ELSE term > disk[s].floor.term

\* Replaces IsUpToDate.
FullIsUpToDate(s, m) == /\ IF m.lastTerm = LastTerm(s) THEN m.lastIndex >= LastIndex(s) ELSE m.lastTerm > LastTerm(s)
                        /\ ReachesFloor(s, m.lastTerm, m.lastIndex)

\* The log of s names a later disk of t than d. As with members, the entry need not be committed.
Supersedes(s, t, d) == \E k \in {i \in 1..LastIndex(s) : log[s][i].call = "admission"} : log[s][k].server = t /\ log[s][k].disk > d

\* A server's only disk is its latest, so its log need not be searched.
IsReplaced(s) == disk[s].others # {} /\ Supersedes(s, s, disk[s].number)

\* A candidate votes for itself, so its own disk must count, and its own log must reach its floor.
MayCampaign(s) == ~IsBlank(s) /\ ~IsReplaced(s) /\ ReachesFloor(s, LastTerm(s), LastIndex(s)) /\ IsEligible(s)

\* Requests for votes, and the votes, name the candidate's disk unless it is the first.
NamedDisk(s)   == disk[s].number
WithDisk(m, d) == IF d = 0 THEN m ELSE m @@ [disk |-> d]
DiskIn(m)      == IF "disk" \in DOMAIN m THEN m.disk ELSE 0

\* Replaces RequestVote.
FullRequestVote(s, t) ==
    WithDisk([type |-> "RequestVote", term |-> t, from |-> s, lastTerm |-> LastTerm(s), lastIndex |-> LastIndex(s)], NamedDisk(s))

\* Replaces VoteReply.
FullVoteReply(s, m, granted) ==
    WithDisk([type |-> m.type \o "Reply", term |-> currentTerm[s], from |-> s, to |-> m.from, granted |-> granted], DiskIn(m))

\* The vote m is for this candidacy, and not for one of a lost disk in the same term.
AnswersThisDisk(s, m) == DiskIn(m) = DiskIn(RequestVote(s, m.term))

------------------------------------------------------------------------------
(* The faults. The variables hold one process of each server, and its      *)
(* other processes wait in disk[s].others. Any of them may take a message. *)

\* The ghost `promises` does not follow a leader while it waits, so such a leader does without leases.
Process(s) ==
    [number |-> disk[s].number, floor |-> disk[s].floor, term |-> currentTerm[s], vote |-> votedFor[s], log |-> log[s],
     snapshot |-> snapshot[s], role |-> role[s], leader |-> leader[s], votes |-> votes[s], commitIndex |-> commitIndex[s],
     leadership |-> [leadership[s] EXCEPT !.renounced = (role[s] = "leader")], told |-> relayed[s].told,
     promised |-> [t \in Server |-> promises[t].made[s]]]

\* A process first syncs its records, or loses them in a restart.
MayWait(s) == "old-disks" \in Features /\ unsynced[s] = <<>>

\* The server's latest disk is replaced by an empty one.
Wipe(s) ==
    /\ \A p \in disk[s].others : p.number < disk[s].number
    /\ BootsFrom(s, [term |-> 0, vote |-> Nil, log |-> <<>>, snapshot |-> NoSnapshot,
                     disk |-> [number |-> disk[s].number + 1, floor |-> NoFloor,
                               others |-> IF MayWait(s) THEN disk[s].others \cup {Process(s)} ELSE disk[s].others]])

\* The process on another disk of s goes on where it was, as after a partition. If a restart follows, its machine has booted again.
RunOtherDisk(s) ==
    \E p \in disk[s].others :
        /\ MayWait(s)
        /\ disk' = [disk EXCEPT ![s] = [number |-> p.number, floor |-> p.floor, others |-> (disk[s].others \ {p}) \cup {Process(s)}]]
        /\ currentTerm' = [currentTerm EXCEPT ![s] = p.term]
        /\ votedFor' = [votedFor EXCEPT ![s] = p.vote]
        /\ log' = [log EXCEPT ![s] = p.log]
        /\ snapshot' = [snapshot EXCEPT ![s] = p.snapshot]
        /\ role' = [role EXCEPT ![s] = p.role]
        /\ leader' = [leader EXCEPT ![s] = p.leader]
        /\ votes' = [votes EXCEPT ![s] = p.votes]
        /\ commitIndex' = [commitIndex EXCEPT ![s] = p.commitIndex]
        /\ leadership' = [leadership EXCEPT ![s] = p.leadership]
        /\ relayed' = [relayed EXCEPT ![s].told = p.told]
        /\ promises' = [t \in Server |-> [promises[t] EXCEPT !.made[s] = p.promised[t]]]
        /\ UNCHANGED <<msgs, ghosts, fresh, unsynced>>

------------------------------------------------------------------------------
(* Fencing. *)

\* Replaces Send. The transport knows which disk a message comes from.
SendWithDisk(new) == msgs' = msgs \cup {m @@ [fromDisk |-> disk[m.from].number] : m \in new}

\* Requests are not fenced: an old disk may be the leader that overwrites an uncommitted admission.
IsCounted(type) == type \in {"PreVoteReply", "RequestVoteReply", "AppendEntriesReply", "HeartbeatReply", "InstallSnapshotReply"}

\* Replaces Inbox.
FencedInbox(s, type) == IF IsBlank(s) THEN {} ELSE {m \in OnTheWay({type}) : IsCounted(type) => ~Supersedes(s, m.from, m.fromDisk)}

------------------------------------------------------------------------------
(* Admission. *)

\* The code asks whenever it hears a leader.
AskToJoin(s) == /\ IsBlank(s)
                /\ Says(s, [type |-> "Join", term |-> currentTerm[s], from |-> s, disk |-> disk[s].number])

\* The log has yet to name the disk that asks to join.
IsUnnamed(s, m) == ~Supersedes(s, m.from, m.disk - 1)

\* The code writes the admission as members that differ only in their disks, and does not count it as a change.
FloorEntry(s, m) == IF IsUnnamed(s, m) THEN [term |-> currentTerm[s], call |-> "admission", server |-> m.from, disk |-> m.disk]
                                       ELSE [term |-> currentTerm[s], call |-> NoOp]

\* The leader hears of this disk for the first time. Its new entry is one that the lost disk cannot have acknowledged.
HandleJoin(s, m) ==
    /\ role[s] = "leader" /\ m.from # s /\ m.term <= currentTerm[s]
    /\ \A a \in leadership[s].admissions : a.server = m.from => a.disk < m.disk
    /\ ~Supersedes(s, m.from, m.disk)
    /\ log' = [log EXCEPT ![s] = Append(@, FloorEntry(s, m))]
    /\ leadership' = [leadership EXCEPT
            ![s].match[m.from] = 0,
            ![s].admissions = {a \in leadership[s].admissions : a.server # m.from}
                                  \cup {[server |-> m.from, disk |-> m.disk, floor |-> LastIndex(s) + 1]}]
    /\ UNCHANGED <<currentTerm, votedFor, role, leader, votes, commitIndex, msgs, ghosts>>
    /\ NothingBeyond(s)

\* By committing the floor, the leader shows that it had not been replaced when the disk was lost.
MayAdmit(s, a) == a.floor <= commitIndex[s]

SendAdmit(s, to) ==
    \E a \in {b \in leadership[s].admissions : b.server = to} :
        /\ MayAdmit(s, a)
        /\ Says(s, [type |-> "Admit", term |-> currentTerm[s], from |-> s, to |-> to, disk |-> a.disk, floor |-> a.floor])

\* An admission of an earlier disk has a floor from before this loss.
IsForThisDisk(s, m) == m.disk = disk[s].number

Admits(s, m) == m.type = "Admit" /\ m.to = s /\ IsForThisDisk(s, m)

\* A blank server learns a term only from its admission.
MayLearnTerm(s, m) == IsBlank(s) => Admits(s, m)

HandleAdmit(s, m) ==
    /\ IsBlank(s) /\ Admits(s, m) /\ m.term = currentTerm[s]
    /\ disk' = [disk EXCEPT ![s].floor = [term |-> m.term, index |-> m.floor]]
    /\ UNCHANGED <<coreVars, snapshot, promises, relayed>>
    /\ Writes(s)

JoinNext(s) == \/ AskToJoin(s)
               \/ \E m \in Inbox(s, "Join") : HandleJoin(s, m)
               \/ \E to \in {a.server : a \in leadership[s].admissions} : SendAdmit(s, to)
               \/ \E m \in OnTheWay({"Admit"}) : HandleAdmit(s, m)

RejoinNext(s) == Wipe(s) \/ RunOtherDisk(s) \/ JoinNext(s)

\* ElectionSafety knows a leader only by its name.
OneDiskLeadsATerm == \A s \in Server : \A p \in disk[s].others : ~(role[s] = "leader" /\ p.role = "leader" /\ p.term = currentTerm[s])
==============================================================================
