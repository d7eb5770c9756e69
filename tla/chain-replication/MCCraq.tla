------------------------------- MODULE MCCraq --------------------------------
(***************************************************************************)
(* The default model of CRAQ, which catches the bugs of a lecture on its   *)
(* reads. MCChainReplication does so for the updates, and MCCraqBounds has *)
(* the bounds, witnesses and seeded bugs of the other models.              *)
(*                                                                         *)
(* The model is a union of scenes, which all begin with Init and take only *)
(* steps of the spec. Each follows a script, and may leave it at any       *)
(* point: for any step and then a step of a read, or for one whole read of *)
(* any object at any server.                                               *)
(***************************************************************************)
EXTENDS MCCraqTours

ChainCue(n, step) == Cue(n) /\ step /\ UNCHANGED craq

\* Two cues from n on: s passes the first updates of its history on to its successor.
Passes(n, s, upTo) == \/ ChainCue(n, Chain!SendUpdate(s, upTo))
                      \/ ChainCue(n + 1, Chain!HandleUpdate(Chain!Successor(s), upTo))

\* Two cues from n on: s tells its predecessor how far the tail is.
Acknowledges(n, s) == \/ ChainCue(n, Chain!SendAck(s))
                      \/ Cue(n + 1) /\ HandleAck(Chain!Predecessor(s), acked[s])

\* Three cues from n on: s is asked for a read, and the master confirms it.
IsAsked(n, s, id, key) == \/ Cue(n) /\ AskRead(s, id, key)
                          \/ Cue(n + 1) /\ AskMaster(s)
                          \/ Cue(n + 2) /\ Confirm(s)

\* Writes of two objects go down the chain and their acknowledgements go up, so each object is dirty and clean at each server.
TwoObjectsScript ==
    \/ ChainCue(1, Chain!ClientRequest(s1, x1))
    \/ ChainCue(2, Chain!ClientRequest(s1, y1))
    \/ Passes(3, s1, 2)
    \/ Passes(5, s2, 2)
    \/ ChainCue(7, Chain!Commit(s3, 1))
    \/ Acknowledges(8, s3)
    \/ Acknowledges(10, s2)
    \/ ChainCue(12, Chain!Commit(s3, 2))
    \* The head has reads of a clean and a dirty object at once. Then x becomes dirty again.
    \/ IsAsked(13, s1, 2, "x")
    \/ IsAsked(16, s1, 3, "y")
    \/ Cue(19) /\ AskTail(s1, {3})
    \/ ChainCue(20, Chain!ClientRequest(s1, x2))
    \/ Passes(21, s1, 3)
    \/ Cue(23) /\ TellVersion(s3, s1)
    \/ Cue(24) /\ HandleAck(s1, 2)
    \/ Cue(25) /\ AnswerReads(s1, {3})
    \* The tail answers the last write, while its earlier word to the head is still under way.
    \/ Passes(26, s2, 3)
    \/ ChainCue(28, Chain!Commit(s3, 3))
    \/ Cue(29) /\ AskTail(s1, {2})
    \/ Cue(30) /\ TellVersion(s3, s1)
    \/ Cue(31) /\ HandleAck(s1, 3)
    \/ Cue(32) /\ AnswerReads(s1, {2})

\* The middle is taken for dead and misses a write. It joins again, and becomes the tail.
RejoinScript ==
    \/ ChainCue(1, Chain!Exclude({s2}))
    \/ ChainCue(2, Chain!Configure(s1, 2))
    \/ ChainCue(3, Chain!Configure(s3, 2))
    \/ ChainCue(4, Chain!ClientRequest(s1, x1))
    \/ Passes(5, s1, 1)
    \/ ChainCue(7, Chain!Commit(s3, 1))
    \/ ChainCue(8, Chain!Admit(s2))
    \/ ChainCue(9, Chain!Configure(s1, 3))
    \/ ChainCue(10, Chain!Configure(s2, 3))
    \/ ChainCue(11, Chain!Configure(s3, 3))
    \/ ChainCue(12, Chain!SendState(s3))
    \/ ChainCue(13, Chain!HandleState(s2, 1, 1))
    \/ ChainCue(14, Chain!SendAck(s2))
    \/ ChainCue(15, Chain!HandOver(s3))
    \* A second write is answered by the old tail, and the new one does not know that yet.
    \/ ChainCue(16, Chain!ClientRequest(s1, x2))
    \/ Passes(17, s1, 2)
    \/ Passes(19, s3, 2)
    \/ ChainCue(21, Chain!SendAck(s2))
    \/ ChainCue(22, Chain!LearnHas(s3, 2))
    \/ ChainCue(23, Chain!Commit(s3, 2))
    \/ ChainCue(24, Chain!SendJoined(s3))
    \/ ChainCue(25, Chain!Promote)
    \/ ChainCue(26, Chain!Configure(s1, 4))
    \/ ChainCue(27, Chain!Configure(s2, 4))
    \/ ChainCue(28, Chain!Commit(s2, 2))

------------------------------------------------------------------------------
\* The field `scene` stands beside the cue and the budgets, and names the part of the model that a behaviour is in.
In(scene)     == spent.scene = scene
Enters(scene) == spent' = [scene |-> scene] @@ Nothing

Strays == \/ spent.cue > 0 /\ Enters("one step astray")
          \/ In("one step astray") /\ Enters("two steps astray")

\* No script uses the number 0 for a read.
BeginsRead(s) == spent.cue > 0 /\ Enters("a read") /\ \E key \in Key : AskRead(s, 0, key)

GoesOnReading(s) ==
    /\ In("a read") /\ Free
    /\ \E r \in reads : r.id = 0 /\ r.server = s
    /\ \/ AskMaster(s) \/ Confirm(s) \/ AskTail(s, {0}) \/ AnswerReads(s, {0})
       \/ \E t \in Server : TellVersion(t, s)
       \/ \E n \in 1..Len(hist[s]) : HandleAck(s, n)

LectureInit == Init /\ \E scene \in {"two objects", "old tail", "rejoin"} : spent = [scene |-> scene, cue |-> 1] @@ Nothing

------------------------------------------------------------------------------
(* A counterexample names its steps after the definitions below. In a      *)
(* script, `spent.cue` is the number of the next line.                     *)

InTwoObjects == In("two objects") /\ TwoObjectsScript
InOldTail    == In("old tail") /\ OldTailNext
InRejoin     == In("rejoin") /\ RejoinScript

StrayAskRead(s)      == Strays /\ \E id \in 1..2, key \in Key : AskRead(s, id, key) /\ vars' # vars
StrayAnswerAnyhow(s) == Strays /\ \E key \in Key : AnswerAnyhow(s, key) /\ vars' # vars
StrayAskMaster(s)    == Strays /\ AskMaster(s) /\ vars' # vars
StrayConfirm(s)      == Strays /\ Confirm(s) /\ vars' # vars
StrayAskTail(s)      == Strays /\ \E ids \in SUBSET {r.id : r \in reads} : AskTail(s, ids) /\ vars' # vars
StrayTellVersion(s)  == Strays /\ \E t \in Server : TellVersion(s, t) /\ vars' # vars
StrayHandleAck(s)    == Strays /\ \E n \in 0..Cardinality(Call) : HandleAck(s, n) /\ vars' # vars
StrayAnswerReads(s)  == Strays /\ \E ids \in SUBSET {r.id : r \in reads} : AnswerReads(s, ids) /\ vars' # vars

StrayChainStep == spent.cue > 0 /\ Strays /\ ChainNext /\ vars' # vars

\* This finds an action that somebody adds to the spec's Next. Its reads have names, which cannot be compared with numbers.
StrayAnyStep == spent.cue > 0 /\ reads = {} /\ Enters("two steps astray") /\ Next /\ vars' # vars

LectureNext ==
    \/ InTwoObjects \/ InOldTail \/ InRejoin \/ StrayChainStep
    \/ \E s \in Server :
        \/ StrayAskRead(s) \/ StrayAnswerAnyhow(s) \/ StrayAskMaster(s) \/ StrayConfirm(s) \/ StrayAskTail(s)
        \/ StrayTellVersion(s) \/ StrayHandleAck(s) \/ StrayAnswerReads(s)
        \/ BeginsRead(s) \/ GoesOnReading(s)
    \/ StrayAnyStep

\* Each scene ends somewhere, and without the stuttering step TLC would call that a deadlock.
LectureSpec == LectureInit /\ [][LectureNext \/ UNCHANGED mcvars]_mcvars
==============================================================================
