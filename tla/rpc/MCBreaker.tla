------------------------------ MODULE MCBreaker ------------------------------
(* Breaker for the model checkers: fairness, and a witness.                *)
EXTENDS Breaker

CONSTANT k1

(* Only the timer is fair, so any answer may be lost.                      *)
LiveSpec == BreakerSpec /\ WF_breaker(Tick(k1))

NeverStuck == []<>Admits(breaker[k1])

(* Each attempt is answered, and the timer waits for the probes. The       *)
(* callee fails while the breaker is closed, and answers each probe well.  *)
CycleNext == \/ \E t \in Ticket : Admit(k1, t) \/ Report(k1, t, breaker[k1].circuit # "Closed")
             \/ breaker[k1].circuit = "Open" /\ Tick(k1)

CycleSpec == BreakerInit /\ [][CycleNext]_breaker /\ WF_breaker(CycleNext)

OpensAndCloses == []<>(breaker[k1].circuit = "Open") /\ []<>(breaker[k1].circuit = "Closed")

\* This holds only without restarts and lost probes.
NeverTooEarly ==
    [][/\ (breaker[k1].circuit = "Closed" /\ breaker'[k1].circuit # "Closed") => breaker[k1].failed + 1 = Failures
       /\ (breaker[k1].circuit # "Closed" /\ breaker'[k1].circuit = "Closed") => breaker[k1].passed + 1 = Probes]_breaker

(* The callee is down: each attempt fails, or its answer is lost.          *)
OutageNext == Tick(k1) \/ \E t \in Ticket : Admit(k1, t) \/ Report(k1, t, FALSE)

OutageSpec == BreakerInit /\ [][OutageNext]_breaker

\* A breaker that has opened shields the callee from all but probes for as long as the outage lasts.
ShieldsTheCallee == [][breaker[k1].circuit # "Closed" => breaker'[k1].circuit # "Closed"]_breaker

\* A probe is under way while an older attempt still is.
WitLateBesideProbe == ~(breaker[k1].sent > 0 /\ breaker[k1].late # {})
==============================================================================
