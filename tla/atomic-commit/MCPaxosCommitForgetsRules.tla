---------------------- MODULE MCPaxosCommitForgetsRules ----------------------
(* Why an acceptor may take up an outdated transaction as a new one, and a scene with two leaders. *)
EXTENDS PaxosCommitForgets

\* Until the transaction is over, no acceptor drops a promise or a vote.
NothingIsDroppedEarly == \A a \in outdated : IsOver \/ NeverHeardOf(a)

\* A word on which an acceptor would still act is true: that acceptor has no promise and no vote to lose.
CurrentWordsAreTrue == \A m \in words : m.type = "NotOver" /\ IsOfNow(m.acc, m) => NeverHeardOf(m.acc)

------------------------------------------------------------------------------
\* Leaders collect promises, and none of them gets as far as a proposal.
AskingNext == \/ \E r \in RM : Prepare(r) /\ UNCHANGED memory
              \/ \E a \in Acceptor \ outdated, b \in Later : (StartBallot(a, b) \/ Promise(a, b)) /\ UNCHANGED memory
              \/ \E a \in Acceptor : GoOn(a) \/ SayOutdated(a)
              \/ \E a \in Acceptor, r \in RM, b \in Later : Vouch(r, a) \/ TakeUp(a, b) \/ TakeUpAndLead(r, a, b)

AskingSpec == ForgetsInit /\ [][AskingNext]_all
==============================================================================
