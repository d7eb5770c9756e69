---- MODULE DeltaSetTraceExample ----
\* These are the first actions of a run of `synod run crdt --nodes 3`.
\* In this folder: java -cp "$TLA2TOOLS_JAR" tlc2.TLC -deadlock DeltaSetTraceExample
\* The run is accepted if TLC finds the invariant TraceNotAccepted violated.
EXTENDS DeltaSetTrace, Integers

Records == <<
    [action |-> "Restart", node |-> "n1", post |-> [updates |-> <<>>]],
    [action |-> "Restart", node |-> "n2", post |-> [updates |-> <<>>]],
    [action |-> "Restart", node |-> "n3", post |-> [updates |-> <<>>]],
    [action |-> "Change", added |-> {}, delta |-> [state |-> [adds |-> {}, context |-> {}], updates |-> [n1 |-> 1]], node |-> "n1", post |-> [updates |-> [n1 |-> 1]], removed |-> {}, topics |-> {}],
    [action |-> "SendInterval", node |-> "n1", part |-> [state |-> [adds |-> {}, context |-> {}], updates |-> [n1 |-> 1]], to |-> "n2"],
    [action |-> "SendInterval", node |-> "n1", part |-> [state |-> [adds |-> {}, context |-> {}], updates |-> [n1 |-> 1]], post |-> [updates |-> [n1 |-> 1]], to |-> "n3"],
    [action |-> "HandleInterval", m |-> [from |-> "n1", part |-> [state |-> [adds |-> {}, context |-> {}], updates |-> [n1 |-> 1]], to |-> "n2", type |-> "Interval", upTo |-> 1], node |-> "n2", post |-> [updates |-> [n1 |-> 1]]],
    [action |-> "HandleInterval", m |-> [from |-> "n1", part |-> [state |-> [adds |-> {}, context |-> {}], updates |-> [n1 |-> 1]], to |-> "n3", type |-> "Interval", upTo |-> 1], node |-> "n3", post |-> [updates |-> [n1 |-> 1]]],
    [action |-> "HandleJoined", m |-> [from |-> "n3", to |-> "n1", type |-> "Joined", upTo |-> 1], node |-> "n1", post |-> [updates |-> [n1 |-> 1]]],
    [action |-> "HandleJoined", m |-> [from |-> "n2", to |-> "n1", type |-> "Joined", upTo |-> 1], node |-> "n1", post |-> [updates |-> [n1 |-> 1]]],
    [action |-> "SendInterval", node |-> "n3", part |-> [state |-> [adds |-> {}, context |-> {}], updates |-> [n1 |-> 1]], to |-> "n1"],
    [action |-> "SendInterval", node |-> "n3", part |-> [state |-> [adds |-> {}, context |-> {}], updates |-> [n1 |-> 1]], post |-> [updates |-> [n1 |-> 1]], to |-> "n2"],
    [action |-> "HandleInterval", m |-> [from |-> "n3", part |-> [state |-> [adds |-> {}, context |-> {}], updates |-> [n1 |-> 1]], to |-> "n1", type |-> "Interval", upTo |-> 1], node |-> "n1", post |-> [updates |-> [n1 |-> 1]]],
    [action |-> "SendInterval", node |-> "n2", part |-> [state |-> [adds |-> {}, context |-> {}], updates |-> [n1 |-> 1]], to |-> "n1"],
    [action |-> "SendInterval", node |-> "n2", part |-> [state |-> [adds |-> {}, context |-> {}], updates |-> [n1 |-> 1]], post |-> [updates |-> [n1 |-> 1]], to |-> "n3"],
    [action |-> "HandleInterval", m |-> [from |-> "n3", part |-> [state |-> [adds |-> {}, context |-> {}], updates |-> [n1 |-> 1]], to |-> "n2", type |-> "Interval", upTo |-> 1], node |-> "n2", post |-> [updates |-> [n1 |-> 1]]]
>>

\* TLC evaluates a definition once, but the replacement of a constant at each use.
RecordedTrace == Records
RecordedReplica == {"n1", "n2", "n3"}
====
