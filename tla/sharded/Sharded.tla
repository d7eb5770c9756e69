-------------------------------- MODULE Sharded --------------------------------
(***************************************************************************)
(* Shards move between groups while clients call (MIT 6.5840, lab 5). The  *)
(* code is subjects/transactions/src/sharded.                              *)
(*                                                                         *)
(* Groups: each is one atomic server that never fails. Raft provides that. *)
(* Controllers: they store nothing, so the spec has only their orders.     *)
(* Network: a message stays for ever, and may be handled late and again.   *)
(* That covers any number of controllers, also deposed ones.               *)
(* Data: a shard is the set of the writes that it has executed.            *)
(***************************************************************************)
EXTENDS Naturals, FiniteSets

CONSTANTS
    Group,
    Shard,
    First,      \* the first configuration: a set of records [shard, group]
    Call,       \* the writes: records [client, number, shard]
    MaxNumber   \* a bound for models: the number of the last configuration

VARIABLES
    current,    \* [number, owner]
    next,       \* the configuration to which shards move; `current` if no change is under way
    slot,       \* slot[g][s]: [state, number, calls]
    msgs,
    executed    \* a history: which call took effect in which group, under which number

vars == <<current, next, slot, msgs, executed>>

FirstOwner == [s \in Shard |-> (CHOOSE f \in First : f.shard = s).group]

Init == /\ current = [number |-> 0, owner |-> FirstOwner]
        /\ next = [number |-> 0, owner |-> FirstOwner]
        /\ slot = [g \in Group |-> [s \in Shard |->
                      [state |-> IF FirstOwner[s] = g THEN "serving" ELSE "absent", number |-> 0, calls |-> {}]]]
        /\ msgs = {}
        /\ executed = {}

\* `group` is the addressee of an order, and the sender of a report.
Msg(type, g, s, n, calls) == [type |-> type, group |-> g, shard |-> s, number |-> n, calls |-> calls]

Moving == {s \in Shard : current.owner[s] # next.owner[s]}
Serves(g, s) == slot[g][s].state = "serving"
Has(calls, c) == \E d \in calls : d.client = c.client /\ d.number >= c.number

------------------------------------------------------------------------------
(* The configurations. A join, a leave and a move each give new owners.    *)

Propose(owner) ==
    /\ next = current
    /\ next' = [number |-> next.number + 1, owner |-> owner]
    /\ UNCHANGED <<current, slot, msgs, executed>>

Finish ==
    /\ next # current
    /\ \A s \in Moving : Msg("Deleted", current.owner[s], s, next.number, {}) \in msgs
    /\ current' = next
    /\ UNCHANGED <<next, slot, msgs, executed>>

------------------------------------------------------------------------------
(* The controllers.                                                        *)

Order(m) == /\ msgs' = msgs \cup {m}
            /\ UNCHANGED <<current, next, slot, executed>>

OrderFreeze(s) ==
    /\ s \in Moving
    /\ Order(Msg("Freeze", current.owner[s], s, next.number, {}))

OrderInstall(m) ==
    /\ m.type = "Frozen" /\ m.number = next.number
    /\ Order(Msg("Install", next.owner[m.shard], m.shard, m.number, m.calls))

OrderDelete(m) ==
    /\ m.type = "Installed" /\ m.number = next.number /\ m.shard \in Moving
    /\ Order(Msg("Delete", current.owner[m.shard], m.shard, m.number, {}))

------------------------------------------------------------------------------
(* The groups.                                                             *)

Becomes(m, state, calls, report) ==
    /\ slot' = [slot EXCEPT ![m.group][m.shard] = [state |-> state, number |-> m.number, calls |-> calls]]
    /\ msgs' = msgs \cup {report}
    /\ UNCHANGED <<current, next, executed>>

Freeze(m) ==
    /\ m.type = "Freeze" /\ m.number > slot[m.group][m.shard].number
    /\ Serves(m.group, m.shard)
    /\ LET calls == slot[m.group][m.shard].calls
       IN Becomes(m, "frozen", calls, Msg("Frozen", m.group, m.shard, m.number, calls))

Install(m) ==
    /\ m.type = "Install" /\ m.number > slot[m.group][m.shard].number
    /\ Becomes(m, "serving", m.calls, Msg("Installed", m.group, m.shard, m.number, {}))

Delete(m) ==
    /\ m.type = "Delete" /\ m.number = slot[m.group][m.shard].number
    /\ slot[m.group][m.shard].state = "frozen"
    /\ Becomes(m, "absent", {}, Msg("Deleted", m.group, m.shard, m.number, {}))

\* A client may try its call at any group, at any time, and again.
Execute(g, c) ==
    /\ Serves(g, c.shard)
    /\ ~Has(slot[g][c.shard].calls, c)
    /\ slot' = [slot EXCEPT ![g][c.shard].calls = @ \cup {c}]
    /\ executed' = executed \cup {[call |-> c, group |-> g, number |-> slot[g][c.shard].number]}
    /\ UNCHANGED <<current, next, msgs>>

Next == \/ \E owner \in [Shard -> Group] : next.number < MaxNumber /\ Propose(owner)
        \/ Finish
        \/ \E s \in Shard : OrderFreeze(s)
        \/ \E m \in msgs : OrderInstall(m) \/ OrderDelete(m) \/ Freeze(m) \/ Install(m) \/ Delete(m)
        \/ \E g \in Group, c \in Call : Execute(g, c)

Spec == Init /\ [][Next]_vars

------------------------------------------------------------------------------
OneOwner == \A s \in Shard : Cardinality({g \in Group : Serves(g, s)}) <= 1

NoShardIsLost == \A s \in Shard : \E g \in Group : slot[g][s].state # "absent"

\* A shard that does not move is served where the configuration says, also while others move.
OthersAreServed == \A s \in Shard \ Moving : Serves(current.owner[s], s)

\* Whoever serves a shard has all its writes. Together with OneOwner, this makes calls linearizable.
NoWriteIsLost == \A e \in executed, g \in Group : Serves(g, e.call.shard) => e.call \in slot[g][e.call.shard].calls

AtMostOnce == \A a, b \in executed : a.call = b.call => a = b

ChangesFinish == []<>(next = current)

\* A client may give up a write and go on, so only its last write to a shard must take effect.
WritesTakeEffect ==
    <>(\A c \in Call : \E e \in executed : e.call.client = c.client /\ e.call.shard = c.shard /\ e.call.number >= c.number)

\* A write that arrives late does not follow a later one of its client.
WritesKeepTheirOrder ==
    [][\A e \in executed' \ executed, d \in executed :
           (d.call.client = e.call.client /\ d.call.shard = e.call.shard) => d.call.number < e.call.number]_vars
==============================================================================
