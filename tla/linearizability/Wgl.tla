--------------------------------- MODULE Wgl ---------------------------------
(* The search of Wing and Gong (1993) with the memo of Lowe (2017), as in   *)
(* linearizability/core/src/wgl.rs.                                         *)
(*                                                                          *)
(* A behaviour records any history, and then searches it. A cursor moves    *)
(* along the events of the operations that are not linearized yet. At a     *)
(* call it tries to linearize that operation. It may not pass a return, so  *)
(* there it undoes the latest choice. Lift, Skip and Backtrack are each one *)
(* turn of the code's loop.                                                 *)
(*                                                                          *)
(* The spec leaves out equal times and several objects. Of the outcomes of  *)
(* a step, the code tries the first new one, and the spec any new one.      *)
EXTENDS Linearizability

VARIABLES
    phase,      \* "record", "search", "accepted" or "rejected".
    cursor,     \* The time of the event to look at, or Never after the last one.
    current,    \* The configuration: the linearized operations, and the state that they led to.
    stack,      \* Each linearized operation, with the configuration before it.
    memo        \* The configurations that the search has entered.

search == <<cursor, current, stack, memo>>
vars == <<ops, now, phase, cursor, current, stack, memo>>

Min(times) == CHOOSE t \in times : \A u \in times : t <= u

\* The time of the next event, once the operations `lifted` are out of the history.
EventAfter(time, lifted) ==
    LET times == UNION {{ops[i].call, ops[i].return} : i \in Ids \ lifted}
    IN Min({t \in times : t > time} \cup {Never})

AtCall(i) == phase = "search" /\ cursor = ops[i].call
AtReturn == phase = "search" /\ \E i \in Answered : cursor = ops[i].return

Outcomes(i) == Step(current.state, ops[i])
Successors(i) == {[linearized |-> current.linearized \cup {i}, state |-> s] : s \in Outcomes(i)}
IsNew(config) == config \notin memo

-----------------------------------------------------------------------------

Init ==
    /\ ops = <<>>
    /\ now = 0
    /\ phase = "record"
    /\ cursor = Never
    /\ current = [linearized |-> {}, state |-> Initial]
    /\ stack = <<>>
    /\ memo = {}

Record ==
    /\ phase = "record"
    /\ AddEvent
    /\ UNCHANGED <<phase, search>>

\* The history may end at any point, and its open calls stay unanswered.
Start ==
    /\ phase = "record"
    /\ phase' = "search"
    /\ cursor' = EventAfter(0, {})
    /\ UNCHANGED <<history, current, stack, memo>>

\* The cursor has passed no return, so nothing that is left precedes i.
\* Calls that were skipped may fit the new state, so the cursor goes back to the front.
Lift(i) ==
    /\ AtCall(i)
    /\ \E next \in Successors(i) :
        /\ IsNew(next)
        /\ current' = next
        /\ memo' = memo \cup {next}
        /\ cursor' = EventAfter(0, next.linearized)
    /\ stack' = Append(stack, [id |-> i, before |-> current])
    /\ UNCHANGED <<history, phase>>

Skip(i) ==
    /\ AtCall(i)
    /\ \A next \in Successors(i) : ~IsNew(next)
    /\ cursor' = EventAfter(cursor, current.linearized)
    /\ UNCHANGED <<history, phase, current, stack, memo>>

\* The undone call may have another outcome. The memo rules out those that were tried.
Backtrack ==
    /\ AtReturn
    /\ stack # <<>>
    /\ LET top == stack[Len(stack)] IN
        /\ current' = top.before
        /\ cursor' = ops[top.id].call
    /\ stack' = SubSeq(stack, 1, Len(stack) - 1)
    /\ UNCHANGED <<history, phase, memo>>

Reject ==
    /\ AtReturn
    /\ stack = <<>>
    /\ phase' = "rejected"
    /\ UNCHANGED <<history, search>>

\* The cursor met no return, so every answered operation is linearized.
Accept ==
    /\ phase = "search"
    /\ cursor = Never
    /\ phase' = "accepted"
    /\ UNCHANGED <<history, search>>

Next ==
    \/ Record
    \/ Start
    \/ \E i \in Ids : Lift(i) \/ Skip(i)
    \/ Backtrack
    \/ Reject
    \/ Accept

Spec == Init /\ [][Next]_vars
LiveSpec == Spec /\ WF_vars(Next)

-----------------------------------------------------------------------------
(* By the first three properties, the search accepts exactly the histories  *)
(* that are linearizable.                                                   *)

Order == [k \in 1..Len(stack) |-> stack[k].id]

Sound == phase = "accepted" => Linearizes(Order, Ids, Initial)
Complete == phase = "rejected" => ~IsLinearizable
Terminates == <>[](phase \in {"accepted", "rejected"})

\* This is why the memo is safe: no linearization goes through a configuration that the search has given up.
Abandoned == memo \ ({current} \cup {entry.before : entry \in Range(stack)})
OnlyDeadEndsAreAbandoned == \A config \in Abandoned : ~CanLinearize(Ids \ config.linearized, config.state)
==============================================================================
