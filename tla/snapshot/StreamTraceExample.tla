---- MODULE StreamTraceExample ----
\* These are the first actions of a run of `synod run stream --nodes 5`.
\* In this folder: java -cp "$TLA2TOOLS_JAR" tlc2.TLC -deadlock StreamTraceExample
\* The run is accepted if TLC finds the invariant TraceNotAccepted violated.
EXTENDS StreamTrace, Integers

Records == <<
    [action |-> "Restart", node |-> "n1"],
    [action |-> "Begin", node |-> "n1", packets |-> {[attempt |-> [base |-> 0, number |-> 1], to |-> "n2", type |-> "restore"], [attempt |-> [base |-> 0, number |-> 1], to |-> "n3", type |-> "restore"], [attempt |-> [base |-> 0, number |-> 1], to |-> "n4", type |-> "restore"], [attempt |-> [base |-> 0, number |-> 1], to |-> "n5", type |-> "restore"]}, post |-> [attempt |-> 1, blocked |-> 0, epoch |-> 0, items |-> 0, queued |-> 0, running |-> TRUE], records |-> {[base |-> 0, number |-> 1]}, replies |-> {}],
    [action |-> "Restart", node |-> "n2"],
    [action |-> "Tell", node |-> "n2", packets |-> {[attempt |-> 0, to |-> "n1", type |-> "lost"]}, post |-> [attempt |-> 0, blocked |-> 0, epoch |-> 0, items |-> 0, queued |-> 0, running |-> FALSE], records |-> {}, replies |-> {}],
    [action |-> "Restart", node |-> "n3"],
    [action |-> "Tell", node |-> "n3", packets |-> {[attempt |-> 0, to |-> "n1", type |-> "lost"]}, post |-> [attempt |-> 0, blocked |-> 0, epoch |-> 0, items |-> 0, queued |-> 0, running |-> FALSE], records |-> {}, replies |-> {}],
    [action |-> "Restart", node |-> "n4"],
    [action |-> "Tell", node |-> "n4", packets |-> {[attempt |-> 0, to |-> "n1", type |-> "lost"]}, post |-> [attempt |-> 0, blocked |-> 0, epoch |-> 0, items |-> 0, queued |-> 0, running |-> FALSE], records |-> {}, replies |-> {}],
    [action |-> "Restart", node |-> "n5"],
    [action |-> "Tell", node |-> "n5", packets |-> {[attempt |-> 0, to |-> "n1", type |-> "lost"]}, post |-> [attempt |-> 0, blocked |-> 0, epoch |-> 0, items |-> 0, queued |-> 0, running |-> FALSE], records |-> {}, replies |-> {}],
    [action |-> "Tell", node |-> "n1", packets |-> {[attempt |-> [base |-> 0, number |-> 1], to |-> "n4", type |-> "restore"]}, post |-> [attempt |-> 1, blocked |-> 0, epoch |-> 0, items |-> 0, queued |-> 0, running |-> TRUE], records |-> {}, replies |-> {}],
    [action |-> "Tell", node |-> "n1", packets |-> {[attempt |-> [base |-> 0, number |-> 1], to |-> "n5", type |-> "restore"]}, post |-> [attempt |-> 1, blocked |-> 0, epoch |-> 0, items |-> 0, queued |-> 0, running |-> TRUE], records |-> {}, replies |-> {}],
    [action |-> "Tell", node |-> "n1", packets |-> {[attempt |-> [base |-> 0, number |-> 1], to |-> "n2", type |-> "restore"]}, post |-> [attempt |-> 1, blocked |-> 0, epoch |-> 0, items |-> 0, queued |-> 0, running |-> TRUE], records |-> {}, replies |-> {}],
    [action |-> "Tell", node |-> "n1", packets |-> {[attempt |-> [base |-> 0, number |-> 1], to |-> "n3", type |-> "restore"]}, post |-> [attempt |-> 1, blocked |-> 0, epoch |-> 0, items |-> 0, queued |-> 0, running |-> TRUE], records |-> {}, replies |-> {}],
    [action |-> "Restore", from |-> "", node |-> "n4", number |-> 1, packets |-> {}, post |-> [attempt |-> 1, blocked |-> 0, epoch |-> 0, items |-> 0, queued |-> 0, running |-> TRUE], records |-> {[base |-> 0, number |-> 1]}, replies |-> {}],
    [action |-> "Restore", from |-> "", node |-> "n3", number |-> 1, packets |-> {}, post |-> [attempt |-> 1, blocked |-> 0, epoch |-> 0, items |-> 0, queued |-> 0, running |-> TRUE], records |-> {[base |-> 0, number |-> 1]}, replies |-> {}],
    [action |-> "Restore", from |-> "", node |-> "n5", number |-> 1, packets |-> {}, post |-> [attempt |-> 1, blocked |-> 0, epoch |-> 0, items |-> 0, queued |-> 0, running |-> TRUE], records |-> {[base |-> 0, number |-> 1]}, replies |-> {}],
    [action |-> "Restore", from |-> "", node |-> "n2", number |-> 1, packets |-> {}, post |-> [attempt |-> 1, blocked |-> 0, epoch |-> 0, items |-> 0, queued |-> 0, running |-> TRUE], records |-> {[base |-> 0, number |-> 1]}, replies |-> {}],
    [action |-> "AppendEntry", entry |-> [side |-> "right", value |-> 4], node |-> "n1", packets |-> {}, records |-> {[side |-> "right", value |-> 4]}, replies |-> {[appended |-> 1]}],
    [action |-> "Emit", entry |-> [side |-> "right", value |-> 4], from |-> "", node |-> "n1", number |-> 1, packets |-> {[attempt |-> [base |-> 0, number |-> 1], body |-> [key |-> 4, offset |-> 1, pairs |-> 0, side |-> "right"], number |-> 1, to |-> "n2", type |-> "data"]}, post |-> [attempt |-> 1, blocked |-> 0, epoch |-> 0, items |-> 1, queued |-> 0, running |-> TRUE], records |-> {}, replies |-> {}],
    [action |-> "Arrive", from |-> "n1", node |-> "n2", number |-> 1, packets |-> {}, post |-> [attempt |-> 1, blocked |-> 0, epoch |-> 0, items |-> 0, queued |-> 1, running |-> TRUE], records |-> {}, replies |-> {}],
    [action |-> "Process", from |-> "n1", node |-> "n2", number |-> 1, packets |-> {[attempt |-> [base |-> 0, number |-> 1], body |-> [key |-> 1, offset |-> 1, pairs |-> 0, side |-> "right"], number |-> 1, to |-> "n4", type |-> "data"]}, post |-> [attempt |-> 1, blocked |-> 0, epoch |-> 0, items |-> 1, queued |-> 0, running |-> TRUE], records |-> {}, replies |-> {}],
    [action |-> "Arrive", from |-> "n2", node |-> "n4", number |-> 1, packets |-> {}, records |-> {}, replies |-> {}],
    [action |-> "Process", from |-> "n2", node |-> "n4", number |-> 1, packets |-> {[attempt |-> [base |-> 0, number |-> 1], body |-> [key |-> 1, offset |-> 1, pairs |-> 0, side |-> "right"], number |-> 1, to |-> "n5", type |-> "data"]}, post |-> [attempt |-> 1, blocked |-> 0, epoch |-> 0, items |-> 1, queued |-> 0, running |-> TRUE], records |-> {}, replies |-> {}],
    [action |-> "Arrive", from |-> "n4", node |-> "n5", number |-> 1, packets |-> {}, records |-> {}, replies |-> {}],
    [action |-> "Process", from |-> "n4", node |-> "n5", number |-> 1, packets |-> {}, post |-> [attempt |-> 1, blocked |-> 0, epoch |-> 0, items |-> 1, queued |-> 0, running |-> TRUE], records |-> {}, replies |-> {}],
    [action |-> "Trigger", node |-> "n1", packets |-> {[attempt |-> [base |-> 0, number |-> 1], body |-> [barrier |-> 1], number |-> 1, to |-> "n3", type |-> "data"], [attempt |-> [base |-> 0, number |-> 1], body |-> [barrier |-> 1], number |-> 2, to |-> "n2", type |-> "data"]}, post |-> [attempt |-> 1, blocked |-> 0, epoch |-> 1, items |-> 1, queued |-> 0, running |-> TRUE], records |-> {}, replies |-> {}],
    [action |-> "QueueBarrier", from |-> "n1", node |-> "n2", number |-> 1, packets |-> {}, records |-> {}, replies |-> {}]
>>

\* TLC evaluates a definition once, but the replacement of a constant at each use.
RecordedTrace == Records
RecordedSource == "n1"
RecordedMapper == {"n2", "n3"}
RecordedTurn == [n2 |-> 0, n3 |-> 1]
RecordedJoin == "n4"
RecordedSink == "n5"
RecordedBarriers == "aligned"
RecordedKeys == 3
====
