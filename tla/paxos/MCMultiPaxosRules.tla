-------------------------- MODULE MCMultiPaxosRules --------------------------
(***************************************************************************)
(* The facts on which the proof of Multi-Paxos rests, and scripts that put *)
(* them to the test. A wrong step breaks one of these facts at once, long  *)
(* before two values are chosen. So a model follows a script, and may      *)
(* leave it anywhere by one last step, which is any step of Next.          *)
(*                                                                         *)
(* The facts look at all messages that were ever sent, so a model that     *)
(* checks them must begin with Init.                                       *)
(***************************************************************************)
EXTENDS MCMultiPaxosReconfig

Owners(b)   == {m.from : m \in {m \in Sent("Prepare") : m.ballot = b}}
Backers(b)  == Owners(b) \cup {m.from : m \in {m \in Sent("Promise") : m.ballot = b}}
Value(m, i) == m.values[i - m.first + 1]

\* The proposals [ballot, slot, value] that a quorum has voted for, or still may.
Choosable ==
    LET proposals == UNION {{[ballot |-> m.ballot, slot |-> i, value |-> Value(m, i)] : i \in Run(m.first, m.values)} :
                                m \in Sent("Accept")}
    IN  {p \in proposals : IsQuorum2(Deciders(p.slot), Voters(p.ballot, p.slot) \cup {s \in Server : promised[s] <= p.ballot})}

\* A ballot has one owner, and nobody else campaigns, leads or speaks as the leader in it.
BallotsAreOwned ==
    /\ \A s \in Server : role[s] # "follower" => Owners(promised[s]) = {s}
    /\ \A m \in msgs : m.type \in {"Prepare", "Accept", "Install"} => Owners(m.ballot) = {m.from}

\* Nobody proposes for an open slot without the promises of a quorum of those who decide it.
ProposersAreElected ==
    \A m \in Sent("Accept") : \A i \in Run(m.first, m.values) : i > m.chosen => IsQuorum1(Deciders(i), Backers(m.ballot))

\* P2b (§2.2): if a value is chosen or still may be, each later ballot proposes that value for the slot.
ProposalsAreSafe ==
    \A p \in Choosable : \A m \in Sent("Accept") :
        (m.ballot > p.ballot /\ p.slot \in Run(m.first, m.values)) => Value(m, p.slot) = p.value

\* While the acceptors stay the same, a leader has executed what an earlier ballot may choose, or was told that value and no other.
LeadersKnowThePast ==
    \A s \in Leaders : \A p \in Choosable :
        (p.ballot < promised[s] /\ p.slot > chosen[s]) =>
            /\ p.slot <= leadership[s].recovered
            /\ {v.value : v \in {v \in leadership[s].latest : v.slot = p.slot}} = {p.value}

\* A server counts only answers to its present ballot, and only votes for slots that are still open.
TalliesAreTrue ==
    \A s \in Server :
        /\ \A m \in answers[s] : m.ballot = promised[s]
        /\ \A v \in leadership[s].voted : v[1] \in Voters(promised[s], v[2]) /\ v[2] > chosen[s]

\* A leader executes a slot only if a quorum voted for it in the leader's own ballot, since followers take such a vote for the value.
LeadersCountVotes ==
    [][\A s \in Leaders : \A i \in (chosen[s] + 1)..chosen'[s] : IsQuorum2(Deciders(i), Voters(promised[s], i))]_vars

\* The last slot that a message says is chosen.
Announced ==
    Greatest({m.chosen : m \in Sent("Accept")} \cup {m.snapshot : m \in Sent("Install") \cup Sent("Promise")}, 0)

\* Only a leader finds out that a slot is chosen, and all others are told.
OthersAreTold == [][\A s \in Server \ Leaders : chosen'[s] > chosen[s] => chosen'[s] <= Announced]_vars

\* A follower asks to catch up only on a slot that was announced as chosen.
GapsAreChosen == \A m \in Sent("Accepted") : m.missing <= Announced

\* Only a crash undoes an execution: the server is then a follower, and is back at what its disk says.
OnlyCrashesUndo ==
    [][\A s \in Server : chosen'[s] < chosen[s] => (role'[s] = "follower" /\ chosen'[s] = known[s])]_vars

\* Each write of votes also records how far the server has executed, so a crash undoes only what it executed since.
ProgressRidesOnVotes == [][\A s \in Server : votes'[s] # votes[s] => known'[s] = chosen'[s]]_vars

------------------------------------------------------------------------------
(* The parts of the scripts. *)

Opening == Init /\ spent = [Nothing EXCEPT !.cue = 1]

\* No action follows this step.
Stray == spent.cue > 0 /\ Next /\ spent' = Nothing

\* Three cues from n on: s begins ballot b, and gets the promise of t.
Campaign(n, s, b, t) ==
    \/ Cue(n) /\ Prepare(s, b)
    \/ Cue(n + 1) /\ \E m \in Sent("Prepare") : m.ballot = b /\ Promise(t, m)
    \/ Cue(n + 2) /\ \E m \in Sent("Promise") : HandlePromise(s, m)

\* The messages of a type in the latest broadcast of s, for the run that begins at a slot.
Current(type, s, first) == {m \in Sent(type) : m.ballot = promised[s] /\ m.round = leadership[s].round /\ m.first = first}

Hears(t, s, first) == \E m \in Current("Accept", s, first) : m.chosen = chosen[s] /\ Accept(t, m)

\* Two cues from n on: t answers that broadcast, and s takes the answer.
Exchange(n, s, t, first) ==
    \/ Cue(n) /\ Hears(t, s, first)
    \/ Cue(n + 1) /\ \E m \in Current("Accepted", s, first) : HandleAccepted(s, m)

------------------------------------------------------------------------------
\* s2 overrules a vote of s1. Then s1 leads again, and must complete two slots before it answers a read.
Comeback ==
    \/ Campaign(1, s1, 1, s2)
    \/ Cue(4) /\ BecomeLeader(s1)
    \/ Cue(5) /\ Propose(s1, <<"c1", "c1">>)
    \/ Campaign(6, s2, 2, s3)
    \/ Cue(9) /\ BecomeLeader(s2)
    \/ Cue(10) /\ Propose(s2, <<"c2">>)
    \/ Exchange(11, s2, s3, 1)
    \/ Cue(13) /\ Choose(s2, 1)
    \/ Cue(14) /\ TakeSnapshot(s2, 1)
    \/ Cue(15) /\ SendInstall(s2)
    \/ Cue(16) /\ SendAccept(s2, 0, 0)
    \/ Cue(17) /\ StepDown(s1)
    \/ Cue(18) /\ Hears(s1, s2, 0)
    \/ Campaign(19, s1, 3, s3)
    \/ Cue(22) /\ BecomeLeader(s1)
    \/ Cue(23) /\ Propose(s1, <<"c2", "c1">>)
    \/ Cue(24) /\ AskRead(s1, "read")
    \/ Cue(25) /\ Heartbeat(s1)
    \/ Cue(26) /\ SendAccept(s1, 1, 2)
    \/ Exchange(27, s1, s3, 1)
    \/ Cue(29) /\ Choose(s1, 1)
    \/ Cue(30) /\ Choose(s1, 2)
    \/ Cue(31) /\ AnswerReads(s1)

\* s3 misses slot 1, and needs a snapshot of it to lead. s2 misses slots 2 and 3, says so, and gets them again; a crash costs it slot 1.
Lagging ==
    \/ Campaign(1, s1, 1, s2)
    \/ Cue(4) /\ BecomeLeader(s1)
    \/ Cue(5) /\ Propose(s1, <<"c1">>)
    \/ Exchange(6, s1, s2, 1)
    \/ Cue(8) /\ Propose(s1, <<"c2", "c2">>)
    \/ Cue(9) /\ AskRead(s1, "read")
    \/ Cue(10) /\ Choose(s1, 1)
    \/ Cue(11) /\ TakeSnapshot(s1, 1)
    \/ Cue(12) /\ StartRound(s1)
    \/ Cue(13) /\ SendAccept(s1, 2, 2)
    \/ Exchange(14, s1, s3, 2)
    \/ Cue(16) /\ Choose(s1, 3)
    \/ Cue(17) /\ AnswerReads(s1)
    \/ Cue(18) /\ SendAccept(s1, 0, 0)
    \/ Cue(19) /\ Hears(s2, s1, 0)
    \/ Cue(20) /\ \E m \in Current("Accept", s1, 0) : Learn(s2, m)
    \/ Cue(21) /\ Restart(s2)
    \/ Cue(22) /\ \E m \in Current("Accepted", s1, 0) : SendAccept(s1, m.missing, 2)
    \/ Cue(23) /\ Hears(s2, s1, 2)
    \/ Cue(24) /\ StepDown(s1)
    \/ Campaign(25, s3, 2, s1)
    \/ Cue(28) /\ \E m \in answers[s3] : InstallSnapshot(s3, m)
    \/ Cue(29) /\ BecomeLeader(s3)
    \/ Cue(30) /\ SendInstall(s3)
    \/ Cue(31) /\ \E m \in Sent("Install") : InstallSnapshot(s2, m)

\* s1 is a quorum alone. It asks for s2, crashes, and has that wish chosen in a second ballot. It needs a third one to win s2 over.
Alone ==
    \/ Cue(1) /\ Prepare(s1, 1)
    \/ Cue(2) /\ BecomeLeader(s1)
    \/ Cue(3) /\ Propose(s1, <<"to s2">>)
    \/ Cue(4) /\ Restart(s1)
    \/ Cue(5) /\ Prepare(s1, 2)
    \/ Cue(6) /\ BecomeLeader(s1)
    \/ Cue(7) /\ Propose(s1, <<"to s2">>)
    \/ Cue(8) /\ Choose(s1, 1)
    \/ Cue(9) /\ StepDown(s1)
    \/ Campaign(10, s1, 3, s2)
    \/ Cue(13) /\ BecomeLeader(s1)
    \/ Cue(14) /\ Propose(s1, <<NoOp>>)
    \/ Cue(15) /\ Choose(s1, 2)

\* s2 votes for slot 2 alone, and then leads with a gap in its votes.
Gap ==
    \/ Campaign(1, s1, 1, s2)
    \/ Cue(4) /\ BecomeLeader(s1)
    \/ Cue(5) /\ Propose(s1, <<"c1">>)
    \/ Cue(6) /\ Propose(s1, <<"c2">>)
    \/ Cue(7) /\ Hears(s2, s1, 2)
    \/ Campaign(8, s2, 2, s3)
    \/ Cue(11) /\ BecomeLeader(s2)

\* s1 is overruled before its first broadcast, and is then asked for a read.
Idle ==
    \/ Campaign(1, s1, 1, s2)
    \/ Cue(4) /\ BecomeLeader(s1)
    \/ Campaign(5, s2, 2, s3)
    \/ Cue(8) /\ BecomeLeader(s2)
    \/ Cue(9) /\ Propose(s2, <<"c1">>)
    \/ Exchange(10, s2, s3, 1)
    \/ Cue(12) /\ Choose(s2, 1)
    \/ Cue(13) /\ AskRead(s1, "read")

IdleSpec     == Opening /\ [][Idle \/ Stray]_mcvars
GapSpec      == Opening /\ [][Gap \/ Stray]_mcvars
ComebackSpec == Opening /\ [][Comeback \/ Stray]_mcvars
LaggingSpec  == Opening /\ [][Lagging \/ Stray]_mcvars
AloneSpec    == Opening /\ [][Alone \/ Stray]_mcvars

------------------------------------------------------------------------------
(* Witnesses: these must fail. All but the last keep to the scripts. *)

ComebackScript == Opening /\ [][Comeback]_mcvars
LaggingScript  == Opening /\ [][Lagging]_mcvars
AloneScript    == Opening /\ [][Alone]_mcvars

\* A leader whose own vote was overruled executes the other value, and has no read left to answer.
WitCameBack == ~(s1 \in Leaders /\ chosen[s1] = 2 /\ votes[s1][1].value = "c2" /\ leadership[s1].reads = {})

\* A server that lagged leads from a snapshot, and hands that on to a follower that has not promised its ballot.
WitCaughtUp == ~(s3 \in Leaders /\ snapshot[s2] = 1 /\ promised[s2] < promised[s3])

\* The former acceptor has executed the wish, and still decides the rest of the window alone, with a no-op.
WitWindowClosed == ~(decided = <<"to s2", NoOp>> /\ votes[s2] = <<>>)

\* Next lets a leader that has nothing to propose give a sign of life. A read without the log needs that.
WitSignOfLife == \A m \in Sent("Accept") : m.values # <<>>
==============================================================================
