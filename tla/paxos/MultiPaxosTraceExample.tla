---- MODULE MultiPaxosTraceExample ----
\* These are the first actions of a run of `synod run multipaxos --nodes 3`.
\* In this folder: java -cp "$TLA2TOOLS_JAR" tlc2.TLC -deadlock MultiPaxosTraceExample
\* The run is accepted if TLC finds the invariant TraceNotAccepted violated.
EXTENDS MultiPaxosTrace, Integers

Records == <<
    [action |-> "Restart", node |-> "n1"],
    [action |-> "Reexecute", node |-> "n1", post |-> [chosen |-> 0, lastVoted |-> 0, promised |-> 0, role |-> "follower", snapshot |-> 0], reconfigured |-> <<>>],
    [action |-> "Restart", node |-> "n2"],
    [action |-> "Reexecute", node |-> "n2", post |-> [chosen |-> 0, lastVoted |-> 0, promised |-> 0, role |-> "follower", snapshot |-> 0], reconfigured |-> <<>>],
    [action |-> "Restart", node |-> "n3"],
    [action |-> "Reexecute", node |-> "n3", post |-> [chosen |-> 0, lastVoted |-> 0, promised |-> 0, role |-> "follower", snapshot |-> 0], reconfigured |-> <<>>],
    [action |-> "Prepare", ballot |-> 130, node |-> "n2", post |-> [chosen |-> 0, lastVoted |-> 0, promised |-> 130, role |-> "candidate", snapshot |-> 0]],
    [action |-> "Promise", m |-> [ballot |-> 130, chosen |-> 0, from |-> "n2", type |-> "Prepare"], node |-> "n3", post |-> [chosen |-> 0, lastVoted |-> 0, promised |-> 130, role |-> "follower", snapshot |-> 0]],
    [action |-> "Promise", m |-> [ballot |-> 130, chosen |-> 0, from |-> "n2", type |-> "Prepare"], node |-> "n1", post |-> [chosen |-> 0, lastVoted |-> 0, promised |-> 130, role |-> "follower", snapshot |-> 0]],
    [action |-> "HandlePromise", m |-> [ballot |-> 130, from |-> "n3", snapshot |-> 0, type |-> "Promise", votes |-> {}], node |-> "n2"],
    [action |-> "BecomeLeader", node |-> "n2", recovered |-> 0],
    [action |-> "Heartbeat", node |-> "n2"],
    [action |-> "SendAccept", count |-> 0, first |-> 0, node |-> "n2", post |-> [chosen |-> 0, lastVoted |-> 0, promised |-> 130, role |-> "leader", snapshot |-> 0], round |-> 1],
    [action |-> "Accept", m |-> [ballot |-> 130, chosen |-> 0, first |-> 0, from |-> "n2", round |-> 1, type |-> "Accept", values |-> <<>>], node |-> "n3", post |-> [chosen |-> 0, lastVoted |-> 0, promised |-> 130, role |-> "follower", snapshot |-> 0]],
    [action |-> "Accept", m |-> [ballot |-> 130, chosen |-> 0, first |-> 0, from |-> "n2", round |-> 1, type |-> "Accept", values |-> <<>>], node |-> "n1", post |-> [chosen |-> 0, lastVoted |-> 0, promised |-> 130, role |-> "follower", snapshot |-> 0]],
    [action |-> "HandleAccepted", m |-> [ballot |-> 130, count |-> 0, first |-> 0, from |-> "n3", missing |-> 0, round |-> 1, type |-> "Accepted"], node |-> "n2", post |-> [chosen |-> 0, lastVoted |-> 0, promised |-> 130, role |-> "leader", snapshot |-> 0]]
>>

\* TLC evaluates a definition once, but the replacement of a constant at each use.
RecordedTrace == Records
RecordedServer == {"n1", "n2", "n3"}
RecordedPhase1 == 2
RecordedPhase2 == 2
RecordedMembers == {"n1", "n2", "n3"}
RecordedWindow == 1024
====
