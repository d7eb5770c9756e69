--------------------------- MODULE MCSwimWitnesses ---------------------------
(* Witnesses of what a departure and a restart lead to. These must fail.   *)
EXTENDS MCSwim

\* A member has left and rejoined, and another one lists it in its new incarnation.
WitRejoined == ~\E s, m \in Server : s # m /\ Status(0, "left") \in said[m] /\ list[s][m] = Status(1, "alive")

\* A member was declared failed, and a restart has wiped that from the only list that had it.
WitWiped == ~\E m \in Server : Status(0, "failed") \in said[m] /\ \A s \in Server : list[s][m] = Status(0, "alive")
==============================================================================
