---- MODULE PaxosCommitTraceExample ----
\* These are the first actions of a run of `synod run paxos-commit --nodes 3`.
\* In this folder: java -cp "$TLA2TOOLS_JAR" tlc2.TLC -deadlock PaxosCommitTraceExample
\* The run is accepted if TLC finds the invariant TraceNotAccepted violated.
EXTENDS PaxosCommitTrace, Integers

Records == <<
    [action |-> "Call", ballots |-> {0}, call |-> "c6.1#3188078809", down |-> {}, node |-> "n3", participants |-> {"n1", "n3"}],
    [action |-> "Begin", call |-> "c6.1#3188078809", node |-> "n3", participants |-> {"n1", "n3"}, run |-> 0, unwritten |-> TRUE],
    [action |-> "Prepare", call |-> "c6.1#3188078809", node |-> "n3", post |-> [rm |-> "prepared"], run |-> 0],
    [action |-> "Accept", bal |-> 0, call |-> "c6.1#3188078809", node |-> "n3", post |-> [promised |-> 0], run |-> 0, votes |-> [n3 |-> "prepared"]],
    [action |-> "Prepare", call |-> "c6.1#3188078809", node |-> "n1", post |-> [rm |-> "prepared"], run |-> 0],
    [action |-> "Accept", bal |-> 0, call |-> "c6.1#3188078809", node |-> "n1", post |-> [promised |-> 0], run |-> 0, votes |-> [n3 |-> "prepared"]],
    [action |-> "Accept", bal |-> 0, call |-> "c6.1#3188078809", node |-> "n2", post |-> [promised |-> 0], run |-> 0, votes |-> [n3 |-> "prepared"]],
    [action |-> "Accept", bal |-> 0, call |-> "c6.1#3188078809", node |-> "n1", post |-> [promised |-> 0], run |-> 0, votes |-> [n1 |-> "prepared"]],
    [action |-> "HandleVote", bal |-> 0, call |-> "c6.1#3188078809", from |-> "n3", node |-> "n3", run |-> 0, unwritten |-> TRUE, yes |-> TRUE],
    [action |-> "Accept", bal |-> 0, call |-> "c6.1#3188078809", node |-> "n2", post |-> [promised |-> 0], run |-> 0, votes |-> [n1 |-> "prepared"]],
    [action |-> "Accept", bal |-> 0, call |-> "c6.1#3188078809", node |-> "n3", post |-> [promised |-> 0], run |-> 0, votes |-> [n1 |-> "prepared"]],
    [action |-> "HandleVote", bal |-> 0, call |-> "c6.1#3188078809", from |-> "n1", node |-> "n3", run |-> 0, unwritten |-> TRUE, yes |-> TRUE],
    [action |-> "Decide", bal |-> 0, call |-> "c6.1#3188078809", commits |-> TRUE, from |-> "n1", node |-> "n3", run |-> 0, unwritten |-> TRUE, votes |-> [n1 |-> "prepared"]],
    [action |-> "Learn", call |-> "c6.1#3188078809", commits |-> TRUE, m |-> [type |-> "Commit"], node |-> "n3", post |-> [rm |-> "committed"], run |-> 0],
    [action |-> "Learn", call |-> "c6.1#3188078809", commits |-> TRUE, m |-> [type |-> "Commit"], node |-> "n1", post |-> [rm |-> "committed"], run |-> 0],
    [action |-> "HandleAck", call |-> "c6.1#3188078809", from |-> "n3", node |-> "n3", run |-> 0, unwritten |-> TRUE]
>>

\* TLC evaluates a definition once, but the replacement of a constant at each use.
RecordedTrace == Records
RecordedRM == {"n1", "n2", "n3"}
RecordedAcceptor == {"n1", "n2", "n3"}
====
