------------------------------- MODULE MCSharded -------------------------------
(* Sharded for the model checkers: bounds and witnesses (see ../README.md). *)
EXTENDS Sharded

AllAtFirst == {[shard |-> s, group |-> 1] : s \in Shard}

Write(client, number, shard) == [client |-> client, number |-> number, shard |-> shard]
OneCall == {Write(1, 1, 0)}
TwoCalls == {Write(1, 1, 0), Write(2, 1, 0)}
ThreeCalls == {Write(1, 1, 0), Write(1, 2, 0), Write(2, 1, 0)}
CallForEach == {Write(1, 1 + s, s) : s \in Shard}

\* TLC names a step after the last definition above a quantifier over the state, so each action has a definition here.
MCPropose      == \E owner \in [Shard -> Group] : next.number < MaxNumber /\ Propose(owner)
MCOrderInstall == \E m \in msgs : OrderInstall(m)
MCOrderDelete  == \E m \in msgs : OrderDelete(m)
MCFreeze       == \E m \in msgs : Freeze(m)
MCInstall      == \E m \in msgs : Install(m)
MCDelete       == \E m \in msgs : Delete(m)

MCNext == \/ MCPropose \/ Finish
          \/ \E s \in Shard : OrderFreeze(s)
          \/ MCOrderInstall \/ MCOrderDelete \/ MCFreeze \/ MCInstall \/ MCDelete
          \/ \E g \in Group, c \in Call : Execute(g, c)

MCSpec == Init /\ [][MCNext]_vars
LiveSpec == Init /\ [][MCNext]_vars /\ WF_vars(MCNext)

\* For the cfg without a name. A bounded model ends somewhere, and TLC would call that a deadlock.
EndlessSpec == Init /\ [][MCNext \/ UNCHANGED vars]_vars

AllChangesAreMade == <>(current.number = MaxNumber)

\* A shard comes back to its first group with a write that another group has executed.
WitComesBack == ~\E e \in executed : e.group = 2 /\ Serves(1, e.call.shard)
==============================================================================
