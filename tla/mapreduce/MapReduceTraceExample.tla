---- MODULE MapReduceTraceExample ----
\* These are the first actions of a run of `synod run mapreduce --nodes 3`.
\* In this folder: java -cp "$TLA2TOOLS_JAR" tlc2.TLC -deadlock MapReduceTraceExample
\* The run is accepted if TLC finds the invariant TraceNotAccepted violated.
EXTENDS MapReduceTrace, Integers

Records == <<
    [action |-> "Restart", node |-> "n1", post |-> [attempt |-> 0, inProgress |-> 0, jobs |-> 0, keeps |-> 0]],
    [action |-> "Restart", node |-> "n2"],
    [action |-> "Restart", life |-> 1, node |-> "n2", post |-> [attempt |-> 0, inProgress |-> 0, jobs |-> 0, keeps |-> 0]],
    [action |-> "Restart", node |-> "n3"],
    [action |-> "Restart", life |-> 1, node |-> "n3", post |-> [attempt |-> 0, inProgress |-> 0, jobs |-> 0, keeps |-> 0]],
    [action |-> "Accept", job |-> 1, maps |-> 5, node |-> "n1", reduces |-> 3],
    [action |-> "Assign", life |-> 1, n |-> 1, node |-> "n1", task |-> [job |-> 1, number |-> 1, phase |-> "map"], worker |-> "n2"],
    [action |-> "Assign", life |-> 1, n |-> 2, node |-> "n1", post |-> [attempt |-> 0, inProgress |-> 2, jobs |-> 1, keeps |-> 0], task |-> [job |-> 1, number |-> 2, phase |-> "map"], worker |-> "n3"],
    [action |-> "Begin", m |-> [maps |-> {}, n |-> 2, task |-> [job |-> 1, number |-> 2, phase |-> "map"], type |-> "Assign", worker |-> "n3"], node |-> "n3", post |-> [attempt |-> 2, inProgress |-> 0, jobs |-> 0, keeps |-> 0]],
    [action |-> "Begin", m |-> [maps |-> {}, n |-> 1, task |-> [job |-> 1, number |-> 1, phase |-> "map"], type |-> "Assign", worker |-> "n2"], node |-> "n2", post |-> [attempt |-> 1, inProgress |-> 0, jobs |-> 0, keeps |-> 0]],
    [action |-> "CarryOut", n |-> 1, node |-> "n2", post |-> [attempt |-> 1, inProgress |-> 0, jobs |-> 0, keeps |-> 1]],
    [action |-> "Commit", m |-> [from |-> "n2", life |-> 1, n |-> 1, type |-> "Completed"], node |-> "n1"],
    [action |-> "Assign", life |-> 1, n |-> 3, node |-> "n1", post |-> [attempt |-> 0, inProgress |-> 2, jobs |-> 1, keeps |-> 0], task |-> [job |-> 1, number |-> 3, phase |-> "map"], worker |-> "n2"],
    [action |-> "CarryOut", n |-> 2, node |-> "n3", post |-> [attempt |-> 2, inProgress |-> 0, jobs |-> 0, keeps |-> 1]],
    [action |-> "Begin", m |-> [maps |-> {}, n |-> 3, task |-> [job |-> 1, number |-> 3, phase |-> "map"], type |-> "Assign", worker |-> "n2"], node |-> "n2", post |-> [attempt |-> 3, inProgress |-> 0, jobs |-> 0, keeps |-> 1]],
    [action |-> "Commit", m |-> [from |-> "n3", life |-> 1, n |-> 2, type |-> "Completed"], node |-> "n1"]
>>

\* TLC evaluates a definition once, but the replacement of a constant at each use.
RecordedTrace == Records
RecordedWorker == {"n2", "n3"}
====
