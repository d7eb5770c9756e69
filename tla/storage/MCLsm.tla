-------------------------------- MODULE MCLsm --------------------------------
(* Lsm for the model checkers: a witness, and the bugs that leave out a     *)
(* sync (../README.md explains these).                                      *)
EXTENDS Lsm

LiveSpec == Spec /\ WF_vars(Next)

\* In the end all writes are made and durable, and one log and at most one table are left.
AllIsCompacted ==
    <>[](/\ step = "idle" /\ promised = MaxWrites /\ crashes = MaxCrashes
         /\ names = FilesOf(tree) /\ Len(tree.logs) = 1 /\ OpenLog.first > MaxWrites /\ Len(tree.tables) <= 1)

\* Without a flush, only Sync makes writes durable.
LogNext == Sync \/ \E key \in Keys, deletes \in BOOLEAN : Write(key, deletes)
LogSpec == Init /\ [][LogNext]_vars /\ WF_vars(LogNext)

AllIsSynced == <>(promised = MaxWrites)

\* This witness must fail: a power failure loses a write that was not synced.
WitNothingIsLost == step = "recover" => \A i \in 1..Len(history) : \E file \in names : i \in Sectors(file)

BugSameDisk == disk
BugSameNames == durableNames
BugSameManifest == durableManifest
BugNotSynced == FALSE

\* For the cfg without a name. A bounded model ends somewhere, and TLC would call that a deadlock.
EndlessSpec == Init /\ [][Next \/ UNCHANGED vars]_vars
==============================================================================
