------------------------------ MODULE MCBracha ------------------------------
(* Bracha for the model checkers: one broadcast of n1 with two possible    *)
(* values, witnesses and seeded bugs (../README.md explains these).        *)
EXTENDS Bracha

OneBroadcast == [sender : {"n1"}, number : {1}, value : {"x", "y"}]
TwoNumbers == [sender : {"n1"}, number : {1, 2}, value : {"x"}]
TwoSenders == [sender : {"n1", "n2"}, number : {1}, value : {"x"}]

LiveSpec == Spec /\ WF_vars(Next)

\* This witness must fail: a server delivers another value than it has echoed.
WitOtherValue == \A s \in Correct : \A c \in delivered[s], d \in echoed[s] : c = d

\* This quorum is right only if N = 3F + 1.
BugTwoFPlusOne == 2 * F + 1

\* The liars alone can make a server ready.
BugOnlyF == F

\* For the cfg without a name. A bounded model ends somewhere, and TLC would call that a deadlock.
EndlessSpec == Init /\ [][Next \/ UNCHANGED vars]_vars
==============================================================================
