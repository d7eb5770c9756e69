------------------------- MODULE MCChandyLamportRich -------------------------
(* Models with more money, and with more channels into one process.        *)
EXTENDS MCChandyLamport

\* Two payments can be in one channel.
TwoEach == [p \in Server |-> 2]

\* s1 has two inputs and two outputs.
Star == Pair \cup {Link(s1, s3), Link(s3, s1)}

\* s1 begins the snapshot, and s3 pays it an amount of 2. The collector waits until all have reported.
StarNext ==
    \/ MCBegin(s1)
    \/ Paid < Payments /\ Send(s3, s1, 2) /\ Remember
    \/ \E p \in Server : \/ MCReceive(p) \/ MCTakeMarker(p) \/ MCRecord(p) \/ MCReport(p)
                         \/ (\A q \in Server : reported[q] > 0) /\ MCCollect(p)

StarSpec == Init /\ were = {Start} /\ [][StarNext]_mcvars
==============================================================================
