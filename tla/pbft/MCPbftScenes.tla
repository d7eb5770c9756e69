---------------------------- MODULE MCPbftScenes -----------------------------
(* A view change while a checkpoint becomes stable, and a liar who writes  *)
(* view changes in the names of others.                                    *)
EXTENDS MCPbft

\* All have prepared x. Replicas 1 and 2 have committed it, and only replica 1, the next primary, has signed the checkpoint after it.
State == Batch(0, 1, "state")
UnstableInit ==
    /\ view = [r \in Correct |-> 0] /\ changing = [r \in Correct |-> FALSE]
    /\ low = [r \in Correct |-> 0] /\ taken = [r \in Correct |-> IF r = 1 THEN 1 ELSE 0]
    /\ accepted = [r \in Correct |-> {X}] /\ prepared = [r \in Correct |-> {X}]
    /\ committed = [r \in Correct |-> IF r = 3 THEN {} ELSE {[seq |-> 1, digest |-> "x"]}] /\ changes = {} /\ newViews = {}
    /\ votes = {Vote(phase, X, r) : phase \in {"Prepare", "Commit"}, r \in Correct} \cup {Vote("Checkpoint", State, 1)}

UnstableNext == Checkpoint(2, State) \/ Stabilize(1, State) \/ \E r \in Correct : LeaveView(r, 1) \/ Enter(r)
UnstableSpec == UnstableInit /\ [][UnstableNext]_vars

\* For Lies: the liar claims the checkpoint or hides it, or claims that the correct replicas have prepared nothing.
EitherCheckpoint(v) == [view : {v}, from : Byzantine, stable : 0..1, prepared : {{}}]
Impostors(v) == [view : {v}, from : Correct, stable : {0}, prepared : {{}}]

\* A replica cuts its log only at a checkpoint that a quorum has signed, so it can prove that checkpoint to others.
LowMarksAreCertified == \A r \in Correct : low[r] = 0 \/ Certified("Checkpoint", Batch(0, low[r], "state"))
==============================================================================
