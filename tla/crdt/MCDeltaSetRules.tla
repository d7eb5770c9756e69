--------------------------- MODULE MCDeltaSetRules ---------------------------
(* What acknowledgements mean, and which deltas a replica remembers.       *)
EXTENDS MCDeltaSet

OnlyR1Sends(r) == IF r = r1 THEN {r2} ELSE {}

\* Nobody acknowledges a version that does not exist, and a peer that has acknowledged the latest one has all of its updates.
AcksAreTrue == \A r, t \in Replica : /\ acked[r][t] <= version[r]
                                     /\ acked[r][t] = version[r] => Covers(updates[t], updates[r])

Unacknowledged(r) == {v \in 1..version[r] : \E t \in Replica \ {r} : acked[r][t] < v}

\* Until somebody restarts, a replica remembers exactly as many deltas as some peer has yet to acknowledge.
BufferIsExact == restarts = 0 => \A r \in Replica : Len(deltas[r]) = Cardinality(Unacknowledged(r))

\* A witness, which must fail: a replica has lost the interval for a peer, and the peer answers its probe.
WitProbeAnswered == ~\E m \in msgs : m.type = "Joined" /\ m.upTo = 0 /\ First(m.to, m.from) < 1
==============================================================================
