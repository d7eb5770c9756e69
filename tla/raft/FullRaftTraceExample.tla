---- MODULE FullRaftTraceExample ----
\* These are the first actions of a run of `synod run raft --nodes 3`.
\* In this folder: java -cp "$TLA2TOOLS_JAR" tlc2.TLC -deadlock FullRaftTraceExample
\* The run is accepted if TLC finds the invariant TraceNotAccepted violated.
EXTENDS FullRaftTrace, Integers

Records == <<
    [action |-> "Restart", node |-> "n1", post |-> [commitIndex |-> 0, currentTerm |-> 0, lastIndex |-> 0, lastTerm |-> 0, leader |-> "nil", role |-> "follower", snapshotIndex |-> 0, votedFor |-> "nil"]],
    [action |-> "Restart", node |-> "n2", post |-> [commitIndex |-> 0, currentTerm |-> 0, lastIndex |-> 0, lastTerm |-> 0, leader |-> "nil", role |-> "follower", snapshotIndex |-> 0, votedFor |-> "nil"]],
    [action |-> "Restart", node |-> "n3", post |-> [commitIndex |-> 0, currentTerm |-> 0, lastIndex |-> 0, lastTerm |-> 0, leader |-> "nil", role |-> "follower", snapshotIndex |-> 0, votedFor |-> "nil"]],
    [action |-> "StartPreVote", node |-> "n2", post |-> [commitIndex |-> 0, currentTerm |-> 0, lastIndex |-> 0, lastTerm |-> 0, leader |-> "nil", role |-> "pre-candidate", snapshotIndex |-> 0, votedFor |-> "nil"]],
    [action |-> "HandlePreVoteRequest", m |-> [from |-> "n2", lastIndex |-> 0, lastTerm |-> 0, term |-> 0, type |-> "PreVote"], node |-> "n3", post |-> [commitIndex |-> 0, currentTerm |-> 0, lastIndex |-> 0, lastTerm |-> 0, leader |-> "nil", role |-> "follower", snapshotIndex |-> 0, votedFor |-> "nil"]],
    [action |-> "HandleVoteReply", m |-> [from |-> "n3", granted |-> TRUE, term |-> 0, to |-> "n2", type |-> "PreVoteReply"], node |-> "n2"],
    [action |-> "StartElection", m |-> [from |-> "n3", granted |-> TRUE, term |-> 0, to |-> "n2", type |-> "PreVoteReply"], node |-> "n2", post |-> [commitIndex |-> 0, currentTerm |-> 1, lastIndex |-> 0, lastTerm |-> 0, leader |-> "nil", role |-> "candidate", snapshotIndex |-> 0, votedFor |-> "n2"]],
    [action |-> "HandlePreVoteRequest", m |-> [from |-> "n2", lastIndex |-> 0, lastTerm |-> 0, term |-> 0, type |-> "PreVote"], node |-> "n1", post |-> [commitIndex |-> 0, currentTerm |-> 0, lastIndex |-> 0, lastTerm |-> 0, leader |-> "nil", role |-> "follower", snapshotIndex |-> 0, votedFor |-> "nil"]],
    [action |-> "Sync", node |-> "n2", records |-> 1],
    [action |-> "UpdateTerm", m |-> [from |-> "n2", lastIndex |-> 0, lastTerm |-> 0, term |-> 1, type |-> "RequestVote"], node |-> "n3"],
    [action |-> "HandleRequestVoteRequest", m |-> [from |-> "n2", lastIndex |-> 0, lastTerm |-> 0, term |-> 1, type |-> "RequestVote"], node |-> "n3", post |-> [commitIndex |-> 0, currentTerm |-> 1, lastIndex |-> 0, lastTerm |-> 0, leader |-> "nil", role |-> "follower", snapshotIndex |-> 0, votedFor |-> "n2"]],
    [action |-> "UpdateTerm", m |-> [from |-> "n2", lastIndex |-> 0, lastTerm |-> 0, term |-> 1, type |-> "RequestVote"], node |-> "n1"],
    [action |-> "HandleRequestVoteRequest", m |-> [from |-> "n2", lastIndex |-> 0, lastTerm |-> 0, term |-> 1, type |-> "RequestVote"], node |-> "n1", post |-> [commitIndex |-> 0, currentTerm |-> 1, lastIndex |-> 0, lastTerm |-> 0, leader |-> "nil", role |-> "follower", snapshotIndex |-> 0, votedFor |-> "n2"]],
    [action |-> "Sync", node |-> "n3", records |-> 2],
    [action |-> "HandleVoteReply", m |-> [from |-> "n3", granted |-> TRUE, term |-> 1, to |-> "n2", type |-> "RequestVoteReply"], node |-> "n2"],
    [action |-> "BecomeLeader", m |-> [from |-> "n3", granted |-> TRUE, term |-> 1, to |-> "n2", type |-> "RequestVoteReply"], node |-> "n2"],
    [action |-> "SendAppendEntries", node |-> "n2", prev |-> 0, upTo |-> 1],
    [action |-> "SendStored", node |-> "n2", post |-> [commitIndex |-> 0, currentTerm |-> 1, lastIndex |-> 1, lastTerm |-> 1, leader |-> "n2", role |-> "leader", snapshotIndex |-> 0, votedFor |-> "n2"]],
    [action |-> "Sync", node |-> "n1", records |-> 2],
    [action |-> "Sync", node |-> "n2", records |-> 1],
    [action |-> "HandleStored", m |-> [from |-> "n2", index |-> 1, term |-> 1, type |-> "Stored"], node |-> "n2", post |-> [commitIndex |-> 0, currentTerm |-> 1, lastIndex |-> 1, lastTerm |-> 1, leader |-> "n2", role |-> "leader", snapshotIndex |-> 0, votedFor |-> "n2"]],
    [action |-> "HandleAppendEntriesRequest", m |-> [commit |-> 0, entries |-> <<[call |-> "no-op", term |-> 1]>>, from |-> "n2", prev |-> 0, prevTerm |-> 0, round |-> 0, term |-> 1, type |-> "AppendEntries"], node |-> "n3", post |-> [commitIndex |-> 0, currentTerm |-> 1, lastIndex |-> 1, lastTerm |-> 1, leader |-> "n2", role |-> "follower", snapshotIndex |-> 0, votedFor |-> "n2"]],
    [action |-> "HandleAppendEntriesRequest", m |-> [commit |-> 0, entries |-> <<[call |-> "no-op", term |-> 1]>>, from |-> "n2", prev |-> 0, prevTerm |-> 0, round |-> 0, term |-> 1, type |-> "AppendEntries"], node |-> "n1", post |-> [commitIndex |-> 0, currentTerm |-> 1, lastIndex |-> 1, lastTerm |-> 1, leader |-> "n2", role |-> "follower", snapshotIndex |-> 0, votedFor |-> "n2"]],
    [action |-> "Sync", node |-> "n3", records |-> 1]
>>

\* TLC evaluates a definition once, but the replacement of a constant at each use.
RecordedTrace == Records
RecordedServer == {"n1", "n2", "n3"}
RecordedSlowDisks == {"n1", "n2", "n3"}
RecordedFirstVoters == {"n1", "n2", "n3"}
RecordedFeatures == {"early"}
====
