---- MODULE PaxosTraceExample ----
\* These are the first actions of a run of `synod run paxos --nodes 3`.
\* In this folder: java -cp "$TLA2TOOLS_JAR" tlc2.TLC -deadlock PaxosTraceExample
\* The run is accepted if TLC finds the invariant TraceNotAccepted violated.
EXTENDS PaxosTrace, Integers

Records == <<
    [action |-> "Restart", node |-> "n1", post |-> [chosen |-> -1, promised |-> -1, voted |-> -1]],
    [action |-> "Restart", node |-> "n2", post |-> [chosen |-> -1, promised |-> -1, voted |-> -1]],
    [action |-> "Restart", node |-> "n3", post |-> [chosen |-> -1, promised |-> -1, voted |-> -1]],
    [action |-> "Phase1a", bal |-> 129, node |-> "n1"],
    [action |-> "Phase1b", bal |-> 129, node |-> "n1", post |-> [chosen |-> -1, promised |-> 129, voted |-> -1]],
    [action |-> "Phase1b", bal |-> 129, m |-> [bal |-> 129, type |-> "1a"], node |-> "n2", post |-> [chosen |-> -1, promised |-> 129, voted |-> -1]],
    [action |-> "Phase1b", bal |-> 129, m |-> [bal |-> 129, type |-> "1a"], node |-> "n3", post |-> [chosen |-> -1, promised |-> 129, voted |-> -1]],
    [action |-> "Phase2a", bal |-> 129, node |-> "n1", val |-> "c3#1"],
    [action |-> "Phase2b", bal |-> 129, m |-> [acc |-> "n3", bal |-> 129, mbal |-> -1, mval |-> "none", type |-> "1b"], node |-> "n1", post |-> [chosen |-> -1, promised |-> 129, voted |-> 129]],
    [action |-> "Phase2b", bal |-> 129, m |-> [bal |-> 129, type |-> "2a", val |-> "c3#1"], node |-> "n3", post |-> [chosen |-> -1, promised |-> 129, voted |-> 129]],
    [action |-> "Phase2b", bal |-> 129, m |-> [bal |-> 129, type |-> "2a", val |-> "c3#1"], node |-> "n2", post |-> [chosen |-> -1, promised |-> 129, voted |-> 129]],
    [action |-> "Look", node |-> "n1", post |-> [chosen |-> 129, promised |-> 129, voted |-> 129]],
    [action |-> "Look", node |-> "n2", post |-> [chosen |-> 129, promised |-> 129, voted |-> 129]],
    [action |-> "Look", node |-> "n3", post |-> [chosen |-> 129, promised |-> 129, voted |-> 129]]
>>

\* TLC evaluates a definition once, but the replacement of a constant at each use.
RecordedTrace == Records
RecordedQuorum1 == {{"n1", "n2"}, {"n1", "n3"}, {"n2", "n3"}}
RecordedQuorum2 == {{"n1", "n2"}, {"n1", "n3"}, {"n2", "n3"}}
RecordedAcceptor == {"n1", "n2", "n3"}
====
