----------------------------- MODULE RaftMembers -----------------------------
(***************************************************************************)
(* Changes of the members by joint consensus (§6).                         *)
(*                                                                         *)
(* A server goes by the latest members in its log, committed or not. In    *)
(* C_old,new, `outgoing` are the voters of C_old; at any other time that   *)
(* set is empty. Learners are in no quorum. Messages have no addressee, so *)
(* any server may catch up at any time: the code waits for that before a   *)
(* change, which only keeps the cluster available.                         *)
(***************************************************************************)
EXTENDS RaftDisk

\* The index of the latest of these entries that has members, or 0.
LastChangeIn(entries) ==
    LET changes == {k \in 1..Len(entries) : entries[k].call = "members"}
    IN  IF changes = {} THEN 0 ELSE CHOOSE k \in changes : \A j \in changes : j <= k

MembersIn(entries) ==
    LET at == LastChangeIn(entries)
    IN  IF at = 0 THEN [voters |-> FirstVoters, outgoing |-> {}, learners |-> {}] ELSE entries[at].members

LastChange(s)    == LastChangeIn(log[s])
MembersAt(s, i)  == MembersIn(SubSeq(log[s], 1, i))
LatestMembers(s) == MembersIn(log[s])
Voters(c)        == c.voters \cup c.outgoing

IsMajority(Q, S) == 2 * Cardinality(Q \cap S) > Cardinality(S)

\* Joint consensus needs a majority of C_old and one of C_new.
IsQuorumOf(c, Q) == IsMajority(Q, c.voters) /\ (c.outgoing # {} => IsMajority(Q, c.outgoing))

\* Replaces IsQuorum.
FullIsQuorum(s, Q) == \E c \in {LatestMembers(s)} : IsQuorumOf(c, Q)

\* A removed server may have the only complete log, so it campaigns until its removal is committed (D§4.2.2).
IsEligible(s) == IF s \in Voters(LatestMembers(s)) THEN TRUE
                 ELSE LastChange(s) > commitIndex[s] /\ s \in Voters(MembersAt(s, LastChange(s) - 1))

\* C_old,new is followed by its C_new, and any other members by a joint configuration. Learners change in one step.
IsNextStep(s, old, new) ==
    IF old.outgoing # {}
    THEN new = [old EXCEPT !.outgoing = {}]
    ELSE /\ HasCommittedInItsTerm(s)
         /\ new.outgoing = IF new.voters = old.voters THEN {} ELSE old.voters

AppendMembers(s, new) ==
    /\ new.voters # {} /\ new.voters \cap new.learners = {}
    /\ LastChange(s) <= commitIndex[s]
    /\ IsNextStep(s, LatestMembers(s), new)
    /\ Appends(s, [term |-> currentTerm[s], call |-> "members", members |-> new])

MembersNext(s) ==
    \E new \in [voters : SUBSET Server, outgoing : SUBSET Server, learners : SUBSET Server] : AppendMembers(s, new)
==============================================================================
