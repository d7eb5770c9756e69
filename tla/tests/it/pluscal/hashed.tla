---- MODULE M ----
EXTENDS Naturals
(* --fair algorithm Hashed {
    variables a = 0, b = 0;
    {
        start: b := 1 || a := 2;
        test: if (a = 2) { if (b = 1) { deep: a := 3 } else goto start }
    }
} *)
\* BEGIN TRANSLATION - the hash of the PCal code: PCal-773eac9cb4248ea24574a8971c6e4842
VARIABLES a, b, pc

vars == << a, b, pc >>

Init == (* Global variables *)
        /\ a = 0
        /\ b = 0
        /\ pc = "start"

start == /\ pc = "start"
         /\ /\ a' = 2
            /\ b' = 1
         /\ pc' = "test"

test == /\ pc = "test"
        /\ IF a = 2
              THEN /\ IF b = 1
                         THEN /\ pc' = "deep"
                         ELSE /\ pc' = "start"
              ELSE /\ pc' = "Done"
        /\ UNCHANGED << a, b >>

deep == /\ pc = "deep"
        /\ a' = 3
        /\ pc' = "Done"
        /\ b' = b

(* Allow infinite stuttering to prevent deadlock on termination. *)
Terminating == pc = "Done" /\ UNCHANGED vars

Next == start \/ test \/ deep
           \/ Terminating

Spec == /\ Init /\ [][Next]_vars
        /\ WF_vars(Next)

Termination == <>(pc = "Done")

\* END TRANSLATION - the hash of the generated TLA code (remove to silence divergence warnings): TLA-46f1b69ace5a20938c576a03b6c2fef9
====
