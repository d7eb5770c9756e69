---- MODULE CounterTrace ----
\* Covers a journal's counter and messages, but not its log. `reached` is too large for a screen.
EXTENDS Naturals, Sequences
CONSTANTS Server, Trace
VARIABLES l, up, msgs, count, reached

Init == /\ up = {} /\ msgs = {} /\ count = [s \in Server |-> 0]
        /\ reached = [s \in Server |-> [n \in 0..99 |-> n = 0]]

Follows(s, n) == {p \in 0..99 : reached[s][p] /\ p + 1 = n} # {}

Count(s, n) == /\ Follows(s, n)
               /\ count' = [count EXCEPT ![s] = n] /\ reached' = [reached EXCEPT ![s][n] = TRUE]
               /\ UNCHANGED <<up, msgs>>

TraceAction(e) ==
    \/ e.action = "Count" /\ Count(e.node, e.n)
    \* The value 100 + n acknowledges the count n.
    \/ e.action = "Tell" /\ e.node \in up /\ e.n <= 100 + count[e.node]
                         /\ msgs' = msgs \cup {e.n} /\ UNCHANGED <<up, count, reached>>
    \/ e.action = "Hear" /\ e.n \in msgs /\ UNCHANGED <<up, msgs, count, reached>>
    \/ e.action = "Restart" /\ up' = up \cup {e.node} /\ UNCHANGED <<msgs, count, reached>>
    \/ e.action = "Crash" /\ e.node \in up /\ up' = up \ {e.node} /\ UNCHANGED <<msgs, count, reached>>

TraceNext == /\ l <= Len(Trace) /\ l' = l + 1 /\ TraceAction(Trace[l])
             /\ "post" \in DOMAIN Trace[l] => count'[Trace[l].node] = Trace[l].post

TraceSpec == l = 1 /\ Init /\ [][TraceNext]_<<l, up, msgs, count, reached>>
====
