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
(***************************************************************************)
EXTENDS RaftMembers, TLC

ReachesFloor(s, term, index) == IF term = disk[s].floor.term THEN index >= disk[s].floor.index
                                                             ELSE term > disk[s].floor.term

\* Replaces IsUpToDate.
FullIsUpToDate(s, m) == /\ IF m.lastTerm = LastTerm(s) THEN m.lastIndex >= LastIndex(s) ELSE m.lastTerm > LastTerm(s)
                        /\ ReachesFloor(s, m.lastTerm, m.lastIndex)

\* A candidate votes for itself, so its own log must reach its floor.
MayCampaign(s) == ~IsBlank(s) /\ ReachesFloor(s, LastTerm(s), LastIndex(s)) /\ IsEligible(s)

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

Wipe(s) == BootsFrom(s, [term |-> 0, vote |-> Nil, log |-> <<>>, snapshot |-> NoSnapshot,
                         disk |-> [number |-> disk[s].number + 1, floor |-> NoFloor]])

\* The code asks whenever it hears a leader.
AskToJoin(s) == /\ IsBlank(s)
                /\ Says(s, [type |-> "Join", term |-> currentTerm[s], from |-> s, disk |-> disk[s].number])

\* The leader hears of this disk for the first time. Its new entry is one that the lost disk cannot have acknowledged.
HandleJoin(s, m) ==
    /\ role[s] = "leader" /\ m.from # s /\ m.term <= currentTerm[s]
    /\ \A a \in leadership[s].admissions : a.server = m.from => a.disk < m.disk
    /\ log' = [log EXCEPT ![s] = Append(@, [term |-> currentTerm[s], call |-> NoOp])]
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

RejoinNext(s) == Wipe(s) \/ JoinNext(s)
==============================================================================
