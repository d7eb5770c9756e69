-------------------------------- MODULE Chord --------------------------------
(***************************************************************************)
(* Chord as Zave corrected it (2017), and the store of subjects/dht.       *)
(*                                                                         *)
(* In Zave's model, a member reads the state of another one at once. Here  *)
(* that state is a message, which may be out of date when it arrives, and  *)
(* may arrive again. Lookups and fingers change no pointer of the ring,    *)
(* and are left out.                                                       *)
(*                                                                         *)
(* The spec lets a member take anybody for dead. The ring's invariants     *)
(* hold only if it is right, and if the base never fails: MCChord says so. *)
(* The store's invariants need neither.                                    *)
(***************************************************************************)
EXTENDS Naturals, Sequences, FiniteSets

CONSTANTS
    Server,
    Place,          \* Place[s]: the identifier of s
    Base,           \* the members of the first ring
    R,              \* the length of a successor list
    FirstHolders    \* for each key, a record with the key and the server that holds it first

VARIABLES
    pred,       \* pred[s]: the predecessor of s, or None if s is no member
    succ,       \* succ[s]: its successor list
    left,       \* the servers that have left
    told,       \* the states that members have sent
    store,      \* store[s]: the keys that s holds, each with its value
    parcels,    \* all parcels that were sent
    given,      \* given[s]: how many parcels s has sent
    waiting,    \* the servers whose last parcel is unconfirmed
    taken,      \* taken[s][t]: the number of the last parcel that s took from t
    latest      \* each key with the value of its last put; no server reads this

ringVars  == <<pred, succ, left, told>>
storeVars == <<store, parcels, given, waiting, taken, latest>>
vars      == <<ringVars, storeVars>>

None == "none"

Members == {s \in Server : pred[s] # None}

\* Equal ends stand for the whole circle but that point.
Between(a, x, b) == IF Place[a] < Place[b] THEN Place[a] < Place[x] /\ Place[x] < Place[b]
                    ELSE ~(Place[b] <= Place[x] /\ Place[x] <= Place[a])

BaseAfter(s)  == CHOOSE b \in Base \ {s} : \A c \in Base : ~Between(s, c, b)
BaseBefore(s) == CHOOSE b \in Base \ {s} : \A c \in Base : ~Between(b, c, s)
NthBase(s, i) == CHOOSE b \in Base \ {s} : Cardinality({c \in Base : Between(s, c, b)}) = i - 1

FirstPred(s) == IF s \in Base THEN BaseBefore(s) ELSE None
FirstSucc(s) == IF s \in Base THEN [i \in 1..R |-> NthBase(s, i)] ELSE <<>>

Init == /\ pred = [s \in Server |-> FirstPred(s)]
        /\ succ = [s \in Server |-> FirstSucc(s)]
        /\ left = {} /\ told = {} /\ parcels = {} /\ waiting = {}
        /\ store = [s \in Server |-> {[key |-> h.key, val |-> None] : h \in {g \in FirstHolders : g.server = s}}]
        /\ given = [s \in Server |-> 0]
        /\ taken = [s \in Server |-> [t \in Server |-> 0]]
        /\ latest = {[key |-> h.key, val |-> None] : h \in FirstHolders}

------------------------------------------------------------------------------
(* The ring. *)

Points(s, p, list) == /\ pred' = [pred EXCEPT ![s] = p]
                      /\ succ' = [succ EXCEPT ![s] = list]
                      /\ UNCHANGED <<told, storeVars>>

StateOf(s) == [from |-> s, pred |-> pred[s], succ |-> succ[s]]
Copied(m)  == SubSeq(<<m.from>> \o m.succ, 1, R)

\* A crash loses the pointers, and nothing else.
Restart(s) == Points(s, FirstPred(s), FirstSucc(s)) /\ UNCHANGED left

TellState(s) == /\ s \in Members
                /\ told' = told \cup {StateOf(s)}
                /\ UNCHANGED <<pred, succ, left, storeVars>>

IsPlaceOf(s, m) == Between(m.from, s, m.succ[1])

Join(s, m) == /\ s \notin Members /\ s \notin left
              /\ m \in told
              /\ IsPlaceOf(s, m)
              /\ Points(s, m.from, m.succ) /\ UNCHANGED left

Leave(s) == /\ s \notin Base /\ s \notin left
            /\ left' = left \cup {s}
            /\ Points(s, None, <<>>)

Return(s) == /\ s \in left
             /\ left' = left \ {s}
             /\ UNCHANGED <<pred, succ, told, storeVars>>

StabilizeFromSuccessor(s, m) ==
    /\ s \in Members /\ m \in told
    /\ m.from = succ[s][1]
    /\ Points(s, pred[s], Copied(m)) /\ UNCHANGED left

Adopted(s, m) == Copied(m)

StabilizeFromPredecessor(s, m) ==
    /\ s \in Members /\ m \in told
    /\ Between(s, m.from, succ[s][1])
    /\ Points(s, pred[s], Adopted(s, m)) /\ UNCHANGED left

DropSuccessor(s) ==
    /\ s \in Members
    /\ Points(s, pred[s], Append(Tail(succ[s]), BaseAfter(succ[s][R]))) /\ UNCHANGED left

Rectify(s, t) == /\ s \in Members /\ Between(pred[s], t, s)
                 /\ Points(s, t, succ[s]) /\ UNCHANGED left

ReplacePredecessor(s, t) == /\ s \in Members /\ t # pred[s] /\ ~Between(pred[s], t, s)
                            /\ Points(s, t, succ[s]) /\ UNCHANGED left

------------------------------------------------------------------------------
(* The store. No action reads the ring. *)

KeysOf(items) == {item.key : item \in items}
With(items, k, v) == {item \in items : item.key # k} \cup {[key |-> k, val |-> v]}

Get(s, k, v) == [key |-> k, val |-> v] \in store[s] /\ UNCHANGED vars

Put(s, k, v) == /\ k \in KeysOf(store[s])
                /\ store' = [store EXCEPT ![s] = With(@, k, v)]
                /\ latest' = With(latest, k, v)
                /\ UNCHANGED <<ringVars, parcels, given, waiting, taken>>

Give(s, t, keys) ==
    LET items == {item \in store[s] : item.key \in keys}
    IN  /\ s \notin waiting
        /\ KeysOf(items) = keys
        /\ store' = [store EXCEPT ![s] = @ \ items]
        /\ given' = [given EXCEPT ![s] = @ + 1]
        /\ parcels' = parcels \cup {[from |-> s, to |-> t, number |-> given[s] + 1, items |-> items]}
        /\ waiting' = waiting \cup {s}
        /\ UNCHANGED <<ringVars, taken, latest>>

IsNew(p) == p.number > taken[p.to][p.from]

Take(s, p) == /\ p.to = s
              /\ IsNew(p)
              /\ store' = [store EXCEPT ![s] = @ \cup p.items]
              /\ taken' = [taken EXCEPT ![s][p.from] = p.number]
              /\ UNCHANGED <<ringVars, parcels, given, waiting, latest>>

Forget(s) == /\ s \in waiting
             /\ \A p \in parcels : p.from = s => ~IsNew(p)
             /\ waiting' = waiting \ {s}
             /\ UNCHANGED <<ringVars, store, parcels, given, taken, latest>>

------------------------------------------------------------------------------
Key == KeysOf(latest)
Value == {"a", "b"}

Next == \E s \in Server :
    \/ Restart(s) \/ TellState(s) \/ Leave(s) \/ Return(s) \/ DropSuccessor(s) \/ Forget(s)
    \/ \E m \in told : Join(s, m) \/ StabilizeFromSuccessor(s, m) \/ StabilizeFromPredecessor(s, m)
    \/ \E t \in Server : Rectify(s, t) \/ ReplacePredecessor(s, t)
    \/ \E k \in Key, v \in Value : Put(s, k, v) \/ Get(s, k, v)
    \/ \E t \in Server, keys \in SUBSET Key : Give(s, t, keys)
    \/ \E p \in parcels : Take(s, p)

Spec == Init /\ [][Next]_vars

------------------------------------------------------------------------------
(* Invariants of the ring. *)

Extended(s) == <<s>> \o succ[s]

\* No list skips a member of the base.
SufficientPrincipals ==
    \A s \in Members, i \in 1..R, b \in Base : ~Between(Extended(s)[i], b, Extended(s)[i + 1])

OrderedSuccessorLists == \A s \in Members, i \in 1..R : Between(Extended(s)[i], Extended(s)[i + 1], s)

\* The first live entry of a list, or else the entry that would fill it.
Best(s) == LET list == Append(succ[s], BaseAfter(succ[s][R]))
               live == {i \in 1..(R + 1) : list[i] \in Members}
           IN  list[CHOOSE i \in live : \A j \in live : i <= j]

Rings == {ring \in SUBSET Members : ring # {} /\ {Best(s) : s \in ring} = ring}

OneOrderedRing == /\ Cardinality(Rings) = 1
                  /\ \A ring \in Rings : \A s, t \in ring : ~Between(s, t, Best(s))

\* A server that has left stays out until it returns, and is none of the base.
LeftStayOut == \A s \in left : pred[s] = None /\ s \notin Base

(* Invariants of the store. *)

\* Each key is on one disk, or in one parcel that has not been taken.
SingleHolder ==
    \A k \in Key : Cardinality({s \in Server : k \in KeysOf(store[s])})
                   + Cardinality({p \in parcels : p.number > taken[p.to][p.from] /\ k \in KeysOf(p.items)}) = 1

\* No disk has a value that a put has replaced.
Fresh == \A s \in Server : store[s] \subseteq latest

\* A get returns the value of the last put, whichever server answers it. A get changes no variable, so only ENABLED can see it.
GetsReturnLastPut ==
    \A s \in Server, k \in Key, v \in Value \cup {None} : (ENABLED Get(s, k, v)) => [key |-> k, val |-> v] \in latest
==============================================================================
