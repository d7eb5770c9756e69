---------------------------------- MODULE Abd ----------------------------------
(***************************************************************************)
(* Atomic registers (Attiya, Bar-Noy & Dolev 1995) with many writers, at   *)
(* the grain of subjects/quorum/src/abd: one action is one event there.    *)
(*                                                                         *)
(* Messages are never taken away, so they are lost, repeated and late at   *)
(* will. A client may try its call again, at any time. A value that may be *)
(* missing is a set of one or none: a call with val = {} is a read.        *)
(***************************************************************************)
EXTENDS Integers, FiniteSets

CONSTANTS Server,
          Seats,        \* [server, seat]: the servers, numbered from 0
          ReadQuorum, WriteQuorum,
          Call          \* [id: [client, number], key, val]

VARIABLES copies,       \* on each server's disk: [key, tag, val]
          chosen,       \* on each server's disk: [id, copy], the latest write of each of its clients
          running,      \* in each server's memory: [call, phase, copy, heard]
          msgs,
          answered,     \* a ghost: [id, copy] for each answer that was given
          floors        \* a ghost: [call, tag], the greatest tag that was answered when the call first began

vars == <<copies, chosen, running, msgs, answered, floors>>

Init == /\ copies = [s \in Server |-> {}]
        /\ chosen = [s \in Server |-> {}]
        /\ running = [s \in Server |-> {}]
        /\ msgs = {}
        /\ answered = {}
        /\ floors = {}

Zero == [number |-> 0, client |-> 0]
Less(a, b) == a.number < b.number \/ (a.number = b.number /\ a.client < b.client)
Greatest(tags) == CHOOSE t \in tags : \A u \in tags : ~Less(t, u)

CopyAt(s, key) == IF \E c \in copies[s] : c.key = key
                  THEN CHOOSE c \in copies[s] : c.key = key
                  ELSE [key |-> key, tag |-> Zero, val |-> {}]

\* A server replaces its copy only by one with a greater tag.
Keeping(s, copy) == IF Less(CopyAt(s, copy.key).tag, copy.tag)
                    THEN {c \in copies[s] : c.key # copy.key} \cup {copy}
                    ELSE copies[s]
KeepingOwn(s, copy) == Keeping(s, copy)

\* Only this server runs the writes of a client.
ServerOf(client) == (CHOOSE x \in Seats : x.seat = (client - 1) % Cardinality(Server)).server

\* A call goes through the phases "query", "own" (its server stores) and "store" (the others do).
Question(s, r, t) == IF r.phase = "query"
                     THEN [type |-> "Query", from |-> s, to |-> t, id |-> r.call.id, key |-> r.call.key]
                     ELSE [type |-> "Store", from |-> s, to |-> t, id |-> r.call.id, copy |-> r.copy]
Questions(s, r) == {Question(s, r, t) : t \in Server \ r.heard}

\* A server runs one call of a client at a time.
Runs(s, r) == running' = [running EXCEPT ![s] = {x \in @ : x.call.id.client # r.call.id.client} \cup {r}]
IsIdle(s, c) == \A r \in running[s] : r.call.id.client = c.id.client => r.call.id.number < c.id.number
HasNoTag(s, c) == \A x \in chosen[s] : x.id.client = c.id.client => x.id.number < c.id.number

------------------------------------------------------------------------------
Begin(s, c) ==
    LET r == [call |-> c, phase |-> "query", copy |-> CopyAt(s, c.key), heard |-> {s}]
        floor == Greatest({Zero} \cup {a.copy.tag : a \in {b \in answered : b.copy.key = c.key}})
    IN  /\ c.val # {} => s = ServerOf(c.id.client)
        /\ IsIdle(s, c)
        /\ HasNoTag(s, c)
        /\ Runs(s, r)
        /\ msgs' = msgs \cup Questions(s, r)
        /\ floors' = IF \E f \in floors : f.call = c THEN floors ELSE floors \cup {[call |-> c, tag |-> floor]}
        /\ UNCHANGED <<copies, chosen, answered>>

\* A write that comes again goes on with the tag that it has.
Resume(s, c) ==
    /\ IsIdle(s, c)
    /\ \E x \in {y \in chosen[s] : y.id = c.id} :
           Runs(s, [call |-> c, phase |-> "own", copy |-> x.copy, heard |-> {}])
    /\ UNCHANGED <<copies, chosen, msgs, answered, floors>>

HandleQuery(s, m) ==
    /\ m.type = "Query"
    /\ msgs' = msgs \cup {[type |-> "Value", from |-> s, to |-> m.from, id |-> m.id, copy |-> CopyAt(s, m.key)]}
    /\ UNCHANGED <<copies, chosen, running, answered, floors>>

HandleValue(s, m) ==
    /\ m.type = "Value"
    /\ \E r \in {x \in running[s] : x.call.id = m.id /\ x.phase = "query"} :
           Runs(s, [r EXCEPT !.heard = @ \cup {m.from}, !.copy = IF Less(r.copy.tag, m.copy.tag) THEN m.copy ELSE r.copy])
    /\ UNCHANGED <<copies, chosen, msgs, answered, floors>>

HasQueried(r) == r.phase = "query" /\ Cardinality(r.heard) >= ReadQuorum

NextTag(s, r) == [number |-> r.copy.tag.number + 1, client |-> r.call.id.client]

ChooseTag(s, r) ==
    LET copy == [key |-> r.call.key, tag |-> NextTag(s, r), val |-> r.call.val]
    IN  /\ HasQueried(r)
        /\ r.call.val # {}
        /\ chosen' = [chosen EXCEPT ![s] = {x \in @ : x.id.client # r.call.id.client} \cup {[id |-> r.call.id, copy |-> copy]}]
        /\ Runs(s, [r EXCEPT !.phase = "own", !.copy = copy, !.heard = {}])
        /\ UNCHANGED <<copies, msgs, answered, floors>>

WriteBack(s, r) ==
    /\ HasQueried(r)
    /\ r.call.val = {}
    /\ Runs(s, [r EXCEPT !.phase = "own", !.heard = {}])
    /\ UNCHANGED <<copies, chosen, msgs, answered, floors>>

StoreOwn(s, r) ==
    LET storing == [r EXCEPT !.phase = "store", !.heard = {s}]
    IN  /\ r.phase = "own"
        /\ copies' = [copies EXCEPT ![s] = KeepingOwn(s, r.copy)]
        /\ Runs(s, storing)
        /\ msgs' = msgs \cup Questions(s, storing)
        /\ UNCHANGED <<chosen, answered, floors>>

HandleStore(s, m) ==
    /\ m.type = "Store"
    /\ copies' = [copies EXCEPT ![s] = Keeping(s, m.copy)]
    /\ msgs' = msgs \cup {[type |-> "Stored", from |-> s, to |-> m.from, id |-> m.id, key |-> m.copy.key, tag |-> m.copy.tag]}
    /\ UNCHANGED <<chosen, running, answered, floors>>

HandleStored(s, m) ==
    /\ m.type = "Stored"
    /\ \E r \in {x \in running[s] : x.call.id = m.id /\ x.phase = "store" /\ x.copy.tag = m.tag} :
           Runs(s, [r EXCEPT !.heard = @ \cup {m.from}])
    /\ UNCHANGED <<copies, chosen, msgs, answered, floors>>

MayAnswer(r) == r.phase = "store" /\ Cardinality(r.heard) >= WriteQuorum

Answer(s, r) ==
    /\ MayAnswer(r)
    /\ running' = [running EXCEPT ![s] = @ \ {r}]
    /\ answered' = answered \cup {[id |-> r.call.id, copy |-> r.copy]}
    /\ UNCHANGED <<copies, chosen, msgs, floors>>

Restart(s) ==
    /\ running' = [running EXCEPT ![s] = {}]
    /\ UNCHANGED <<copies, chosen, msgs, answered, floors>>

\* Models narrow these three.
Asked(s) == Call
Arriving(s) == {m \in msgs : m.to = s}
Fragile == Server

Next == \/ \E s \in Server : \E c \in Asked(s) : Begin(s, c) \/ Resume(s, c)
        \/ \E s \in Server : \E m \in Arriving(s) : HandleQuery(s, m) \/ HandleValue(s, m) \/ HandleStore(s, m) \/ HandleStored(s, m)
        \/ \E s \in Server : \E r \in running[s] : ChooseTag(s, r) \/ WriteBack(s, r) \/ StoreOwn(s, r) \/ Answer(s, r)
        \/ \E s \in Fragile : Restart(s)

Spec == Init /\ [][Next]_vars

------------------------------------------------------------------------------
(* Together the next three make the registers linearizable: put the writes *)
(* in the order of their tags, and each read after the write of its tag.   *)

\* No call goes behind one that was answered before it began, and a write goes after it.
TagsFollowTime == \A a \in answered : \A f \in {g \in floors : g.call.id = a.id} :
                      IF f.call.val = {} THEN ~Less(a.copy.tag, f.tag) ELSE Less(f.tag, a.copy.tag)

Known == UNION {copies[s] \cup {x.copy : x \in chosen[s]} : s \in Server} \cup {a.copy : a \in answered}

OneValuePerTag == \A a, b \in Known : (a.key = b.key /\ a.tag = b.tag) => a.val = b.val

\* The writes of a model have different values.
OneTagPerWrite == \A a, b \in Known : (a.key = b.key /\ a.val = b.val) => a.tag = b.tag
==============================================================================
