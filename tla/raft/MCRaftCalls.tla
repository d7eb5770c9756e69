----------------------------- MODULE MCRaftCalls -----------------------------
(* A model of sessions in which one client makes two calls. The calls come *)
(* from the constant Call.                                                 *)
EXTENDS MCRaftSessions

TwoOfOneClient == {CallOf(1), [CallOf(1) EXCEPT !.number = 2]}

\* Either call may come first, and again in a second term.
CallsNext ==
    IF role[s1] # "leader" THEN CampaignNext(s1, 2) \/ FullBecomeLeader(s1)
    ELSE IF commitIndex[s1] < LastIndex(s1) THEN CommitNext(s1)
    ELSE LastIndex(s1) < 5 /\ (SessionNext(s1) \/ (currentTerm[s1] = 1 /\ FullRestart(s1)))

CallsSpec == Settled /\ [][CallsNext]_fullVars
==============================================================================
