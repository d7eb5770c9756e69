---------------------------- MODULE MCVotingRules ----------------------------
(* A further invariant of Voting, and a witness that its rule for safe     *)
(* values is not too strict.                                               *)
EXTENDS MCVoting

\* A vote is also a promise: an acceptor never votes in a ballot before one in which it has voted.
VotesArePromises == \A a \in Acceptor : \A vote \in votes[a] : vote[1] <= maxBal[a]

\* A witness, which must fail: all acceptors vote for one value in every ballot.
WitUnanimous == ~\E v \in Value : \A a \in Acceptor, b \in Ballot : VotedFor(a, b, v)
==============================================================================
