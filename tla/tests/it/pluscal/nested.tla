---- MODULE M ----
EXTENDS Naturals
(* --algorithm A { variable x = 0; { a: if (x = 0) { if (x < 2) { b: x := 1 } } } } *)
\* BEGIN TRANSLATION (chksum(pcal) = "b9dcc691" /\ chksum(tla) = "6ff3dbbc")
VARIABLES pc, x

vars == << pc, x >>

Init == (* Global variables *)
        /\ x = 0
        /\ pc = "a"

a == /\ pc = "a"
     /\ IF x = 0
           THEN /\ IF x < 2
                      THEN /\ pc' = "b"
                      ELSE /\ pc' = "Done"
           ELSE /\ pc' = "Done"
     /\ x' = x

b == /\ pc = "b"
     /\ x' = 1
     /\ pc' = "Done"

(* Allow infinite stuttering to prevent deadlock on termination. *)
Terminating == pc = "Done" /\ UNCHANGED vars

Next == a \/ b
           \/ Terminating

Spec == Init /\ [][Next]_vars

Termination == <>(pc = "Done")

\* END TRANSLATION
====
