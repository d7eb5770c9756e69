------------------------------- MODULE Spanner -------------------------------
(***************************************************************************)
(* Spanner's transactions (Corbett et al., OSDI 2012, section 4), at the   *)
(* grain of subjects/transactions/src/spanner. A group is one server.      *)
(*                                                                         *)
(* `now` is the true time. An action that reads a clock takes the reading  *)
(* as an argument, and Next offers the worst ones that Eps allows.         *)
(*                                                                         *)
(* The spec has only what a group keeps on disk, so a crash changes        *)
(* nothing. Read locks and wound-wait live in memory and serve progress:   *)
(* here a transaction may read at any time, its reads are checked when it  *)
(* locks, and its coordinator may abort it for any reason. A list is the   *)
(* set of its values. Messages have no receivers, and are never removed.   *)
(***************************************************************************)
EXTENDS Integers, FiniteSets

CONSTANTS Groups,   \* how many groups there are
          Request,  \* records [call, reads, appends, snapshot]; an append is [key, val]
          Attempt,  \* the names of the attempts at one call
          Eps,      \* no clock is further from the true time
          Waits,    \* whether coordinators do the commit wait
          MaxTime

VARIABLES now,
          floor,    \* of each group: all later timestamps are greater
          prepared, \* of each group: [part, at]; at the coordinator, committed and waiting
          ended,    \* of each group: [txn, at]
          versions, \* [key, at, val]
          msgs,
          calls,    \* [call, latest], with the true time and the newest answered commit at its beginning
          answers   \* [call, at, writes]

stores == <<floor, prepared, ended, versions>>
vars == <<now, floor, prepared, ended, versions, msgs, calls, answers>>

Group == 0 .. (Groups - 1)
Home(key) == key % Groups
Aborted == 0
Max(S) == CHOOSE x \in S \cup {0} : \A y \in S : y <= x

\* The error that a server admits. It is a definition, so that a model can make it too small.
Admitted == Eps
Earliest == {now - Eps - Admitted, now + Eps - Admitted}
Latest == {now - Eps + Admitted, now + Eps + Admitted}

Msgs(type) == {m \in msgs : m.type = type}
Outcome(txn, at) == [type |-> "Outcome", txn |-> txn, at |-> at]
Keys(ops) == {op.key : op \in ops}

ListAt(key, at) == {v.val : v \in {w \in versions : w.key = key /\ w.at <= at}}
Written(key) == Max({v.at : v \in {w \in versions : w.key = key}})

Init == /\ now = 1 /\ msgs = {} /\ calls = {} /\ answers = {} /\ versions = {}
        /\ floor = [g \in Group |-> 0]
        /\ prepared = [g \in Group |-> {}]
        /\ ended = [g \in Group |-> {}]

Tick == now < MaxTime /\ now' = now + 1 /\ UNCHANGED <<stores, msgs, calls, answers>>

-----------------------------------------------------------------------------
\* Drivers

CallsOf(call) == {c \in calls : c.call = call}

Begin(call, latest) ==
    /\ calls' = calls \cup {[call |-> call, latest |-> latest, since |-> now,
                             after |-> Max({a.at : a \in {b \in answers : b.writes}})]}
    /\ UNCHANGED <<now, stores, msgs, answers>>

\* The Commit messages of an attempt that reads now. All attempts of a call have one coordinator.
Parts(r, txn) ==
    LET groups == {Home(key) : key \in r.reads \cup Keys(r.appends)}
        coordinator == Max({Home(key) : key \in Keys(r.appends)})
    IN  {[type |-> "Commit", txn |-> txn, group |-> g, coordinator |-> coordinator,
          participants |-> groups \ {coordinator},
          reads |-> {[key |-> key, at |-> Written(key)] : key \in {k \in r.reads : Home(k) = g}},
          appends |-> {op \in r.appends : Home(op.key) = g}] : g \in groups}

Submit(txn, parts) ==
    /\ CallsOf(txn.call) # {}
    /\ \A m \in Msgs("Commit") : m.txn # txn
    /\ msgs' = msgs \cup parts
    /\ UNCHANGED <<now, stores, calls, answers>>

Lists(keys, at) == {[key |-> key, vals |-> ListAt(key, at)] : key \in keys}

\* A transaction that writes has read what was there just before its timestamp.
HasCommitted(r, at, lists) ==
    /\ at # Aborted
    /\ lists = Lists(r.reads, at - 1)
    /\ \E o \in {m \in Msgs("Outcome") : m.txn.call = r.call /\ m.at = at} :
          r.appends = UNION {m.appends : m \in {c \in Msgs("Commit") : c.txn = o.txn}}

HasRead(r, at, lists) ==
    /\ r.snapshot \/ \E c \in CallsOf(r.call) : c.latest <= at
    /\ Keys(lists) = r.reads
    /\ \A list \in lists : [type |-> "ValuesAt", key |-> list.key, at |-> at, vals |-> list.vals] \in msgs

Answer(r, at, lists) ==
    /\ IF r.appends = {} THEN HasRead(r, at, lists) ELSE HasCommitted(r, at, lists)
    /\ answers' = answers \cup {[call |-> r.call, at |-> at, writes |-> r.appends # {}]}
    /\ UNCHANGED <<now, stores, msgs, calls>>

-----------------------------------------------------------------------------
\* Two-phase commit

IsNew(g, txn) == (\A p \in prepared[g] : p.part.txn # txn) /\ (\A e \in ended[g] : e.txn # txn)
Excludes(a, b) == Keys(a.appends) \cap (Keys(b.appends) \cup Keys(b.reads)) # {}
IsFree(m) == \A p \in prepared[m.group] : ~Excludes(m, p.part) /\ ~Excludes(p.part, m)
IsCurrent(m) == \A read \in m.reads : Written(read.key) = read.at

\* The group of m takes its locks for good, with a timestamp.
Lock(m, at) ==
    /\ IsNew(m.group, m.txn) /\ IsFree(m) /\ IsCurrent(m)
    /\ at > floor[m.group]
    /\ floor' = [floor EXCEPT ![m.group] = at]
    /\ prepared' = [prepared EXCEPT ![m.group] = @ \cup {[part |-> m, at |-> at]}]
    /\ UNCHANGED <<now, ended, versions, calls, answers>>

Prepare(m, at) ==
    /\ m.group # m.coordinator
    /\ Lock(m, at)
    /\ msgs' = msgs \cup {[type |-> "Prepared", txn |-> m.txn, group |-> m.group, at |-> at]}

Votes(txn) == {v \in Msgs("Prepared") : v.txn = txn}
LastVote(txn) == Max({v.at : v \in Votes(txn)})

\* start is TT.now().latest at the arrival of m.
Decide(m, start, at) ==
    /\ m.group = m.coordinator
    /\ {v.group : v \in Votes(m.txn)} = m.participants
    /\ \A e \in ended[m.group] : e.txn.call = m.txn.call => e.at = Aborted
    /\ at >= start /\ at >= LastVote(m.txn)
    /\ Lock(m, at)
    /\ UNCHANGED msgs

Abort(m) ==
    /\ m.group = m.coordinator
    /\ IsNew(m.group, m.txn)
    /\ ended' = [ended EXCEPT ![m.group] = @ \cup {[txn |-> m.txn, at |-> Aborted]}]
    /\ msgs' = msgs \cup {Outcome(m.txn, Aborted)}
    /\ UNCHANGED <<now, floor, prepared, versions, calls, answers>>

\* The end of the commit wait.
Release(p, earliest) ==
    /\ p.part.group = p.part.coordinator
    /\ Waits => earliest > p.at
    /\ msgs' = msgs \cup {Outcome(p.part.txn, p.at)}
    /\ UNCHANGED <<now, stores, calls, answers>>

Apply(p, at) ==
    /\ Outcome(p.part.txn, at) \in msgs
    /\ prepared' = [prepared EXCEPT ![p.part.group] = @ \ {p}]
    /\ ended' = [ended EXCEPT ![p.part.group] = @ \cup {[txn |-> p.part.txn, at |-> at]}]
    /\ floor' = [floor EXCEPT ![p.part.group] = Max({@, at})]
    /\ versions' = IF at = Aborted THEN versions
                   ELSE versions \cup {[key |-> op.key, at |-> at, val |-> op.val] : op \in p.part.appends}
    /\ UNCHANGED <<now, msgs, calls, answers>>

-----------------------------------------------------------------------------
\* Reads without locks

RaiseFloor(g, at) ==
    /\ floor' = [floor EXCEPT ![g] = Max({@, at})]
    /\ UNCHANGED <<now, prepared, ended, versions, msgs, calls, answers>>

IsPromised(key, at) == floor[Home(key)] >= at
IsSettled(key, at) == \A p \in prepared[Home(key)] : key \in Keys(p.part.appends) => p.at > at

Serve(keys, at) ==
    /\ \A key \in keys : IsPromised(key, at) /\ IsSettled(key, at)
    /\ msgs' = msgs \cup {[type |-> "ValuesAt", key |-> key, at |-> at, vals |-> ListAt(key, at)] : key \in keys}
    /\ UNCHANGED <<now, stores, calls, answers>>

-----------------------------------------------------------------------------
AllPrepared == UNION {prepared[g] : g \in Group}
Writers == {r \in Request : r.appends # {}}
\* Each key that a read-only transaction wants, with its timestamp.
Wanted == UNION {{[key |-> key, at |-> c.latest] : key \in r.reads, c \in CallsOf(r.call)} : r \in Request \ Writers}
\* The earliest and the latest reading that the coordinator can have taken since the call began.
Starts(m) == {Max({c.since : c \in CallsOf(m.txn.call)}) - Eps + Admitted, now + Eps + Admitted}

\* The models let calls begin in any order. Some models narrow that.
MayBegin(r) == CallsOf(r.call) = {}

Next ==
    \/ Tick
    \/ \E r \in {q \in Request : MayBegin(q)}, latest \in Latest : Begin(r.call, IF r \in Writers THEN 0 ELSE latest)
    \/ \E r \in Writers, a \in Attempt : Submit([call |-> r.call, attempt |-> a], Parts(r, [call |-> r.call, attempt |-> a]))
    \/ \E m \in Msgs("Commit") : Prepare(m, floor[m.group] + 1)
    \/ \E m \in Msgs("Commit") : \E start \in Starts(m) : Decide(m, start, Max({start, LastVote(m.txn), floor[m.group] + 1}))
    \/ \E m \in Msgs("Commit") : Abort(m)
    \/ \E p \in AllPrepared, earliest \in Earliest : Release(p, earliest)
    \/ \E p \in AllPrepared, o \in Msgs("Outcome") : Apply(p, o.at)
    \/ \E w \in Wanted : RaiseFloor(Home(w.key), w.at)
    \/ \E w \in Wanted : Serve({w.key}, w.at)
    \/ \E r \in Writers, o \in Msgs("Outcome") : Answer(r, o.at, Lists(r.reads, o.at - 1))
    \/ \E r \in Request \ Writers : \E c \in CallsOf(r.call) : Answer(r, c.latest, Lists(r.reads, c.latest))

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
\* Together, these four make the transactions strictly serializable in the order of their timestamps.

Committed == {[txn |-> p.part.txn, at |-> p.at] : p \in {q \in AllPrepared : q.part.group = q.part.coordinator}}
             \cup {[txn |-> o.txn, at |-> o.at] : o \in {m \in Msgs("Outcome") : m.at # Aborted}}
PartsOf(txn) == {m \in Msgs("Commit") : m.txn = txn}
AppendsTo(key, txn) == {op.val : op \in {o \in UNION {m.appends : m \in PartsOf(txn)} : o.key = key}}

\* A call that begins after a commit was answered has the greater timestamp.
ExternalConsistency == \A a \in answers : \E c \in CallsOf(a.call) : c.after = 0 \/ a.at > c.after

\* A read without locks has exactly the appends up to its timestamp, also those that commit later.
SnapshotsAreFinal ==
    \A m \in Msgs("ValuesAt") : m.vals = UNION {AppendsTo(m.key, t.txn) : t \in {u \in Committed : u.at <= m.at}}

\* Nobody has appended to a key between a transaction's read of it and its timestamp.
ReadsAreCurrent ==
    \A t \in Committed, u \in Committed : \A read \in UNION {m.reads : m \in PartsOf(t.txn)} :
        (u # t /\ AppendsTo(read.key, u.txn) # {}) => (u.at <= read.at \/ u.at > t.at)

AtMostOnce == \A t \in Committed, u \in Committed : t.txn.call = u.txn.call => t = u

\* A transaction has one outcome, and each group ends it with that one.
OneOutcome ==
    /\ \A m, n \in Msgs("Outcome") : m.txn = n.txn => m = n
    /\ \A g \in Group : \A e \in ended[g] : Outcome(e.txn, e.at) \in msgs

\* A writer is told the timestamp of its own commit, and a reader only what the groups have served.
AnswersAreTrue ==
    \A a \in answers : \A r \in {q \in Request : q.call = a.call} :
        /\ a.writes = (r.appends # {})
        /\ IF a.writes THEN \E t \in Committed : t.txn.call = a.call /\ t.at = a.at
           ELSE \A key \in r.reads : \E m \in Msgs("ValuesAt") : m.key = key /\ m.at = a.at

\* The timestamps of a group increase (section 4.1.2).
TimestampsIncrease ==
    [][\A g \in Group : \A p \in prepared'[g] \ prepared[g] : \A q \in prepared[g] \cup ended[g] : q.at < p.at]_vars
=============================================================================
