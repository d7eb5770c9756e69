------------------------------- MODULE Counter -------------------------------
(* A counter that goes up and down, the PN-counter of Shapiro, Preguica,   *)
(* Baquero and Zawirski (2011). The code is `crdt/src/counter.rs`.         *)
(*                                                                         *)
(* Each replica has two totals for every replica, and raises only its own. *)
(* So the greater of two totals is the later one, and a merge can take it. *)
EXTENDS Integers

CONSTANTS
    Replica,
    Amount          \* what an update may add, which can be negative

VARIABLES
    up,             \* up[r][t]: the sum of t's increments, as far as r knows
    down,           \* down[r][t]: the same for decrements
    known           \* known[r]: the updates that have reached r. Only the promise reads it

vars == <<up, down, known>>

Zero == [t \in Replica |-> 0]

Init == /\ up = [r \in Replica |-> Zero]
        /\ down = [r \in Replica |-> Zero]
        /\ known = [r \in Replica |-> {}]

RECURSIVE SumOver(_, _)
SumOver(f, keys) == IF keys = {} THEN 0 ELSE LET k == CHOOSE k \in keys : TRUE IN f[k] + SumOver(f, keys \ {k})
Sum(f) == SumOver(f, DOMAIN f)

Value(r) == Sum(up[r]) - Sum(down[r])

Raise(totals, r, by) == [totals EXCEPT ![r] = @ + by]

Add(r, amount) ==
    /\ IF amount < 0
       THEN down' = [down EXCEPT ![r] = Raise(@, r, -amount)] /\ UNCHANGED up
       ELSE up' = [up EXCEPT ![r] = Raise(@, r, amount)] /\ UNCHANGED down
    /\ known' = [known EXCEPT ![r] = @ \cup {[by |-> r, after |-> @, amount |-> amount]}]

Greater(ours, theirs) == [t \in Replica |-> IF ours[t] > theirs[t] THEN ours[t] ELSE theirs[t]]

\* r receives the state of s, at any time and any number of times.
Merge(r, s) ==
    /\ up' = [up EXCEPT ![r] = Greater(@, up[s])]
    /\ down' = [down EXCEPT ![r] = Greater(@, down[s])]
    /\ known' = [known EXCEPT ![r] = @ \cup known[s]]

Next == \E r \in Replica : \/ \E amount \in Amount : Add(r, amount)
                           \/ \E s \in Replica : Merge(r, s)

Spec == Init /\ [][Next]_vars

------------------------------------------------------------------------------
(* The value counts each update that has reached the replica exactly once. *)
CountsEachOnce == \A r \in Replica : Value(r) = Sum([update \in known[r] |-> update.amount])
==============================================================================
