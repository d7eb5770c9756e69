------------------------- MODULE MCChandyLamportRules -------------------------
(* The facts on which the properties of ChandyLamport rest. They hold at   *)
(* each moment, and not only of complete snapshots.                        *)
EXTENDS MCChandyLamportRich

Only(type, s) == SelectSeq(s, LAMBDA m : m.type = type)

\* All money is in a balance or in a channel, and no balance is negative.
MoneyIsKept == /\ \A p \in Server : balance[p] >= 0
               /\ Sum(balance, Server) + Sum([c \in Channel |-> Amount(Only("money", chan[c.from][c.to]))], Channel) = Sum(Start, Server)

\* Each payment that was sent is received or on its way.
PaymentsAreCounted == \A p, q \in Server : sent[p][q] = received[q][p] + Len(Only("money", chan[p][q]))

\* For each snapshot that its sender has recorded, a channel has one marker, until the receiver takes it.
OneMarkerEach == \A c \in Channel :
    Colour(c.from) = Len(Only("marker", chan[c.from][c.to])) + Cardinality({k \in 1..Colour(c.to) : parts[c.to][k].white[c.from] # -1})

\* A process reports only what it has recorded, and a new snapshot begins only when some process has reported the one before.
SnapshotsAreInTurn == \A p \in Server : reported[p] <= Colour(p) /\ \E q \in Server : Colour(p) <= reported[q] + 1

\* A part that was reported never changes.
ReportsAreFinal == [][\A p \in Server : \A k \in 1..reported[p] : parts'[p][k] = parts[p][k]]_mcvars

------------------------------------------------------------------------------
(* s1 begins two snapshots, and s2 pays it. The collector waits for all.   *)
TwiceNext == \/ MCBegin(s1)
             \/ \E p \in Server : (Pay(s2, p) /\ Remember) \/ MCReceive(p) \/ MCTakeMarker(p) \/ MCRecord(p) \/ MCReport(p)
             \/ (\A q \in Server : reported[q] = Snapshots) /\ \E p \in Server : MCCollect(p)
TwiceSpec == Init /\ were = {Start} /\ [][TwiceNext]_mcvars /\ WF_mcvars(TwiceNext)

\* Each snapshot is completed, also one whose parts are collected after those of a later one.
AllComplete == <>(Complete = 1..Snapshots)

------------------------------------------------------------------------------
\* This witness must fail: a payment that was sent after a cut is received, so ConsistentCut has something to check.
WitRed == \A q \in Server : reddest[q] = 0
==============================================================================
