------------------------------ MODULE MCAbdRules ------------------------------
(* The facts on which the properties of Abd rest, and a scene in which     *)
(* clients try their calls again.                                          *)
EXTENDS MCAbd

\* A server has one copy of each key, and one tag and one call of each client, at most.
OneOfEach == \A s \in Server : /\ \A a, b \in copies[s] : a.key = b.key => a = b
                               /\ \A a, b \in chosen[s] : a.id.client = b.id.client => a = b
                               /\ \A a, b \in running[s] : a.call.id.client = b.call.id.client => a = b

\* A query counts only servers whose value it has taken into account, and a store only servers that have its tag or a greater one.
QuorumsAreReal == \A s \in Server : \A r \in running[s] : \A t \in r.heard :
    IF r.phase = "query"
    THEN t = s \/ \E m \in msgs : m.type = "Value" /\ m.from = t /\ m.id = r.call.id /\ ~Less(r.copy.tag, m.copy.tag)
    ELSE r.phase = "store" /\ ~Less(CopyAt(t, r.call.key).tag, r.copy.tag)

\* Each answer belongs to a call that has one floor, so TagsFollowTime leaves none out.
AnswersHaveFloors == \A a \in answered : Cardinality({f \in floors : f.call.id = a.id}) = 1

\* No earlier answer for its key lies above the floor of a call, so TagsFollowTime asks for enough.
FloorsAreHighEnough == [][\A f \in floors' \ floors, a \in answered : a.copy.key = f.call.key => ~Less(f.tag, a.copy.tag)]_vars

Rank(r) == CASE r.phase = "query" -> 1 [] r.phase = "own" -> 2 [] OTHER -> 3
IsAtLeast(new, old) == \/ new.call.id.number > old.call.id.number
                       \/ new.call = old.call /\ (Rank(new) > Rank(old) \/ (Rank(new) = Rank(old) /\ old.heard \subseteq new.heard))

\* A request that comes again or late never sets back the call that its client has under way.
CallsGoForward == [][\A s \in Server : \A old \in running[s], new \in running'[s] :
                         new.call.id.client = old.call.id.client => IsAtLeast(new, old)]_vars

\* A server remembers the tag of a write until the same client makes a later one.
TagsAreRemembered == [][\A s \in Server : \A old \in chosen[s] : \E new \in chosen'[s] :
                            new = old \/ (new.id.client = old.id.client /\ new.id.number > old.id.number)]_vars

------------------------------------------------------------------------------
(* s1 has restarted after it stored the write of client 4. When that is    *)
(* answered, client 1 writes the same key. Client 4 writes another key,    *)
(* which gets the same tag as its first write. The first request may come  *)
(* again while a call of its client runs, and each Store at any time.      *)
FirstWrite == Plan(4, {7}, "s1", {"s2"}, {})
FirstCopy == [key |-> 0, tag |-> [number |-> 1, client |-> 4], val |-> {7}]
WritesAgain == {FirstWrite, Plan(1, {9}, "s1", {"s2"}, {4}),
                [Plan(4, {8}, "s1", {"s2"}, {4}) EXCEPT !.call.id.number = 2, !.call.key = 1]}

AtFirst(x) == [s \in Server |-> IF s = "s1" THEN {x} ELSE {}]

RestartedInit ==
    /\ copies = AtFirst(FirstCopy) /\ chosen = AtFirst([id |-> Id(4), copy |-> FirstCopy])
    /\ running = [s \in Server |-> {}] /\ answered = {}
    /\ msgs = {[type |-> "Store", from |-> "s1", to |-> t, id |-> Id(4), copy |-> FirstCopy] : t \in {"s2", "s3"}}
    /\ floors = {[call |-> FirstWrite.call, tag |-> Zero]}

LateAsked(s) == MCAsked(s) \cup IF \E r \in running[s] : r.call.id.client = 4 THEN {FirstWrite.call} ELSE {}

RestartedSpec == RestartedInit /\ [][MCNext]_vars /\ WF_vars(MCNext)
==============================================================================
