---- MODULE CraqTraceExample ----
\* These are the first actions of a run of `synod run craq --nodes 3`.
\* In this folder: java -cp "$TLA2TOOLS_JAR" tlc2.TLC -deadlock CraqTraceExample
\* The run is accepted if TLC finds the invariant TraceNotAccepted violated.
EXTENDS CraqTrace, Integers

Records == <<
    [action |-> "Restart", node |-> "n1", post |-> [acked |-> 0, epoch |-> 1, handed |-> FALSE, last |-> 0]],
    [action |-> "Restart", node |-> "n2", post |-> [acked |-> 0, epoch |-> 1, handed |-> FALSE, last |-> 0]],
    [action |-> "Restart", node |-> "n3", post |-> [acked |-> 0, epoch |-> 1, handed |-> FALSE, last |-> 0]],
    [action |-> "ClientRequest", call |-> [id |-> "c3#1", key |-> 2], first |-> TRUE, node |-> "n1"],
    [action |-> "SendUpdate", node |-> "n1", post |-> [acked |-> 0, epoch |-> 1, handed |-> FALSE, last |-> 1], upTo |-> 1],
    [action |-> "SendUpdate", node |-> "n1", post |-> [acked |-> 0, epoch |-> 1, handed |-> FALSE, last |-> 1], upTo |-> 1],
    [action |-> "HandleUpdate", index |-> 1, node |-> "n2"],
    [action |-> "Commit", index |-> 1, node |-> "n2"],
    [action |-> "SendAck", node |-> "n2", post |-> [acked |-> 1, epoch |-> 1, handed |-> FALSE, last |-> 1]],
    [action |-> "SendAck", node |-> "n2", post |-> [acked |-> 1, epoch |-> 1, handed |-> FALSE, last |-> 1]],
    [action |-> "LearnHas", index |-> 1, node |-> "n1"],
    [action |-> "HandleAck", index |-> 1, node |-> "n1", post |-> [acked |-> 1, epoch |-> 1, handed |-> FALSE, last |-> 1]],
    [action |-> "LearnHas", index |-> 1, node |-> "n1", post |-> [acked |-> 1, epoch |-> 1, handed |-> FALSE, last |-> 1]],
    [action |-> "ClientRequest", call |-> [id |-> "c6#1", key |-> 0], first |-> TRUE, node |-> "n1"],
    [action |-> "SendUpdate", node |-> "n1", post |-> [acked |-> 1, epoch |-> 1, handed |-> FALSE, last |-> 2], upTo |-> 2],
    [action |-> "HandleUpdate", index |-> 2, node |-> "n2"]
>>

\* TLC evaluates a definition once, but the replacement of a constant at each use.
RecordedTrace == Records
RecordedServer == {"n1", "n2", "n3"}
RecordedCount == 2
RecordedShortest == 1
RecordedAnyhow == FALSE
====
