---------------------------- MODULE MCChainScenes ----------------------------
(***************************************************************************)
(* Scenes for the rules of chain replication that need several epochs, or  *)
(* several reads. edits.toml names the wrong edits that each one notices.  *)
(***************************************************************************)
EXTENDS MCChainBounds

Opens == Init /\ spent = [Nothing EXCEPT !.cue = 1]

\* s2 joins s1 and takes its place. s1 does not know, takes the call b, and sends a state with it. s2 answers the call a. Then s1 is
\* to join s2, and all that was sent for the first join is still under way.
RejoinNext ==
    \/ Cue(1) /\ Admit(s2)
    \/ Cue(2) /\ Configure(s1, 2)
    \/ Cue(3) /\ Configure(s2, 2)
    \/ Cue(4) /\ SendState(s1)
    \/ Cue(5) /\ HandleState(s2, 0, 0)
    \/ Cue(6) /\ SendAck(s2)
    \/ Cue(7) /\ HandOver(s1)
    \/ Cue(8) /\ SendJoined(s1)
    \/ Cue(9) /\ Promote
    \/ Cue(10) /\ Exclude({s1})
    \/ Cue(11) /\ ClientRequest(s1, b)
    \/ Cue(12) /\ SendState(s1)
    \/ Cue(13) /\ Admit(s1)
    \/ Cue(14) /\ Configure(s2, 5)
    \/ Cue(15) /\ ClientRequest(s2, a)
    \/ Cue(16) /\ Commit(s2, 1)
    \/ LastCue(17) /\ Configure(s1, 5)

RejoinSpec == Opens /\ [][RejoinNext \/ MCNext]_mcvars

\* s1 has handed over to s2, and s2 is taken for dead before it becomes the tail.
AbandonedNext ==
    \/ Cue(1) /\ Admit(s2)
    \/ Cue(2) /\ Configure(s1, 2)
    \/ Cue(3) /\ Configure(s2, 2)
    \/ Cue(4) /\ SendState(s1)
    \/ Cue(5) /\ HandleState(s2, 0, 0)
    \/ Cue(6) /\ SendAck(s2)
    \/ Cue(7) /\ HandOver(s1)
    \/ LastCue(8) /\ Exclude({s2})

AbandonedSpec == Opens /\ [][AbandonedNext \/ MCNext]_mcvars /\ WF_mcvars(AbandonedNext \/ MCNext)

\* s2 is to join s1, which sends it a state before a call and one after it.
TwoStatesNext ==
    \/ Cue(1) /\ Admit(s2)
    \/ Cue(2) /\ Configure(s1, 2)
    \/ Cue(3) /\ Configure(s2, 2)
    \/ Cue(4) /\ SendState(s1)
    \/ Cue(5) /\ ClientRequest(s1, a)
    \/ LastCue(6) /\ SendState(s1)

TwoStatesSpec == Opens /\ [][TwoStatesNext \/ MCNext]_mcvars

\* The master confirms a read of the tail s2, and then takes s2 for dead.
ConfirmedNext ==
    \/ Cue(1) /\ AskRead(s2, 0)
    \/ Cue(2) /\ AskMaster(s2)
    \/ Cue(3) /\ Confirm(s2)
    \/ Cue(4) /\ Exclude({s2})
    \/ LastCue(5) /\ Configure(s1, 2)

ConfirmedSpec == Opens /\ [][ConfirmedNext \/ MCNext]_mcvars

\* The master has not heard of the disk of s2 yet, and s2 may lose that disk at any moment of its join.
UnnamedSpec == InitWith({s2}) /\ spent = Nothing /\ [][MCNext]_mcvars

\* For MayWipe.
IsS2(s) == s = s2
==============================================================================
