----------------------------- MODULE MCDynamoRules -----------------------------
(* The facts on which the properties of Dynamo rest, and scenes for the    *)
(* rules that the scenes of MCDynamo do not reach.                         *)
EXTENDS MCDynamo

Sent(type) == {m \in msgs : m.type = type}
KeepsDisk(s) == disk'[s].number = disk[s].number
PutOf(id) == {p.call : p \in {q \in Plans : q.call.id = id}}

------------------------------------------------------------------------------
(* Versions. *)

AllVersions == UNION {{[key |-> e.key, versions |-> e.versions] : e \in disk[s].entries} : s \in Server}
               \cup {[key |-> m.key, versions |-> m.versions] : m \in {n \in msgs : n.type \in {"Put", "Versions", "Repair", "Handoff"}}}

\* On disks and in messages, a context has one dot of each writer and covers its versions. It covers a current put only if that is live,
\* and no version is live beside one whose client had read it.
VersionsAreCausal == \A x \in AllVersions :
    LET live == x.versions.live
        seen == x.versions.seen
    IN  /\ \A d, e \in seen : d.writer = e.writer => d = e
        /\ \A v \in live : Covers(seen, v.dot) /\ \A put \in PutOf(v.by), u \in live : ~Covers(put.seen, u.dot)
        /\ \A w \in ledger.current : (w.key = x.key /\ Covers(seen, w.dot)) => \E v \in live : v.dot = w.dot

\* While a server has an entry, its context only grows, and a version that it has dropped does not come back.
EntriesOnlyGrow == [][\A s \in Server : \A old \in disk[s].entries, new \in disk'[s].entries : old.key = new.key =>
                          /\ CoversAll(new.versions.seen, old.versions.seen)
                          /\ \A v \in new.versions.live \ old.versions.live : ~Covers(old.versions.seen, v.dot)]_vars

\* A write covers each value that its client had read, on whatever disk that is.
WritesCoverWhatWasRead == [][\A s \in Server : \A id \in disk'[s].written \ disk[s].written : \A put \in PutOf(id), t \in Server :
                                 \A v \in Values(VersionsAt(t, put.key)) :
                                     Covers(put.seen, v.dot) => Covers(VersionsAt(s, put.key)'.seen, v.dot)]_vars

\* However often a put comes, one disk makes one version of it.
OneVersionPerPut == \A u, v \in UNION {x.versions.live : x \in AllVersions} :
    (u.by = v.by /\ u.dot.writer[1] = v.dot.writer[1] /\ u.dot.writer[2] = v.dot.writer[2]) => u = v

\* A server has an entry as a home or, if quorums are sloppy, as a stand-in that owes it to some homes.
HintsAreOwed == \A s \in Server : \A e \in disk[s].entries :
    IF s \in Homes(e.key) THEN e.hintFor = {} ELSE Sloppy /\ e.hintFor # {} /\ e.hintFor \subseteq Homes(e.key)

\* A put ceases to be current only by a write of its key whose client had read it, so NoWriteIsLost leaves none out.
OnlyReadersReplace == [][\A w \in ledger.current \ ledger'.current : \E p \in Plans : p.call.key = w.key /\ Covers(p.call.seen, w.dot)]_vars

------------------------------------------------------------------------------
(* Messages and calls. *)

Requests == [Versions |-> "Get", Stored |-> "Put", Taken |-> "Handoff", Dead |-> "Census"]

\* Each reply answers a request of the matching type, and its sender had entered the era of that request.
RepliesAnswerRequests == \A m \in {n \in msgs : n.type \in DOMAIN Requests} :
    \E q \in Sent(Requests[m.type]) : q.from = m.to /\ q.to = m.from /\ q.era <= m.era

HasReplied(t, s, c) == \E m \in Sent(IF c.work = "put" THEN "Stored" ELSE "Versions") :
    m.from = t /\ m.to = s /\ m.id = c.id /\ (c.work = "get" => m.era = Era(s))

\* A quorum has different servers for different homes. Each has replied to this call, and to a get in the present era.
QuorumsAreReal == \A s \in Server : \A c \in calls[s] :
    /\ \A f, g \in c.filled : (f.home = g.home \/ f.by = g.by) => f = g
    /\ \A f \in c.filled : (f.by = s /\ c.work = "put") \/ HasReplied(f.by, s, c)
    /\ \A a \in c.answers : c.work = "get" /\ HasReplied(a.from, s, c)

\* The first answer to a get fills a place, and a home that takes part in a call has its own.
AnswersFillPlaces == \A s \in Server : \A c \in calls[s] :
    /\ c.answers # {} => c.filled # {}
    /\ \A t \in Homes(c.key) \cap ({a.from : a \in c.answers} \cup IF c.work = "put" THEN {s} ELSE {}) : [home |-> t, by |-> t] \in c.filled

\* A server runs a call once at a time. It runs a put that it has written, and redirects one only if it has not, and to a home that is up.
CallsAreInOrder == \A s \in Server : \A c \in calls[s] :
    /\ \A d \in calls[s] : d.id = c.id => d = c
    /\ c.work = "put" => \E w \in disk[s].written : w.client = c.id.client /\ w.number >= c.id.number
    /\ c.work = "find" => /\ s \notin Homes(c.key) /\ c.id \notin disk[s].written
                          /\ c.answered => \E home \in Homes(c.key) : HasReplied(home, s, c)

\* The ghost lists each value as current or as replaced, knows what is due to each get, acknowledges only puts, and notes lost disks.
LedgerIsComplete ==
    /\ \A x \in AllVersions : \A v \in Values(x.versions) : (v.by \in ledger.replaced) # (\E w \in ledger.current : w.id = v.by)
    /\ \A s \in Server : \A c \in OnlyGets(s) : \E d \in ledger.due : d.id = c.id
    /\ \A id \in ledger.acked : \E p \in Plans : p.call.id = id /\ p.kind # "get"
    /\ (ledger.lost = 0) = (\A s \in Server : HasFirstDisk(s))

------------------------------------------------------------------------------
(* Eras and tombstones. *)

\* On one disk the era only rises, and a server gives up its census only for the era of another server.
ErasOnlyRise == [][\A s \in Server : (KeepsDisk(s) /\ Era(s)' # Era(s)) =>
                       /\ Era(s)' > Era(s)
                       /\ census[s] # {} => \E m \in msgs : m.to = s /\ m.era = Era(s)']_vars

\* A home on its first disk takes a census, and counts only answers of the present era.
CensusesAreCurrent == \A s \in Server : \A c \in census[s] :
    /\ HasFirstDisk(s) /\ \A d \in c.dead : s \in Homes(d.key)
    /\ c.heard = {} => c.dead # {}
    /\ \A t \in c.heard : \E m \in Sent("Dead") : m.from = t /\ m.to = s /\ m.era = Era(s)

\* A census begins with keys of which its server has no value.
CensusesAreOfTombstones == [][\A s \in Server : census[s] = {} => \A c \in census'[s] : \A d \in c.dead : ~HasValue(s, d.key)]_vars

\* A key is dead at a server exactly as long as it has had no value there in the present era.
DeadSinceTheEraBegan == [][\A s \in Server, key \in UNION {r.keys : r \in Ranges} :
                               (KeepsDisk(s) /\ Era(s)' = Era(s)) => IsDead(s, key)' = (IsDead(s, key) /\ ~HasValue(s, key)')]_vars

\* A server on a replaced disk answers no census.
NewDisksAreSilent == [][\A m \in msgs' \ msgs : m.type = "Dead" => HasFirstDisk(m.from)]_vars

\* A home drops an entry only if a finished census has covered all of it.
OnlyCollectedEntriesGo == [][\A s \in Server : \A e \in disk[s].entries :
                                 (KeepsDisk(s) /\ s \in Homes(e.key) /\ \A new \in disk'[s].entries : new.key # e.key) =>
                                     \E m \in Sent("Forget") : m.key = e.key /\ CoversAll(m.seen, e.versions.seen)]_vars

------------------------------------------------------------------------------
(* Scenes. Some have links on which the spec must send nothing. *)

Dot(s, number, epoch, n) == [writer |-> <<s, number, epoch>>, n |-> n]

\* The stand-in s3 runs a get, and asks itself for both homes and s1 for one. Only anti-entropy brings the put to s2.
PlacePlans == {Plan("put", 1, "s1", {7}, {}, {}), Plan("get", 2, "s3", {}, {}, {1})}
PlaceLinks == {<<"Get", "s3", "s3">>, <<"Get", "s3", "s1">>, <<"Repair", "s1", "s2">>, <<"Repair", "s1", "s3">>, <<"Handoff", "s1", "s3">>}

\* s1 overwrites a put of which s2 may have a copy, and a get then asks both. Another get stays open, and s3 must refuse a put.
RepairPlans == {Plan("put", 1, "s2", {7}, {}, {}), Plan("put", 2, "s1", {8}, FirstOf("s2"), {1}), Plan("get", 3, "s3", {}, {}, {2}),
                Plan("put", 4, "s3", {9}, {}, {}), Plan("get", 5, "s1", {}, {}, {2})}
RepairLinks == StrictLinks \cup {<<"Repair", "s2", "s1">>}

\* At the stand-in, client 1 puts twice, and in between client 2 deletes another key. The first request comes again, also as a find.
RetryPlans == {Plan("late", 1, "s2", {7}, {}, {}), Plan("find", 1, "s2", {7}, {}, {}), Plan("find", 1, "s1", {7}, {}, {}),
               [Plan("put", 1, "s2", {8}, {}, {2}) EXCEPT !.call.id.number = 2], OfKey(1, Plan("put", 2, "s2", {}, {}, {1}))}
RetryFinds(s) == {p.call : p \in {q \in Plans : q.kind = "find" /\ q.at = s}}
OnlyFirst(s) == {c \in calls[s] : c.id = Id(1)}
NoLinks == {}

\* A find asks the home and a stand-in.
RedirectPlans == {Plan("find", 1, "s2", {7}, {}, {})}
RedirectLinks == {<<"Get", "s2", "s1">>, <<"Get", "s2", "s2">>}

\* Both homes have a tombstone. s1 asks s2 in era 1, and s2 then asks s1 in era 2. s1 may lose its disk, and delete again.
EraPlans == {Plan("late", 1, "s1", {}, {}, {}), Plan("put", 2, "s2", {}, {}, {1})}
EraLinks == {<<"Census", "s1", "s2">>, <<"Census", "s2", "s1">>}
InTurn == {s \in Two : Id(2) \in ledger.acked /\ Era(s) < 2 /\ IF s = "s1" THEN Era(s) = 0 \/ census[s] # {} ELSE Era(s) = 1}
DiskInCensus == {s \in OneDisk : census[s] # {}}

\* s1 has a value and a tombstone that are never acknowledged. It begins an era while its get asks s2.
TwoHomesOfBoth == {[keys |-> {0, 1}, homes |-> Two, first |-> "s1"]}
AcrossPlans == {Plan("put", 1, "s1", {7}, {}, {}), OfKey(1, Plan("put", 2, "s1", {}, {}, {})), Plan("get", 3, "s1", {}, {}, {})}
AcrossGets(s) == {c \in MCGets(s) : {Id(1), Id(2)} \subseteq disk[s].written}
AcrossLinks == {<<"Get", "s1", "s2">>}

\* A client writes key 0 with the context of key 1. So the Taken or Forget for key 0 covers all of key 1, and a part of a later write.
MixedPlans(s, val) == {OfKey(1, Plan("put", 1, s, val, {}, {})), Plan("put", 2, s, val, FirstOf(s), {1}), Plan("put", 3, s, {9}, {}, {2})}
LateTakenPlans == MixedPlans("s2", {7})
LateForgetPlans == MixedPlans("s1", {}) \cup {Plan("put", 4, "s1", {}, {Dot("s1", 0, 2, 2)}, {3})}
LatePuts(s) == {c \in MCPuts(s) : c.id = Id(3) => Sent("Taken") \cup Sent("Forget") # {} /\ VersionsAt(s, 0) # Nothing}
FirstHandoff(s) == {m \in MCSendable(s) : m.key = 0 /\ Id(3) \notin disk[s].written}
One == {"s1"}
OwnCensus == {<<"Census", "s1", "s1">>}

------------------------------------------------------------------------------
(* A client has read from both homes, and writes at any server. s1 has     *)
(* collected the tombstone of its first name, and s2 has not. s2 has       *)
(* written on two disks, and the stand-in s3 under two names.              *)
Collected == Dot("s1", 0, 1, 1)
AtFirst == {Dot("s1", 0, 2, 1), Dot("s2", 0, 1, 1), Dot("s3", 0, 1, 1), Dot("s3", 0, 2, 1)}
AtSecond == {Collected, Dot("s2", 1, 2, 1)}

Holding(dots) == {[key |-> 0, epoch |-> 2, hintFor |-> {}, versions |->
                      [seen |-> dots, live |-> {[dot |-> d, by |-> Id(0), val |-> IF d = Collected THEN {} ELSE {7}] : d \in dots}]]}

NamesInit ==
    /\ disk = [s \in Server |-> [EmptyDisk(IF s = "s2" THEN 1 ELSE 0) EXCEPT
                                    !.era = 1, !.epochs = 2,
                                    !.entries = IF s = "s3" THEN {} ELSE Holding(IF s = "s1" THEN AtFirst ELSE AtSecond)]]
    /\ calls = [s \in Server |-> {}] /\ census = [s \in Server |-> {}] /\ msgs = {}
    /\ ledger = [current |-> {}, replaced |-> {}, acked |-> {}, due |-> {}, stale |-> {}, lost |-> 1]

NamesPlans == {Plan("put", 1, s, {8}, AtFirst \cup AtSecond, {}) : s \in Three}
NamesSpec == NamesInit /\ [][MCNext]_vars

------------------------------------------------------------------------------
(* Witnesses: these must fail. *)

\* A put that was acknowledged runs again, and a later put of its client is acknowledged meanwhile.
WitResumed == ~\E c \in calls["s2"] : c.id = Id(1) /\ ~c.answered /\ [client |-> 1, number |-> 2] \in ledger.acked

\* A write leaves a collected name out of its context.
WitRetired == Id(1) \in disk["s1"].written => Covers(VersionsAt("s1", 0).seen, Collected)
==============================================================================
