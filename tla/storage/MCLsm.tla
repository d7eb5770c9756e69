-------------------------------- MODULE MCLsm --------------------------------
(* Lsm for the model checkers: a witness, and the bugs that leave out a     *)
(* sync (../README.md explains these).                                      *)
EXTENDS Lsm

\* This witness must fail: a power failure loses a write that was not synced.
WitNothingIsLost == step = "recover" => \A i \in 1..Len(history) : \E file \in names : i \in Sectors(file)

BugSameDisk == disk
BugSameNames == durableNames
BugSameManifest == durableManifest
BugNotSynced == FALSE

\* For the cfg without a name. A bounded model ends somewhere, and TLC would call that a deadlock.
EndlessSpec == Init /\ [][Next \/ UNCHANGED vars]_vars
==============================================================================
