-------------------------------- MODULE Rumour --------------------------------
(***************************************************************************)
(* Epidemic replication (Demers et al. 1987), as in                        *)
(* subjects/gossip/src/rumour. A site may lose interest in a rumour at any *)
(* time, so the spec covers push and pull, counters and coins. An update   *)
(* that was sent may reach any site at any later time, or none.            *)
(***************************************************************************)
EXTENDS Naturals, FiniteSets

CONSTANTS
    Server,
    Seat,       \* Seat[s]: the number by which s breaks ties between versions
    Key,
    Value       \* the string "deleted" is the value of a death certificate

VARIABLES
    database,   \* database[s]: the updates on the disk of s, at most one for each key
    hot,        \* hot[s]: those that s spreads as rumours
    rumours,    \* the updates that were told as rumours
    supplies    \* the updates that anti-entropy has sent

vars == <<database, hot, rumours, supplies>>

Init == /\ database = [s \in Server |-> {}]
        /\ hot = [s \in Server |-> {}]
        /\ rumours = {}
        /\ supplies = {}

IsNewer(u, v) == u.number > v.number \/ (u.number = v.number /\ u.seat > v.seat)

Held(s, k) == {u \in database[s] : u.key = k}
Lacks(s, u) == \A v \in Held(s, u.key) : IsNewer(u, v)
Without(updates, k) == {u \in updates : u.key # k}

(* A death certificate is stored like any other update. *)
Stored(s, u) == Without(database[s], u.key) \cup {u}

Number(s, k) == IF Held(s, k) = {} THEN 0 ELSE (CHOOSE u \in Held(s, k) : TRUE).number

Write(s, k, value) ==
    LET u == [key |-> k, number |-> Number(s, k) + 1, seat |-> Seat[s], value |-> value]
    IN  /\ database' = [database EXCEPT ![s] = Stored(s, u)]
        /\ hot' = [hot EXCEPT ![s] = Without(@, k) \cup {u}]
        /\ UNCHANGED <<rumours, supplies>>

(* Rumour mongering, section 1.4. *)
Tell(s, some) == /\ some \subseteq hot[s]
                 /\ rumours' = rumours \cup some
                 /\ UNCHANGED <<database, hot, supplies>>

Hear(s, u) == /\ u \in rumours
              /\ Lacks(s, u)
              /\ database' = [database EXCEPT ![s] = Stored(s, u)]
              /\ hot' = [hot EXCEPT ![s] = Without(@, u.key) \cup {u}]
              /\ UNCHANGED <<rumours, supplies>>

LoseInterest(s, u) == /\ u \in hot[s]
                      /\ hot' = [hot EXCEPT ![s] = @ \ {u}]
                      /\ UNCHANGED <<database, rumours, supplies>>

(* Anti-entropy, section 1.3. *)
Supply(s, some) == /\ some \subseteq database[s]
                   /\ supplies' = supplies \cup some
                   /\ UNCHANGED <<database, hot, rumours>>

Repair(s, u) == /\ u \in supplies
                /\ Lacks(s, u)
                /\ database' = [database EXCEPT ![s] = Stored(s, u)]
                /\ hot' = [hot EXCEPT ![s] = Without(@, u.key)]
                /\ UNCHANGED <<rumours, supplies>>

Restart(s) == /\ hot' = [hot EXCEPT ![s] = {}]
              /\ UNCHANGED <<database, rumours, supplies>>

Next == \E s \in Server :
            \/ \E k \in Key, value \in Value : Write(s, k, value)
            \/ \E u \in hot[s] : Tell(s, {u}) \/ LoseInterest(s, u)
            \/ \E u \in rumours : Hear(s, u)
            \/ \E u \in database[s] : Supply(s, {u})
            \/ \E u \in supplies : Repair(s, u)
            \/ Restart(s)

Spec == Init /\ [][Next]_vars

------------------------------------------------------------------------------
(* Only a newer update replaces one. So a deleted item stays deleted. *)
NoUpdateIsLost ==
    [][\A s \in Server : \A u \in database[s] :
           \E v \in database'[s] : v.key = u.key /\ (v = u \/ IsNewer(v, u))]_vars

(* Of two different updates of one key, exactly one is the newer. *)
VersionsAreUnique ==
    LET all == rumours \cup supplies \cup UNION {database[s] : s \in Server}
    IN  \A u, v \in all : (u.key = v.key /\ u # v) => (IsNewer(u, v) # IsNewer(v, u))

(* A site spreads only what it holds, and so no outdated update. *)
RumoursAreHeld == \A s \in Server : hot[s] \subseteq database[s]

Agree == \A s, t \in Server : database[s] = database[t]
==============================================================================
