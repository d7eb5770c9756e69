---- MODULE PresumedAbortTraceExample ----
\* These are the first actions of a run of `synod run 2pc --nodes 3`.
\* In this folder: java -cp "$TLA2TOOLS_JAR" tlc2.TLC -deadlock PresumedAbortTraceExample
\* The run is accepted if TLC finds the invariant TraceNotAccepted violated.
EXTENDS PresumedAbortTrace, Integers

Records == <<
    [action |-> "Call", call |-> "c6.1", down |-> {}, node |-> "n1", participants |-> {"n1", "n3"}, runs |-> 1],
    [action |-> "Begin", call |-> "c6.1", node |-> "n1", participants |-> {"n1", "n3"}, run |-> 1, unwritten |-> TRUE],
    [action |-> "Prepare", call |-> "c6.1", m |-> [run |-> 1, type |-> "Prepare"], node |-> "n1", post |-> [rm |-> "prepared"], readsOnly |-> TRUE, run |-> 1],
    [action |-> "HandleVote", call |-> "c6.1", from |-> "n1", m |-> [rm |-> "n1", run |-> 1, type |-> "VoteYes"], node |-> "n1", run |-> 1, unwritten |-> TRUE, yes |-> TRUE],
    [action |-> "Prepare", call |-> "c6.1", m |-> [run |-> 1, type |-> "Prepare"], node |-> "n3", post |-> [rm |-> "prepared"], readsOnly |-> FALSE, run |-> 1],
    [action |-> "HandleVote", call |-> "c6.1", from |-> "n3", m |-> [rm |-> "n3", run |-> 1, type |-> "VoteYes"], node |-> "n1", run |-> 1, unwritten |-> TRUE, yes |-> TRUE],
    [action |-> "Decide", call |-> "c6.1", commits |-> TRUE, node |-> "n1", post |-> [remembered |-> TRUE, told |-> "committed"], run |-> 1],
    [action |-> "Learn", call |-> "c6.1", commits |-> TRUE, m |-> [run |-> 1, type |-> "Commit"], node |-> "n1", post |-> [rm |-> "committed"], run |-> 1],
    [action |-> "Learn", call |-> "c6.1", commits |-> TRUE, m |-> [run |-> 1, type |-> "Commit"], node |-> "n3", post |-> [rm |-> "committed"], run |-> 1],
    [action |-> "HandleAck", call |-> "c6.1", from |-> "n1", m |-> [rm |-> "n1", run |-> 1, type |-> "Ack"], node |-> "n1", run |-> 1, unwritten |-> TRUE],
    [action |-> "HandleAck", call |-> "c6.1", from |-> "n3", m |-> [rm |-> "n3", run |-> 1, type |-> "Ack"], node |-> "n1", run |-> 1, unwritten |-> TRUE],
    [action |-> "Forget", call |-> "c6.1", node |-> "n1", post |-> [remembered |-> FALSE], run |-> 1],
    [action |-> "Call", call |-> "c4.1", down |-> {}, node |-> "n2", participants |-> {"n2"}, runs |-> 1],
    [action |-> "Begin", call |-> "c4.1", node |-> "n2", participants |-> {"n2"}, run |-> 1, unwritten |-> TRUE],
    [action |-> "Prepare", call |-> "c4.1", m |-> [run |-> 1, type |-> "Prepare"], node |-> "n2", post |-> [rm |-> "prepared"], readsOnly |-> TRUE, run |-> 1],
    [action |-> "HandleVote", call |-> "c4.1", from |-> "n2", m |-> [rm |-> "n2", run |-> 1, type |-> "VoteYes"], node |-> "n2", run |-> 1, unwritten |-> TRUE, yes |-> TRUE]
>>

\* TLC evaluates a definition once, but the replacement of a constant at each use.
RecordedTrace == Records
RecordedRM == {"n1", "n2", "n3"}
====
