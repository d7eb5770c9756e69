---- MODULE Clock ----
\* The cfgs of this module cover fairness, properties of steps, constraints and deadlocks.
EXTENDS Naturals, TLC
VARIABLES hour, rang
vars == <<hour, rang>>
Init == hour \in 0..1 /\ rang = FALSE
Tick == hour' = (hour + 1) % 3 /\ UNCHANGED rang
Ring == hour = 2 /\ ~rang /\ rang' = TRUE /\ UNCHANGED hour
Next == Tick \/ Ring
Unfair == Init /\ [][Next]_vars
Weak == Unfair /\ WF_vars(Tick) /\ WF_vars(Ring)
Strong == Unfair /\ WF_vars(Tick) /\ \A k \in {1} : SF_vars(Ring)
Rings == <>rang /\ (hour = 0 ~> hour = 2) /\ []<><<Tick>>_hour /\ [](ENABLED Tick)
Ticks == []<>(hour = 2)
Grows == []([hour' >= hour]_hour)
Early == hour < 2
Quiet == hour # 0
NoRing == rang' = rang
Silent == ~rang
====
