---------------------------------- MODULE Saga ----------------------------------
(***************************************************************************)
(* Sagas (Garcia-Molina & Salem 1987), orchestrated or choreographed, as   *)
(* subjects/transactions/src/saga has them.                                *)
(*                                                                         *)
(* Each action is one durable record, so a crash changes no variable. An   *)
(* orchestrator's messages stay in msgs, and so arrive late, repeatedly or *)
(* never. A choreography's link delivers each token once. Stocks are left  *)
(* out: any "take" may be refused, and the compensation of a "give" may    *)
(* fail.                                                                   *)
(***************************************************************************)
EXTENDS Naturals, Sequences, FiniteSets

CONSTANTS
    Servers,  \* the number of servers
    Call,     \* the sagas that clients ask for: [id, steps, pivot]
    Style,    \* "orchestrated" or "choreographed"
    Marks     \* "none", "writers" or "all"

VARIABLES
    log,      \* the homes' logs: [call, task]
    barrier,  \* the participants' memory: [id, index, step, state]
    effects,  \* the steps that are in effect: [id, index, nth]
    seen,     \* the appends that another saga has read: [id, index]
    msgs

vars == <<log, barrier, effects, seen, msgs>>

Init == log = {} /\ barrier = {} /\ effects = {} /\ seen = {} /\ msgs = {}

Home(id) == (id.client % Servers) + 1
Owner(step) == (step.key % Servers) + 1
Task(op, index) == [op |-> op, index |-> index]
HasEnded(task) == task.op \in {"Completed", "Compensated"}
CallOf(id) == (CHOOSE e \in log : e.call.id = id).call
StepOf(m) == CallOf(m.id).steps[m.task.index]
Pivot(c) == IF Marks = "none" THEN c.pivot ELSE Len(c.steps)

Command(c, task) ==
    [type |-> "task", id |-> c.id, task |-> task, to |-> IF HasEnded(task) THEN Home(c.id) ELSE Owner(c.steps[task.index])]

UndoBefore(j) == IF j = 1 THEN Task("Compensated", 0) ELSE Task("Undo", j - 1)

\* The task that follows an outcome. It is the same task if that has to be tried again.
After(c, task, outcome) ==
    IF outcome = "refused"
    THEN IF task.op = "Do" /\ task.index <= Pivot(c) THEN UndoBefore(task.index) ELSE task
    ELSE IF task.op = "Undo" THEN UndoBefore(task.index)
    ELSE IF task.op = "Release" THEN (IF task.index = 1 THEN Task("Completed", 0) ELSE Task("Release", task.index - 1))
    ELSE IF task.index < Len(c.steps) THEN Task("Do", task.index + 1)
    ELSE IF Marks = "none" THEN Task("Completed", 0)
    ELSE Task("Release", task.index)

---------------------------------------------------------------------------------
\* The home

Log(e, task) == log' = (log \ {e}) \cup {[call |-> e.call, task |-> task]}

Begin(c) ==
    /\ \A e \in log : e.call.id.client = c.id.client => (e.call.id.number < c.id.number /\ HasEnded(e.task))
    /\ log' = log \cup {[call |-> c, task |-> Task("Do", 1)]}
    /\ msgs' = msgs \cup {Command(c, Task("Do", 1))}
    /\ UNCHANGED <<barrier, effects, seen>>

Proceed(e, task) ==
    /\ Log(e, task)
    /\ msgs' = IF HasEnded(task) THEN msgs ELSE msgs \cup {Command(e.call, task)}
    /\ UNCHANGED <<barrier, effects, seen>>

Advance(m) ==
    /\ m.type # "task"
    /\ \E e \in log :
        /\ e.call.id = m.id /\ e.task = m.task
        /\ After(e.call, e.task, m.type) # e.task
        /\ Proceed(e, After(e.call, e.task, m.type))

TimeOut(e) ==
    /\ Style = "orchestrated"
    /\ e.task.op = "Do" /\ e.task.index < Pivot(e.call)
    /\ Proceed(e, Task("Undo", e.task.index))

Finish(m) ==
    /\ m.type = "task" /\ HasEnded(m.task)
    /\ \E e \in log : e.call.id = m.id /\ Log(e, m.task)
    /\ msgs' = msgs \ {m}
    /\ UNCHANGED <<barrier, effects, seen>>

---------------------------------------------------------------------------------
\* The participants

Asks(m, op) == m.type = "task" /\ m.task.op = op
Of(m, set) == {x \in set : x.id = m.id /\ x.index = m.task.index}

\* A later saga of the same client replaces the barriers of the earlier ones, and bars their steps.
Progress(m) ==
    IF \E b \in barrier : b.id.client = m.id.client /\ b.id.number > m.id.number /\ Owner(b.step) = m.to THEN "undone"
    ELSE IF Of(m, barrier) = {} THEN "new"
    ELSE (CHOOSE b \in Of(m, barrier) : TRUE).state

Remember(m, state) ==
    barrier' = (barrier \ Of(m, barrier)) \cup {[id |-> m.id, index |-> m.task.index, step |-> StepOf(m), state |-> state]}

Tell(m, outcome) ==
    /\ msgs' = IF Style = "orchestrated"
               THEN msgs \cup {[type |-> outcome, id |-> m.id, task |-> m.task, to |-> Home(m.id)]}
               ELSE (msgs \ {m}) \cup {Command(CallOf(m.id), After(CallOf(m.id), m.task, outcome))}
    /\ UNCHANGED log

Conflict(one, other) ==
    /\ one.key = other.key
    /\ IF Marks = "all" THEN one.kind # "read" \/ other.kind # "read" ELSE one.kind # "read" /\ other.kind # "read"

IsMarked(id, step) == Marks # "none" /\ \E b \in barrier : b.state = "done" /\ b.id # id /\ Conflict(b.step, step)

Visible(id, step) ==
    {b \in barrier : b.state \in {"done", "released"} /\ b.id # id /\ b.step.kind = "append" /\ b.step.key = step.key}

DoStep(m) ==
    /\ Asks(m, "Do") /\ Progress(m) = "new" /\ ~IsMarked(m.id, StepOf(m))
    /\ Remember(m, "done")
    /\ effects' = effects \cup {[id |-> m.id, index |-> m.task.index, nth |-> Cardinality(Of(m, effects)) + 1]}
    /\ seen' = IF StepOf(m).kind = "read" THEN seen \cup {[id |-> b.id, index |-> b.index] : b \in Visible(m.id, StepOf(m))} ELSE seen
    /\ Tell(m, "done")

RefuseStep(m) ==
    /\ Asks(m, "Do") /\ Progress(m) = "new"
    /\ (StepOf(m).kind = "take" \/ IsMarked(m.id, StepOf(m))) = TRUE
    /\ Remember(m, "refused")
    /\ Tell(m, "refused")
    /\ UNCHANGED <<effects, seen>>

\* A compensation that comes before its step bars the step.
UndoStep(m) ==
    /\ Asks(m, "Undo") /\ Progress(m) \in {"new", "done"}
    /\ Remember(m, "undone")
    /\ effects' = effects \ Of(m, effects)
    /\ Tell(m, "done")
    /\ UNCHANGED seen

FailUndo(m) ==
    /\ Asks(m, "Undo") /\ Progress(m) = "done" /\ StepOf(m).kind = "give"
    /\ Tell(m, "refused")
    /\ UNCHANGED <<barrier, effects, seen>>

ReleaseMark(m) ==
    /\ Asks(m, "Release") /\ Progress(m) = "done"
    /\ Remember(m, "released")
    /\ Tell(m, "done")
    /\ UNCHANGED <<effects, seen>>

Repeat(m) ==
    /\ m.type = "task" /\ ~HasEnded(m.task)
    /\ Progress(m) \notin (IF m.task.op = "Do" THEN {"new"} ELSE {"new", "done"})
    /\ Tell(m, IF m.task.op = "Do" /\ Progress(m) \in {"refused", "undone"} THEN "refused" ELSE "done")
    /\ UNCHANGED <<barrier, effects, seen>>

Next ==
    \/ \E c \in Call : Begin(c)
    \/ \E e \in log : TimeOut(e)
    \/ \E m \in msgs : \/ Advance(m) \/ Finish(m)
                       \/ DoStep(m) \/ RefuseStep(m) \/ UndoStep(m) \/ FailUndo(m) \/ ReleaseMark(m) \/ Repeat(m)

Spec == Init /\ [][Next]_vars

---------------------------------------------------------------------------------
InEffect(id) == {x.index : x \in {y \in effects : y.id = id}}

AllOrCompensated ==
    \A e \in log : /\ e.task.op = "Completed" => InEffect(e.call.id) = 1..Len(e.call.steps)
                   /\ e.task.op = "Compensated" => InEffect(e.call.id) = {}

\* The steps that are in effect are always the first ones of the plan.
ReverseOrder == \A x \in effects : x.index = 1 \/ (x.index - 1) \in InEffect(x.id)

EachEffectOnce == \A x \in effects : x.nth = 1

PivotIsFinal ==
    \A b \in barrier : b.state = "undone" => b.index < (IF Marks = "none" THEN CallOf(b.id).pivot ELSE Len(CallOf(b.id).steps))

\* Sagas do not promise this. It holds only with Marks = "all".
NoDirtyRead == \A x \in seen : x.index \in InEffect(x.id)

\* Two steps on one key clash if both write. With Marks = "all", one writer is enough.
Clash(one, other) ==
    LET kinds == {one.kind, other.kind}
    IN  Marks # "none" /\ one.key = other.key /\ (IF Marks = "all" THEN kinds # {"read"} ELSE "read" \notin kinds)

\* Two sagas never hold marks that clash, and a saga that has ended holds none.
MarksExclude ==
    \A b \in {d \in barrier : d.state = "done"} :
        /\ \A c \in barrier : (c.state = "done" /\ c.id # b.id) => ~Clash(b.step, c.step)
        /\ Marks # "none" => \A e \in log : e.call.id = b.id => e.task.op \notin {"Completed", "Compensated"}

\* Only a "take" is refused for a reason of its own. Any other step is refused only for the mark of another saga.
RefusalsHaveACause ==
    [][\A b \in barrier' \ barrier : b.state = "refused" =>
           (b.step.kind = "take" \/ \E c \in barrier : c.state = "done" /\ c.id # b.id /\ Clash(b.step, c.step))]_vars

\* A read sees exactly the appends of other sagas to its key that are in effect.
StepAt(x) == CallOf(x.id).steps[x.index]
SeenBy(x) ==
    {[id |-> y.id, index |-> y.index] :
         y \in {z \in effects : StepAt(x).kind = "read" /\ z.id # x.id /\ StepAt(z).kind = "append" /\ StepAt(z).key = StepAt(x).key}}
ReadsSeeEffects == [][seen' = seen \cup UNION {SeenBy(x) : x \in effects' \ effects}]_vars

\* Each saga ends, unless its client has skipped it for a later one.
SagasEnd ==
    <>[](\A c \in Call : \E e \in log :
             e.call.id.client = c.id.client /\ e.call.id.number >= c.id.number /\ e.task.op \in {"Completed", "Compensated"})
=================================================================================
