------------------------------- MODULE DeltaSet -------------------------------
(***************************************************************************)
(* An add-wins set, replicated by delta-intervals (Almeida, Shoker and     *)
(* Baquero, Delta State Replicated Data Types, 2018). The code is          *)
(* `crdt/src/replica/intervals.rs`, with any document in the place of the  *)
(* set.                                                                    *)
(*                                                                         *)
(* Network: messages are never taken away, so they are lost, repeated and  *)
(* reordered at will. Disk: `Restart` keeps the set and its version, and   *)
(* forgets what was remembered of others.                                  *)
(***************************************************************************)
EXTENDS Naturals, Sequences, FiniteSets

CONSTANTS
    Replica,
    Element         \* what may be in the set

VARIABLES
    updates,        \* updates[r][t]: of t's updates, r has so many; t is left out if there are none
    state,          \* state[r]: its set, with the names of all additions it has heard of
    version,        \* version[r]: how often r has joined something
    deltas,         \* deltas[r]: what r joined to each version, as long as r remembers it
    acked,          \* acked[r][t]: t is known to have this version of r
    msgs

vars == <<updates, state, version, deltas, acked, msgs>>

Max(a, b) == IF a > b THEN a ELSE b

Nothing == <<>>
Of(u, t) == IF t \in DOMAIN u THEN u[t] ELSE 0
Both(u, v) == [t \in DOMAIN u \cup DOMAIN v |-> Max(Of(u, t), Of(v, t))]
Covers(u, v) == \A t \in DOMAIN v : v[t] <= Of(u, t)

NoneAcked == [t \in Replica |-> 0]

Init == /\ updates = [r \in Replica |-> Nothing]
        /\ state = [r \in Replica |-> [adds |-> {}, context |-> {}]]
        /\ version = [r \in Replica |-> 0]
        /\ deltas = [r \in Replica |-> <<>>]
        /\ acked = [r \in Replica |-> NoneAcked]
        /\ msgs = {}

------------------------------------------------------------------------------
(* An addition is an element with a name, <<element, name>>. An addition   *)
(* that one side lacks and has heard of was removed there; one that it has *)
(* not heard of is new there.                                              *)
Survives(x, s) == x \in s.adds \/ x[2] \notin s.context

JoinAll(states) == [adds |-> {x \in UNION {s.adds : s \in states} : \A s \in states : Survives(x, s)},
                    context |-> UNION {s.context : s \in states}]

Elements(s) == {x[1] : x \in s.adds}

(* Part of a replica's state, or all of it, with the updates that are in it. *)
Part(u, s) == [updates |-> u, state |-> s]

Join(r, part) ==
    /\ updates' = [updates EXCEPT ![r] = Both(@, part.updates)]
    /\ state' = [state EXCEPT ![r] = JoinAll({@, part.state})]
    /\ version' = [version EXCEPT ![r] = @ + 1]
    /\ deltas' = [deltas EXCEPT ![r] = Append(@, part)]

------------------------------------------------------------------------------
(* The numbers of r's next additions, after so many. Each element gets one *)
(* of its own: those that shared a name would be removed together.         *)
Numbers(added, count) ==
    CHOOSE n \in [added -> count + 1..count + Cardinality(added)] : \A d, e \in added : d # e => n[d] # n[e]

(* How many additions r has made. *)
Named(r) == Cardinality({n \in state[r].context : n[1] = r})

(* Somebody adds some elements here and removes others. What was added     *)
(* elsewhere in the meantime is not known here, and so not removed.        *)
Change(r, added, removed) ==
    LET number == Numbers(added, Named(r))
        new == {<<e, <<r, number[e]>>>> : e \in added}
        replaced == {x \in state[r].adds : x[1] \in added \cup removed}
    IN  /\ Join(r, Part([t \in {r} |-> Of(updates[r], r) + 1],
                        [adds |-> new, context |-> {x[2] : x \in replaced \cup new}]))
        /\ UNCHANGED <<acked, msgs>>

(* `deltas[r]` has the latest versions. The interval begins with the first *)
(* one that t is not known to have: to join a later one would leave a gap. *)
First(r, t) == acked[r][t] - (version[r] - Len(deltas[r])) + 1

Interval(r, t) ==
    LET some == {deltas[r][i] : i \in First(r, t)..Len(deltas[r])}
    IN  Part([u \in UNION {DOMAIN p.updates : p \in some} |->
                  CHOOSE n \in {Of(p.updates, u) : p \in some} : \A p \in some : Of(p.updates, u) <= n],
             JoinAll({p.state : p \in some}))

Whole(r) == Part(updates[r], state[r])

(* Where the interval is no longer remembered, the whole state is sent; it *)
(* does no harm elsewhere.                                                 *)
Parts(r, t) == {Whole(r)} \cup IF First(r, t) \in 1..Len(deltas[r]) THEN {Interval(r, t)} ELSE {}

SendInterval(r, t, part) ==
    /\ acked[r][t] < version[r]
    /\ part \in Parts(r, t)
    /\ msgs' = msgs \cup {[type |-> "Interval", from |-> r, to |-> t, upTo |-> version[r], part |-> part]}
    /\ UNCHANGED <<updates, state, version, deltas, acked>>

(* An empty interval asks a member that is silent whether it is back. *)
Probe(r, t) ==
    /\ acked[r][t] < version[r]
    /\ msgs' = msgs \cup {[type |-> "Interval", from |-> r, to |-> t, upTo |-> acked[r][t],
                           part |-> Part(Nothing, [adds |-> {}, context |-> {}])]}
    /\ UNCHANGED <<updates, state, version, deltas, acked>>

(* The additions and removals in a part that r lacks. To keep the whole    *)
(* part is correct too, but then intervals grow to whole states.           *)
News(r, part) ==
    LET removed == {x \in state[r].adds : ~Survives(x, part.state)}
    IN  Part(part.updates,
             [adds |-> {x \in part.state.adds : x[2] \notin state[r].context},
              context |-> {n \in part.state.context : n \notin state[r].context} \cup {x[2] : x \in removed}])

(* Who has all the updates has all that they did. *)
JoinInterval(r, m, kept) ==
    /\ m.to = r
    /\ IF Covers(updates[r], m.part.updates) THEN UNCHANGED <<updates, state, version, deltas>>
                                             ELSE Join(r, kept)
    /\ msgs' = msgs \cup {[type |-> "Joined", from |-> r, to |-> m.from, upTo |-> m.upTo]}
    /\ UNCHANGED acked

HandleInterval(r, m) == m.type = "Interval" /\ JoinInterval(r, m, News(r, m.part))

(* The latest `count` of a sequence, or all if there are fewer. *)
Latest(seq, count) == SubSeq(seq, Max(Len(seq) - count, 0) + 1, Len(seq))

(* What all others have is forgotten. *)
HandleJoined(r, m) ==
    /\ m.type = "Joined" /\ m.to = r
    /\ LET known == [acked[r] EXCEPT ![m.from] = Max(@, m.upTo)]
           byAll == CHOOSE v \in {known[t] : t \in Replica \ {r}} : \A t \in Replica \ {r} : v <= known[t]
       IN  /\ acked' = [acked EXCEPT ![r] = known]
           /\ deltas' = [deltas EXCEPT ![r] = Latest(@, version[r] - byAll)]
    /\ UNCHANGED <<updates, state, version, msgs>>

Restart(r) == /\ deltas' = [deltas EXCEPT ![r] = <<>>]
              /\ acked' = [acked EXCEPT ![r] = NoneAcked]
              /\ UNCHANGED <<updates, state, version, msgs>>

Next == \E r \in Replica :
            \/ \E added, removed \in SUBSET Element : Change(r, added, removed)
            \/ \E t \in Replica \ {r} : \E part \in Parts(r, t) : SendInterval(r, t, part)
            \/ \E t \in Replica \ {r} : Probe(r, t)
            \/ \E m \in msgs : HandleInterval(r, m) \/ HandleJoined(r, m)
            \/ Restart(r)

Spec == Init /\ [][Next]_vars

------------------------------------------------------------------------------
(* What was delivered decides the state. *)
Convergence == \A r, t \in Replica : updates[r] = updates[t] => state[r] = state[t]
==============================================================================
