---- MODULE RaftTraceExample ----
\* In this run n1 wins an election with the vote of n2. Without any one of its records but the last, it is rejected.
\* In this folder: java -cp "$TLA2TOOLS_JAR" tlc2.TLC -deadlock RaftTraceExample
\* The run is accepted if TLC finds the invariant TraceNotAccepted violated.
EXTENDS RaftTrace

Question(type, term) == [type |-> type, term |-> term, from |-> "n1", lastTerm |-> 0, lastIndex |-> 0]
Yes(type, term)      == [type |-> type, term |-> term, from |-> "n2", to |-> "n1", granted |-> TRUE]

Records == <<
    [node |-> "n1", action |-> "StartPreVote"],
    [node |-> "n2", action |-> "HandlePreVoteRequest", m |-> Question("PreVote", 0)],
    [node |-> "n1", action |-> "HandleVoteReply", m |-> Yes("PreVoteReply", 0)],
    [node |-> "n1", action |-> "StartElection"],
    [node |-> "n2", action |-> "UpdateTerm", m |-> Question("RequestVote", 1)],
    [node |-> "n2", action |-> "HandleRequestVoteRequest", m |-> Question("RequestVote", 1)],
    [node |-> "n1", action |-> "HandleVoteReply", m |-> Yes("RequestVoteReply", 1)],
    [node |-> "n1", action |-> "BecomeLeader",
     post |-> [role |-> "leader", currentTerm |-> 1, votedFor |-> "n1", leader |-> "n1",
               lastIndex |-> 1, lastTerm |-> 1, commitIndex |-> 0]]
>>

\* TLC evaluates a definition once, but the replacement of a constant at each use.
RecordedTrace == Records
RecordedServer == {"n1", "n2", "n3"}
====
