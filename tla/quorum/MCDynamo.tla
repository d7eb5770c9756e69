-------------------------------- MODULE MCDynamo --------------------------------
(* Dynamo for the model checkers: scenes, witnesses, seeded bugs (see      *)
(* ../README.md for what these are).                                       *)
(*                                                                         *)
(* A scene says at which server each call is made, which puts are          *)
(* acknowledged before it, and which messages servers send of their own    *)
(* accord. All that is sent may arrive at any time, and again. Most scenes *)
(* have only the key 0.                                                    *)
EXTENDS Dynamo

CONSTANTS Plans, Links

Two == {"s1", "s2"}
Three == {"s1", "s2", "s3"}
OneHome == {[keys |-> {0}, homes |-> {"s1"}, first |-> "s1"]}
TwoHomes == {[keys |-> {0}, homes |-> Two, first |-> "s1"]}

Id(client) == [client |-> client, number |-> 1]
Plan(kind, client, at, val, seen, after) ==
    [kind |-> kind, at |-> at, after |-> after, call |-> [id |-> Id(client), key |-> 0, val |-> val, seen |-> seen]]
FirstOf(s) == {[writer |-> <<s, 0, 1>>, n |-> 1]}

\* s3 stands in for s2, and a get then asks s2.
StandInPlans == {Plan("put", 1, "s1", {7}, {}, {}), Plan("get", 2, "s3", {}, {}, {1})}
StandInLinks == {<<"Put", "s1", "s3">>, <<"Handoff", "s3", "s2">>, <<"Get", "s3", "s2">>}

\* Two puts at once, and a get that asks both homes.
StrictPlans == {Plan("put", 1, "s1", {7}, {}, {}), Plan("put", 2, "s2", {8}, {}, {}), Plan("get", 3, "s3", {}, {}, {1, 2})}
StrictLinks == {<<"Get", "s3", "s1">>, <<"Get", "s3", "s2">>}

\* The stand-in s2 takes two puts, and may hand the first off before the second comes.
HintPlans == {Plan("put", 1, "s2", {7}, {}, {}), Plan("put", 2, "s2", {8}, {}, {1})}
HintLinks == {<<"Handoff", "s2", "s1">>}

\* The home deletes what the stand-in took, and collects the tombstone.
DeletePlans == {Plan("put", 1, "s2", {7}, {}, {}), Plan("put", 2, "s1", {}, FirstOf("s2"), {1})}
DeleteLinks == {<<"Handoff", "s2", "s1">>, <<"Census", "s1", "s1">>, <<"Census", "s1", "s2">>}

\* s1 writes twice, and may lose its disk.
WipePlans == {Plan("put", 1, "s1", {7}, {}, {}), Plan("put", 2, "s1", {8}, {}, {1})}
WipeLinks == {<<"Put", "s1", "s2">>, <<"Repair", "s2", "s1">>}

\* A put comes to a server that is no home, and may be tried again.
FindPlans == {Plan("put", 1, "s2", {7}, {}, {}), Plan("find", 1, "s2", {7}, {}, {})}
FindLinks == {<<"Get", "s2", "s1">>}

\* The stand-in s3 takes a put itself, and owes it to both homes.
OwesPlans == {Plan("put", 1, "s3", {7}, {}, {})}
OwesLinks == {<<"Handoff", "s3", "s1">>, <<"Handoff", "s3", "s2">>}

\* After a delete, a late copy of the put's request comes to the other home. A get is tried again and again, also while an era ends,
\* and with strict quorums it may not ask s3.
LatePlans == {Plan("put", 1, "s1", {7}, {}, {}), Plan("put", 2, "s1", {}, FirstOf("s1"), {1}), Plan("late", 1, "s2", {7}, {}, {2}),
              Plan("get", 3, "s1", {}, {}, {2})}
LateLinks == {<<"Get", "s1", "s3">>}

\* Both homes have tombstones, so both may begin an era. Then s2 takes a put, and s1 its delete. s1 asks for two censuses.
CensusPlans == {Plan("put", 1, "s1", {}, {}, {}), Plan("put", 2, "s2", {}, {}, {1}), Plan("put", 3, "s2", {7}, {}, {2}),
                Plan("put", 4, "s1", {}, {[writer |-> <<"s2", 0, 1>>, n |-> 2]}, {3})}
CensusLinks == {<<"Census", "s1", "s1">>, <<"Census", "s1", "s2">>}

\* A client tries until it has an answer.
Planned(s, kind) == {p.call : p \in {q \in Plans : /\ q.kind = kind /\ q.at = s
                                                   /\ kind = "late" \/ q.call.id \notin ledger.acked
                                                   /\ \A c \in q.after : Id(c) \in ledger.acked}}
MCGets(s) == Planned(s, "get")
MCPuts(s) == Planned(s, "put") \cup Planned(s, "late")
MCFinds(s) == Planned(s, "find")
MCSendable(s) == {m \in UNION {Offers(s, t) : t \in {k[3] : k \in {x \in Links : x[2] = s}}} : <<m.type, s, m.to>> \in Links}

\* The same with less freedom, for models that must be quick. A hint is offered once its put is acknowledged; the delete comes when
\* the home has the value; and a census begins after the delete is acknowledged, with the server that takes it.
OrderlySendable(s) == {m \in MCSendable(s) : /\ m.type = "Handoff" => Id(1) \in ledger.acked
                                             /\ (m.type = "Census" /\ m.to # s) => \E c \in census[s] : s \in c.heard}
OrderlyPuts(s) == {c \in MCPuts(s) : c.val = {} => HasValue(s, 0)}
OrderlyCensus == {s \in {"s1"} : Era(s) = 0 /\ Id(2) \in ledger.acked}
\* The disk is lost between the two puts, or not at all.
OrderlyDisk == {s \in {"s1"} : ledger.lost = 0 /\ Id(1) \in ledger.acked /\ Id(2) \notin disk[s].written}
\* s1 begins a census before the put, and another after the delete. In between it crashes or loses its disk, and s2 may begin an era.
\* In its first census s1 asks only s2.
TwoCensuses == {s \in Two : IF s = "s2" THEN Era(s) = 1 /\ Id(3) \notin disk[s].written
                            ELSE Era(s) < 2 /\ IF Id(4) \in ledger.acked THEN TRUE ELSE Era(s) = 0 /\ Id(2) \in ledger.acked /\ ledger.lost = 0}
AfterFirstCensus == {s \in {"s1"} : census[s] # {} /\ msgs # {} /\ Id(3) \notin disk["s2"].written}
CensusPuts(s) == {c \in MCPuts(s) : c.id = Id(3) => msgs # {} /\ census["s1"] = {}}
CensusSendable(s) == {m \in MCSendable(s) : m.to = s => Id(4) \in ledger.acked}

QuietCensus == {s \in OrderlyCensus : disk["s2"].entries = {}}

StayOpen(s) == {}
OnlyGets(s) == {c \in calls[s] : c.work = "get"}
Nobody == {}
Second == {"s2"}
OneCensus == {s \in {"s1"} : Era(s) = 0}
OneDisk == {s \in {"s1"} : ledger.lost = 0}

------------------------------------------------------------------------------
(* Scenes with two keys. *)

OfKey(key, plan) == [plan EXCEPT !.call.key = key]

\* Each key has its own range, and s2 is a home of both. Both keys are written, and then each is read at a server that is not its home.
TwoRanges == {[keys |-> {0}, homes |-> Two, first |-> "s1"], [keys |-> {1}, homes |-> {"s2", "s3"}, first |-> "s3"]}
RangePlans == {Plan("put", 1, "s1", {7}, {}, {}), OfKey(1, Plan("put", 2, "s3", {8}, {}, {})),
               Plan("get", 3, "s3", {}, {}, {1, 2}), OfKey(1, Plan("get", 4, "s1", {}, {}, {1, 2}))}
RangeLinks == {<<"Put", "s1", "s2">>, <<"Put", "s3", "s2">>, <<"Get", "s3", "s2">>, <<"Get", "s1", "s2">>}

\* Here the calls come from the constants Get and Put.
PlannedGets == {p.call : p \in {q \in RangePlans : q.kind = "get"}}
PlannedPuts == {p.call : p \in {q \in RangePlans : q.kind = "put"}}
RangeGets(s) == Get \cap MCGets(s)
RangePuts(s) == Put \cap MCPuts(s)

\* s1 deletes both keys, and one census asks about both. The stand-in s2 may still have a value of key 0.
OneHomeOfBoth == {[keys |-> {0, 1}, homes |-> {"s1"}, first |-> "s1"]}
TombstonePlans == DeletePlans \cup {OfKey(1, Plan("put", 3, "s1", {}, {}, {2}))}
TombstonePuts(s) == {c \in MCPuts(s) : c.id = Id(2) => HasValue(s, 0)}
CensusOfBoth == {s \in OneCensus : Id(3) \in ledger.acked}

------------------------------------------------------------------------------
\* TLC names a step after the last definition above a quantifier over the state, so each action has a definition here.
MCBeginGet(s)       == \E call \in Gets(s) : BeginGet(s, call)
MCBeginFind(s)      == \E call \in Finds(s) : BeginFind(s, call)
MCWrite(s)          == \E call \in Puts(s) : Write(s, call)
MCResumePut(s)      == \E call \in Puts(s) : ResumePut(s, call)
MCAnswerGet(s)      == \E c \in calls[s] : AnswerGet(s, c)
MCAnswerPut(s)      == \E c \in calls[s] : AnswerPut(s, c)
MCReadRepair(s)     == \E c \in calls[s] : \E home \in Server : ReadRepair(s, c, home)
MCClose(s)          == \E c \in Closing(s) : Close(s, c)
MCSend(s)           == \E m \in Sendable(s) : Send(s, m)
MCHandleGet(s)      == \E m \in Arriving(s) : HandleGet(s, m)
MCHandleVersions(s) == \E m \in Arriving(s) : HandleVersions(s, m)
MCRedirect(s)       == \E m \in Arriving(s) : Redirect(s, m)
MCHandleRepair(s)   == \E m \in Arriving(s) : HandleRepair(s, m)
MCHandlePut(s)      == \E m \in Arriving(s) : HandlePut(s, m)
MCHandleStored(s)   == \E m \in Arriving(s) : HandleStored(s, m)
MCHandleHandoff(s)  == \E m \in Arriving(s) : HandleHandoff(s, m)
MCHandleTaken(s)    == \E m \in Arriving(s) : HandleTaken(s, m)
MCEnterEra(s)       == \E m \in Arriving(s) : EnterEra(s, m)
MCHandleCensus(s)   == \E m \in Arriving(s) : HandleCensus(s, m)
MCHandleDead(s)     == \E m \in Arriving(s) : HandleDead(s, m)
MCHandleForget(s)   == \E m \in Arriving(s) : HandleForget(s, m)
MCBeginCensus(s)    == s \in Collectors /\ BeginCensus(s)
MCRestart(s)        == s \in Fragile /\ Restart(s)
MCWipe(s)           == s \in LosingDisks /\ Wipe(s)

MCNext == \E s \in Server :
    \/ MCBeginGet(s) \/ MCBeginFind(s) \/ MCWrite(s) \/ MCResumePut(s)
    \/ MCAnswerGet(s) \/ MCAnswerPut(s) \/ MCReadRepair(s) \/ MCClose(s) \/ MCSend(s)
    \/ MCHandleGet(s) \/ MCHandleVersions(s) \/ MCRedirect(s) \/ MCHandleRepair(s)
    \/ MCHandlePut(s) \/ MCHandleStored(s) \/ MCHandleHandoff(s) \/ MCHandleTaken(s)
    \/ MCEnterEra(s) \/ MCHandleCensus(s) \/ MCHandleDead(s) \/ MCHandleForget(s)
    \/ MCBeginCensus(s) \/ EndCensus(s) \/ MCRestart(s) \/ MCWipe(s)

MCSpec == Init /\ [][MCNext]_vars
LiveSpec == MCSpec /\ WF_vars(MCNext)

(* Liveness, in scenes whose calls stay open. *)
CallsAreAnswered == <>(\A p \in Plans : /\ (\E c \in calls[p.at] : c.id = p.call.id /\ c.answered)
                                        /\ (p.kind = "put" => p.call.id \in ledger.acked))

\* Handoffs and read repair bring each put to all its homes, and the stand-ins then drop it.
PutsGoHome == <>[](\A p \in {q \in Plans : q.kind = "put"}, s \in Server :
                       (s \in Homes(p.call.key)) = (\E v \in VersionsAt(s, p.call.key).live : v.by = p.call.id))

\* This holds if the census begins after the last hint has gone home.
TombstonesAreCollected == <>(Id(2) \in ledger.acked /\ \A s \in Server : disk[s].entries = {} /\ census[s] = {})

------------------------------------------------------------------------------
\* R + W > N, and yet a get misses a put: the put went to a stand-in, and the get to the home.
WitStale == ledger.stale = {}

WitSiblings == ~\E s \in Server : Cardinality(Values(VersionsAt(s, 0))) = 2

\* The key was put and deleted, and no disk has a trace of it.
WitCollected == ~(Id(2) \in ledger.acked /\ \A s \in Server : disk[s].entries = {})

------------------------------------------------------------------------------
\* A stand-in drops its hint although the home has taken only a part of it.
BugAnyTaken(m, entry) == TRUE

\* The census asks only the homes, so a tombstone goes before the hints are home.
BugOnlyHomes(c) == Homes(0) \subseteq c.heard

\* Versions are taken from messages of any era.
BugAnyEra(s, m, type) == m.type = type /\ m.era <= Era(s)

\* A census of an earlier era is answered in the present one.
BugLateCensus(s, m, type) == m.type = type /\ IF type = "Census" THEN m.era <= Era(s) ELSE m.era = Era(s)

\* A server that has lost its disk begins a census, in an era that it has used before.
BugAnyDisk(s) == TRUE

\* A server that has lost its disk keeps its name.
BugSameName(s, epoch) == <<s, 0, epoch>>

\* For the cfg without a name. A bounded model ends somewhere, and TLC would call that a deadlock.
EndlessSpec == Init /\ [][MCNext \/ UNCHANGED vars]_vars
==============================================================================
