---------------------------- MODULE MCPaxosCommit ----------------------------
(* PaxosCommit for the model checkers: witnesses and seeded bugs. *)
EXTENDS MCPaxosCommitRules

WitCommits == \A r \in RM : rmState[r] # "committed"

\* A later ballot finishes what the votes of ballot 0 began.
WitFinishedByAnother ==
    ~( /\ [type |-> "Commit"] \in msgs
       /\ \A r \in RM : \E a \in Acceptor : Taken(1, r, "prepared", a) \in msgs )

\* A later ballot aborts one that had voted yes: nobody had its vote.
WitAbortsASilentOne == ~(\E r \in RM : rmState[r] = "aborted" /\ Proposal(0, r, "prepared") \in msgs)

------------------------------------------------------------------------------
\* The leader proposes "aborted" whatever acceptors have taken.
BugIgnoresVotes(S, r) == "aborted"

\* Acceptors take whatever comes.
BugForgetsPromise(a, b) == TRUE

\* A leader that crashed, or has forgotten what it led, begins its ballot again: promises of the first time count, too.
BugBegunAgain(a, b) == b >= promised[a]

\* One vote is enough.
BugOneVote == \E r \in RM : IsChosen(r, "prepared")

------------------------------------------------------------------------------
(* The default model, which catches the bugs of a lecture. It has two      *)
(* participants, three acceptors and two leaders. The instances are alike, *)
(* so that of r1 runs freely, and that of r2 takes only a few courses.     *)

Takers(b, r) == {a \in Acceptor : \E v \in Value : Taken(b, r, v, a) \in msgs}

IsUndisturbed == \A b \in Later : ~IsBegun(b)

\* r2 votes first or never. Its vote goes to a1, and then to a2.
MayVote(r) == r = "r1" \/ (rmState["r1"] = "working" /\ IsUndisturbed)

\* A leader's proposal for r2 is taken only where r2 is silent and the yes of r1 is chosen.
MayTake(a, m) ==
    \/ m.of = "r1"
    \/ m.bal = 0 /\ MayVote("r2") /\ (a = "a1" \/ (a = "a2" /\ "a1" \in Takers(0, "r2")))
    \/ m.bal > 0 /\ rmState["r1"] = "prepared" /\ rmState["r2"] = "working" /\ Takers(0, "r1") = {"a1", "a2"}

\* The first leader begins if r2 is silent, or its yes is chosen. The second one may meet two values in the instance of r1.
MayBegin(b) ==
    IF b = 1 THEN rmState["r2"] = "working" \/ IsChosen("r2", "prepared")
    ELSE IsBegun(1) /\ IsChosen("r2", "prepared") /\ rmState["r1"] = "prepared" /\ Takers(0, "r1") = {"a3"}

\* An action constraint, so that the model runs the spec's own Next, with any action that somebody adds to it.
LectureBounds ==
    \A m \in msgs' \ msgs : /\ m.type = "2a" /\ m.bal = 0 => MayVote(m.of)
                            /\ m.type = "2b" => MayTake(m.acc, m)
                            /\ m.type = "1a" => MayBegin(m.bal)

\* Each decision rests on votes that a majority took in one ballot. Votes of different ballots do not add up.
HasMajority(r, v) == \E b \in Ballots : 2 * Cardinality({a \in Acceptor : Taken(b, r, v, a) \in msgs}) > Cardinality(Acceptor)

\* A participant's own no suffices for an abort, because no ballot can then choose its yes.
DecisionsHaveMajorities == /\ [type |-> "Commit"] \in msgs => \A r \in RM : HasMajority(r, "prepared")
                           /\ [type |-> "Abort"] \in msgs => \E r \in RM : HasMajority(r, "aborted") \/ Proposal(0, r, "aborted") \in msgs

\* Half of the acceptors are no quorum. Three acceptors cannot show that, so this asks the spec about four, in the initial state.
Four == INSTANCE PaxosCommit WITH Acceptor <- 1..4
HalfIsNoQuorum == msgs = {} => {1, 2} \notin Four!Quorum
==============================================================================
