------------------------------ MODULE Coordinator ------------------------------
(***************************************************************************)
(* The coordinator of atomic-commit/coordinator: two-phase commit from one *)
(* process, with a recovery that presumes nothing.                         *)
(*                                                                         *)
(* Presumed abort aborts whatever its log does not know. That is wrong if  *)
(* the operator starts it with the address of another database, or with an *)
(* old copy of its folder. Here both may happen at each start, so a        *)
(* transaction without an entry in the log stays prepared.                 *)
(*                                                                         *)
(* The coordinator calls the databases directly, so there are no messages. *)
(* A database keeps what it has, and only one copy of the folder is open   *)
(* at a time.                                                              *)
(***************************************************************************)
EXTENDS Naturals, Sequences

CONSTANTS
    Resource,      \* the names that the log knows; each is also its right database
    Database,      \* the databases that an address may lead to
    MaxTxns,       \* transactions are numbered from 1 to this
    Capacity,      \* a ledger keeps this many entries
    HasJournal     \* whether the databases answer `has_committed`

None == 0          \* no transaction

VARIABLES
    prepared,      \* for each database, the transactions that hold their locks there
    committed,     \* for each database, the transactions that have taken effect there
    log,           \* for each resource, its ledger in the folder that is in use
    copy,          \* the same in the other copy of the folder
    up,            \* whether the coordinator runs
    address,       \* for each resource, the database that this start has reached
    down,          \* the resources whose latest call has failed
    running,       \* the transaction that has begun and is not decided, or None
    sites          \* for each transaction, its databases; only the properties read this

vars == <<prepared, committed, log, copy, up, address, down, running, sites>>

Txn == 1..MaxTxns
Entry == [txn : Txn, decision : {"none", "commit", "abort"}]
Ledger == [entries : Seq(Entry), lastCommit : Txn \cup {None}]

RightAddress == [r \in Resource |-> r]
Addresses == {a \in [Resource -> Database] : \A r, s \in Resource : a[r] = a[s] => r = s}

TypeOK == /\ prepared \in [Database -> SUBSET Txn]
          /\ committed \in [Database -> SUBSET Txn]
          /\ log \in [Resource -> Ledger]
          /\ copy \in [Resource -> Ledger]
          /\ up \in BOOLEAN
          /\ address \in [Resource -> Database]
          /\ down \subseteq Resource
          /\ running \in Txn \cup {None}
          /\ sites \in Seq(SUBSET Database)

Init == /\ prepared = [d \in Database |-> {}]
        /\ committed = [d \in Database |-> {}]
        /\ log = [r \in Resource |-> [entries |-> <<>>, lastCommit |-> None]]
        /\ copy = log
        /\ up = FALSE
        /\ address = RightAddress
        /\ down = {}
        /\ running = None
        /\ sites = <<>>

Entries(ledger) == {ledger.entries[i] : i \in 1..Len(ledger.entries)}
Knows(r, t) == \E e \in Entries(log[r]) : e.txn = t
HasEntry(r, t, decision) == [txn |-> t, decision |-> decision] \in Entries(log[r])

--------------------------------------------------------------------------------
(* The operator, and failures.                                             *)

Open(a) == /\ ~up
           /\ up' = TRUE
           /\ address' = a
           /\ UNCHANGED <<prepared, committed, log, copy, down, running, sites>>

Crash == /\ up
         /\ up' = FALSE
         /\ address' = RightAddress
         /\ down' = {}
         /\ running' = None
         /\ UNCHANGED <<prepared, committed, log, copy, sites>>

\* A copy from the middle of a transaction looks like a crash, although the original goes on to decide.
MayCopy == running = None

CopyFolder == /\ MayCopy
              /\ copy' = log
              /\ UNCHANGED <<prepared, committed, log, up, address, down, running, sites>>

UseOtherFolder == /\ ~up
                  /\ log' = copy
                  /\ copy' = log
                  /\ UNCHANGED <<prepared, committed, up, address, down, running, sites>>

\* A call fails. If it has taken effect all the same, that was a step of its own.
Fail(r) == /\ up
           /\ down' = down \cup {r}
           /\ UNCHANGED <<prepared, committed, log, copy, up, address, running, sites>>

\* `in_doubt` succeeds.
Connect(r) == /\ up
              /\ down' = down \ {r}
              /\ UNCHANGED <<prepared, committed, log, copy, up, address, running, sites>>

--------------------------------------------------------------------------------
(* A transaction. The log has it before any database does, and has its     *)
(* decision before any database hears that.                                *)

LacksCommit(r) == /\ HasJournal
                  /\ log[r].lastCommit # None
                  /\ log[r].lastCommit \notin committed[address[r]]

IsRecovered(r) == /\ r \notin down
                  /\ prepared[address[r]] = {}
                  /\ ~LacksCommit(r)

\* Only a new entry evicts an old one.
WithEntry(ledger, t) ==
    LET kept == IF Len(ledger.entries) < Capacity THEN ledger.entries ELSE Tail(ledger.entries)
    IN  [ledger EXCEPT !.entries = Append(kept, [txn |-> t, decision |-> "none"])]

\* Two copies of a folder never give the same name to a transaction, because each start adds a random number.
Begin(participants) ==
    /\ up
    /\ running = None
    /\ Len(sites) < MaxTxns
    /\ \A r \in participants : IsRecovered(r)
    /\ running' = Len(sites) + 1
    /\ log' = [r \in Resource |-> IF r \in participants THEN WithEntry(log[r], running') ELSE log[r]]
    /\ sites' = Append(sites, {address[r] : r \in participants})
    /\ UNCHANGED <<prepared, committed, copy, up, address, down>>

\* A database that refuses takes no step.
Prepare(r, t) == /\ t = running
                 /\ Knows(r, t)
                 /\ prepared' = [prepared EXCEPT ![address[r]] = @ \cup {t}]
                 /\ UNCHANGED <<committed, log, copy, up, address, down, running, sites>>

WithDecision(ledger, decision) ==
    [entries    |-> [ledger.entries EXCEPT ![Len(ledger.entries)].decision = decision],
     lastCommit |-> IF decision = "commit" THEN running ELSE ledger.lastCommit]

AllVotedYes == \A r \in Resource : Knows(r, running) => running \in prepared[address[r]]

Decide(decision) ==
    /\ running # None
    /\ decision = "commit" => AllVotedYes
    /\ log' = [r \in Resource |-> IF Knows(r, running) THEN WithDecision(log[r], decision) ELSE log[r]]
    /\ running' = None
    /\ UNCHANGED <<prepared, committed, copy, up, address, down, sites>>

--------------------------------------------------------------------------------
(* The second phase and recovery follow the same rules.                    *)

MayFinish(r, t) == up /\ running = None /\ t \in prepared[address[r]]

Commit(r, t) == /\ MayFinish(r, t)
                /\ HasEntry(r, t, "commit")
                /\ prepared' = [prepared EXCEPT ![address[r]] = @ \ {t}]
                /\ committed' = [committed EXCEPT ![address[r]] = @ \cup {t}]
                /\ UNCHANGED <<log, copy, up, address, down, running, sites>>

\* A participant that can be asked shows up a copy that was made against the rule of `MayCopy`.
IsSeenCommitted(t) ==
    HasJournal /\ \E r \in Resource \ down : Knows(r, t) /\ t \in committed[address[r]]

ProvesAbort(r, t) == \/ HasEntry(r, t, "abort")
                     \/ HasEntry(r, t, "none") /\ ~IsSeenCommitted(t)

Abort(r, t) == /\ MayFinish(r, t)
               /\ ProvesAbort(r, t)
               /\ prepared' = [prepared EXCEPT ![address[r]] = @ \ {t}]
               /\ UNCHANGED <<committed, log, copy, up, address, down, running, sites>>

Next == \/ \E a \in Addresses : Open(a)
        \/ Crash
        \/ CopyFolder
        \/ UseOtherFolder
        \/ \E r \in Resource : Fail(r) \/ Connect(r)
        \/ \E participants \in SUBSET Resource \ {{}} : Begin(participants)
        \/ \E decision \in {"commit", "abort"} : Decide(decision)
        \/ \E r \in Resource, t \in Txn : Prepare(r, t) \/ Commit(r, t) \/ Abort(r, t)

Spec == Init /\ [][Next]_vars

--------------------------------------------------------------------------------
CanCommitEverywhere(t) == \A d \in sites[t] : t \in prepared[d] \cup committed[d]

(* A transaction that has taken effect somewhere is aborted nowhere. *)
Atomicity == \A d \in Database : \A t \in committed[d] : CanCommitEverywhere(t)

(* Nor is one whose commit was logged, which is what its caller is told. *)
DecisionsHold ==
    \A r \in Resource : \A e \in Entries(log[r]) : e.decision = "commit" => CanCommitEverywhere(e.txn)

(* With the right addresses and one folder, no transaction needs an        *)
(* operator, however small the ledgers are.                                *)
NothingIsForgotten == \A r \in Resource : \A t \in prepared[r] : Knows(r, t)

(* With journals, a wrong address does not scatter a resource's commits.   *)
CommitsStayTogether ==
    [][\A r \in Resource :
          (running # None /\ log[r].lastCommit \notin {None, log'[r].lastCommit})
              => log[r].lastCommit \in committed[address[r]]]_vars
================================================================================
