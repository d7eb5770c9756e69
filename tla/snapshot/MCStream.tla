------------------------------ MODULE MCStream ------------------------------
(* Stream for the model checkers: bounds, witnesses, seeded bugs (see      *)
(* ../README.md for what these are).                                       *)
EXTENDS Stream

CONSTANTS
    m1, m2,
    Entries, Epochs,
    Attempts,       \* with 1, nobody crashes
    MayCrash

InOrder == [m \in Mapper |-> IF m = m1 THEN 0 ELSE 1]

(* The models begin when all have joined the first attempt. *)
Joined(length) == /\ source = [length |-> length, begun |-> <<0>>, complete |-> None,
                               running |-> TRUE, emitted |-> 0, pending |-> None, missing |-> {}]
                  /\ op = [n \in Operator |-> From(n, Empty(n), 1, TRUE, {})]
                  /\ chan = [p \in Node |-> [q \in Node |-> <<>>]]

MCInit == Joined(0)

Grow == source.length < Entries /\ source.emitted = source.length /\ AppendEntry
Checkpoint == source.complete.epoch < Epochs /\ source.emitted > 0 /\ Trigger
Crash(n) == Attempt(Source) < Attempts /\ (\A k \in Node : Runs(k)) /\ Restart(n)

(* The order in which the source hears of the copies changes nothing, so it waits until all are written. *)
AreWritten == \A n \in source.missing : chan[n][Source] # <<>>
Gather == /\ source.missing # {}
          /\ AreWritten
          /\ Collect(CHOOSE n \in source.missing : TRUE)

\* TLC names a step after the last definition above a quantifier over the state.
MCRestore(n) == \E attempt \in 1..Attempt(Source) : Restore(n, attempt)

Others == \/ Gather \/ Complete \/ Begin
          \/ \E n \in MayCrash : Crash(n)
          \/ \E n \in Operator :
                 \/ Align(n) \/ Store(n)
                 \/ \E p \in Inputs(n) : Arrive(n, p) \/ Process(n, p) \/ QueueBarrier(n, p) \/ Overtake(n, p)
                 \/ MCRestore(n)

MCNext == Grow \/ Emit \/ Checkpoint \/ Others

MCSpec == MCInit /\ [][MCNext]_vars

------------------------------------------------------------------------------
(* Liveness: a checkpoint is completed, and all that was appended reaches the sink. *)
LiveSpec == MCSpec /\ WF_vars(MCNext)

Finishes == (source.length > 0) ~> (IsDrained /\ source.complete.epoch > 0)

------------------------------------------------------------------------------
(* A backlog. Stream lets the source emit and trigger whenever it likes.   *)
(* The code sends a backlog in pieces, with an aligned barrier after each. *)
Piece == 1

LastBarrier == IF source.pending = None THEN source.complete.offset ELSE source.pending.offset
IsPieceFull == source.emitted = LastBarrier + Piece
IsPieceOver == source.emitted > LastBarrier /\ (IsPieceFull \/ source.emitted = source.length)

EmitInPiece == ~IsPieceFull /\ Emit
TriggerAfterPiece == IsPieceOver /\ Trigger

BacklogNext == EmitInPiece \/ TriggerAfterPiece \/ Others
BacklogSpec == Joined(Entries) /\ [][BacklogNext]_vars /\ WF_vars(BacklogNext)

(* However long the backlog is, a crash takes back the work of two pieces at most. *)
LittleIsLost == Len(op[Sink].state) <= source.complete.offset + 2 * Piece

CatchesUp == (source.length > 0) ~> (source.complete.offset = source.length)

------------------------------------------------------------------------------
(* A join with three inputs, of which one has two entries in flight. Only  *)
(* the join takes its steps in any order: the source and the mappers run   *)
(* before it, and the sink after it.                                       *)
ThreeInOrder == [m \in Mapper |-> IF m = m1 THEN 0 ELSE IF m = m2 THEN 1 ELSE 2]

HasWork(n) == op[n].copying \/ \E p \in Inputs(n) : chan[p][n] # <<>> \/ op[n].queue[p] # <<>>

\* An operator with the one input p finishes each message before it takes the next.
Works(n, p) == IF op[n].copying THEN Store(n)
               ELSE IF op[n].queue[p] # <<>> THEN Process(n, p)
               ELSE Arrive(n, p) \/ Overtake(n, p)

\* The join processes the entries in the order of the log.
JoinWorks == \/ Store(Join)
             \/ \E p \in Mapper : Arrive(Join, p) \/ Overtake(Join, p)
             \/ Process(Join, Route(Len(op[Join].state) + 1))

BusyMappers == {m \in Mapper : HasWork(m)}

WideNext == IF source.emitted < Entries THEN Emit
            ELSE IF source.pending = None THEN Checkpoint
            ELSE IF BusyMappers # {} THEN \E m \in {b \in BusyMappers : \A c \in BusyMappers : Turn[b] <= Turn[c]} : Works(m, Source)
            ELSE IF HasWork(Join) THEN JoinWorks
            ELSE IF HasWork(Sink) THEN Works(Sink, Join)
            ELSE Gather \/ Complete

WideSpec == Joined(Entries) /\ [][WideNext]_vars

------------------------------------------------------------------------------
(* Witnesses: these must fail. *)

\* An entry waits at the join behind a barrier that blocks its input.
WitHeld == \A p \in Mapper : IsBlocked(Join, p) => Len(op[Join].queue[p]) = 1

\* A complete checkpoint has an entry in flight, and an operator goes back to it.
WitRestoresInFlight == ~\E n \in Operator : \E copy \in op[n].copies :
    /\ op[n].attempt = 2 /\ source.begun[2] = copy.epoch
    /\ Count(copy.stored, Inputs(n)) > 0

\* An operator has a copy of a checkpoint that was given up.
WitGivenUp == ~\E n \in Operator : Attempt(Source) = 2 /\ source.begun[2] = 0 /\ op[n].attempt = 1 /\ op[n].copies # {}

------------------------------------------------------------------------------
\* The join copies its state at the first barrier.
BugFirstBarrier(n) == op[n].epoch < Epochs /\ \E p \in Inputs(n) : IsBlocked(n, p)
BugUnblocked(n, p) == IF IsBlocked(n, p) THEN Tail(op[n].queue[p]) ELSE op[n].queue[p]

\* The join waits for a barrier that never comes, as it would on an input that comes round a loop.
BugWaitsForever(n) == n # Join /\ \A p \in Inputs(n) : IsBlocked(n, p)

\* An unaligned copy lacks the queues that its barrier overtook.
BugQueuesForgotten(n) == Empty(n).stored

\* An unaligned copy lacks what comes before the barriers of the other inputs.
BugNotStored(n, p) == FALSE

\* An operator goes back to its newest copy, complete or not.
BugNewestCopy(n, attempt) ==
    IF op[n].copies = {} THEN {Empty(n)} ELSE {copy \in op[n].copies : \A other \in op[n].copies : other.epoch <= copy.epoch}

\* A message of an earlier attempt is taken.
BugOldMessages(m, attempt) == FALSE

\* The source sends the whole backlog before the first barrier.
BugOnePiece == FALSE

\* For the cfg without a name. A bounded model ends somewhere, and TLC would call that a deadlock.
EndlessSpec == MCInit /\ [][MCNext \/ UNCHANGED vars]_vars
=============================================================================
