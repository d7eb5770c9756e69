------------------------------ MODULE MCBreaker ------------------------------
(* Breaker for the model checkers: fairness, and a witness.                *)
EXTENDS Breaker

CONSTANT k1

(* Only the timer is fair, so any answer may be lost.                      *)
LiveSpec == BreakerSpec /\ WF_breaker(Tick(k1))

NeverStuck == []<>Admits(breaker[k1])

\* A probe is under way while an older attempt still is.
WitLateBesideProbe == ~(breaker[k1].sent > 0 /\ breaker[k1].late # {})
==============================================================================
