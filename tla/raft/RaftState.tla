------------------------------ MODULE RaftState ------------------------------
(***************************************************************************)
(* The state that the whole Raft has beyond CoreRaft. FullRaft.tla says    *)
(* how the modules that use it fit together.                               *)
(***************************************************************************)
EXTENDS CoreRaft

CONSTANTS
    FirstVoters,    \* the servers that vote until a log says otherwise
    SlowDisks,      \* the servers whose disks lag; the others sync each record as they write it
    Features        \* those of "early", "leases" and "follower-reads" that the settings turn on, and the fault "old-disks"

VARIABLES
    snapshot,       \* RaftSnapshots: how much of its log a server has replaced, and the chunks that have arrived
    disk,           \* RaftRejoin: the number of its disk, its floor, and the processes on its other disks
    promises,       \* RaftLeases: a ghost that stands for the clocks
    relayed,        \* RaftFollowerReads: the reads that a follower has passed on to its leader
    unsynced        \* RaftDisk: the records that a crash would take back

beyond   == <<fresh, snapshot, disk, promises, relayed>>
fullVars == <<vars, beyond, unsynced>>

\* Replaces NotLeading, so that a leader that steps down forgets the new fields too.
FullNotLeading ==
    [match |-> [t \in Server |-> 0], round |-> 0, confirmed |-> [t \in Server |-> 0], reads |-> {},
     stored     |-> 0,        \* its own log is durable up to here
     finished   |-> 0,        \* the latest round that a quorum has confirmed
     renounced  |-> FALSE,    \* it has named a successor, and does without leases
     admissions |-> {}]       \* [server, disk, floor] for each server that has asked to join

NoChunks   == [index |-> 0, bytes |-> 0]
NoSnapshot == [index |-> 0, base |-> 0, chunks |-> NoChunks]
NoFloor    == [term |-> 0, index |-> 0]
NoPromises == [made |-> [t \in Server |-> 0], over |-> 0]

InitBeyond == /\ snapshot = [s \in Server |-> NoSnapshot]
              /\ disk     = [s \in Server |-> [number |-> 0, floor |-> NoFloor, others |-> {}]]
              /\ promises = [s \in Server |-> NoPromises]
              /\ relayed  = [s \in Server |-> [asked |-> {}, told |-> {}]]
              /\ unsynced = [s \in Server |-> <<>>]

\* A blank server has lost its disk, and no leader has admitted it since.
IsBlank(s) == disk[s].number > 0 /\ disk[s].floor = NoFloor
==============================================================================
