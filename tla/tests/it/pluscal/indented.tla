---- MODULE M ----
EXTENDS Naturals
(* --algorithm A { variable x = 0; { a: await /\ x = 1
                                              /\ x = 2
                                                 => x = 3 } } *)
\* BEGIN TRANSLATION (chksum(pcal) = "975cb450" /\ chksum(tla) = "6d20a377")
VARIABLES pc, x

vars == << pc, x >>

Init == (* Global variables *)
        /\ x = 0
        /\ pc = "a"

a == /\ pc = "a"
     /\ /\ x = 1
        /\ x = 2
           => x = 3
     /\ pc' = "Done"
     /\ x' = x

(* Allow infinite stuttering to prevent deadlock on termination. *)
Terminating == pc = "Done" /\ UNCHANGED vars

Next == a
           \/ Terminating

Spec == Init /\ [][Next]_vars

Termination == <>(pc = "Done")

\* END TRANSLATION
====
