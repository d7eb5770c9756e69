---------------------------- MODULE MCPaxosRules -----------------------------
(* A scene for the rule that a proposer takes the latest vote, which only  *)
(* matters from the third ballot on.                                       *)
EXTENDS MCPaxos

Promised(a, b) == [type |-> "1b", acc |-> a, bal |-> b, mbal |-> -1, mval |-> None]
Voted(a, b, v) == [type |-> "2b", acc |-> a, bal |-> b, val |-> v]

\* Acceptor 1 has voted for x in ballot 0. Acceptors 2 and 3 have chosen y in ballot 1.
Split ==
    /\ maxBal = <<0, 1, 1>> /\ maxVBal = <<0, 1, 1>> /\ maxVal = <<"x", "y", "y">>
    /\ msgs = {[type |-> "1a", bal |-> 0], Promised(1, 0), Promised(2, 0), [type |-> "2a", bal |-> 0, val |-> "x"], Voted(1, 0, "x"),
               [type |-> "1a", bal |-> 1], Promised(2, 1), Promised(3, 1), [type |-> "2a", bal |-> 1, val |-> "y"], Voted(2, 1, "y"),
               Voted(3, 1, "y")}

SplitSpec == Split /\ [][Next]_vars
==============================================================================
