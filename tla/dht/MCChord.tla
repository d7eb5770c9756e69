------------------------------- MODULE MCChord -------------------------------
(* Chord for the model checkers: the fault model, bounds, witnesses and    *)
(* seeded bugs (see ../README.md). The ring and the store share no         *)
(* variable, so each has models of its own.                                *)
EXTENDS Chord, TLC

CONSTANTS
    MayFail,        \* the servers that may crash
    MayLeave,       \* the servers that may leave
    MostParcels

\* The order on the circle is that of the alphabet.
Alphabet == ("a" :> 1) @@ ("b" :> 2) @@ ("c" :> 3) @@ ("d" :> 4) @@ ("e" :> 5)
NoKeys   == {}
OneKey   == {[key |-> "x", server |-> "a"]}
TwoKeys  == OneKey \cup {[key |-> "y", server |-> "a"]}

\* Silence means death.
IsSilent(s) == s \notin Members

Notifies(t, s) == t \in Members /\ succ[t][1] = s

\* One state at a time is on its way, for as long as it likes.
MCTell(s) == told = {} /\ TellState(s)
MCLose    == told # {} /\ told' = {} /\ UNCHANGED <<pred, succ, left, storeVars>>

MCRepair ==
    \/ \E s \in Server, m \in told : Join(s, m) \/ StabilizeFromSuccessor(s, m) \/ StabilizeFromPredecessor(s, m)
    \/ \E s \in Members : IsSilent(succ[s][1]) /\ DropSuccessor(s)
    \/ \E s, t \in Members : Notifies(t, s) /\ Rectify(s, t)
    \/ \E s, t \in Members : Notifies(t, s) /\ IsSilent(pred[s]) /\ ReplacePredecessor(s, t)

MCRing ==
    \/ MCLose
    \/ \E s \in MayFail : Restart(s)
    \/ \E s \in MayLeave : Leave(s) \/ Return(s)
    \/ \E s \in Server : MCTell(s)
    \/ MCRepair

MCMove == \E s \in Server :
    \/ \E t \in Server \ {s}, keys \in SUBSET Key : keys # {} /\ Cardinality(parcels) < MostParcels /\ Give(s, t, keys)
    \/ \E p \in parcels : Take(s, p)
    \/ Forget(s)

MCStore == MCMove \/ \E s \in Server, k \in Key, v \in Value : Put(s, k, v) \/ Get(s, k, v)

RingSpec  == Init /\ [][MCRing]_vars
StoreSpec == Init /\ [][MCStore]_vars

------------------------------------------------------------------------------
(* Liveness. As in Zave's model, members read only states that are current. *)
Current == {StateOf(s) : s \in Members}
Untold == {s \in Server : StateOf(s) \notin told}

MCRefresh ==
    \/ told \ Current # {} /\ told' = told \cap Current /\ UNCHANGED <<pred, succ, left, storeVars>>
    \/ told \subseteq Current /\ \E s \in Untold : (\A t \in Untold \cap Members : Place[s] <= Place[t]) /\ TellState(s)

MCMend  == MCRefresh \/ (told = Current /\ MCRepair)
\* The members of the base try to leave too.
MCChurn == told = Current /\ \E s \in MayLeave \cup Base : Leave(s) \/ Return(s)

LiveSpec  == Init /\ [][MCMend \/ MCChurn]_vars /\ WF_vars(MCMend)
ChurnSpec == Init /\ [][MCMend \/ MCChurn]_vars /\ WF_vars(MCMend) /\ SF_vars(MCChurn)

\* All that have not left are members, and each has its neighbours as its predecessor and its successors.
IsIdeal == /\ Members = Server \ left
           /\ \A s \in Members : \A i \in 1..R :
                  /\ succ[s][i] \in Members /\ pred[succ[s][i]] = Extended(s)[i]
                  /\ \A t \in Members : ~Between(Extended(s)[i], t, succ[s][i])

\* The ring becomes ideal, unless its one further server leaves and returns for ever.
BecomesIdeal == []<>(IsIdeal \/ left = {}) /\ []<>(IsIdeal \/ left # {})

ComesAndGoes == []<>(left = {}) /\ []<>(left = MayLeave)

MoveSpec == Init /\ [][MCMove]_vars /\ WF_vars(MCMove)

ParcelsArrive == <>[](/\ Cardinality({p \in parcels : p.items # {}}) = MostParcels
                      /\ waiting = {} /\ UNION {store[s] : s \in Server} = latest)

------------------------------------------------------------------------------
(* Witnesses: these must fail. *)

\* A member hangs on the ring, and is not in it.
WitAppendage == Members \in Rings

\* In a partition, live members are silent too.
Anybody(s) == TRUE

------------------------------------------------------------------------------
\* The original stabilize replaces the first successor, and leaves the rest of the list as it is.
BugReplacesHead(s, m) == <<m.from>> \o Tail(succ[s])

\* A node joins behind a member whose list still names it from before its crash.
BugOwnGhost(s, m) == Between(m.from, s, m.succ[1]) \/ m.succ[1] = s
==============================================================================
