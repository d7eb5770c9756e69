------------------------------ MODULE MCLsmRules ------------------------------
(* What holds between the steps of Lsm, and a scene with a crash while the  *)
(* manifest is replaced.                                                    *)
EXTENDS MCLsm

\* Only recovery lacks a log, the process syncs a file that it has just made, and an idle tree has no more tables than writes.
StepsHaveTheirFiles ==
    /\ tree.logs = <<>> => step \in {"recover", "sync table", "create log"}
    /\ step = "sync log" => OpenLog.file \in names \ durableNames
    /\ step = "sync table" => tree.tables # <<>> /\ tree.tables[1].file \in names \ durableNames
    /\ step = "idle" => Len(tree.tables) <= Len(history)

IsFolderDurable == names = durableNames /\ manifest = durableManifest

\* A rename is the only change of the folder that is not durable, so a power failure finds one of two manifests.
OneRenameAtATime == step = "rename" => IsFolderDurable

\* An idle tree has promised all writes before its open log.
SealedWritesArePromised == step = "idle" => promised >= OpenLog.first - 1

\* After a crash, either the cache is as it was, or all that a read sees is durable.
CrashesKeepOrDropTheCache == [][crashes' # crashes => UNCHANGED <<cache, disk, folder, manifest, durableManifest>>
                                                      \/ (IsFolderDurable /\ cache = disk)']_vars

\* There are only puts. The second one comes while a log is sealed, and the crash just before a rename or just after it.
RenameNext == /\ Next
              /\ \A write \in Range(history') : ~write.deletes
              /\ (Len(history) = 1 /\ Len(history') = 2) => Len(tree.logs) = 2
              /\ crashes' # crashes => step \in {"sync names", "sync rename"}
RenameSpec == Init /\ [][RenameNext]_vars
==============================================================================
