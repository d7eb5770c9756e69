---------------------------- MODULE MCCraqScenes -----------------------------
(***************************************************************************)
(* A scene for the rule of CRAQ that needs three servers and two epochs.   *)
(***************************************************************************)
EXTENDS MCCraqBounds

\* The tail s3 is taken for dead, and does not know. The new tail s2 answers a write, which is still dirty at s1.
TwoTailsNext ==
    \/ Cue(1) /\ Chain!Exclude({s3}) /\ UNCHANGED craq
    \/ Cue(2) /\ Chain!Configure(s1, 2) /\ UNCHANGED craq
    \/ Cue(3) /\ Chain!Configure(s2, 2) /\ UNCHANGED craq
    \/ Cue(4) /\ Chain!ClientRequest(s1, x1) /\ UNCHANGED craq
    \/ Cue(5) /\ Chain!SendUpdate(s1, 1) /\ UNCHANGED craq
    \/ Cue(6) /\ Chain!HandleUpdate(s2, 1) /\ UNCHANGED craq
    \/ LastCue(7) /\ Chain!Commit(s2, 1) /\ UNCHANGED craq

TwoTailsSpec == Init /\ spent = [Nothing EXCEPT !.cue = 1] /\ [][TwoTailsNext \/ MCNext]_mcvars

\* For Active. Any server may tell its version all the same.
OnlyS1 == {s1}
==============================================================================
