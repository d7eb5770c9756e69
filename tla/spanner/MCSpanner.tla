------------------------------ MODULE MCSpanner ------------------------------
(* Scenes for Spanner. With two groups, the even keys are in one and key 1 in the other. *)
EXTENDS Spanner

Txn(call, reads, keys) ==
    [call |-> call, reads |-> reads, appends |-> {[key |-> key, val |-> call] : key \in keys}, snapshot |-> FALSE]

WriteAndRead == {Txn(1, {}, {0}), Txn(2, {0}, {})}
TwoWrites == {Txn(1, {}, {0}), Txn(2, {}, {1})}
BothKeys == {Txn(1, {}, {0, 1}), Txn(2, {0}, {})}
ReadBoth == {Txn(1, {}, {0, 1}), Txn(2, {0, 1}, {})}
Skew == {Txn(1, {0}, {1}), Txn(2, {1}, {0})}
ReadThenWrite == {Txn(1, {0}, {1}), Txn(2, {}, {0})}
UpdateAndRead == {Txn(1, {0}, {0, 1}), Txn(2, {0, 1, 2}, {})}
OneGroup == {Txn(1, {}, {0}), Txn(2, {}, {2})}
OneWrite == {Txn(1, {}, {0, 1})}

Never == 0
Always(key, at) == TRUE

(* Liveness. Time passes only during a commit wait, so that it does not run out. *)
IsWaiting == \E p \in AllPrepared : p.part.group = p.part.coordinator /\ p.at + 2 * Eps >= now
TimelyNext == Next /\ (now' = now \/ IsWaiting)
LiveSpec == Init /\ [][TimelyNext]_vars /\ WF_vars(TimelyNext)

NoAbort(m) == FALSE
IsAnswered(r) == \E a \in answers : a.call = r.call
IsAborted(r) == \A a \in Attempt : Outcome([call |-> r.call, attempt |-> a], Aborted) \in msgs

CallsEnd == <>[](AllPrepared = {} /\ \A r \in Request : IsAnswered(r) \/ IsAborted(r))
=============================================================================
