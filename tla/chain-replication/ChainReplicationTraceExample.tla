---- MODULE ChainReplicationTraceExample ----
\* These are the first actions of a run of `synod run chain --nodes 3`.
\* In this folder: java -cp "$TLA2TOOLS_JAR" tlc2.TLC -deadlock ChainReplicationTraceExample
\* The run is accepted if TLC finds the invariant TraceNotAccepted violated.
EXTENDS ChainReplicationTrace, Integers

Records == <<
    [action |-> "Restart", node |-> "n1", post |-> [acked |-> 0, epoch |-> 1, handed |-> FALSE, last |-> 0]],
    [action |-> "Restart", node |-> "n2", post |-> [acked |-> 0, epoch |-> 1, handed |-> FALSE, last |-> 0]],
    [action |-> "Restart", node |-> "n3", post |-> [acked |-> 0, epoch |-> 1, handed |-> FALSE, last |-> 0]],
    [action |-> "ClientRequest", call |-> "c3#1", first |-> TRUE, node |-> "n1"],
    [action |-> "SendUpdate", node |-> "n1", post |-> [acked |-> 0, epoch |-> 1, handed |-> FALSE, last |-> 1], upTo |-> 1],
    [action |-> "SendUpdate", node |-> "n1", post |-> [acked |-> 0, epoch |-> 1, handed |-> FALSE, last |-> 1], upTo |-> 1],
    [action |-> "HandleUpdate", index |-> 1, node |-> "n2"],
    [action |-> "Commit", index |-> 1, node |-> "n2"],
    [action |-> "SendAck", node |-> "n2", post |-> [acked |-> 1, epoch |-> 1, handed |-> FALSE, last |-> 1]],
    [action |-> "SendAck", node |-> "n2", post |-> [acked |-> 1, epoch |-> 1, handed |-> FALSE, last |-> 1]],
    [action |-> "LearnHas", index |-> 1, node |-> "n1"],
    [action |-> "HandleAck", index |-> 1, node |-> "n1", post |-> [acked |-> 1, epoch |-> 1, handed |-> FALSE, last |-> 1]],
    [action |-> "LearnHas", index |-> 1, node |-> "n1", post |-> [acked |-> 1, epoch |-> 1, handed |-> FALSE, last |-> 1]],
    [action |-> "ClientRequest", call |-> "c6#1", first |-> TRUE, node |-> "n1"],
    [action |-> "SendUpdate", node |-> "n1", post |-> [acked |-> 1, epoch |-> 1, handed |-> FALSE, last |-> 2], upTo |-> 2],
    [action |-> "HandleUpdate", index |-> 2, node |-> "n2"]
>>

\* TLC evaluates a definition once, but the replacement of a constant at each use.
RecordedTrace == Records
RecordedServer == {"n1", "n2", "n3"}
RecordedCount == 2
RecordedShortest == 1
====
