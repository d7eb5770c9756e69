------------------------------ MODULE FullRaft -------------------------------
(***************************************************************************)
(* The whole Raft, as `Server` of the crate runs it. Read Raft.tla and     *)
(* CoreRaft.tla first. Each of these modules adds one thing to them:       *)
(*                                                                         *)
(*   RaftState          the further variables                              *)
(*   RaftDisk           a disk that lags, and what a crash takes back      *)
(*   RaftMembers        joint consensus and learners                       *)
(*   RaftRejoin         a server that lost its disk, which may come back   *)
(*   RaftTransfer       a leader names its successor                       *)
(*   RaftFollowerReads  reads at followers                                 *)
(*   RaftLeases         reads by lease                                     *)
(*   RaftEarly          early sends and bare heartbeats                    *)
(*   RaftSnapshots      compaction and InstallSnapshot                     *)
(*   RaftSessions       sessions that expire                               *)
(*                                                                         *)
(* FullX is the X of CoreRaft with what these add. Nine definitions are    *)
(* used inside the actions of Raft.tla, so every cfg must replace them:    *)
(*                                                                         *)
(*   NotLeading <- FullNotLeading      IsQuorum    <- FullIsQuorum         *)
(*   IsUpToDate <- FullIsUpToDate      IsOnAQuorum <- FullIsOnAQuorum      *)
(*   VoteReply  <- FullVoteReply       RequestVote <- FullRequestVote      *)
(*                                                                         *)
(* and AppendEntries, AppendReply and AfterReply, as RaftReads.tla says.   *)
(***************************************************************************)
EXTENDS RaftTransfer, RaftSnapshots, RaftSessions

FullInit == CoreInit /\ InitBeyond

FullUpdateTerm(s, t)               == UpdateTerm(s, t) /\ NothingBeyond(s)
FullForgetLeader(s)                == ForgetLeader(s) /\ NothingBeyond(s)
FullStartPreVote(s)                == MayCampaign(s) /\ StartPreVote(s) /\ NothingBeyond(s)
FullHandlePreVoteRequest(s, m)     == HandlePreVoteRequest(s, m) /\ NothingBeyond(s)
FullStepDown(s)                    == StepDown(s) /\ NothingBeyond(s)
FullHandleAppendEntriesReply(s, m) == HandleAppendEntriesReply(s, m) /\ NothingBeyond(s)

\* Entries that were dropped for a snapshot cannot be sent.
FullSendAppendEntries(s, prev, upTo) == prev >= snapshot[s].base /\ SendAppendEntries(s, prev, upTo) /\ NothingBeyond(s)
FullSendHeartbeat(s, prev)           == prev >= snapshot[s].base /\ SendHeartbeat(s, prev) /\ NothingBeyond(s)

\* A server does not campaign before its promises have ended.
FullStartElection(s) ==
    /\ MayCampaign(s) /\ CoreStartElection(s)
    /\ promises' = AfterPromisesOf(s)
    /\ UNCHANGED <<fresh, snapshot, disk, relayed>> /\ Writes(s)

FullHandleRequestVoteRequest(s, m) ==
    /\ HandleRequestVoteRequest(s, m)
    /\ promises' = IF votedFor'[s] # votedFor[s] /\ "successor" \notin DOMAIN m THEN AfterPromisesOf(s) ELSE promises
    /\ UNCHANGED <<fresh, snapshot, disk, relayed>> /\ Writes(s)

FullHandleVoteReply(s, m) ==
    /\ m.type = "RequestVoteReply" => AnswersThisDisk(s, m)
    /\ CoreHandleVoteReply(s, m) /\ NothingBeyond(s)

FullBecomeLeader(s) ==
    /\ BecomeLeader(s)
    /\ promises' = [promises EXCEPT ![s] = NoPromises]
    /\ UNCHANGED <<fresh, snapshot, disk, relayed>> /\ Writes(s)

FullHandleAppendEntriesRequest(s, m) ==
    /\ HandleAppendEntriesRequest(s, m)
    /\ Promise(s, m)
    /\ UNCHANGED <<fresh, snapshot, disk, relayed>> /\ Writes(s)

\* A follower goes by one of the messages in `heard`.
FullAdvanceCommitIndex(s, i, heard) ==
    /\ IF role[s] = "leader" THEN LeaderCommits(s, i) ELSE \E m \in heard : LetsCommit(s, i, m)
    /\ CommitUpTo(s, i)
    /\ NothingBeyond(s)

------------------------------------------------------------------------------
LaterTerms(s) == {m.term : m \in {n \in msgs : n.term > currentTerm[s] /\ HasLeft(n) /\ MayLearnTerm(s, n)}}

FullElectionNext(s) ==
    \/ \E t \in LaterTerms(s) : FullUpdateTerm(s, t)
    \/ FullForgetLeader(s) \/ FullStartPreVote(s) \/ FullStartElection(s) \/ FullBecomeLeader(s) \/ FullStepDown(s)
    \/ \E m \in Inbox(s, "PreVote") : FullHandlePreVoteRequest(s, m)
    \/ \E m \in Inbox(s, "RequestVote") : FullHandleRequestVoteRequest(s, m)
    \/ \E m \in Inbox(s, "PreVoteReply") \cup Inbox(s, "RequestVoteReply") : FullHandleVoteReply(s, m)

CommitNext(s) == \E i \in (commitIndex[s] + 1)..LastIndex(s) :
                     FullAdvanceCommitIndex(s, i, OnTheWay({"AppendEntries", "Heartbeat", "ReadIndexReply"}))

FullReplicationNext(s) ==
    \/ \E prev \in 0..LastIndex(s), upTo \in 1..LastIndex(s) : FullSendAppendEntries(s, prev, upTo)
    \/ \E prev \in 0..LastIndex(s) : FullSendHeartbeat(s, prev)
    \/ \E m \in Inbox(s, "AppendEntries") : FullHandleAppendEntriesRequest(s, m)
    \/ \E m \in Inbox(s, "AppendEntriesReply") : FullHandleAppendEntriesReply(s, m)
    \/ CommitNext(s)

FullReadNext(s) == FullAskRead(s, ReadId(s)) \/ FullStartRound(s) \/ FullAnswerReads(s)

FullNext == \E s \in Server :
    \/ FullElectionNext(s) \/ FullReplicationNext(s) \/ FullReadNext(s)
    \/ DiskNext(s) \/ MembersNext(s) \/ RejoinNext(s) \/ TransferNext(s) \/ FollowerReadNext(s) \/ LeaseNext(s)
    \/ StoredNext(s) \/ HeartbeatNext(s) \/ SnapshotNext(s) \/ SessionNext(s)

FullSpec == FullInit /\ [][FullNext]_fullVars

------------------------------------------------------------------------------
(* The properties of Figure 3 and ReadsAreFresh hold as Raft.tla and RaftReads.tla state them. *)

\* The server t could give c a vote that counts, now or after a crash.
CouldVoteFor(t, c) ==
    LET own     == OnDisk(t).log
        ownTerm == IF own = <<>> THEN 0 ELSE own[Len(own)].term
    IN  /\ ~IsBlank(t) /\ ReachesFloor(t, LastTerm(c), LastIndex(c))
        /\ disk[t].others # {} => ~Supersedes(c, t, disk[t].number)
        /\ IF LastTerm(c) = ownTerm THEN LastIndex(c) >= Len(own) ELSE LastTerm(c) > ownTerm

\* No server that lacks a committed entry could be elected. This takes the place of CommittedIsDurable, which lost disks
\* and new members make false. Unlike LeaderCompleteness, it fails before that election is held.
OnlyCompleteLogsCanWin ==
    \A c \in Server : (~IsPrefix(committed, log[c]) /\ MayCampaign(c)) => ~IsQuorum(c, {t \in Server : CouldVoteFor(t, c)})
==============================================================================
