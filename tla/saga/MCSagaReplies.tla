---------------------------- MODULE MCSagaReplies ----------------------------
(* What a participant answers is true, also if it is asked again.          *)
EXTENDS MCSaga

\* The first saga reads its own append, and has a "take" after its pivot, which the code rules out. The second one visits one server.
Revisiting == {Asked(1, 1, <<S("give", 0), S("append", 0), S("read", 0), S("take", 1)>>, 3), Asked(1, 2, <<S("append", 1)>>, 1)}

\* The server of this step has seen a later saga of the same client, whose barriers replace those of this one.
IsOutdated(m) == \E b \in barrier : b.id.client = m.id.client /\ b.id.number > m.id.number /\ Owner(b.step) = Owner(StepOf(m))

\* A step is reported as refused only if it is barred for good or outdated, and a compensation only while its step is in effect.
RefusalsAreTrue ==
    [][\A m \in msgs' \ msgs : m.type = "refused" =>
           IF m.task.op = "Do" THEN IsOutdated(m) \/ \E b \in Of(m, barrier') : b.state \in {"refused", "undone"}
           ELSE m.task.index \in InEffect(m.id)]_vars
==============================================================================
