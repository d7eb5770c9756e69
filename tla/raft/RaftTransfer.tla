---------------------------- MODULE RaftTransfer -----------------------------
(***************************************************************************)
(* Leadership transfer (D§3.10).                                           *)
(*                                                                         *)
(* The successor campaigns at once, without pre-votes, and no promise      *)
(* binds its voters. TimeoutNow may arrive at any later time, so its       *)
(* sender does without leases for the rest of its term. The code first     *)
(* lets the successor catch up, which only helps it to win.                *)
(***************************************************************************)
EXTENDS RaftRejoin

SendTimeoutNow(s, to) ==
    /\ role[s] = "leader"
    /\ to \in Voters(LatestMembers(s)) \ {s}
    /\ leadership' = [leadership EXCEPT ![s].renounced = TRUE]
    /\ Send({[type |-> "TimeoutNow", term |-> currentTerm[s], from |-> s, to |-> to]})
    /\ UNCHANGED <<durable, role, leader, votes, commitIndex, ghosts>>
    /\ NothingBeyond(s)

HandleTimeoutNow(s, m) ==
    /\ m.to = s /\ m.term = currentTerm[s]
    /\ role[s] # "leader" /\ MayCampaign(s)
    /\ currentTerm' = [currentTerm EXCEPT ![s] = @ + 1]
    /\ votedFor' = [votedFor EXCEPT ![s] = s]
    /\ role' = [role EXCEPT ![s] = "candidate"]
    /\ leader' = [leader EXCEPT ![s] = Nil]
    /\ votes' = [votes EXCEPT ![s] = {s}]
    /\ Send({RequestVote(s, currentTerm[s] + 1) @@ [successor |-> TRUE]})
    /\ UNCHANGED <<log, commitIndex, leadership, ghosts>>
    /\ NothingBeyond(s)

TransferNext(s) == \/ \E to \in Server : SendTimeoutNow(s, to)
                   \/ \E m \in Inbox(s, "TimeoutNow") : HandleTimeoutNow(s, m)
==============================================================================
