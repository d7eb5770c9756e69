---------------------------- MODULE MCMultiPaxos -----------------------------
(***************************************************************************)
(* The default model of Multi-Paxos, which catches the bugs of a lecture.  *)
(* MCMultiPaxosBounds has the bounds, witnesses and seeded bugs of the     *)
(* others.                                                                 *)
(*                                                                         *)
(* A free search of three ballots is too large. So the model is a union of *)
(* scenes, which all begin with Init and take only steps of the spec. One  *)
(* is a free search of two ballots and one slot. The others follow a       *)
(* script, from here or from MCMultiPaxosRules, and may leave it at any    *)
(* point for two steps.                                                    *)
(***************************************************************************)
EXTENDS MCMultiPaxosRules

\* For Wishes, Asked and Alpha: the log may hand over to s3, with a window that is wide enough for all scripts.
WishForS3   == {"to s3"}
ToS3(value) == Only(s3)
ThreeSlots  == 3

\* The free search, within Turns and MaxSlot. Crashes, snapshots and reads are left to the scripts.
OneSlotNext(s) ==
    \/ MCPrepare(s) \/ MCPromise(s) \/ MCHandlePromise(s) \/ MCBecomeLeader(s)
    \/ MCPropose(s) \/ MCAccept(s) \/ MCHandleAccepted(s) \/ MCChoose(s) \/ MCSendAccept(s) \/ MCLearn(s)

\* s3 confirms a read of s1, and then helps s2 to choose a value. s1 does not know, and is asked for a second read.
StaleLeader ==
    \/ Campaign(1, s1, 1, s3)
    \/ Cue(4) /\ BecomeLeader(s1)
    \/ Cue(5) /\ AskRead(s1, "read")
    \/ Cue(6) /\ StartRound(s1)
    \/ Cue(7) /\ SendAccept(s1, 0, 0)
    \/ Exchange(8, s1, s3, 0)
    \/ Campaign(10, s2, 2, s3)
    \/ Cue(13) /\ BecomeLeader(s2)
    \/ Cue(14) /\ Propose(s2, <<"c2">>)
    \/ Exchange(15, s2, s3, 1)
    \/ Cue(17) /\ Choose(s2, 1)
    \/ Cue(18) /\ AskRead(s1, "read")
    \/ Cue(19) /\ StartRound(s1)
    \/ Cue(20) /\ SendAccept(s1, 0, 0)

\* s1 has slot 1 chosen. The next leader s2 is asked for a read, and a quorum confirms it before s2 has completed that slot.
EarlyRead ==
    \/ Campaign(1, s1, 1, s2)
    \/ Cue(4) /\ BecomeLeader(s1)
    \/ Cue(5) /\ Propose(s1, <<"c1">>)
    \/ Exchange(6, s1, s2, 1)
    \/ Cue(8) /\ Choose(s1, 1)
    \/ Campaign(9, s2, 2, s3)
    \/ Cue(12) /\ BecomeLeader(s2)
    \/ Cue(13) /\ AskRead(s2, "read")
    \/ Cue(14) /\ Heartbeat(s2)
    \/ Cue(15) /\ SendAccept(s2, 0, 0)
    \/ Exchange(16, s2, s3, 0)
    \/ Cue(18) /\ Propose(s2, <<"c1">>)

\* s1 leads twice. The answers of its first ballot are late, and s2 has chosen another value in between.
LateAnswers ==
    \/ Campaign(1, s1, 1, s2)
    \/ Cue(4) /\ BecomeLeader(s1)
    \/ Cue(5) /\ Propose(s1, <<"c1">>)
    \/ Cue(6) /\ Propose(s1, <<"c1">>)
    \/ Cue(7) /\ Hears(s3, s1, 2)
    \/ Campaign(8, s2, 2, s3)
    \/ Cue(11) /\ BecomeLeader(s2)
    \/ Cue(12) /\ Propose(s2, <<NoOp, "c1">>)
    \/ Exchange(13, s2, s3, 1)
    \/ Cue(15) /\ Choose(s2, 2)
    \/ Cue(16) /\ Restart(s1)
    \/ Campaign(17, s1, 3, s3)
    \/ Cue(20) /\ BecomeLeader(s1)
    \/ Cue(21) /\ Propose(s1, <<NoOp, "c1">>)

\* Slot 1 says that s3 alone decides from slot 4 on. s1 needs the promises of the old acceptors and of s3 to fill its window.
NewAcceptors ==
    \/ Campaign(1, s1, 1, s2)
    \/ Cue(4) /\ BecomeLeader(s1)
    \/ Cue(5) /\ Propose(s1, <<"to s3", "c1">>)
    \/ Exchange(6, s1, s2, 1)
    \/ Cue(8) /\ Choose(s1, 1)
    \/ Cue(9) /\ StepDown(s1)
    \/ Campaign(10, s1, 2, s2)
    \/ Cue(13) /\ \E m \in Sent("Prepare") : m.ballot = 2 /\ Promise(s3, m)
    \/ Cue(14) /\ \E m \in Sent("Promise") : m.from = s3 /\ HandlePromise(s1, m)
    \/ Cue(15) /\ BecomeLeader(s1)
    \/ Cue(16) /\ Propose(s1, <<"c1", NoOp, "c2">>)
    \/ Exchange(17, s1, s2, 2)
    \/ Cue(19) /\ Choose(s1, 3)
    \/ Cue(20) /\ SendAccept(s1, 4, 1)
    \/ Exchange(21, s1, s3, 4)
    \/ Cue(23) /\ Choose(s1, 4)

------------------------------------------------------------------------------
\* The field `scene` stands beside the cue and the budgets, and names the part of the model that a behaviour is in.
In(scene)     == spent.scene = scene
Enters(scene) == spent' = [scene |-> scene] @@ Nothing

Strays == \/ spent.cue > 0 /\ Enters("one step astray")
          \/ In("one step astray") /\ Enters("two steps astray")

LectureInit ==
    /\ Init
    /\ \/ spent = [scene |-> "two ballots"] @@ Nothing
       \/ \E scene \in {"comeback", "lagging", "gap", "idle", "stale leader", "early read", "late answers", "new acceptors"} :
              spent = [scene |-> scene, cue |-> 1] @@ Nothing

------------------------------------------------------------------------------
(* A counterexample names its steps after the definitions below. In a      *)
(* script, `spent.cue` is the number of the next line.                     *)

InTwoBallots   == In("two ballots") /\ \E s \in Server : OneSlotNext(s)
InComeback     == In("comeback") /\ Comeback
InLagging      == In("lagging") /\ Lagging
InGap          == In("gap") /\ Gap
InIdle         == In("idle") /\ Idle
InStaleLeader  == In("stale leader") /\ StaleLeader
InEarlyRead    == In("early read") /\ EarlyRead
InLateAnswers  == In("late answers") /\ LateAnswers
InNewAcceptors == In("new acceptors") /\ NewAcceptors

\* The second step astray answers a message or draws a conclusion, which is how the first one can do harm.
StraysFirst == spent.cue > 0 /\ Strays

\* Runs of two values are proposed only in the first step astray, which keeps the model small.
Runs == {<<"c1">>, <<"c2">>, <<NoOp>>} \cup IF spent.cue > 0 THEN {<<"c1", "c2">>, <<"c2", "c1">>, <<NoOp, "c2">>} ELSE {}

Resends(s) == {<<0, 0>>} \cup ((DOMAIN votes[s]) \X (1..2))

StrayRestart(s)         == StraysFirst /\ Restart(s) /\ vars' # vars
StrayStepDown(s)        == StraysFirst /\ StepDown(s) /\ vars' # vars
StrayPrepare(s)         == StraysFirst /\ \E b \in Ballot : Prepare(s, b) /\ vars' # vars
StrayPromise(s)         == Strays /\ \E m \in Sent("Prepare") : Promise(s, m) /\ vars' # vars
StrayHandlePromise(s)   == Strays /\ \E m \in Sent("Promise") : HandlePromise(s, m) /\ vars' # vars
StrayBecomeLeader(s)    == Strays /\ BecomeLeader(s) /\ vars' # vars
StrayPropose(s)         == Strays /\ \E values \in Runs : Propose(s, values) /\ vars' # vars
StrayHeartbeat(s)       == StraysFirst /\ Heartbeat(s) /\ vars' # vars
StraySendAccept(s)      == StraysFirst /\ \E r \in Resends(s) : SendAccept(s, r[1], r[2]) /\ vars' # vars
StrayAccept(s)          == Strays /\ \E m \in Sent("Accept") : Accept(s, m) /\ vars' # vars
StrayHandleAccepted(s)  == Strays /\ \E m \in Sent("Accepted") : HandleAccepted(s, m) /\ vars' # vars
StrayChoose(s)          == Strays /\ \E i \in DOMAIN votes[s] : Choose(s, i) /\ vars' # vars
StrayLearn(s)           == Strays /\ \E m \in Sent("Accept") : Learn(s, m) /\ vars' # vars
StrayTakeSnapshot(s)    == StraysFirst /\ \E c \in cut[s]..chosen[s] : TakeSnapshot(s, c) /\ vars' # vars
StraySendInstall(s)     == StraysFirst /\ SendInstall(s) /\ vars' # vars
StrayInstallSnapshot(s) == Strays /\ \E m \in Sent("Install") \cup Sent("Promise") : InstallSnapshot(s, m) /\ vars' # vars
StrayAskRead(s)         == StraysFirst /\ AskRead(s, "read") /\ vars' # vars
StrayStartRound(s)      == StraysFirst /\ StartRound(s) /\ vars' # vars
StrayAnswerReads(s)     == Strays /\ AnswerReads(s) /\ vars' # vars

\* This finds an action that somebody adds to the spec's Next.
StrayAnyStep == spent.cue > 0 /\ Enters("two steps astray") /\ Next /\ vars' # vars

LectureNext ==
    \/ InTwoBallots \/ InComeback \/ InLagging \/ InGap \/ InIdle
    \/ InStaleLeader \/ InEarlyRead \/ InLateAnswers \/ InNewAcceptors
    \/ \E s \in Server :
        \/ StrayRestart(s) \/ StrayStepDown(s) \/ StrayPrepare(s) \/ StrayPromise(s) \/ StrayHandlePromise(s)
        \/ StrayBecomeLeader(s) \/ StrayPropose(s) \/ StrayHeartbeat(s) \/ StraySendAccept(s) \/ StrayAccept(s)
        \/ StrayHandleAccepted(s) \/ StrayChoose(s) \/ StrayLearn(s) \/ StrayTakeSnapshot(s) \/ StraySendInstall(s)
        \/ StrayInstallSnapshot(s) \/ StrayAskRead(s) \/ StrayStartRound(s) \/ StrayAnswerReads(s)
    \/ StrayAnyStep

\* Each scene ends somewhere, and without the stuttering step TLC would call that a deadlock.
LectureSpec == LectureInit /\ [][LectureNext \/ UNCHANGED mcvars]_mcvars
==============================================================================
