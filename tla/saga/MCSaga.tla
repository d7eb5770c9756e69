--------------------------------- MODULE MCSaga ---------------------------------
\* The sagas of the models.
EXTENDS Saga

S(kind, key) == [kind |-> kind, key |-> key]
Asked(client, number, steps, pivot) == [id |-> [client |-> client, number |-> number], steps |-> steps, pivot |-> pivot]

\* One saga has two steps before its pivot, and one after it.
Booking == {Asked(1, 1, <<S("give", 0), S("append", 1), S("take", 0), S("append", 1)>>, 3)}

\* One saga reads the key of another one, whose pivot may be refused.
Reader == {Asked(1, 1, <<S("append", 0), S("take", 1)>>, 2), Asked(2, 1, <<S("read", 0)>>, 1)}

\* Two sagas pass two keys in opposite orders.
Crossing == {Asked(1, 1, <<S("append", 0), S("take", 1)>>, 2), Asked(2, 1, <<S("append", 1), S("read", 0)>>, 2)}

\* One client has two sagas, so the second one replaces the barriers of the first.
Successive == {Asked(1, 1, <<S("append", 0), S("take", 1)>>, 2), Asked(1, 2, <<S("append", 0)>>, 1)}

\* Two sagas read one key, and each also writes a key: one that same key, and the other its own.
Sharing == {Asked(1, 1, <<S("read", 0), S("append", 1)>>, 2), Asked(2, 1, <<S("read", 0), S("append", 0)>>, 2)}

\* Two clients number their sagas differently.
Unequal == {Asked(1, 1, <<S("append", 0)>>, 1), Asked(2, 2, <<S("append", 0)>>, 1)}

LiveSpec == Spec /\ WF_vars(Next)

\* This holds without marks if each saga has one step, and that is no "take".
NothingIsCompensated == \A e \in log : e.task.op # "Compensated"
=================================================================================
