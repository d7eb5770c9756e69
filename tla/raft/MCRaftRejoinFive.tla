-------------------------- MODULE MCRaftRejoinFive ---------------------------
(***************************************************************************)
(* A server stands in one term twice, with two disks. That takes five      *)
(* servers: the leader must commit a floor without the candidate and       *)
(* without its voter.                                                      *)
(***************************************************************************)
EXTENDS MCRaftRejoin

CONSTANTS s4, s5

\* s2 stands in term 2, and s3 votes for it. Then s2 loses its disk, and the vote is still on its way.
FirstCampaignNext ==
    \/ CampaignNext(s2, 2) \/ VoteNext(s3)
    \/ votedFor[s3] = s2 /\ Wipe(s2)

\* s3 loses its disk too. s1 admits both in term 1 with the help of s4 and s5, and s2 gets the log.
AdmissionNext ==
    \/ LoseNext(s3, 1)
    \/ disk[s3].number = 1 /\ IsBlank(s2) /\ (JoinNext(s2) \/ MCUpdateTerm(s2))
    \/ LastIndex(s1) > 1 /\ IsBlank(s3) /\ (JoinNext(s3) \/ MCUpdateTerm(s3))
    \/ JoinNext(s1)
    \/ LastIndex(s1) = 3 /\ LeadNext(s1)
    \/ FollowNext(s4) \/ FollowNext(s5)
    \/ disk[s3].number = 1 /\ ~IsBlank(s3) /\ FollowNext(s2)

\* s2 and s5 stand in term 2. s4 would vote for s2, s1 for s5, and s3 for either.
SecondCampaignNext ==
    \/ \E s \in {s2, s5} : CampaignNext(s, 2) \/ VoteNext(s)
    \/ VoteNext(s3)
    \/ VoteNext(s4) /\ votedFor'[s4] # s5
    \/ VoteNext(s1) /\ votedFor'[s1] # s2

TwiceNext == IF disk[s2].number = 0 THEN FirstCampaignNext
             ELSE IF LastIndex(s2) < 3 THEN AdmissionNext
             ELSE SecondCampaignNext

TwiceSpec == Settled /\ [][TwiceNext]_fullVars

------------------------------------------------------------------------------
\* Witness: s2 wins with its new disk.
WitWinsWithNewDisk == role[s2] # "leader"

\* Seeded bug: a vote for the lost disk counts for the new one.
BugStaleVote(s, m) == TRUE
==============================================================================
