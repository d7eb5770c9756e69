---- MODULE M ----
EXTENDS Naturals
(* --algorithm Tickets {
    variables stock = 2, sold = [buyer \in 1..2 |-> 0];
    macro buy(count, limit) {
        await limit > 0 /\ \/ stock > 0
                           \/ count > limit;
        stock := stock - 1 || count := count + 1
    }
    fair process (Buyer \in 1..2) {
        choose:+ either { pay: buy(sold[self], 1 + 1) } or { skip };
        leave: if (sold[self] = 0) goto choose
    }
} *)
\* BEGIN TRANSLATION (chksum(pcal) = "5bb8a72e" /\ chksum(tla) = "ddcf161b")
VARIABLES pc, stock, sold

vars == << pc, stock, sold >>

ProcSet == (1..2)

Init == (* Global variables *)
        /\ stock = 2
        /\ sold = [buyer \in 1..2 |-> 0]
        /\ pc = [self \in ProcSet |-> "choose"]

choose(self) == /\ pc[self] = "choose"
                /\ \/ /\ pc' = [pc EXCEPT ![self] = "pay"]
                   \/ /\ TRUE
                      /\ pc' = [pc EXCEPT ![self] = "leave"]
                /\ UNCHANGED << stock, sold >>

pay(self) == /\ pc[self] = "pay"
             /\ (1 + 1) > 0 /\ \/ stock > 0
                               \/ (sold[self]) > (1 + 1)
             /\ /\ sold' = [sold EXCEPT ![self] = (sold[self]) + 1]
                /\ stock' = stock - 1
             /\ pc' = [pc EXCEPT ![self] = "leave"]

leave(self) == /\ pc[self] = "leave"
               /\ IF sold[self] = 0
                     THEN /\ pc' = [pc EXCEPT ![self] = "choose"]
                     ELSE /\ pc' = [pc EXCEPT ![self] = "Done"]
               /\ UNCHANGED << stock, sold >>

Buyer(self) == choose(self) \/ pay(self) \/ leave(self)

(* Allow infinite stuttering to prevent deadlock on termination. *)
Terminating == /\ \A self \in ProcSet: pc[self] = "Done"
               /\ UNCHANGED vars

Next == (\E self \in 1..2: Buyer(self))
           \/ Terminating

Spec == /\ Init /\ [][Next]_vars
        /\ \A self \in 1..2 : WF_vars(Buyer(self)) /\ SF_vars(choose(self))

Termination == <>(\A self \in ProcSet: pc[self] = "Done")

\* END TRANSLATION
====
