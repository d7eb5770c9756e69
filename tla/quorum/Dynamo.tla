--------------------------------- MODULE Dynamo ---------------------------------
(***************************************************************************)
(* Dynamo (DeCandia et al. 2007) at the grain of                           *)
(* subjects/quorum/src/dynamo: sloppy quorums, hinted handoff, read        *)
(* repair, and the collection of tombstones by eras. Hash trees only       *)
(* choose what to send, so here a home may send any key to another home at *)
(* any time.                                                               *)
(*                                                                         *)
(* Messages are never taken away, so they are lost, repeated and late at   *)
(* will. A value that may be missing is a set of one or none: a version    *)
(* with val = {} is a tombstone.                                           *)
(***************************************************************************)
EXTENDS Integers, FiniteSets

CONSTANTS Server,
          Ranges,       \* [keys, homes, first]: the ring, as the homes of each key and the first of them
          R, W, Sloppy,
          Get,          \* the calls [id, key], where id is [client, number]
          Put           \* the calls [id, key, val, seen]

VARIABLES disk,         \* [entries, epochs, written, era, emptied, number] of each server
          calls,        \* in each server's memory: [id, key, work, filled, answers, answered]
          census,       \* in each server's memory: one [dead, heard], or none
          msgs,
          ledger        \* a ghost, for the properties

vars == <<disk, calls, census, msgs, ledger>>

EmptyDisk(number) == [entries |-> {}, epochs |-> 0, written |-> {}, era |-> 0, emptied |-> {}, number |-> number]

Init == /\ disk = [s \in Server |-> EmptyDisk(0)]
        /\ calls = [s \in Server |-> {}]
        /\ census = [s \in Server |-> {}]
        /\ msgs = {}
        /\ ledger = [current |-> {}, replaced |-> {}, acked |-> {}, due |-> {}, stale |-> {}, lost |-> 0]

RangeOf(key) == CHOOSE r \in Ranges : key \in r.keys
Homes(key) == RangeOf(key).homes

------------------------------------------------------------------------------
(* Versions. A dot [writer, n] names a write. `seen` has the latest dot of *)
(* each writer, and `live` the versions [dot, by, val] that are current.   *)

Nothing == [live |-> {}, seen |-> {}]
Covers(seen, dot) == \E d \in seen : d.writer = dot.writer /\ d.n >= dot.n
CoversAll(seen, dots) == \A d \in dots : Covers(seen, d)
Latest(dots) == {d \in dots : ~\E e \in dots : e.writer = d.writer /\ e.n > d.n}

\* A version stays unless the other side has seen it and no longer has it.
Surviving(a, b) == {v \in a.live : v \in b.live \/ ~Covers(b.seen, v.dot)}
Join(a, b) == [live |-> Surviving(a, b) \cup Surviving(b, a), seen |-> Latest(a.seen \cup b.seen)]
JoinAll(all) == [live |-> {v \in UNION {a.live : a \in all} : \A b \in all : v \in b.live \/ ~Covers(b.seen, v.dot)},
                 seen |-> Latest(UNION {a.seen : a \in all})]
Values(versions) == {v \in versions.live : v.val # {}}

------------------------------------------------------------------------------
(* The disk. *)

EntryAt(s, key) == IF \E e \in disk[s].entries : e.key = key
                   THEN CHOOSE e \in disk[s].entries : e.key = key
                   ELSE [key |-> key, versions |-> Nothing, epoch |-> 0, hintFor |-> {}]
VersionsAt(s, key) == EntryAt(s, key).versions
HasValue(s, key) == Values(VersionsAt(s, key)) # {}
Tombstones(s) == {e \in disk[s].entries : s \in Homes(e.key) /\ Values(e.versions) = {}}

\* The disk of s when the key has the one entry in `new`, or none.
With(s, key, new) ==
    [disk[s] EXCEPT !.entries = {e \in @ : e.key # key} \cup new,
                    !.emptied = IF HasValue(s, key) /\ \A e \in new : Values(e.versions) = {} THEN @ \cup {key} ELSE @]

Joins(s, key, versions, hintFor) ==
    LET old == EntryAt(s, key)
        new == [old EXCEPT !.versions = Join(old.versions, versions), !.hintFor = @ \cup hintFor]
    IN  disk' = IF new = old THEN disk ELSE [disk EXCEPT ![s] = With(s, key, {new})]

------------------------------------------------------------------------------
(* Messages. Each is handled in its era, or in a later one if it carries   *)
(* nothing that an era's end makes doubtful.                               *)

Era(s) == disk[s].era
OfCall(type, s, t, c, home) == [type |-> type, from |-> s, to |-> t, era |-> Era(s), id |-> c.id, key |-> c.key, home |-> home]
OfCallWith(type, s, t, c, home) == [type |-> type, from |-> s, to |-> t, era |-> Era(s), id |-> c.id, key |-> c.key, home |-> home,
                                    versions |-> VersionsAt(s, c.key)]
OfVersions(type, s, t, key, versions) == [type |-> type, from |-> s, to |-> t, era |-> Era(s), key |-> key, versions |-> versions]
OfSeen(type, s, t, key, seen) == [type |-> type, from |-> s, to |-> t, era |-> Era(s), key |-> key, seen |-> seen]
OfKeys(type, s, t, keys) == [type |-> type, from |-> s, to |-> t, era |-> Era(s), keys |-> keys]

Hears(s, m, type) == m.type = type /\ m.era <= Era(s)
Believes(s, m, type) == m.type = type /\ m.era = Era(s)

\* A call has a place for each home. The home is asked for it, or a server that is no home.
Unfilled(c) == Homes(c.key) \ {f.home : f \in c.filled}
PlacesFor(c, t) == IF t \in Homes(c.key) THEN Unfilled(c) \cap {t} ELSE IF Sloppy THEN Unfilled(c) ELSE {}

\* These are the messages that s may send to t of its own accord.
Offers(s, t) ==
    UNION {{IF c.work = "put" THEN OfCallWith("Put", s, t, c, h) ELSE OfCall("Get", s, t, c, h) : h \in PlacesFor(c, t)} : c \in calls[s]}
    \cup {OfVersions("Handoff", s, t, e.key, e.versions) : e \in {x \in disk[s].entries : t \in x.hintFor}}
    \cup {OfVersions("Repair", s, t, e.key, e.versions) : e \in {x \in disk[s].entries : s # t /\ {s, t} \subseteq Homes(x.key)}}
    \cup {OfKeys("Census", s, t, {d.key : d \in c.dead}) : c \in census[s]}
    \cup {[type |-> "Era", from |-> s, to |-> t, era |-> Era(s)]}

Send(s, m) ==
    /\ msgs' = msgs \cup {m}
    /\ UNCHANGED <<disk, calls, census, ledger>>

------------------------------------------------------------------------------
(* Calls. *)

IsOpen(s, id) == \E c \in calls[s] : c.id = id
Opens(s, call, work, filled) ==
    /\ ~IsOpen(s, call.id)
    /\ calls' = [calls EXCEPT ![s] = @ \cup {[id |-> call.id, key |-> call.key, work |-> work, filled |-> filled,
                                              answers |-> {}, answered |-> FALSE]}]
Becomes(s, c, new) == calls' = [calls EXCEPT ![s] = (@ \ {c}) \cup {new}]
Waiting(s, m, work) == {c \in calls[s] : c.id = m.id /\ c.work = work}

\* No server fills two places. A home takes its place back from a stand-in.
Filled(c, m) == IF m.from = m.home \/ \A f \in c.filled : f.home # m.home /\ f.by # m.from
                THEN {f \in c.filled : f.home # m.home} \cup {[home |-> m.home, by |-> m.from]}
                ELSE c.filled

Close(s, c) ==
    /\ calls' = [calls EXCEPT ![s] = @ \ {c}]
    /\ UNCHANGED <<disk, census, msgs, ledger>>

BeginGet(s, call) ==
    /\ Opens(s, call, "get", {})
    /\ ledger' = IF \E d \in ledger.due : d.id = call.id THEN ledger
                 ELSE [ledger EXCEPT !.due = @ \cup {[id |-> call.id, puts |->
                          {w.id : w \in {x \in ledger.current : x.key = call.key /\ x.id \in ledger.acked}}]}]
    /\ UNCHANGED <<disk, census, msgs>>

HandleGet(s, m) ==
    /\ Hears(s, m, "Get")
    /\ msgs' = msgs \cup {OfCallWith("Versions", s, m.from, m, m.home)}
    /\ UNCHANGED <<disk, calls, census, ledger>>

Knowing(c, t, versions) ==
    {a \in c.answers : a.from # t}
    \cup {[from |-> t, versions |-> JoinAll({versions} \cup {a.versions : a \in {b \in c.answers : b.from = t}})]}

HandleVersions(s, m) ==
    /\ Believes(s, m, "Versions")
    /\ \E c \in Waiting(s, m, "get") :
           Becomes(s, c, [c EXCEPT !.filled = Filled(c, m), !.answers = Knowing(c, m.from, m.versions)])
    /\ UNCHANGED <<disk, census, msgs, ledger>>

Found(c) == JoinAll({a.versions : a \in c.answers})

AnswerGet(s, c) ==
    /\ c.work = "get" /\ ~c.answered
    /\ Cardinality(c.filled) >= R
    /\ Becomes(s, c, [c EXCEPT !.answered = TRUE])
    /\ LET due == UNION {d.puts : d \in {x \in ledger.due : x.id = c.id}}
           missed == (due \ ledger.replaced) \ {v.by : v \in Found(c).live}
       IN  ledger' = [ledger EXCEPT !.stale = @ \cup missed]
    /\ UNCHANGED <<disk, census, msgs>>

ReadRepair(s, c, home) ==
    /\ c.answered
    /\ home \in Homes(c.key)
    /\ \E a \in c.answers : a.from = home /\ a.versions # Found(c)
    /\ Becomes(s, c, [c EXCEPT !.answers = Knowing(c, home, Found(c))])
    /\ msgs' = msgs \cup {OfVersions("Repair", s, home, c.key, Found(c))}
    /\ UNCHANGED <<disk, census, ledger>>

HandleRepair(s, m) ==
    /\ Believes(s, m, "Repair")
    /\ Joins(s, m.key, m.versions, {})
    /\ UNCHANGED <<calls, census, msgs, ledger>>

IsNew(s, call) == \A w \in disk[s].written : w.client = call.id.client => w.number < call.id.number

\* A server that is no home looks for one that is up.
BeginFind(s, call) ==
    /\ s \notin Homes(call.key)
    /\ IsNew(s, call)
    /\ Opens(s, call, "find", {})
    /\ UNCHANGED <<disk, census, msgs, ledger>>

Redirect(s, m) ==
    /\ Believes(s, m, "Versions")
    /\ m.from = m.home
    /\ \E c \in Waiting(s, m, "find") : Becomes(s, c, [c EXCEPT !.answered = TRUE])
    /\ UNCHANGED <<disk, census, msgs, ledger>>

OwnPlace(s, key) == {[home |-> IF s \in Homes(key) THEN s ELSE RangeOf(key).first, by |-> s]}

\* A server that has no entry of its own writes under a name that it has never used, on this disk or another.
EpochFor(s, entry) == IF entry.epoch = 0 THEN disk[s].epochs + 1 ELSE entry.epoch
Writer(s, epoch) == <<s, disk[s].number, epoch>>

\* A home takes a later name only after it has collected the key. So a write may leave the earlier name out of its client's context,
\* unless its server still has that name.
Retired(s, call) ==
    LET known == VersionsAt(s, call.key).seen
    IN  {d \in call.seen : /\ d.writer[1] \in Homes(call.key)
                           /\ \A e \in known : e.writer # d.writer
                           /\ \E e \in call.seen \cup known : e.writer[1] = d.writer[1] /\ e.writer[2] = d.writer[2] /\ e.writer[3] > d.writer[3]}

Write(s, call) == \E seen \in {call.seen, call.seen \ Retired(s, call)} :
    LET old == EntryAt(s, call.key)
        epoch == EpochFor(s, old)
        own == {d \in old.versions.seen : d.writer = Writer(s, epoch)}
        dot == [writer |-> Writer(s, epoch), n |-> IF own = {} THEN 1 ELSE (CHOOSE d \in own : TRUE).n + 1]
        live == {v \in old.versions.live : ~Covers(seen, v.dot)} \cup {[dot |-> dot, by |-> call.id, val |-> call.val]}
        new == [key |-> call.key, epoch |-> epoch,
                versions |-> [live |-> live, seen |-> Latest(old.versions.seen \cup seen \cup {dot})],
                hintFor |-> IF s \in Homes(call.key) THEN {} ELSE Homes(call.key)]
        gone == {w.id : w \in {x \in ledger.current : x.key = call.key /\ Covers(seen, x.dot)}}
        made == IF call.val = {} \/ call.id \in ledger.replaced THEN {} ELSE {[id |-> call.id, key |-> call.key, dot |-> dot]}
    IN  /\ s \in Homes(call.key) \/ Sloppy
        /\ IsNew(s, call)
        /\ Opens(s, call, "put", OwnPlace(s, call.key))
        /\ disk' = [disk EXCEPT ![s] = [With(s, call.key, {new}) EXCEPT
                                           !.epochs = IF epoch > @ THEN epoch ELSE @,
                                           !.written = {w \in @ : w.client # call.id.client} \cup {call.id}]]
        /\ ledger' = [ledger EXCEPT !.current = {w \in @ : w.id \notin gone} \cup made, !.replaced = @ \cup gone]
        /\ UNCHANGED <<census, msgs>>

\* A put that comes again makes no second version at the same server.
ResumePut(s, call) ==
    /\ call.id \in disk[s].written
    /\ Opens(s, call, "put", OwnPlace(s, call.key))
    /\ UNCHANGED <<disk, census, msgs, ledger>>

HandlePut(s, m) ==
    /\ Believes(s, m, "Put")
    /\ Joins(s, m.key, m.versions, {m.home} \ {s})
    /\ msgs' = msgs \cup {OfCall("Stored", s, m.from, m, m.home)}
    /\ UNCHANGED <<calls, census, ledger>>

HandleStored(s, m) ==
    /\ Hears(s, m, "Stored")
    /\ \E c \in Waiting(s, m, "put") : Becomes(s, c, [c EXCEPT !.filled = Filled(c, m)])
    /\ UNCHANGED <<disk, census, msgs, ledger>>

AnswerPut(s, c) ==
    /\ c.work = "put" /\ ~c.answered
    /\ Cardinality(c.filled) >= W
    /\ Becomes(s, c, [c EXCEPT !.answered = TRUE])
    /\ ledger' = [ledger EXCEPT !.acked = @ \cup {c.id}]
    /\ UNCHANGED <<disk, census, msgs>>

------------------------------------------------------------------------------
(* Hinted handoff. *)

HandleHandoff(s, m) ==
    /\ Believes(s, m, "Handoff")
    /\ Joins(s, m.key, m.versions, {})
    /\ msgs' = msgs \cup {OfSeen("Taken", s, m.from, m.key, m.versions.seen)}
    /\ UNCHANGED <<calls, census, ledger>>

HasTakenAll(m, entry) == CoversAll(m.seen, entry.versions.seen)

HandleTaken(s, m) ==
    /\ Hears(s, m, "Taken")
    /\ \E e \in {x \in disk[s].entries : x.key = m.key /\ m.from \in x.hintFor /\ HasTakenAll(m, x)} :
           disk' = [disk EXCEPT ![s] = With(s, m.key, IF e.hintFor = {m.from} THEN {} ELSE {[e EXCEPT !.hintFor = @ \ {m.from}]})]
    /\ UNCHANGED <<calls, census, msgs, ledger>>

------------------------------------------------------------------------------
(* Tombstones. subjects/quorum/src/dynamo/collect.rs has the argument.     *)

Enters(s, era) ==
    /\ disk' = [disk EXCEPT ![s] = [@ EXCEPT !.era = era, !.emptied = {}]]
    /\ calls' = [calls EXCEPT ![s] = {IF c.work = "get" THEN [c EXCEPT !.filled = {}, !.answers = {}] ELSE c : c \in @}]

EnterEra(s, m) ==
    /\ m.era > Era(s)
    /\ Enters(s, m.era)
    /\ census' = [census EXCEPT ![s] = {}]
    /\ UNCHANGED <<msgs, ledger>>

\* A server on a replaced disk has forgotten which values it has had and which eras it has used.
HasFirstDisk(s) == disk[s].number = 0

BeginCensus(s) ==
    /\ HasFirstDisk(s)
    /\ census[s] = {}
    /\ Tombstones(s) # {}
    /\ Enters(s, Era(s) + 1)
    /\ census' = [census EXCEPT ![s] = {[dead |-> {[key |-> e.key, seen |-> e.versions.seen] : e \in Tombstones(s)}, heard |-> {}]}]
    /\ UNCHANGED <<msgs, ledger>>

IsDead(s, key) == ~HasValue(s, key) /\ key \notin disk[s].emptied

\* An answer carries the era of its sender. If that were later than the question's, it could count for a later census.
HandleCensus(s, m) ==
    /\ Believes(s, m, "Census")
    /\ HasFirstDisk(s)
    /\ msgs' = msgs \cup {OfKeys("Dead", s, m.from, {key \in m.keys : IsDead(s, key)})}
    /\ UNCHANGED <<disk, calls, census, ledger>>

HandleDead(s, m) ==
    /\ Believes(s, m, "Dead")
    /\ \E c \in census[s] :
           census' = [census EXCEPT ![s] = {[dead |-> {d \in c.dead : d.key \in m.keys}, heard |-> c.heard \cup {m.from}]}]
    /\ UNCHANGED <<disk, calls, msgs, ledger>>

HasHeardAll(c) == c.heard = Server

EndCensus(s) ==
    /\ \E c \in {x \in census[s] : HasHeardAll(x)} :
           msgs' = msgs \cup UNION {{OfSeen("Forget", s, home, d.key, d.seen) : home \in Homes(d.key)} : d \in c.dead}
    /\ census' = [census EXCEPT ![s] = {}]
    /\ UNCHANGED <<disk, calls, ledger>>

HandleForget(s, m) ==
    /\ Hears(s, m, "Forget")
    /\ \E e \in Tombstones(s) : e.key = m.key /\ CoversAll(m.seen, e.versions.seen)
    /\ disk' = [disk EXCEPT ![s] = With(s, m.key, {})]
    /\ UNCHANGED <<calls, census, msgs, ledger>>

------------------------------------------------------------------------------
Restart(s) ==
    /\ calls' = [calls EXCEPT ![s] = {}]
    /\ census' = [census EXCEPT ![s] = {}]
    /\ UNCHANGED <<disk, msgs, ledger>>

Wipe(s) ==
    /\ disk' = [disk EXCEPT ![s] = EmptyDisk(@.number + 1)]
    /\ calls' = [calls EXCEPT ![s] = {}]
    /\ census' = [census EXCEPT ![s] = {}]
    /\ ledger' = [ledger EXCEPT !.lost = @ + 1]
    /\ UNCHANGED msgs

\* Models narrow these. A server on a replaced disk believes messages from before a collection, and so can break DeletedStaysDeleted.
Gets(s) == Get
Puts(s) == Put
Finds(s) == Put
Sendable(s) == UNION {Offers(s, t) : t \in Server}
Arriving(s) == {m \in msgs : m.to = s}
Closing(s) == calls[s]
Collectors == Server
Fragile == Server
LosingDisks == {}

CallNext == \E s \in Server :
    \/ \E call \in Gets(s) : BeginGet(s, call)
    \/ \E call \in Finds(s) : BeginFind(s, call)
    \/ \E call \in Puts(s) : Write(s, call) \/ ResumePut(s, call)
    \/ \E c \in calls[s] : AnswerGet(s, c) \/ AnswerPut(s, c) \/ \E home \in Server : ReadRepair(s, c, home)
    \/ \E c \in Closing(s) : Close(s, c)

MessageNext == \E s \in Server :
    \/ \E m \in Sendable(s) : Send(s, m)
    \/ \E m \in Arriving(s) :
           \/ HandleGet(s, m) \/ HandleVersions(s, m) \/ Redirect(s, m) \/ HandleRepair(s, m)
           \/ HandlePut(s, m) \/ HandleStored(s, m) \/ HandleHandoff(s, m) \/ HandleTaken(s, m)
           \/ EnterEra(s, m) \/ HandleCensus(s, m) \/ HandleDead(s, m) \/ HandleForget(s, m)

Next == \/ CallNext
        \/ MessageNext
        \/ \E s \in Collectors : BeginCensus(s)
        \/ \E s \in Server : EndCensus(s)
        \/ \E s \in Fragile : Restart(s)
        \/ \E s \in LosingDisks : Wipe(s)

Spec == Init /\ [][Next]_vars

------------------------------------------------------------------------------
\* Some disk has each acknowledged put, unless a write whose client had read it has replaced it, or W disks were lost.
NoWriteIsLost == ledger.lost < W =>
    \A w \in {x \in ledger.current : x.id \in ledger.acked} : \E s \in Server : \E v \in VersionsAt(s, w.key).live : v.by = w.id

\* W disks have each such put, less one for each disk that was lost.
WritesHaveWCopies == \A w \in {x \in ledger.current : x.id \in ledger.acked} :
    Cardinality({s \in Server : \E v \in VersionsAt(s, w.key).live : v.by = w.id}) + ledger.lost >= W

\* Once a tombstone may be forgotten, no server has a value that it replaced.
DeletedStaysDeleted == \A m \in {n \in msgs : n.type = "Forget"} :
    \A s \in Server : \A v \in Values(VersionsAt(s, m.key)) : ~Covers(m.seen, v.dot)

\* A get returns each put that was acknowledged before it began, unless that put is replaced. This takes R + W > N and no stand-ins.
ReadsAreFresh == ledger.stale = {}
==============================================================================
