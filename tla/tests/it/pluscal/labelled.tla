---- MODULE M ----
EXTENDS Naturals
(* --algorithm A { variable x = 0; { a: x := 1; x := 0 } } *)
\* BEGIN TRANSLATION (chksum(pcal) = "a4dcd765" /\ chksum(tla) = "730b8df0")
VARIABLES pc, x

vars == << pc, x >>

Init == (* Global variables *)
        /\ x = 0
        /\ pc = "a"

a == /\ pc = "a"
     /\ x' = 1
     /\ pc' = "Lbl_1"

Lbl_1 == /\ pc = "Lbl_1"
         /\ x' = 0
         /\ pc' = "Done"

(* Allow infinite stuttering to prevent deadlock on termination. *)
Terminating == pc = "Done" /\ UNCHANGED vars

Next == a \/ Lbl_1
           \/ Terminating

Spec == Init /\ [][Next]_vars

Termination == <>(pc = "Done")

\* END TRANSLATION
====
