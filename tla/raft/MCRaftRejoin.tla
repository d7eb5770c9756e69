---------------------------- MODULE MCRaftRejoin -----------------------------
(***************************************************************************)
(* Models of servers that lose their disks. What a lost disk has sent      *)
(* stays on its way.                                                       *)
(***************************************************************************)
EXTENDS MCFullRaft

\* s loses its disk, at most n times.
LoseNext(s, n) == disk[s].number < n /\ Wipe(s)

\* Requests that s1 sent before its last entry are lost.
FollowLatestNext(s) ==
    \E m \in Current(s, "AppendEntries") : Len(m.entries) = LastIndex(s1) /\ FullHandleAppendEntriesRequest(s, m)

\* Forgotten acknowledgements: s2 loses its disk twice, while s1 commits a call.
AcknowledgedNext ==
    \/ commitIndex[s1] = LastIndex(s1) /\ ~IsBlank(s2) /\ disk[s2].number < 2 /\ FullClientRequest(s1, CallOf(1))
    \/ ~IsBlank(s2) /\ LoseNext(s2, 2)
    \/ JoinNext(s1) \/ JoinNext(s2)
    \/ LeadNext(s1)
    \/ FollowLatestNext(s2) \/ FollowLatestNext(s3)
    \/ VoteNext(s2)

AcknowledgedSpec == Settled /\ [][AcknowledgedNext]_fullVars

\* Forgotten votes: s2 loses its disk while s1 and s3 campaign for term 2. Only the leader of term 1 admits it.
VotedNext ==
    \/ LoseNext(s2, 1) \/ JoinNext(s2) \/ FollowNext(s3)
    \/ currentTerm[s1] = 1 /\ (JoinNext(s1) \/ LeadNext(s1) \/ FullStepDown(s1))
    \/ CampaignNext(s1, 2) \/ CampaignNext(s3, 2)
    \/ \E s \in Server : VoteNext(s)

VotedSpec == Settled /\ [][VotedNext]_fullVars

\* Any one server loses its disk, perhaps the leader, and s3 campaigns at any time. Either leader admits.
AnyoneNext ==
    \/ CampaignNext(s3, 2)
    \/ \E s \in Server : \/ (\A t \in Server : disk[t].number = 0) /\ Wipe(s)
                         \/ JoinNext(s) \/ VoteNext(s) \/ LeadNext(s) \/ FollowNext(s)

AnyoneSpec == Settled /\ [][AnyoneNext]_fullVars

\* s2 loses its disk and s3 does too, one after the other or both at once, and either may campaign.
BothNext ==
    \/ currentTerm[s1] = 1 /\ (JoinNext(s1) \/ LeadNext(s1))
    \/ VoteNext(s1)
    \/ LoseNext(s2, 1) \/ (disk[s2].number = 1 /\ LoseNext(s3, 1))
    \/ \E s \in {s2, s3} : JoinNext(s) \/ FollowNext(s) \/ CampaignNext(s, 2) \/ VoteNext(s)

BothSpec == Settled /\ [][BothNext]_fullVars

\* s2 loses its disk at any moment while s1 makes itself the only voter, and s3 campaigns at any time.
ChangingNext ==
    \/ \E outgoing \in {Server, {}} : /\ Voters(LatestMembers(s1)) = Server
                                      /\ AppendMembers(s1, MembersEntry({s1}, outgoing, {s2}).members)
    \/ LastIndex(s1) = 4 /\ StoredNext(s1)
    \/ LoseNext(s2, 1) \/ JoinNext(s1) \/ JoinNext(s2) \/ LeadNext(s1) \/ CampaignNext(s3, 2)
    \/ \E s \in {s2, s3} : FollowLatestNext(s) \/ VoteNext(s)

ChangingSpec == Settled /\ [][ChangingNext]_fullVars

\* s1 and s2 have made s1 the only voter. s3 has missed that, and takes itself and s2 for a quorum. That quorum does not
\* meet the one that commits the floor, so nothing but the floor keeps s2 from electing s3.
Changed == NoOps(<<1>>) \o <<MembersEntry({s1}, Server, {s2}), MembersEntry({s1}, {}, {s2})>>
Outdated == Scene(s1 :> Changed @@ s2 :> Changed @@ s3 :> NoOps(<<1>>), 3)

FloorNext ==
    \/ LoseNext(s2, 1) \/ JoinNext(s1) \/ JoinNext(s2) \/ DiskNext(s2)
    \/ LastIndex(s1) = 4 /\ StoredNext(s1)
    \/ LeadNext(s1) \/ FollowNext(s2)
    \/ \E s \in {s2, s3} : CampaignNext(s, 2) \/ VoteNext(s)

FloorSpec == Outdated /\ [][FloorNext]_fullVars

------------------------------------------------------------------------------
\* Witness: a server votes again with its new disk.
WitRejoined == ~(disk[s2].number = 1 /\ votedFor[s2] # Nil)

(* Seeded bugs. *)

\* A server votes by what its new disk holds.
BugNoFloor(s, term, index) == TRUE

\* A leader admits before the floor is committed.
BugAdmitsAtOnce(s, a) == TRUE

\* The admission of an earlier disk counts.
BugOldAdmission(s, m) == TRUE
==============================================================================
