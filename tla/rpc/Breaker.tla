------------------------------- MODULE Breaker -------------------------------
(***************************************************************************)
(* Circuit breakers, one for each link from a caller to a callee, with     *)
(* answers that come late or never. The code is in subjects/rpc/policies   *)
(* and subjects/rpc/src/breakers.rs.                                       *)
(*                                                                         *)
(* An attempt holds a ticket. When the circuit changes, all tickets that   *)
(* are out become late, and their outcomes no longer count.                *)
(***************************************************************************)
EXTENDS Naturals, FiniteSets

CONSTANTS
    Link,
    Ticket,
    Failures,    \* so many failures in a row open a breaker
    Probes       \* so many successes close a half-open one

VARIABLE breaker

Fresh(circuit, late) ==
    [circuit |-> circuit, failed |-> 0, sent |-> 0, passed |-> 0, current |-> {}, late |-> late]
Entered(b, circuit) == Fresh(circuit, b.late \cup b.current)

BreakerInit == breaker = [k \in Link |-> Fresh("Closed", {})]

Admits(b) == b.circuit = "Closed" \/ (b.circuit = "HalfOpen" /\ b.sent < Probes)

Admit(k, t) ==
    LET b == breaker[k]
    IN  /\ Admits(b)
        /\ t \notin b.current /\ t \notin b.late
        /\ breaker' = [breaker EXCEPT ![k] =
               [b EXCEPT !.current = @ \cup {t}, !.sent = IF b.circuit = "HalfOpen" THEN @ + 1 ELSE 0]]

Reject(k) == ~Admits(breaker[k]) /\ UNCHANGED breaker

Counted(b, ok) ==
    IF b.circuit = "Closed"
    THEN IF ok THEN [b EXCEPT !.failed = 0]
         ELSE IF b.failed + 1 < Failures THEN [b EXCEPT !.failed = @ + 1] ELSE Entered(b, "Open")
    ELSE IF ~ok THEN Entered(b, "Open")
         ELSE IF b.passed + 1 < Probes THEN [b EXCEPT !.passed = @ + 1] ELSE Entered(b, "Closed")

Report(k, t, ok) ==
    LET b == breaker[k]
    IN  /\ t \in b.current \cup b.late
        /\ breaker' = [breaker EXCEPT ![k] =
               IF t \in b.late THEN [b EXCEPT !.late = @ \ {t}]
                               ELSE Counted([b EXCEPT !.current = @ \ {t}], ok)]

(* The timer ends the time of an open breaker, or that of a missing probe. *)
Tick(k) ==
    LET b == breaker[k]
    IN  breaker' = [breaker EXCEPT ![k] =
            IF b.circuit = "Open" THEN Entered(b, "HalfOpen")
            ELSE IF b.passed < b.sent THEN Entered(b, "Open") ELSE b]

(* The caller of these links restarts.                                     *)
Reset(links) == breaker' = [k \in Link |-> IF k \in links THEN Fresh("Closed", {}) ELSE breaker[k]]

BreakerNext == \E k \in Link :
    \/ \E t \in Ticket : Admit(k, t)
    \/ Reject(k)
    \/ \E t \in Ticket, ok \in BOOLEAN : Report(k, t, ok)
    \/ Tick(k)
    \/ Reset({k})

BreakerSpec == BreakerInit /\ [][BreakerNext]_breaker

------------------------------------------------------------------------------
OpenSendsNothing == \A k \in Link : breaker[k].circuit = "Open" => breaker[k].current = {}

ProbesAreBounded == \A k \in Link : breaker[k].sent <= Probes

\* A late answer is not taken for that of a probe.
OnlyProbesCount == \A k \in Link :
    breaker[k].circuit = "HalfOpen" => breaker[k].passed + Cardinality(breaker[k].current) = breaker[k].sent

TripsInTime == \A k \in Link : breaker[k].failed < Failures

TicketsAreUnique == \A k \in Link : breaker[k].current \cap breaker[k].late = {}
==============================================================================
