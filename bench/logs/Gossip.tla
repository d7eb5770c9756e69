---- MODULE Gossip ----
\* Nodes send each other their sums. scripts/bench-logs writes logs of this spec.
EXTENDS Naturals
CONSTANT Node
VARIABLES sent, sum, net

Init == sent = [n \in Node |-> 0] /\ sum = [n \in Node |-> 1] /\ net = {}

Send(node, to) ==
    /\ sent' = [sent EXCEPT ![node] = @ + 1]
    /\ net' = net \cup {[from |-> node, to |-> to, seq |-> sent[node] + 1, sum |-> sum[node]]}
    /\ UNCHANGED sum

Receive(node, m) ==
    /\ m.to = node
    /\ sum' = [sum EXCEPT ![node] = (@ + m.sum) % 1009]
    /\ net' = net \ {m}
    /\ UNCHANGED sent

Next == \E node \in Node : (\E to \in Node : Send(node, to)) \/ \E m \in net : Receive(node, m)
====
