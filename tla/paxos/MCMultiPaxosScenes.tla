------------------------- MODULE MCMultiPaxosScenes --------------------------
(***************************************************************************)
(* Scenes for the rules of Multi-Paxos that only models of millions of     *)
(* states would get to by themselves.                                      *)
(***************************************************************************)
EXTENDS MCMultiPaxosBounds

Opens == Init /\ spent = [Nothing EXCEPT !.cue = 1]

ForSlot(i) == {m \in Sent("Accept") : m.first = i}

\* s1 has slot 1 chosen with s2, and replaces it by a snapshot. s3 has missed that slot, and votes for slot 2.
BehindNext ==
    \/ Cue(1) /\ Prepare(s1, 1)
    \/ Cue(2) /\ \E m \in Sent("Prepare") : Promise(s2, m)
    \/ Cue(3) /\ \E m \in Sent("Promise") : HandlePromise(s1, m)
    \/ Cue(4) /\ BecomeLeader(s1)
    \/ Cue(5) /\ Propose(s1, <<"c1">>)
    \/ Cue(6) /\ \E m \in ForSlot(1) : Accept(s2, m)
    \/ Cue(7) /\ \E m \in Sent("Accepted") : HandleAccepted(s1, m)
    \/ Cue(8) /\ Choose(s1, 1)
    \/ Cue(9) /\ TakeSnapshot(s1, 1)
    \/ Cue(10) /\ Propose(s1, <<"c1">>)
    \/ Cue(11) /\ \E m \in ForSlot(2) : Accept(s3, m)
    \/ Cue(12) /\ SendInstall(s1)
    \/ LastCue(13) /\ Prepare(s2, 2)

BehindSpec == Opens /\ [][BehindNext \/ MCNext]_mcvars

\* s1 proposes for two slots, and nobody hears of it but s3, of the second one. s2 begins ballot 2.
HoleNext ==
    \/ Cue(1) /\ Prepare(s1, 1)
    \/ Cue(2) /\ \E m \in Sent("Prepare") : Promise(s3, m)
    \/ Cue(3) /\ \E m \in Sent("Promise") : HandlePromise(s1, m)
    \/ Cue(4) /\ BecomeLeader(s1)
    \/ Cue(5) /\ Propose(s1, <<"c1">>)
    \/ Cue(6) /\ Propose(s1, <<"c1">>)
    \/ Cue(7) /\ \E m \in ForSlot(2) : Accept(s3, m)
    \/ Cue(8) /\ Prepare(s2, 2)
    \/ LastCue(9) /\ \E m \in Sent("Prepare") : Promise(s3, m)

HoleSpec == Opens /\ [][HoleNext \/ MCNext]_mcvars

\* For Active.
AllButS1 == {s2, s3}
==============================================================================
