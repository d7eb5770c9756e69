---- MODULE M ----
EXTENDS Naturals
(* --algorithm A { variable x = 0; { x: x := 1 } } *)
\* BEGIN TRANSLATION (chksum(pcal) = "5512544" /\ chksum(tla) = "65352420")
\* Label x at line 3 col 41 changed to x_
VARIABLES pc, x

vars == << pc, x >>

Init == (* Global variables *)
        /\ x = 0
        /\ pc = "x_"

x_ == /\ pc = "x_"
      /\ x' = 1
      /\ pc' = "Done"

(* Allow infinite stuttering to prevent deadlock on termination. *)
Terminating == pc = "Done" /\ UNCHANGED vars

Next == x_
           \/ Terminating

Spec == Init /\ [][Next]_vars

Termination == <>(pc = "Done")

\* END TRANSLATION
====
