--------------------------------- MODULE Swim ---------------------------------
(***************************************************************************)
(* SWIM's membership lists (Das, Gupta & Motivala 2002, section 4.2), as   *)
(* in subjects/gossip/src/swim. The spec has no time, so a probe may fail  *)
(* and a suspicion may time out at any moment. It has no packets either: a *)
(* status that a member has originated may reach anybody at any later      *)
(* time, or nobody.                                                        *)
(***************************************************************************)
EXTENDS Naturals, FiniteSets

CONSTANTS
    Server,
    Founder     \* the members that list each other from the start

VARIABLES
    list,       \* list[s][m]: the status that s holds of m. Only list[s][s] is on the disk.
    said        \* said[m]: the statuses of m that were ever originated

vars == <<list, said>>

Status(incarnation, state) == [incarnation |-> incarnation, state |-> state]

Rank == [unknown |-> 0, alive |-> 1, suspect |-> 2, failed |-> 3, left |-> 4]

Overrides(a, b) == \/ a.incarnation > b.incarnation
                   \/ a.incarnation = b.incarnation /\ Rank[a.state] > Rank[b.state]

(* The list with which s boots, if its own status is `own`. *)
Booted(s, own) ==
    [m \in Server |-> IF m = s THEN own
                      ELSE Status(0, IF {s, m} \subseteq Founder THEN "alive" ELSE "unknown")]

Init == /\ list = [s \in Server |-> Booted(s, Status(0, "alive"))]
        /\ said = [m \in Server |-> {Status(0, "alive")}]

Own(s) == list[s][s]

Say(s, m, status) == /\ list' = [list EXCEPT ![s][m] = status]
                     /\ said' = [said EXCEPT ![m] = @ \cup {status}]

(* A probe of m has failed. *)
Suspect(s, m) == /\ m # s
                 /\ list[s][m].state = "alive"
                 /\ Say(s, m, Status(list[s][m].incarnation, "suspect"))

(* The suspicion has timed out. *)
Confirm(s, m) == /\ list[s][m].state = "suspect"
                 /\ Say(s, m, Status(list[s][m].incarnation, "failed"))

Learn(s, m, status) == /\ m # s
                       /\ status \in said[m]
                       /\ Overrides(status, list[s][m])
                       /\ list' = [list EXCEPT ![s][m] = status]
                       /\ UNCHANGED said

Raised(accusation) == accusation.incarnation + 1

Refute(s, accusation) == /\ accusation \in said[s]
                         /\ Overrides(accusation, Own(s))
                         /\ Say(s, s, Status(Raised(accusation), Own(s).state))

Leave(s) == /\ Own(s).state = "alive"
            /\ Say(s, s, Status(Own(s).incarnation, "left"))

Rejoin(s) == /\ Own(s).state = "left"
             /\ Say(s, s, Status(Own(s).incarnation + 1, "alive"))

OnDisk(s) == Own(s)

Restart(s) == /\ list' = [list EXCEPT ![s] = Booted(s, OnDisk(s))]
              /\ UNCHANGED said

Next == \E s \in Server :
            \/ \E m \in Server : Suspect(s, m) \/ Confirm(s, m)
            \/ \E m \in Server : \E status \in said[m] : Learn(s, m, status)
            \/ \E accusation \in said[s] : Refute(s, accusation)
            \/ Leave(s) \/ Rejoin(s) \/ Restart(s)

Spec == Init /\ [][Next]_vars

------------------------------------------------------------------------------
(* Nobody knows of a higher incarnation than the member itself has. *)
IncarnationsAreOwned == \A m \in Server : \A status \in said[m] : status.incarnation <= Own(m).incarnation

(* Only a restart lowers a status. So no late update lists a removed       *)
(* member again.                                                           *)
StatusesOnlyRise ==
    [][\A s \in Server : \/ list'[s] = Booted(s, Own(s))
                         \/ \A m \in Server : ~Overrides(list[s][m], list'[s][m])]_vars

(* A member never accuses itself. It raises its incarnation only to rejoin *)
(* or to refute an accusation.                                             *)
OwnStatusHasACause ==
    [][\A s \in Server :
           /\ list'[s][s].state \in {"alive", "left"}
           /\ list'[s][s].incarnation > Own(s).incarnation =>
                  (Own(s).state = "left" \/ Status(Own(s).incarnation, "suspect") \in said[s])]_vars

(* An accusation against a member that is up ends. *)
Clears(s, m) == (list[s][m].state \in {"suspect", "failed"}) ~> (list[s][m].state \in {"alive", "left"})
==============================================================================
