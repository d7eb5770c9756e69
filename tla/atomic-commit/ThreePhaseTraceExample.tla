---- MODULE ThreePhaseTraceExample ----
\* These are the first actions of a run of `synod run 3pc --nodes 3`.
\* In this folder: java -cp "$TLA2TOOLS_JAR" tlc2.TLC -deadlock ThreePhaseTraceExample
\* The run is accepted if TLC finds the invariant TraceNotAccepted violated.
EXTENDS ThreePhaseTrace, Integers

Records == <<
    [action |-> "Call", call |-> "c6.1", down |-> {}, node |-> "n1", participants |-> {"n1", "n3"}],
    [action |-> "Begin", call |-> "c6.1", node |-> "n1", participants |-> {"n1", "n3"}, post |-> [c |-> "begun"], run |-> 0],
    [action |-> "Prepare", call |-> "c6.1", node |-> "n1", post |-> [rm |-> "prepared"], run |-> 0],
    [action |-> "HandleVote", call |-> "c6.1", from |-> "n1", node |-> "n1", run |-> 0, unwritten |-> TRUE, yes |-> TRUE],
    [action |-> "Prepare", call |-> "c6.1", node |-> "n3", post |-> [rm |-> "prepared"], run |-> 0],
    [action |-> "HandleVote", call |-> "c6.1", from |-> "n3", node |-> "n1", run |-> 0, unwritten |-> TRUE, yes |-> TRUE],
    [action |-> "StartPreCommit", call |-> "c6.1", node |-> "n1", post |-> [c |-> "precommitted"], run |-> 0],
    [action |-> "PreCommit", call |-> "c6.1", node |-> "n1", post |-> [rm |-> "precommitted"], run |-> 0],
    [action |-> "PreCommit", call |-> "c6.1", node |-> "n3", post |-> [rm |-> "precommitted"], run |-> 0],
    [action |-> "HandlePreAck", call |-> "c6.1", from |-> "n1", node |-> "n1", run |-> 0, unwritten |-> TRUE],
    [action |-> "HandlePreAck", call |-> "c6.1", from |-> "n3", node |-> "n1", run |-> 0, unwritten |-> TRUE],
    [action |-> "Decide", call |-> "c6.1", commits |-> TRUE, node |-> "n1", post |-> [c |-> "committed"], run |-> 0],
    [action |-> "Learn", call |-> "c6.1", commits |-> TRUE, node |-> "n1", post |-> [rm |-> "committed"], run |-> 0],
    [action |-> "HandleAck", call |-> "c6.1", from |-> "n1", node |-> "n1", run |-> 0, unwritten |-> TRUE],
    [action |-> "Learn", call |-> "c6.1", commits |-> TRUE, node |-> "n3", post |-> [rm |-> "committed"], run |-> 0],
    [action |-> "HandleAck", call |-> "c6.1", from |-> "n3", node |-> "n1", run |-> 0, unwritten |-> TRUE]
>>

\* TLC evaluates a definition once, but the replacement of a constant at each use.
RecordedTrace == Records
RecordedRM == {"n1", "n2", "n3"}
RecordedC == "coordinator"
====
