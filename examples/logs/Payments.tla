---- MODULE Payments ----
\* Two-phase commit of one payment after another. Each bank pays the amount, or none does.
EXTENDS Integers
CONSTANT Bank
VARIABLES round, votes, balance, net

Init == round = 0 /\ votes = {} /\ balance = [b \in Bank |-> 100] /\ net = {}

Propose(amount) ==
    /\ round' = round + 1
    /\ votes' = {}
    /\ net' = net \cup {[type |-> "prepare", to |-> b, round |-> round + 1, amount |-> amount] : b \in Bank}
    /\ UNCHANGED balance

Vote(node, m, yes) ==
    /\ m.type = "prepare" /\ m.to = node
    /\ yes => balance[node] >= m.amount
    /\ net' = (net \ {m}) \cup {[type |-> "vote", from |-> node, round |-> m.round, amount |-> m.amount, yes |-> yes]}
    /\ UNCHANGED <<round, votes, balance>>

Count(m) ==
    /\ m.type = "vote" /\ m.round = round
    /\ votes' = votes \cup {m}
    /\ net' = net \ {m}
    /\ UNCHANGED <<round, balance>>

Decide(outcome) ==
    /\ {v.from : v \in votes} = Bank
    /\ outcome = "commit" => \A v \in votes : v.yes
    /\ votes' = {}
    /\ net' = net \cup {[type |-> outcome, to |-> v.from, round |-> round, amount |-> v.amount] : v \in votes}
    /\ UNCHANGED <<round, balance>>

Finish(node, m) ==
    /\ m.type \in {"commit", "abort"} /\ m.to = node
    /\ balance' = [balance EXCEPT ![node] = IF m.type = "commit" THEN @ - m.amount ELSE @]
    /\ net' = net \ {m}
    /\ UNCHANGED <<round, votes>>

Next == \/ \E amount \in Int : Propose(amount)
        \/ \E outcome \in {"commit", "abort"} : Decide(outcome)
        \/ \E m \in net : \/ Count(m)
                          \/ \E node \in Bank : Finish(node, m) \/ \E yes \in BOOLEAN : Vote(node, m, yes)
====
