---- MODULE BroadcastTraceExample ----
\* These are the first actions of a run of `synod run broadcast --nodes 3`.
\* In this folder: java -cp "$TLA2TOOLS_JAR" tlc2.TLC -deadlock BroadcastTraceExample
\* The run is accepted if TLC finds the invariant TraceNotAccepted violated.
EXTENDS BroadcastTrace, Integers

Records == <<
    [action |-> "Restart", node |-> "n1", post |-> [delivered |-> 0]],
    [action |-> "Restart", node |-> "n2", post |-> [delivered |-> 0]],
    [action |-> "Restart", node |-> "n3", post |-> [delivered |-> 0]],
    [action |-> "Send", message |-> [clock |-> [n1 |-> 1], from |-> "n1"], node |-> "n1", post |-> [delivered |-> 1]],
    [action |-> "Deliver", message |-> [clock |-> [n1 |-> 1], from |-> "n1"], node |-> "n2", post |-> [delivered |-> 1]],
    [action |-> "Deliver", message |-> [clock |-> [n1 |-> 1], from |-> "n1"], node |-> "n3", post |-> [delivered |-> 1]],
    [action |-> "Send", message |-> [clock |-> [n1 |-> 1, n3 |-> 1], from |-> "n3"], node |-> "n3", post |-> [delivered |-> 2]],
    [action |-> "Deliver", message |-> [clock |-> [n1 |-> 1, n3 |-> 1], from |-> "n3"], node |-> "n1", post |-> [delivered |-> 2]],
    [action |-> "Deliver", message |-> [clock |-> [n1 |-> 1, n3 |-> 1], from |-> "n3"], node |-> "n2", post |-> [delivered |-> 2]],
    [action |-> "Send", message |-> [clock |-> [n1 |-> 1, n2 |-> 1, n3 |-> 1], from |-> "n2"], node |-> "n2", post |-> [delivered |-> 3]],
    [action |-> "Deliver", message |-> [clock |-> [n1 |-> 1, n2 |-> 1, n3 |-> 1], from |-> "n2"], node |-> "n1", post |-> [delivered |-> 3]],
    [action |-> "Deliver", message |-> [clock |-> [n1 |-> 1, n2 |-> 1, n3 |-> 1], from |-> "n2"], node |-> "n3", post |-> [delivered |-> 3]],
    [action |-> "Send", message |-> [clock |-> [n1 |-> 1, n2 |-> 2, n3 |-> 1], from |-> "n2"], node |-> "n2", post |-> [delivered |-> 4]],
    [action |-> "Deliver", message |-> [clock |-> [n1 |-> 1, n2 |-> 2, n3 |-> 1], from |-> "n2"], node |-> "n1", post |-> [delivered |-> 4]],
    [action |-> "Deliver", message |-> [clock |-> [n1 |-> 1, n2 |-> 2, n3 |-> 1], from |-> "n2"], node |-> "n3", post |-> [delivered |-> 4]],
    [action |-> "Send", message |-> [clock |-> [n1 |-> 1, n2 |-> 3, n3 |-> 1], from |-> "n2"], node |-> "n2", post |-> [delivered |-> 5]]
>>

\* TLC evaluates a definition once, but the replacement of a constant at each use.
RecordedTrace == Records
RecordedServer == {"n1", "n2", "n3"}
RecordedGuarantee == "causal"
====
