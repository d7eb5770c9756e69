------------------------ MODULE MCPresumedAbortRules -------------------------
(* The facts that the proof of presumed abort rests on, for models that are small enough for the tests. *)
EXTENDS PresumedAbort

\* Each vote answers a Prepare, and each message of a participant says what that participant has on disk.
MessagesAreJustified ==
    \A m \in msgs : /\ m.type \in {"VoteYes", "VoteNo"} => Broadcast("Prepare", m.run) \in msgs
                    /\ m.type = "VoteNo" => rmState[m.run][m.rm] = "aborted"
                    /\ m.type = "Ack" => rmState[m.run][m.rm] = "committed"
                    /\ m.type \in {"VoteYes", "Inquire"} => rmState[m.run][m.rm] # "working"

\* Only a participant that has voted yes can be in doubt, and so no other asks for the outcome.
OnlyYesVotersAsk == \A m \in msgs : m.type = "Inquire" => From("VoteYes", m.run, m.rm) \in msgs

\* Only the run of the coordinator's present life waits for votes, and only while the call has no answer.
OneOpenRun == \A n \in voting : n = life /\ told = "nothing"

\* The answer that the coordinator keeps for the client is the decision that it has sent.
AnswerIsTheDecision == /\ told = "committed" <=> \E n \in Run : Broadcast("Commit", n) \in msgs
                       /\ told = "aborted" <=> \E n \in Run : Broadcast("Aborted", n) \in msgs

\* AC3: no participant aborts a run while the coordinator holds everybody's yes for it.
NoAbortAfterAllYes == \A n \in Run : yes[n] = Asked => \A r \in RM : rmState[n][r] # "aborted"

\* A participant's locks belong to one run at a time.
LocksAreExclusive == \A r \in RM, n, o \in Run : rmState[n][r] = "prepared" /\ rmState[o][r] = "prepared" => n = o

TidySpec == FairSpec /\ \A n \in Run : WF_vars(Forget(n)) /\ \A r \in RM : WF_vars(HandleAck(n, r))

\* The coordinator keeps no commit record for ever.
LogEmpties == <>[](committed = {})

\* Nobody need ask or answer. A coordinator that does not crash releases all participants by its decision alone.
UnaskedSpec == Spec /\ \A n \in Run : WF_vars(Decide(n)) /\ \A r \in RM : WF_vars(Learn(n, r))

\* The coordinator may stop for ever, while the participants go on.
PeersSpec == Spec /\ WF_vars(\E n \in Run, r, s \in RM : Ask(n, r) \/ TellAnother(n, r, s) \/ Learn(n, r))

\* Cooperative termination: participants stay blocked only if none of them knows the outcome.
PeersRelease == \A n \in Run :
    <>[]((\E r \in RM : rmState[n][r] = "prepared") => \A s \in RM : rmState[n][s] \in {"working", "prepared"})
==============================================================================
