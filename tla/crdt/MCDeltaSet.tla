------------------------------ MODULE MCDeltaSet ------------------------------
(* The replicated set for the model checkers: bounds, witnesses, seeded    *)
(* bugs (see ../README.md for what these are).                             *)
EXTENDS DeltaSet, TLC

CONSTANTS
    r1, r2,         \* the replicas, to be named in what follows
    Turns,          \* Turns[r]: what r does with the element "e", in this order
    MaxRestarts

VARIABLES
    history,        \* what everybody did: name, kind, and what they had seen
    restarts

mcvars == <<vars, history, restarts>>

AddAndRemove == (r1 :> <<"add">>) @@ (r2 :> <<"add", "remove">>)
AddAddRemove == (r1 :> <<"add", "add">>) @@ (r2 :> <<"remove">>)
OneEach      == (r1 :> <<"add">>) @@ (r2 :> <<"remove">>)
AddAndOther  == (r1 :> <<"add", "other">>) @@ (r2 :> <<>>)
AddsBoth     == (r1 :> <<"both">>) @@ (r2 :> <<"other gone">>)

\* To whom r sends.
Peers(r) == Replica \ {r}

\* Of two replicas, each has all that the other can have seen. A third one hears of r1 only through r2.
Others     == Replica \ {r1, r2}
Relayed    == OneEach @@ [r \in Others |-> <<>>]
InALine(r) == IF r = r1 THEN {r2} ELSE IF r = r2 THEN Others ELSE {}

MCInit == Init /\ history = {} /\ restarts = 0

MCChange(r) ==
    LET done == Of(updates[r], r)
        kind == Turns[r][done + 1]
        \* Of other elements it is only looked what becomes of "e".
        added == CASE kind = "add" -> {"e"} [] kind = "both" -> {"e", "f"} [] OTHER -> {}
        removed == CASE kind = "remove" -> {"e"} [] kind = "other gone" -> {"f"} [] OTHER -> {}
        does == IF "e" \in added THEN "add" ELSE kind
    IN  /\ done < Len(Turns[r])
        /\ Change(r, added, removed)
        /\ history' = history \cup {[by |-> r, number |-> done + 1, kind |-> does, seen |-> updates[r]]}
        /\ UNCHANGED restarts

Free == UNCHANGED <<history, restarts>>

(* Steps that would change nothing are left out. *)
MCSendInterval(r, t) == \E part \in Parts(r, t) : SendInterval(r, t, part) /\ msgs' # msgs /\ Free
MCProbe(r, t)        == First(r, t) < 1 /\ Probe(r, t) /\ msgs' # msgs /\ Free
MCHandleInterval(r)  == \E m \in msgs : HandleInterval(r, m) /\ (msgs' # msgs \/ version' # version) /\ Free
MCHandleJoined(r)    == \E m \in msgs : HandleJoined(r, m) /\ acked' # acked /\ Free
MCRestart(r)         == restarts < MaxRestarts /\ restarts' = restarts + 1 /\ Restart(r) /\ UNCHANGED history

MCNext == \E r \in Replica : \/ MCChange(r) \/ MCHandleInterval(r) \/ MCHandleJoined(r) \/ MCRestart(r)
                             \/ \E t \in Peers(r) : MCSendInterval(r, t) \/ MCProbe(r, t)

MCSpec == MCInit /\ [][MCNext]_mcvars

------------------------------------------------------------------------------
(* The element is there if somebody added it and nobody who had seen that  *)
(* has removed it. This is all that an add-wins set is; it looks at what   *)
(* people did, and at no additions and names.                              *)
Known(r) == {h \in history : h.number <= Of(updates[r], h.by)}
IsThere(r) == \E a \in Known(r) :
                  /\ a.kind = "add"
                  /\ \A d \in Known(r) : d.kind = "remove" => Of(d.seen, a.by) < a.number
AddWins == \A r \in Replica : ("e" \in Elements(state[r])) <=> IsThere(r)

(* Nobody has an update without those that its maker had seen. *)
CausalConsistency == \A r \in Replica : \A h \in Known(r) : Covers(updates[r], h.seen)

------------------------------------------------------------------------------
(* Witnesses: these must fail. *)

Knows(r, kind) == \E h \in Known(r) : h.kind = kind

\* A removal meets an addition that it had not seen, and the element stays.
WitAddWins == ~\E r \in Replica : /\ Knows(r, "remove") /\ Knows(r, "add") /\ IsThere(r)
                                  /\ \E h \in Known(r) : h.kind = "remove" /\ h.seen # Nothing

\* An interval is less than the whole state.
WitInterval == ~\E m \in msgs : m.type = "Interval" /\ m.part.updates # updates[m.from]
                                /\ m.upTo = version[m.from]

------------------------------------------------------------------------------
\* The interval begins one version too late.
BugGap(r, t) == acked[r][t] - (version[r] - Len(deltas[r])) + 2

\* What is added at once has one name.
BugOneName(added, count) == [e \in added |-> count + 1]

\* An addition that one side has removed comes back with the other's.
BugComesBack(x, s) == TRUE

\* For the cfg without a name. A bounded model ends somewhere, and TLC would call that a deadlock.
EndlessSpec == MCInit /\ [][MCNext \/ UNCHANGED mcvars]_mcvars
==============================================================================
