------------------------- MODULE MCPaxosCommitRules --------------------------
(* Two invariants of Paxos, and scenes in which the participants stay silent, so that leaders have to decide for them. *)
EXTENDS PaxosCommit

\* An acceptor that has voted in a ballot has also left all earlier ballots.
VotesArePromises == \A a \in Acceptor, r \in RM : accepted[a][r].bal <= promised[a]

\* When a leader proposes, a quorum has left all earlier ballots, so these can choose nothing that it has not heard of.
EarlierBallotsAreClosed == \A m \in msgs : m.type = "2a" => \E Q \in Quorum : \A a \in Q : promised[a] >= m.bal

------------------------------------------------------------------------------
\* Leaders collect promises and propose.
ProposeNext == \E b \in Later : Propose(b) \/ \E a \in Acceptor : StartBallot(a, b) \/ Promise(a, b)
ProposeSpec == Init /\ [][ProposeNext]_vars

\* Acceptors also vote.
VoteSpec == Init /\ [][ProposeNext \/ \E a \in Acceptor : AcceptNext(a)]_vars
==============================================================================
