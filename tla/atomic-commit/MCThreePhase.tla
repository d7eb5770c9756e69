---------------------------- MODULE MCThreePhase ----------------------------
(* ThreePhase for the model checkers: witnesses and seeded bugs. *)
EXTENDS MCThreePhaseRules

\* Somebody takes over, and those who are up commit without their coordinator.
WitCommitsWithoutCoordinator ==
    ~(C \notin up /\ cState = "precommitted" /\ (\A r \in RM : rmState[r] = "committed"))

WitTotalFailure == ~((\A n \in Node : n \in failed) /\ (\A r \in RM : rmState[r] = "committed")
                        /\ cState = "precommitted")

\* The coordinator takes part itself.
OneAtHome == {CHOOSE r \in RM : TRUE}

------------------------------------------------------------------------------
\* The coordinator asks nobody if the participant on its own node knows the end, nor does it learn from that one.
BugHalfKnows(r) == rmState[r] \in Decided /\ \A own \in AtHome : rmState[own] \notin Decided

\* The network is asynchronous, or falls apart: a silence says nothing.
BugPartition(n) == TRUE

\* Two phases: nobody waits until everybody knows.
BugNobodyNeedKnow == TRUE

\* It takes over without asking those who are up.
BugHeardAll(r) == turn[r] = "ask"

------------------------------------------------------------------------------
(* The default model, which catches the bugs of a lecture. It has three    *)
(* participants, since only then can a leader fail while two others go on. *)
(* Participants are alike, so they are numbered, and act in order where    *)
(* that loses little. One node may crash at any moment, and all may once   *)
(* the middle phase has begun.                                             *)

Before(r) == {s \in RM : s < r}

VotesInOrder == \A r \in RM : rmState[r] = "working" /\ rmState'[r] # "working" =>
                    \A s \in Before(r) : rmState[s] # "working" \/ s \in failed

\* The coordinator counts the votes and the acknowledgements in order, and a crash cuts off the end of its broadcast.
CoordinatesInOrder ==
    /\ \A m \in got'[C] \ got[C] : \A s \in Before(m.from) : From(m.type, s) \in msgs => From(m.type, s) \in got[C]
    /\ cState' # cState => \A m \in msgs' \ msgs : To(m.type, Before(m.to)) \subseteq msgs'

AsksInOrder == \A r \in RM : \A m \in got'[r] \ got[r] : Before(m.of) \subseteq {r} \cup HeardOf(r) \cup failed

\* Further crashes matter while the coordinator is gone and no participant has decided. Before the middle phase nobody can commit.
MayFail == \/ failed = {}
           \/ cState = "precommitted" /\ C \in failed' /\ failed \cap up = {} /\ \A r \in RM : rmState[r] \notin Decided

\* One of at most two failed nodes comes back, or all come back in order after a total failure.
MayComeBack(n) == IF failed = Node THEN \A m \in Node : m < n => m \in up
                  ELSE Cardinality(failed) <= 2 /\ failed \cap up = {}

\* An action constraint, so that the model runs the spec's own Next, with any action that somebody adds to it.
LectureBounds == /\ VotesInOrder /\ CoordinatesInOrder /\ AsksInOrder
                 /\ failed' # failed => MayFail
                 /\ \A n \in up' \ up : MayComeBack(n)
==============================================================================
