------------------------- MODULE MCChainReplication --------------------------
(***************************************************************************)
(* The default model of chain replication, which catches the bugs of a     *)
(* lecture. MCChainBounds has the bounds, witnesses and seeded bugs of the *)
(* others.                                                                 *)
(*                                                                         *)
(* A free search of several epochs is too large. So the model is a union   *)
(* of scenes, which all begin with Init and take only steps of the spec.   *)
(* One is a free search of two calls. The others are tours, as in          *)
(* MCChainTours, which may leave their script at any point for any two     *)
(* steps.                                                                  *)
(***************************************************************************)
EXTENDS MCChainTours

\* A server takes only a state that was sent in its own epoch. One of an earlier join may have calls that were never answered.
StatesAreCurrent == \A s \in Server : copied[s] > 0 => \E m \in states : m.epoch = copied[s]

\* The free search. Failures and reads are left to the scripts.
TwoCallsNext(s) ==
    \/ \E call \in {"x", "y"} : ClientRequest(s, call) /\ Free
    \/ MCSendUpdate(s) \/ MCHandleUpdate(s) \/ MCCommit(s) \/ MCSendAck(s) \/ MCHandleAck(s) \/ MCLearnHas(s)

\* Two cues from n on: s passes its whole history on to its successor.
Passes(n, s) == \/ Cue(n) /\ SendUpdate(s, Len(hist[s]))
                \/ Cue(n + 1) /\ HandleUpdate(Successor(s), Len(hist[s]))

\* Three cues from n on: a server that joins takes the state of the tail s, and says so.
Copies(n, s) == \/ Cue(n) /\ SendState(s)
                \/ Cue(n + 1) /\ HandleState(Successor(s), Len(hist[s]), acked[s])
                \/ Cue(n + 2) /\ SendAck(Successor(s))

\* The tail is taken for dead, does not know, and still gets reads. Then it joins again.
TailFails ==
    \/ Cue(1) /\ ClientRequest(s1, "x")
    \/ Passes(2, s1)
    \/ Passes(4, s2)
    \/ Cue(6) /\ Commit(s3, 1)
    \/ Cue(7) /\ AskRead(s3, 1)
    \/ Cue(8) /\ AskMaster(s3)
    \/ Cue(9) /\ Confirm(s3)
    \* The new tail s2 has a read before it knows that the call was answered.
    \/ Cue(10) /\ Exclude({s3})
    \/ Cue(11) /\ Configure(s1, 2)
    \/ Cue(12) /\ Configure(s2, 2)
    \/ Cue(13) /\ AskRead(s2, 2)
    \/ Cue(14) /\ AskMaster(s2)
    \/ Cue(15) /\ Confirm(s2)
    \* It answers a call that s3 misses, so s3 may answer its old read and no new one.
    \/ Cue(16) /\ ClientRequest(s1, "y")
    \/ Passes(17, s1)
    \/ Cue(19) /\ Commit(s2, 2)
    \/ Cue(20) /\ AnswerReads(s2)
    \/ Cue(21) /\ AskRead(s3, 2)
    \/ Cue(22) /\ AnswerReads(s3)
    \/ Cue(23) /\ AskMaster(s3)
    \* s2 sends two states, and answers a third call in between.
    \/ Cue(24) /\ Admit(s3)
    \/ Cue(25) /\ Configure(s1, 3)
    \/ Cue(26) /\ Configure(s2, 3)
    \/ Cue(27) /\ Configure(s3, 3)
    \/ Copies(28, s2)
    \/ Cue(31) /\ ClientRequest(s1, "z")
    \/ Passes(32, s1)
    \/ Cue(34) /\ Commit(s2, 3)
    \/ Cue(35) /\ HandOver(s2)
    \/ Cue(36) /\ LearnHas(s2, 2)
    \/ Cue(37) /\ SendState(s2)
    \/ Passes(38, s2)
    \/ Cue(40) /\ SendAck(s3)
    \/ Cue(41) /\ LearnHas(s2, 3)
    \/ Cue(42) /\ SendJoined(s2)
    \/ Cue(43) /\ Promote
    \/ Cue(44) /\ Configure(s3, 4)

\* The head is taken for dead with calls under way, and joins again with a history that has parted from that of the chain.
HeadFails ==
    \/ Cue(1) /\ ClientRequest(s1, "x")
    \/ Passes(2, s1)
    \/ Cue(4) /\ ClientRequest(s1, "y")
    \/ Cue(5) /\ ClientRequest(s1, "z")
    \/ Cue(6) /\ SendUpdate(s1, 3)
    \* The client of the last call asks the new head.
    \/ Cue(7) /\ Exclude({s1})
    \/ Cue(8) /\ Configure(s2, 2)
    \/ Cue(9) /\ Configure(s3, 2)
    \/ Cue(10) /\ ClientRequest(s2, "z")
    \/ Passes(11, s2)
    \/ Cue(13) /\ Commit(s3, 1)
    \/ Cue(14) /\ Admit(s1)
    \/ Cue(15) /\ Configure(s1, 3)
    \/ Cue(16) /\ Configure(s3, 3)
    \/ Copies(17, s3)
    \/ Cue(20) /\ Commit(s3, 2)
    \/ Cue(21) /\ HandOver(s3)
    \/ Cue(22) /\ LearnHas(s3, 2)
    \/ Cue(23) /\ SendJoined(s3)
    \* The join is given up and begun again, while all that was sent for the first one is under way.
    \/ Cue(24) /\ Exclude({s1})
    \/ Cue(25) /\ Configure(s2, 4)
    \/ Cue(26) /\ Configure(s3, 4)
    \/ Cue(27) /\ ClientRequest(s2, "y")
    \/ Passes(28, s2)
    \/ Cue(30) /\ Commit(s3, 3)
    \/ Cue(31) /\ Admit(s1)
    \/ Cue(32) /\ Configure(s1, 5)
    \/ Cue(33) /\ Configure(s3, 5)

\* A server joins a new tail that has not settled yet, and becomes the tail while a call is under way.
NewTail ==
    \/ Cue(1) /\ ClientRequest(s1, "x")
    \/ Passes(2, s1)
    \/ Passes(4, s2)
    \/ Cue(6) /\ Commit(s3, 1)
    \/ Cue(7) /\ Exclude({s3})
    \/ Cue(8) /\ Admit(s3)
    \/ Cue(9) /\ Configure(s1, 3)
    \/ Cue(10) /\ Configure(s2, 3)
    \/ Cue(11) /\ Configure(s3, 3)
    \/ Copies(12, s2)
    \/ Cue(15) /\ Commit(s2, 1)
    \/ Cue(16) /\ HandOver(s2)
    \/ Cue(17) /\ LearnHas(s2, 1)
    \/ Cue(18) /\ SendJoined(s2)
    \/ Cue(19) /\ ClientRequest(s1, "y")
    \/ Passes(20, s1)
    \/ Cue(22) /\ Promote
    \/ Cue(23) /\ Configure(s3, 4)
    \/ Cue(24) /\ Configure(s2, 4)
    \/ Passes(25, s2)
    \/ Cue(27) /\ Commit(s3, 2)

\* Two disks are lost. The chain becomes too short to answer, and the master falls back on a server that it took for dead.
DisksFail ==
    \/ Cue(1) /\ ClientRequest(s1, "x")
    \/ Cue(2) /\ ClientRequest(s1, "y")
    \/ Passes(3, s1)
    \/ Passes(5, s2)
    \/ Cue(7) /\ Commit(s3, 1)
    \/ Cue(8) /\ Wipe(s3)
    \/ Cue(9) /\ Name(s3)
    \/ Cue(10) /\ Configure(s2, 2)
    \/ Cue(11) /\ AskRead(s2, 1)
    \/ Cue(12) /\ Exclude({s1})
    \/ Cue(13) /\ Configure(s2, 3)
    \/ Cue(14) /\ Wipe(s2)
    \/ Cue(15) /\ Name(s2)
    \/ Cue(16) /\ Admit(s3)
    \/ Cue(17) /\ Configure(s1, 5)
    \/ Cue(18) /\ Configure(s3, 5)
    \/ Copies(19, s1)
    \/ Cue(22) /\ HandOver(s1)
    \/ Cue(23) /\ SendJoined(s1)
    \/ Cue(24) /\ Promote
    \/ Cue(25) /\ Configure(s3, 6)
    \/ Cue(26) /\ Commit(s3, 2)

------------------------------------------------------------------------------
\* The field `scene` stands beside the cue and the budgets, and names the part of the model that a behaviour is in.
In(scene)     == spent.scene = scene
Enters(scene) == spent' = [scene |-> scene] @@ Nothing

Strays == \/ spent.cue > 0 /\ Enters("one step astray")
          \/ In("one step astray") /\ Enters("two steps astray")

LectureInit ==
    /\ Init
    /\ \/ spent = [scene |-> "two calls"] @@ Nothing
       \/ \E scene \in {"head fails", "middle fails", "tail fails", "new tail", "disks fail"} :
              spent = [scene |-> scene, cue |-> 1] @@ Nothing

------------------------------------------------------------------------------
(* A counterexample names its steps after the definitions below. In a      *)
(* script, `spent.cue` is the number of the next line.                     *)

InTwoCalls    == In("two calls") /\ \E s \in Server : TwoCallsNext(s)
InHeadFails   == In("head fails") /\ HeadFails
InMiddleFails == In("middle fails") /\ MiddleNext
InTailFails   == In("tail fails") /\ TailFails
InNewTail     == In("new tail") /\ NewTail
InDisksFail   == In("disks fail") /\ DisksFail

Lengths == 0..Cardinality(Call)

\* The master must notice the loss of one disk before the next one is lost, or it might keep only servers that have nothing.
MayLoseDisk(s) == HasCopy(s) /\ \A t \in Server : named[t] # Lost

StrayClientRequest(s) == Strays /\ \E call \in Call : ClientRequest(s, call) /\ vars' # vars
StraySendUpdate(s)    == Strays /\ \E n \in Lengths : SendUpdate(s, n) /\ vars' # vars
StrayHandleUpdate(s)  == Strays /\ \E n \in Lengths : HandleUpdate(s, n) /\ vars' # vars
StrayCommit(s)        == Strays /\ \E n \in Lengths : Commit(s, n) /\ vars' # vars
StraySendAck(s)       == Strays /\ SendAck(s) /\ vars' # vars
StrayLearnHas(s)      == Strays /\ \E n \in Lengths : LearnHas(s, n) /\ vars' # vars
StrayHandleAck(s)     == Strays /\ \E n \in Lengths : HandleAck(s, n) /\ vars' # vars
StrayExclude(s)       == Strays /\ Exclude({s}) /\ vars' # vars
StrayAdmit(s)         == Strays /\ Admit(s) /\ vars' # vars
StrayConfigure(s)     == Strays /\ \E e \in 1..Latest : Configure(s, e) /\ vars' # vars
StraySendState(s)     == Strays /\ SendState(s) /\ vars' # vars
StrayHandleState(s)   == Strays /\ \E n, clean \in Lengths : HandleState(s, n, clean) /\ vars' # vars
StrayHandOver(s)      == Strays /\ HandOver(s) /\ vars' # vars
StraySendJoined(s)    == Strays /\ SendJoined(s) /\ vars' # vars
StrayPromote          == Strays /\ Promote /\ vars' # vars
StrayRestart(s)       == Strays /\ Restart(s) /\ vars' # vars
StrayWipe(s)          == Strays /\ MayLoseDisk(s) /\ Wipe(s) /\ vars' # vars
StrayName(s)          == Strays /\ Name(s) /\ vars' # vars
StrayAskRead(s)       == Strays /\ \E id \in 1..2 : AskRead(s, id) /\ vars' # vars
StrayAskMaster(s)     == Strays /\ AskMaster(s) /\ vars' # vars
StrayConfirm(s)       == Strays /\ Confirm(s) /\ vars' # vars
StrayAnswerReads(s)   == Strays /\ AnswerReads(s) /\ vars' # vars

\* This finds an action that somebody adds to the spec's Next. Its reads have names, which cannot be compared with numbers.
StrayAnyStep == spent.cue > 0 /\ reads = {} /\ Enters("two steps astray") /\ Next /\ vars' # vars

LectureNext ==
    \/ InTwoCalls \/ InHeadFails \/ InMiddleFails \/ InTailFails \/ InNewTail \/ InDisksFail
    \/ \E s \in Server :
        \/ StrayClientRequest(s) \/ StraySendUpdate(s) \/ StrayHandleUpdate(s) \/ StrayCommit(s) \/ StraySendAck(s)
        \/ StrayLearnHas(s) \/ StrayHandleAck(s) \/ StrayExclude(s) \/ StrayAdmit(s) \/ StrayConfigure(s) \/ StraySendState(s)
        \/ StrayHandleState(s) \/ StrayHandOver(s) \/ StraySendJoined(s) \/ StrayRestart(s) \/ StrayWipe(s) \/ StrayName(s)
        \/ StrayAskRead(s) \/ StrayAskMaster(s) \/ StrayConfirm(s) \/ StrayAnswerReads(s)
    \/ StrayPromote
    \/ StrayAnyStep

\* Each scene ends somewhere, and without the stuttering step TLC would call that a deadlock.
LectureSpec == LectureInit /\ [][LectureNext \/ UNCHANGED mcvars]_mcvars
==============================================================================
