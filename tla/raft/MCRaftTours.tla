----------------------------- MODULE MCRaftTours -----------------------------
(***************************************************************************)
(* Scripted runs through all features of the whole Raft.                   *)
(*                                                                         *)
(* A line of a script is one step of one server. The cfgs look for         *)
(* deadlocks, so each line must be possible. An aside is a line that       *)
(* branches off the script and ends there. `Free(s)` is the aside in which *)
(* s takes any one step that it can: the rules of MCRaftRules must hold of *)
(* each. So a model of some hundred states reaches late situations.        *)
(***************************************************************************)
EXTENDS MCRaftRules

CONSTANTS s4, s5, Script

VARIABLES cue,      \* the number of the next line
          newest    \* what each server sent last

tourVars == <<fullVars, cue, newest>>

Line(s, step) == <<[who |-> s, step |-> step, aside |-> FALSE]>>
Do(s, what)   == Line(s, [what |-> what])
Aside(line)   == <<[line[1] EXCEPT !.aside = TRUE]>>
Free(s)       == Aside(Do(s, "anything"))

\* s receives the last message of t, or an earlier one of this type.
Hears(s, t)          == Line(s, [what |-> "receives", from |-> t])
HearsOld(s, t, type) == Line(s, [what |-> "receives", from |-> t, type |-> type])

Learns(s, term)            == Line(s, [what |-> "learns a term", term |-> term])
Sends(s, prev, upTo)       == Line(s, [what |-> "sends entries", prev |-> prev, upTo |-> upTo])
Beats(s, prev)             == Line(s, [what |-> "sends a heartbeat", prev |-> prev])
BeatsBare(s, i)            == Line(s, [what |-> "sends a bare heartbeat", index |-> i])
Commits(s, i)              == Line(s, [what |-> "commits", index |-> i])
Compacts(s, i, base)       == Line(s, [what |-> "takes a snapshot", index |-> i, base |-> base])
SendsChunk(s, i, offset)   == Line(s, [what |-> "sends a chunk", index |-> i, offset |-> offset])
Refuses(s, t)              == Line(s, [what |-> "refuses for a lease", to |-> t])
HandsOver(s, t)            == Line(s, [what |-> "names a successor", to |-> t])
LetsIn(s, t)               == Line(s, [what |-> "admits", to |-> t])
Changes(s, new, old, rest) == Line(s, [what |-> "changes the members", members |-> MembersEntry(new, old, rest).members])

\* t handles the last message of s, and s the reply.
Asks(s, t)               == Hears(t, s) \o Hears(s, t)
Copies(s, t, prev, upTo) == Sends(s, prev, upTo) \o Asks(s, t)
Confirms(s, t)           == BeatsBare(s, 0) \o Asks(s, t)
Wins(s, t, term)         == Learns(t, term) \o Asks(s, t) \o Do(s, "leads")

------------------------------------------------------------------------------
\* The cfg of Transfers replaces this with HandleTimeoutNow. No other script names a successor.
Obeys(s, m) == FALSE

Receives(s, m) ==
    \/ m.type = "PreVote" /\ FullHandlePreVoteRequest(s, m)
    \/ m.type = "RequestVote" /\ FullHandleRequestVoteRequest(s, m)
    \/ m.type \in {"PreVoteReply", "RequestVoteReply"} /\ FullHandleVoteReply(s, m)
    \/ m.type = "AppendEntries" /\ FullHandleAppendEntriesRequest(s, m)
    \/ m.type = "AppendEntriesReply" /\ FullHandleAppendEntriesReply(s, m)
    \/ m.type = "Heartbeat" /\ HandleHeartbeat(s, m)
    \/ m.type = "HeartbeatReply" /\ HandleHeartbeatReply(s, m)
    \/ m.type = "Stored" /\ HandleStored(s, m)
    \/ m.type = "InstallSnapshot" /\ HandleChunk(s, m)
    \/ m.type = "ReadIndex" /\ HandleReadIndex(s, m)
    \/ m.type = "ReadIndexReply" /\ HandleReadIndexReply(s, m)
    \/ m.type = "TimeoutNow" /\ Obeys(s, m)
    \/ m.type = "Join" /\ HandleJoin(s, m)
    \/ m.type = "Admit" /\ HandleAdmit(s, m)

Meant(step) == IF "type" \in DOMAIN step THEN {m \in OnTheWay({step.type}) : m.from = step.from}
               ELSE {m \in newest[step.from] : m \in OnTheWay({m.type})}

\* FullNext for one server, with few choices of new members.
AnyStep(s) ==
    \/ FullElectionNext(s) \/ FullReplicationNext(s) \/ FullReadNext(s) \/ DiskNext(s) \/ JoinNext(s)
    \/ FollowerReadNext(s) \/ LeaseNext(s) \/ StoredNext(s) \/ HeartbeatNext(s) \/ SnapshotNext(s) \/ AppendExpiry(s)
    \/ FullClientRequest(s, CallOf(1))
    \/ \E to \in Server : SendTimeoutNow(s, to)
    \/ \E m \in Inbox(s, "TimeoutNow") : Obeys(s, m)
    \/ \E new \in [voters : {{}, {s1}, {s2}, {s2, s3}}, outgoing : {{}, Server}, learners : {{s1}}] : AppendMembers(s, new)

Performs(s, what, step) ==
    \/ what = "anything" /\ AnyStep(s)
    \/ what = "receives" /\ \E m \in Meant(step) : Receives(s, m)
    \/ what = "learns a term" /\ MCUpdateTerm(s) /\ currentTerm'[s] = step.term
    \/ what = "forgets its leader" /\ FullForgetLeader(s)
    \/ what = "asks for pre-votes" /\ FullStartPreVote(s)
    \/ what = "stands" /\ FullStartElection(s)
    \/ what = "leads" /\ FullBecomeLeader(s)
    \/ what = "steps down" /\ FullStepDown(s)
    \/ what = "appends a call" /\ FullClientRequest(s, CallOf(1))
    \/ what = "appends an expiry" /\ AppendExpiry(s)
    \/ what = "sends entries" /\ FullSendAppendEntries(s, step.prev, step.upTo)
    \/ what = "sends a heartbeat" /\ FullSendHeartbeat(s, step.prev)
    \/ what = "sends a bare heartbeat" /\ SendBareHeartbeat(s, step.index)
    \/ what = "commits" /\ CommitNext(s) /\ commitIndex'[s] = step.index
    \/ what = "asks its disk" /\ SendStored(s)
    \/ what = "syncs" /\ Sync(s, Len(unsynced[s]))
    \/ what = "restarts" /\ FullRestart(s)
    \/ what = "takes a snapshot" /\ TakeSnapshot(s, step.index, step.base)
    \/ what = "sends a chunk" /\ \E part \in Parts : part.offset = step.offset /\ SendSnapshot(s, step.index, part)
    \/ what = "installs" /\ \E m \in Inbox(s, "InstallSnapshot") : InstallSnapshot(s, m)
    \/ what = "is asked for a read" /\ FullAskRead(s, ReadId(s))
    \/ what = "passes a read on" /\ ForwardRead(s, ReadId(s))
    \/ what = "begins a round" /\ FullStartRound(s)
    \/ what = "ends the round" /\ FullAnswerReads(s)
    \/ what = "answers its read" /\ \E read \in relayed[s].told : AnswerFollowerRead(s, read)
    \/ what = "reads by lease" /\ ReadByLease(s, ReadId(s))
    \/ what = "refuses for a lease" /\ \E m \in Inbox(s, "RequestVote") : m.from = step.to /\ RefuseForLease(s, m)
    \/ what = "names a successor" /\ SendTimeoutNow(s, step.to)
    \/ what = "changes the members" /\ AppendMembers(s, step.members)
    \/ what = "loses its disk" /\ Wipe(s)
    \/ what = "runs its other disk" /\ RunOtherDisk(s)
    \/ what = "asks to join" /\ AskToJoin(s)
    \/ what = "admits" /\ SendAdmit(s, step.to)

Silence == [s \in Server |-> {}]

\* The lines that may follow line n: the asides after it, and the next line of the script. The number 0 is the end.
RECURSIVE After(_)
After(n) == IF n = Len(Script) THEN {0} ELSE {n + 1} \cup (IF Script[n + 1].aside THEN After(n + 1) ELSE {})

TourNext ==
    IF cue = 0 THEN UNCHANGED tourVars
    ELSE \E line \in {Script[cue]} :
             /\ Performs(line.who, line.step.what, line.step)
             /\ IF line.aside THEN cue' = 0 /\ newest' = Silence
                ELSE /\ cue' \in After(cue)
                     /\ newest' = IF msgs' \subseteq msgs THEN newest ELSE [newest EXCEPT ![line.who] = msgs' \ msgs]

FirstTourSpec == FullInit /\ cue = 1 /\ newest = Silence /\ [][TourNext]_tourVars
TourSpec      == Settled /\ cue = 1 /\ newest = Silence /\ [][TourNext]_tourVars

------------------------------------------------------------------------------
Elections ==
    \* s1 wins the pre-vote and term 1 with s2. s3 stays in term 0.
    Do(s3, "asks for pre-votes") \o Do(s1, "asks for pre-votes") \o Asks(s1, s2) \o Free(s1)
    \o Do(s1, "stands") \o Learns(s2, 1) \o Asks(s1, s2) \o Free(s1) \o Free(s2) \o Aside(HearsOld(s2, s3, "PreVote"))
    \o Do(s1, "leads") \o Copies(s1, s2, 0, 1) \o Commits(s1, 1) \o BeatsBare(s1, 0) \o Free(s1)
    \* s2 loses touch with s1, and so does s3, whose log is behind.
    \o Do(s2, "forgets its leader") \o Do(s2, "asks for pre-votes") \o Free(s3)
    \o Learns(s3, 1) \o Hears(s3, s1) \o Free(s3) \o Do(s3, "forgets its leader") \o Do(s3, "asks for pre-votes") \o Free(s2)
    \* s2 hears s1 once more before its pre-vote succeeds. Then s1 appends a call, and steps down.
    \o Hears(s3, s2) \o Hears(s2, s1) \o Free(s2) \o Do(s1, "appends a call") \o Do(s1, "steps down") \o Free(s1)
    \o Do(s2, "forgets its leader") \o Do(s2, "asks for pre-votes") \o Hears(s2, s3) \o Do(s2, "stands")
    \* s3 refuses what is left of term 1, and elects s2.
    \o Learns(s3, 2) \o Free(s3) \o Aside(HearsOld(s3, s1, "RequestVote")) \o Aside(HearsOld(s3, s1, "AppendEntries"))
    \o Aside(HearsOld(s3, s1, "Heartbeat")) \o Asks(s2, s3) \o Do(s2, "leads")
    \* s2 commits another entry in the place of the call. s1 may not apply its own.
    \o Copies(s2, s3, 0, 2) \o Free(s2) \o Commits(s2, 2) \o Sends(s2, 0, 2) \o Beats(s2, 2) \o BeatsBare(s2, 2)
    \o Learns(s1, 2) \o Hears(s1, s2) \o Free(s1)

Snapshots ==
    \* s2 gets two entries in ranges that overlap, and commits by a heartbeat.
    Do(s1, "appends a call") \o Do(s1, "appends an expiry") \o Sends(s1, 1, 2) \o Hears(s2, s1) \o BeatsBare(s1, 1) \o Free(s2)
    \o Copies(s1, s2, 0, 3) \o Commits(s1, 3) \o Beats(s1, 2) \o Do(s2, "forgets its leader") \o Free(s2)
    \o Hears(s2, s1) \o Commits(s2, 2) \o Free(s2)
    \* The chunks of a snapshot reach s3 in the wrong order. It takes a snapshot of its own and restarts before it installs.
    \o Compacts(s1, 2, 1) \o Free(s1) \o SendsChunk(s1, 2, 1) \o Hears(s3, s1) \o Free(s3) \o SendsChunk(s1, 2, 0) \o Hears(s3, s1)
    \o Commits(s3, 1) \o Compacts(s3, 1, 1) \o Do(s3, "restarts") \o Free(s3)
    \o HearsOld(s3, s1, "Heartbeat") \o Do(s3, "installs") \o Free(s3) \o Hears(s1, s3)
    \* s3 stands with a short log, while the next snapshot is on its way.
    \o Compacts(s1, 3, 3) \o SendsChunk(s1, 3, 0) \o Do(s3, "stands") \o Free(s3) \o Learns(s2, 2) \o Free(s2)

\* The disk of s1 is slow.
Reads ==
    \* Two reads share a round, in which a call is committed.
    Do(s1, "is asked for a read") \o Do(s2, "passes a read on") \o Hears(s1, s2) \o Do(s1, "begins a round")
    \o Do(s1, "appends a call") \o Sends(s1, 1, 2) \o Free(s2) \o Do(s1, "syncs") \o Asks(s1, s2) \o Commits(s1, 2)
    \o Do(s1, "ends the round") \o Hears(s2, s1) \o Commits(s2, 2) \o Aside(Do(s2, "answers its read"))
    \o Compacts(s2, 1, 1) \o Aside(Do(s2, "loses its disk"))
    \* A read of s3 reaches s1 when it leads the next term.
    \o Do(s3, "passes a read on") \o Free(s3) \o Free(s1) \o Do(s1, "steps down")
    \o Do(s1, "stands") \o Free(s3) \o Aside(Do(s1, "loses its disk")) \o Do(s1, "syncs") \o Wins(s1, s2, 2)
    \o Hears(s1, s3) \o Free(s1)

\* The disk of s1 is slow, and it sends early.
Leases ==
    \* s1 gets a lease, steps down, and is elected again.
    Do(s1, "begins a round") \o Confirms(s1, s2) \o Do(s1, "asks its disk") \o Free(s1) \o Do(s1, "ends the round")
    \o Aside(Do(s1, "reads by lease")) \o Do(s1, "steps down") \o Free(s1)
    \o Do(s1, "stands") \o Do(s1, "syncs") \o Wins(s1, s2, 2) \o Free(s1)
    \* Its first entry reaches s2 before its own disk. A round serves a read of s2.
    \o Copies(s1, s2, 1, 2) \o Do(s1, "syncs") \o Do(s1, "asks its disk") \o Hears(s1, s1) \o Commits(s1, 2)
    \o Do(s2, "passes a read on") \o Hears(s1, s2) \o Do(s1, "begins a round") \o Free(s3) \o Confirms(s1, s2)
    \o Do(s1, "ends the round") \o Aside(HearsOld(s2, s1, "ReadIndexReply")) \o Do(s1, "begins a round")
    \* s3 stands, and s2 refuses.
    \o Learns(s3, 2) \o Do(s3, "stands") \o Free(s2) \o Free(s3)
    \o Learns(s2, 3) \o Free(s2) \o Aside(Refuses(s2, s3))

Transfers ==
    \* s2 joins with a new disk, and is named as the successor before it has the log.
    Do(s2, "loses its disk") \o Do(s2, "asks to join") \o Hears(s1, s2) \o Copies(s1, s3, 1, 2) \o Commits(s1, 2)
    \o LetsIn(s1, s2) \o Learns(s2, 1) \o Hears(s2, s1) \o HandsOver(s1, s2) \o Free(s2) \o Free(s3)
    \* Then it gets the log, and takes over.
    \o Sends(s1, 0, 2) \o Hears(s2, s1) \o HearsOld(s2, s1, "TimeoutNow") \o Free(s2) \o Wins(s2, s3, 2)

Members ==
    Do(s2, "stands") \o Wins(s2, s3, 2) \o Free(s2) \o Copies(s2, s3, 1, 2) \o Commits(s2, 2) \o Free(s2)
    \* s2 makes s1 a learner, which may stand until it knows that this is committed.
    \o Changes(s2, {s2, s3}, Server, {s1}) \o Free(s2) \o Copies(s2, s3, 2, 3) \o Commits(s2, 3) \o Changes(s2, {s2, s3}, {}, {s1})
    \o Learns(s1, 2) \o Sends(s2, 1, 4) \o Hears(s1, s2) \o Aside(Do(s1, "stands")) \o Asks(s2, s3) \o Commits(s2, 4)
    \o Beats(s2, 4) \o Hears(s1, s2) \o Commits(s1, 4) \o Do(s1, "forgets its leader") \o Free(s1)
    \* A later change does not let it stand again.
    \o Changes(s2, {s2, s3}, {}, {}) \o Sends(s2, 4, 5) \o Hears(s1, s2) \o Free(s1)

\* The leader s commits its entry i with s4 and s5.
Secures(s, i) == Copies(s, s4, i - 1, i) \o Asks(s, s5) \o Commits(s, i)

\* There are five servers.
Rejoins ==
    \* s2 gets the vote of s3 for term 2, and loses its disk. s1 admits it in term 1.
    Do(s2, "stands") \o Learns(s3, 2) \o Hears(s3, s2) \o Do(s2, "loses its disk") \o Do(s2, "asks to join") \o Free(s2) \o Free(s4)
    \o Hears(s1, s2) \o Free(s1) \o Secures(s1, 2) \o LetsIn(s1, s2) \o Free(s2) \o Learns(s2, 1) \o Hears(s2, s1) \o Free(s2)
    \* s3 loses two disks.
    \o Do(s3, "loses its disk") \o Do(s3, "asks to join") \o Free(s3) \o Hears(s1, s3) \o Secures(s1, 3) \o LetsIn(s1, s3)
    \o Do(s3, "loses its disk") \o Free(s3) \o Do(s3, "asks to join") \o Hears(s1, s3) \o Secures(s1, 4) \o Free(s1)
    \o LetsIn(s1, s3) \o Learns(s3, 1) \o Free(s3) \o Hears(s3, s1)
    \* s2 stands in term 2 again, wins, and answers the old request of s3 once more.
    \o Sends(s1, 0, 4) \o Hears(s2, s1) \o Do(s2, "stands") \o Free(s2) \o Learns(s4, 2) \o Asks(s2, s4) \o Wins(s2, s5, 2)
    \o Free(s2) \o Hears(s2, s3) \o Copies(s2, s4, 4, 6) \o Asks(s2, s5) \o Commits(s2, 6)
    \o LetsIn(s2, s3) \o Learns(s3, 2) \o Free(s3)

\* There are five servers. s5 may not commit by a message of term 3 while it is in term 1, since the leader of term 2 lacks that entry.
Laggard ==
    Do(s1, "appends an expiry") \o Sends(s1, 1, 2) \o Hears(s5, s1)
    \o Do(s2, "stands") \o Learns(s3, 2) \o Asks(s2, s3) \o Wins(s2, s4, 2)
    \o Learns(s1, 2) \o Do(s1, "stands") \o Learns(s3, 3) \o Asks(s1, s3) \o Wins(s1, s4, 3)
    \o Copies(s1, s3, 1, 3) \o Asks(s1, s4) \o Commits(s1, 3) \o Beats(s1, 2) \o BeatsBare(s1, 2) \o Free(s5)

\* A cluster of one server with a slow disk loses its first term in a crash, and keeps it the second time.
Alone ==
    Do(s1, "stands") \o Do(s1, "leads") \o Commits(s1, 1) \o Do(s1, "restarts")
    \o Do(s1, "stands") \o Do(s1, "leads") \o Do(s1, "syncs") \o Commits(s1, 1) \o Do(s1, "restarts")

FirstTerm ==
    \* Even the first leader lets a read wait until it has committed an entry (§8).
    Do(s1, "stands") \o Wins(s1, s2, 1) \o Do(s1, "is asked for a read") \o Free(s1) \o Copies(s1, s2, 0, 1) \o Commits(s1, 1)
    \* One message brings s3 an entry and lets it commit that entry (Figure 2).
    \o Sends(s1, 0, 1) \o Learns(s3, 1) \o Hears(s3, s1) \o Commits(s3, 1)

\* There are leases, and replaced disks run on.
OldDisks ==
    \* The new disk of s2 grants a lease. The old disk has promised nothing, so the lease outlasts its campaign.
    Do(s2, "loses its disk") \o Do(s2, "asks to join") \o Hears(s1, s2) \o Copies(s1, s3, 1, 2) \o Commits(s1, 2)
    \o LetsIn(s1, s2) \o Learns(s2, 1) \o Hears(s2, s1) \o Do(s1, "begins a round") \o Confirms(s1, s2) \o Do(s1, "ends the round")
    \o Do(s2, "runs its other disk") \o Do(s2, "stands") \o Aside(Do(s1, "reads by lease")) \o Do(s2, "runs its other disk")
    \* s1 is replaced during the next round, and s3 commits in term 2. The old disk of s1 ends its round, but may not read by lease.
    \o Do(s1, "begins a round") \o BeatsBare(s1, 0) \o Do(s1, "loses its disk") \o Hears(s3, s1)
    \o Do(s3, "stands") \o Wins(s3, s2, 2) \o Copies(s3, s2, 0, 3) \o Commits(s3, 3)
    \o Do(s1, "runs its other disk") \o HearsOld(s1, s3, "HeartbeatReply") \o Do(s1, "ends the round") \o Free(s1)
==============================================================================
