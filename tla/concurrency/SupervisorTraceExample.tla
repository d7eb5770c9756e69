---- MODULE SupervisorTraceExample ----
\* These are the actions of a run in which the only worker crashes once.
\* In this folder: java -cp "$TLA2TOOLS_JAR" tlc2.TLC -deadlock SupervisorTraceExample
\* The run is accepted if TLC finds the invariant TraceNotAccepted violated.
EXTENDS SupervisorTrace, Integers

Records == <<
    [action |-> "Restart", node |-> "n1"],
    [action |-> "Spawn", link |-> 0, node |-> "n1"],
    [action |-> "StartChild", child |-> "n2", node |-> "n1", post |-> [alive |-> TRUE, life |-> 1, restarts |-> 0]],
    [action |-> "Restart", node |-> "n2", post |-> [alive |-> FALSE, life |-> 0, restarts |-> 0]],
    [action |-> "Spawn", link |-> 1, node |-> "n2"],
    [action |-> "Ack", node |-> "n2", post |-> [alive |-> TRUE, life |-> 1, restarts |-> 0]],
    [action |-> "ChildStarted", child |-> "n2", node |-> "n1"],
    [action |-> "Ack", node |-> "n1", post |-> [alive |-> TRUE, life |-> 1, restarts |-> 0]],
    [action |-> "Crash", node |-> "n2", post |-> [alive |-> FALSE, life |-> 1, restarts |-> 0], reason |-> "error"],
    [action |-> "RestartChild", child |-> "n2", node |-> "n1"],
    [action |-> "StartChild", child |-> "n2", node |-> "n1", post |-> [alive |-> TRUE, life |-> 1, restarts |-> 1]],
    [action |-> "Spawn", link |-> 1, node |-> "n2"],
    [action |-> "Ack", node |-> "n2", post |-> [alive |-> TRUE, life |-> 2, restarts |-> 0]],
    [action |-> "ChildStarted", child |-> "n2", node |-> "n1", post |-> [alive |-> TRUE, life |-> 1, restarts |-> 1]]
>>

\* TLC evaluates a definition once, but the replacement of a constant at each use.
RecordedTrace == Records
RecordedTree == [n1 |-> [intensity |-> 1, parent |-> "none", rank |-> 1, restart |-> "permanent", shutdown |-> "infinity", strategy |-> "one_for_one"], n2 |-> [intensity |-> 1, parent |-> "n1", rank |-> 2, restart |-> "permanent", shutdown |-> "limit", strategy |-> "one_for_all"]]
====
