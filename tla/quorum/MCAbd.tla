--------------------------------- MODULE MCAbd ---------------------------------
(* Abd for the model checkers: scenes, witnesses, seeded bugs (see         *)
(* ../README.md for what these are).                                       *)
(*                                                                         *)
(* A scene says of each call at which server it is made, which other       *)
(* servers hear of it, and which calls are answered before it begins.      *)
EXTENDS Abd

CONSTANT Scene

Three == {"s1", "s2", "s3"}
MCSeats == {[server |-> "s1", seat |-> 0], [server |-> "s2", seat |-> 1], [server |-> "s3", seat |-> 2]}

Id(client) == [client |-> client, number |-> 1]
Plan(client, val, at, with, after) ==
    [call |-> [id |-> Id(client), key |-> 0, val |-> val], at |-> at, with |-> with, after |-> after]

\* The write is stored wherever s3 hears of it. One read meets its server, and the next one does not.
HalfWritten == {Plan(1, {7}, "s1", {"s3"}, {}), Plan(2, {}, "s2", {"s1"}, {}), Plan(3, {}, "s3", {"s2"}, {2})}
\* A write is stored at s2 while s2 runs a read. A later read relies on s2.
Overtaken == {Plan(1, {7}, "s1", {"s2"}, {}), Plan(2, {}, "s2", {"s3"}, {}), Plan(3, {}, "s3", {"s2"}, {1, 2})}
\* The clients 1 and 4 have the same server.
TwoWrites == {Plan(1, {7}, "s1", {"s2"}, {}), Plan(4, {8}, "s1", {"s2"}, {})}
OneWrite == {Plan(1, {7}, "s1", {"s2"}, {})}
\* A client reads before a write and after it. An answer to its first query may come while the second one runs.
ReadsTwice == {Plan(2, {}, "s2", {"s3"}, {}), Plan(1, {7}, "s1", {"s3"}, {2}),
               [Plan(2, {}, "s2", {"s3"}, {1, 2}) EXCEPT !.call.id.number = 2]}
\* A write of one key, a write of another, and a read of the first.
TwoKeys == {Plan(1, {7}, "s1", {"s2"}, {}), [Plan(4, {8}, "s1", {"s2"}, {1}) EXCEPT !.call.key = 1], Plan(2, {}, "s2", {"s1"}, {1, 4})}
\* A client brings its write to its own server and to another one.
Elsewhere == {Plan(1, {7}, "s1", {"s2"}, {}), Plan(1, {7}, "s3", {"s2"}, {})}
\* Every server hears of both calls.
Everybody == {Plan(1, {7}, "s1", Three, {}), Plan(2, {}, "s2", Three, {})}

MCCall == {p.call : p \in Scene}
IsAnswered(id) == \E a \in answered : a.id = id

\* A client tries until it has an answer.
MCAsked(s) == {p.call : p \in {q \in Scene : q.at = s /\ ~IsAnswered(q.call.id) /\ \A c \in q.after : IsAnswered(Id(c))}}

\* A question is answered once, and only by those who hear of its call.
IsSpent(m) == \E n \in msgs : /\ n.id = m.id /\ n.from = m.to
                              /\ <<m.type, n.type>> \in {<<"Query", "Value">>, <<"Store", "Stored">>}
MCArriving(s) == {m \in msgs : m.to = s /\ ~IsSpent(m) /\ \E p \in Scene : p.call.id = m.id /\ s \in p.with \cup {p.at}}
\* Here a question is answered again and again.
Repeating(s) == {m \in msgs : m.to = s /\ \E p \in Scene : p.call.id = m.id /\ s \in p.with \cup {p.at}}

Nobody == {}
First == {"s1"}

------------------------------------------------------------------------------
(* One read stores two tags: its server restarts, and the second attempt   *)
(* finds a write that the first one did not find.                          *)

\* The last read asks the two other servers, so it relies on what the retried read has stored at s2.
Retried == {Plan(2, {}, "s1", {"s2"}, {}), Plan(1, {7}, "s1", {"s2"}, {}), Plan(3, {}, "s3", {"s2"}, {2})}

IsFirstAttemptStored == \E m \in msgs : m.type = "Stored" /\ m.id = Id(2) /\ m.tag = Zero

\* s1 restarts while the acknowledgement of the first attempt is under way.
BeforeTheAnswer == {s \in First : IsFirstAttemptStored /\ \E r \in running[s] : r.call.id = Id(2) /\ r.copy.tag = Zero}

\* The write begins after the restart, and the read comes again when s1 has stored the write.
RetryAsked(s) == {c \in MCAsked(s) : IF c.id = Id(1) THEN IsFirstAttemptStored /\ running[s] = {}
                                     ELSE IsFirstAttemptStored => copies["s1"] # {}}

\* s2 answers the Store of each attempt.
RetryArriving(s) == MCArriving(s) \cup {m \in Repeating(s) : m.type = "Store"}

------------------------------------------------------------------------------
\* TLC names a step after the last definition above a quantifier over the state, so each action has a definition here.
MCBegin(s)        == \E c \in Asked(s) : Begin(s, c)
MCResume(s)       == \E c \in Asked(s) : Resume(s, c)
MCHandleQuery(s)  == \E m \in Arriving(s) : HandleQuery(s, m)
MCHandleValue(s)  == \E m \in Arriving(s) : HandleValue(s, m)
MCHandleStore(s)  == \E m \in Arriving(s) : HandleStore(s, m)
MCHandleStored(s) == \E m \in Arriving(s) : HandleStored(s, m)
MCChooseTag(s)    == \E r \in running[s] : ChooseTag(s, r)
MCWriteBack(s)    == \E r \in running[s] : WriteBack(s, r)
MCStoreOwn(s)     == \E r \in running[s] : StoreOwn(s, r)
MCAnswer(s)       == \E r \in running[s] : Answer(s, r)
MCRestart(s)      == s \in Fragile /\ Restart(s)

MCNext == \E s \in Server :
    \/ MCBegin(s) \/ MCResume(s)
    \/ MCHandleQuery(s) \/ MCHandleValue(s) \/ MCHandleStore(s) \/ MCHandleStored(s)
    \/ MCChooseTag(s) \/ MCWriteBack(s) \/ MCStoreOwn(s) \/ MCAnswer(s)
    \/ MCRestart(s)

MCSpec == Init /\ [][MCNext]_vars
LiveSpec == MCSpec /\ WF_vars(MCNext)

CallsAreAnswered == <>[](\A p \in Scene : running[p.at] = {} /\ \E a \in answered : a.id = p.call.id /\ p.call.val \in {{}, a.copy.val})

------------------------------------------------------------------------------
\* A read returns a write that is not answered, and that no server but its own would have without the read.
WitReadFinishesWrite == ~(/\ \E a \in answered : a.id = Id(3) /\ a.copy.val = {7}
                          /\ ~\E m \in msgs : m.type = "Stored" /\ m.id = Id(1))

\* Two writes find the same number, and only their clients tell the tags apart.
WitSameNumber == ~\E a, b \in answered : a.id # b.id /\ a.copy.tag.number = b.copy.tag.number

------------------------------------------------------------------------------
\* A read answers as soon as it has found a value.
BugNoWriteBack(r) == IF r.call.val = {} THEN HasQueried(r) ELSE r.phase = "store" /\ Cardinality(r.heard) >= WriteQuorum

\* The server that runs a call takes the quorum's copy for its own, whatever it has stored meanwhile.
BugOwnOverwritten(s, copy) == {c \in copies[s] : c.key # copy.key} \cup {copy}

\* A tag names the server, which is the same for both writes.
BugTagOfServer(s, r) == [number |-> r.copy.tag.number + 1, client |-> 1]

\* A write that comes again begins anew.
BugTagForgotten(s, c) == \A x \in chosen[s] : x.id = c.id => x.copy.tag.number = 1

\* For the cfg without a name. A bounded model ends somewhere, and TLC would call that a deadlock.
EndlessSpec == Init /\ [][MCNext \/ UNCHANGED vars]_vars
==============================================================================
