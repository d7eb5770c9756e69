--------------------------- MODULE MCPresumedAbort ---------------------------
(* PresumedAbort for the model checkers: witnesses and seeded bugs. *)
EXTENDS MCPresumedAbortRules

\* A crash between the decision and the last acknowledgement.
WitCrashAfterDecision ==
    ~(life = 2 /\ 1 \in committed /\ (\E r \in RM : rmState[1][r] = "prepared"))

\* The second run of the call commits.
WitSecondRunCommits == ~HasCommitted(2)

\* Nobody who is up knows, and everybody has promised: two-phase commit blocks.
WitBlocked == ~( /\ \A r \in RM : rmState[1][r] = "prepared"
                 /\ voting = {} /\ committed = {} )

WitForgotten == ~(told = "committed" /\ committed = {})

------------------------------------------------------------------------------
\* The commit record is not on disk.
BugNotOnDisk == {}

\* One acknowledgement is enough.
BugForgetEarly(n) == waiting[n] # RM

\* A participant loses patience.
BugDecidesAlone(n, r) == TRUE

\* Nobody in doubt asks: a coordinator that crashed before it decided has nothing to tell by itself.
BugNobodyAsks(n, r) == FALSE

\* Each run of a call has the same name.
BugSameName == 1

\* What the client is told is not written.
BugTellsAbort == told

\* It asks for one vote too few.
BugCommitEarly(n) == \E r \in RM : RM \ {r} \subseteq yes[n]

\* For TLC without flags. A bounded model ends somewhere, and TLC would call that a deadlock.
EndlessSpec == Init /\ [][Next \/ UNCHANGED vars]_vars

\* The default model, which catches the bugs of a lecture. It is as fair as TidySpec, so it also notices who stays in doubt for ever.
LectureSpec == /\ EndlessSpec
               /\ \A n \in Run : WF_vars(Decide(n)) /\ WF_vars(Forget(n))
               /\ \A n \in Run, r \in RM :
                     /\ WF_vars(HandleVote(n, r)) /\ WF_vars(Learn(n, r)) /\ WF_vars(Ask(n, r))
                     /\ WF_vars(PresumeAbort(n, r)) /\ WF_vars(TellCommit(n, r)) /\ WF_vars(HandleAck(n, r))
==============================================================================
