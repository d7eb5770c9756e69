--------------------------- MODULE MCCoreRaftAlone ---------------------------
(* A cluster of one server serves a call and reads, in any order. *)
EXTENDS MCCoreRaft

AloneNext ==
    /\ \/ /\ \/ currentTerm[s1] < 2 /\ StartElection(s1)
             \/ BecomeLeader(s1)
             \/ LastIndex(s1) < 3 /\ \E call \in Call : CoreClientRequest(s1, call)
             \/ \E i \in 1..LastIndex(s1) : AdvanceCommitIndex(s1, i)
          /\ UNCHANGED fresh
       \/ leadership[s1].round < 2 /\ AskRead(s1, "read")
       \/ StartRound(s1) \/ AnswerReads(s1)
    /\ UNCHANGED spent

AloneSpec == MCInit /\ fresh = TRUE /\ [][AloneNext]_allVars /\ WF_allVars(AloneNext)

\* Each call is applied in the end.
CallsAreServed == <>(Call \subseteq {log[s1][i].call : i \in 1..commitIndex[s1]})

\* However often a client tries, a leader appends its call once.
CallsAreAppendedOnce == \A i, j \in 1..LastIndex(s1) : log[s1][i] = log[s1][j] => i = j

\* No read waits for ever.
ReadsAreAnswered == []<>(leadership[s1].reads = {})

\* Later reads cannot hold up a read: once it has a round, no other round begins until it is answered.
ReadsKeepTheirRound == [][Confirming(s1) # {} => leadership'[s1].round = leadership[s1].round]_allVars
==============================================================================
