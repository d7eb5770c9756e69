-------------------------- MODULE MCMultiPaxosTwice --------------------------
(* Models with two ballots from the constant Ballot, and with two reads    *)
(* that wait at once.                                                      *)
EXTENDS MCMultiPaxosBounds

\* Anybody begins any ballot, and may give it up.
BallotsNext == \E s \in Server : (BallotNext(s) /\ Free) \/ MCStepDown(s)

BallotsSpec == MCInit /\ [][BallotsNext]_mcvars

------------------------------------------------------------------------------
\* s3 confirms a read of the leader s1, and then makes s2 the leader. s1 has not answered yet, and may be asked for a second read.
DeposedNext ==
    \/ Cue(1) /\ Prepare(s1, 1)
    \/ Cue(2) /\ \E m \in Sent("Prepare") : Promise(s3, m)
    \/ Cue(3) /\ \E m \in Sent("Promise") : HandlePromise(s1, m)
    \/ Cue(4) /\ BecomeLeader(s1)
    \/ Cue(5) /\ AskRead(s1, "first")
    \/ Cue(6) /\ StartRound(s1)
    \/ Cue(7) /\ SendAccept(s1, 0, 0)
    \/ Cue(8) /\ \E m \in Sent("Accept") : Accept(s3, m)
    \/ Cue(9) /\ \E m \in Sent("Accepted") : HandleAccepted(s1, m)
    \/ Cue(10) /\ Prepare(s2, 2)
    \/ Cue(11) /\ \E m \in Sent("Prepare") : Promise(s3, m)
    \/ Cue(12) /\ \E m \in Sent("Promise") : HandlePromise(s2, m)
    \/ LastCue(13) /\ BecomeLeader(s2)
    \/ MCPropose(s2) \/ MCAccept(s3) \/ MCHandleAccepted(s2) \/ MCChoose(s2)
    \/ MCAskRead(s1) \/ MCStartRound(s1) \/ MCAnswerReads(s1)

DeposedSpec == Init /\ spent = [Nothing EXCEPT !.cue = 1] /\ [][DeposedNext]_mcvars
==============================================================================
