---- MODULE M ----
EXTENDS Naturals
(* --algorithm Climb
variables height = 0, note = "(* up *)";
define Top == 3 end define;
begin
    climb: while height < Top do
        if height = 0 then start:
            with step \in {1, 2}, next = height + step do height := next end with;
        elsif height = 1 then goto Done;
        else height := Top;
        end if;
    end while;
end algorithm *)
\* BEGIN TRANSLATION (chksum(pcal) = "16c7eba0" /\ chksum(tla) = "a1eece48")
VARIABLES pc, height, note

(* define statement *)
Top == 3


vars == << pc, height, note >>

Init == (* Global variables *)
        /\ height = 0
        /\ note = "(* up *)"
        /\ pc = "climb"

climb == /\ pc = "climb"
         /\ IF height < Top
               THEN /\ IF height = 0
                          THEN /\ pc' = "start"
                               /\ UNCHANGED height
                          ELSE /\ IF height = 1
                                     THEN /\ pc' = "Done"
                                          /\ UNCHANGED height
                                     ELSE /\ height' = Top
                                          /\ pc' = "climb"
               ELSE /\ pc' = "Done"
                    /\ UNCHANGED height
         /\ note' = note

start == /\ pc = "start"
         /\ \E step \in {1, 2}:
              LET next == height + step IN
                height' = next
         /\ pc' = "climb"
         /\ note' = note

(* Allow infinite stuttering to prevent deadlock on termination. *)
Terminating == pc = "Done" /\ UNCHANGED vars

Next == climb \/ start
           \/ Terminating

Spec == Init /\ [][Next]_vars

Termination == <>(pc = "Done")

\* END TRANSLATION
====
