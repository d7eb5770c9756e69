-------------------------------- MODULE MCPbft --------------------------------
(* Pbft for the model checkers: bounds, witnesses and seeded bugs. Batches *)
(* are proposed only for the last number of the window. Replicas are named *)
(* by their seats.                                                         *)
EXTENDS Pbft

CONSTANTS N, LastView, Batches, Checkpoints

MCSeats == {[server |-> s, seat |-> s] : s \in 0..(N - 1)}
MCViews == 1..LastView
MCProposals == [view : 0..LastView, seq : {Window}, digest : Batches]
MCStates == IF Checkpoints THEN {[view |-> 0, seq |-> 1, digest |-> "state"]} ELSE {}

(* A liar's most harmful view change is the one that hides all it knows. *)
MCLies(v) == {[view |-> v, from |-> b, stable |-> 0, prepared |-> {}] : b \in Byzantine}

(* The models of view changes begin when replicas 2 and 3 have prepared x in view 0. With the liar's vote, x can be committed. *)
X == [view |-> 0, seq |-> Window, digest |-> "x"]
Held == [r \in Correct |-> IF r >= 2 THEN {X} ELSE {}]
PreparedInit ==
    /\ view = [r \in Correct |-> 0] /\ changing = [r \in Correct |-> FALSE]
    /\ low = [r \in Correct |-> 0] /\ taken = [r \in Correct |-> 0]
    /\ accepted = [r \in Correct |-> IF r = 1 THEN {} ELSE {X}] /\ prepared = Held
    /\ committed = [r \in Correct |-> {}] /\ changes = {} /\ newViews = {}
    /\ votes = {Vote("Prepare", X, r) : r \in Correct \ {1}} \cup {Vote("Commit", X, r) : r \in {2, 3}}

PreparedSpec == PreparedInit /\ [][Next]_vars

------------------------------------------------------------------------------
(* A scene with a window of one. Replicas 2 and 3 have a stable checkpoint *)
(* after the first batch, which replica 1 has only prepared. Only replica  *)
(* 3 has prepared the second batch, so view 1 may prepare another one.     *)
Batch(v, n, digest) == [view |-> v, seq |-> n, digest |-> digest]
Ahead(ahead, behind) == [r \in Correct |-> IF r >= 2 THEN ahead ELSE behind]

LaggingInit ==
    /\ view = [r \in Correct |-> 0] /\ changing = [r \in Correct |-> FALSE]
    /\ low = Ahead(1, 0) /\ taken = Ahead(1, 0)
    /\ accepted = Ahead({Batch(0, 2, "x")}, {X})
    /\ prepared = [r \in Correct |-> IF r = 3 THEN {Batch(0, 2, "x")} ELSE IF r = 1 THEN {X} ELSE {}]
    /\ committed = Ahead({[seq |-> 1, digest |-> "x"]}, {}) /\ changes = {} /\ newViews = {}
    /\ votes = {Vote("Commit", Batch(0, 2, "x"), 3)}
               \cup {Vote(phase, X, r) : phase \in {"Prepare", "Commit"}, r \in Correct}
               \cup {Vote("Checkpoint", Batch(0, 1, "state"), r) : r \in {2, 3}}
               \cup {Vote("Prepare", Batch(0, 2, "x"), r) : r \in {2, 3}}

Rivals == [view : {1}, seq : 1..2, digest : Batches]

(* The liar claims a checkpoint, or a batch without a certificate, or the name of another replica. *)
Forgeries(v) ==
    MCLies(v) \cup {[view |-> v, from |-> 0, stable |-> n, prepared |-> {}] : n \in 1..2}
              \cup {[view |-> v, from |-> 0, stable |-> 0, prepared |-> {X, Batch(v - 1, 1, "forged")}],
                    [view |-> v, from |-> 2, stable |-> 0, prepared |-> {}]}

Agree(r) == \E p \in Proposals : Propose(r, p) \/ Accept(r, p) \/ Prepare(r, p)
Enter(r) == \E v \in Views : \E V \in Quorums(v) : Cardinality(V) \in {Quorum - 1, Quorum} /\ EnterView(r, v, V, Carried(v, V))

(* Nobody commits or restarts. A replica leaves view 1 only when that view's batch can be committed. *)
MayLeave(r) == IF view[r] = 0 THEN TRUE ELSE ~changing[r] /\ Certified("Commit", Batch(1, 2, "y"))
InTurnNext == \E r \in Correct : Agree(r) \/ Enter(r) \/ (MayLeave(r) /\ view[r] < LastView /\ LeaveView(r, view[r] + 1))
LaggingSpec == LaggingInit /\ [][InTurnNext]_vars

ChangeNext == \E r \in Correct : Agree(r) \/ Enter(r) \/ \E v \in Views : LeaveView(r, v)
ChangeSpec == PreparedInit /\ [][ChangeNext]_vars
OnlyLastView == {LastView}
LastRivals == [view : {LastView}, seq : {1}, digest : Batches]

------------------------------------------------------------------------------
(* Liveness, with a correct primary. *)
TwoBatches == [view : {0}, seq : 1..2, digest : Batches]
TwoStates == [view : {0}, seq : 1..2, digest : {"state"}]

\* Replica 2 takes no part in the agreement, and misses the commits of the first batch.
MissingNext == Next /\ accepted'[2] = {} /\ \A c \in committed'[2] : c.seq # 1
LiveSpec == Init /\ [][MissingNext]_vars /\ WF_vars(MissingNext)

\* The second batch lies beyond the first window, so it needs the first checkpoint.
AllGoOn == <>(\A r \in Correct : taken[r] = 2 /\ low[r] = 2)

LiveChangeSpec == PreparedInit /\ [][ChangeNext]_vars /\ WF_vars(ChangeNext)

NewViewGoesOn == <>(\A r \in Correct : [X EXCEPT !.view = 1] \in prepared[r])

------------------------------------------------------------------------------
(* Witnesses: these must fail. *)

\* A replica that never saw x in view 0 prepares it in view 1.
WitCarried == ~\E r \in Correct : Vote("Prepare", X, r) \notin votes /\ [X EXCEPT !.view = 1] \in prepared[r]

\* A replica has the state after a batch that it never committed.
WitTransferred == ~\E r \in Correct : taken[r] = 1 /\ committed[r] = {}

------------------------------------------------------------------------------
\* Backups take the new primary's word for the pre-prepares.
BugAnyNewView(v, V, O) == TRUE
UncheckedSpec == PreparedInit /\ [][Next \/ \E r \in Correct, V \in Quorums(1) : EnterView(r, 1, V, {})]_vars

\* For the cfg without a name. A bounded model ends somewhere, and TLC would call that a deadlock.
EndlessSpec == Init /\ [][Next \/ UNCHANGED vars]_vars
==============================================================================
