---------------------------- MODULE MCRaftMembers ----------------------------
(***************************************************************************)
(* Models of changes of the members.                                       *)
(***************************************************************************)
EXTENDS MCFullRaft

CONSTANT s4

Config(voters, outgoing, learners) == MembersEntry(voters, outgoing, learners).members

\* s1, s2 and s3 hand over to s4 alone, with s2 as a learner. s3 hears nothing of it, and campaigns at any time.
HandOverNext ==
    \/ /\ LastIndex(s1) < 3
       /\ \E outgoing \in {FirstVoters, {}} : AppendMembers(s1, Config({s4}, outgoing, {s2}))
    \/ LeadNext(s1) \/ FollowNext(s2) \/ FollowNext(s4)
    \/ CampaignNext(s3, 2) \/ CampaignNext(s4, 2)
    \/ \E s \in {s2, s3, s4} : VoteNext(s)

HandOverSpec == Settled /\ [][HandOverNext]_fullVars

\* Of four voters, s1 begins to remove s4 and tells nobody. s2 is elected and removes s3. Then s1 asks s3 for its vote.
RivalsNext ==
    \/ LastIndex(s1) = 1 /\ \E outgoing \in {Server, {}} : AppendMembers(s1, Config(Server \ {s4}, outgoing, {}))
    \/ LastIndex(s1) = 2 /\ CampaignNext(s2, 2)
    \/ LastIndex(s2) = 2 /\ \E outgoing \in {Server, {}} : AppendMembers(s2, Config(Server \ {s3}, outgoing, {}))
    \/ LeadNext(s2) \/ FollowNext(s4) \/ FollowNext(s3)
    \/ VoteNext(s2) \/ VoteNext(s3) \/ VoteNext(s4)
    \/ commitIndex[s2] = 3 /\ (CampaignNext(s1, 3) \/ VoteNext(s1))

RivalsSpec == Settled /\ [][RivalsNext]_fullVars

\* Witness: a leader commits members among whom it is not.
WitLeaderRemoved == commitIndex[s1] < 3

\* Seeded bug: C_old,new needs only a majority of C_new.
BugNewMajorityOnly(c, Q) == IsMajority(Q, c.voters)

\* Seeded bug: the single-server change as the dissertation has it (D§4.1). In 2015 it turned out that a leader must
\* commit an entry of its own term first.
BugSingleServer(s, old, new) ==
    new.outgoing = {} /\ Cardinality((old.voters \ new.voters) \cup (new.voters \ old.voters)) = 1
==============================================================================
