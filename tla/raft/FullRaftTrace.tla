---------------------------- MODULE FullRaftTrace ----------------------------
(***************************************************************************)
(* Is a recorded run of the code a behaviour of FullRaft?                  *)
(*                                                                         *)
(* The method, the records and the verdict are those of RaftTrace.tla.     *)
(* Here a run also has its syncs, and keeps the actions that a crash took  *)
(* back, because early messages may have told of them.                     *)
(***************************************************************************)
EXTENDS FullRaft, RaftTrace

VARIABLE changesAt     \* the indexes at which any leader has appended members

\* Replaces LastChangeIn, which looks at each entry of a log. The last entry may be the one that this action appends.
LastChangeAmongKnown(entries) ==
    LET found == {k \in changesAt \cup {Len(entries)} : k >= 1 /\ k <= Len(entries) /\ entries[k].call = "members"}
    IN  IF found = {} THEN 0 ELSE CHOOSE k \in found : \A j \in found : j <= k

\* Replaces NamedDisk. In a trace of an earlier version no campaign names its disk, and its records say `disk |-> 0`.
NamedDiskInTrace(s) == IF "disk" \in DOMAIN Ev THEN Ev.disk ELSE disk[s].number

\* Replaces IsUnnamed. Each admission of an earlier version is a no-op, and the record of a no-op has the field `noOp`.
IsUnnamedInTrace(s, m) == "noOp" \notin DOMAIN Ev /\ ~Supersedes(s, m.from, m.disk - 1)

\* A message that waits for its sender's disk cannot be received.
Arrived  == Received /\ HasLeft(Ev.m)
Takes(s) == Arrived /\ ~IsBlank(s)

\* The code stores the length of its promises, which RaftLeases has no need of. The record only holds back later messages.
StorePromise(s) ==
    /\ unsynced' = [unsynced EXCEPT ![s] = Append(@, [before |-> InMemory(s), held |-> {}])]
    /\ UNCHANGED <<vars, beyond>>

FullPost(s) ==
    /\ Post(s)
    /\ ("post" \in DOMAIN Ev) =>
           /\ snapshot'[s].index = Ev.post.snapshotIndex
           /\ ("members" \in DOMAIN Ev.post) => MembersIn(log'[s]) = Ev.post.members

FullAct(s) ==
    \/ Is("Restart") /\ FullRestart(s)
    \/ Is("ForgetLeader") /\ FullForgetLeader(s)
    \/ Is("StartPreVote") /\ FullStartPreVote(s)
    \/ Is("StartElection") /\ FullStartElection(s)
    \/ Is("BecomeLeader") /\ FullBecomeLeader(s)
    \/ Is("StepDown") /\ FullStepDown(s)
    \/ Is("StartRound") /\ FullStartRound(s)
    \/ Is("AnswerReads") /\ FullAnswerReads(s) /\ Answers({r.id : r \in Confirming(s)})
    \/ Is("ClientRequest") /\ IF IsFirst THEN Appends(s, Command(s, Ev.call)) ELSE FullClientRequest(s, Ev.call)
    \/ Is("SendAppendEntries") /\ FullSendAppendEntries(s, Ev.prev, Ev.upTo)
    \/ Is("SendHeartbeat") /\ FullSendHeartbeat(s, Ev.prev)
    \/ Is("AskRead") /\ FullAskRead(s, Ev.id)
    \/ Is("UpdateTerm") /\ Arrived /\ MayLearnTerm(s, Ev.m) /\ FullUpdateTerm(s, Ev.m.term)
    \/ Is("HandlePreVoteRequest") /\ Takes(s) /\ FullHandlePreVoteRequest(s, Ev.m)
    \/ Is("HandleRequestVoteRequest") /\ Takes(s) /\ FullHandleRequestVoteRequest(s, Ev.m)
    \/ Is("HandleVoteReply") /\ Takes(s) /\ FullHandleVoteReply(s, Ev.m)
    \/ Is("HandleAppendEntriesRequest") /\ Takes(s) /\ FullHandleAppendEntriesRequest(s, Ev.m)
    \/ Is("HandleAppendEntriesReply") /\ Takes(s) /\ FullHandleAppendEntriesReply(s, Ev.m)
    \/ /\ Is("AdvanceCommitIndex")
       /\ IF "m" \in DOMAIN Ev THEN Takes(s) /\ FullAdvanceCommitIndex(s, Ev.index, {Ev.m})
                               ELSE FullAdvanceCommitIndex(s, Ev.index, {})
    \* The actions that Raft.tla lacks.
    \/ Is("Sync") /\ Sync(s, Ev.records)
    \/ Is("AppendMembers") /\ AppendMembers(s, Ev.members)
    \/ Is("Wipe") /\ Wipe(s)
    \/ Is("AskToJoin") /\ Arrived /\ AskToJoin(s)
    \/ Is("HandleJoin") /\ Takes(s) /\ HandleJoin(s, Ev.m)
    \/ Is("SendAdmit") /\ Takes(s) /\ SendAdmit(s, Ev.m.from)
    \/ Is("HandleAdmit") /\ Arrived /\ HandleAdmit(s, Ev.m)
    \/ Is("SendTimeoutNow") /\ SendTimeoutNow(s, Ev.to)
    \/ Is("HandleTimeoutNow") /\ Takes(s) /\ HandleTimeoutNow(s, Ev.m)
    \/ Is("ForwardRead") /\ ForwardRead(s, Ev.id)
    \/ Is("HandleReadIndex") /\ Takes(s) /\ HandleReadIndex(s, Ev.m)
    \/ Is("HandleReadIndexReply") /\ Takes(s) /\ HandleReadIndexReply(s, Ev.m)
    \/ Is("AnswerFollowerRead") /\ AnswerFollowerRead(s, [id |-> Ev.id, index |-> Ev.index]) /\ Answers({Ev.id})
    \/ Is("StorePromise") /\ StorePromise(s)
    \/ Is("RefuseForLease") /\ Takes(s) /\ RefuseForLease(s, Ev.m)
    \/ Is("ReadByLease") /\ (Ev.id.via # s => Takes(s)) /\ ReadByLease(s, Ev.id) /\ Answers({Ev.id})
    \/ Is("SendStored") /\ SendStored(s)
    \/ Is("HandleStored") /\ Takes(s) /\ HandleStored(s, Ev.m)
    \/ Is("SendBareHeartbeat") /\ SendBareHeartbeat(s, Ev.index)
    \/ Is("HandleHeartbeat") /\ Takes(s) /\ HandleHeartbeat(s, Ev.m)
    \/ Is("HandleHeartbeatReply") /\ Takes(s) /\ HandleHeartbeatReply(s, Ev.m)
    \/ Is("TakeSnapshot") /\ TakeSnapshot(s, Ev.index, Ev.base)
    \/ Is("SendSnapshot") /\ SendSnapshot(s, Ev.index, Ev.part)
    \/ Is("HandleChunk") /\ Takes(s) /\ HandleChunk(s, Ev.m)
    \/ Is("InstallSnapshot") /\ Takes(s) /\ InstallSnapshot(s, Ev.m)
    \/ Is("AppendExpiry") /\ AppendExpiry(s)
    \/ Is("Look") /\ UNCHANGED fullVars
    \/ Is("Receive") /\ Received /\ UNCHANGED fullVars

FullTraceInit == TraceInit /\ InitBeyond /\ changesAt = {}

FullTraceNext == /\ l <= Len(Trace)
                 /\ FullAct(Ev.node)
                 /\ changesAt' = IF Ev.action = "AppendMembers" THEN changesAt \cup {Len(log'[Ev.node])} ELSE changesAt
                 /\ FullPost(Ev.node)

FullTraceSpec == FullTraceInit /\ [][FullTraceNext]_<<fullVars, l, changesAt>>
==============================================================================
