----------------------------- MODULE MCCraqTours -----------------------------
(***************************************************************************)
(* The facts that the reads of CRAQ rest on, and tours that check them.    *)
(* MCChainTours explains what a tour is.                                   *)
(***************************************************************************)
EXTENDS MCCraqBounds

\* The version that the tail tells a read is at least as new as all that was answered or returned before the read came.
ToldIsFresh == \A r \in reads : r.stage = "told" => r.floor <= r.told

\* A read that its client sends again waits only once.
ReadsWaitOnce == \A r, q \in reads : r.id = q.id => r = q

\* In the eventual mode no read waits for another server.
EventualNeverWaits == Eventual => reads = {}

\* Only the members of a chain that is long enough take a read or work on one, and each works on its own reads alone.
MembersRead ==
    [][epoch' = epoch /\ reads' \ reads # {} =>
            \E s \in Server : /\ \A r \in reads' \ reads : r.server = s
                              /\ s \in Chain!Range(Chain!Mine(s).chain) /\ Len(Chain!Mine(s).chain) >= Least]_vars

Rank(stage) == CHOOSE i \in 1..5 : <<"waits", "asked", "confirmed", "querying", "told">>[i] = stage

\* Within an epoch a read skips no stage and repeats none, so it asks the master once, and the tail only after that.
StagesAreInOrder ==
    [][epoch' = epoch => \A r \in reads, q \in reads' : r.id = q.id => Rank(q.stage) - Rank(r.stage) \in {0, 1}]_vars

\* No read joins a question that is under way, since the master or the tail may have answered it before the read came.
QuestionsAreClosed ==
    [][\A s \in Server, stage \in {"asked", "querying"} :
            Of(s, stage) # {} => \A r \in reads' \ reads : ~(r.server = s /\ r.stage = stage)]_vars

\* A clean version stays clean, and a version that was returned is never forgotten.
VersionsGoForward ==
    [][/\ \A s \in Server : Chain!IsMember(s) => acked[s] <= acked'[s]
       /\ \A v \in seen : \E w \in seen' : w.key = v.key /\ v.version <= w.version]_vars

------------------------------------------------------------------------------
ThreeWrites == {x1, x2, y1}

AnyRead ==
    \E s \in Server :
        \/ \E key \in Key : AskRead(s, 1, key) \/ AnswerAnyhow(s, key)
        \/ AskMaster(s) \/ Confirm(s)
        \/ \E ids \in SUBSET {r.id : r \in reads} : AskTail(s, ids) \/ AnswerReads(s, ids)
        \/ \E t \in Server : TellVersion(t, s)
        \/ \E n \in 0..Cardinality(Call) : HandleAck(s, n)

\* The run ends after this step.
Stray == spent.cue # 0 /\ AnyRead /\ spent' = Nothing

Opens == Init /\ spent = [Nothing EXCEPT !.cue = 1]

(***************************************************************************)
(* Two servers have reads of two objects at once.                          *)
(***************************************************************************)
DirtyNext ==
    \* The tail answers a write of y, and has the first of two writes of x. Reads of x come before either is answered.
    \/ Cue(1) /\ Chain!ClientRequest(s1, y1) /\ UNCHANGED craq
    \/ Cue(2) /\ Chain!ClientRequest(s1, x1) /\ UNCHANGED craq
    \/ Cue(3) /\ Chain!ClientRequest(s1, x2) /\ UNCHANGED craq
    \/ Cue(4) /\ Chain!SendUpdate(s1, 3) /\ UNCHANGED craq
    \/ Cue(5) /\ Chain!HandleUpdate(s2, 2) /\ UNCHANGED craq
    \/ Cue(6) /\ Chain!Commit(s2, 1) /\ UNCHANGED craq
    \/ Cue(7) /\ AskRead(s1, 1, "x")
    \/ Cue(8) /\ AskRead(s2, 2, "x")
    \/ Cue(9) /\ AskMaster(s1)
    \/ Cue(10) /\ AskMaster(s2)
    \* A read of y waits for the next question.
    \/ Cue(11) /\ AskRead(s1, 3, "y")
    \/ Cue(12) /\ Confirm(s1)
    \/ Cue(13) /\ AskMaster(s1)
    \/ Cue(14) /\ Confirm(s1)
    \/ Cue(15) /\ Confirm(s2)
    \/ Cue(16) /\ AskTail(s1, {1})
    \/ Cue(17) /\ AskTail(s2, {2})
    \* y becomes clean at the head, while x stays dirty.
    \/ Cue(18) /\ Chain!SendAck(s2) /\ UNCHANGED craq
    \/ Cue(19) /\ HandleAck(s1, 1)
    \/ Cue(20) /\ Chain!Commit(s2, 2) /\ UNCHANGED craq
    \/ Cue(21) /\ AnswerReads(s1, {3})
    \* The head learns of the first write of x from the tail's answer alone.
    \/ Cue(22) /\ TellVersion(s2, s1)
    \/ Cue(23) /\ HandleAck(s1, 2)
    \/ Cue(24) /\ AnswerReads(s1, {1})
    \/ Cue(25) /\ Chain!HandleUpdate(s2, 3) /\ UNCHANGED craq
    \/ Cue(26) /\ Chain!Commit(s2, 3) /\ UNCHANGED craq
    \/ Cue(27) /\ TellVersion(s2, s2)
    \/ Cue(28) /\ AnswerReads(s2, {2})

DirtyScript == Opens /\ [][DirtyNext]_mcvars
DirtyTour   == Opens /\ [][DirtyNext \/ Stray]_mcvars

\* All reads are answered, and the last write of each object was returned.
WitAllRead == ~(reads = {} /\ Seen("y") = 1 /\ Seen("x") = 3)

(***************************************************************************)
(* The tail of three servers is taken for dead, and still gets a read.     *)
(***************************************************************************)
OldTailNext ==
    \* s3 answers a write, and is taken for dead before the others learn of the answer.
    \/ Cue(1) /\ Chain!ClientRequest(s1, x1) /\ UNCHANGED craq
    \/ Cue(2) /\ Chain!SendUpdate(s1, 1) /\ UNCHANGED craq
    \/ Cue(3) /\ Chain!HandleUpdate(s2, 1) /\ UNCHANGED craq
    \/ Cue(4) /\ Chain!SendUpdate(s2, 1) /\ UNCHANGED craq
    \/ Cue(5) /\ Chain!HandleUpdate(s3, 1) /\ UNCHANGED craq
    \/ Cue(6) /\ Chain!Commit(s3, 1) /\ UNCHANGED craq
    \/ Cue(7) /\ Chain!Exclude({s3}) /\ UNCHANGED craq
    \/ Cue(8) /\ Chain!Configure(s1, 2) /\ UNCHANGED craq
    \/ Cue(9) /\ Chain!Configure(s2, 2) /\ UNCHANGED craq
    \* A read at the head waits until the new tail has settled.
    \/ Cue(10) /\ AskRead(s1, 1, "x")
    \/ Cue(11) /\ AskMaster(s1)
    \/ Cue(12) /\ Confirm(s1)
    \/ Cue(13) /\ AskTail(s1, {1})
    \/ Cue(14) /\ Chain!Commit(s2, 1) /\ UNCHANGED craq
    \/ Cue(15) /\ TellVersion(s2, s1)
    \/ Cue(16) /\ HandleAck(s1, 1)
    \/ Cue(17) /\ AnswerReads(s1, {1})
    \* s3 misses a second write. x looks clean there, and a read of it must never be answered.
    \/ Cue(18) /\ Chain!ClientRequest(s1, x2) /\ UNCHANGED craq
    \/ Cue(19) /\ Chain!SendUpdate(s1, 2) /\ UNCHANGED craq
    \/ Cue(20) /\ Chain!HandleUpdate(s2, 2) /\ UNCHANGED craq
    \/ Cue(21) /\ Chain!Commit(s2, 2) /\ UNCHANGED craq
    \/ Cue(22) /\ AskRead(s3, 2, "x")
    \/ Cue(23) /\ AskMaster(s3)
    \/ Cue(24) /\ Chain!Configure(s3, 2) /\ UNCHANGED craq
    \* The head asks the tail again, and the chain becomes too short.
    \/ Cue(25) /\ AskRead(s1, 1, "x")
    \/ Cue(26) /\ AskMaster(s1)
    \/ Cue(27) /\ Confirm(s1)
    \/ Cue(28) /\ AskTail(s1, {1})
    \/ Cue(29) /\ Chain!Exclude({s2}) /\ UNCHANGED craq
    \/ Cue(30) /\ Chain!Configure(s1, 3) /\ UNCHANGED craq

OldTailTour == Opens /\ [][OldTailNext \/ Stray]_mcvars

(***************************************************************************)
(* The eventual mode                                                       *)
(***************************************************************************)
\* While the chain stays as it is, clients that read at the head alone never go back in time.
AtHeadSpec == MCInit /\ [][MCNext /\ (spent'.read > spent.read => MCAnswerAnyhow(s1) \/ MCAskRead(s1))]_mcvars

\* A client that reads at any server may.
WitGoesBack == ~stale
==============================================================================
