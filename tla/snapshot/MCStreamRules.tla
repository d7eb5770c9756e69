---------------------------- MODULE MCStreamRules ----------------------------
(* The facts on which the properties of Stream rest, and a scene from the  *)
(* very beginning, with two checkpoints and a crash.                       *)
EXTENDS MCStream

IsCurrent(n) == Runs(n) /\ Attempt(n) = Attempt(Source)
Coming(p, n, type) == SelectSeq(chan[p][n], LAMBDA m : m.type = type)
Numbers(s) == [i \in 1..Len(s) |-> s[i].number]
Through(m, s) == SelectSeq(s, LAMBDA offset : Route(offset) = m)

SentTo(p, n) == IF p = Source THEN Through(n, [i \in 1..source.emitted |-> i]) ELSE op[p].state
ProcessedFrom(p, n) == IF n = Join THEN Through(p, op[n].state) ELSE op[n].state

\* The source emits only what its log has. In an attempt, each entry that a node has sent is processed, queued or on its way, in order.
EntriesFlowInOrder ==
    /\ source.emitted <= source.length
    /\ \A n \in Operator : \A p \in Inputs(n) : (IsCurrent(p) /\ IsCurrent(n)) =>
           SentTo(p, n) = ProcessedFrom(p, n) \o SelectSeq(op[n].queue[p], LAMBDA x : x # Barrier) \o Numbers(Coming(p, n, "item"))

Epoch(n) == IF n # Source THEN op[n].epoch ELSE IF source.pending = None THEN source.complete.epoch ELSE source.pending.epoch

\* In an attempt, one barrier of each epoch passes through each channel. Only aligned barriers wait in queues.
OneBarrierPerEpoch == \A n \in Operator : \A p \in Inputs(n) :
    /\ IF Barriers = "aligned" THEN ~op[n].copying ELSE Times(op[n].queue[p], Barrier) = 0
    /\ (IsCurrent(p) /\ IsCurrent(n)) =>
           Epoch(p) - Epoch(n) = Times(op[n].queue[p], Barrier) + Len(Coming(p, n, "barrier")) - (IF p \in op[n].open THEN 1 ELSE 0)

\* An operator tells the source once of each copy that it has written. Its disk has two copies at most.
CopiesAreReportedOnce == \A n \in Operator :
    /\ Cardinality(op[n].copies) <= 2
    /\ (IsCurrent(Source) /\ IsCurrent(n)) =>
           Len(chan[n][Source]) = IF n \in source.missing /\ CopiesOf(n, Epoch(Source)) # {} THEN 1 ELSE 0

IsStored(offset) == \E n \in Operator : \E copy \in CopiesOf(n, source.complete.epoch), p \in Inputs(n) : Times(copy.stored[p], offset) > 0

\* The source knows how many entries the last complete checkpoint has in flight.
StoredEntriesAreCounted == source.complete.stored = Cardinality({offset \in 1..source.length : IsStored(offset)})

\* A node that is down does nothing until it enters a later attempt, and no node goes back to an earlier one.
DownUntilNextAttempt == [][\A n \in Node :
                               /\ Attempt(n)' >= Attempt(n)
                               /\ (~Runs(n) /\ Attempt(n)' = Attempt(n)) =>
                                      /\ IF n = Source THEN source' = source ELSE op'[n] = op[n]
                                      /\ \A p \in Node : Len(chan'[p][n]) >= Len(chan[p][n])]_vars

\* Work is taken back only after a crash: the source begins an attempt when a node of the present one is down, and operators follow it.
OnlyCrashesUndo == [][/\ Attempt(Source)' # Attempt(Source) => \E n \in Node : ~Runs(n) /\ Attempt(n) = Attempt(Source)
                      /\ \A n \in Operator : (Runs(n)' /\ Attempt(n)' = Attempt(n)) => Len(op'[n].state) >= Len(op[n].state)]_vars

------------------------------------------------------------------------------
(* The pipeline starts with empty disks. It takes one checkpoint, and any  *)
(* further one when the sink has all entries. A node may crash while the   *)
(* last one is pending.                                                    *)
IsCheckpointDue == /\ \A n \in Operator : IsCurrent(n)
                   /\ source.complete.epoch < Epochs
                   /\ IF source.complete = None THEN source.emitted = Entries ELSE Len(op[Sink].state) = Entries

RecoveryNext ==
    \/ Grow \/ Emit \/ Begin \/ Complete
    \/ IsCheckpointDue /\ Trigger
    \/ \E n \in MayCrash : source.pending.epoch = Epochs /\ Crash(n)
    \/ \E n \in Operator : \/ Align(n) \/ Store(n) \/ MCRestore(n)
                           \/ AreWritten /\ chan[n][Source] # <<>> /\ Collect(n)
                           \/ \E p \in Inputs(n) : Arrive(n, p) \/ Process(n, p) \/ QueueBarrier(n, p) \/ Overtake(n, p)

RecoverySpec == Init /\ [][RecoveryNext]_vars /\ WF_vars(RecoveryNext)

\* In the end all nodes run, the sink has each entry, and the last checkpoint is complete.
Recovers == <>[](IsDrained /\ source.length = Entries /\ source.complete.epoch = Epochs)
==============================================================================
