-------------------------- MODULE MCThreePhaseRules --------------------------
(* The facts that the proof of three-phase commit rests on, and small models that check them. *)
EXTENDS ThreePhase

Somebody(state) == \E n \in Node : Is(n) = state
Leaders == {r \in RM : Works(r) /\ turn[r] # "wait"}

\* All that a node holds, on disk and in memory.
Local(n) == <<Is(n), got[n], IF n = C THEN "wait" ELSE turn[n]>>

------------------------------------------------------------------------------
(* The failure model: nodes fail by stopping. *)

\* A node that is down does nothing, and no leader hears from it.
DownIsSilent == [][\A n \in Node \ up : /\ Local(n)' = Local(n)
                                        /\ \A r \in RM : \A m \in got'[r] \ got[r] : m.of # n]_vars

\* A node counts as failed only by going down, and its crash changes nothing on the nodes that stay up.
CrashIsLocal == [][failed' # failed => /\ (failed' \ failed) \cap up' = {}
                                       /\ \A n \in up' : Local(n)' = Local(n)]_vars

------------------------------------------------------------------------------
(* The three phases. *)

\* Each message says what its sender has on disk.
MessagesAreJustified ==
    \A m \in msgs : /\ m.type = "VoteYes" => rmState[m.from] # "working"
                    /\ m.type = "VoteNo" => rmState[m.from] = "aborted"
                    /\ m.type = "PreCommit" => cState # "begun"
                    /\ m.type = "Commit" => Somebody("committed")
                    /\ m.type = "Abort" => Somebody("aborted")

\* Nobody commits before the coordinator has begun the middle phase, nor ahead of a coordinator that works.
CoordinatorGoesFirst == Somebody("committed") => cState = "committed" \/ (cState = "precommitted" /\ C \in failed)

\* The coordinator's decision is as final as that of a participant.
CoordinatorIsStable == [][(cState \in Decided) => cState' = cState]_vars

\* Non-triviality: the transaction aborts only after a no or a crash.
AbortHasACause == Somebody("aborted") => failed # {} \/ \E r \in RM : From("VoteNo", r) \in msgs

------------------------------------------------------------------------------
(* Termination and recovery. *)

\* The counterpart of NonBlocking: once anybody has aborted, no participant that works could lead the others to commit.
AbortExcludesPreCommit == Somebody("aborted") => \A r \in RM : Works(r) => rmState[r] # "precommitted"

\* No participant leads or collects states while the coordinator works.
TerminationWaits == Works(C) => \A r \in RM : turn[r] = "wait" /\ got[r] = {}

\* At most one participant leads, and only until it has decided.
OneLeader == \A r \in Leaders : Leaders = {r} /\ Undecided(r)

RecoveringSpec == FairSpec /\ \A n \in Node : WF_vars(Restart(n))

\* If every node comes back, every node decides, even after a total failure.
AllDecide == <>(\A n \in Node : Is(n) \in Decided)

\* The transaction commits, and nobody has crashed.
WitCommits == ~(failed = {} /\ \A n \in Node : Is(n) = "committed")

\* The coordinator crashes before any PreCommit has left, everybody else crashes too, and its record makes them commit.
WitCommitsAfterTotalFailure == ~(Somebody("committed") /\ \A m \in msgs : m.type # "PreCommit")

------------------------------------------------------------------------------
(* A scene: all have voted yes, and the coordinator has crashed before any PreCommit has left. It may come back. *)
InDoubt == /\ rmState = [r \in RM |-> "prepared"]
           /\ cState = "precommitted"
           /\ up = RM
           /\ failed = {C}
           /\ got = [n \in Node |-> {}]
           /\ turn = [r \in RM |-> "wait"]
           /\ msgs = To("Prepare", RM) \cup {From("VoteYes", r) : r \in RM}

InDoubtSpec == InDoubt /\ [][Next]_vars
==============================================================================
