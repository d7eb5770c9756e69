---- MODULE ChordTraceExample ----
\* These are the first actions of a run of `synod run chord --nodes 3`: n3 joins, and gets a key.
\* In this folder: java -cp "$TLA2TOOLS_JAR" tlc2.TLC -deadlock ChordTraceExample
\* The run is accepted if TLC finds the invariant TraceNotAccepted violated.
EXTENDS ChordTrace, Integers

Records == <<
    [action |-> "Restart", node |-> "n1", post |-> [keys |-> 0, left |-> FALSE, pred |-> "n2", succ |-> <<"n2">>]],
    [action |-> "Restart", node |-> "n2", post |-> [keys |-> 0, left |-> FALSE, pred |-> "n1", succ |-> <<"n1">>]],
    [action |-> "Restart", node |-> "n3", post |-> [keys |-> 0, left |-> FALSE, pred |-> "none", succ |-> <<>>]],
    [action |-> "TellState", m |-> [from |-> "n1", pred |-> "n2", succ |-> <<"n2">>], node |-> "n1", post |-> [keys |-> 0, left |-> FALSE, pred |-> "n2", succ |-> <<"n2">>]],
    [action |-> "StabilizeFromSuccessor", m |-> [from |-> "n1", pred |-> "n2", succ |-> <<"n2">>], node |-> "n2", post |-> [keys |-> 0, left |-> FALSE, pred |-> "n1", succ |-> <<"n1">>]],
    [action |-> "TellState", m |-> [from |-> "n2", pred |-> "n1", succ |-> <<"n1">>], node |-> "n2", post |-> [keys |-> 0, left |-> FALSE, pred |-> "n1", succ |-> <<"n1">>]],
    [action |-> "Join", m |-> [from |-> "n2", pred |-> "n1", succ |-> <<"n1">>], node |-> "n3", post |-> [keys |-> 0, left |-> FALSE, pred |-> "n2", succ |-> <<"n1">>]],
    [action |-> "TellState", m |-> [from |-> "n1", pred |-> "n2", succ |-> <<"n2">>], node |-> "n1", post |-> [keys |-> 0, left |-> FALSE, pred |-> "n2", succ |-> <<"n2">>]],
    [action |-> "StabilizeFromSuccessor", m |-> [from |-> "n1", pred |-> "n2", succ |-> <<"n2">>], node |-> "n3", post |-> [keys |-> 0, left |-> FALSE, pred |-> "n2", succ |-> <<"n1">>]],
    [action |-> "Rectify", from |-> "n3", node |-> "n1"],
    [action |-> "Give", keys |-> {"4"}, node |-> "n1", post |-> [keys |-> 0, left |-> FALSE, pred |-> "n3", succ |-> <<"n2">>], to |-> "n3"],
    [action |-> "Take", from |-> "n1", node |-> "n3", number |-> 1, post |-> [keys |-> 0, left |-> FALSE, pred |-> "n2", succ |-> <<"n1">>]],
    [action |-> "TellState", m |-> [from |-> "n1", pred |-> "n3", succ |-> <<"n2">>], node |-> "n1", post |-> [keys |-> 0, left |-> FALSE, pred |-> "n3", succ |-> <<"n2">>]],
    [action |-> "Forget", node |-> "n1", post |-> [keys |-> 0, left |-> FALSE, pred |-> "n3", succ |-> <<"n2">>]],
    [action |-> "StabilizeFromSuccessor", m |-> [from |-> "n1", pred |-> "n3", succ |-> <<"n2">>], node |-> "n2", post |-> [keys |-> 0, left |-> FALSE, pred |-> "n1", succ |-> <<"n1">>]],
    [action |-> "TellState", m |-> [from |-> "n3", pred |-> "n2", succ |-> <<"n1">>], node |-> "n3", post |-> [keys |-> 0, left |-> FALSE, pred |-> "n2", succ |-> <<"n1">>]],
    [action |-> "StabilizeFromPredecessor", m |-> [from |-> "n3", pred |-> "n2", succ |-> <<"n1">>], node |-> "n2", post |-> [keys |-> 0, left |-> FALSE, pred |-> "n1", succ |-> <<"n3">>]],
    [action |-> "TellState", m |-> [from |-> "n1", pred |-> "n3", succ |-> <<"n2">>], node |-> "n1", post |-> [keys |-> 0, left |-> FALSE, pred |-> "n3", succ |-> <<"n2">>]],
    [action |-> "StabilizeFromSuccessor", m |-> [from |-> "n1", pred |-> "n3", succ |-> <<"n2">>], node |-> "n3", post |-> [keys |-> 0, left |-> FALSE, pred |-> "n2", succ |-> <<"n1">>]],
    [action |-> "Give", keys |-> {}, node |-> "n1", post |-> [keys |-> 0, left |-> FALSE, pred |-> "n3", succ |-> <<"n2">>], to |-> "n3"],
    [action |-> "TellState", m |-> [from |-> "n2", pred |-> "n1", succ |-> <<"n3">>], node |-> "n2", post |-> [keys |-> 0, left |-> FALSE, pred |-> "n1", succ |-> <<"n3">>]],
    [action |-> "Take", from |-> "n1", node |-> "n3", number |-> 2, post |-> [keys |-> 0, left |-> FALSE, pred |-> "n2", succ |-> <<"n1">>]],
    [action |-> "StabilizeFromSuccessor", m |-> [from |-> "n2", pred |-> "n1", succ |-> <<"n3">>], node |-> "n1", post |-> [keys |-> 0, left |-> FALSE, pred |-> "n3", succ |-> <<"n2">>]],
    [action |-> "Forget", node |-> "n1", post |-> [keys |-> 0, left |-> FALSE, pred |-> "n3", succ |-> <<"n2">>]],
    [action |-> "Get", key |-> "4", node |-> "n3", post |-> [keys |-> 0, left |-> FALSE, pred |-> "n2", succ |-> <<"n1">>], val |-> "none"]
>>

\* TLC evaluates a definition once, but the replacement of a constant at each use.
RecordedTrace == Records
RecordedServer == {"n1", "n2", "n3"}
RecordedPlace == [n1 |-> 1, n2 |-> 2, n3 |-> 0]
RecordedBase == {"n1", "n2"}
RecordedR == 1
RecordedFirstHolders == {[key |-> "4", server |-> "n1"]}
====
