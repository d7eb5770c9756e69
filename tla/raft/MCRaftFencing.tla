---------------------------- MODULE MCRaftFencing ----------------------------
(***************************************************************************)
(* Models of a replaced disk that runs beside its replacement. Most begin  *)
(* with an undisturbed admission, during which the old machine is down.    *)
(***************************************************************************)
EXTENDS MCRaftRejoin

IsOld(s)       == \E p \in disk[s].others : p.number > disk[s].number
WasAdmitted(s) == disk[s].floor # NoFloor \/ \E p \in disk[s].others : p.floor # NoFloor

\* s gets a second disk, which s1 admits with the help of t.
ReplaceNext(s, t) ==
    \/ disk[s].others = {} /\ Wipe(s)
    \/ IsBlank(s) /\ (JoinNext(s) \/ MCUpdateTerm(s))
    \/ JoinNext(s1) \/ LeadNext(s1) \/ FollowLatestNext(t)

\* s1 commits a call with either disk of s2, and hears of no later term.
WriteNext == FullClientRequest(s1, CallOf(1)) \/ LeadNext(s1) \/ FollowLatestNext(s2) \/ RunOtherDisk(s2)

\* s3 and both disks of s2 campaign. A vote is for a name, so s3 may give it to both disks.
RivalsNext ==
    \/ RunOtherDisk(s2)
    \/ \E s \in {s2, s3} : CampaignNext(s, 2) \/ VoteNext(s)
    \/ votedFor[s3] = s2 /\ \E m \in Current(s3, "RequestVote") : IsUpToDate(s3, m) /\ FullHandleRequestVoteRequest(s3, m)

ReturnsNext == IF WasAdmitted(s2) THEN WriteNext \/ RivalsNext ELSE ReplaceNext(s2, s3)
ReturnsSpec == Settled /\ [][ReturnsNext]_fullVars

\* The same with fewer states: the campaigns begin when the call is committed.
WriteFirstNext == IF committed[Len(committed)].call = "command" THEN RivalsNext ELSE WriteNext

WrittenNext == IF WasAdmitted(s2) THEN WriteFirstNext ELSE ReplaceNext(s2, s3)
WrittenSpec == Settled /\ [][WrittenNext]_fullVars

\* The leader is replaced, and goes on with a call. s2 is elected, and admits the new disk.
DeposedNext ==
    IF disk[s1].others = {} THEN Wipe(s1)
    ELSE \/ RunOtherDisk(s1) \/ FullClientRequest(s1, CallOf(1)) \/ LeadNext(s1)
         \/ CampaignNext(s2, 2) \/ VoteNext(s2) \/ VoteNext(s3) \/ FollowNext(s3)
         \/ role[s2] = "leader" /\ (JoinNext(s1) \/ JoinNext(s2))
         \/ leadership[s2].admissions # {} /\ (LeadNext(s2) \/ MCUpdateTerm(s1) \/ FollowNext(s1))

DeposedSpec == Settled /\ [][DeposedNext]_fullVars

\* The old disk confirms a round of s1 before, during or after the admission. Then s3 may commit an entry with the new disk.
LeasedNext ==
    \/ ~WasAdmitted(s2) /\ ReplaceNext(s2, s3)
    \/ RunOtherDisk(s2) \/ ReadByLease(s1, ReadId(s1))
    \/ IsOld(s2) /\ RoundNext({s2})
    \/ /\ disk[s2].floor # NoFloor
       /\ CampaignNext(s3, 2) \/ VoteNext(s2) \/ VoteNext(s3) \/ LeadNext(s3) \/ (role[s3] = "leader" /\ FollowNext(s2))

LeasedSpec == Settled /\ [][LeasedNext]_fullVars

\* s1 has appended the admission. At any moment of it the old disk campaigns, and overwrites the entry if it wins.
ContestedNext ==
    \/ ReplaceNext(s2, s3) \/ FollowNext(s1) \/ MCUpdateTerm(s1) \/ VoteNext(s3)
    \/ LastIndex(s1) > 1 /\ RunOtherDisk(s2)
    \/ IsOld(s2) /\ (CampaignNext(s2, 2) \/ VoteNext(s2) \/ LeadNext(s2) \/ FollowNext(s2))

ContestedSpec == Settled /\ [][ContestedNext]_fullVars

\* s3 campaigns with or without the uncommitted admission, and begins the admission anew if it wins.
ResumedNext ==
    \/ currentTerm[s3] = 1 /\ LastIndex(s3) = 1 /\ ReplaceNext(s2, s3)
    \/ LastIndex(s1) > 1 /\ (RunOtherDisk(s2) \/ CampaignNext(s3, 2))
    \/ JoinNext(s2) \/ JoinNext(s3) \/ VoteNext(s3)
    \/ leadership[s3].admissions # {} /\ LeadNext(s3)
    \/ \E s \in {s1, s2} : IF role[s3] = "leader" THEN MCUpdateTerm(s) \/ (currentTerm[s] = 2 /\ FollowNext(s)) ELSE VoteNext(s)

ResumedSpec == Settled /\ [][ResumedNext]_fullVars

\* s2 and s3 are replaced in turn. Their old disks are a majority of the names, and both campaign.
InTurnNext ==
    IF ~WasAdmitted(s2) THEN ReplaceNext(s2, s3)
    ELSE IF ~WasAdmitted(s3) THEN ReplaceNext(s3, s2) /\ Len(log'[s2]) # 2
    ELSE \E s \in {s2, s3} : RunOtherDisk(s) \/ (IsOld(s) /\ CampaignNext(s, 2)) \/ VoteNext(s)

InTurnSpec == Settled /\ [][InTurnNext]_fullVars

\* s2 was removed and has missed that. A new machine takes its name, and is made a voter.
WithoutS2 == NoOps(<<1>>) \o <<MembersEntry({s1, s3}, Server, {}), MembersEntry({s1, s3}, {}, {})>>
Removed   == Scene(s1 :> WithoutS2 @@ s2 :> NoOps(<<1>>) @@ s3 :> WithoutS2, 3)

AddNext ==
    \/ \E outgoing \in {{s1, s3}, {}} : AppendMembers(s1, MembersEntry(Server, outgoing, {}).members)
    \/ LeadNext(s1) \/ FollowLatestNext(s3)

ReusedNext == IF ~WasAdmitted(s2) THEN ReplaceNext(s2, s3) ELSE IF commitIndex[s1] < 6 THEN AddNext ELSE WriteFirstNext
ReusedSpec == Removed /\ [][ReusedNext]_fullVars

------------------------------------------------------------------------------
(* Witnesses. *)

\* A candidate ignores a vote that would elect it.
WitVoteFenced == ~(role[s3] = "candidate" /\ \E m \in Sent("RequestVoteReply") \ Inbox(s3, "RequestVoteReply") : m.to = s3)

\* The old disk leads, has overwritten the admission of its replacement, and has committed its own entry.
WitAdmissionOverwritten == ~(IsOld(s2) /\ commitIndex[s2] = 2 /\ LastTerm(s1) = 2)

\* A lease that the old disk has granted outlasts the admission. The code gives it up, since servers may differ in their settings.
WitOldLease == ~(HoldsLease(s1) /\ WasAdmitted(s2) /\ leadership[s1].confirmed[s2] = 1)

(* Seeded bugs. *)

\* The admission is a no-op, so no server fences the old disk.
BugNoFencing(s, m) == FALSE

\* An old disk campaigns although its log names its replacement.
BugReplacedCampaigns(s) == FALSE

\* Votes and acknowledgements are fenced, but an old disk still grants leases.
BugOldDiskGrants(type) == type \in {"RequestVoteReply", "AppendEntriesReply"}
==============================================================================
