----------------------------- MODULE MCRaftFive -----------------------------
(***************************************************************************)
(* A scene like those of MCRaftScenes, with five servers: there a leader   *)
(* needs two replies to commit, and one of them may be of an earlier term. *)
(***************************************************************************)
EXTENDS MCRaftBounds

CONSTANTS s4, s5

OfFive(first, second, third, fourth, fifth) == s1 :> first @@ s2 :> second @@ s3 :> third @@ s4 :> fourth @@ s5 :> fifth

\* s1 led term 1, and s2 took two entries from it; that reply is late. s3 led term 2 and replaced the log of s1, which now leads term 3.
LateReply == /\ currentTerm = OfFive(3, 1, 2, 3, 3)
             /\ votedFor = OfFive(s1, s1, s3, s1, s1)
             /\ log = OfFive(NoOps(<<2, 3>>), NoOps(<<1, 1>>), NoOps(<<2>>), <<>>, <<>>)
             /\ role = OfFive("leader", "follower", "follower", "follower", "follower")
             /\ leader = [s \in Server |-> Nil]
             /\ votes = [s \in Server |-> {}]
             /\ commitIndex = [s \in Server |-> 0]
             /\ leadership = [s \in Server |-> NotLeading]
             /\ msgs = {[type |-> "AppendEntriesReply", term |-> 1, from |-> s2, outcome |-> "matched", index |-> 2]}
             /\ elected = {<<1, s1>>, <<2, s3>>, <<3, s1>>}
             /\ committed = <<>>
             /\ spent = Nothing

FirstAndFourth == {s1, s4}

LateReplySpec == LateReply /\ [][MCNext]_mcvars
=============================================================================
