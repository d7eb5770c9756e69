----------------------------- MODULE StreamTrace -----------------------------
(***************************************************************************)
(* Is a recorded run of `stream` in subjects/snapshot a behaviour of       *)
(* Stream? As in ../raft/RaftTrace.tla: `Trace` is data, one record per    *)
(* action, and the run is accepted if TraceNotAccepted is VIOLATED.        *)
(*                                                                         *)
(* The spec knows entries by their offsets. This module keeps what is in   *)
(* them, works out the keys and counts, and compares these with each       *)
(* action's `records`, `packets` and `replies`.                            *)
(***************************************************************************)
EXTENDS Stream

CONSTANTS Trace, Keys

VARIABLES l,        \* the next record
          log,      \* the entries
          wire,     \* wire[p][q][n]: the message with the number n that p has sent to q in its attempt
          output    \* the counts of the last complete checkpoint

Ev == Trace[l]

NoWire == [q \in Node |-> <<>>]

TraceInit == Init /\ l = 1 /\ log = <<>> /\ wire = [p \in Node |-> NoWire] /\ output = {}

Is(action) == Ev.action = action

------------------------------------------------------------------------------
Key(offset) == log[offset].value % Keys

Many(state, side, key) == Cardinality({i \in 1..Len(state) : log[state[i]].side = side /\ Key(state[i]) = key})

Counts(all) == {it \in all : it.count > 0}
Side(state, side) == Counts({[key |-> k, count |-> Many(state, side, k)] : k \in 0..(Keys - 1)})
Pairs(state) == Counts({[key |-> k, count |-> Many(state, "left", k) * Many(state, "right", k)] : k \in 0..(Keys - 1)})

(* An entry as it leaves the node n. *)
Item(n, offset) ==
    [offset |-> offset, side |-> log[offset].side,
     key |-> IF n = Source THEN log[offset].value ELSE Key(offset),
     pairs |-> IF n = Join THEN Many(op[n].state, IF log[offset].side = "left" THEN "right" ELSE "left", Key(offset)) ELSE 0]

PairsAt(n, copy) == IF n = Sink THEN Pairs(copy.state) ELSE {}

ToldCopy(n, copy) ==
    [epoch |-> copy.epoch, items |-> Len(copy.state), pairs |-> PairsAt(n, copy),
     left |-> IF n = Join THEN Side(copy.state, "left") ELSE {},
     right |-> IF n = Join THEN Side(copy.state, "right") ELSE {},
     stored |-> UNION {{[from |-> p, place |-> i, offset |-> copy.stored[p][i]] : i \in 1..Len(copy.stored[p])} : p \in Inputs(n)}]

ToldCopied(n, copy) == [copied |-> copy.epoch, stored |-> Count(copy.stored, Inputs(n)), pairs |-> PairsAt(n, copy)]

ToldCheckpoint(it, pairs) == [epoch |-> it.epoch, offset |-> it.offset, stored |-> it.stored, pairs |-> pairs]

SinkPairs(epoch) == Pairs((CHOOSE copy \in CopiesOf(Sink, epoch) : TRUE).state)

------------------------------------------------------------------------------
On(w, Q, body) == [q \in Node |-> IF q \in Q THEN Append(w[q], body) ELSE w[q]]

(* The action writes these records, and leaves the links of its node as w. *)
Does(s, records, w) == Ev.records = records /\ wire' = [wire EXCEPT ![s] = w]
Quietly(s) == Does(s, {}, wire[s])

Takes(s) == Head(chan[Ev.from][s]).number = Ev.number

Answers(s) ==
    IF Is("AppendEntry") THEN Ev.replies = {[appended |-> source.length + 1]}
    ELSE \A reply \in Ev.replies :
             /\ Is("Tell")
             /\ IF s = Source THEN "entry" \notin DOMAIN Ev /\ reply = ToldCheckpoint(source.complete, output)
                              ELSE reply = [elsewhere |-> Source]

(* The link sends later or again, a node tells of an attempt, or a client gets an answer that changes nothing. *)
Tell(s) == UNCHANGED vars /\ Quietly(s)

AtSource ==
    \/ Is("AppendEntry") /\ AppendEntry /\ Does(Source, {Ev.entry}, wire[Source])
    \/ /\ Is("Emit") /\ Emit /\ Ev.number = source.emitted + 1
       /\ Does(Source, {}, On(wire[Source], {Route(Ev.number)}, Item(Source, Ev.number)))
    \/ Is("Trigger") /\ Trigger /\ Does(Source, {}, On(wire[Source], Mapper, [barrier |-> source.complete.epoch + 1]))
    \/ Is("Collect") /\ Collect(Ev.from) /\ Takes(Source) /\ Quietly(Source)
    \/ Is("Complete") /\ Complete /\ Does(Source, {ToldCheckpoint(source.pending, SinkPairs(source.pending.epoch))}, wire[Source])
    \/ Is("Begin") /\ Begin /\ Does(Source, {[number |-> Attempt(Source) + 1, base |-> source.complete.epoch]}, NoWire)

AtOperator(s) ==
    \/ Is("Arrive") /\ Arrive(s, Ev.from) /\ Takes(s) /\ Quietly(s)
    \/ /\ Is("Process") /\ Process(s, Ev.from) /\ Ev.number = Head(op[s].queue[Ev.from])
       /\ Does(s, {}, On(wire[s], Outputs(s), Item(s, Ev.number)))
    \/ Is("QueueBarrier") /\ QueueBarrier(s, Ev.from) /\ Takes(s) /\ Quietly(s)
    \/ /\ Is("Align") /\ Align(s)
       /\ \E copy \in {it \in op'[s].copies : it.epoch = op[s].epoch + 1} :
              Does(s, {ToldCopy(s, copy)}, On(On(wire[s], {Source}, ToldCopied(s, copy)), Outputs(s), [barrier |-> copy.epoch]))
    \/ /\ Is("Overtake") /\ Overtake(s, Ev.from) /\ Takes(s)
       /\ Does(s, {}, On(wire[s], IF op[s].copying THEN {} ELSE Outputs(s), [barrier |-> Ev.number]))
    \/ Is("Store") /\ Store(s) /\ Does(s, {ToldCopy(s, op[s].copy)}, On(wire[s], {Source}, ToldCopied(s, op[s].copy)))
    \/ Is("Restore") /\ Restore(s, Ev.number) /\ Does(s, {[number |-> Ev.number, base |-> source.begun[Ev.number]]}, NoWire)

Act(s) == \/ s = Source /\ AtSource
          \/ s # Source /\ AtOperator(s)
          \/ Is("Tell") /\ Tell(s)

(* A packet is of the sender's attempt, and is a message of the link under its own number. *)
Packets(s) ==
    LET attempt == IF s = Source THEN Len(source'.begun) ELSE op'[s].attempt
    IN  \A it \in Ev.packets :
            IF it.type = "lost" THEN s # Source /\ it.to = Source /\ ~op[s].running /\ it.attempt = attempt
            ELSE /\ attempt > 0
                 /\ it.attempt = [number |-> attempt, base |-> source'.begun[attempt]]
                 /\ IF it.type = "restore" THEN s = Source
                    ELSE it.number \in 1..Len(wire'[s][it.to]) /\ it.body = wire'[s][it.to][it.number]

Waiting(queue) == Len(queue) - Times(queue, Barrier)

RECURSIVE Queued(_, _)
Queued(queue, P) == IF P = {} THEN 0 ELSE LET p == CHOOSE r \in P : TRUE IN Waiting(queue[p]) + Queued(queue, P \ {p})

SeenOfSource(it) == [attempt |-> Len(it.begun), running |-> it.running, items |-> it.length, queued |-> 0, blocked |-> 0,
                     epoch |-> IF it.pending = None THEN it.complete.epoch ELSE it.pending.epoch]

SeenOf(s, it) == [attempt |-> it.attempt, running |-> it.running, epoch |-> it.epoch, items |-> Len(it.state),
                  queued |-> Queued(it.queue, Inputs(s)),
                  blocked |-> Cardinality({p \in Inputs(s) : it.queue[p] # <<>> /\ Head(it.queue[p]) = Barrier})]

\* What was seen afterwards is what the spec says.
Post(s) == ("post" \in DOMAIN Ev) => Ev.post = IF s = Source THEN SeenOfSource(source') ELSE SeenOf(s, op'[s])

TraceNext == /\ l <= Len(Trace)
             /\ l' = l + 1
             /\ \/ Is("Restart") /\ Restart(Ev.node) /\ wire' = [wire EXCEPT ![Ev.node] = NoWire]
                \/ Is("Look") /\ UNCHANGED <<vars, wire>>
                \/ Act(Ev.node) /\ Packets(Ev.node) /\ Answers(Ev.node)
             /\ log' = IF Is("AppendEntry") THEN Append(log, Ev.entry) ELSE log
             /\ output' = IF Is("Complete") THEN SinkPairs(source.pending.epoch) ELSE output
             /\ Post(Ev.node)

TraceSpec == TraceInit /\ [][TraceNext]_<<vars, l, log, wire, output>>

TraceNotAccepted == l <= Len(Trace)
=============================================================================
