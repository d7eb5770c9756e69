--------------------------------- MODULE Pbft ---------------------------------
(***************************************************************************)
(* PBFT (Castro & Liskov 1999), as the correct replicas of                 *)
(* subjects/byzantine/src/pbft run it. Each action writes one record.      *)
(*                                                                         *)
(* Liars take no steps. All that they could sign counts as sent from the   *)
(* start, and they cannot sign for others. A sent message may reach        *)
(* anybody at any later time, so retransmission needs no action. A batch   *)
(* is known by its digest. Requests, replies and timers are left out.      *)
(***************************************************************************)
EXTENDS Naturals, FiniteSets

CONSTANTS
    Seats,      \* the replicas, each as [server, seat], with seats from 0
    Byzantine,  \* the replicas that lie
    Quorum,     \* the size of a quorum
    Window,     \* the distance between the water marks
    Null        \* the digest of the null request

Replica == {s.server : s \in Seats}
Correct == Replica \ Byzantine
Primary(v) == (CHOOSE s \in Seats : s.seat = v % Cardinality(Seats)).server

VARIABLES
    view,       \* view[r]
    changing,   \* changing[r]: r has asked for view[r], and has not entered it
    low,        \* low[r]: the number of its stable checkpoint
    taken,      \* taken[r]: the number of the latest checkpoint whose state it has
    accepted,   \* accepted[r]: its pre-prepares of the current view, each [view, seq, digest]
    prepared,   \* prepared[r]: for each number above low[r], what it has prepared in the highest view
    committed,  \* committed[r]: all that it has committed, each [seq, digest]
    votes,      \* the prepares, commits and checkpoints that correct replicas have signed
    changes,    \* their view changes
    newViews    \* their new views

vars == <<view, changing, low, taken, accepted, prepared, committed, votes, changes, newViews>>

Init == /\ view = [r \in Correct |-> 0]
        /\ changing = [r \in Correct |-> FALSE]
        /\ low = [r \in Correct |-> 0]
        /\ taken = [r \in Correct |-> 0]
        /\ accepted = [r \in Correct |-> {}]
        /\ prepared = [r \in Correct |-> {}]
        /\ committed = [r \in Correct |-> {}]
        /\ votes = {} /\ changes = {} /\ newViews = {}

Max(S) == CHOOSE m \in S : \A k \in S : k <= m
Above(S, n) == {p \in S : p.seq > n}

Vote(phase, p, r) == [phase |-> phase, view |-> p.view, seq |-> p.seq, digest |-> p.digest, from |-> r]
Signed(phase, p, r) == r \in Byzantine \/ Vote(phase, p, r) \in votes
Certified(phase, p) == Cardinality({r \in Replica : Signed(phase, p, r)}) >= Quorum

InWindow(r, n) == low[r] < n /\ n <= low[r] + Window
IsIn(r, v) == view[r] = v /\ ~changing[r]

------------------------------------------------------------------------------
(* Normal case (section 4.2). The primary's pre-prepare is its prepare.    *)

TakeUp(r, p) ==
    /\ IsIn(r, p.view) /\ InWindow(r, p.seq)
    /\ \A q \in accepted[r] : q.seq # p.seq
    /\ accepted' = [accepted EXCEPT ![r] = @ \cup {p}]
    /\ votes' = votes \cup {Vote("Prepare", p, r)}
    /\ UNCHANGED <<view, changing, low, taken, prepared, committed, changes, newViews>>

Propose(r, p) == r = Primary(p.view) /\ TakeUp(r, p)

Accept(r, p) == r # Primary(p.view) /\ Signed("Prepare", p, Primary(p.view)) /\ TakeUp(r, p)

Prepare(r, p) ==
    /\ IsIn(r, p.view) /\ p \in accepted[r] /\ p \notin prepared[r]
    /\ Certified("Prepare", p)
    /\ prepared' = [prepared EXCEPT ![r] = {q \in @ : q.seq # p.seq} \cup {p}]
    /\ votes' = votes \cup {Vote("Commit", p, r)}
    /\ UNCHANGED <<view, changing, low, taken, accepted, committed, changes, newViews>>

(* A quorum of commits convinces a replica in any view. *)
Commit(r, p) ==
    /\ InWindow(r, p.seq) /\ \A c \in committed[r] : c.seq # p.seq
    /\ Certified("Commit", p)
    /\ committed' = [committed EXCEPT ![r] = @ \cup {[seq |-> p.seq, digest |-> p.digest]}]
    /\ UNCHANGED <<view, changing, low, taken, accepted, prepared, votes, changes, newViews>>

------------------------------------------------------------------------------
(* Checkpoints (section 4.3). Here p has view 0 and the digest of a state. *)

Checkpoint(r, p) ==
    /\ p.seq > taken[r]
    /\ \A n \in (taken[r] + 1)..p.seq : \E c \in committed[r] : c.seq = n
    /\ taken' = [taken EXCEPT ![r] = p.seq]
    /\ votes' = votes \cup {Vote("Checkpoint", p, r)}
    /\ UNCHANGED <<view, changing, low, accepted, prepared, committed, changes, newViews>>

Stabilize(r, p) ==
    /\ p.seq > low[r] /\ Certified("Checkpoint", p)
    /\ low' = [low EXCEPT ![r] = p.seq]
    /\ accepted' = [accepted EXCEPT ![r] = Above(@, p.seq)]
    /\ prepared' = [prepared EXCEPT ![r] = Above(@, p.seq)]
    /\ UNCHANGED <<view, changing, taken, committed, votes, changes, newViews>>

Install(r, p) ==
    /\ p.seq = low[r] /\ p.seq > taken[r] /\ Certified("Checkpoint", p)
    /\ taken' = [taken EXCEPT ![r] = p.seq]
    /\ UNCHANGED <<view, changing, low, accepted, prepared, committed, votes, changes, newViews>>

------------------------------------------------------------------------------
(* View changes (section 4.4). *)

Change(r, v) == [view |-> v, from |-> r, stable |-> low[r], prepared |-> prepared[r]]

LeaveView(r, v) ==
    /\ v > view[r]
    /\ view' = [view EXCEPT ![r] = v]
    /\ changing' = [changing EXCEPT ![r] = TRUE]
    /\ accepted' = [accepted EXCEPT ![r] = {}]
    /\ changes' = changes \cup {Change(r, v)}
    /\ UNCHANGED <<low, taken, prepared, committed, votes, newViews>>

(* All else is on the disk. The view change is signed anew, and its checkpoint may be a later one. *)
Restart(r) ==
    /\ changes' = IF changing[r] THEN changes \cup {Change(r, view[r])} ELSE changes
    /\ UNCHANGED <<view, changing, low, taken, accepted, prepared, committed, votes, newViews>>

IsStable(n) == n = 0 \/ \E m \in votes : m.phase = "Checkpoint" /\ m.seq = n /\ Certified("Checkpoint", m)

(* A liar may leave out what it likes, but cannot make up a certificate. *)
IsValid(c) ==
    \/ c \in changes
    \/ /\ c.from \in Byzantine /\ IsStable(c.stable)
       /\ \A p \in c.prepared : /\ p.view < c.view /\ c.stable < p.seq /\ p.seq <= c.stable + Window
                                /\ Certified("Prepare", p)

Start(V) == Max({c.stable : c \in V})

(* The pre-prepares of view v: for each number what was prepared in the highest view, or else the null request. *)
Carried(v, V) ==
    LET P == UNION {c.prepared : c \in V}
        At(n) == {p \in P : p.seq = n}
        Digest(n) == IF At(n) = {} THEN Null ELSE (CHOOSE p \in At(n) : \A q \in At(n) : q.view <= p.view).digest
    IN  {[view |-> v, seq |-> n, digest |-> Digest(n)] : n \in (Start(V) + 1)..Max({0} \cup {p.seq : p \in P})}

Follows(v, V, O) == O = Carried(v, V)

EnterView(r, v, V, O) ==
    LET h == Max({low[r], Start(V)})
        new == [view |-> v, start |-> Start(V), carried |-> O]
    IN  /\ v > view[r] \/ (v = view[r] /\ changing[r])
        /\ Cardinality({c.from : c \in V}) >= Quorum
        /\ \A c \in V : c.view = v /\ IsValid(c)
        /\ Follows(v, V, O)
        /\ r = Primary(v) \/ Primary(v) \in Byzantine \/ new \in newViews
        /\ view' = [view EXCEPT ![r] = v]
        /\ changing' = [changing EXCEPT ![r] = FALSE]
        /\ low' = [low EXCEPT ![r] = h]
        /\ accepted' = [accepted EXCEPT ![r] = Above(O, h)]
        /\ prepared' = [prepared EXCEPT ![r] = Above(@, h)]
        /\ votes' = votes \cup {Vote("Prepare", p, r) : p \in IF r = Primary(v) THEN O ELSE Above(O, h)}
        /\ newViews' = IF r = Primary(v) THEN newViews \cup {new} ELSE newViews
        /\ UNCHANGED <<taken, committed, changes>>

------------------------------------------------------------------------------
(* A model replaces these sets by finite ones. *)
Views == Nat
Proposals == {}
States == {}
Lies(v) == {}

Quorums(v) == SUBSET ({c \in changes : c.view = v} \cup Lies(v))

Next == \E r \in Correct :
    \/ \E p \in Proposals : Propose(r, p) \/ Accept(r, p) \/ Prepare(r, p) \/ Commit(r, p)
    \/ \E p \in States : Checkpoint(r, p) \/ Stabilize(r, p) \/ Install(r, p)
    \/ \E v \in Views : LeaveView(r, v) \/ \E V \in Quorums(v) : EnterView(r, v, V, Carried(v, V))
    \/ Restart(r)

Spec == Init /\ [][Next]_vars

------------------------------------------------------------------------------
Agreement == \A r, s \in Correct : \A c \in committed[r], d \in committed[s] : c.seq = d.seq => c = d

OneBatchPerViewAndNumber ==
    \A r, s \in Correct : \A p \in prepared[r], q \in prepared[s] : (p.view = q.view /\ p.seq = q.seq) => p = q

(* This speaks of all that any replica could commit, also if none has. *)
CommitsSurviveViewChanges ==
    \A m \in votes : (m.phase = "Commit" /\ Certified("Commit", m)) =>
        \A r \in Correct : \A p \in accepted[r] : (p.seq = m.seq /\ p.view > m.view) => p.digest = m.digest

(* A log is cut only where a correct replica has the state. *)
StableStatesExist == \A r \in Correct : \E s \in Correct : taken[s] >= low[r]

(* A log has only what lies between the water marks, and pre-prepares only of the view that its replica is in. *)
LogsAreCurrent ==
    \A r \in Correct : /\ \A p \in accepted[r] \cup prepared[r] : low[r] < p.seq /\ p.seq <= low[r] + Window
                       /\ \A p \in accepted[r] : p.view = view[r] /\ ~changing[r]
                       /\ \A p, q \in prepared[r] : p.seq = q.seq => p = q

(* A prepare follows the pre-prepare of the primary, and a commit follows the same replica's prepare. *)
PhasesAreInOrder ==
    \A m \in votes :
        /\ m.phase = "Commit" => [m EXCEPT !.phase = "Prepare"] \in votes
        /\ m.phase = "Prepare" => \A s \in Seats :
               (s.seat = m.view % Cardinality(Seats) /\ s.server \in Correct) => [m EXCEPT !.from = s.server] \in votes

NoDoubleVote == \A m \in votes : \A n \in votes : (n.seq = m.seq /\ n = [m EXCEPT !.digest = n.digest]) => n = m

(* A state is the result of batches that were committed. *)
StatesAreCommitted == \A r \in Correct : \A n \in 1..taken[r] : \E s \in Correct : \E c \in committed[s] : c.seq = n

(* A replica never goes back: not to an earlier view or checkpoint, and not to the change to a view that it has entered. *)
NoStepBack ==
    [][\A r \in Correct : /\ view'[r] >= view[r] /\ low'[r] >= low[r] /\ taken'[r] >= taken[r]
                          /\ (view'[r] = view[r] /\ ~changing[r]) => ~changing'[r]]_vars

(* A replica that has asked for a view votes no more in an earlier one. *)
ViewChangesAreFinal ==
    [][\A m \in votes' \ votes : m.phase # "Checkpoint" => \A c \in changes : c.from = m.from => c.view <= m.view]_vars
==============================================================================
