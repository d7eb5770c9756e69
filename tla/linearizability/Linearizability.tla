--------------------------- MODULE Linearizability ---------------------------
(* The histories of a register, and which of them are linearizable          *)
(* (Herlihy and Wing, 1990).                                                *)
(*                                                                          *)
(* Call and Return write down any history, right or wrong. An operation is  *)
(* known by its position in `ops`. Each event has a time of its own, so it  *)
(* does not matter which client calls.                                      *)
EXTENDS Integers, Sequences, FiniteSets

CONSTANTS
    Values,     \* Natural numbers. The register begins with 0.
    Writes,     \* The kinds of writes: a subset of {"write", "flaky"}.
    MaxCalls

VARIABLES
    ops,        \* The operations [kind, value, call, return], in the order of their calls.
    now         \* The time of the latest event.

history == <<ops, now>>

Initial == 0
Unknown == -1               \* The value of a read that has not returned.
Never == 2 * MaxCalls + 1   \* An unanswered operation returns after all events.

Ids == 1..Len(ops)
Answered == {i \in Ids : ops[i].return # Never}
Range(list) == {list[i] : i \in 1..Len(list)}

TypeOK == Len(ops) <= MaxCalls /\ now = Len(ops) + Cardinality(Answered)

Call(kind, value) ==
    /\ Len(ops) < MaxCalls
    /\ now' = now + 1
    /\ ops' = Append(ops, [kind |-> kind, value |-> value, call |-> now + 1, return |-> Never])

Return(i, value) ==
    /\ i \notin Answered
    /\ ops[i].value \in {Unknown, value}
    /\ now' = now + 1
    /\ ops' = [ops EXCEPT ![i].value = value, ![i].return = now + 1]

AddEvent ==
    \/ Call("read", Unknown)
    \/ \E kind \in Writes, value \in Values : Call(kind, value)
    \/ \E i \in Ids, value \in Values \cup {Initial} : Return(i, value)

-----------------------------------------------------------------------------
(* The sequential object: the states that can follow an operation. A wrong  *)
(* response has none. A flaky write may be lost, and so has two.            *)

Step(state, op) ==
    CASE op.kind = "read" -> {s \in {state} : op.value \in {Unknown, s}}
      [] op.kind = "write" -> {op.value}
      [] op.kind = "flaky" -> {state, op.value}

RECURSIVE IsLegal(_, _)
IsLegal(order, state) ==
    IF order = <<>> THEN TRUE
    ELSE \E next \in Step(state, ops[Head(order)]) : IsLegal(Tail(order), next)

-----------------------------------------------------------------------------
(* The definition. An unanswered operation may take effect, and need not.   *)

Precedes(i, j) == ops[i].return < ops[j].call

\* Whether `order` linearizes the operations `ids`, from this state.
Linearizes(order, ids, state) ==
    /\ ids \cap Answered \subseteq Range(order)
    /\ Cardinality(Range(order)) = Len(order)
    /\ \A a, b \in 1..Len(order) : Precedes(order[a], order[b]) => a < b
    /\ IsLegal(order, state)

CanLinearize(ids, state) ==
    \E n \in 0..Cardinality(ids) : \E order \in [1..n -> ids] : Linearizes(order, ids, state)

IsLinearizable == CanLinearize(Ids, Initial)
==============================================================================
