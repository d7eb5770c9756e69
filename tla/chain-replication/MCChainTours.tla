---------------------------- MODULE MCChainTours -----------------------------
(***************************************************************************)
(* A tour is one long script, from which the model may stray at any point  *)
(* by one step of any action, with any arguments. So the guards are tried  *)
(* in late states, which a free search reaches only in a large model,      *)
(* and the rules of MCChainRules judge each step. The witness of a tour    *)
(* shows that its script can be followed to the end.                       *)
(***************************************************************************)
EXTENDS MCChainRules

\* No algorithm survives the loss of the last copy.
HasCopy(s) == \E other \in Range(base) \ {s} : epoch[other] # 0

AnyStep ==
    \/ \E s \in Server :
        \/ \E call \in Call : ClientRequest(s, call)
        \/ \E n \in 0..(Cardinality(Call) + 1) :
            \/ SendUpdate(s, n) \/ HandleUpdate(s, n) \/ Commit(s, n) \/ LearnHas(s, n) \/ HandleAck(s, n)
            \/ \E clean \in 0..n : HandleState(s, n, clean)
        \/ SendAck(s) \/ SendState(s) \/ HandOver(s) \/ SendJoined(s) \/ Restart(s)
        \/ \E e \in 1..(Latest + 1) : Configure(s, e)
        \/ AskRead(s, 1) \/ AskMaster(s) \/ Confirm(s) \/ AnswerReads(s)
        \/ Exclude({s}) \/ Admit(s) \/ NameFirst(s) \/ Name(s)
        \/ HasCopy(s) /\ Wipe(s)
    \/ Promote

\* The run ends after this step.
Stray == spent.cue # 0 /\ AnyStep /\ spent' = Nothing

Opens(nobodies) == InitWith(nobodies) /\ spent = [Nothing EXCEPT !.cue = 1]

(***************************************************************************)
(* The middle of three servers is taken for dead, and joins again.         *)
(***************************************************************************)
MiddleNext ==
    \* Two calls get as far as s2, which passes them on too late.
    \/ Cue(1) /\ ClientRequest(s1, "x")
    \/ Cue(2) /\ SendUpdate(s1, 1)
    \/ Cue(3) /\ ClientRequest(s1, "y")
    \/ Cue(4) /\ SendUpdate(s1, 2)
    \/ Cue(5) /\ HandleUpdate(s2, 1)
    \/ Cue(6) /\ HandleUpdate(s2, 2)
    \/ Cue(7) /\ SendUpdate(s2, 2)
    \* The head sends them again, to s3, which answers one after the other.
    \/ Cue(8) /\ Exclude({s2})
    \/ Cue(9) /\ Configure(s1, 2)
    \/ Cue(10) /\ Configure(s3, 2)
    \/ Cue(11) /\ SendUpdate(s1, 2)
    \/ Cue(12) /\ HandleUpdate(s3, 2)
    \/ Cue(13) /\ Commit(s3, 1)
    \/ Cue(14) /\ SendAck(s3)
    \/ Cue(15) /\ HandleAck(s1, 1)
    \/ Cue(16) /\ Commit(s3, 2)
    \/ Cue(17) /\ SendAck(s3)
    \/ Cue(18) /\ LearnHas(s1, 1)
    \/ Cue(19) /\ LearnHas(s1, 2)
    \/ Cue(20) /\ HandleAck(s1, 2)
    \* s2 joins, and a third call overtakes its state.
    \/ Cue(21) /\ Admit(s2)
    \/ Cue(22) /\ Configure(s1, 3)
    \/ Cue(23) /\ Configure(s2, 3)
    \/ Cue(24) /\ Configure(s3, 3)
    \/ Cue(25) /\ SendAck(s3)
    \/ Cue(26) /\ SendState(s3)
    \/ Cue(27) /\ ClientRequest(s1, "z")
    \/ Cue(28) /\ SendUpdate(s1, 3)
    \/ Cue(29) /\ HandleUpdate(s3, 3)
    \/ Cue(30) /\ SendUpdate(s3, 3)
    \/ Cue(31) /\ HandleState(s2, 2, 2)
    \/ Cue(32) /\ HandleUpdate(s2, 3)
    \/ Cue(33) /\ SendAck(s2)
    \/ Cue(34) /\ Commit(s3, 3)
    \/ Cue(35) /\ HandOver(s3)
    \/ Cue(36) /\ LearnHas(s3, 3)
    \/ Cue(37) /\ SendJoined(s3)
    \/ Cue(38) /\ Promote

MiddleScript == Opens({}) /\ [][MiddleNext]_mcvars
MiddleTour   == Opens({}) /\ [][MiddleNext \/ Stray]_mcvars

\* The former middle is the tail, and has all three calls.
WitMiddleIsTail == ~(configs[Latest].chain = <<s1, s3, s2>> /\ hist[s2] = <<"x", "y", "z">>)

(***************************************************************************)
(* The tail of two servers is taken for dead, and later the head.          *)
(***************************************************************************)
EndsNext ==
    \* The tail s2 answers a call and a read. A second read waits for the next question, and outlasts a restart of the head.
    \/ Cue(1) /\ ClientRequest(s1, "x")
    \/ Cue(2) /\ SendUpdate(s1, 1)
    \/ Cue(3) /\ HandleUpdate(s2, 1)
    \/ Cue(4) /\ Commit(s2, 1)
    \/ Cue(5) /\ AskRead(s2, 1)
    \/ Cue(6) /\ AskMaster(s2)
    \/ Cue(7) /\ AskRead(s2, 2)
    \/ Cue(8) /\ Confirm(s2)
    \/ Cue(9) /\ AnswerReads(s2)
    \/ Cue(10) /\ Restart(s1)
    \/ Cue(11) /\ AskMaster(s2)
    \/ Cue(12) /\ Confirm(s2)
    \/ Cue(13) /\ AnswerReads(s2)
    \* s1 becomes the tail, and does not know that the call was answered. A read and the join of s2 wait until it has settled.
    \/ Cue(14) /\ Exclude({s2})
    \/ Cue(15) /\ Admit(s2)
    \/ Cue(16) /\ Configure(s1, 2)
    \/ Cue(17) /\ Configure(s1, 3)
    \/ Cue(18) /\ Configure(s2, 3)
    \/ Cue(19) /\ AskRead(s1, 1)
    \/ Cue(20) /\ AskMaster(s1)
    \/ Cue(21) /\ Confirm(s1)
    \/ Cue(22) /\ SendState(s1)
    \/ Cue(23) /\ HandleState(s2, 1, 0)
    \/ Cue(24) /\ SendAck(s2)
    \/ Cue(25) /\ Commit(s1, 1)
    \/ Cue(26) /\ AnswerReads(s1)
    \/ Cue(27) /\ HandOver(s1)
    \/ Cue(28) /\ LearnHas(s1, 1)
    \/ Cue(29) /\ SendJoined(s1)
    \* Two more calls are under way when s2 becomes the head, and the client of the second one asks again.
    \/ Cue(30) /\ ClientRequest(s1, "y")
    \/ Cue(31) /\ ClientRequest(s1, "z")
    \/ Cue(32) /\ SendUpdate(s1, 3)
    \/ Cue(33) /\ Promote
    \/ Cue(34) /\ Exclude({s1})
    \/ Cue(35) /\ Configure(s2, 5)
    \/ Cue(36) /\ ClientRequest(s2, "z")
    \/ Cue(37) /\ Commit(s2, 2)

EndsScript == Opens({}) /\ [][EndsNext]_mcvars
EndsTour   == Opens({}) /\ [][EndsNext \/ Stray]_mcvars

\* No read is left, and the new head has answered the call that came again, without the one that the old head put before it.
WitNewHeadAnswers == ~(reads = {} /\ answered = <<"x", "z">>)

(***************************************************************************)
(* A chain needs two servers to answer, and two disks are lost.            *)
(***************************************************************************)
DisksNext ==
    \* One call is answered, and the chain is too short before the second one is.
    \/ Cue(1) /\ ClientRequest(s1, "x")
    \/ Cue(2) /\ ClientRequest(s1, "y")
    \/ Cue(3) /\ SendUpdate(s1, 2)
    \/ Cue(4) /\ HandleUpdate(s2, 2)
    \/ Cue(5) /\ Commit(s2, 1)
    \/ Cue(6) /\ SendAck(s2)
    \/ Cue(7) /\ AskRead(s2, 1)
    \/ Cue(8) /\ Exclude({s1})
    \/ Cue(9) /\ Configure(s2, 2)
    \* The new server s3 loses its disk while it joins. Then s2 loses its own, and the master falls back on s1.
    \/ Cue(10) /\ NameFirst(s3)
    \/ Cue(11) /\ Admit(s3)
    \/ Cue(12) /\ Configure(s3, 3)
    \/ Cue(13) /\ Wipe(s3)
    \/ Cue(14) /\ Name(s3)
    \/ Cue(15) /\ Configure(s2, 4)
    \/ Cue(16) /\ Wipe(s2)
    \/ Cue(17) /\ Name(s2)
    \* s2 joins with its new disk.
    \/ Cue(18) /\ Admit(s2)
    \/ Cue(19) /\ Configure(s1, 6)
    \/ Cue(20) /\ Configure(s2, 6)
    \/ Cue(21) /\ SendState(s1)
    \/ Cue(22) /\ HandleState(s2, 2, 0)
    \/ Cue(23) /\ SendAck(s2)
    \/ Cue(24) /\ HandOver(s1)
    \/ Cue(25) /\ SendJoined(s1)
    \/ Cue(26) /\ Promote
    \/ Cue(27) /\ Configure(s2, 7)
    \/ Cue(28) /\ Commit(s2, 2)

DisksScript == Opens({s3}) /\ [][DisksNext]_mcvars
DisksTour   == Opens({s3}) /\ [][DisksNext \/ Stray]_mcvars

\* A server with a new disk has answered the call that waited all the time.
WitNewDiskAnswers == ~(named[s2] > 1 /\ acked[s2] = 2)
==============================================================================
