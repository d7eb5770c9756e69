-------------------------- MODULE ObservedRemoveMap --------------------------
(* A map of sets, in which removing a key removes only what the remover    *)
(* has seen (Almeida, Shoker and Baquero, Delta State Replicated Data      *)
(* Types, 2018). The code is `crdt/src/map.rs`.                            *)
(*                                                                         *)
(* Every addition has another element, so its unique name, a dot, stands   *)
(* for it. All keys share one context, and a removed key leaves no trace.  *)
EXTENDS Naturals, FiniteSets

CONSTANTS Replica, Key

VARIABLES
    store,          \* store[r][k]: the dots under the key k at r
    context,        \* context[r]: all dots that have reached r
    additions,      \* the key of each dot, as a set of pairs. Only the promise reads it
    removals        \* removals[r]: the removals that have reached r. Only the promise reads it

vars == <<store, context, additions, removals>>

Init == /\ store = [r \in Replica |-> [k \in Key |-> {}]]
        /\ context = [r \in Replica |-> {}]
        /\ additions = {}
        /\ removals = [r \in Replica |-> {}]

NextDot(r) == <<r, Cardinality({dot \in context[r] : dot[1] = r}) + 1>>

Add(r, k) ==
    /\ store' = [store EXCEPT ![r][k] = @ \cup {NextDot(r)}]
    /\ context' = [context EXCEPT ![r] = @ \cup {NextDot(r)}]
    /\ additions' = additions \cup {<<NextDot(r), k>>}
    /\ UNCHANGED removals

Removed(r, k) == store[r][k]

Remove(r, k) ==
    /\ store' = [store EXCEPT ![r][k] = @ \ Removed(r, k)]
    /\ removals' = [removals EXCEPT ![r] = @ \cup {[key |-> k, saw |-> context[r]]}]
    /\ UNCHANGED <<context, additions>>

\* A dot stays if both sides hold it, or if it is new to the side that lacks it.
Joined(r, s, k) == (store[r][k] \cap store[s][k]) \cup (store[r][k] \ context[s]) \cup (store[s][k] \ context[r])

\* r receives the state of s, at any time and any number of times.
Merge(r, s) ==
    /\ store' = [store EXCEPT ![r] = [k \in Key |-> Joined(r, s, k)]]
    /\ context' = [context EXCEPT ![r] = @ \cup context[s]]
    /\ removals' = [removals EXCEPT ![r] = @ \cup removals[s]]
    /\ UNCHANGED additions

Next == \E r \in Replica : \/ \E k \in Key : Add(r, k) \/ Remove(r, k)
                           \/ \E s \in Replica : Merge(r, s)

Spec == Init /\ [][Next]_vars

------------------------------------------------------------------------------
(* A key holds what was added to it, except what a removal of that key has *)
(* seen. So a concurrent addition survives, and a removed one stays away.  *)
ObservedRemove ==
    \A r \in Replica, k \in Key :
        store[r][k] = {dot \in context[r] : /\ <<dot, k>> \in additions
                                            /\ \A x \in removals[r] : x.key = k => dot \notin x.saw}
==============================================================================
