---------------------------- MODULE MCChainGrows -----------------------------
(* A chain that grows twice. Each server learns of a new configuration     *)
(* before anything else happens.                                           *)
EXTENDS MCChainBounds

\* An update goes only to a successor that lacks it, and an acknowledgement only to a predecessor that waits for it.
IsBehind(s) == Successor(s) # None /\ Len(hist[Successor(s)]) < Len(hist[s])
IsAwaited(s) == IsJoining(s) \/ (Predecessor(s) # None /\ acked[Predecessor(s)] < acked[s])

\* s2 joins at any time, and s3 when the head knows the call to be answered.
JoinsNext ==
    \/ MCAdmit(s2) \/ MCPromote
    \/ IsMember(s2) /\ acked[s1] > 0 /\ MCAdmit(s3)
    \/ \E s \in Server :
        \/ MCClientRequest(s) \/ MCHandleUpdate(s) \/ MCCommit(s) \/ MCHandleAck(s) \/ MCLearnHas(s)
        \/ MCSendState(s) \/ MCHandleState(s) \/ MCHandOver(s) \/ MCSendJoined(s)
        \/ IsBehind(s) /\ MCSendUpdate(s)
        \/ IsAwaited(s) /\ MCSendAck(s)

GrowsNext == IF epoch[s1] < Latest THEN MCConfigure(s1)
             ELSE IF epoch[s2] < Latest THEN MCConfigure(s2)
             ELSE IF epoch[s3] < Latest THEN MCConfigure(s3)
             ELSE JoinsNext

GrowsSpec == MCInit /\ [][GrowsNext]_mcvars
==============================================================================
