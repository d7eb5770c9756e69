------------------------- MODULE MCRaftFollowerReads -------------------------
(***************************************************************************)
(* Models of reads at followers.                                           *)
(***************************************************************************)
EXTENDS MCFullRaft

\* s2 is asked for a read at any time, while s1 commits a call.
RelayNext ==
    \/ FullClientRequest(s1, CallOf(1))
    \/ leadership[s1].round = 0 /\ (LeadNext(s1) \/ FollowNext(s3) \/ FollowerReadNext(s1))
    \/ RoundNext({s3})
    \/ FollowerReadNext(s2) \/ FollowNext(s2) \/ CommitNext(s2)

RelaySpec == Settled /\ [][RelayNext]_fullVars

\* Witness: s2 answers a read with the call applied.
WitFollowerRead == [][~(commitIndex[s2] = 2 /\ relayed[s2].told # {} /\ relayed'[s2].told = {})]_fullVars

\* Seeded bug: the follower answers as soon as the leader has replied.
BugNotApplied(s, i) == TRUE
==============================================================================
