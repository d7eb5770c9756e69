-------------------------------- MODULE MCPaxos --------------------------------
(* Paxos for the model checkers: bounds, witnesses, seeded bugs (see       *)
(* ../README.md for what these are).                                       *)
EXTENDS Paxos, TLC

\* Two of three: the three majorities.
MCQuorum == {Q \in SUBSET Acceptor : \E a \in Acceptor : Q = Acceptor \ {a}}
\* Flexible: all must promise, and any one may choose.
All == {Acceptor}
Anyone == {{a} : a \in Acceptor}
Ballots2 == 0..1
Ballots3 == 0..2
Symmetric == Permutations(Acceptor)

------------------------------------------------------------------------------
WitChosen == V!chosen = {}

\* One value is chosen in two ballots: the second could not but propose it.
WitChosenAgain == ~\E v \in Value : V!ChosenAt(0, v) /\ V!ChosenAt(1, v)

\* Ballot 0 fails to choose what was voted for in it, and ballot 1 chooses something else.
WitOverruled ==
    ~\E a \in Acceptor, v, w \in Value :
        /\ v # w
        /\ V!VotedFor(a, 0, v)
        /\ V!ChosenAt(1, w)

------------------------------------------------------------------------------
\* Acceptors forget that they promised: they accept what comes.
BugForgetPromise(a, b) == TRUE

\* The proposer takes any reported vote, not the latest; with two ballots that
\* cannot do harm, so there are three.
BugAnyVote(answers, v) ==
    LET voted == {m \in answers : m.mbal >= 0}
    IN  voted = {} \/ \E m \in voted : m.mval = v

\* The proposer does not look at the votes at all.
BugIgnoreVotes(answers, v) == TRUE

------------------------------------------------------------------------------
(* The default model, which catches the bugs of a lecture. Ballots 0 and 1 *)
(* run freely. Only a third ballot can be told of votes for two values, so *)
(* ballot 2 may begin when the first two have proposed different ones.     *)

\* An acceptor remembers the latest vote that it has sent, and has promised at least the ballot of that vote.
LatestVoteIsKept ==
    \A a \in Acceptor : /\ maxVBal[a] <= maxBal[a]
                        /\ \A vote \in votes[a] : vote[1] < maxVBal[a] \/ vote = <<maxVBal[a], maxVal[a]>>

Promisers(b) == {m.acc : m \in Promises(Acceptor, b)}
Proposed(b)  == {m.val : m \in {m \in msgs : m.type = "2a" /\ m.bal = b}}

\* Acceptors are alike, and so are values. So one pair of quorums and one order of the values stand for all.
IsContested == /\ Promisers(0) = {"a1", "a2"} /\ Proposed(0) = {"x"}
               /\ Promisers(1) = {"a2", "a3"} /\ Proposed(1) = {"y"}

\* An action constraint, so that the model runs the spec's own Next, with any action that somebody adds to it.
LectureBounds == [type |-> "1a", bal |-> 2] \in msgs' \ msgs => IsContested
==============================================================================
