---------------------------- MODULE MCRaftLeases -----------------------------
(***************************************************************************)
(* Models of leases, and of transfers while a lease runs.                  *)
(***************************************************************************)
EXTENDS MCFullRaft

\* s1 gets a lease and reads, and hears of no later term. s3 commits an entry if it is elected.
ReadingNext ==
    \/ RoundNext({s2, s3}) \/ ReadByLease(s1, ReadId(s1))
    \/ VoteNext(s2) \/ VoteNext(s3) \/ LeadNext(s3) \/ FollowNext(s2)

TimeoutNext == ReadingNext \/ CampaignNext(s3, 2) \/ LeaseNext(s2)
TimeoutSpec == Settled /\ [][TimeoutNext]_fullVars

SuccessorNext == ReadingNext \/ SendTimeoutNow(s1, s3) \/ \E m \in Inbox(s3, "TimeoutNow") : HandleTimeoutNow(s3, m)
SuccessorSpec == Settled /\ [][SuccessorNext]_fullVars

------------------------------------------------------------------------------
(* Witnesses. *)

\* The lease holds although another server campaigns.
WitLease == ~(HoldsLease(s1) /\ role[s3] = "candidate")

\* The successor is elected while promises still run.
WitSuccessor == ~(role[s3] = "leader" /\ leadership[s1].finished > promises[s1].over)

(* Seeded bugs. *)

\* Clocks drift further than stated: a promise ends, and the lease goes on.
BugDrift(s) == promises

\* The leader keeps its lease after TimeoutNow.
BugLeaseKept(s) == FALSE
==============================================================================
