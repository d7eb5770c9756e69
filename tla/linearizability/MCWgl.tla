-------------------------------- MODULE MCWgl --------------------------------
(* Wgl for the model checkers: witnesses and bugs (../README.md explains    *)
(* these).                                                                  *)
EXTENDS Wgl

\* These witnesses must fail. Each cfg says what its counterexample shows.
WitNoStaleRead == (phase = "rejected" /\ Len(ops) = 2) => ~(ops[2].kind = "read" /\ IsLegal(<<2, 1>>, Initial))
WitFirstChoiceIsRight == phase = "accepted" => Abandoned = {}
WitAnsweredCallsSuffice == phase = "accepted" => CanLinearize(Answered, Initial)
WitOrdersNeverMeet == (Order = <<2>> /\ AtCall(1)) => Successors(1) \cap memo = {}

BugMemoWithoutState(config) == \A seen \in memo : seen.linearized # config.linearized
BugMemoWithoutOperations(config) == \A seen \in memo : seen.state # config.state
BugUnansweredDropped(i) == IF i \in Answered THEN Step(current.state, ops[i]) ELSE {}
BugResponseIgnored(i) == IF ops[i].kind = "read" THEN {current.state} ELSE Step(current.state, ops[i])

\* For the cfg without a name. A bounded model ends somewhere, and TLC would call that a deadlock.
EndlessSpec == Init /\ [][Next \/ UNCHANGED vars]_vars
==============================================================================
