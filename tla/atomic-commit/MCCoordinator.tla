----------------------------- MODULE MCCoordinator -----------------------------
(* Coordinator for the model checkers: bounds, witnesses and seeded bugs. *)
EXTENDS Coordinator

OnlyRightAddress == {RightAddress}
Nothing == FALSE
NeverFails(r) == FALSE

Databases == <<prepared, committed>>

\* These rules say when each variable may change.
StepsAreInOrder ==
    [][/\ Databases' # Databases => up
       /\ down' # down => up
       /\ running' # running => running = None \/ running' = None
       /\ running' \notin {None, running} => sites'[running'] # {} /\ sites'[running'] \cap {address[r] : r \in down} = {}
       /\ copy' # copy => copy' = log
       /\ (log' # log /\ running' = running) => ~up /\ copy' = log
       /\ \A d \in Database : /\ prepared'[d] \ prepared[d] \subseteq {running}
                              /\ committed'[d] \ committed[d] \subseteq prepared[d] \ prepared'[d]
                              /\ prepared[d] \ prepared'[d] # {} => running = None]_vars

\* A stopped coordinator remembers nothing, and no two resources share a database.
StartsAfresh == /\ ~up => address = RightAddress /\ down = {}
                /\ \A r, s \in Resource : address[r] = address[s] => r = s

\* A ledger expects only a commit at its database.
ExpectsOnlyCommits == \A r \in Resource : \A e \in Entries(log[r]) : e.decision = "abort" => log[r].lastCommit # e.txn

\* Whatever is prepared can be finished, if the ledger has it.
CanFinish == \A r \in Resource : \A t \in prepared[address[r]] :
                (up /\ running = None /\ Knows(r, t)) => ENABLED <<Commit(r, t) \/ Abort(r, t)>>_prepared

\* A start finds a prepared transaction that its log does not have.
WitInDoubt == ~(up /\ \E r \in Resource : \E t \in prepared[address[r]] : ~Knows(r, t))

\* A start finds a database that lacks the resource's latest commit, and has nothing to finish.
WitLostCommit == ~(up /\ \E r \in Resource : LacksCommit(r) /\ prepared[address[r]] = {})

\* A copy has the entries of its original.
WitCopied == ~(copy = log /\ \E r \in Resource : log[r].entries # <<>>)

\* A resource that has committed two transactions is reached again after a failed call.
WitGoesOn == [][~(up' /\ \E r \in down \ down' : committed[r] = {1, 2})]_vars

--------------------------------------------------------------------------------
\* Recovery aborts all that the log does not show as committed.
BugPresumesAbort(r, t) == ~HasEntry(r, t, "commit")

\* The operator copies the folder at any moment.
BugCopiesAnyTime == TRUE
================================================================================
