--------------------------------- MODULE Lsm ---------------------------------
(* The files of the LSM tree in storage/, and the order of their syncs.     *)
(*                                                                          *)
(* The bytes of each file, the names in the folder and the manifest have a  *)
(* cached and a durable copy. A power failure keeps any part of the         *)
(* difference, and a killed process leaves the cache as it is. Both can     *)
(* happen at every step, also during recovery.                              *)
(*                                                                          *)
(* A write is known by its position in `history`. A file is a set of        *)
(* sectors: sector 0 is a log's marks or a table's index, and sector i      *)
(* holds write i. The spec begins with an open, empty tree. It leaves out   *)
(* levels, snapshots, I/O errors, and the updates of a log's marks.         *)
EXTENDS Integers, Sequences, FiniteSets

CONSTANTS Keys, MaxWrites, MaxCrashes

VARIABLES
    history,        \* The writes: [key, deletes]. Recovery cuts off those that a crash has lost.
    promised,       \* The tree has promised that so many writes are durable.
    crashes,
    step,           \* The next step of the process.
    tree,           \* The logs (oldest first) and tables (newest first) that the process uses.
    cache, disk,    \* The sectors <<file, i>> that a read sees, and those that are durable.
    names, durableNames,
    manifest, durableManifest,  \* A value of `tree`, and whether the file's bytes are synced.
    asideIsSynced   \* Whether the bytes of `manifest.new` are synced.

writes == <<history, promised>>
folder == <<names, durableNames>>
manifests == <<manifest, durableManifest, asideIsSynced>>
vars == <<history, promised, crashes, step, tree, cache, disk, names, durableNames, manifest, durableManifest, asideIsSynced>>

Range(list) == {list[i] : i \in 1..Len(list)}
Max(numbers) == CHOOSE n \in numbers \cup {0} : \A m \in numbers : m <= n
FilesOf(t) == {log.file : log \in Range(t.logs)} \cup {table.file : table \in Range(t.tables)}
Sectors(file) == {s[2] : s \in {c \in cache : c[1] = file}}
NewFile == 1 + Max(names \cup durableNames)
OpenLog == tree.logs[Len(tree.logs)]

\* The newest of these writes for each key.
Newest(some) == {i \in some : \A j \in some : history[j].key = history[i].key => j <= i}
Puts(some) == {i \in some : ~history[i].deletes}

-----------------------------------------------------------------------------
(* The seven syncs. Each definition is the durable copy after its sync.     *)

Synced(file) == disk \cup {s \in cache : s[1] = file}

AfterLogSync == Synced(OpenLog.file)
AfterSealedLogSync == Synced(OpenLog.file)
AfterNewLogSync == Synced(OpenLog.file)
AfterTableSync == Synced(tree.tables[1].file)
AfterManifestSync == TRUE
AfterNamesSync == names
AfterRenameSync == manifest

-----------------------------------------------------------------------------
Init ==
    /\ history = <<>>
    /\ promised = 0
    /\ crashes = 0
    /\ step = "idle"
    /\ tree = [logs |-> <<[file |-> 1, first |-> 1]>>, tables |-> <<>>]
    /\ cache = {<<1, 0>>}
    /\ disk = {<<1, 0>>}
    /\ names = {1}
    /\ durableNames = {1}
    /\ manifest = [tree |-> tree, isSynced |-> TRUE]
    /\ durableManifest = manifest
    /\ asideIsSynced = FALSE

Go(from, to) == step = from /\ step' = to /\ crashes' = crashes

Write(key, deletes) ==
    /\ Go("idle", "idle")
    /\ Len(history) < MaxWrites
    /\ history' = Append(history, [key |-> key, deletes |-> deletes])
    /\ cache' = cache \cup {<<OpenLog.file, Len(history) + 1>>}
    /\ UNCHANGED <<promised, tree, disk, folder, manifests>>

Sync ==
    /\ Go("idle", "idle")
    /\ promised < Len(history)
    /\ disk' = AfterLogSync
    /\ promised' = Len(history)
    /\ UNCHANGED <<history, tree, cache, folder, manifests>>

Seal ==
    /\ Go("idle", "create log")
    /\ Len(tree.logs) = 1
    /\ OpenLog.first <= Len(history)
    /\ disk' = AfterSealedLogSync
    /\ UNCHANGED <<writes, tree, cache, folder, manifests>>

CreateLog ==
    /\ Go("create log", "sync log")
    /\ names' = names \cup {NewFile}
    /\ cache' = cache \cup {<<NewFile, 0>>}
    /\ tree' = [tree EXCEPT !.logs = Append(tree.logs, [file |-> NewFile, first |-> Len(history) + 1])]
    /\ UNCHANGED <<writes, disk, durableNames, manifests>>

SyncNewLog ==
    /\ Go("sync log", "sync manifest")
    /\ disk' = AfterNewLogSync
    /\ UNCHANGED <<writes, tree, cache, folder, manifests>>

\* A new table gets the newest of some writes, and goes before the older tables. A tombstone goes only if there are none.
CreateTable(some, logs, older) ==
    LET kept == IF older = <<>> THEN Puts(Newest(some)) ELSE Newest(some)
    IN  /\ names' = names \cup {NewFile}
        /\ cache' = cache \cup {<<NewFile, i>> : i \in kept \cup {0}}
        /\ tree' = [logs |-> logs, tables |-> <<[file |-> NewFile, writes |-> kept]>> \o older]

Flush ==
    /\ Go("idle", "sync table")
    /\ Len(tree.logs) = 2
    /\ CreateTable(tree.logs[1].first..(OpenLog.first - 1), <<OpenLog>>, tree.tables)
    /\ UNCHANGED <<writes, disk, durableNames, manifests>>

Compact ==
    /\ Go("idle", "sync table")
    /\ Len(tree.tables) >= 2
    /\ CreateTable(tree.tables[1].writes \cup tree.tables[2].writes, tree.logs, Tail(Tail(tree.tables)))
    /\ UNCHANGED <<writes, disk, durableNames, manifests>>

\* Only recovery has no log at this step.
SyncTable ==
    /\ Go("sync table", IF tree.logs = <<>> THEN "create log" ELSE "sync manifest")
    /\ disk' = AfterTableSync
    /\ UNCHANGED <<writes, tree, cache, folder, manifests>>

\* Recovery ignores `manifest.new`, so writing and syncing it are one step.
SyncManifest ==
    /\ Go("sync manifest", "sync names")
    /\ asideIsSynced' = AfterManifestSync
    /\ UNCHANGED <<writes, tree, cache, disk, folder, manifest, durableManifest>>

\* This sync also completes the rename of a killed process. The sectors of a file go when its removal is durable.
SyncNames ==
    /\ Go("sync names", "rename")
    /\ durableNames' = AfterNamesSync
    /\ durableManifest' = manifest
    /\ cache' = {s \in cache : s[1] \in names \cup AfterNamesSync}
    /\ disk' = {s \in disk : s[1] \in names \cup AfterNamesSync}
    /\ UNCHANGED <<writes, tree, names, manifest, asideIsSynced>>

Rename ==
    /\ Go("rename", "sync rename")
    /\ manifest' = [tree |-> tree, isSynced |-> asideIsSynced]
    /\ asideIsSynced' = FALSE
    /\ UNCHANGED <<writes, tree, cache, disk, folder, durableManifest>>

\* The sync before the rename has left no other name to make durable.
SyncRename ==
    /\ Go("sync rename", "remove")
    /\ durableManifest' = AfterRenameSync
    /\ UNCHANGED <<writes, tree, cache, disk, folder, manifest, asideIsSynced>>

\* All writes before the open log are durable now. After recovery, these are all writes.
RemoveUnused ==
    /\ Go("remove", "idle")
    /\ names' = names \cap FilesOf(tree)
    /\ promised' = Max({promised, OpenLog.first - 1})
    /\ UNCHANGED <<history, tree, cache, disk, durableNames, manifests>>

-----------------------------------------------------------------------------
Crash ==
    /\ crashes < MaxCrashes
    /\ crashes' = crashes + 1
    /\ step' = "recover"
    /\ tree' = [logs |-> <<>>, tables |-> <<>>]
    /\ asideIsSynced' = FALSE
    /\ UNCHANGED writes

Kill == Crash /\ UNCHANGED <<cache, disk, folder, manifest, durableManifest>>

\* A manifest whose bytes were not synced is torn: `isSynced` stays false.
PowerFailure ==
    \E sectors \in SUBSET (cache \ disk), some \in SUBSET ((names \ durableNames) \cup (durableNames \ names)) :
        \E found \in {manifest, durableManifest} :
            LET left == (names \cap durableNames) \cup some
                bytes == {s \in disk \cup sectors : s[1] \in left}
            IN  /\ Crash
                /\ names' = left
                /\ durableNames' = left
                /\ cache' = bytes
                /\ disk' = bytes
                /\ manifest' = found
                /\ durableManifest' = found

\* Checksums tell recovery whether the manifest and all its files are whole.
IsWhole ==
    /\ manifest.isSynced
    /\ FilesOf(manifest.tree) \subseteq names
    /\ \A log \in Range(manifest.tree.logs) : 0 \in Sectors(log.file)
    /\ \A table \in Range(manifest.tree.tables) : Sectors(table.file) = table.writes \cup {0}

\* Replay stops at the first sector that is missing.
Replayed(log) == {i \in log.first..Len(history) : log.first..i \subseteq Sectors(log.file)}

Recover ==
    LET logs == manifest.tree.logs
        found == UNION {Replayed(log) : log \in Range(logs)}
    IN  /\ Go("recover", IF found = {} THEN "create log" ELSE "sync table")
        /\ IsWhole
        /\ history' = SubSeq(history, 1, Max(found \cup {logs[Len(logs)].first - 1}))
        /\ IF found = {}
           THEN tree' = [logs |-> <<>>, tables |-> manifest.tree.tables] /\ UNCHANGED <<names, cache>>
           ELSE CreateTable(found, <<>>, manifest.tree.tables)
        /\ UNCHANGED <<promised, disk, durableNames, manifests>>

Next ==
    \/ \E key \in Keys, deletes \in BOOLEAN : Write(key, deletes)
    \/ Sync
    \/ Seal
    \/ CreateLog
    \/ SyncNewLog
    \/ Flush
    \/ Compact
    \/ SyncTable
    \/ SyncManifest
    \/ SyncNames
    \/ Rename
    \/ SyncRename
    \/ RemoveUnused
    \/ Kill
    \/ PowerFailure
    \/ Recover

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
\* No crash leaves a folder that the tree refuses to open.
AlwaysOpens == step = "recover" => IsWhole

NoSyncedWriteIsLost == promised <= Len(history)

\* The tree has the values of a map to which all of `history` was applied. A recovered history therefore has no hole.
ReadsAreNewest ==
    step = "idle" =>
        LET stored == (tree.logs[1].first..Len(history)) \cup UNION {table.writes : table \in Range(tree.tables)}
            IsLast(i, some) == \A j \in some : j > i => history[j].key # history[i].key
            Values(some) == {i \in some : ~history[i].deletes /\ IsLast(i, some)}
        IN  Values(stored) = Values(1..Len(history))

\* The tree has at most one sealed log, which is not empty, and no sector outlives its file.
NoSpaceLeaks ==
    /\ Len(tree.logs) <= 2
    /\ Len(tree.logs) = 2 => tree.logs[1].first < tree.logs[2].first
    /\ \A s \in cache \cup disk : s[1] \in names \cup durableNames
==============================================================================
