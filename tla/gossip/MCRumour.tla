------------------------------- MODULE MCRumour -------------------------------
(* Rumour for the model checkers: bounds, witnesses, seeded bugs (see      *)
(* ../README.md for what these are).                                       *)
EXTENDS Rumour

CONSTANT MostWrites
VARIABLE writes

all == <<database, hot, rumours, supplies, writes>>

OwnNumber == [s \in Server |-> s]

MCInit == Init /\ writes = 0

MCWrite(s) == /\ writes < MostWrites
              /\ writes' = writes + 1
              /\ \E k \in Key, value \in Value : Write(s, k, value)

(* What would change nothing is left out. *)
MCTell(s)         == (\E u \in hot[s] \ rumours : Tell(s, {u})) /\ UNCHANGED writes
MCHear(s)         == (\E u \in rumours : Hear(s, u)) /\ UNCHANGED writes
MCLoseInterest(s) == (\E u \in hot[s] : LoseInterest(s, u)) /\ UNCHANGED writes
MCSupply(s)       == (\E u \in database[s] \ supplies : Supply(s, {u})) /\ UNCHANGED writes
MCRepair(s)       == (\E u \in supplies : Repair(s, u)) /\ UNCHANGED writes
MCRestart(s)      == hot[s] # {} /\ Restart(s) /\ UNCHANGED writes

MCNext == \E s \in Server : \/ MCWrite(s) \/ MCTell(s) \/ MCHear(s) \/ MCLoseInterest(s)
                            \/ MCSupply(s) \/ MCRepair(s) \/ MCRestart(s)

MCSpec == MCInit /\ [][MCNext]_all

------------------------------------------------------------------------------
(* Liveness. Rumours alone do not make the sites converge, even if every   *)
(* rumour that is told arrives. Anti-entropy does.                         *)
RumoursSpec == /\ MCSpec
               /\ \A s \in Server : WF_all(MCTell(s))
               /\ \A s \in Server : WF_all(MCHear(s))

LiveSpec == /\ MCSpec
            /\ \A s \in Server : WF_all(MCSupply(s))
            /\ \A s \in Server : WF_all(MCRepair(s))

Convergence == (~Agree) ~> Agree

(* Rumours are enough if nobody restarts, and a site loses interest only   *)
(* in an update that it has told.                                          *)
EagerNext == \E s \in Server : \/ MCWrite(s) \/ MCTell(s) \/ MCHear(s)
                               \/ (\E u \in hot[s] \cap rumours : LoseInterest(s, u)) /\ UNCHANGED writes

EagerSpec == MCInit /\ [][EagerNext]_all /\ WF_all(EagerNext)

RumoursEnd == <>[](\A s \in Server : hot[s] = {})

(* An epidemic also reaches sites that the writer never meets. The sites   *)
(* stand in a line, each hears only what a neighbour spreads, and nobody   *)
(* loses interest.                                                         *)
HotNextTo(s) == UNION {hot[t] : t \in Server \cap {s - 1, s + 1}}

RelayNext == \E s \in Server : \/ MCWrite(s) \/ MCTell(s)
                               \/ (\E u \in HotNextTo(s) \cap rumours : Hear(s, u)) /\ UNCHANGED writes

RelaySpec == MCInit /\ [][RelayNext]_all /\ WF_all(RelayNext)

------------------------------------------------------------------------------
\* A witness, which must fail: all sites hold a death certificate while the old copy still travels.
WitDeleted == ~(Agree /\ \E s \in Server : \E u \in database[s], v \in rumours : u.value = "deleted" /\ v.value # "deleted")

\* A deletion removes the item and leaves no death certificate.
BugNoCertificate(s, u) == Without(database[s], u.key) \cup (IF u.value = "deleted" THEN {} ELSE {u})

\* For the cfg without a name. A bounded model ends somewhere, and TLC would call that a deadlock.
EndlessSpec == MCInit /\ [][MCNext \/ UNCHANGED all]_all
==============================================================================
